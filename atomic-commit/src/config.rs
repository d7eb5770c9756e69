//! The cluster's members, the placement of keys, and the timeouts.
use alloc::{collections::BTreeSet, vec::Vec};
use core::{fmt, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId};

use crate::{Branch, Key, MicroOp, Transaction};

/// The configuration of a cluster, the same for all its nodes and for all three protocols.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The nodes: each holds some keys, and each coordinates.
    pub members: Vec<NodeId>,
    /// The number of keys, which are counted from 0.
    pub keys: u64,
    /// How long a coordinator waits for votes (in 3PC, also for acknowledgements) before it considers the
    /// silent participants failed.
    pub patience: Duration,
    /// How long a participant that voted yes waits before it asks for the decision. In 3PC this is the
    /// minimum; see [`Config::doubt_of_rank`].
    pub doubt: Range<Duration>,
    /// The interval at which a decision is resent to participants that have not acknowledged it.
    pub resend: Duration,
}

impl Config {
    /// The maximum timeout. Timeouts are added up, and must not overflow.
    pub(crate) const LONGEST: Duration = Duration::from_secs(24 * 60 * 60);

    /// Uses timeouts for a local network, where messages take a few milliseconds.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Config {
        let ms = Duration::from_millis;
        Config {
            members: members.into_iter().collect(),
            keys: 12,
            patience: ms(100),
            doubt: ms(250)..ms(400),
            resend: ms(100),
        }
    }

    /// # Errors
    /// If a setting is invalid, so that no cluster with this configuration could work.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let distinct: BTreeSet<_> = self.members.iter().collect();
        if self.members.is_empty() {
            return Err(ConfigError::NoMembers);
        }
        if distinct.len() < self.members.len() {
            return Err(ConfigError::MemberTwice);
        }
        if self.keys == 0 {
            return Err(ConfigError::NoKeys);
        }

        if self.patience.is_zero() || self.resend.is_zero() {
            return Err(ConfigError::NoPatience);
        }
        if self.patience.max(self.resend).max(self.doubt.end) > Self::LONGEST {
            return Err(ConfigError::TooPatient);
        }
        if self.doubt.start <= self.patience || self.doubt.start >= self.doubt.end {
            return Err(ConfigError::DoubtsTooSoon);
        }
        Ok(())
    }

    /// Checks the configuration with which a node boots.
    ///
    /// # Panics
    /// If the configuration is invalid, or does not list the node.
    pub(crate) fn must_admit(&self, id: NodeId) {
        self.validate().unwrap_or_else(|error| panic!("invalid configuration: {error}"));
        assert!(self.members.contains(&id), "{id} must be a member of its own cluster");
    }

    /// Returns the coordinator of a client's transactions in two- and three-phase commit. It is always the
    /// same node, so only that node needs to know which of the client's calls were executed.
    pub fn home(&self, client: ClientId) -> NodeId {
        self.members[client.0 as usize % self.members.len()]
    }

    /// Returns the node that holds a key.
    pub fn owner(&self, key: Key) -> NodeId {
        self.members[(key.0 % self.members.len() as u64) as usize]
    }

    /// Returns the participants of a transaction, in ascending order; `None` if it names an unknown key.
    pub fn participants(&self, transaction: &Transaction) -> Option<Vec<NodeId>> {
        let owner_of = |op: &MicroOp| (op.key().0 < self.keys).then(|| self.owner(op.key()));
        let mut participants: Vec<NodeId> = transaction.0.iter().map(owner_of).collect::<Option<_>>()?;
        participants.sort_unstable();
        participants.dedup();
        Some(participants)
    }

    /// Returns the operations of a transaction that this participant executes.
    pub fn part_of(&self, participant: NodeId, transaction: &Transaction) -> Vec<MicroOp> {
        let is_its = |op: &&MicroOp| self.owner(op.key()) == participant;
        transaction.0.iter().filter(is_its).copied().collect()
    }

    /// Returns whether a correct node could send this branch to `participant`: all participants are members,
    /// listed once and in order, `participant` is one of them, and it has at least one operation, and only on
    /// keys that it holds.
    pub(crate) fn is_part_of(&self, participant: NodeId, branch: &Branch) -> bool {
        let Branch { participants, ops } = branch;
        let is_its = |op: &MicroOp| op.key().0 < self.keys && self.owner(op.key()) == participant;
        !ops.is_empty() && ops.iter().all(is_its) && self.is_among(participant, participants)
    }

    /// Returns whether the participants are members, listed once and in order, and `participant` is one of
    /// them.
    pub(crate) fn is_among(&self, participant: NodeId, participants: &[NodeId]) -> bool {
        participants.contains(&participant)
            && participants.is_sorted_by(|one, next| one < next)
            && participants.iter().all(|node| self.members.contains(node))
    }

    /// Returns how long a participant waits in doubt before it takes over, in 3PC. The timeouts are staggered
    /// by `rank`, its position among the participants, so that each takeover has finished or failed before
    /// the next begins.
    pub fn doubt_of_rank(&self, rank: usize) -> Range<Duration> {
        // A takeover lasts up to two `patience` timeouts, so five leave a margin.
        let wait = self.doubt.start + self.patience * 5 * (rank as u32);
        wait..wait + self.patience / 10
    }
}

/// The reason why a configuration is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ConfigError {
    /// `members` is empty.
    NoMembers,
    /// A node appears more than once in `members`.
    MemberTwice,
    /// `keys` is 0, so no transaction could name a valid key.
    NoKeys,
    /// `patience` or `resend` is zero.
    NoPatience,
    /// `patience`, `doubt` or `resend` is longer than a day.
    TooPatient,
    /// `doubt` is an empty range, or does not begin after `patience`.
    DoubtsTooSoon,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ConfigError::NoMembers => "a cluster needs at least one member",
            ConfigError::MemberTwice => "a member is listed twice: each key has one holder",
            ConfigError::NoKeys => "keys must be at least 1, or every transaction names an unknown one",
            ConfigError::NoPatience => "patience and resend must be above 0",
            ConfigError::TooPatient => "patience, doubt and resend must be at most a day",
            ConfigError::DoubtsTooSoon => {
                "doubt must begin after patience, and be a non-empty range: a participant that asks \
                 before its coordinator can have decided hears nothing new"
            }
        })
    }
}

impl core::error::Error for ConfigError {}
