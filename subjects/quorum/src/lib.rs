//! Replication without a leader: a call asks several servers, and is done when enough of them have answered.
//!
//! | | quorums | clients get |
//! |---|---|---|
//! | [`abd`] | read and write quorums intersect | linearizable registers, while a quorum is up |
//! | [`dynamo`] | any servers that answer will do | a store that takes writes on both sides of a partition, and returns all that conflict |
//!
//! ```
//! use synod_protocol::{Answer, NodeId, by_hand::Cluster};
//! use synod_quorum::abd::{Abd, Config, Request};
//!
//! let mut cluster = Cluster::<Abd<char>, ()>::with(Config::new((1..=3).map(NodeId)), 3, |_| Ok(()));
//! cluster.crash(3);
//! cluster.call(1, 1, 1, Request::Write { key: 7, value: 'a' });
//! cluster.deliver();
//! let read = cluster.call(2, 2, 1, Request::Read { key: 7 });
//! cluster.deliver();
//! assert_eq!(cluster.answers_to(read), [&Answer::Done(Some('a'))]);
//! ```
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod call;
pub use call::{CallId, Key};

pub mod abd;
pub mod dynamo;

/// The examples of the README are compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
