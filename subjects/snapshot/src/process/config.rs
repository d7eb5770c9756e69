//! The settings of the processes: the topology, and how a snapshot spreads along the channels.
use alloc::{string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, link};

use crate::members::are_distinct;

/// How a process distinguishes the messages that were sent before a snapshot from those that were sent after
/// it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Marks {
    /// A marker separates them in each channel (Chandy and Lamport). This is right only if channels keep
    /// their order.
    Markers,
    /// Each message says how many snapshots its sender had recorded (Lai and Yang), and a count says when all
    /// earlier ones are there (Mattern).
    Colours,
}

/// Which channels the application has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Channels {
    /// Each member has a channel to each other one.
    All,
    /// Each member has a channel to the next one, and the last one to the first.
    Ring,
}

/// The settings of a process, with those of its application. All members must have the same ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config<S> {
    /// The first member collects the parts of each snapshot.
    pub members: Vec<NodeId>,
    /// The topology for application messages and markers. Parts go straight to the collector.
    pub channels: Channels,
    /// Selects the algorithm: that of Chandy and Lamport, or that of Lai and Yang.
    pub marks: Marks,
    /// Whether a process takes the messages of a channel in the order in which they were sent, or as they
    /// arrive. Markers without order give wrong snapshots; they are allowed so that one can see it.
    pub ordered: bool,
    /// The settings of the links, which make channels reliable by retransmission.
    pub link: link::Config,
    /// What [`Application::start`](crate::Application::start) gets at every process.
    pub application: S,
}

impl<S> Config<S> {
    /// Returns settings for markers on ordered channels between all members.
    pub fn new(members: impl IntoIterator<Item = NodeId>, application: S) -> Self {
        Config {
            members: members.into_iter().collect(),
            channels: Channels::All,
            marks: Marks::Markers,
            ordered: true,
            link: link::Config::default(),
            application,
        }
    }

    /// # Errors
    /// Describes the invalid setting.
    pub fn validate(&self) -> Result<(), String> {
        if self.members.is_empty() {
            return Err("there must be at least one member".into());
        }
        are_distinct(&self.members)?;
        self.link.validate()
    }

    /// Returns the first member, which assembles the snapshots, or `None` if there are no members.
    pub(crate) fn collector(&self) -> Option<NodeId> {
        self.members.first().copied()
    }

    /// Returns the members to which this one has a channel, from the next one on.
    pub fn outputs(&self, node: NodeId) -> Vec<NodeId> {
        self.others(node).take(self.degree()).collect()
    }

    /// Returns the members that have a channel to this one.
    pub fn inputs(&self, node: NodeId) -> Vec<NodeId> {
        self.others(node).rev().take(self.degree()).collect()
    }

    fn degree(&self) -> usize {
        match self.channels {
            Channels::All => usize::MAX,
            Channels::Ring => 1,
        }
    }

    /// Returns the other members in ring order, or none if the node is not a member.
    fn others(&self, node: NodeId) -> impl DoubleEndedIterator<Item = NodeId> {
        let index = self.members.iter().position(|member| *member == node);
        let (after, before) =
            index.map(|it| (&self.members[it + 1..], &self.members[..it])).unwrap_or_default();
        after.iter().chain(before).copied()
    }
}
