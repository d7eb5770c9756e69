//! The settings of a cluster: its coordinator, workers and timeouts.
use alloc::vec::Vec;
use core::{fmt, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// The settings of a cluster. All nodes must have the same ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The paper's master.
    pub coordinator: NodeId,
    /// The nodes that run tasks. The coordinator must not be among them.
    pub workers: Vec<NodeId>,
    /// The time between two heartbeats of a worker.
    pub heartbeat_interval: Duration,
    /// A worker that is silent for this long is declared dead. The lease must span many heartbeats.
    pub lease: Duration,
    /// When no task is idle, a task gets a second attempt once its first one has run for this many heartbeats
    /// (§3.6). `None` disables backup tasks.
    pub backup_after: Option<u32>,
    /// Whether the regions of map tasks outlive the worker that wrote them, because the workers are processes
    /// of one machine, or share a file system. Then the completed map tasks of a dead worker need not run
    /// again.
    pub regions_survive: bool,
    /// How long a task takes, where work is simulated.
    pub work: Range<Duration>,
}

impl Config {
    /// Returns the settings for these nodes, with default timeouts.
    pub fn new(coordinator: NodeId, workers: impl IntoIterator<Item = NodeId>) -> Config {
        let ms = Duration::from_millis;
        Config {
            coordinator,
            workers: workers.into_iter().collect(),
            heartbeat_interval: ms(40),
            lease: ms(200),
            backup_after: Some(4),
            regions_survive: false,
            work: ms(5)..ms(60),
        }
    }

    /// # Errors
    /// Returns the reason why no cluster could work with this configuration.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.workers.is_empty() {
            return Err(ConfigError::NoWorkers);
        }
        if self.workers.contains(&self.coordinator) {
            return Err(ConfigError::CoordinatorWorks);
        }
        if self.heartbeat_interval.is_zero() || self.heartbeat_interval >= self.lease {
            return Err(ConfigError::LeaseTooShort);
        }
        if self.work.is_empty() {
            return Err(ConfigError::NoTimeToWork);
        }
        Ok(())
    }

    pub(crate) fn heartbeat(&self) -> Range<Duration> {
        around(self.heartbeat_interval)
    }

    pub(crate) fn lease(&self) -> Range<Duration> {
        around(self.lease)
    }
}

/// Adds up to a tenth of jitter to the interval, so that workers do not all send at the same time.
fn around(interval: Duration) -> Range<Duration> {
    interval..interval + interval / 10 + Duration::from_nanos(1)
}

/// The reason why a configuration is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ConfigError {
    /// `workers` is empty.
    NoWorkers,
    /// The coordinator is listed in `workers`.
    CoordinatorWorks,
    /// `heartbeat_interval` is zero, or not shorter than `lease`.
    LeaseTooShort,
    /// `work` is an empty range.
    NoTimeToWork,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ConfigError::NoWorkers => "a job needs at least one worker",
            ConfigError::CoordinatorWorks => {
                "the coordinator is listed among the workers, but it cannot run tasks"
            }
            ConfigError::LeaseTooShort => {
                "heartbeat_interval must be above 0 and shorter than lease, or every worker is declared dead"
            }
            ConfigError::NoTimeToWork => "work must be a range that is not empty",
        })
    }
}

impl core::error::Error for ConfigError {}
