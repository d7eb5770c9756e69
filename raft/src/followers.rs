//! The leader's state for each follower: nextIndex\[\] and matchIndex\[\] (Figure 2), and what pipelining
//! adds.
use alloc::{collections::VecDeque, vec::Vec};

use synod_protocol::{Names, NodeId, Renamed, StateMachine, Time};

use crate::{Index, Server, Settings, install::Sending, node::Role, settings::reaches, snapshot::Lag};

/// The progress of each follower, sorted by id. It is a list, because clusters are small and every reply
/// needs a lookup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Followers(Vec<(NodeId, Progress)>);

impl Followers {
    /// Adds the servers that are neither followers already nor the leader, and returns them.
    pub(crate) fn add(&mut self, mut servers: Vec<NodeId>, leader: NodeId, last_index: Index) -> Vec<NodeId> {
        servers.retain(|server| *server != leader && self.get(*server).is_none());
        self.0.extend(servers.iter().map(|server| (*server, Progress::new(last_index))));
        self.0.sort_unstable_by_key(|(peer, _)| *peer);
        servers
    }

    pub(crate) fn keep_only(&mut self, members: &[NodeId]) {
        self.0.retain(|(peer, _)| members.contains(peer));
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &(NodeId, Progress)> {
        self.0.iter()
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Progress> {
        self.0.iter_mut().map(|(_, progress)| progress)
    }

    pub(crate) fn get(&self, follower: NodeId) -> Option<&Progress> {
        self.0.iter().find(|(peer, _)| *peer == follower).map(|(_, progress)| progress)
    }

    pub(crate) fn get_mut(&mut self, follower: NodeId) -> Option<&mut Progress> {
        self.0.iter_mut().find(|(peer, _)| *peer == follower).map(|(_, progress)| progress)
    }

    pub(crate) fn match_index(&self, follower: NodeId) -> Index {
        self.get(follower).map_or(Index::ZERO, |progress| progress.match_index)
    }

    /// Returns the follower's position in the list, for use with `at`.
    pub(crate) fn place_of(&self, follower: NodeId) -> Option<usize> {
        self.0.iter().position(|(peer, _)| *peer == follower)
    }

    pub(crate) fn at(&mut self, position: usize) -> Option<(NodeId, &mut Progress)> {
        self.0.get_mut(position).map(|(peer, progress)| (*peer, progress))
    }
}

impl<S: StateMachine> Server<S> {
    /// Lists each follower with its next index and its match index, if this server leads.
    #[doc(hidden)]
    pub fn follower_indexes(&self) -> Vec<(NodeId, Index, Index)> {
        let Role::Leader(leadership) = &self.role else { return Vec::new() };
        let followers = leadership.followers.iter();
        followers.map(|(peer, progress)| (*peer, progress.next_index, progress.match_index)).collect()
    }
}

/// The list is sorted by id, so renaming sorts it again.
impl Renamed for Followers {
    fn renamed(&self, names: &Names) -> Self {
        let mut followers: Vec<_> = self
            .0
            .iter()
            .map(|(peer, progress)| {
                (names.of(*peer), Progress { sending: progress.sending.renamed(names), ..progress.clone() })
            })
            .collect();
        followers.sort_unstable_by_key(|(peer, _)| *peer);
        Followers(followers)
    }
}

/// The leader's knowledge of one follower's log.
///
/// 1. `match_index < next_index`: no acknowledged entry is sent again.
/// 2. `match_index` never decreases within a term: a late reply does not lower it. Only a lost disk does.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Progress {
    /// "Index of highest log entry known to be replicated on server."
    pub(crate) match_index: Index,
    /// "Index of the next log entry to send to that server." While replicating it runs ahead of the
    /// acknowledgements (dissertation §10.2.1).
    pub(crate) next_index: Index,
    /// Whether the leader is still searching for the last matching entry. If so, it sends one message at a
    /// time and keeps `next_index`.
    pub(crate) probing: bool,
    /// The last index and the bytes of each AppendEntries with entries that was not answered yet, in
    /// ascending order.
    pub(crate) in_flight: VecDeque<(Index, usize)>,
    /// Whether entries or a probe were outstanding at the last heartbeat, and the follower has acknowledged
    /// nothing since.
    pub(crate) stalled: bool,
    /// Whether the follower has replied since the last quorum check.
    pub(crate) heard: bool,
    /// The latest round in which the follower confirmed this leader. Reads and leases wait for such rounds.
    pub(crate) round: u64,
    /// The follower has promised not to vote before this time on the leader's clock.
    pub(crate) granted_until: Time,
    /// The snapshot being sent to the follower, because the leader has dropped entries that it lacks.
    pub(crate) sending: Option<Sending>,
    /// The follower's backlog at the leader's recent snapshots, which decides whether compaction keeps
    /// entries for it.
    pub(crate) lag: Lag,
}

impl Progress {
    /// "Initialized to leader last log index + 1."
    fn new(last_index: Index) -> Self {
        Progress {
            match_index: Index::ZERO,
            next_index: last_index.next(),
            probing: true,
            in_flight: VecDeque::new(),
            stalled: false,
            heard: false,
            round: 0,
            granted_until: Time::ZERO,
            sending: None,
            lag: Lag::default(),
        }
    }

    /// Returns whether another message with entries may be in flight.
    pub(crate) fn has_room(&self, settings: &Settings) -> bool {
        let max_messages = if self.probing { 1 } else { settings.max_appends_in_flight };
        self.in_flight.len() < max_messages
            && !reaches(self.in_flight.iter().map(|(_, bytes)| bytes).sum(), settings.max_bytes_in_flight)
    }

    /// Records that the follower accepted this server as the leader of its term in this round.
    pub(crate) fn confirmed(&mut self, round: u64) {
        self.heard = true;
        self.round = self.round.max(round);
    }

    /// Records that the follower's log matches the leader's up to `index`.
    pub(crate) fn matched(&mut self, index: Index) {
        if index > self.match_index {
            self.match_index = index;
            self.stalled = false;
            self.sending = None;
        }
        if index >= self.match_index {
            // A match ends the probing. The probe no longer counts as in flight: if it was lost, its entries
            // are sent again, because probing does not advance `next_index`.
            if core::mem::take(&mut self.probing) {
                self.in_flight.clear();
                self.stalled = false;
            }
            self.next_index = self.next_index.max(index.next());
            // The reply acknowledges every message that ends at or before `index`.
            while self.in_flight.pop_front_if(|(last, _)| *last <= index).is_some() {}
        }
    }

    /// Returns whether a conflict at this index answers a request that the leader has since moved on from.
    pub(crate) fn is_late_conflict(&self, prev_log_index: Index) -> bool {
        // The entry has matched since, or `next_index` was already moved back to it, or the reply is not for
        // the probe in flight.
        prev_log_index <= self.match_index
            || prev_log_index >= self.next_index
            || (self.probing && prev_log_index.next() != self.next_index)
    }

    /// Restarts probing after the last known match, or from a better guess.
    pub(crate) fn probe_from(&mut self, next_index: Index) {
        self.next_index = next_index.max(self.match_index.next());
        self.probing = true;
        self.sending = None;
        self.in_flight.clear();
        self.stalled = false;
    }
}
