//! The messages, timers, events and view of a node: those of Raft, and those of the sharded store.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, Note, macros::Event, note::Importance};
use synod_raft::{self as raft, Index, RaftEvent, RaftMessage, RoleName, Term};
use synod_transactions::sharded::{Configuration, Entry, GroupId, Order, Report, ShardEvent, Stamped};

use super::Data;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Message {
    /// A message between two servers of one group. The lower-case name makes the timeline label the arrow
    /// with Raft's own message.
    #[serde(rename = "raft")]
    Raft(RaftMessage<Entry<Data>>),
    Order(Stamped<Order<Data>>),
    Report(Stamped<Report<Data>>),
    /// The current configuration, as a hint for redirecting clients.
    Routes(Configuration),
}

impl synod_protocol::Message for Message {
    fn kind(&self) -> &'static str {
        match self {
            Message::Raft(message) => message.kind(),
            Message::Order(order) => order.body.kind(),
            Message::Report(report) => report.body.kind(),
            Message::Routes(_) => "Routes",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    Raft(raft::Timer),
    /// The controller repeats its orders.
    Retry,
    /// The controller sends the routes.
    Announce,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum Event {
    Raft(GroupId, #[event(nested)] RaftEvent),
    /// A server has applied an entry. Every server of the group does that, and again after a restart;
    /// `is_own` marks the leader that appended the entry.
    Applied {
        group: GroupId,
        index: Index,
        is_own: bool,
        #[event(nested)]
        event: ShardEvent,
    },
    Controller(#[event(nested)] ShardEvent),
}

impl Event {
    /// Describes what the groups do. Among Raft's events, the summary reports only new leaders.
    pub fn describe(&self) -> Note {
        match self {
            Event::Applied { is_own: false, .. } => Note::silent(),
            Event::Applied { event, .. } | Event::Controller(event) => event.describe(),
            Event::Raft(GroupId::CONTROLLERS, RaftEvent::BecameLeader { .. }) => {
                Note::new("IS THE CONTROLLER").major()
            }
            Event::Raft(group, RaftEvent::BecameLeader { .. }) => Note::new(format!("leads {group}")).major(),
            Event::Raft(_, event) => {
                // The terms of different groups have nothing to do with each other, so the note keeps only
                // its text.
                let note = event.describe();
                let is_important = note.importance != Importance::Minor;
                note.text_with_reason().filter(|_| is_important).map_or_else(Note::silent, Note::new)
            }
        }
    }
}

/// The observable state of a node. Real nodes derive their readiness from the fields that come from Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    pub group: GroupId,
    pub role: RoleName,
    pub current_term: Term,
    pub leader: Option<NodeId>,
    pub last_log_index: Index,
    pub commit_index: Index,
    /// Bit `s` is set if the server's state serves shard `s`.
    pub serving: u64,
    /// Bit `s` is set if the server's state has a frozen copy of shard `s`.
    pub frozen: u64,
}
