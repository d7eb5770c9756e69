//! Gossip: each node talks to a few random others, and news reaches all nodes as an epidemic does.
//!
//! | module | what it does | paper |
//! |---|---|---|
//! | [`rumour`] | replicates a database by rumour mongering and anti-entropy | Demers et al. 1987 |
//! | [`swim`] | detects failures and keeps a membership list | Das, Gupta & Motivala 2002; Dadgar et al. 2018 |
//! | [`phi()`] | turns a silence into a level of suspicion | Hayashibara et al. 2004 |
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

pub mod rumour;
pub mod swim;

mod phi;
pub use phi::phi;

/// The longest period that a configuration may have, so that multiples of it cannot overflow.
const LONGEST_PERIOD: core::time::Duration = core::time::Duration::from_secs(3_600);

/// The examples of the README are compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
