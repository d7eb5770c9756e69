//! One binary: the paper's claims, dialogues that one would show in a lecture, laws, and the scenarios of two
//! courses.
//!
//! `cluster.rs`, `extensions/servers.rs` and `conformance/steps.rs` have the helpers. A project name with a
//! number cites an issue or pull request of that project.
mod cluster;
mod script;
mod dialogues;
mod laws;
mod bad_input;
mod paper_clients;
mod paper_elections;
mod paper_replication;
mod paper_safety;
mod display;
mod extensions;
mod conformance;
