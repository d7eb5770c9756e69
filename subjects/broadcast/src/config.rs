//! The settings of a broadcast: which guarantee its servers give, and who the members are.
use alloc::{format, string::String, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// Each guarantee includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Guarantee {
    /// Integrity: a message is delivered at most once, and only if a member sent it.
    BestEffort,
    /// Agreement: if one server delivers a message, every server that stays up delivers it.
    Reliable,
    /// FIFO order: the messages of one server are delivered in the order in which it sent them.
    Fifo,
    /// Causal order: a message is delivered after all that its sender had delivered before sending it.
    Causal,
}

/// The settings of a server. All members must have the same ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// All servers of the group, including this one, each listed once.
    pub members: Vec<NodeId>,
    /// Decides whether servers relay messages, and which earlier ones a message waits for.
    pub guarantee: Guarantee,
    /// How often a server announces which messages it has delivered.
    pub exchange_interval: Duration,
    /// How many messages may wait for earlier ones. Others are refused, and retransmitted later.
    pub most_waiting: usize,
}

impl Config {
    /// Returns settings for causal broadcast, with room for 256 waiting messages.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Config {
        Config {
            members: members.into_iter().collect(),
            guarantee: Guarantee::Causal,
            exchange_interval: Duration::from_millis(50),
            most_waiting: 256,
        }
    }

    /// # Errors
    /// Describes the invalid setting.
    pub fn validate(&self) -> Result<(), String> {
        let mut members = (1..).zip(&self.members);
        match members.find(|(after, member)| self.members[*after..].contains(member)) {
            _ if self.members.is_empty() => Err("there must be at least one member".into()),
            Some((_, member)) => Err(format!("{member} is listed twice")),
            None if self.exchange_interval.is_zero() => Err("exchange_interval must be above 0".into()),
            None if self.most_waiting == 0 => Err("most_waiting must be at least 1".into()),
            None => Ok(()),
        }
    }
}
