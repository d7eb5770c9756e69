//! A store whose keys are split into shards, which move between groups of servers while clients call (MIT
//! 6.5840, lab 5).
//!
//! Each group replicates a [`Machine`] by some log, of which this module knows nothing. Group 0 stores the
//! [`Configurations`], and every other group stores [`Shards`]. A [`Controller`] moves a shard in five steps:
//!
//! ```text
//!   group 0       stores the next configuration                              makes it the current one
//!   controller         └─ Freeze ─┐   ┌─ Install ─┐     ┌─ Delete ─┐     ┌─ Finish ─┘
//!   source                     Frozen(data)       │     │          Deleted
//!   target                                       Installed, and serves
//! ```
//!
//! Every order goes through the log of its group, carries the number of the configuration, and is answered
//! with a report. A group keeps the greatest number for each shard, so an order may come late, twice, or from
//! several controllers.
//!
//! # Invariants
//! 1. At most one group serves a shard, and some group always holds it.
//! 2. While no change is under way, each shard is served where the configuration says.
//! 3. A call takes effect once, because the table of latest calls belongs to the shard and moves with it.
//!
//! Raft's own table of latest calls could not detect retries here. It would stay behind when a shard moves,
//! and it would remember "wrong group" as a call's result.
mod configuration;
mod shards;
mod controller;
mod machine;
mod message;
mod event;

pub use configuration::{Change, Configuration, Configurations, Denial, GroupId, MAX_SHARDS, Move, ShardId};
pub use controller::{Controller, Orders};
pub use event::ShardEvent;
pub use machine::{Entry, Machine, Outcome, Reply};
pub use message::{Order, Report, Request, Response, Stamped};
pub use shards::{Holding, Shards};
