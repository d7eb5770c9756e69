//! Writes the spans of a voting round, as in PBFT, into the traces of the client calls that it decides.
//!
//! In a round, a node waits for a quorum of votes that the replicas broadcast. There are three cases:
//!
//! - An ordinary round adds a summary span to each call's trace, with a child span for each voter.
//! - A proposal has calls but no votes. Its messages serve several calls, so they get a trace of their own,
//!   named `batch`.
//! - An election has no calls, and is passed to the tracker of elections.
//!
//! A winner's announcement, such as PBFT's NEW-VIEW, has no reply. So each receiver writes its own summary
//! span.
use super::{
    Context, ElectionNote, Loss, OpenSpans, PendingOutput, Round, Service, SpanScope, TraceKey, TraceKind,
    mark_dropped,
};
use crate::narrator::Verdict;

impl OpenSpans {
    /// Remembers the trace of a call whose root is at another node.
    pub(in crate::real) fn join_remote_call(&mut self, call: TraceKey, packet_scope: &SpanScope) {
        // A packet names the root span of its trace, unless its id fails the check bits.
        let Some(span) = packet_scope.root else { return };
        let scope = SpanScope { context: Context { span, ..packet_scope.context }, ..packet_scope.clone() };
        let name = String::new();
        // A `Plain` root has no outcome, and is not written when it ends. This one only lets later rounds
        // find the trace.
        let root = self.open_root(&scope, TraceKind::Plain, name);
        self.open_roots.entry(call.id).or_insert(root);
    }

    /// Writes the summary spans of a round that ends in this step. For a proposal, this returns the root of a
    /// trace for its messages.
    pub(in crate::real) fn write_round_and_begin_batch(
        &mut self,
        round: &Round,
        step_span: Context,
    ) -> Option<SpanScope> {
        if round.calls.is_empty() && !round.votes.is_empty() {
            self.elections.record_quorum(round, self.epoch, step_span);
        }

        let roots = round.calls.iter().filter_map(|call| self.open_roots.get(&call.id));
        let sampled_calls: Vec<_> =
            roots.filter(|it| it.scope.context.is_sampled).map(|it| (it.scope.clone(), it.start)).collect();
        let is_proposal = round.votes.is_empty();
        // The batch's root span gets only its ids here. It is built and queued below.
        let batch_root = is_proposal.then(|| {
            let trace_id = self.new_trace(TraceKind::Plain).context.trace;
            let is_sampled = !sampled_calls.is_empty();
            self.root(trace_id, is_sampled, sampled_calls.first().and_then(|(call, _)| call.headers.clone()))
        });
        if let Some(scope) = &batch_root {
            let outcome = None;
            let root = self.open_root(scope, TraceKind::Plain, "batch".to_owned());
            self.write_root(&round.calls.first()?.id, &root, outcome);
        }

        // The round's times are on the node's clock, and adding `epoch` converts them to Unix time.
        let epoch = self.epoch;
        let now = self.now;
        let name = round.name();
        let cause = batch_root.as_ref().map_or(step_span, |it| it.context);
        let (_tracker, mut writer) = self.elections();
        for (call, call_start) in sampled_calls {
            // The span of a proposal shows how long its call has waited here.
            let began = if is_proposal { call_start } else { epoch + round.began.0 };
            let round_span =
                writer.row(call.context, Service::Node, &name, (began, now), |span| span.link(cause));
            for (voter, vote, wait_end) in round.vote_rows(synod_protocol::Time(now - epoch)) {
                let name = format!("{voter}: {vote} ({})", round.phase);
                writer.row(round_span, Service::Peer(voter), &name, (began, epoch + wait_end.0), |_| {});
            }
        }
        batch_root
    }

    /// Writes a span with this node's reaction to a winner's announcement. `note` is the tracing metadata
    /// that came with the message.
    pub(in crate::real) fn announcement_received(
        &mut self,
        note: &ElectionNote,
        message_kind: &str,
        verdict: Option<&Verdict>,
        step_span: Context,
    ) {
        if let ElectionNote::Announces(parent_span, sent_at) = *note
            && self.settings.ratio > 0.0
        {
            let text = verdict.map_or("arrived", |it| &it.text).replacen(": ", ", ", 1);
            let name = format!("{}: {text} ({message_kind})", self.settings.node);
            // The sender's clock may be ahead of this one.
            let times = (sent_at, self.now.max(sent_at));
            let (_tracker, mut writer) = self.elections();
            writer.row(parent_span, Service::Node, &name, times, |span| span.link(step_span));
        }
    }

    /// Writes the summary span of the receiver of a dropped message, if that is an announcement. Only then
    /// does `output.announces` have the kind of the message.
    pub(super) fn announcement_lost(&mut self, output: &PendingOutput, why: Loss) {
        if let (Some(message_kind), Some(ElectionNote::Announces(parent_span, sent_at))) =
            (output.announces, &output.note)
        {
            let name = format!("{}: not reached ({message_kind})", output.to);
            let (_tracker, mut writer) = self.elections();
            writer.row(*parent_span, Service::Peer(output.to), &name, (*sent_at, *sent_at), |span| {
                mark_dropped(span, why);
            });
        }
    }
}
