//! Writes the spans of a voting round, as in PBFT, into the traces of the client calls that it decides.
//!
//! In a round, a node waits for a quorum of votes that the replicas broadcast. It gets one summary span (a row), with a child for each
//! voter. A round without voters is a proposal, whose messages get a separate `batch` trace, and a round without calls is an election.
//! `OpenSpans` holds the node's open traces, and a `SpanScope` is a span with what its children inherit. `epoch` converts the node's
//! clock to Unix time.
//!
//! A winner's announcement, such as PBFT's NEW-VIEW, has no reply. So each receiver writes its own row.
use super::{
    Context, ElectionNote, Loss, OpenSpans, PendingOutput, Round, Service, SpanScope, TraceKey, TraceKind,
};
use crate::{narrator::Verdict, real::elections::mark_lost};

impl OpenSpans {
    /// Remembers the trace of a call whose root is at another node.
    pub(in crate::real) fn join_remote_call(&mut self, call: TraceKey, packet_scope: &SpanScope) {
        let Some(span) = packet_scope.root else { return };
        let scope = SpanScope { context: Context { span, ..packet_scope.context }, ..packet_scope.clone() };
        let parent = None;
        let name = String::new();
        let root = self.open_root(&scope, parent, TraceKind::Plain, name);
        self.open_roots.entry(call.id).or_insert(root);
    }

    /// Writes the rows of a round that `step` ends. If the round has no voters, this returns the root of a trace for its messages.
    pub(in crate::real) fn write_round_and_begin_batch(
        &mut self,
        round: &Round,
        step: Context,
    ) -> Option<SpanScope> {
        // Elections are always traced, unless the sampling ratio is 0.
        if round.calls.is_empty() && self.settings.ratio > 0.0 {
            self.elections.record_quorum(round, self.epoch, step);
        }
        let roots = round.calls.iter().filter_map(|call| self.open_roots.get(&call.id));
        let sampled_calls: Vec<_> =
            roots.filter(|it| it.scope.context.is_sampled).map(|it| (it.scope.clone(), it.start)).collect();
        let batch = round.votes.is_empty().then(|| {
            let trace = self.new_trace(TraceKind::Plain).context.trace;
            let is_sampled = !sampled_calls.is_empty();
            self.root(trace, is_sampled, sampled_calls.first().and_then(|(call, _)| call.headers.clone()))
        });
        if let Some(scope) = &batch {
            let parent = None;
            let outcome = None;
            let root = self.open_root(scope, parent, TraceKind::Plain, "batch".to_owned());
            self.write_root(&round.calls.first()?.id, &root, outcome);
        }
        let epoch = self.epoch;
        let now = self.now;
        let name = round.name();
        let cause = batch.as_ref().map_or(step, |it| it.context);
        let (_tracker, mut writer) = self.elections();
        for (call, arrived) in sampled_calls {
            // The row of a proposal shows how long its call has waited here.
            let began = if batch.is_some() { arrived } else { epoch + round.began.0 };
            let round_span =
                writer.row(call.context, Service::Node, &name, (began, now), |span| span.link(cause));
            for (voter, text, at) in round.vote_rows(synod_protocol::Time(now - epoch)) {
                let name = format!("{voter}: {text} ({})", round.phase);
                writer.row(round_span, Service::Peer(voter), &name, (began, epoch + at.0), |_| {});
            }
        }
        batch
    }

    /// Writes a span with this node's reaction to a winner's announcement. `note` is the tracing metadata that came with the message.
    pub(in crate::real) fn announcement_received(
        &mut self,
        note: &ElectionNote,
        message_kind: &str,
        verdict: Option<&Verdict>,
        step: Context,
    ) {
        if let ElectionNote::Announces(parent_span, sent_at) = *note
            && self.settings.ratio > 0.0
        {
            let text = verdict.map_or("arrived", |it| &it.text).replacen(": ", ", ", 1);
            let name = format!("{}: {text} ({message_kind})", self.settings.node);
            // The sender's clock may be ahead of this one.
            let times = (sent_at, self.now.max(sent_at));
            let (_tracker, mut writer) = self.elections();
            writer.row(parent_span, Service::Node, &name, times, |span| span.link(step));
        }
    }

    /// Writes the row of the receiver of a dropped message, if that is an announcement.
    pub(super) fn announcement_lost(&mut self, output: &PendingOutput, why: Loss) {
        if let (Some(message_kind), Some(ElectionNote::Announces(parent_span, sent_at))) =
            (output.announces, &output.note)
        {
            let name = format!("{}: not reached ({message_kind})", output.to);
            let (_tracker, mut writer) = self.elections();
            writer.row(*parent_span, Service::Peer(output.to), &name, (*sent_at, *sent_at), |span| {
                mark_lost(span, why)
            });
        }
    }
}
