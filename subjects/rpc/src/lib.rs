//! Remote calls under overload: callers that retry, and servers that fall behind.
//!
//! ```text
//! clients ──▶ n1 ──Try──▶ n2 ──Try──▶ n3, n4, …
//!             callers, one for each layer     servers, each with a queue and workers
//! ```
//!
//! A caller makes attempts until one succeeds or a policy says stop. A server queues each attempt, works on
//! it for a service time, and executes it. Every remedy is a setting of [`Config`], and all are off by
//! default: the default is the system of Bronson et al., "Metastable Failures in Distributed Systems" (HotOS
//! 2021, §2.1), which retries keep down long after an outage has ended.
//!
//! | file | what it has |
//! |---|---|
//! | `gateway.rs` | clients' calls, and their fan-out into parts |
//! | `caller.rs` | attempts, timeouts, retries, hedges and deadlines |
//! | `breakers.rs` | a circuit breaker for each callee |
//! | `server.rs` | admission, the queue and the workers |
//! | `semantics.rs` | at least once, at most once and exactly once |
//! | `watch.rs` | the invariants |
//!
//! The decisions themselves are the plain values of [`policies`], which any program can use.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

pub use synod_rpc_policies as policies;

mod config;
mod message;
mod gateway;
mod caller;
mod breakers;
mod server;
mod semantics;
mod node;
mod event;
mod display;
mod watch;

pub use config::{Config, Earning, Service};
pub use event::RpcEvent;
pub use message::{AttemptId, CallId, Failure, Message, Outcome, Receipt, Work};
pub use node::{Rpc, Timer, View};
pub use semantics::{Ledger, Record, Semantics};
pub use watch::{History, Watch};

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
