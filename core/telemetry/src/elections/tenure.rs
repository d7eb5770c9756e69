//! The beginning of a leader's tenure, from its victory to its first commit.
use std::time::Duration;

use synod_protocol::{NodeId, Time};

use super::requests::Phase;
use crate::Summary;

/// A leader of Multi-Paxos proposes nothing until a client asks. If none does within this time, the outage
/// ended with the victory.
pub(crate) const IDLE: Duration = Duration::from_millis(500);

#[derive(Clone, Debug)]
pub(crate) struct Tenure {
    pub(crate) leader: NodeId,
    /// The term as it begins a title, such as `term 04`.
    pub(crate) term: String,
    pub(crate) won_at: Time,
    /// The requests of the first step in which the leader asks something.
    pub(crate) proposal: Option<Phase>,
    pub(crate) committed_at: Option<Time>,
}

impl Tenure {
    pub(crate) fn new(leader: NodeId, term: String, won_at: Time) -> Tenure {
        Tenure { leader, term, won_at, proposal: None, committed_at: None }
    }

    pub(crate) fn title(&self, previous_leader: Option<NodeId>) -> String {
        let Tenure { leader, term, .. } = self;
        match previous_leader {
            Some(previous) if previous == *leader => format!("{term}: {leader} leads again"),
            Some(previous) => format!("{term}: {leader} leads after {previous}"),
            None => format!("{term}: {leader} leads"),
        }
    }

    pub(crate) fn awaits_commit(&self, now: Time) -> bool {
        self.committed_at.is_none() && (self.proposal.is_some() || now - self.won_at < IDLE)
    }

    /// Records a request of the leader, and returns whether it is part of the first proposal.
    pub(crate) fn record_message(&mut self, to: NodeId, question: &'static str, now: Time) -> bool {
        if !self.awaits_commit(now) || to == self.leader {
            return false;
        }

        let proposal = self.proposal.get_or_insert_with(|| Phase::new(question, now));
        let is_part = proposal.began == now && proposal.kind == question;
        if is_part {
            proposal.request_to(to, now);
        }
        is_part
    }

    pub(crate) fn record_commit(&mut self, now: Time) {
        if self.awaits_commit(now) {
            self.committed_at = Some(now);
        }
    }

    /// Returns the spans up to the first commit, if there was one.
    pub(crate) fn commit_spans(&self) -> Vec<Summary> {
        let Some(committed_at) = self.committed_at else { return Vec::new() };
        let proposed_at = self.proposal.as_ref().map_or(self.won_at, |proposal| proposal.began);

        let mut spans = Vec::new();
        if proposed_at > self.won_at {
            spans.push(Summary::of(self.leader, "has nothing to propose", self.won_at, proposed_at));
        }
        spans.push(Summary::of(self.leader, "first commit", proposed_at, committed_at));
        spans
    }
}

/// Returns the span of the last message that a node got from its leader.
pub(crate) fn last_contact(leader: NodeId, follower: NodeId, at: Time) -> Summary {
    Summary::of(leader, format!("last contact with {follower}"), at, at)
}
