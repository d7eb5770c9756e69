//! Snapshots of a running system: the state of each process, and the messages between them.
//!
//! [`Snapshot`] runs any small [`Application`], such as a [`Bank`] or a [`Token`], and records global states
//! of it. [`stream`] uses the same idea for the checkpoints of a stream processor.
//!
//! # How it works
//!
//! ```text
//!            records 100
//!   n1 ──────────╂────────────────────●──────────────●─────▶   the 10 came between the recording and the
//!                ┃ ╲ marker          ╱ 10           ╱ marker   marker: it is the state of that channel
//!                ┗━━╲━━━━━━━━━━━━━━━╱━━━━━┓        ╱
//!   n2 ──────────────╲─────────────●──────╂●──────●────────▶   100 + 90 + 10 = 200
//!                     ╲___________________╱ records 90
//! ```
//!
//! 1. **A process records its state, and sends a marker on each channel** before anything else (Chandy and
//!    Lamport 1985, §3.2).
//! 2. **The first marker makes its receiver record.** Channels keep their order, so nothing that was sent
//!    after a recording is received before one: the cut is consistent.
//! 3. **The state of a channel is what came between the recording and the channel's marker.**
//! 4. **Without order, each message has a colour**: the number of snapshots that its sender had recorded. A
//!    receiver that has recorded fewer records first (Lai and Yang 1987). The marker says how many messages
//!    were sent before it, so that the receiver knows when it has them all (Mattern 1993).
//! 5. **The first member collects the parts.** Processes that begin at once take part in one snapshot.
//!
//! The papers assume channels that lose nothing and processes that do not fail. Here the channels are a
//! [`Link`](synod_protocol::link::Link), and each step is one record together with its messages, so a crash
//! only delays a snapshot.
//!
//! # Reading order
//!
//! `process/recording.rs` has the rules of markers, `process/channels.rs` those of colours, and
//! `process/record.rs` the state of a channel. `process/watch.rs` states what must hold, as checks of a run.
//!
//! # What is left out
//!
//! - **Aborting a snapshot.** One that waits for a process which never comes back stays open, and no later
//!   one begins.
//! - **Restoring a snapshot.** Only [`stream`] does that.
//! - **Membership changes**, and a second collector.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod application;
pub use application::{Application, Cut, Part, Sends};

mod bank;
pub use bank::{Bank, Pay};

mod token;
pub use token::{Pass, Token};

mod members;

mod process;
pub use process::*;

pub mod stream;

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
