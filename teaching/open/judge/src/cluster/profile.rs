//! Learns from a program's behaviour how its elections can be steered.
use std::{collections::BTreeSet, time::Duration};

use super::{Cluster, HOP, kind};

/// The nodes are apart for this long at first. Each then stands for election, and none still waits for a
/// leader of an earlier life.
const APART: Duration = Duration::from_secs(3);
/// A candidate has this long to catch up with the terms of its voters, and to win.
const FIRST_ELECTION: Duration = Duration::from_secs(8);
/// The messages of a leader are collected for this long.
const SETTLED: Duration = Duration::from_secs(1);

/// The grader learns these facts about a program before it plays a schedule.
#[derive(Clone, Default)]
pub(crate) struct Profile {
    /// The type of the message with which a node begins an election.
    pub(super) campaign_kind: String,
    /// The types of the messages that only a leader sends.
    pub(super) leader_kinds: BTreeSet<String>,
    /// The name of the timer that begins an election.
    pub(super) election_timer: String,
    pub(super) election_timeout: Duration,
    /// The longest time between two messages of a leader.
    pub(super) heartbeat: Duration,
    /// Whether the text of a value shows which messages carry its write.
    pub(super) shows_values: bool,
    /// The round trips before the real vote, of which a pre-vote has one.
    pub(crate) pre_votes: usize,
    pub(crate) release: Release,
    /// Whether `release` leaves the terms as they are, so that a schedule can have two candidates in one
    /// term.
    pub(crate) keeps_terms: bool,
    /// Whether a node refuses all candidates as long as it leads.
    pub(crate) leader_is_sticky: bool,
}

/// A way to get the vote of a node that refuses candidates while it follows a leader (the end of section 6 of
/// the paper).
#[derive(Clone, Copy, Default)]
pub(crate) enum Release {
    /// The node is not sticky.
    #[default]
    Nothing,
    /// The node hears nothing for this many election timeouts, and only its election timer is late.
    Wait(u32),
    /// The node begins an election itself. With a pre-vote, that changes no term.
    TimeOut,
    /// The node restarts, and then waits.
    Restart,
}

impl Release {
    /// The ways that disturb a schedule least come first.
    pub(crate) const ALL: [Release; 5] =
        [Release::Nothing, Release::Wait(1), Release::Wait(3), Release::TimeOut, Release::Restart];
}

impl Cluster<'_, '_> {
    /// Watches n0 win an election and commit a write. Returns `None` unless it does, and the types of its
    /// messages tell when it leads.
    pub(crate) fn learn(&mut self) -> Option<Profile> {
        let peers = self.others(0);
        let all = Vec::from_iter(0..self.size());
        while self.run.now() < APART {
            self.pass(HOP, &all);
            self.lose_all();
        }
        self.talk(0, &peers, FIRST_ELECTION, &|_| false);
        let settled_at = self.run.now();
        let (_, value) = self.commit(0, &peers).ok()?;
        self.talk(0, &peers, SETTLED, &|_| false);

        let sent = self.seen.iter().filter(|(_, from, _)| *from == 0).map(|(at, _, body)| (*at, kind(body)));
        let (early, mut settled): (Vec<_>, Vec<_>) = sent.partition(|(at, _)| *at <= settled_at);
        let is_among = |messages: &[(Duration, String)], kind: &str| messages.iter().any(|it| it.1 == kind);
        // A node may also send messages that have nothing to do with its role, such as pings. It sends those
        // both alone and as the leader.
        let (election_timeout, campaign_kind) =
            early.iter().find(|(_, kind)| !is_among(&settled, kind))?.clone();
        let alone = &early[..early.partition_point(|(at, _)| *at <= APART)];
        settled.retain(|(_, kind)| !is_among(alone, kind));
        let heartbeat = settled.windows(2).map(|pair| pair[1].0 - pair[0].0).max()?;
        Some(Profile {
            election_timer: self.timers.first_to_send(&campaign_kind)?,
            campaign_kind,
            leader_kinds: settled.into_iter().map(|(_, kind)| kind).collect(),
            election_timeout,
            heartbeat,
            shows_values: self.seen.iter().any(|(.., body)| body.contains(&value.to_string())),
            ..Profile::default()
        })
    }
}

impl Profile {
    /// Returns the time within which a leader sends a message, with a margin for designs whose intervals
    /// vary.
    pub(super) fn longest_silence(&self) -> Duration {
        (self.heartbeat + 2 * HOP).max(self.election_timeout * 2 / 5)
    }

    pub(super) fn is_from_a_leader(&self, body: &str) -> bool {
        self.leader_kinds.contains(&kind(body))
    }
}
