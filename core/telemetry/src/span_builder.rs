//! [`SpanBuilder`] turns the steps of a run into spans.
//!
//! A packet is one span, from when it is sent until it is delivered or dropped. The receiving step is its
//! child, and lasts until its own outputs are sent. Handling takes no time, so a step's length is its wait
//! for fsync (outputs wait for earlier writes).
//!
//! The algorithm's [`Narrator`] assigns each step to the trace of one activity, such as a call or an
//! election. Each span belongs to the OpenTelemetry service of its `RootOwner`: a node, the clients or the
//! network.
use std::collections::BTreeMap;

use synod_protocol::{
    Input, Message as _, Node, NodeId, PacketId, Place, Step, StepKind, Time, fault::FaultEvent,
};
use thiserror::Error;

use crate::{
    attribute::{Attribute, key},
    elections::history::Narration,
    ids::Ids,
    narrator::{Narrator, RootOwner, TraceKey},
    rows::{self, MESSAGES, SummaryInput},
    span::{Event, Kind, Span, SpanId, Spans},
    trace_file::Header,
};

mod traces;
use traces::{OpenTraces, SpanIndex};
mod calls;
mod skipped_steps;
mod nodes;
use nodes::Output;
mod packets;
use packets::Packet;
pub(crate) use packets::loss_name;

/// Turns a recorded run into spans.
///
/// # Errors
/// The steps are not a complete run from its beginning.
pub fn build_spans<'s, N: Node>(
    header: &Header,
    steps: impl IntoIterator<Item = &'s Step<'static, N>>,
    narrator: Box<dyn Narrator<N> + '_>,
) -> Result<Spans, BuildSpansError> {
    let mut builder = SpanBuilder::new(header, narrator);
    for step in steps {
        builder.step(step)?;
    }
    Ok(builder.finish())
}

/// The steps are not a complete run: one of them refers to something that no earlier step started.
#[derive(Debug, Error, PartialEq, Eq)]
pub enum BuildSpansError {
    /// A step refers to a packet that was never sent, or has already arrived or been dropped.
    #[error(
        "step {step} refers to packet {packet}, which is not in flight: give the whole run, from its beginning"
    )]
    UnknownPacket {
        /// The number of that step.
        step: u64,
        /// The packet's number in the run.
        packet: u64,
    },
    /// A step sends an output that no earlier step has left pending.
    #[error(
        "step {step} sends effect {effect} of step {cause}, which is not pending: give the whole run, from its beginning"
    )]
    UnknownOutput {
        /// The number of the sending step.
        step: u64,
        /// The number of the step that should have made the output.
        cause: u64,
        /// The index among that step's effects.
        effect: u32,
    },
    /// A node handles a request that no packet has brought.
    #[error("step {step} handles a request, but names no packet: record the run again")]
    NoPacket {
        /// The number of that step.
        step: u64,
    },
    /// A client or the network takes a step that only a node can take.
    #[error("step {step} must happen at a node, but is at {place}: record the run again")]
    NotANode {
        /// The number of that step.
        step: u64,
        /// The name of the place that the step has.
        place: String,
    },
}

/// Turns a run into spans step by step, for steps that come from a file.
pub struct SpanBuilder<'n, N> {
    header: Header,
    narrator: Box<dyn Narrator<N> + 'n>,
    traces: OpenTraces,
    /// The number of the current step.
    number: u64,
    now: Time,
    /// The packets in flight.
    packets: BTreeMap<PacketId, Packet>,
    /// Each node's unsent outputs, by step number and effect index.
    outputs: BTreeMap<NodeId, BTreeMap<(u64, u32), Output>>,
    /// Each node's boot count, and the trace of its current incarnation.
    incarnations: BTreeMap<NodeId, (u32, Option<usize>)>,
    /// The input for the summary traces, which are built at the end.
    summary_input: SummaryInput,
    /// The first step after those that were left out. What began before it may be unknown.
    resumed_at_step: Option<u64>,
    /// Whether the previous step was left out, and so got no span.
    is_skipping: bool,
}

impl<'n, N: Node> SpanBuilder<'n, N> {
    /// Starts before the first step of a run. The header determines the ids of all traces and spans.
    pub fn new(header: &Header, narrator: Box<dyn Narrator<N> + 'n>) -> Self {
        SpanBuilder {
            header: header.clone(),
            narrator,
            traces: OpenTraces::new(Ids::of_run(header)),
            number: 0,
            now: Time::ZERO,
            packets: BTreeMap::new(),
            outputs: BTreeMap::new(),
            incarnations: BTreeMap::new(),
            summary_input: SummaryInput::default(),
            resumed_at_step: None,
            is_skipping: false,
        }
    }

    /// Adds the next step of the run.
    ///
    /// # Errors
    /// The step is inconsistent with the earlier ones.
    pub fn step(&mut self, step: &Step<'_, N>) -> Result<(), BuildSpansError> {
        self.number = step.number;
        self.now = step.at;
        // The narrator may keep state, so it sees each step before it is asked about that step.
        self.narrator.watch(step);
        if std::mem::take(&mut self.is_skipping) {
            self.resumed_at_step = Some(step.number);
        }

        let mut narration = Narration::default();
        match &step.what {
            StepKind::Booted { .. } => {
                let node = node_of(step)?;
                let step_span = self.on_booted(node);
                narration = self.record_effects(node, step, Some(step_span));
            }
            StepKind::Handled { packet, input, effects, view, .. } => {
                let node = node_of(step)?;
                // Each handler adds the span of this step to a trace, and returns its position.
                let step_span = match (&**input, packet) {
                    (Input::Timer(timer), _) => self.on_timer(node, *timer, effects, view),
                    (input, Some(packet)) => {
                        self.on_arrived(*packet, RootOwner::Node(node), kind_of(input))?
                    }
                    // A message without a packet is the harness's notice that a connection is back.
                    (Input::Message(peer, notice), None) => self.on_reconnected(node, *peer, notice),
                    (_, None) => return Err(BuildSpansError::NoPacket { step: step.number }),
                };
                // The step's events go on its span, and its messages and replies wait in `outputs` until they
                // are sent.
                narration = self.record_effects(node, step, Some(step_span));
            }
            StepKind::Sent { packet, cause, effect, .. } => {
                self.on_sent(node_of(step)?, *packet, *cause, *effect)?;
                narration.link = self.link_to_packet(*packet);
            }
            StepKind::Dropped { packet, why } => self.on_dropped(*packet, *why)?,
            StepKind::Duplicated { packet, twin } => {
                self.on_duplicated(*packet, *twin)?;
                narration.link = self.link_to_packet(*twin);
            }
            StepKind::Synced { .. } | StepKind::Chose { .. } => {}
            StepKind::Crashed { records } => {
                let kept = vec![Attribute::new(key::RECORDS, *records)];
                self.on_node_down(node_of(step)?, "crashed", kept);
            }
            StepKind::Ended { why } => {
                let why = vec![Attribute::new(key::FAULT, why.to_string())];
                self.on_node_down(node_of(step)?, "disk failed", why);
            }
            StepKind::Wiped => {
                let why =
                    vec![Attribute::new(key::FAULT, "its disk was replaced by an empty one".to_owned())];
                self.on_node_down(node_of(step)?, "wiped", why);
            }
            StepKind::Called { packet, caller, request } => self.on_called(*packet, *caller, request),
            StepKind::Returned { packet, caller, answer } => self.on_returned(*packet, *caller, answer)?,
            StepKind::GaveUp { caller } => self.on_gave_up(*caller),
            StepKind::Fault { what, event } => {
                let faults = self.find_or_begin_trace(TraceKey::plain(RootOwner::Network, "faults"));
                self.add_root_event(faults, "fault", fault_attributes(what, event));
                self.summary_input.record_fault(self.now, what);
            }
        }

        self.record_for_summaries(step, narration);
        Ok(())
    }

    /// Passes on a step, with or without a span, to the summaries that are built from all steps.
    fn record_for_summaries(&mut self, step: &Step<'_, N>, narration: Narration) {
        self.summary_input.elections.record(step, step.what.fault_event(), &*self.narrator, narration);
        self.narrator.watch_run(step, !self.is_skipping);
    }

    /// Ends the run, and with it every span that has not ended. Returns all spans.
    pub fn finish(mut self) -> Spans {
        let end = self.now;
        // The spans of packets in flight, of steps with unsent outputs, and of running nodes are lengthened
        // to the end of the run.
        for Packet { producer: packet_span, .. } in self.packets.into_values() {
            self.traces.extend(packet_span, end);
            self.traces.span_mut(packet_span).attributes.push(Attribute::new(key::FATE, "in_flight"));
        }
        for output in self.outputs.into_values().flat_map(BTreeMap::into_values) {
            let waiting_step_span = output.cause;
            self.traces.extend(waiting_step_span, end);
        }
        for trace in self.incarnations.into_values().filter_map(|(_, trace)| trace) {
            self.traces.extend(SpanIndex::root_of(trace), end);
        }

        self.summary_input.own_summaries = self.narrator.summaries(end);
        let ids = self.traces.ids;
        let (mut services, mut traces, index_by_trace_key) = self.traces.close();
        let Header { algorithm, seed, .. } = self.header;
        // This derives the summary traces of leader changes and calls from the message traces.
        rows::prepend_summaries(
            &algorithm,
            &mut services,
            &mut traces,
            &self.summary_input,
            &index_by_trace_key,
            ids,
            end,
        );

        // Simultaneous spans are moved a microsecond apart, so that viewers keep their order.
        for trace in &mut traces {
            trace.spread();
        }
        let end = traces.iter().map(|trace| trace.spans[0].end).max().unwrap_or(end);
        Spans { algorithm, seed, services, traces, end }
    }

    /// Returns the index of the owner's service. The suffix `MESSAGES` tells it from the same service in the
    /// summary traces.
    fn service(&mut self, owner: RootOwner) -> usize {
        self.traces.service(owner, || match owner {
            RootOwner::Node(node) => {
                self.summary_input.service_of_node(node, || self.narrator.service(node)).to_owned() + MESSAGES
            }
            RootOwner::Clients => CLIENTS.to_owned() + MESSAGES,
            RootOwner::Network => "network".to_owned() + MESSAGES,
        })
    }

    /// Returns the attribute that names a packet's receiver.
    fn receiver_attribute(&mut self, node: NodeId) -> Attribute {
        let service = self.summary_input.service_of_node(node, || self.narrator.service(node)).to_owned();
        Attribute::new(key::TO, service)
    }

    /// Returns the index of a trace, and begins the trace if necessary.
    fn find_or_begin_trace(&mut self, trace_key: TraceKey) -> usize {
        if let Some(begun) = self.traces.find(&trace_key) {
            return begun;
        }
        let service = self.service(trace_key.owner);
        self.traces.begin(trace_key, service, self.now)
    }

    fn add_root_event(&mut self, trace: usize, name: &'static str, attributes: Vec<Attribute>) {
        self.traces.add_root_event(trace, Event { at: self.now, name: name.into(), attributes });
    }

    /// Adds a step's span. `parent` is the packet that the step receives, or the trace's root.
    fn add_step(
        &mut self,
        trace: usize,
        owner: RootOwner,
        name: String,
        parent: SpanId,
        kind: Kind,
    ) -> SpanIndex {
        let service = self.service(owner);
        let mut span = Span::new(self.traces.ids.step(self.number), name, service, kind, self.now);
        span.parent = Some(parent);
        span.attributes.push(Attribute::new(key::STEP, self.number));
        self.traces.add(trace, span)
    }
}

/// The service of all clients.
pub(crate) const CLIENTS: &str = "clients";

/// Users search spans by these attributes, so the text is the stable one of the step.
fn fault_attributes(text: &str, event: &FaultEvent) -> Vec<Attribute> {
    let mut attributes = vec![Attribute::new(key::FAULT, text.to_owned())];
    if let Some(fault) = event.fault() {
        attributes.push(Attribute::new(key::FAULT_KIND, fault.kind.name()));
        attributes.push(Attribute::new(key::FAULT_ACTIVE, matches!(event, FaultEvent::Began(_))));
    }
    attributes
}

fn node_of<N: Node>(step: &Step<'_, N>) -> Result<NodeId, BuildSpansError> {
    match step.place {
        Place::Node(node) => Ok(node),
        Place::Client(client) => {
            Err(BuildSpansError::NotANode { step: step.number, place: client.to_string() })
        }
        Place::Network => Err(BuildSpansError::NotANode { step: step.number, place: "the network".into() }),
    }
}

fn kind_of<N: Node>(input: &Input<N>) -> &'static str {
    match input {
        Input::Message(_, message) => message.kind(),
        Input::Request(..) => "request",
        Input::Timer(_) => "timer",
    }
}
