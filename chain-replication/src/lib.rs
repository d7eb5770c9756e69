//! Chain replication, and CRAQ: a state machine on a chain of servers, readable beside the two papers.
//!
//! Updates enter at the head and are answered by the tail; reads are answered by the tail (van Renesse &
//! Schneider, OSDI 2004), or by every server (CRAQ, Terrace & Freedman, USENIX ATC 2009). Every answered
//! update is on every server of the chain, so one surviving server is enough to recover. Answers are
//! linearizable, except for reads in CRAQ's eventual mode, and each call takes effect once.
//!
//! ```
//! use synod_chain_replication::{
//!     Answer, Caller, Chain, ClientId, Config, Effect, Effects, Input, NodeId, StateMachine, Time,
//! };
//!
//! // The replicated application: a command adds to a total, and returns the new total.
//! #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
//! struct Total(u64);
//!
//! impl StateMachine for Total {
//!     type Command = u64;
//!     type Output = u64;
//!     type Snapshot = u64;
//!     fn apply(&mut self, amount: &u64) -> u64 { self.0 += amount; self.0 }
//!     fn is_read_only(amount: &u64) -> bool { *amount == 0 }
//!     fn query(&self, _: &u64) -> u64 { self.0 }
//!     fn snapshot(&self) -> u64 { self.0 }
//!     fn restore(total: &u64) -> Total { Total(*total) }
//! }
//!
//! // A chain of one that is its own master: it is head and tail.
//! let config = Config::new([NodeId(1)], NodeId(1));
//! let mut out = Effects::default();
//! let mut server: Chain<Total> = out.boot(Time::ZERO, NodeId(1), &config, Default::default());
//!
//! let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
//! out.step(Time::ZERO, &mut server, &Input::Request(caller, 42));
//! assert!(out.as_slice().contains(&Effect::Reply(caller, Answer::Done(42))));
//! assert_eq!(server.state_machine(), &Total(42));
//! ```
//!
//! Section numbers in the source refer to van Renesse & Schneider (2004).
//!
//! # How it works
//!
//! 1. **Updates** (§2, §3.1): each server takes them in index order, logs them, and forwards them. So a
//!    server's `Hist` is a prefix of its predecessor's, and all servers have what the tail has. The tail
//!    therefore answers. Its acknowledgement goes up the chain, and each server applies the updates that it
//!    covers (`update`).
//! 2. **Failures** (§3.2–3.4): a *master* decides the chain, one configuration per epoch. The remaining
//!    servers keep their order, and each sends its successor the updates that it lacks. Servers ignore
//!    messages of other epochs, so a wrongly suspected server does no harm (`reconfigure`, `master`).
//! 3. **A new tail** (§3.5) is given the state while the old one goes on answering. Near the end of the
//!    transfer the old tail *hands over*: from then on it commits only updates that the new one has as well.
//!    The master can then promote the new tail (`reconfigure`).
//! 4. **Reads** (§2): after reads arrive, the tail asks the master whether its epoch is still the latest.
//!    There is no lease, so safety does not depend on clocks (`read`).
//! 5. **CRAQ** (§2.3): every server answers reads of objects that have no update under way (*clean*), and
//!    asks the tail for its committed version of the others (*dirty*) (`read`).
//!
//! # Invariants
//!
//! [`invariants`] compares all servers at one moment, and [`Watch`] follows a run.
//!
//! | | property | |
//! |---|---|---|
//! | 1 | Update Propagation | a server's history is a prefix of its predecessor's |
//! | 2 | In-process Requests | no server treats an update as answered unless a tail had it |
//! | 3 | One Configuration per Epoch | |
//! | 4 | No Reply before All Have It | what a tail answers is in the history of each server of its chain, and of the latest chain |
//! | 5 | Same State | servers that applied as many updates have the same state |
//!
//! # What is left out
//!
//! The [`Master`] here is one node that does not fail; what it decides is a [`Configurations`], a state
//! machine that a replicated log can carry as well (and does, in `synod run chain-raft`). It monitors
//! servers, not links: a broken link between two live servers stops the chain until it is repaired. Sessions
//! do not expire. There is no lease for reads, no chain across several objects or data centres (CRAQ §3), no
//! multicast of updates (CRAQ §4.2), and the eventual mode has no bound on staleness (CRAQ §2.4).
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod types;
pub use types::{Entry, Epoch, Index, RoleName, Round};

mod configuration;
pub use configuration::Configuration;

mod message;
pub use message::{Body, ChainMessage};

mod record;
pub use record::{Persistent, Record};

mod config;
pub use config::{Config, ConfigError, Reads};

mod node;
pub use node::{Chain, Timer};

mod client;
mod update;
mod flow_control;
mod backlog;
mod read;
mod reconfigure;

mod pieces;
pub use pieces::StatePiece;

mod master;
#[doc(hidden)]
pub use master::DEAF;
pub use master::{Change, Configurations, Detector, Master};

mod decisions;
pub use decisions::Ask;

mod event;
pub use event::{ChainEvent, View};

mod display;
mod deployment;

pub mod invariants;

mod watch;
pub use watch::Watch;

// What a program needs to drive a node, so that it can depend on this crate alone.
pub use synod_protocol::{
    Answer, Caller, ClientId, Durable, Effect, Effects, Input, Node, NodeId, StateMachine, Time,
};

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
