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
    pub(in crate::real) fn join_remote_call(&mut self, call: TraceKey, packet: &SpanScope) {
        let Some(span) = packet.root else { return };
        let scope = SpanScope { context: Context { span, ..packet.context }, ..packet.clone() };
        let root = self.open_root(&scope, None, TraceKind::Plain, String::new());
        self.open_roots.entry(call.id).or_insert(root);
    }

    /// Writes the rows of a round that `step` ends. If the round has no voters, this returns the root of a trace for its messages.
    pub(in crate::real) fn write_round_and_begin_batch(
        &mut self,
        round: &Round,
        step: Context,
    ) -> Option<SpanScope> {
        if round.calls.is_empty() && self.settings.ratio > 0.0 {
            self.elections.record_quorum(round, self.epoch, step);
        }
        let roots = round.calls.iter().filter_map(|call| self.open_roots.get(&call.id));
        let calls: Vec<_> =
            roots.filter(|it| it.scope.context.is_sampled).map(|it| (it.scope.clone(), it.start)).collect();
        let batch = round.votes.is_empty().then(|| {
            let trace = self.new_trace(TraceKind::Plain).context.trace;
            self.root(trace, !calls.is_empty(), calls.first().and_then(|(call, _)| call.headers.clone()))
        });
        if let Some(scope) = &batch {
            let root = self.open_root(scope, None, TraceKind::Plain, "batch".to_owned());
            self.write_root(&round.calls.first()?.id, &root, None);
        }
        let epoch = self.epoch;
        let now = self.now;
        let name = round.name();
        let cause = batch.as_ref().map_or(step, |it| it.context);
        let (_, mut out) = self.elections();
        for (call, arrived) in calls {
            // The row of a proposal shows how long its call has waited here.
            let began = if batch.is_some() { arrived } else { epoch + round.began.0 };
            let row = out.row(call.context, Service::Node, &name, (began, now), |span| span.link(cause));
            for (voter, text, at) in round.vote_rows(synod_protocol::Time(now - epoch)) {
                let name = format!("{voter}: {text} ({})", round.what);
                out.row(row, Service::Peer(voter), &name, (began, epoch + at.0), |_| {});
            }
        }
        batch
    }

    /// Writes this node's verdict on a message, if its note says that it is an announcement.
    pub(in crate::real) fn announcement_received(
        &mut self,
        note: &ElectionNote,
        what: &str,
        verdict: Option<&Verdict>,
        step: Context,
    ) {
        if let ElectionNote::Announces(row, sent) = *note
            && self.settings.ratio > 0.0
        {
            let text = verdict.map_or("arrived", |it| &it.text).replacen(": ", ", ", 1);
            let name = format!("{}: {text} ({what})", self.settings.node);
            // The sender's clock may be ahead of this one.
            let times = (sent, self.now.max(sent));
            let (_, mut out) = self.elections();
            out.row(row, Service::Node, &name, times, |span| span.link(step));
        }
    }

    /// Writes the row of the receiver of a dropped message, if that is an announcement.
    pub(super) fn announcement_lost(&mut self, output: &PendingOutput, why: Loss) {
        if let (Some(what), Some(ElectionNote::Announces(row, sent))) = (output.announces, &output.note) {
            let name = format!("{}: not reached ({what})", output.to);
            let (_, mut out) = self.elections();
            out.row(*row, Service::Peer(output.to), &name, (*sent, *sent), |span| mark_lost(span, why));
        }
    }
}
