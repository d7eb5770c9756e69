//! The claims of the papers, with nodes that get their inputs one by one, and what bad input does.
mod markers;
mod colours;
mod barriers;
mod bad_input;
