//! Links the calls of a real node to the elections and failovers that they waited for.
//!
//! The node that ends an outage chooses the ids of its trace, and names them in a note on its next messages.
//! A call that failed before that has been written already, so it gets a child span with the link later.
use std::collections::{BTreeSet, VecDeque};

use synod_protocol::Time;

use super::{Context, encode::Service, note::ElectionNote, span_writer::SpanWriter};
use crate::{Summary, attribute::key, elections::tenure::IDLE};

/// A call waits for seconds at most, so it overlaps only the latest outages.
const MAX_OUTAGES: usize = 8;
const MAX_UNEXPLAINED: usize = 1_024;
/// An attempt that succeeds after this many nanoseconds may have waited for an outage.
const SLOW_NANOS: u64 = 50_000_000;

/// The trace of an election or a failover. Times are nanoseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Outage {
    pub(super) root: Context,
    pub(super) start: u64,
    pub(super) title: String,
}

/// The span of one attempt, with its times.
#[derive(Clone, Copy)]
pub(super) struct Attempt {
    pub(super) span: Context,
    /// The call's first attempt began at this time.
    pub(super) call_start: u64,
    pub(super) start: u64,
    pub(super) end: u64,
    pub(super) ending: Ending,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    /// This is the last attempt of its call.
    Answered,
    /// The node to which the call was forwarded has answered it.
    Forwarded,
    Failed,
}

#[derive(Default)]
pub(super) struct Outages {
    /// The latest outages, each with the time at which this node learned that it is over.
    known: VecDeque<(Outage, u64)>,
    /// Until this time, the node's messages name the latest outage, because the node has ended it.
    announced_until: Time,
    /// The attempts that have failed or were slow since the node last learned of an outage.
    unexplained: VecDeque<Attempt>,
}

impl Outages {
    /// Records that an outage is over, and links the earlier attempts that overlap it.
    pub(super) fn learn(&mut self, outage: &Outage, out: &mut SpanWriter<'_>) {
        if self.known.iter().any(|(known, _)| known.root == outage.root) {
            return;
        }

        // A client repeats its call every few milliseconds, and only its last attempt here gets a link.
        let mut linked_traces = BTreeSet::new();
        for Attempt { span, start, end, .. } in self.unexplained.drain(..).rev() {
            if outage.start < end && linked_traces.insert(span.trace) {
                outage.write_link(span, "during", (start.max(outage.start), end), out);
            }
        }

        if self.known.len() == MAX_OUTAGES {
            self.known.pop_front();
        }
        self.known.push_back((outage.clone(), out.now.0));
        self.announced_until = Time::ZERO;
    }

    /// Writes the trace of an outage that this node has ended, and has its next messages name it.
    pub(super) fn announce(&mut self, summary: Summary, out: &mut SpanWriter<'_>) {
        let outage = Outage { root: out.new_trace(), start: summary.start.0, title: summary.name.clone() };
        out.trace(outage.root, summary);
        self.learn(&outage, out);
        self.announced_until = out.now.after(IDLE);
    }

    #[inline]
    pub(super) fn note_for_message(&self, now: Time) -> Option<ElectionNote> {
        if now >= self.announced_until {
            return None;
        }
        self.known.back().map(|(outage, _)| ElectionNote::Leads(outage.clone()))
    }

    /// Adds a span to the outage whose title begins with this term, if the node knows one.
    pub(super) fn add_span(&self, term: &str, span: Summary, out: &mut SpanWriter<'_>) {
        let has_term = |outage: &Outage| outage.title.split(':').next() == Some(term);
        if let Some((outage, _)) = self.known.iter().rfind(|(outage, _)| has_term(outage)) {
            out.children(outage.root, span.start, vec![span]);
        }
    }

    /// Returns the known outages that overlap a call up to this attempt. The last attempt gets a span for
    /// each wait. A failed or slow one is kept, because the node may not know its outage yet.
    pub(super) fn explain(&mut self, attempt: Attempt, out: &mut SpanWriter<'_>) -> Vec<Outage> {
        let mut overlapping = Vec::new();
        for (outage, outage_end) in &self.known {
            let start = attempt.call_start.max(outage.start);
            let end = attempt.end.min(*outage_end);
            if start >= end {
                continue;
            }
            if attempt.ending == Ending::Answered {
                outage.write_link(attempt.span, "waits for", (start, end), out);
            }
            overlapping.push(outage.clone());
        }

        if attempt.ending == Ending::Failed || attempt.end >= attempt.start + SLOW_NANOS {
            if self.unexplained.len() == MAX_UNEXPLAINED {
                self.unexplained.pop_front();
            }
            self.unexplained.push_back(attempt);
        }
        overlapping
    }
}

impl Outage {
    fn write_link(&self, parent: Context, words: &str, times: (u64, u64), out: &mut SpanWriter<'_>) {
        out.row(parent, Service::Clients, &format!("{words} {}", self.title), times, |span| {
            span.text(key::CAUSE, &self.title);
            span.link(self.root);
        });
    }
}
