//! The settings of the nodes, and the size of a quorum.
use alloc::string::String;
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// The settings of a node. All nodes must have the same ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The paper's n. The nodes are numbered from 1.
    pub nodes: u32,
    /// How many broadcasts of one sender may be open at a time. This bounds what a Byzantine node can make a
    /// node store.
    pub window: u64,
    /// How often a node asks the others for the messages that it lacks.
    pub resend_interval: Duration,
}

impl Config {
    /// Returns settings with a window of 16 broadcasts, and a resend interval of 200 ms.
    pub fn new(nodes: u32) -> Config {
        Config { nodes, window: 16, resend_interval: Duration::from_millis(200) }
    }

    /// Returns f, the greatest number of Byzantine nodes with 3f < n.
    pub fn faulty(&self) -> usize {
        self.nodes.saturating_sub(1) as usize / 3
    }

    /// Returns how many equal echoes make a node ready. Two such quorums share f + 1 nodes, of which one is
    /// correct and echoes only one value. The well-known 2f + 1 is enough only if n = 3f + 1.
    pub fn echo_quorum(&self) -> usize {
        (self.nodes as usize + self.faulty()) / 2 + 1
    }

    pub(super) fn has(&self, node: NodeId) -> bool {
        (1..=self.nodes).contains(&node.0)
    }

    /// # Errors
    /// Describes the invalid setting.
    pub fn validate(&self) -> Result<(), String> {
        match self {
            Config { nodes: 0..4, .. } => Err("it takes at least 4 nodes to tolerate a Byzantine one".into()),
            Config { window: 0, .. } => Err("window must be at least 1".into()),
            _ if self.resend_interval.is_zero() => Err("resend_interval must be above 0".into()),
            _ => Ok(()),
        }
    }
}
