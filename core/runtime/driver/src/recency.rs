//! Decides which of several nodes' logs has the latest writes, for `synod admin restore`.
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// How new a log is, compared with those of other nodes of its cluster. A backup stores this.
#[doc(hidden)]
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Recency {
    /// The node knew that the entries up to here are committed.
    pub committed: u64,
    /// The log ends here, so it lacks writes if another node knew of a later commit.
    pub last: u64,
    /// Of two logs that lack no known commit and may conflict, the one with the higher rank is newer.
    pub rank: [u64; 3],
    /// Of two logs with the same epoch, one is a prefix of the other.
    pub epoch: Option<u64>,
    /// The digests of the entries that the log still has, by position.
    #[serde(skip)]
    pub entries: BTreeMap<u64, u64>,
    /// Why the log may be older than its position suggests.
    #[serde(skip)]
    pub warning: Option<&'static str>,
}

impl Recency {
    /// Returns a key that is greatest for the newest of `all` logs, which include this one. It is `None` if
    /// the log lacks another's writes.
    pub fn order_among(&self, all: &[&Recency]) -> Option<[[u64; 3]; 2]> {
        if all.iter().any(|other| other.committed > self.last || other.extends(self)) {
            return None;
        }

        // A log is at least as new as each of its prefixes, whose node may have seen a later ballot or
        // commit.
        let prefixes = all.iter().filter(|other| self.extends(other));
        Some([prefixes.map(|prefix| prefix.rank).fold(self.rank, Ord::max), self.rank])
    }

    /// Compares the logs of two nodes that have each answered a linearizable read. Raft gives only a rank.
    pub fn lacks_commits_of(&self, other: &Recency) -> bool {
        if self.last == 0 && other.last == 0 { self.rank < other.rank } else { self.last < other.committed }
    }

    /// Returns whether this log certainly has all entries of the other, and more.
    fn extends(&self, other: &Recency) -> bool {
        let has_same_epoch = self.epoch.is_some() && self.epoch == other.epoch;
        let is_same_at =
            |at| self.entries.contains_key(&at) && self.entries.get(&at) == other.entries.get(&at);
        let mut uncertain = self.committed.min(other.committed) + 1..=other.last;
        self.last > other.last && (has_same_epoch || uncertain.all(is_same_at))
    }
}
