//! Assigns the steps and messages of atomic commit to Jaeger traces. There is a trace for each transaction:
//! that of the call which asked for it.
use synod_atomic_commit::{CommitEvent, Response, Transaction, TxnId, View};
use synod_protocol::{Effect, NodeId, Step, Time};
use synod_telemetry::{Milestone, Narrator, NodeSummary, Summary, TraceKey, Verdict, span::Link};

use super::{CommitProtocol, doubts::Doubts, votes::AwaitedVotes};

#[derive(Debug, Default)]
pub(super) struct CommitNarrator {
    doubts: Doubts,
    awaited_votes: AwaitedVotes,
}

fn trace_key(txn: TxnId) -> TraceKey {
    TraceKey::call(txn.client, txn.number)
}

impl<N: CommitProtocol> Narrator<N> for CommitNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("{}-{node}", N::NAME)
    }

    fn timer_trace(&mut self, _: NodeId, timer: N::Timer, _: &[Effect<N>], _: &View) -> Option<TraceKey> {
        Some(trace_key(N::txn_of_timer(timer)))
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &N::Message) -> Vec<TraceKey> {
        vec![trace_key(N::txn_of(message))]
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
            | CommitEvent::StartedBallot { txn, .. } => vec![Milestone::of(trace_key(*txn))],
            _ => Vec::new(),
        }
    }

    fn request_span_name(&self, message: &N::Message) -> Option<&'static str> {
        N::request_span_name(message)
    }

    fn answer(&self, message: &N::Message) -> Option<Verdict> {
        N::answer(message)
    }

    /// The span of a refusal links to the transaction that holds the lock.
    fn verdict(&mut self, _: NodeId, event: &CommitEvent) -> Option<Verdict> {
        let verdict = Verdict::of(event.describe())?;
        Some(match event {
            CommitEvent::Refused { holder: Some(holder), .. } => verdict.because_of(trace_key(*holder)),
            _ => verdict,
        })
    }

    fn watch_run(&mut self, step: &Step<'_, N>, _: bool) {
        self.doubts.record(step);
    }

    fn summaries(&mut self, _: Time) -> Vec<Summary> {
        self.doubts.traces()
    }

    fn summarize_step(&mut self, step: &Step<'_, N>, span: Option<Link>) -> Vec<NodeSummary> {
        let mut summaries = self.awaited_votes.record(step, span);
        summaries.extend(self.doubts.record_own(step, span));
        summaries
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
