//! The types that your server and the grader share. `src/solution.rs` knows this crate as `synod`.
#![no_std]
extern crate alloc;
// The macro `data` names its dependencies under `synod`.
extern crate self as synod;

use core::fmt;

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

    pub use crate::{Ballot, Config, Paxos, Property, RoleName, Slot, View};
}

/// A position in the log. The first slot is 1, and 0 means "no slot".
pub type Slot = usize;

/// A proposal number. Ballots compare by round first, and then by proposer, so two servers never use the same
/// ballot. Diagrams show round 3 of n2 as `3.2`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
pub struct Ballot {
    pub round: u64,
    pub proposer: NodeId,
}

/// The default ballot is `0.0`, which is lower than the ballots of all servers.
impl Default for Ballot {
    fn default() -> Ballot {
        Ballot { round: 0, proposer: NodeId(0) }
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.round, self.proposer.0)
    }
}

impl fmt::Debug for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The settings, which are the same on all servers and after each restart.
#[data]
pub struct Config {
    /// All servers, including this one. There are 3 to 7, and each is a proposer, an acceptor and a learner.
    pub members: Vec<NodeId>,
    /// Wait between this time and twice this time before you start a new ballot. The tests have 150 ms, and a
    /// heartbeat interval of 50 ms.
    pub election_timeout: Duration,
    pub heartbeat_interval: Duration,
    /// A message that helps another server to catch up should carry at most this many slots. It may be 1,
    /// because some bugs show only with short messages. A promise is not limited.
    pub max_entries: usize,
    /// Collect garbage when the log holds this many applied slots, which may be 1. It is `None` before the
    /// milestone `store`.
    pub snapshot_after: Option<usize>,
}

/// The state that a server shows after each step. The fields of later milestones may stay 0 until then.
#[data(Copy, Default)]
pub struct View {
    /// The role of the proposer.
    pub role: RoleName,
    /// The acceptor's promise, which is one ballot for all slots.
    pub promised: Ballot,
    /// The proposer's own ballot while it is a `Candidate` or a `Leader`. A `Follower` may show any ballot.
    pub own_ballot: Ballot,
    /// `accepted` and `chosen` return `None` for every slot after this one.
    pub last_slot: Slot,
    /// The store has the effects of exactly the slots up to here.
    pub last_applied: Slot,
    /// The slots up to here were discarded. This is at most `last_applied`.
    pub snapshot_slot: Slot,
    /// The server that leads the ballot `promised`, once this server knows that it has finished phase 1. Only
    /// the status and the traces of a real cluster read this.
    pub leader: Option<NodeId>,
}

#[data(Copy, Default)]
#[serde(rename_all = "snake_case")]
pub enum RoleName {
    /// The proposer has no ballot in progress.
    #[default]
    Follower,
    /// The proposer is in phase 1: it waits for promises.
    Candidate,
    /// The proposer is in phase 2: a majority has promised its ballot.
    Leader,
}

/// A Multi-Paxos server that replicates the store. Its messages, timers, records and events are its own.
///
/// The grader does not know your type for the value of a slot. Show a value as the list of its calls: none
/// for a no-op, one for a command, and several for a batch. The grader asks only about slots after
/// `snapshot_slot`.
pub trait Paxos: Node<Config = Config, Request = Command, Response = Output, View = View> {
    /// A property of your own. `cargo synod` checks it, and `cargo test` does not.
    const PROPERTY: Option<Property<Self>> = None;

    /// Returns the proposal with the highest ballot that this acceptor has accepted in a slot. It may return
    /// `None` for a slot in which `chosen` returns a value.
    fn accepted(&self, slot: Slot) -> Option<(Ballot, Vec<Caller>)>;

    /// Returns the value of a slot, if this server has learned that it is chosen.
    fn chosen(&self, slot: Slot) -> Option<Vec<Caller>>;

    /// Returns the store, after the slots up to `last_applied`.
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
