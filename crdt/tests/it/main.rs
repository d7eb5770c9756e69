//! The laws of all types, what they come to when several people change them at once, and bad input.
mod at_once;
mod bad_input;
mod dialogues;
mod large;
mod laws;
mod news;
mod on_trial;
mod registers;
mod replicas;
mod saved;
mod sequences;
mod trial;
mod used_twice;
