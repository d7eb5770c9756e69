//! The settings of a cluster.
use alloc::{format, string::String};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId};

use super::{Key, Step, Token};

/// The settings, which are the same for all nodes and must not change while a saga runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The size of the cluster. Each node holds some keys, and is the home of some clients.
    pub nodes: u32,
    /// Whether a saga's home sends each task, or the participants pass the saga on.
    pub style: Style,
    /// How far running sagas are isolated from each other.
    pub marks: Marks,
    /// The stock that each key starts with.
    pub stock: u32,
    /// An unanswered message or a failed compensation is tried again after one to two times this long.
    pub resend: Duration,
    /// An orchestrator compensates a saga that has not reached its pivot after one to two times this long.
    pub deadline: Duration,
}

/// Who decides the next task of a saga.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Style {
    /// The client's home decides.
    Orchestrated,
    /// The participant that finished the previous task decides.
    Choreographed,
}

/// Semantic locks: a step marks its key until its saga ends, and the mark refuses steps of other sagas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Marks {
    /// No step is refused for a mark, so a saga may see effects that are compensated later.
    None,
    /// A write refuses other writes.
    Writers,
    /// A write refuses reads and writes, and a read refuses writes. This is two-phase locking.
    All,
}

impl Marks {
    /// Returns whether two steps of different sagas exclude each other.
    pub fn conflict(self, one: Step, other: Step) -> bool {
        one.key() == other.key()
            && match self {
                Marks::None => false,
                Marks::Writers => one.writes() && other.writes(),
                Marks::All => one.writes() || other.writes(),
            }
    }
}

impl Config {
    /// Returns settings for orchestration without marks, with a stock of 10 at each key.
    pub fn new(nodes: u32) -> Config {
        let resend = Duration::from_millis(100);
        let deadline = Duration::from_millis(500);
        Config { nodes, style: Style::Orchestrated, marks: Marks::None, stock: 10, resend, deadline }
    }

    /// # Errors
    /// Names a setting that is out of range.
    pub fn validate(&self) -> Result<(), String> {
        let allowed = Duration::from_millis(1)..=Duration::from_secs(24 * 60 * 60);
        for (name, time) in [("resend", self.resend), ("deadline", self.deadline)] {
            if !allowed.contains(&time) {
                return Err(format!("{name} is {time:?}, but must be between 1 ms and a day"));
            }
        }
        if self.nodes == 0 { Err("nodes must be at least 1".into()) } else { Ok(()) }
    }

    /// Returns the node that logs a client's sagas and answers its calls.
    pub fn home(&self, client: ClientId) -> NodeId {
        self.owner(client.0.into())
    }

    /// Returns the node that holds a key.
    pub fn owner(&self, key: Key) -> NodeId {
        NodeId((key % u64::from(self.nodes)) as u32 + 1)
    }

    /// Returns the node that carries out a token's task.
    pub fn receiver(&self, token: &Token) -> NodeId {
        token.step().map_or(self.home(token.saga.client), |step| self.owner(step.key()))
    }
}
