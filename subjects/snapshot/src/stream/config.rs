//! The settings of a stream: which node is which operator, and how barriers are handled.
use alloc::{string::String, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, link};

use crate::members::are_distinct;

/// The ways in which an operator treats a barrier that has arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Barriers {
    /// The barrier waits in the queue, and blocks its input until each input has one.
    Aligned,
    /// The barrier overtakes the queue, and what it overtakes is stored.
    Unaligned,
}

/// A node's place in the graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The source also coordinates checkpoints and recovery, and answers clients.
    Source,
    /// Replaces each entry's value with its key. Only this role can have several nodes.
    Mapper,
    /// Pairs each item with the earlier ones that have its key and the other side.
    Join,
    /// Adds up the pairs of each key, which are the stream's result.
    Sink,
}

/// The settings of a node. All members must have the same ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The source, the mappers, the join and the sink, in this order.
    pub members: Vec<NodeId>,
    /// Decides whether a checkpoint waits for queued items or stores them.
    pub barriers: Barriers,
    /// A mapper gives an entry the key `value % keys`.
    pub keys: u32,
    /// The minimum time from the end of one checkpoint to the beginning of the next, except while the source
    /// catches up with its log.
    pub interval: Duration,
    /// How long the first mapper takes for an entry. The other operators take no time.
    pub skew: Duration,
    /// The settings of the links, which make channels reliable by retransmission.
    pub link: link::Config,
}

impl Config {
    /// Returns settings with aligned barriers, three keys, and a first mapper that takes 20 ms for an entry.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Config {
        Config {
            members: members.into_iter().collect(),
            barriers: Barriers::Aligned,
            keys: 3,
            interval: Duration::from_millis(200),
            skew: Duration::from_millis(20),
            link: link::Config::default(),
        }
    }

    /// # Errors
    /// Describes the invalid setting.
    pub fn validate(&self) -> Result<(), String> {
        are_distinct(&self.members)?;
        match self {
            _ if self.mappers().is_empty() => {
                Err("there must be at least 4 members: a source, a mapper, a join and a sink".into())
            }
            Config { keys: 0, .. } => Err("keys must be at least 1".into()),
            _ if self.interval.is_zero() => Err("interval must be above 0".into()),
            _ => self.link.validate(),
        }
    }

    /// Returns the members that have this role.
    pub fn all(&self, role: Role) -> &[NodeId] {
        let sink = self.members.len().saturating_sub(1);
        let range = match role {
            Role::Source => 0..1,
            Role::Mapper => 1..sink.saturating_sub(1),
            Role::Join => sink.saturating_sub(1)..sink,
            Role::Sink => sink..sink + 1,
        };
        self.members.get(range).unwrap_or_default()
    }

    /// Returns a node's role. A node that is not a member counts as a mapper, and never gets an entry.
    pub fn role(&self, node: NodeId) -> Role {
        let mut roles = [Role::Source, Role::Join, Role::Sink].into_iter();
        roles.find(|role| self.all(*role).contains(&node)).unwrap_or(Role::Mapper)
    }

    /// Returns the first member, which keeps the log, or `None` if there are no members.
    pub fn source(&self) -> Option<NodeId> {
        self.members.first().copied()
    }

    /// Returns the members between the source and the join. The first of them is the slow one.
    pub fn mappers(&self) -> &[NodeId] {
        self.all(Role::Mapper)
    }

    /// Returns all members but the source.
    pub(crate) fn operators(&self) -> &[NodeId] {
        self.members.get(1..).unwrap_or_default()
    }

    /// Returns the members from which a node with this role gets items and barriers.
    pub fn inputs(&self, role: Role) -> &[NodeId] {
        match role {
            Role::Source => &[],
            Role::Mapper => self.all(Role::Source),
            Role::Join => self.all(Role::Mapper),
            Role::Sink => self.all(Role::Join),
        }
    }

    /// Returns the members to which a node with this role sends items and barriers.
    pub fn outputs(&self, role: Role) -> &[NodeId] {
        match role {
            Role::Source => self.all(Role::Mapper),
            Role::Mapper => self.all(Role::Join),
            Role::Join => self.all(Role::Sink),
            Role::Sink => &[],
        }
    }
}
