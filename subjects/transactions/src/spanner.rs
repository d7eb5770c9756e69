//! Spanner (Corbett et al., OSDI 2012): strictly serializable transactions across groups, ordered by clocks
//! with a known error.
//!
//! A read-write transaction takes locks, and commits in two phases with a timestamp. It stays invisible until
//! that timestamp has passed on every clock. A read-only transaction therefore needs no locks: it reads the
//! versions at the latest time that it can be now. The server that a client asks is the *driver* of its call,
//! and runs it in one or more attempts.
//!
//! ```text
//!  driver            coordinator                       participant
//!    ├─ Read ──────────▶● read locks                        │
//!    ├─ Commit ────────▶● write locks, start = latest       │
//!    ├─ Commit ─────────┼──────────────────────────────────▶● write locks, prepares at p
//!    │                  ●◀───────────────────── Prepared(p) ┤
//!    │             commits at s ≥ start, p
//!    │             waits until earliest > s
//!    ●◀──── Outcome(s) ─┼─ Outcome(s) ─────────────────────▶● applies at s, unlocks
//! ```
//!
//! A [`Spanner`] is a node whose group has one server. In a larger group, a replicated log takes the place of
//! the disk, and calls [`lead`](Spanner::lead), [`follow`](Spanner::follow) and [`learn`](Spanner::learn).
//! The leader's outputs then wait until the log has committed the records before them, so a change of leader
//! is the same as a crash. `subjects/transactions/spanner.md` has the guarantees, the figures and the deviations from
//! the paper.
//!
//! A new leader of a group knows the prepared transactions with their locks, and the unfinished commit waits.
//! Read locks are lost, so a transaction commits only if the lists that it read are unchanged.
//!
//! Nodes may differ in ε while the clocks keep the smallest one. With `truetime`, each step of the argument
//! for commit wait uses one node's clock and that node's own ε. With `hybrid`, a reader applies its ε to the
//! clocks of all nodes.
//!
//! Section numbers in the source refer to the Spanner paper (Corbett et al. 2012).

mod types;
pub use types::{CallId, GroupId, Key, List, Part, Refusal, Request, Response, Timestamp, TxnId, Value};

mod config;
pub use config::{Clock, Config};

mod truetime;
pub use truetime::Now;

mod message;
pub use message::{Snapshot, SpannerMessage};

mod group;
pub use group::{Group, Prepared, Record};

mod node;
pub use node::{Spanner, Timer, View};

// These modules follow a transaction from its call to its answer.
mod driver;
mod locks;
pub use locks::{Locks, Mode};
mod participant;
mod coordinator;
mod commit_wait;
mod snapshot;
mod recovery;

mod event;
pub use event::SpannerEvent;

mod display;

mod watch;
pub use watch::Watch;
