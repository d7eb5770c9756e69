//! The tests across crates that compile the harnesses for types of their own, or run every algorithm.

// Several algorithms side by side.
mod comparison;
mod moves;

// The files of the template name their crate `register`.
mod library_template;
extern crate self as register;
use library_template::cluster;

// A state machine of one's own on Raft.
mod job_queue;

// Algorithms with something wrong: the violations that are found, and the counterexamples made from them.
mod counterexamples;
mod checked;
