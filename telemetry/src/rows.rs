//! Summary traces ("stories"), whose spans ("rows") describe a run in the algorithm's terms and link to its messages.
//!
//! The span builder gives each message a span, in traces that show causality. An election is hard to read in those, so this module derives a second
//! kind of trace from them: one for each leader change ([`leaders`]), each client call ([`calls`]), and each server that joins ([`tasks`]).
//! Everything here is plain data and is compiled once, whatever the algorithm.
use std::collections::{BTreeMap, HashMap, HashSet};

use synod_protocol::{NodeId, Time};

use crate::{
    attribute::{Attribute, Value, key},
    ids::Ids,
    narrator::{Round, Story, Task, Turn, Verdict},
    span::{Event, Kind, Link, Span, SpanId, Trace},
};

mod calls;
mod exchanges;
mod leaders;
mod tasks;
use tasks::RecordedTask;

/// The suffix of service names in message traces. Summary traces use the bare names, so that a search for a server finds them.
pub(crate) const MESSAGES: &str = " messages";
/// The key of the voting rounds that decide an election, and so belong to no call.
const ELECTIONS: &str = "";

/// The data that is collected for the summary traces while a run is recorded.
#[derive(Debug, Default)]
pub(crate) struct SummaryInput {
    /// The name of each message's request, by its span.
    pub(crate) questions: HashMap<SpanId, &'static str>,
    /// The receiver's reply, by the span of the receiving step.
    pub(crate) verdicts: HashMap<SpanId, Verdict>,
    /// The leadership changes, in order.
    pub(crate) turns: Vec<RoleChange>,
    /// The tasks, in the order in which they began.
    pub(crate) tasks: Vec<RecordedTask>,
    /// The voting rounds of each call by its key, and those of elections under [`ELECTIONS`]. Each has its end time, its node and its
    /// step.
    rounds: HashMap<String, Vec<(Time, NodeId, SpanIndex, Round)>>,
    /// This node leads from its first boot, without an election.
    pub(crate) first_leader: Option<NodeId>,
    pub(crate) faults: Vec<Event>,
    /// The calls that were recorded from their beginning: each one's key, and the trace with its messages.
    pub(crate) calls: Vec<(String, usize)>,
    /// The intervals in which no step was recorded.
    pub(crate) left_out: Vec<(Time, Time)>,
    /// The row service of each node.
    pub(crate) nodes: BTreeMap<NodeId, String>,
}

#[derive(Clone, Debug)]
pub(crate) struct RoleChange {
    pub(crate) at: Time,
    pub(crate) node: NodeId,
    /// The trace and the span of the step.
    pub(crate) step: Option<SpanIndex>,
    pub(crate) turn: Turn,
}

impl SummaryInput {
    pub(crate) fn turn(&mut self, at: Time, node: NodeId, step: Option<SpanIndex>, turn: Turn) {
        self.turns.push(RoleChange { at, node, step, turn });
    }

    pub(crate) fn task(&mut self, at: Time, task: Task) {
        match task {
            Task::Begins { title, node, part_of } => {
                self.tasks.push(RecordedTask { title, node, part_of, began: at, ended: None });
            }
            Task::Ends { title, how, is_failure } => {
                let current = self.tasks.iter_mut().rfind(|task| task.title == title && task.ended.is_none());
                if let Some(task) = current {
                    task.ended = Some((at, how, is_failure));
                }
            }
        }
    }

    pub(crate) fn round(&mut self, at: Time, node: NodeId, step: SpanIndex, round: Round) {
        let keys = round.calls.iter().map(|call| call.key().into_owned());
        for key in keys.chain(round.calls.is_empty().then(|| ELECTIONS.to_owned())) {
            self.rounds.entry(key).or_default().push((at, node, step, round.clone()));
        }
    }

    pub(crate) fn fault(&mut self, at: Time, what: &str) {
        self.faults.push(Event { at, name: what.to_owned().into(), attributes: Vec::new() });
    }

    pub(crate) fn node(&mut self, node: NodeId, service: impl FnOnce() -> String) -> &str {
        self.nodes.entry(node).or_insert_with(service)
    }
}

/// A span of a summary trace, with its children.
#[derive(Clone, Debug, Default)]
struct Row {
    service: String,
    /// The outcome, with its reason: `no: its log is older`.
    name: String,
    /// The kind of request: `vote`. It follows the name, because viewers truncate long names and the reason matters more.
    about: Option<String>,
    start: Time,
    end: Time,
    attributes: Vec<Attribute>,
    events: Vec<Event>,
    links: Vec<Link>,
    error: Option<String>,
    rows: Vec<Row>,
}

impl Row {
    fn new(service: impl Into<String>, name: impl Into<String>, start: Time, end: Time) -> Row {
        Row { service: service.into(), name: name.into(), start, end: end.max(start), ..Row::default() }
    }

    fn about(mut self, what: impl Into<String>) -> Row {
        self.about = Some(what.into());
        self
    }

    /// Records that a message did not arrive.
    fn lost(&mut self, why: String) {
        self.attributes.push(Attribute::new(key::LOST, true));
        self.error = Some(why);
    }

    fn has_lost(&self) -> bool {
        self.attributes.iter().any(|attribute| attribute.key == key::LOST)
            || self.rows.iter().any(Row::has_lost)
    }

    fn with(mut self, key: &'static str, value: impl Into<Value>) -> Row {
        self.attributes.push(Attribute::new(key, value));
        self
    }

    /// Cuts off everything after `end`.
    fn until(mut self, end: Time) -> Row {
        self.end = self.end.min(end);
        self.rows.retain(|row| row.start < end);
        self.rows = self.rows.into_iter().map(|row| row.until(end)).collect();
        self
    }
}

/// The position of a message's or step's span: the index of its trace, and its index in that trace.
type SpanIndex = (usize, usize);

/// The message traces, with their notes.
struct MessageTraces<'a> {
    services: &'a [String],
    traces: &'a [Trace],
    summary_input: &'a SummaryInput,
    /// The index of each message trace, by its key.
    story_of: &'a HashMap<String, usize>,
    /// The spans that each span caused.
    children: HashMap<SpanId, Vec<SpanIndex>>,
    /// The messages of a call, or of the step of a round, that are in another trace.
    linked_messages: HashMap<SpanId, Vec<SpanIndex>>,
    /// The index of each call, by its key.
    call_index: HashMap<&'a str, usize>,
    /// The number of leader changes. Their stories are numbered first, and the calls follow.
    changes: usize,
    ids: Ids,
    end: Time,
}

/// Makes the stories of a run, and puts them before its messages.
pub(crate) fn add(
    algorithm: &str,
    services: &mut Vec<String>,
    traces: &mut Vec<Trace>,
    summary_input: &SummaryInput,
    story_of: &HashMap<String, usize>,
    ids: Ids,
    end: Time,
) {
    let mut recorded = MessageTraces {
        services,
        traces,
        summary_input,
        story_of,
        children: HashMap::new(),
        linked_messages: HashMap::new(),
        call_index: summary_input.calls.iter().zip(0..).map(|((key, _), nth)| (&**key, nth)).collect(),
        changes: 0,
        ids,
        end,
    };
    recorded.index();
    let mut changes = leaders::stories(&recorded, algorithm);
    recorded.changes = changes.len();
    let calls = calls::stories(&recorded, &changes);
    // For the calls, a change ends with the victory. Its own trace also covers the winner's announcement.
    for change in &mut changes {
        change.end = change.rows.iter().map(|row| row.end).fold(change.end, Time::max);
    }
    let tasks = tasks::stories(&recorded, algorithm);
    let stories: Vec<Row> = changes.into_iter().chain(calls).chain(tasks).collect();
    let mut builder =
        TraceBuilder { ids, services: services.clone(), rows: stories.len(), traces: Vec::new() };
    stories.into_iter().enumerate().for_each(|(nth, story)| builder.add_trace(nth, story));
    builder.traces.append(traces);
    *services = builder.services;
    *traces = builder.traces;
}

impl<'a> MessageTraces<'a> {
    /// Fills `children` and `linked_messages` by reversing the spans' parent pointers and links.
    fn index(&mut self) {
        let steps = self.summary_input.rounds.values().flatten().map(|(_, _, step, _)| *step);
        let roots = self.summary_input.calls.iter().map(|(_, trace)| (*trace, 0)).chain(steps);
        let roots: HashSet<SpanId> = roots.map(|at| self.span(at).id).collect();
        for (number, trace) in self.traces.iter().enumerate() {
            for (index, span) in trace.spans.iter().enumerate() {
                let at = (number, index);
                if let Some(parent) = span.parent {
                    self.children.entry(parent).or_default().push(at);
                }
                for link in span.links.iter().filter(|link| roots.contains(&link.span)) {
                    self.linked_messages.entry(link.span).or_default().push(at);
                }
            }
        }
    }

    fn span(&self, (trace, index): SpanIndex) -> &'a Span {
        &self.traces[trace].spans[index]
    }

    fn link(&self, at: SpanIndex) -> Link {
        Link { trace: self.traces[at.0].id, span: self.span(at).id }
    }

    /// Returns the children of a span.
    fn children_of(&self, at: SpanIndex) -> impl Iterator<Item = SpanIndex> {
        self.children.get(&self.span(at).id).into_iter().flatten().copied()
    }

    /// Returns the step that received a packet, if any.
    fn receiving_step(&self, packet: SpanIndex) -> Option<SpanIndex> {
        self.children_of(packet).find(|at| self.span(*at).kind == Kind::Consumer)
    }

    /// Returns the name of this span's service in summary traces.
    fn service(&self, span: &Span) -> &'a str {
        let service = &self.services[span.service];
        service.strip_suffix(MESSAGES).unwrap_or(service)
    }

    /// Returns the attribute that explains a story's gaps, or `None` if no step of this interval was omitted.
    fn left_out(&self, start: Time, end: Time) -> Option<Attribute> {
        let is_in_it = |(from, to): &(Time, Time)| *from <= end && start <= *to;
        let why = "the run was long, and some of these steps were left out; --whole keeps them";
        self.summary_input.left_out.iter().any(is_in_it).then(|| Attribute::new(key::LEFT_OUT, why))
    }

    /// Returns a link to the messages of a story, if there were any.
    fn messages_of(&self, story: &Story) -> Option<Link> {
        self.story_of.get(&*story.key()).map(|trace| self.link((*trace, 0)))
    }

    /// Returns a link to the story of a call, if it was recorded.
    fn call(&self, story: &Story) -> Option<Link> {
        self.call_index.get(&*story.key()).map(|nth| link(self.ids, self.changes + nth))
    }
}

/// Returns a span's string attribute with this key.
fn text<'a>(span: &'a Span, key: &str) -> Option<&'a str> {
    let attribute = span.attributes.iter().find(|attribute| attribute.key == key)?;
    match &attribute.value {
        Value::Text(text) => Some(text),
        _ => None,
    }
}

/// Returns a link to the story with this number.
fn link(ids: Ids, nth: usize) -> Link {
    Link { trace: ids.trace(&format!("story {nth}")), span: ids.row(nth) }
}

/// Makes traces of rows.
struct TraceBuilder {
    ids: Ids,
    services: Vec<String>,
    /// The number of rows that have an id so far.
    rows: usize,
    traces: Vec<Trace>,
}

impl TraceBuilder {
    fn add_trace(&mut self, nth: usize, mut story: Row) {
        // A search matches single spans, and users search by the root's service, so the root needs the attribute too.
        if !story.attributes.iter().any(|attribute| attribute.key == key::LOST) && story.has_lost() {
            story.attributes.push(Attribute::new(key::LOST, true));
        }
        let Link { trace, span } = link(self.ids, nth);
        let mut spans = Vec::new();
        self.row(story, span, None, &mut spans);
        self.traces.push(Trace { id: trace, background: false, spans });
    }

    /// Appends the span of a row, and then those of its descendants.
    fn row(&mut self, row: Row, id: SpanId, parent: Option<SpanId>, spans: &mut Vec<Span>) {
        let service = self.services.iter().position(|service| *service == row.service);
        let service = service.unwrap_or_else(|| {
            self.services.push(row.service);
            self.services.len() - 1
        });
        let name = match row.about {
            Some(about) => format!("{} ({about})", row.name),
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
        for below in row.rows {
            self.rows += 1;
            self.row(below, self.ids.row(self.rows), Some(id), spans);
        }
    }
}
