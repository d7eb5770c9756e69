//! Defines the trait that every algorithm implements, and that the simulator, the model checker and real
//! nodes all drive.
//!
//! An algorithm is written once, as a [`Node`]: a sans-IO state machine that takes one input and fills an
//! **ordered list of effects**. It uses no clock, random number generator, thread or I/O, and asks its
//! harness for the time and for random choices ([`Effects::now`], [`Effects::choose`]). This crate and the
//! algorithms' crates are `no_std`, so the compiler enforces that.
//!
//! # A node in thirty lines
//!
//! A register that counts pings and never forgets one that it answered:
//!
//! ```
//! use serde::{Deserialize, Serialize};
//! use synod_protocol::*;
//!
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! struct Counter { pings: Stable<Pings> }
//!
//! /// The state that survives a crash.
//! #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
//! struct Pings(u64);
//!
//! #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
//! struct Counted;
//!
//! impl Durable for Pings {
//!     type Record = Counted;
//!     fn apply(&mut self, _: &Counted) { self.0 += 1 }
//! }
//!
//! impl Node for Counter {
//!     type Config = ();
//!     type Message = Never;
//!     type Timer = Never;
//!     type Request = ();
//!     type Response = u64;
//!     type Event = Never;
//!     type Record = Counted;
//!     type Durable = Pings;
//!     type View = u64;
//!
//!     fn boot(_: NodeId, _: &(), durable: Pings, _: &mut Effects<Self>) -> Self {
//!         Counter { pings: Stable::recovered(durable) }
//!     }
//!     fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) { match *message {} }
//!     fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) { match timer {} }
//!     fn on_request(&mut self, from: Caller, _: &(), out: &mut Effects<Self>) {
//!         self.pings.write(Counted, out); // The reply waits until this record is fsynced.
//!         out.reply(from, self.pings.0);
//!     }
//!     fn view(&self) -> u64 { self.pings.0 }
//! }
//!
//! let mut out = Effects::default();
//! let mut node = Counter::boot(NodeId(1), &(), Pings::default(), &mut out);
//! let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
//! out.step(Time::ZERO, &mut node, &Input::Request(caller, ()));
//! assert_eq!(out.as_slice(), [Effect::Persist(Counted), Effect::Reply(caller, Answer::Done(1))]);
//! ```
//!
//! # Where to read on
//!
//! [`Node`] states the **contract** between an algorithm and its harness, in eight rules.
//! [`contract::Checker`] verifies that a harness keeps it, by re-executing the run from the [`Step`]s that
//! the harness emits. This crate's tests break each rule in a small harness, and show that the checker
//! notices.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod value;
pub use value::{Data, Never, Value};

mod digest;
pub use digest::{Digest, mix64};

mod weight;
pub use weight::{for_each_field, weight};

mod shared;
pub use shared::Shared;

mod ids;
pub use ids::{Answer, Caller, ClientId, NodeId};

mod disk;
pub use disk::DiskId;

mod time;
pub use time::{Interval, Time};

mod durable;
pub use durable::{Durable, Garbage, Stable};

mod node;
pub use node::{Event, Message, Node};
pub mod macros;
#[doc(hidden)]
pub mod view_summary;

pub mod note;
pub use note::Note;

mod readable;
pub use readable::readable;

mod algorithm;
pub use algorithm::{Algorithm, ConfigOf, has_place};

mod choice;
pub use choice::Choice;

mod signature;
pub use signature::{Keys, Signature};

pub mod liars;

mod effects;
pub use effects::{Effect, Effects, Input};

pub mod distribution;

mod state_machine;
pub use state_machine::StateMachine;
mod replicated;
pub use replicated::{Image, Replicated, Seen, StatePart};
pub mod replica;
#[doc(hidden)]
pub mod host;
#[doc(hidden)]
pub mod state_digest;

mod piece;
pub use piece::fill_piece;
#[doc(hidden)]
pub mod flow;

mod quorum;
pub use quorum::{Quorum, majority};

mod call;
pub use call::{Borrowed, Calls, ClientCall};

mod step;
pub use step::{Loss, PacketId, Place, Step, StepKind};

mod observer;
#[doc(hidden)]
pub use observer::StatelessCheck;
pub use observer::{Nodes, Observer};

pub mod fault;

mod violation;
pub use violation::{Cause, Violation};

#[doc(hidden)]
pub mod stored;
#[doc(hidden)]
pub mod round;

pub mod verdicts;

mod symmetry;
pub use symmetry::{Names, Renamed};

mod recording;
pub use recording::Recording;

pub mod link;
pub mod deployment;
#[doc(hidden)]
pub mod served;

pub mod contract;

pub mod by_hand;

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
