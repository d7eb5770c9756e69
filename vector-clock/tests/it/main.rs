//! Clocks against the definition of "happened before", their laws, and bad input.
mod stateright;
mod spec;

mod bad_input;
mod causal;
mod happened_before;
mod history;
mod json;
mod laws;
mod named;
mod restarts;
mod saved;
mod siblings;
