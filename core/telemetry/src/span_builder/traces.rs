//! [`OpenTraces`]: the OpenTelemetry traces, with spans for packets and steps, that the span builder is filling.
use std::{
    borrow::Cow,
    collections::{BTreeMap, HashMap},
};

use synod_protocol::{NodeId, Time};

use crate::{
    attribute::{Attribute, Value, key},
    ids::Ids,
    narrator::{RootOwner, TraceKey, TraceKind, title_without_values},
    span::{Event, Kind, Link, Span, SpanId, Trace, TraceId},
};

#[derive(Debug)]
pub(super) struct OpenTraces {
    /// Derives the ids of traces and spans.
    pub(super) ids: Ids,
    services: Vec<String>,
    traces: Vec<Trace>,
    service_of: BTreeMap<RootOwner, usize>,
    /// The index in `traces` for the identifying text of each key, `TraceKey::key`.
    trace_index: HashMap<String, usize>,
    /// The traces that still await their outcome, such as a call's response or an election's result.
    open: BTreeMap<usize, TraceKey>,
}

/// The position of a span.
#[derive(Clone, Copy, Debug)]
pub(super) struct SpanIndex {
    pub(super) trace: usize,
    pub(super) span: usize,
}

impl SpanIndex {
    pub(super) fn root_of(trace: usize) -> SpanIndex {
        SpanIndex { trace, span: 0 }
    }
}

impl OpenTraces {
    pub(super) fn new(ids: Ids) -> OpenTraces {
        OpenTraces {
            ids,
            services: Vec::new(),
            traces: Vec::new(),
            service_of: BTreeMap::new(),
            trace_index: HashMap::new(),
            open: BTreeMap::new(),
        }
    }

    /// Returns the index of the owner's service, and adds the service at its first use.
    pub(super) fn service(&mut self, owner: RootOwner, name: impl FnOnce() -> String) -> usize {
        *self.service_of.entry(owner).or_insert_with(|| {
            self.services.push(name());
            self.services.len() - 1
        })
    }

    pub(super) fn find(&self, trace_key: &TraceKey) -> Option<usize> {
        self.trace_index.get(&*trace_key.key()).copied()
    }

    /// Begins a trace with its root span, and returns its index.
    pub(super) fn begin(&mut self, trace_key: TraceKey, service: usize, at: Time) -> usize {
        let index = self.traces.len();
        // The root's name is the trace's title up to the first value: `election term=3 n2` gives `election`.
        // A span needs a name even if its title begins with a number, as for a call that began in a gap of
        // the recording.
        let name = match title_without_values(&trace_key.title()) {
            "" if trace_key.trace_kind == TraceKind::Call => "call".to_owned(),
            "" => "attempt".to_owned(),
            class => class.to_owned(),
        };
        let mut root = Span::new(self.ids.root(index), name, service, Kind::Internal, at);
        let full_title = Attribute::new(key::STORY, trace_key.title().into_owned());
        root.attributes.push(full_title);
        let id = self.ids.trace(&trace_key.key());
        // An export may leave out background traces, which show periodic work such as heartbeats.
        let background = trace_key.trace_kind == TraceKind::Background;
        self.traces.push(Trace { id, background, spans: vec![root] });
        self.trace_index.insert(trace_key.key().into_owned(), index);
        let expects_outcome = trace_key.trace_kind != TraceKind::Plain;
        if expects_outcome {
            self.open.insert(index, trace_key);
        }
        index
    }

    pub(super) fn add(&mut self, trace: usize, span: Span) -> SpanIndex {
        let end = span.end;
        let spans = &mut self.traces[trace].spans;
        spans.push(span);
        let position = SpanIndex { trace, span: spans.len() - 1 };
        self.extend(position, end);
        position
    }

    /// Extends a span and its trace's root to at least `end`.
    pub(super) fn extend(&mut self, position: SpanIndex, end: Time) {
        for position in [position, SpanIndex::root_of(position.trace)] {
            let span = self.span_mut(position);
            span.end = span.end.max(end);
        }
    }

    pub(super) fn span(&self, position: SpanIndex) -> &Span {
        &self.traces[position.trace].spans[position.span]
    }

    pub(super) fn span_mut(&mut self, position: SpanIndex) -> &mut Span {
        &mut self.traces[position.trace].spans[position.span]
    }

    pub(super) fn title(&self, trace: usize) -> String {
        // `begin` makes the title the root's first attribute.
        self.span(SpanIndex::root_of(trace)).attributes[0].value.to_string()
    }

    pub(super) fn trace_id(&self, trace: usize) -> TraceId {
        self.traces[trace].id
    }

    pub(super) fn id(&self, position: SpanIndex) -> SpanId {
        self.span(position).id
    }

    pub(super) fn link(&self, to: SpanIndex) -> Link {
        Link { trace: self.trace_id(to.trace), span: self.id(to) }
    }

    /// Adds an event to the root of a trace.
    pub(super) fn add_root_event(&mut self, trace: usize, event: Event) {
        let root = SpanIndex::root_of(trace);
        self.extend(root, event.at);
        self.span_mut(root).events.push(event);
    }

    pub(super) fn is_open(&self, trace: usize) -> bool {
        self.open.contains_key(&trace)
    }

    /// Sets a trace's outcome, unless it already has one.
    pub(super) fn end(&mut self, trace: usize, outcome: impl Into<Cow<'static, str>>) {
        if self.open.remove(&trace).is_some() {
            let outcome = Attribute::new(key::OUTCOME, Value::Text(outcome.into()));
            self.span_mut(SpanIndex::root_of(trace)).attributes.push(outcome);
        }
    }

    /// Ends a trace with an error, unless it has an outcome already.
    pub(super) fn fail(&mut self, trace: usize, outcome: &'static str, why: String) {
        if self.is_open(trace) {
            self.end(trace, outcome);
            self.span_mut(SpanIndex::root_of(trace)).error = Some(why);
        }
    }

    /// Returns the traces of this node that have no outcome yet.
    pub(super) fn open_at(&self, node: NodeId) -> Vec<usize> {
        let at_node = |trace_key: &TraceKey| trace_key.owner == RootOwner::Node(node);
        self.open.iter().filter(|(_, trace_key)| at_node(trace_key)).map(|(&index, _)| index).collect()
    }

    /// Returns the services and traces of a finished run, and the index of each trace by its key.
    pub(super) fn close(mut self) -> (Vec<String>, Vec<Trace>, HashMap<String, usize>) {
        for trace in self.open.keys().copied().collect::<Vec<_>>() {
            self.end(trace, "open");
        }
        (self.services, self.traces, self.trace_index)
    }
}
