//! The claims of the papers, the bugs that others had, and messages that no node should send.
mod rumour;
mod swim;
mod phi;
mod bad_input;
