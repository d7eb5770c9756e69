//! The span model that all exporters share.
//!
//! Times count from the start of the run, and an [`Epoch`] turns them into dates on export. The same spans
//! can thus go to files, whose bytes must not depend on the date, and to a live Jaeger, which hides spans
//! older than its search window.
//!
//! A message trace has a span for each packet and step of one activity, such as a call or an election. A
//! summary trace has one span for each request with its reply. Only summary spans carry the attribute
//! `key::TIME`, which is how they are recognised.
use std::{
    borrow::Cow,
    collections::{BTreeSet, HashMap},
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use synod_protocol::Time;

use crate::attribute::{Attribute, Value, key};

/// The spans of a whole run.
#[derive(Clone, Debug, PartialEq)]
pub struct Spans {
    /// The name in the run's header, such as `raft`.
    pub algorithm: String,
    /// The seed in the run's header, which is exported as `synod.seed`.
    pub seed: u64,
    /// The service names, in order of first use. Spans refer to them by index.
    pub services: Vec<String>,
    /// The summary traces and then the message traces, each in the order in which they began.
    pub traces: Vec<Trace>,
    /// When the last span ends.
    pub end: Time,
}

/// A summary trace, or a trace of messages.
#[derive(Clone, Debug, PartialEq)]
pub struct Trace {
    /// The id in files, which equal runs share. An export to a collector replaces it.
    pub id: TraceId,
    /// Whether the trace shows periodic work, such as heartbeats, which is rarely of interest.
    pub background: bool,
    /// The root comes first, and every parent before its children.
    pub spans: Vec<Span>,
}

/// A finished span: an activity, a packet, a step, or a request with its reply.
#[derive(Clone, Debug, PartialEq)]
pub struct Span {
    /// Equal runs give equal ids.
    pub id: SpanId,
    /// A span of the same trace; `None` for the root.
    pub parent: Option<SpanId>,
    /// The text that Jaeger lists as the operation.
    pub name: String,
    /// An index into [`Spans::services`].
    pub service: usize,
    /// Tells packets from the steps that receive them.
    pub kind: Kind,
    /// The time since the start of the run.
    pub start: Time,
    /// The end may equal the start, because handling an input takes no time.
    pub end: Time,
    /// No key occurs twice.
    pub attributes: Vec<Attribute>,
    /// The moments within the span, which Jaeger shows as logs.
    pub events: Vec<Event>,
    /// Causes other than the parent.
    pub links: Vec<Link>,
    /// The error message, if the operation failed.
    pub error: Option<String>,
}

/// OpenTelemetry's `SpanKind`, of which a recorded run uses three.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// A root, a summary span, or a step that no packet caused.
    Internal,
    /// A packet, from when it is sent until it is delivered or dropped.
    Producer,
    /// A step that received a packet.
    Consumer,
}

/// Something without a duration that is noted on a span.
#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    /// The time since the start of the run, and not of the span.
    pub at: Time,
    /// The label that a viewer shows.
    pub name: Cow<'static, str>,
    /// The details, such as the scalar fields of an algorithm's event.
    pub attributes: Vec<Attribute>,
}

/// A reference to a related span that is not the parent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    /// The target's trace, which may be another than that of the linking span.
    pub trace: TraceId,
    /// The target within that trace.
    pub span: SpanId,
}

/// A trace id: 16 bytes in OTLP, or 32 hexadecimal digits in text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TraceId(pub u128);

/// A span id: 8 bytes in OTLP, or 16 hexadecimal digits in text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SpanId(pub u64);

impl fmt::Display for TraceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl fmt::Display for SpanId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl Span {
    /// Creates a span with no parent and zero length.
    pub(crate) fn new(id: SpanId, name: String, service: usize, kind: Kind, at: Time) -> Span {
        Span {
            id,
            parent: None,
            name,
            service,
            kind,
            start: at,
            end: at,
            attributes: Vec::new(),
            events: Vec::new(),
            links: Vec::new(),
            error: None,
        }
    }
}

/// How much of a run is exported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Detail {
    /// Only the summary traces.
    Stories,
    /// The summary traces and their messages.
    Messages,
    /// Every message and every timer, heartbeats as well.
    #[default]
    Everything,
}

/// The event that ends the summary trace of a change of leader.
pub(crate) const LEADS: &str = "there is a leader";

impl Trace {
    /// Returns whether this is a summary trace, which links to its messages. Other traces contain the
    /// messages themselves.
    pub fn is_summary(&self) -> bool {
        self.spans.first().is_some_and(|root| root.attributes.iter().any(|it| it.key == key::TIME))
    }

    /// Returns whether this is the summary trace or the message trace of a client's call.
    pub fn is_call(&self) -> bool {
        self.spans.first().is_some_and(|root| root.attributes.iter().any(|it| it.key == key::CLIENT))
    }

    /// Returns when there was a leader again, if this is the summary trace of a change of leader.
    pub fn leads_at(&self) -> Option<Time> {
        self.spans.first()?.events.iter().find(|event| event.name == LEADS).map(|event| event.at)
    }

    /// Makes siblings start at least a microsecond apart, in their order, and makes every span last at least
    /// that long. Many simulated steps share a timestamp, but viewers sort siblings by their start in
    /// microseconds, and draw no bar for a span of zero length.
    pub(crate) fn spread(&mut self) {
        const MICROSECOND: u64 = 1_000;
        // The index of each span, and the earliest start of its next child.
        let mut known = HashMap::<SpanId, (usize, Time)>::with_capacity(self.spans.len());
        for index in 0..self.spans.len() {
            let Span { id, parent, kind, mut start, mut end, .. } = self.spans[index];
            if let Some((parent_index, next_start)) = parent.and_then(|parent| known.get_mut(&parent)) {
                let parent_span = &mut self.spans[*parent_index];
                start = match kind {
                    Kind::Consumer => parent_span.end,
                    _ => start.max(parent_span.start).max(*next_start),
                };
                *next_start = Time(start.0 + MICROSECOND);
                if parent_span.kind != Kind::Producer {
                    parent_span.end = parent_span.end.max(start);
                }
            }

            end = end.max(Time(start.0 + MICROSECOND));
            self.spans[index].start = start;
            self.spans[index].end = end;
            known.insert(id, (index, start));
        }

        let end = self.spans.iter().map(|span| span.end).max();
        self.spans[0].end = end.unwrap_or_default();
    }
}

impl Spans {
    /// Removes the traces that this level of detail excludes.
    pub fn with_detail(self, detail: Detail) -> Spans {
        match detail {
            Detail::Stories => self.retain_traces(|trace| trace.is_summary()),
            Detail::Messages => self.without_background(),
            Detail::Everything => self,
        }
    }

    /// Leaves out the traces of periodic work, such as heartbeats, and links into them.
    pub fn without_background(self) -> Spans {
        self.retain_traces(|trace| !trace.background)
    }

    fn retain_traces(mut self, is_wanted: impl Fn(&Trace) -> bool) -> Spans {
        self.traces.retain(is_wanted);
        let kept: BTreeSet<TraceId> = self.traces.iter().map(|trace| trace.id).collect();
        for span in self.traces.iter_mut().flat_map(|trace| &mut trace.spans) {
            span.links.retain(|link| kept.contains(&link.trace));
        }
        self
    }

    /// Returns the trace, the end time and the title of each leader change.
    pub fn leaders(&self) -> impl Iterator<Item = (TraceId, Time, &str)> {
        let summaries = self.traces.iter().filter(|trace| trace.is_summary());
        summaries.filter_map(|trace| Some((trace.id, trace.leads_at()?, &*trace.spans[0].name)))
    }

    /// Returns the call for which a client waited longest, answered or not. The first wins a tie. Returns
    /// `None` if there are no calls.
    pub fn longest_wait(&self) -> Option<Wait<'_>> {
        self.waits().reduce(|longest, wait| if wait.lasted > longest.lasted { wait } else { longest })
    }

    /// Returns the calls, in the order in which they began.
    pub fn waits(&self) -> impl Iterator<Item = Wait<'_>> {
        let calls = self.traces.iter().filter(|trace| trace.is_summary() && trace.is_call());
        calls.map(|trace| {
            let Span { start, end, attributes, name, .. } = &trace.spans[0];
            // The root's attribute `STORY` holds the title of the trace.
            let title = attributes.iter().find_map(|it| match &it.value {
                Value::Text(title) if it.key == key::STORY => Some(&**title),
                _ => None,
            });
            let lasted = Duration::from_nanos(end.0 - start.0);
            Wait { trace: trace.id, title: title.unwrap_or(name), began: *start, lasted }
        })
    }

    /// Returns the number of spans.
    pub fn count(&self) -> usize {
        self.traces.iter().map(|trace| trace.spans.len()).sum()
    }

    /// Returns the namespace under which a backend groups the run's services.
    pub(crate) fn namespace(&self) -> String {
        format!("{}-seed-{}", self.algorithm, self.seed)
    }
}

/// A call, and how long its client waited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Wait<'a> {
    /// The trace that shows what the call waited for.
    pub trace: TraceId,
    /// The request and its caller: `put k3 c5#12`.
    pub title: &'a str,
    /// The time of the call, since the start of the run.
    pub began: Time,
    /// The wait in the run's own time, with all retries.
    pub lasted: Duration,
}

/// The wall-clock start of a run, in nanoseconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Epoch(u64);

impl Epoch {
    /// 2000-01-01T00:00:00Z, for files: equal runs give equal bytes. (Zero would be wrong: Jaeger takes a
    /// start at 1970 for a missing one.)
    pub const FILE: Epoch = Epoch(946_684_800_000_000_000);

    pub(crate) fn days_later(self, days: u64) -> Epoch {
        Epoch(self.0 + days * 86_400_000_000_000)
    }

    /// Returns the epoch with which the run ends at `moment`. For a live backend, pass the current time.
    pub fn ending_at(moment: SystemTime, spans: &Spans) -> Epoch {
        let began = moment.checked_sub(Duration::from_nanos(spans.end.0));
        let since_1970 = began.and_then(|began| began.duration_since(UNIX_EPOCH).ok());
        Epoch(since_1970.map_or(Epoch::FILE.0, |since| u64::try_from(since.as_nanos()).unwrap_or(u64::MAX)))
    }

    /// Converts a time of the run to nanoseconds since 1970, and saturates on overflow.
    pub fn nanos(self, at: Time) -> u64 {
        self.0.saturating_add(at.0)
    }
}
