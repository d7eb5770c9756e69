//! Broadcast: one server sends a message, and all deliver it. Four guarantees say what "all" means, and in
//! which order.
//!
//! | [`Guarantee`] | a server that delivers a message |
//! |---|---|
//! | `BestEffort` | does not relay it: a server that missed it never gets it |
//! | `Reliable` | relays it to all servers, even if its sender has crashed |
//! | `Fifo` | has delivered all earlier messages of its sender |
//! | `Causal` | has delivered all that its sender had delivered before sending it |
//!
//! Each guarantee includes those above it. The names are those of Hadzilacos and Toueg, *A Modular Approach
//! to Fault-Tolerant Broadcasts and Related Problems*, 1994.
//!
//! # How it works
//!
//! ```text
//!   a client      n1                               n2                    n3
//!      │ "lunch?" │                                 │                     │
//!      │─────────▶│ writes it down, and sends it    │                     │
//!      │          │────────────────────────────────▶│ writes it down:     │
//!      │          │──────────────────── lost ──✗    │ that is delivery    │
//!      │          ✗ never returns                   │                     │
//!      │                                            │◀── "I have nothing" │
//!      │                                            │─────── "lunch?" ───▶│
//! ```
//!
//! 1. **A message has a unique name** ([`Dot`]): its sender and a sequence number. Servers use it to detect
//!    duplicates.
//! 2. **A server delivers a message by appending it to its [`Log`].** A sender does so before it sends. A
//!    crash therefore loses only messages that no other server has seen, and two messages never share a name.
//! 3. **Each server periodically announces what it has delivered**, and any other server sends it the missing
//!    messages. If they fill a packet, it asks again as soon as that packet arrives. Only `BestEffort` skips
//!    this exchange.
//! 4. **A message carries its dependencies** as a version vector: its sender's earlier messages (`Fifo`), or
//!    all that its sender had delivered (`Causal`). Until all of that is delivered, it waits in a
//!    [`CausalBuffer`](synod_vector_clock::CausalBuffer).
//!
//! # Reading order
//!
//! `log.rs`, then `node.rs`, which is all of the algorithm. `watch.rs` states the guarantees once more, as
//! checks of a run.
//!
//! # What is left out
//!
//! - **Uniform agreement.** A server may deliver a message, and lose its disk before another server has the
//!   message. To rule that out, one has to wait for a majority before delivering.
//! - **Total order.** Two servers may deliver concurrent messages in different orders. The same order for all
//!   is consensus: `synod-raft`.
//! - **Garbage collection.** Logs only grow, and membership is fixed.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod config;
pub use config::{Config, Guarantee};

mod log;
pub use log::Log;

mod node;
pub use node::{Broadcast, BroadcastMessage, Timer, View};

mod event;
pub use event::BroadcastEvent;

mod watch;
pub use watch::{Early, History, Watch};

pub use synod_vector_clock::{CausalContext, CausalMessage, Dot, ProcessId, VersionVector};

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
