//! The servers, their master, and the timeouts.
use alloc::{collections::BTreeSet, vec::Vec};
use core::{fmt, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// The configuration of a cluster, the same for all its nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The first chain, the head first.
    pub servers: Vec<NodeId>,
    /// The master, which decides who is in the chain. A node with this number must not fail. If no node has
    /// it, the program that composes the nodes answers in the master's name.
    pub master: NodeId,
    /// Which servers answer reads, and with which guarantee.
    pub reads: Reads,
    /// A chain of fewer servers than this does not answer. So `least − 1` servers may be lost permanently at
    /// any time, even after others were wrongly suspected. The master stores this with the first chain, so it
    /// cannot change.
    pub least: usize,
    /// The time between a server's heartbeats to the master.
    pub heartbeat_interval: Duration,
    /// The master considers a server dead after this long without a heartbeat. It must span many heartbeats.
    pub detection_interval: Duration,
    /// A message that was not answered for this long is sent again.
    pub resend_interval: Duration,
    /// The maximum number of entries that one message carries. It also carries at most 1 MiB, or one entry.
    pub max_entries_per_update: usize,
    /// Whether a server must wait for the master's welcome even on its first disk
    /// ([`Body::Hello`](crate::Body::Hello)). A replaced disk
    /// ([`Effects::disk`](synod_protocol::Effects::disk)) always waits for the welcome, and then joins as a
    /// new server. The setting may be turned on for a cluster that ran without it.
    ///
    /// The last server that had all updates is accepted with a new disk only if it is the only one, and this
    /// setting shows that the lost disk was empty.
    pub rejoins: bool,
}

/// The servers that answer reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reads {
    /// The tail alone (chain replication).
    Tail,
    /// Every server: clean objects at once, dirty ones after a version query to the tail (CRAQ).
    Apportioned,
    /// Every server, with the newest version that it knows, at once (CRAQ §2.3). **Not linearizable.**
    Eventual,
}

impl Config {
    /// Returns the default configuration for these servers and this master.
    pub fn new(servers: impl IntoIterator<Item = NodeId>, master: NodeId) -> Config {
        let ms = Duration::from_millis;
        Config {
            servers: servers.into_iter().collect(),
            master,
            reads: Reads::Tail,
            least: 1,
            heartbeat_interval: ms(40),
            detection_interval: ms(200),
            resend_interval: ms(50),
            max_entries_per_update: 64,
            rejoins: false,
        }
    }

    /// # Errors
    /// If a setting is invalid, so that no chain with this configuration could work.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let distinct: BTreeSet<_> = self.servers.iter().collect();
        if self.servers.is_empty() {
            return Err(ConfigError::NoServers);
        }
        if distinct.len() < self.servers.len() {
            return Err(ConfigError::ServerTwice);
        }
        if self.least == 0 || self.least > self.servers.len() {
            return Err(ConfigError::NeverServes);
        }
        if self.heartbeat_interval >= self.detection_interval {
            return Err(ConfigError::HeartbeatTooSlow);
        }
        if self.rejoins && self.servers.contains(&self.master) {
            return Err(ConfigError::MasterForgets);
        }
        if self.max_entries_per_update == 0 {
            return Err(ConfigError::NothingMayBeSent);
        }
        Ok(())
    }
}

impl Config {
    pub(crate) fn detection(&self) -> Range<Duration> {
        around(self.detection_interval)
    }

    pub(crate) fn heartbeat(&self) -> Range<Duration> {
        around(self.heartbeat_interval)
    }

    pub(crate) fn resend(&self) -> Range<Duration> {
        around(self.resend_interval)
    }
}

/// Returns a range from which to draw a wait: at most a tenth more than `interval`, as jitter that keeps the
/// servers' timers apart.
fn around(interval: Duration) -> Range<Duration> {
    interval..interval + interval / 10 + Duration::from_nanos(1)
}

/// The reason why a configuration is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ConfigError {
    /// `servers` is empty.
    NoServers,
    /// A node appears more than once in `servers`.
    ServerTwice,
    /// `least` is 0, or exceeds the number of servers.
    NeverServes,
    /// `heartbeat_interval` is not shorter than `detection_interval`.
    HeartbeatTooSlow,
    /// `max_entries_per_update` is 0.
    NothingMayBeSent,
    /// `rejoins` is set, but the master is also a server, and could lose its own disk.
    MasterForgets,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ConfigError::NoServers => "a chain needs at least one server",
            ConfigError::ServerTwice => "a server is listed twice: each has one place in the chain",
            ConfigError::NeverServes => {
                "least must be at least 1, and at most the number of servers, or no chain is long enough to answer"
            }
            ConfigError::HeartbeatTooSlow => {
                "heartbeat_interval must be shorter than detection_interval, or every server is considered dead"
            }
            ConfigError::NothingMayBeSent => "max_entries_per_update must be at least 1",
            ConfigError::MasterForgets => {
                "rejoins needs a master that is not a server: after losing its disk, it could not detect other lost disks"
            }
        })
    }
}

impl core::error::Error for ConfigError {}
