//! Which group has which key and which servers, and how far the clocks can be trusted.
use alloc::{format, string::String};
use core::{ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use super::{GroupId, Key, driver::MAX_BACKOFFS};

/// How transactions deal with clock uncertainty.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Clock {
    /// Writers wait until their timestamp has passed.
    TrueTime,
    /// Readers restart when they meet a version that may be in their past, as in CockroachDB.
    Hybrid,
    /// The uncertainty is ignored, and reads may be stale.
    Plain,
}

/// The settings of a cluster, equal at all its servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The servers are n1 and up.
    pub servers: u32,
    /// Each run of this many servers is a group. The last group may be smaller.
    pub replicas: u32,
    /// The keys below this number are dealt to the groups in turn.
    pub keys: u64,
    /// Decides whether writers, readers or neither pay for the `uncertainty`.
    pub clock: Clock,
    /// The paper's ε: no clock is further from the true time than this.
    pub uncertainty: Duration,
    /// Turning this off shows what the wait is for.
    pub commit_wait: bool,
    /// An unanswered request is sent again after this time, which doubles up to three times.
    pub retry: Duration,
    /// A transaction that has not prepared loses its locks when its driver has been silent for this time.
    pub lock_timeout: Duration,
}

impl Config {
    /// Returns settings with groups of one server, and the greatest uncertainty that the paper reports as
    /// usual (§3).
    pub fn new(servers: u32) -> Config {
        Config {
            servers,
            replicas: 1,
            keys: 1_000_000_000,
            clock: Clock::TrueTime,
            uncertainty: Duration::from_millis(7),
            commit_wait: true,
            retry: Duration::from_millis(100),
            lock_timeout: Duration::from_secs(1),
        }
    }

    /// # Errors
    /// Names the setting with which no cluster works.
    pub fn validate(&self) -> Result<(), String> {
        let Config { servers, replicas, keys, uncertainty, retry, lock_timeout, .. } = *self;
        Err(if !(1..=servers).contains(&replicas) {
            format!("replicas is {replicas}: a group needs from 1 to all {servers} servers")
        } else if keys == 0 {
            "keys is 0: the cluster needs at least one key".into()
        } else if uncertainty > Duration::from_secs(60) {
            format!("uncertainty is {uncertainty:?}, and each write waits for twice that: use at most 60s")
        } else if retry.is_zero() || lock_timeout <= retry.saturating_mul(1 << MAX_BACKOFFS) {
            let times = 1_u32 << MAX_BACKOFFS;
            format!("retry must be longer than 0s, and lock_timeout longer than {times} times retry")
        } else {
            return Ok(());
        })
    }

    /// Returns the IDs of all groups, from 0. A smaller last group is included.
    pub fn groups(&self) -> Range<GroupId> {
        0..self.servers.div_ceil(self.replicas)
    }

    /// Returns the key modulo the number of groups. It does not check the key against `keys`.
    pub(crate) fn group_of_key(&self, key: Key) -> GroupId {
        (key % u64::from(self.groups().end)) as GroupId
    }

    /// Returns the group of which this server is a replica. The first `replicas` servers are group 0.
    pub fn group_of(&self, server: NodeId) -> GroupId {
        server.0.saturating_sub(1) / self.replicas
    }

    /// Lists the servers of a group. A group that does not exist has none.
    pub fn members(&self, group: GroupId) -> impl ExactSizeIterator<Item = NodeId> + use<> {
        let before = group.saturating_mul(self.replicas);
        (before..before.saturating_add(self.replicas).min(self.servers)).map(|index| NodeId(index + 1))
    }

    /// Returns whether the ID is between 1 and `servers`.
    pub fn knows(&self, server: NodeId) -> bool {
        (1..=self.servers).contains(&server.0)
    }

    /// Returns whether coordinators wait out their timestamps.
    pub fn waits(&self) -> bool {
        self.clock == Clock::TrueTime && self.commit_wait
    }
}

/// Returns the range of a timer that should fire after this time.
pub(super) fn after(time: Duration) -> Range<Duration> {
    time..time.saturating_add(Duration::from_nanos(1))
}
