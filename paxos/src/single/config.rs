//! The cluster's members, its quorums, and the proposer's timeout.
use alloc::vec::Vec;
use core::{fmt, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use crate::{QuorumError, QuorumSizes, quorums::Quorums};

/// The configuration of a cluster, the same for all its servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The servers, each of which is proposer, acceptor and learner.
    pub members: Vec<NodeId>,
    /// How many of the members must answer in each phase.
    pub quorums: QuorumSizes,
    /// How long a proposer waits before it begins a new ballot, drawn at random each time: proposers with
    /// equal timeouts could preempt each other forever (§2.4). It doubles with each try, up to 64 times.
    pub retry: Range<Duration>,
}

impl Config {
    /// Uses majority quorums, and retries after 50–150 ms.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Config {
        let members: Vec<NodeId> = members.into_iter().collect();
        let quorums = QuorumSizes::majorities(members.len());
        Config { members, quorums, retry: Duration::from_millis(50)..Duration::from_millis(150) }
    }

    /// # Errors
    /// If a setting is invalid, so that no cluster with this configuration could work or be safe.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.retry.start >= self.retry.end {
            return Err(ConfigError::RetryNotRandom);
        }
        Quorums::new(&self.members, self.quorums)?;
        Ok(())
    }
}

/// The reason why a configuration is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ConfigError {
    /// The members and the quorum sizes do not form valid quorums.
    Quorums(QuorumError),
    /// `retry` is an empty range, so proposers could preempt each other forever (§2.4).
    RetryNotRandom,
}

impl From<QuorumError> for ConfigError {
    fn from(error: QuorumError) -> Self {
        ConfigError::Quorums(error)
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ConfigError::Quorums(error) => error.fmt(f),
            ConfigError::RetryNotRandom => {
                f.write_str("retry must be a non-empty range, or proposers may duel forever (§2.4)")
            }
        }
    }
}

impl core::error::Error for ConfigError {}
