//! The settings of a cluster: which nodes form which group, how many shards there are, and the timeouts.
use std::{ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;
use synod_raft::Settings;
use synod_transactions::sharded::{Configuration, GroupId, MAX_SHARDS};

/// Raft applies at most this many entries in one step, and keeps as many outcomes.
pub(super) const OUTCOMES: u64 = 32;

/// The settings, which are the same for all nodes of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// How many servers each group has. The first nodes form group 0, which stores the configurations, the
    /// next ones group 1, and so on.
    pub group_sizes: Vec<u32>,
    pub shards: u32,
    /// The groups from 1 to this one have shards at the start. `None`: all groups do.
    pub joined: Option<u32>,
    /// A controller repeats an order after this time, and then less and less often.
    pub retry_interval: Duration,
    /// How often the controller tells all servers the current configuration, by which they redirect clients.
    pub announce_interval: Duration,
    pub election_timeout: Range<Duration>,
    pub heartbeat_interval: Duration,
    /// A server takes a snapshot when its log has grown by this much. `None`: never.
    pub snapshot_after_bytes: Option<usize>,
}

impl Config {
    /// Forms groups of three as far as that leaves two groups for shards, and makes each other node a group
    /// of its own.
    pub fn new(nodes: u32) -> Config {
        let threes = (nodes / 3).min(nodes.saturating_sub(3) / 2);
        let sizes = (0..nodes - 2 * threes).map(|group| if group < threes { 3 } else { 1 });
        let ms = Duration::from_millis;
        Config {
            group_sizes: sizes.collect(),
            shards: 12,
            joined: None,
            retry_interval: ms(100),
            announce_interval: ms(250),
            election_timeout: ms(150)..ms(300),
            heartbeat_interval: ms(50),
            snapshot_after_bytes: Some(64 << 10),
        }
    }

    /// Returns how many groups could hold shards.
    pub fn groups(&self) -> u32 {
        self.group_sizes.len().saturating_sub(1) as u32
    }

    /// Lists the servers of a group. A group that does not exist has none.
    pub fn members(&self, group: GroupId) -> impl Iterator<Item = NodeId> + use<> {
        let before: u32 = self.group_sizes.iter().take(group.0 as usize).sum();
        let size = self.group_sizes.get(group.0 as usize).copied().unwrap_or(0);
        (before + 1..=before + size).map(NodeId)
    }

    pub(crate) fn group_of(&self, node: NodeId) -> Option<GroupId> {
        (0..=self.groups()).map(GroupId).find(|group| self.members(*group).any(|member| member == node))
    }

    pub fn first(&self) -> Configuration {
        Configuration::first(self.shards, self.joined.unwrap_or(self.groups()))
    }

    pub(super) fn raft(&self, group: GroupId) -> Settings {
        let mut settings = Settings::new(self.members(group));
        settings.cluster = group.0.into();
        settings.election_timeout = self.election_timeout.clone();
        settings.heartbeat_interval = self.heartbeat_interval;
        settings.snapshot_after_bytes = self.snapshot_after_bytes;
        settings.max_entries_per_apply = Some(OUTCOMES as usize);
        // Raft is nested in another node here, so it cannot send before its records are durable. Its sessions
        // need no expiry, because they only hold the outcomes of the latest entries.
        settings.send_early = false;
        settings.session_timeout = None;
        settings
    }

    /// # Errors
    /// Fails if a setting is invalid for this cluster size. The error names the setting and its valid values.
    pub fn validate(&self, nodes: u32) -> Result<(), String> {
        let Config { group_sizes, shards, .. } = self;
        let servers: u64 = group_sizes.iter().copied().map(u64::from).sum();
        if group_sizes.len() < 2 || group_sizes.contains(&0) || servers != u64::from(nodes) {
            return Err(format!(
                "group_sizes is {group_sizes:?}; list two or more groups, none of them empty, with {nodes} servers in all"
            ));
        }
        if !(1..=MAX_SHARDS).contains(shards) {
            return Err(format!("shards is {shards}; write a number from 1 to {MAX_SHARDS}"));
        }
        if let Some(joined) = self.joined.filter(|joined| !(1..=self.groups()).contains(joined)) {
            let max = self.groups();
            return Err(format!(
                "joined is {joined}; every key needs a group, so write a number from 1 to {max}"
            ));
        }
        if self.retry_interval.min(self.announce_interval) < Duration::from_millis(1) {
            return Err("retry_interval and announce_interval must be at least 1ms".to_owned());
        }
        self.raft(GroupId::CONTROLLERS).validate().map_err(|error| error.to_string())
    }
}
