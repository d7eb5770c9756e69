//! A supervision tree of Erlang/OTP: processes crash, and their supervisors start them again.
//!
//! Each place of a fixed tree is one node, and holds at most one process at a time, as a registered name
//! does. A [`Pid`] is a place with an incarnation number, its *life*. A process with children is a
//! supervisor, and any other one is a worker.
//!
//! ```text
//!   n1, one_for_all          n2            n3
//!        │                    │             ✗ crashes
//!        │◀─────────────────────── Exit ────┘
//!        │── Exit shutdown ──▶│
//!        │◀─ Exit shutdown ───✗
//!        │── Start ──────────▶│
//!        │◀─ Started ─────────│
//!        │── Start ────────────────────────▶│
//!        │◀─ Started ───────────────────────│
//! ```
//!
//! 1. **A child is linked to its supervisor.** When either one ends, the other one gets an exit signal.
//! 2. **A supervisor does one thing at a time.** It starts children in order, stops them in reverse, and
//!    waits for each one. Exit signals wait in its mailbox meanwhile.
//! 3. **The child's [`Restart`] type decides whether it is restarted**, and the supervisor's [`Strategy`]
//!    decides with which siblings.
//! 4. **Too many restarts escalate.** The supervisor stops its children and exits, and its own supervisor
//!    takes over.
//!
//! Read `config.rs`, `signal.rs`, `process.rs` and `supervisor.rs` in this order. `invariants.rs` states the
//! guarantees as checks. The rules are those of the chapter "Supervisor Behaviour" of OTP's design
//! principles. `supervisor.md` lists what is left out.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod config;
pub use config::{Config, Restart, Spec, Strategy};

mod signal;
pub use signal::{Packet, Pid, Reason, Signal};

mod process;
pub use process::{Command, Phase, Process, Request, Timer, View};

mod supervisor;
pub use supervisor::{Child, ChildState};

mod event;
pub use event::ProcessEvent;

mod invariants;
pub use invariants::{Watch, at_rest};

/// The example of the manual is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../supervisor.md")]
struct Manual;
