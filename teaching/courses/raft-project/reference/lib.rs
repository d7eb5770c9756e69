//! The types that your server and the grader share. `src/solution.rs` knows this crate as `synod`.
#![no_std]
extern crate alloc;
// The macro `data` names its dependencies under `synod`.
extern crate self as synod;

use prelude::*;

/// The part of Synod's prelude that a node needs, and the types of this project.
pub mod prelude {
    pub use alloc::{
        boxed::Box,
        collections::{BTreeMap, BTreeSet, VecDeque},
        string::{String, ToString},
        vec::Vec,
    };
    pub use core::time::Duration;

    pub use synod_kv::{Command, Output, Store, Value};
    pub use synod_protocol::{
        Answer, Caller, ClientId, Durable, Effect, Effects, Event, Input, Message, Never, Node, NodeId,
        Stable, StateMachine, Time, majority,
    };
    pub use synod_protocol_derive::{Event, Message, data};

    pub use crate::{Config, Index, Property, Raft, RoleName, Term, View};
}

pub type Term = u64;

/// A position in the log. The first entry has index 1, and 0 stands for the empty log.
pub type Index = usize;

/// The settings, which are the same on all servers and after each restart.
#[data]
pub struct Config {
    /// All servers, including this one. There are 3 to 7.
    pub members: Vec<NodeId>,
    /// Draw each timeout between this time and twice this time. The tests have 150 ms, and a heartbeat
    /// interval of 50 ms.
    pub election_timeout: Duration,
    pub heartbeat_interval: Duration,
    /// One message should carry at most this many entries. It may be 1, because some bugs show only with
    /// short messages.
    pub max_entries: usize,
    /// Take a snapshot when the log holds this many applied entries, which may be 1. It is `None` before the
    /// milestone `snapshots`.
    pub snapshot_after: Option<usize>,
}

/// The state that a server shows after each step. The fields of later milestones may stay 0 until then.
#[data(Copy, Default)]
pub struct View {
    pub role: RoleName,
    pub current_term: Term,
    /// The index and the term of the last entry. If the snapshot covers the whole log, they are those of the
    /// snapshot's last entry.
    pub last_log_index: Index,
    pub last_log_term: Term,
    /// The server knows that the entries up to here are committed.
    pub commit_index: Index,
    /// The store has the effects of exactly the entries up to here.
    pub last_applied: Index,
    /// The entries up to here were discarded, because a snapshot covers them. If a server keeps some of the
    /// covered entries, this may be the index before the first of those, or the snapshot's own.
    pub snapshot_index: Index,
    /// The candidate that got this server's vote in `current_term`.
    pub voted_for: Option<NodeId>,
    /// The leader of `current_term`, if the server knows it. Only the status and the traces of a real cluster
    /// read this.
    pub leader: Option<NodeId>,
}

/// A server that only asks for pre-votes may count as a follower or as a candidate.
#[data(Copy, Default)]
#[serde(rename_all = "snake_case")]
pub enum RoleName {
    #[default]
    Follower,
    Candidate,
    Leader,
}

/// A Raft server that replicates the store. Its messages, timers, records and events are its own.
pub trait Raft: Node<Config = Config, Request = Command, Response = Output, View = View> {
    /// A property of your own. `cargo synod` checks it, and `cargo test` does not.
    const PROPERTY: Option<Property<Self>> = None;

    /// Returns the term of an entry. The grader asks only about indexes from 1 on, and from `snapshot_index`
    /// to `last_log_index`, both included.
    fn term_at(&self, index: Index) -> Term;

    /// Returns the store, after the entries up to `last_applied`.
    fn store(&self) -> &Store;
}

/// A safety property that must hold after every step.
pub struct Property<S> {
    pub name: &'static str,
    /// Gets the servers that are up. An error says what is wrong.
    pub check: fn(&[&S]) -> Result<(), String>,
}

#[doc(hidden)]
pub use serde as __serde;

/// The derives of `Message` and `Event` name these items.
#[doc(hidden)]
pub mod protocol {
    pub use synod_protocol::{Data, Event, Message, macros};
}
