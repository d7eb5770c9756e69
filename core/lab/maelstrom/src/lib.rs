//! Tests nodes in any language by the protocol of [Maelstrom](https://github.com/jepsen-io/maelstrom): JSON
//! lines on stdin and stdout.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! A [`Test`] draws a [`Plan`] of requests and faults from its seed. [`Test::run`] plays the plan against the
//! programs and returns a [`Run`], and [`Test::judge`] checks the clients' calls. [`Test::investigate`] does
//! all that, chooses the [`Mode`], and repeats and shrinks a failure. `docs/any-language.md` in Synod's
//! repository is the guide.
//!
//! # Limits
//!
//! | what | limit |
//! |---|---|
//! | nodes, clients | 200 and 5,000 |
//! | requests | 20,000 a second, and a million in all; 50,000 for sets |
//! | output of all nodes | 100,000 messages or 1 GiB a second |
//! | replies and undelivered messages | 3 GiB |
//! | a node's log in virtual time | 32 MiB, and the last 16 KiB |
//! | timers | 200,000 a virtual second; beyond that the test runs in real time |
//! | a search for an order of calls | 60 s; then the verdict is unknown |
//! | one step in stepped mode | 100,000 lines and 64 MiB |
//!
//! The services round numbers to 64 bits. Outside the mode `virtual`, a daemon that a node starts outlasts a
//! kill and a run.
#![warn(missing_docs)]

// These modules describe a test.
mod random;
mod topology;
mod nemesis;
mod timing;
mod plan;
mod test;

// These modules run it.
mod message;
mod error_code;
mod call;
mod services;
mod network;
mod host;
mod trace;
mod engine;

// These modules check it, and report.
pub mod workloads;
mod verdict;
mod finding_kind;
mod properties;
mod shrink;
mod investigate;
mod chart;
mod files;
mod report;
pub mod check;
pub mod command;

pub use call::{Call, Outcome};
#[doc(hidden)]
pub use engine::scripted::{Held, Scripted};
pub use engine::{Broken, Run, Traffic};
pub use host::{Mode, Start};
pub use investigate::{CheckedRun, Repeated, Report};
pub use nemesis::{Fault, Nemesis};
pub use network::Latency;
pub use plan::{Action, Plan, Planned};
pub use random::Random;
pub use services::Services;
pub use synod_lab_programs as programs;
pub use test::Test;
pub use timing::Timing;
pub use topology::Topology;
pub use verdict::{Finding, Findings, Verdict};
pub use workloads::Workload;
