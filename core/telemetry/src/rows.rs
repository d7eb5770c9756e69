//! Builds the summary traces, which describe a run in the algorithm's terms. A [`SummaryRow`] is one of their
//! spans, with its children.
//!
//! The span builder gives each message a span, in message traces that show causality. A call is hard to read
//! in those, so this module derives a summary from them for each client call ([`calls`]), and each long task,
//! such as a server that joins ([`tasks`]). It also gives ids to the changes of leader and to the narrator's
//! own summaries. All of it is compiled once, whatever the algorithm.
use std::collections::{BTreeMap, HashMap, HashSet};

use synod_protocol::{NodeId, Time};

use crate::{
    Summary,
    attribute::{Attribute, Value, key},
    elections::{changes, history::History},
    ids::Ids,
    narrator::{Round, Task, TraceKey, Verdict},
    span::{Event, Kind, Link, Span, SpanId, Trace},
};

mod calls;
mod exchanges;
mod tasks;
use tasks::RecordedTask;

/// The suffix of service names in message traces. Summary traces use the bare names, so that a search for a
/// server finds them.
pub(crate) const MESSAGES: &str = " messages";

/// The data that is collected for the summary traces while a run is recorded.
#[derive(Debug, Default)]
pub(crate) struct SummaryInput {
    /// The name of each message's request, by its span.
    pub(crate) request_kinds: HashMap<SpanId, &'static str>,
    /// The label that the algorithm gives a step's reply or event, such as a refused vote with its reason, by
    /// the step's span.
    pub(crate) reply_labels: HashMap<SpanId, Verdict>,
    pub(crate) elections: History,
    /// The traces that the narrator has built itself.
    pub(crate) own_summaries: Vec<Summary>,
    /// The tasks, in the order in which they began.
    pub(crate) tasks: Vec<RecordedTask>,
    /// The voting rounds of each call by its key. Each has its end time, its node and its step.
    rounds: HashMap<String, Vec<(Time, NodeId, SpanIndex, Round)>>,
    pub(crate) faults: Vec<Event>,
    /// The calls that were recorded from their beginning: each one's key, and the trace with its messages.
    pub(crate) calls: Vec<(String, usize)>,
    /// The intervals in which no step was recorded.
    pub(crate) skipped_intervals: Vec<(Time, Time)>,
    /// The service name of each node in summary traces.
    pub(crate) nodes: BTreeMap<NodeId, String>,
}

impl SummaryInput {
    pub(crate) fn record_task(&mut self, at: Time, task: Task) {
        match task {
            Task::Begins { title, node, part_of } => {
                self.tasks.push(RecordedTask { title, node, part_of, began: at, ended: None });
            }
            Task::Ends { title, how: outcome, is_failure } => {
                let current = self.tasks.iter_mut().rfind(|task| task.title == title && task.ended.is_none());
                if let Some(task) = current {
                    task.ended = Some((at, outcome, is_failure));
                }
            }
        }
    }

    /// Files a round, in which a node waited for a quorum's votes, under each call that it served.
    pub(crate) fn record_round(&mut self, at: Time, node: NodeId, step: SpanIndex, round: &Round) {
        for key in round.calls.iter().map(|call| call.key().into_owned()) {
            self.rounds.entry(key).or_default().push((at, node, step, round.clone()));
        }
    }

    pub(crate) fn record_fault(&mut self, at: Time, what: &str) {
        self.faults.push(Event { at, name: what.to_owned().into(), attributes: Vec::new() });
    }

    pub(crate) fn service_of_node(&mut self, node: NodeId, service: impl FnOnce() -> String) -> &str {
        self.nodes.entry(node).or_insert_with(service)
    }
}

/// A span of a summary trace, with its children.
#[derive(Clone, Debug, Default)]
struct SummaryRow {
    service: String,
    /// The outcome, with its reason: `no: voted for n3`.
    name: String,
    /// The kind of request: `vote`. It follows the name, because viewers truncate long names and the reason
    /// matters more.
    request_kind: Option<String>,
    start: Time,
    end: Time,
    attributes: Vec<Attribute>,
    events: Vec<Event>,
    links: Vec<Link>,
    error: Option<String>,
    children: Vec<SummaryRow>,
}

impl SummaryRow {
    fn new(service: impl Into<String>, name: impl Into<String>, start: Time, end: Time) -> SummaryRow {
        SummaryRow {
            service: service.into(),
            name: name.into(),
            start,
            end: end.max(start),
            ..SummaryRow::default()
        }
    }

    fn with_request_kind(mut self, what: impl Into<String>) -> SummaryRow {
        self.request_kind = Some(what.into());
        self
    }

    /// Records that a message did not arrive.
    fn mark_lost(&mut self, why: String) {
        self.attributes.push(Attribute::new(key::LOST, true));
        self.error = Some(why);
    }

    fn has_lost(&self) -> bool {
        self.attributes.iter().any(|attribute| attribute.key == key::LOST)
            || self.children.iter().any(SummaryRow::has_lost)
    }

    fn with_attribute(mut self, key: &'static str, value: impl Into<Value>) -> SummaryRow {
        self.attributes.push(Attribute::new(key, value));
        self
    }

    /// Cuts off everything after `end`.
    fn truncated_at(mut self, end: Time) -> SummaryRow {
        self.end = self.end.min(end);
        self.children.retain(|row| row.start < end);
        self.children = self.children.into_iter().map(|row| row.truncated_at(end)).collect();
        self
    }
}

/// The position of a message's or step's span: the index of its trace, and its index in that trace.
type SpanIndex = (usize, usize);

/// The index of the root among the spans of a trace.
const ROOT_SPAN: usize = 0;

/// The message traces of a finished run, indexed for building the summaries.
struct MessageTraces<'a> {
    services: &'a [String],
    traces: &'a [Trace],
    summary_input: &'a SummaryInput,
    /// The index of each message trace, by its key.
    trace_index: &'a HashMap<String, usize>,
    /// The spans that each span caused.
    children: HashMap<SpanId, Vec<SpanIndex>>,
    /// The messages of a call, or of the step of a round, that are in another trace.
    linked_messages: HashMap<SpanId, Vec<SpanIndex>>,
    /// The index of each call, by its key.
    call_index: HashMap<&'a str, usize>,
    /// The number of leader changes and other outages. Their summaries are numbered first, and the calls
    /// follow.
    outage_count: usize,
    /// Derives ids from keys and numbers, so that a link can refer to a summary that is not built yet.
    ids: Ids,
    end: Time,
}

/// Makes the summaries of a run, and puts them before its messages.
pub(crate) fn prepend_summaries(
    algorithm: &str,
    services: &mut Vec<String>,
    traces: &mut Vec<Trace>,
    summary_input: &SummaryInput,
    trace_index: &HashMap<String, usize>,
    ids: Ids,
    end: Time,
) {
    let mut recorded = MessageTraces {
        services,
        traces,
        summary_input,
        trace_index,
        children: HashMap::new(),
        linked_messages: HashMap::new(),
        call_index: summary_input.calls.iter().zip(0..).map(|((key, _), nth)| (&**key, nth)).collect(),
        outage_count: 0,
        ids,
        end,
    };
    recorded.index();

    let elections = changes::traces(&summary_input.elections, end);
    let mut summaries = Vec::new();
    for (change, heartbeats) in elections.changes {
        let mut row = recorded.row(change, algorithm);
        row.links.extend(summaries.len().checked_sub(1).map(|previous| link_to_summary(ids, previous)));
        row.links.extend(heartbeats.and_then(|trace_key| recorded.link_to_messages(trace_key)));
        row.events.extend(
            summary_input.faults.iter().filter(|fault| (row.start..=row.end).contains(&fault.at)).cloned(),
        );
        row.events.sort_by_key(|event| event.at);
        row.attributes.extend(recorded.gap_attribute(row.start, row.end));
        summaries.push(row);
    }

    let mut others = elections.without_winner;
    for mut summary in summary_input.own_summaries.iter().cloned() {
        if let Some(symptoms) = summary.symptoms.take() {
            summary.add_children(summary_input.elections.faults.causes_of(
                &symptoms,
                summary.start,
                summary.end,
            ));
        }
        if summary.is_outage {
            summaries.push(recorded.row(summary, algorithm));
        } else {
            others.push(summary);
        }
    }
    recorded.outage_count = summaries.len();

    summaries.extend(calls::summaries(&recorded, &summaries));
    summaries.extend(tasks::summaries(&recorded, algorithm));
    for summary in others {
        summaries.push(recorded.row(summary, algorithm));
    }

    let mut builder =
        TraceBuilder { ids, services: services.clone(), row_count: summaries.len(), traces: Vec::new() };
    for (nth, summary) in summaries.into_iter().enumerate() {
        builder.add_trace(nth, summary);
    }
    builder.traces.append(traces);
    *services = builder.services;
    *traces = builder.traces;
}

impl<'a> MessageTraces<'a> {
    /// Fills `children` and `linked_messages` by reversing the spans' parent pointers and links.
    fn index(&mut self) {
        let steps = self.summary_input.rounds.values().flatten().map(|(_, _, step, _)| *step);
        let roots = self.summary_input.calls.iter().map(|(_, trace)| (*trace, ROOT_SPAN)).chain(steps);
        let roots: HashSet<SpanId> = roots.map(|position| self.span(position).id).collect();
        for (number, trace) in self.traces.iter().enumerate() {
            for (index, span) in trace.spans.iter().enumerate() {
                let position = (number, index);
                if let Some(parent) = span.parent {
                    self.children.entry(parent).or_default().push(position);
                }
                for link in span.links.iter().filter(|link| roots.contains(&link.span)) {
                    self.linked_messages.entry(link.span).or_default().push(position);
                }
            }
        }
    }

    /// Gives a summary and its descendants the names of their services.
    fn row(&self, summary: Summary, algorithm: &str) -> SummaryRow {
        let Summary {
            node, name, request_kind, start, end, attributes, events, links, error, children, ..
        } = summary;
        let service = match node {
            // A node that never booted has no name from the narrator.
            Some(node) => {
                self.summary_input.nodes.get(&node).cloned().unwrap_or_else(|| format!("{algorithm}-{node}"))
            }
            None => algorithm.to_owned(),
        };
        let request_kind = request_kind.map(str::to_owned);
        let children = children.into_iter().map(|child| self.row(child, algorithm)).collect();
        SummaryRow { service, name, request_kind, start, end, attributes, events, links, error, children }
    }

    fn span(&self, (trace, index): SpanIndex) -> &'a Span {
        &self.traces[trace].spans[index]
    }

    fn link(&self, position: SpanIndex) -> Link {
        Link { trace: self.traces[position.0].id, span: self.span(position).id }
    }

    /// Returns the children of a span.
    fn children_of(&self, position: SpanIndex) -> impl Iterator<Item = SpanIndex> {
        self.children.get(&self.span(position).id).into_iter().flatten().copied()
    }

    /// Returns the step that received a packet, if any.
    fn receiving_step(&self, packet: SpanIndex) -> Option<SpanIndex> {
        self.children_of(packet).find(|position| self.span(*position).kind == Kind::Consumer)
    }

    /// Returns the name of this span's service in summary traces.
    fn service(&self, span: &Span) -> &'a str {
        let service = &self.services[span.service];
        service.strip_suffix(MESSAGES).unwrap_or(service)
    }

    /// Returns the attribute that explains a summary's gaps, or `None` if no step of this interval was
    /// omitted.
    fn gap_attribute(&self, start: Time, end: Time) -> Option<Attribute> {
        let overlaps = |(from, to): &(Time, Time)| *from <= end && start <= *to;
        let why = "the run was long, and some of these steps were left out; --whole keeps them";
        self.summary_input.skipped_intervals.iter().any(overlaps).then(|| Attribute::new(key::LEFT_OUT, why))
    }

    /// Returns a link to the message trace with this key, if there is one.
    fn link_to_messages(&self, trace_key: &TraceKey) -> Option<Link> {
        self.trace_index.get(&*trace_key.key()).map(|trace| self.link((*trace, ROOT_SPAN)))
    }

    /// Returns a link to the summary of a call, if it was recorded.
    fn link_to_call(&self, trace_key: &TraceKey) -> Option<Link> {
        self.call_index.get(&*trace_key.key()).map(|nth| link_to_summary(self.ids, self.outage_count + nth))
    }
}

/// Returns a span's string attribute with this key.
fn text_attribute<'a>(span: &'a Span, key: &str) -> Option<&'a str> {
    let attribute = span.attributes.iter().find(|attribute| attribute.key == key)?;
    match &attribute.value {
        Value::Text(text) => Some(text),
        _ => None,
    }
}

/// Returns a link to the summary with this number.
fn link_to_summary(ids: Ids, nth: usize) -> Link {
    Link { trace: ids.trace(&format!("story {nth}")), span: ids.summary_span(nth) }
}

/// Makes traces of rows.
struct TraceBuilder {
    ids: Ids,
    services: Vec<String>,
    /// The number of rows that have an id so far.
    row_count: usize,
    traces: Vec<Trace>,
}

impl TraceBuilder {
    fn add_trace(&mut self, nth: usize, mut summary: SummaryRow) {
        // A search matches single spans, and users search by the root's service, so the root needs the
        // attribute too.
        if !summary.attributes.iter().any(|attribute| attribute.key == key::LOST) && summary.has_lost() {
            summary.attributes.push(Attribute::new(key::LOST, true));
        }
        let Link { trace, span } = link_to_summary(self.ids, nth);
        let mut spans = Vec::new();
        self.append_spans(summary, span, None, &mut spans);
        self.traces.push(Trace { id: trace, background: false, spans });
    }

    /// Appends the span of a row, and then those of its descendants.
    fn append_spans(&mut self, row: SummaryRow, id: SpanId, parent: Option<SpanId>, spans: &mut Vec<Span>) {
        let service = self.services.iter().position(|service| *service == row.service);
        let service = service.unwrap_or_else(|| {
            self.services.push(row.service);
            self.services.len() - 1
        });
        let name = match row.request_kind {
            Some(request_kind) => format!("{} ({request_kind})", row.name),
            None => row.name,
        };
        let mut span = Span::new(id, name, service, Kind::Internal, row.start);
        span.parent = parent;
        span.end = row.end;
        span.attributes = row.attributes;
        span.attributes.push(Attribute::new(key::TIME, row.start.to_string()));
        span.events = row.events;
        span.links = row.links;
        span.error = row.error;
        spans.push(span);
        for child in row.children {
            self.row_count += 1;
            self.append_spans(child, self.ids.summary_span(self.row_count), Some(id), spans);
        }
    }
}
