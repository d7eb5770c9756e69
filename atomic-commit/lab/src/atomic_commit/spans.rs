//! Which trace in Jaeger the steps and messages of atomic commit belong to. There is a trace for each transaction: that of the
//! call which asked for it.
use synod_atomic_commit::{CommitEvent, Decision, Response, Transaction, TxnId, View};
use synod_protocol::{Effect, NodeId};
use synod_telemetry::{Milestone, Narrator, Story, Verdict};

use super::CommitProtocol;

/// Remembers nothing, for every message and every timer names its transaction.
#[derive(Debug)]
pub(super) struct CommitNarrator;

fn story(txn: TxnId) -> Story {
    Story::call(txn.client, txn.number)
}

impl<N: CommitProtocol> Narrator<N> for CommitNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("{}-{node}", N::NAME)
    }

    fn timer_story(&mut self, _: NodeId, timer: N::Timer, _: &[Effect<N>], _: &View) -> Option<Story> {
        Some(story(N::txn_of_timer(timer)))
    }

    fn message_stories(&mut self, _: NodeId, _: NodeId, message: &N::Message) -> Vec<Story> {
        vec![story(N::txn_of(message))]
    }

    fn milestones(&mut self, _: NodeId, event: &CommitEvent) -> Vec<Milestone> {
        match event {
            CommitEvent::Prepared { txn }
            | CommitEvent::Refused { txn, .. }
            | CommitEvent::Decided { txn, .. }
            | CommitEvent::InDoubt { txn }
            | CommitEvent::Learned { txn, .. }
            | CommitEvent::PreCommitted { txn }
            | CommitEvent::TookOver { txn }
            | CommitEvent::StartedBallot { txn, .. } => vec![Milestone::of(story(*txn))],
            _ => Vec::new(),
        }
    }

    fn question(&self, message: &N::Message) -> Option<&'static str> {
        N::question(message)
    }

    fn answer(&self, message: &N::Message) -> Option<Verdict> {
        N::answer(message)
    }

    /// A participant that refuses waits for nobody: it says whose lock is in the way, and the client asks again. One that has
    /// promised may have to wait: it asks, or takes over.
    fn verdict(&mut self, _: NodeId, event: &CommitEvent) -> Option<Verdict> {
        match event {
            CommitEvent::Prepared { .. } | CommitEvent::Accepted { .. } | CommitEvent::Promised { .. } => {
                Some(Verdict::yes())
            }
            CommitEvent::Refused { holder: Some(holder), .. } => {
                Some(Verdict::no("another has the lock").because_of(story(*holder)))
            }
            CommitEvent::Refused { holder: None, .. } => Some(Verdict::says("refuses for good")),
            CommitEvent::PreCommitted { .. } => Some(Verdict::yes()),
            CommitEvent::Told { decision, .. } => Some(Verdict::says(decision.in_past())),
            CommitEvent::Presumed { .. } => Some(Verdict::says("aborted: nobody knows of it")),
            CommitEvent::InDoubt { .. } => Some(Verdict::says("in doubt, asks how it ended")),
            CommitEvent::TookOver { .. } => Some(Verdict::says("takes over")),
            CommitEvent::StartedBallot { .. } => Some(Verdict::says("begins a later ballot")),
            CommitEvent::Decided { decision: Decision::Commit, .. } => Some(Verdict::says("decides: commit")),
            CommitEvent::Decided { decision: Decision::Abort, .. } => Some(Verdict::says("decides: abort")),
            _ => None,
        }
    }

    fn outcome(&self, response: &Response) -> &'static str {
        match response {
            Response::Committed { .. } => "committed",
            Response::Aborted { .. } => "aborted",
        }
    }

    fn request_title(&self, transaction: &Transaction) -> String {
        format!("transaction: {transaction}")
    }
}
