//! The cluster's members, quorums and timeouts.
use alloc::vec::Vec;
use core::{fmt, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use crate::{QuorumError, QuorumSizes, quorums::Quorums};

/// The configuration of a server. `members`, `quorums` and `window` must be the same on all servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The initial acceptors, until a reconfiguration replaces them. Each is also proposer, learner and
    /// replica.
    pub members: Vec<NodeId>,
    /// The other servers of the address book. They learn the chosen values, and a [`super::Reconfiguration`]
    /// can make them members. Servers may differ in this.
    pub spares: Vec<NodeId>,
    /// How many of the members must answer in each phase.
    pub quorums: QuorumSizes,
    /// How long a leader may be silent before another server begins a ballot, drawn at random each time. It
    /// doubles, up to eight times its length, while elections fail.
    pub election_timeout: Range<Duration>,
    /// The time between heartbeats. A few of these must fit into the shortest election timeout.
    pub heartbeat_interval: Duration,
    /// The window α. Slot j is proposed only when slot j − α is known to be chosen, and a reconfiguration
    /// takes effect α slots after its own.
    pub window: usize,
    /// The maximum number of slots that one message carries. It also carries at most 1 MiB, or one value.
    pub max_slots_per_message: usize,
    /// The maximum number of runs of slots that the leader has proposed and not seen chosen.
    pub max_runs_in_flight: usize,
    /// A snapshot is taken when the slots executed after the last one outweigh it, and number at least this
    /// many or have 16 MiB.
    ///
    /// For a state above 1 MiB, a quarter of its weight is enough. A snapshot is also taken when new
    /// acceptors begin to decide, so that the former ones are never needed again.
    pub snapshot_every: usize,
    /// The number of slots before a snapshot that stay in the log, for followers that lag a little. At most
    /// 4 MiB stay, or one value.
    pub kept_behind_snapshot: usize,
    /// Enables lease reads. With `None`, a quorum confirms each read, which needs no clock. Servers may
    /// differ in this.
    pub lease: Option<LeaseConfig>,
}

/// The settings of a lease, which binds a server to its leader for a time on the server's own clock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LeaseConfig {
    /// How long an acceptor refuses other proposers after it has granted a lease.
    ///
    /// The leader counts a grant in steps of 0.1 ms, and for at most 104 s.
    pub length: Duration,
    /// The maximum drift between two clocks over the length of a lease.
    pub drift: Duration,
}

impl Config {
    /// Uses majority quorums and Raft's timeouts, so that the two can be compared.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Config {
        let members: Vec<NodeId> = members.into_iter().collect();
        let quorums = QuorumSizes::majorities(members.len());
        Config {
            members,
            spares: Vec::new(),
            quorums,
            election_timeout: Duration::from_millis(150)..Duration::from_millis(300),
            heartbeat_interval: Duration::from_millis(50),
            window: 1024,
            max_slots_per_message: 256,
            max_runs_in_flight: 4,
            snapshot_every: 1024,
            kept_behind_snapshot: 256,
            lease: None,
        }
    }

    /// Returns all servers that may ever be members, in ascending order. Messages from others are ignored.
    pub fn servers(&self) -> Vec<NodeId> {
        let mut servers: Vec<NodeId> = self.members.iter().chain(&self.spares).copied().collect();
        servers.sort_unstable();
        servers
    }

    /// # Errors
    /// If a setting is invalid, so that no cluster with this configuration could work or be safe.
    pub fn validate(&self) -> Result<(), ConfigError> {
        Quorums::new(&self.members, self.quorums)?;
        if self.servers().windows(2).any(|pair| pair[0] == pair[1]) {
            return Err(ConfigError::SpareTwice);
        }
        if self.election_timeout.start >= self.election_timeout.end {
            return Err(ConfigError::ElectionTimeoutNotRandom);
        }
        if self.heartbeat_interval >= self.election_timeout.start {
            return Err(ConfigError::HeartbeatTooSlow);
        }
        if self.window == 0 || self.max_slots_per_message == 0 || self.max_runs_in_flight == 0 {
            return Err(ConfigError::NothingMayBeSent);
        }
        if self.snapshot_every == 0 {
            return Err(ConfigError::SnapshotOfNothing);
        }
        if self.lease.as_ref().is_some_and(|lease| lease.drift >= lease.length) {
            return Err(ConfigError::NoLeaseIsLeft);
        }
        Ok(())
    }
}

/// The reason why a configuration is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ConfigError {
    /// The members and the quorum sizes do not form valid quorums.
    Quorums(QuorumError),
    /// A node appears twice in `spares`, or also in `members`.
    SpareTwice,
    /// `election_timeout` is an empty range, so candidates could collide forever.
    ElectionTimeoutNotRandom,
    /// `heartbeat_interval` is not shorter than the shortest election timeout.
    HeartbeatTooSlow,
    /// `window`, `max_slots_per_message` or `max_runs_in_flight` is 0.
    NothingMayBeSent,
    /// `snapshot_every` is 0.
    SnapshotOfNothing,
    /// The lease's `length` does not exceed its `drift`.
    NoLeaseIsLeft,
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
            ConfigError::SpareTwice => f.write_str("a spare is listed twice, or is a member already"),
            ConfigError::ElectionTimeoutNotRandom => {
                f.write_str("election_timeout must be a non-empty range, or proposers may duel forever")
            }
            ConfigError::HeartbeatTooSlow => {
                f.write_str("heartbeat_interval must be shorter than the shortest election timeout")
            }
            ConfigError::NothingMayBeSent => {
                f.write_str("window, max_slots_per_message and max_runs_in_flight must be at least 1")
            }
            ConfigError::SnapshotOfNothing => f.write_str("snapshot_every must be at least 1"),
            ConfigError::NoLeaseIsLeft => {
                f.write_str("a lease must be longer than the clock drift during it")
            }
        }
    }
}

impl core::error::Error for ConfigError {}
