//! [`OpenSpans`] holds the unfinished spans of a real node: the roots of its traces, and the packets that
//! wait for an fsync.
//!
//! Each activity, such as a client's call, has an OpenTelemetry trace. Its [`TraceKey`] gives its `TraceName`
//! and the node that owns its root. Only calls (`calls`) and *attempts*, a node's own operations that can
//! fail (such as elections), end with an outcome.
use std::{
    collections::{BTreeMap, HashMap},
    fmt::Write as _,
    hash::BuildHasher,
    rc::Rc,
    time::{SystemTime, UNIX_EPOCH},
};

use synod_protocol::{Caller, Digest, Loss, NodeId, Time};

use super::{
    Batch, Context, Headers, Rules, Settings,
    elections::Elections,
    encode::{Fields, Head as SpanHeader, Kind, Service},
    note::ElectionNote,
    span_ids::{SpanIds, root_of as root_encoded_in_span_id},
    span_writer::SpanWriter,
};
use crate::{
    Detail,
    attribute::{Attribute, key},
    ids::{hash, mix},
    narrator::{Milestone, RootOwner, Round, TraceKey, TraceKind, TraceName, title_without_values},
};

mod calls;
use calls::Calls;
mod rounds;
mod summaries;

const SECOND: u64 = 1_000_000_000;
/// A batch of this size is sent at once.
const BATCH_BYTES: usize = 512 << 10;
/// Heartbeats and the like begin a new trace after this time, so that no trace grows for ever.
const MAX_BACKGROUND_NANOS: u64 = 5 * SECOND;
/// An attempt that has no outcome by then is sent without one.
const MAX_OUTCOME_WAIT_NANOS: u64 = 15 * SECOND;
/// A packet's span links to at most this many other calls that it serves.
const MAX_LINKS: usize = 16;
const MAX_EVENTS: usize = 100;

pub(super) struct OpenSpans {
    /// The node and its cluster, the level of detail, the sampling ratio, and the sink that exports each
    /// `batch` of finished spans.
    pub(super) settings: Settings,
    /// Says whether a client's trace context is honoured, and how often a batch is sent.
    pub(super) rules: Rules,
    /// A hash of the cluster's name, from which all nodes derive the same trace id for a call.
    cluster_hash: u64,
    /// The time at which the node's clock read zero, and the current time, in nanoseconds since 1970.
    pub(super) epoch: u64,
    pub(super) now: u64,
    ids: SpanIds,
    pub(super) batch: Batch,
    /// When the batch was last handed to the exporter.
    sent_at: u64,
    open_roots: HashMap<TraceName, OpenRoot, FastHasher>,
    calls: Calls,
    /// The unsent outputs, by step number and effect index.
    outputs: BTreeMap<(u64, u32), PendingOutput>,
    /// The packet of the last step, and when it left. The next step may say that it was dropped.
    last_packet: Option<(PendingOutput, u64)>,
    /// Builds the traces of leader changes, which have a span for each vote.
    pub(super) elections: Elections,
    /// Holds the name of a packet's receiver, so that no packet allocates one.
    receiver_name: String,
}

/// A call is looked up several times, and the usual hasher would take a sixth of the time of its spans.
struct FastHasher(u64);

impl BuildHasher for FastHasher {
    type Hasher = Digest;

    fn build_hasher(&self) -> Digest {
        Digest::new(self.0)
    }
}

/// The ids of a span, with the root and the W3C headers (`tracestate`, `baggage`) that its children inherit.
#[derive(Clone)]
pub(super) struct SpanScope {
    pub(super) context: Context,
    /// The parent of the packets' spans. `None` if the sender's span id does not encode its root.
    root: Option<u64>,
    headers: Option<Rc<Headers>>,
}

/// The root span of a trace that has not ended.
struct OpenRoot {
    scope: SpanScope,
    trace_kind: TraceKind,
    name: String,
    start: u64,
    events: Vec<Event>,
    /// The key of a sampled call in `calls`, which writes its span.
    call: Option<u64>,
}

/// The time, the name and the attributes of a span's event.
type Event = (u64, &'static str, Vec<Attribute>);

/// The span of a packet that a step has queued.
pub(super) struct PendingOutput {
    pub(super) scope: SpanScope,
    parent: u64,
    name: &'static str,
    to: NodeId,
    start: u64,
    pub(super) attributes: Vec<Attribute>,
    /// The packet's part in an election, which travels in a header to the receiver's span builder.
    pub(super) note: Option<ElectionNote>,
    /// Set if a new leader announces itself with this message. The text names the announcement, such as
    /// `new view`.
    pub(super) announces: Option<&'static str>,
    links: Vec<Context>,
}

impl SpanScope {
    pub(super) fn of_packet(context: Context, headers: Option<Headers>) -> SpanScope {
        SpanScope { context, root: root_encoded_in_span_id(context), headers: inheritable_headers(headers) }
    }

    pub(super) fn tracestate(&self) -> &str {
        self.headers.as_ref().map_or("", |headers| &headers.tracestate)
    }
}

/// The last byte is 0. All nodes must derive the same id for a call, also during a rolling upgrade.
fn trace_id(high: u64, low: u64) -> u128 {
    u128::from(high) << 64 | u128::from(low << 8)
}

/// A real node knows less about a loss than the simulator does, and says only that.
fn mark_dropped(span: &mut Fields<'_>, why: Loss) {
    let (error_type, message) = match why {
        Loss::Down | Loss::Partitioned => {
            ("no_connection", "no connection: the receiver is down, or a link is cut")
        }
        Loss::Lost => ("lost", "not sent: the link is busy, or the message is too long"),
    };
    span.attributes(&[Attribute::new(key::LOST, true), Attribute::new(key::ERROR_TYPE, error_type)]);
    span.error(message);
}

fn inheritable_headers(headers: Option<Headers>) -> Option<Rc<Headers>> {
    let headers = headers.filter(|it| !it.tracestate.is_empty() || !it.baggage.is_empty())?;
    Some(Rc::new(Headers { note: Default::default(), ..headers }))
}

impl OpenSpans {
    pub(super) fn new(settings: Settings) -> OpenSpans {
        let seed = hash(settings.node.0.into(), &format!("{:?}", SystemTime::now()));
        OpenSpans {
            cluster_hash: hash(0, &settings.cluster),
            ids: SpanIds::new(settings.node, mix(seed)),
            elections: Elections::new(settings.node, settings.ratio > 0.0),
            settings,
            rules: Rules::default(),
            epoch: 0,
            now: 0,
            batch: Batch::default(),
            sent_at: 0,
            open_roots: HashMap::with_hasher(FastHasher(seed)),
            calls: Calls::new(FastHasher(seed)),
            outputs: BTreeMap::new(),
            last_packet: None,
            receiver_name: String::new(),
        }
    }

    /// Takes the present as the node's time zero, unless the runtime has said when that was.
    pub(super) fn start_clock(&mut self) {
        if self.epoch == 0 {
            self.epoch =
                SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64);
        }
    }

    #[inline]
    pub(super) fn set_time(&mut self, now: Time) {
        self.now = self.epoch + now.0;
    }

    /// Returns the tracker of elections, and the writer with which it adds spans to this node's batch.
    #[inline]
    pub(super) fn elections(&mut self) -> (&mut Elections, SpanWriter<'_>) {
        (
            &mut self.elections,
            SpanWriter {
                node: self.settings.node,
                batch: &mut self.batch,
                ids: &mut self.ids,
                now: Time(self.now),
            },
        )
    }

    /// Decides as `TraceIdRatioBased` of OpenTelemetry's SDK for Rust does, so that both keep the same
    /// traces.
    fn is_in_ratio(&self, trace: u128) -> bool {
        trace as u64 >> 1 < (self.settings.ratio * (1_u64 << 63) as f64) as u64
    }

    pub(super) fn child(&mut self, parent: &SpanScope) -> SpanScope {
        SpanScope { context: Context { span: self.ids.random(), ..parent.context }, ..parent.clone() }
    }

    /// Creates the ids of this node's root span in a trace.
    fn root(&mut self, trace: u128, is_sampled: bool, headers: Option<Rc<Headers>>) -> SpanScope {
        let span = self.ids.root(trace);
        SpanScope { context: Context { trace, span, is_sampled }, root: Some(span), headers }
    }

    /// Starts a trace with a random id. An attempt is sampled unless tracing is off; any other trace only at
    /// full detail, and then by the ratio.
    pub(super) fn new_trace(&mut self, trace_kind: TraceKind) -> SpanScope {
        let trace = trace_id(self.ids.random(), self.ids.random());
        match trace_kind {
            TraceKind::Attempt => self.root(trace, self.settings.ratio > 0.0, None),
            _ => {
                self.root(trace, self.settings.detail == Detail::Everything && self.is_in_ratio(trace), None)
            }
        }
    }

    /// Finds the root of a trace. A trace of this node begins if it is not open. Returns `None` if the root
    /// is not open here and belongs to another node, the clients or the network.
    pub(super) fn find_or_begin_trace(&mut self, trace_key: TraceKey) -> Option<SpanScope> {
        if let Some(root) = self.open_roots.get(&trace_key.id) {
            return Some(root.scope.clone());
        }
        if trace_key.owner != RootOwner::Node(self.settings.node) {
            return None;
        }
        let scope = self.new_trace(trace_key.trace_kind);
        // A span's name must be generic, so the title is cut before its first number or other value.
        let title = if self.rules.exports_texts { trace_key.title() } else { "trace".into() };
        let name = title_without_values(&title).to_owned();
        let root = self.open_root(&scope, trace_key.trace_kind, name);
        // A trace without an outcome is written at once, because its root would be lost if the process were
        // killed.
        if trace_key.trace_kind != TraceKind::Attempt {
            self.write_root(&trace_key.id, &root, None);
        }
        self.open_roots.insert(trace_key.id, root);
        Some(scope)
    }

    fn open_root(&self, scope: &SpanScope, trace_kind: TraceKind, name: String) -> OpenRoot {
        OpenRoot { scope: scope.clone(), trace_kind, name, start: self.now, events: Vec::new(), call: None }
    }

    /// Records an event on the root span of its trace. A milestone with an outcome also ends the trace.
    pub(super) fn record_milestone(
        &mut self,
        Milestone { trace_key, outcome }: Milestone,
        event: &dyn Fn() -> Event,
    ) {
        let id = trace_key.id.clone();
        if outcome.is_none() {
            self.find_or_begin_trace(trace_key);
        }
        if let Some(root) = self.open_roots.get_mut(&id)
            && root.scope.context.is_sampled
        {
            let events = match root.call.and_then(|key| self.calls.open.get_mut(&key)) {
                Some(call) => &mut call.events,
                None => &mut root.events,
            };
            if events.len() < MAX_EVENTS {
                events.push(event());
            }
        }
        if let Some(outcome) = outcome {
            let is_exported = self.rules.exports_texts || matches!(outcome, std::borrow::Cow::Borrowed(_));
            self.end(&id, if is_exported { &outcome } else { "ended" });
        }
    }

    fn end(&mut self, id: &TraceName, outcome: &str) {
        if let Some(root) = self.open_roots.remove(id)
            && root.trace_kind == TraceKind::Attempt
        {
            self.write_root(id, &root, Some(outcome));
        }
    }

    fn write_root(&mut self, id: &TraceName, root: &OpenRoot, outcome: Option<&str>) {
        let OpenRoot { ref scope, start, .. } = *root;
        if !scope.context.is_sampled {
            return;
        }

        let header = SpanHeader {
            service: Service::Node,
            context: scope.context,
            tracestate: scope.tracestate(),
            parent: None,
            name: &outcome.map_or([&*root.name, "", ""], |outcome| [&root.name, ": ", outcome]),
            kind: Kind::Internal,
            start,
            end: self.now,
        };
        self.batch.add(&header, |span| {
            if self.rules.exports_texts || matches!(id, TraceName::Call(..)) {
                // This attribute holds the title of the trace.
                span.displayed(key::STORY, id);
            }
            if let Some(outcome) = outcome {
                span.text(key::OUTCOME, outcome);
            }
            for (at, name, attributes) in &root.events {
                span.event(*at, name, attributes);
            }
        });
    }
}

/// The outcome of a trace that has lasted too long.
const NO_OUTCOME: &str = "unknown";

/// These methods follow a packet from the step that queues it until it is sent or dropped.
impl OpenSpans {
    /// Adds an output to the first of these traces that is open here, or else to the trace of its step.
    pub(super) fn queue_output(
        &mut self,
        step_and_effect: (u64, u32),
        step: &SpanScope,
        trace_keys: Vec<TraceKey>,
        name: &'static str,
        to: NodeId,
    ) -> &mut PendingOutput {
        let mut chosen_root = None::<SpanScope>;
        let mut links = Vec::new();
        // The first sampled trace takes the span, and the later sampled ones become links.
        for trace_key in trace_keys {
            let Some(root) = self.find_or_begin_trace(trace_key) else { continue };
            match &chosen_root {
                Some(chosen_root) if chosen_root.context.is_sampled => {
                    if root.context.is_sampled {
                        links.push(root.context);
                    }
                }
                Some(_) if !root.context.is_sampled => {}
                _ => chosen_root = Some(root),
            }
            if links.len() == MAX_LINKS {
                break;
            }
        }

        let mut scope = chosen_root.unwrap_or_else(|| step.clone());
        let parent = scope.root.unwrap_or(step.context.span);
        // The id of a packet's span encodes its root, so that the receiver can attach its own packets to that
        // root.
        scope.context.span = self.ids.packet(scope.context.trace, scope.root);
        if scope.context.is_sampled && step.context.is_sampled && step.context.span != parent {
            links.push(step.context);
        }

        let output = PendingOutput {
            scope,
            parent,
            name,
            to,
            start: self.now,
            attributes: Vec::new(),
            note: None,
            announces: None,
            links,
        };
        self.outputs.entry(step_and_effect).or_insert(output)
    }

    /// Records a response to a client of this node. It ends the call's span, and has no span of its own.
    pub(super) fn record_reply(&mut self, step_and_effect: (u64, u32), step: &SpanScope, caller: Caller) {
        if caller.via != self.settings.node {
            self.queue_output(
                step_and_effect,
                step,
                vec![TraceKey::call(caller.client, caller.number)],
                "answer",
                caller.via,
            );
        } else if let Some(call) = self.call_of(caller) {
            call.answering_step = Some(step.context);
        }
    }

    /// Marks an output as sent, and returns the trace context and the headers for its packet.
    pub(super) fn mark_sent(&mut self, step_number: u64, effect: u32) -> Option<(Context, Option<Headers>)> {
        let mut output = self.outputs.remove(&(step_number, effect))?;
        // The narrator reports the end of an outage after the step that queues the first messages about it.
        if output.note.is_none() {
            output.note = self.elections.outages.note_for_message(Time(output.start));
        }

        let mut headers = output.scope.headers.as_deref().cloned();
        if let Some(note) = &output.note {
            headers.get_or_insert_default().note = note.to_string().into();
        }
        let (output, _) = self.last_packet.insert((output, self.now));
        Some((output.scope.context, headers))
    }

    /// Writes the span of the packet that left last, if one is pending. `loss` says why it was dropped, if it
    /// was.
    #[inline]
    pub(super) fn finish_packet(&mut self, loss: Option<Loss>) {
        if self.last_packet.is_some() {
            self.write_packet(loss);
        }
    }

    fn write_packet(&mut self, loss: Option<Loss>) {
        let Some((output, end)) = self.last_packet.take() else { return };
        if let Some(why) = loss {
            // If the packet announces a new leader, the election's trace shows that its receiver was not
            // reached.
            self.announcement_lost(&output, why);
        }
        if let Some(ElectionNote::Asks(id)) = output.note {
            self.elections.record_request_sent(id, output.to, output.scope.context, Time(end), loss);
        }

        if !output.scope.context.is_sampled {
            return;
        }
        let context = output.scope.context;
        let tracestate = output.scope.tracestate();
        let start = output.start;
        let service = Service::Node;
        let parent = Some(output.parent);
        let kind = Kind::Producer;
        self.receiver_name.clear();
        let _ = write!(self.receiver_name, "{}", output.to);
        let name = [output.name, " to ", &self.receiver_name];

        self.batch.add(
            &SpanHeader { service, context, tracestate, parent, name: &name, kind, start, end },
            |span| {
                span.attributes(&output.attributes);
                span.attributes(&[Attribute::new(key::TO, u64::from(output.to.0))]);
                for link in &output.links {
                    span.link(*link);
                }
                if let Some(why) = loss {
                    mark_dropped(span, why);
                }
            },
        );
    }

    pub(super) fn send_if_due(&mut self) {
        if u128::from(self.now - self.sent_at) >= self.rules.delay.as_nanos()
            || self.batch.bytes() >= BATCH_BYTES
        {
            let is_shutdown = false;
            self.export_batch(is_shutdown);
        }
    }

    /// Ends the traces that have lasted too long, and exports the batch. At a shutdown, all traces end.
    fn export_batch(&mut self, is_shutdown: bool) {
        self.finish_packet(None);
        let is_over = |root: &OpenRoot| {
            let has_outcome = matches!(root.trace_kind, TraceKind::Attempt | TraceKind::Call);
            is_shutdown
                || self.now - root.start
                    >= if has_outcome { MAX_OUTCOME_WAIT_NANOS } else { MAX_BACKGROUND_NANOS }
        };
        let over: Vec<TraceName> =
            self.open_roots.iter().filter(|(_, root)| is_over(root)).map(|it| it.0.clone()).collect();
        for id in &over {
            self.end(id, NO_OUTCOME);
        }
        self.end_overdue_calls(is_shutdown);
        let (elections, mut out) = self.elections();
        elections.write_finished(is_shutdown, &mut out);
        self.sent_at = self.now;
        if self.batch.count > 0 {
            (self.settings.sink)(self.batch.take());
        }
    }
}

impl Drop for OpenSpans {
    fn drop(&mut self) {
        let is_shutdown = true;
        self.export_batch(is_shutdown);
    }
}
