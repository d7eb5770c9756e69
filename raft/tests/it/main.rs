//! One binary: the paper's claims, dialogues that one would show in a lecture, laws, and the scenarios of two courses.
//!
//! Citations refer to the extended Raft paper (Ongaro & Ousterhout 2014).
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
