//! The settings of a [`Server`](crate::Server): the [`Config`] of Figure 2, and what goes beyond it.
use alloc::{collections::BTreeSet, vec::Vec};
use core::{fmt, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use crate::{Config, ConfigError};

/// The settings of a server. `members` and `cluster` must be the same on all servers of a cluster.
///
/// [`Settings::new`] suits a long-running cluster. `Settings::from(config)` turns everything off that a
/// [`Config`] lacks, and so does a file that leaves a setting out. A limit of `None` is no limit. Bytes are
/// those of [`Entry::weight`](crate::Entry::weight).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Settings {
    /// The initial voters. A membership change in the log overrides them.
    pub members: Vec<NodeId>,
    /// Election timeouts are drawn from this range (§5.2).
    pub election_timeout: Range<Duration>,
    /// The time between heartbeats.
    pub heartbeat_interval: Duration,
    /// The maximum number of entries in one AppendEntries.
    pub max_entries_per_append: usize,
    /// The maximum number of non-empty AppendEntries in flight to one follower.
    pub max_appends_in_flight: usize,

    /// The cluster's id. A snapshot with another id is ignored.
    ///
    /// Only snapshots carry this number, which is 0 by default, so the transport must keep clusters apart.
    #[serde(default)]
    pub cluster: u64,
    /// The other servers that may become members. Messages from unlisted nodes are ignored.
    #[serde(default)]
    pub spares: Vec<NodeId>,
    /// A change of members is refused if its new voters have not caught up after this time.
    pub catch_up_timeout: Option<Duration>,

    /// The leader writes its log while the followers write theirs, and heartbeats wait for no disk
    /// (dissertation §10.2.1).
    ///
    /// A leader whose disk hangs steps down after three quorum checks if the others commit without it, and
    /// after 4 × 2^`max_backoffs` if a voter has only stored more entries. A disk that hangs on a snapshot is
    /// noticed only after the next write. Until then the leader stays, and answers no reads.
    ///
    /// Without early sends, an fsync must be much shorter than the election timeout.
    #[serde(default)]
    pub send_early: bool,
    /// How often the election timeout may double while elections end without a leader. Above 0, a campaign
    /// also resends its requests once in each heartbeat interval.
    ///
    /// The doubled timeout must exceed two fsyncs. With the default of 3, one may take 600 ms.
    #[serde(default)]
    pub max_backoffs: u8,

    /// A snapshot is taken when the entries since the last one outweigh it, and have at least this many
    /// bytes. `None`: never.
    pub snapshot_after_bytes: Option<usize>,
    /// The maximum number of entries that one step applies. With a limit, a step also ends after 8 MiB of
    /// entries.
    pub max_entries_per_apply: Option<usize>,
    /// The maximum bytes of entries or snapshot data in one message. A larger entry travels alone.
    pub max_bytes_per_message: Option<usize>,
    /// No further entries are sent to a follower while this many bytes are in flight to it.
    pub max_bytes_in_flight: Option<usize>,
    /// A leader asks clients to try again while it holds this many entries that it has not applied.
    pub max_uncommitted_entries: Option<usize>,
    /// The same limit in bytes, for the entries of the leader's own term.
    pub max_uncommitted_bytes: Option<usize>,

    /// Turns lease reads on, and states their assumption: no clock drifts by more than this many parts per
    /// million. `None`: each read is confirmed by a quorum, which needs no clock.
    ///
    /// A follower grants its shortest election timeout × (1 − drift) / (1 + drift), in steps of 0.1 ms and
    /// for at most 104 s. With `None`, it grants nothing. A leader that has named a successor uses no lease
    /// for the rest of its term. The TLA+ spec has leases only among servers with equal settings.
    ///
    /// A server that restarts with a shorter timeout, or with leases off, neither votes nor campaigns until
    /// its old promise has run out.
    pub lease_drift_ppm: Option<u32>,
    /// Followers answer reads, with a commit index that they get from the leader (dissertation §6.4).
    #[serde(default)]
    pub follower_reads: bool,
    /// A session without a write expires after one to two times this. `None`: never.
    ///
    /// It expires later while there is no leader.
    pub session_timeout: Option<Duration>,

    /// A state of more bytes than this is copied and sent in pieces of this size, if its state machine can do
    /// that ([`StateMachine::size`](synod_protocol::StateMachine::size)). `None`: each snapshot is taken in
    /// one step.
    #[serde(default)]
    pub snapshot_piece_bytes: Option<usize>,
}

const MIB: usize = 1 << 20;

impl Settings {
    /// Uses the timeouts of [`Config::new`], with snapshots, early sends and all limits. Leases and follower
    /// reads are off.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Settings {
        Settings {
            catch_up_timeout: Some(Duration::from_secs(60)),
            send_early: true,
            max_backoffs: 3,
            snapshot_after_bytes: Some(MIB),
            max_entries_per_apply: Some(4096),
            max_bytes_per_message: Some(MIB),
            max_bytes_in_flight: Some(4 * MIB),
            max_uncommitted_entries: Some(16_384),
            max_uncommitted_bytes: Some(64 * MIB),
            session_timeout: Some(Duration::from_secs(3600)),
            snapshot_piece_bytes: Some(MIB),
            ..Config::new(members).into()
        }
    }

    /// Returns whether the node is a member or a spare.
    #[inline]
    pub fn knows(&self, node: NodeId) -> bool {
        self.members.contains(&node) || self.spares.contains(&node)
    }

    /// Returns how long a lease lasts on the leader's clock. Followers pledge the shortest election timeout
    /// on theirs, which may be too fast while the leader's is too slow. Followers with other settings may
    /// grant less.
    pub fn lease(&self) -> Option<Duration> {
        Some(crate::lease::less_drift(self.election_timeout.start, self.lease_drift_ppm?))
    }

    /// # Errors
    /// If a setting is invalid, so that no cluster with these settings could work.
    pub fn validate(&self) -> Result<(), SettingsError> {
        self.config().validate().map_err(SettingsError::Config)?;
        if self.heartbeat_interval.is_zero() {
            return Err(SettingsError::HeartbeatWithoutPause);
        }

        let mut listed: BTreeSet<_> = self.members.iter().collect();
        if let Some(spare) = self.spares.iter().find(|spare| !listed.insert(spare)) {
            return Err(SettingsError::SpareTwice(*spare));
        }

        let limits = [
            ("max_entries_per_apply", self.max_entries_per_apply),
            ("max_bytes_per_message", self.max_bytes_per_message),
            ("max_bytes_in_flight", self.max_bytes_in_flight),
            ("max_uncommitted_entries", self.max_uncommitted_entries),
            ("max_uncommitted_bytes", self.max_uncommitted_bytes),
            ("snapshot_piece_bytes", self.snapshot_piece_bytes),
        ];
        if let Some((name, _)) = limits.into_iter().find(|(_, limit)| *limit == Some(0)) {
            return Err(SettingsError::LimitOfZero(name));
        }
        if self.session_timeout == Some(Duration::ZERO) {
            return Err(SettingsError::LimitOfZero("session_timeout"));
        }

        match self.lease() {
            // Such a lease would expire before the next heartbeat could renew it.
            Some(lease) if lease <= self.heartbeat_interval => Err(SettingsError::LeaseTooShort(lease)),
            _ => Ok(()),
        }
    }

    /// Returns the part of the settings that Figure 2 needs.
    pub fn config(&self) -> Config {
        Config {
            members: self.members.clone(),
            election_timeout: self.election_timeout.clone(),
            heartbeat_interval: self.heartbeat_interval,
            max_entries_per_append: self.max_entries_per_append,
            max_appends_in_flight: self.max_appends_in_flight,
        }
    }
}

/// Returns whether `used` has reached the limit, if there is one.
pub(crate) fn reaches(used: usize, limit: Option<usize>) -> bool {
    limit.is_some_and(|limit| used >= limit)
}

impl From<Config> for Settings {
    fn from(config: Config) -> Settings {
        Settings {
            members: config.members,
            election_timeout: config.election_timeout,
            heartbeat_interval: config.heartbeat_interval,
            max_entries_per_append: config.max_entries_per_append,
            max_appends_in_flight: config.max_appends_in_flight,
            cluster: 0,
            spares: Vec::new(),
            catch_up_timeout: None,
            send_early: false,
            max_backoffs: 0,
            snapshot_after_bytes: None,
            max_entries_per_apply: None,
            max_bytes_per_message: None,
            max_bytes_in_flight: None,
            max_uncommitted_entries: None,
            max_uncommitted_bytes: None,
            lease_drift_ppm: None,
            follower_reads: false,
            session_timeout: None,
            snapshot_piece_bytes: None,
        }
    }
}

/// The reason why settings are invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SettingsError {
    /// One of the settings that [`Config`] has as well is invalid.
    Config(ConfigError),
    /// `heartbeat_interval` is zero.
    HeartbeatWithoutPause,
    /// This node appears twice in `spares`, or also in `members`.
    SpareTwice(NodeId),
    /// The limit with this name is 0. Use `None` for no limit.
    LimitOfZero(&'static str),
    /// After the allowance for drift, a lease has this length, which does not exceed `heartbeat_interval`.
    LeaseTooShort(Duration),
}

impl fmt::Display for SettingsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SettingsError::Config(error) => error.fmt(f),
            SettingsError::HeartbeatWithoutPause => f.write_str(
                "heartbeat_interval must be above 0, or the leader does nothing but send heartbeats",
            ),
            SettingsError::SpareTwice(node) => {
                write!(f, "the spare {node} is listed twice, or is a member already")
            }
            SettingsError::LimitOfZero(name) => write!(f, "{name} must be at least 1, or null for no limit"),
            SettingsError::LeaseTooShort(lease) => write!(
                f,
                "with this drift a lease lasts {lease:.1?}, and ends before a heartbeat renews it: raise election_timeout, or \
                 leave lease_drift_ppm out"
            ),
        }
    }
}

impl core::error::Error for SettingsError {}
