//! The part of [`SpanBuilder`] that handles the steps of nodes: boots, inputs, outputs and crashes.
//!
//! The builder turns a simulated run into OpenTelemetry spans, one step at a time; `self.number` is the number of the current step. A
//! step gets its span at once. Its messages may wait for an fsync, so each is kept as an `Output` until it is sent.
//!
//! The algorithm's [`Narrator`] says to which trace a timer or a message belongs. It also labels requests, replies and changes of role.
//! Those labels go into `summary_input`, from which shorter summary traces are built when the run ends.
//!
//! A `TraceKey` identifies a trace, and its `RootOwner` decides which service gets the root span. A trace is open while it awaits an
//! outcome, such as a won election. A `plain` trace awaits none.
use std::collections::BTreeSet;

use synod_protocol::{Answer, Caller, Effect, Event as _, Message as _, Node, NodeId};

use super::{CLIENTS, SpanBuilder, SpanIndex};
use crate::{
    attribute::{Attribute, key},
    narrator::{LeadershipChange, Milestone, Narrator, RootOwner, TraceKey, title_without_values},
    span::{Event, Kind, Link, SpanId},
};

/// A message or response that a node has produced, but that is not sent yet.
#[derive(Debug)]
pub(super) struct Output {
    /// The index of the trace that will get the output's span.
    pub(super) trace: usize,
    pub(super) parent: SpanId,
    /// The step that produced it.
    pub(super) cause: SpanIndex,
    pub(super) name: String,
    pub(super) attributes: Vec<Attribute>,
    pub(super) links: Vec<Link>,
    /// The request's name in summary traces.
    pub(super) request_kind: Option<&'static str>,
}

impl<N: Node, R: Narrator<N>> SpanBuilder<N, R> {
    /// Begins the trace of a node's incarnation, with the boot as its first step.
    pub(super) fn on_booted(&mut self, node: NodeId, effects: &[Effect<N>]) {
        let (earlier_boots, _last_trace) = self.incarnations.get(&node).copied().unwrap_or_default();
        let incarnation = earlier_boots + 1;
        let trace = self.find_or_begin_trace(TraceKey::plain(
            RootOwner::Node(node),
            format!("life {incarnation} of {node}"),
        ));
        self.incarnations.insert(node, (incarnation, Some(trace)));
        let boot = self.add_local_step(trace, node, "boot".to_owned());
        self.record_effects(node, boot, effects);
    }

    /// A timer begins a trace, or goes on with the one that the narrator names.
    pub(super) fn on_timer(
        &mut self,
        node: NodeId,
        timer: N::Timer,
        effects: &[Effect<N>],
        view: &N::View,
    ) -> SpanIndex {
        let title = self.narrator.timer_title(timer);
        let name = format!("timer {}", title_without_values(&title));
        // The narrator calls a trace's key a story.
        let trace_key = self.narrator.timer_story(node, timer, effects, view).unwrap_or_else(|| {
            let own_key = TraceKey::plain(RootOwner::Node(node), format!("step {}", self.number));
            own_key.titled(format!("timer {title} of {node}"))
        });
        let trace = self.find_or_begin_trace(trace_key);
        self.add_local_step(trace, node, name)
    }

    /// The notice of a new connection begins a trace, because no node has sent it.
    pub(super) fn on_reconnected(&mut self, node: NodeId, peer: NodeId, notice: &N::Message) -> SpanIndex {
        let trace_key = TraceKey::plain(RootOwner::Node(node), format!("step {}", self.number));
        let trace = self.find_or_begin_trace(trace_key.titled(format!("{node} reconnects to {peer}")));
        self.add_local_step(trace, node, synod_protocol::Message::kind(notice).to_owned())
    }

    /// Adds a step that no packet caused.
    fn add_local_step(&mut self, trace: usize, node: NodeId, name: String) -> SpanIndex {
        let root = self.traces.id(SpanIndex::root_of(trace));
        self.add_step(trace, RootOwner::Node(node), name, root, Kind::Internal)
    }

    /// Records events on the step's span and on the roots of their milestones' traces, and queues outputs until they are sent.
    pub(super) fn record_effects(&mut self, node: NodeId, step: SpanIndex, effects: &[Effect<N>]) {
        let mut records = 0;
        for (effect, effect_index) in effects.iter().zip(0..) {
            match effect {
                Effect::Send(to, message) => self.queue_message(node, step, effect_index, *to, message),
                Effect::Reply(to, answer) => self.queue_answer(node, step, effect_index, *to, answer),
                Effect::Persist(_) => records += 1,
                Effect::Event(event) => self.record_event(node, step, event),
                Effect::SetTimer(..) | Effect::CancelTimer(_) => {}
            }
        }
        if records > 0 {
            self.traces.span_mut(step).attributes.push(Attribute::new(key::RECORDS, records));
        }
    }

    /// Records the change of role, and the progress of tasks such as MapReduce's, that an event reports.
    pub(super) fn record_roles_and_tasks(&mut self, node: NodeId, step: Option<SpanIndex>, event: &N::Event) {
        for task in self.narrator.tasks(node, event) {
            self.summary_input.record_task(self.now, task);
        }
        if let Some(role_change) = self.narrator.turn(node, event) {
            self.summary_input.record_role_change(
                self.now,
                node,
                step.map(|at| (at.trace, at.span)),
                role_change,
            );
        }
    }

    fn record_event(&mut self, node: NodeId, step: SpanIndex, event: &N::Event) {
        self.record_roles_and_tasks(node, Some(step), event);
        // An event may explain the reply of its step, as in "no: voted for n2".
        if let Some(reply_label) = self.narrator.verdict(node, event) {
            self.summary_input.reply_labels.insert(self.traces.id(step), reply_label);
        }
        let span_event =
            Event { at: self.now, name: event.name().into(), attributes: Attribute::fields_of(event) };
        // A milestone repeats the event on the root span of a trace. With an outcome, such as a won election, it also ends that trace.
        for Milestone { trace_key, outcome } in self.narrator.milestones(node, event) {
            match outcome {
                None => {
                    let trace = self.find_or_begin_trace(trace_key);
                    self.traces.add_root_event(trace, span_event.clone());
                }
                Some(outcome) => {
                    let open = self.traces.find(&trace_key).filter(|&trace| self.traces.is_open(trace));
                    if let Some(trace) = open {
                        self.traces.add_root_event(trace, span_event.clone());
                        self.traces.end(trace, outcome);
                    }
                }
            }
        }
        self.traces.span_mut(step).events.push(span_event);
    }

    fn queue_message(
        &mut self,
        node: NodeId,
        step: SpanIndex,
        effect_index: u32,
        to: NodeId,
        message: &N::Message,
    ) {
        let trace_keys = self.narrator.message_stories(node, to, message);
        let request_kind = self.narrator.question(message);
        if let Some(reply_label) = self.narrator.answer(message) {
            self.summary_input.reply_labels.insert(self.traces.id(step), reply_label);
        }
        let mut attributes = Attribute::fields_of(message);
        attributes.push(self.receiver_attribute(to));
        self.queue_output(node, step, effect_index, trace_keys, message.kind(), request_kind, attributes);
    }

    /// Queues a response in its call's trace, whichever trace the step belongs to.
    fn queue_answer(
        &mut self,
        node: NodeId,
        step: SpanIndex,
        effect_index: u32,
        to: Caller,
        answer: &Answer<N::Response>,
    ) {
        let mut attributes = match answer {
            Answer::Done(response) => {
                let mut attributes = vec![Attribute::new(key::ANSWER, "done")];
                attributes.extend(Attribute::fields_under("response", response));
                attributes
            }
            Answer::Elsewhere(hint) => {
                let mut attributes = vec![Attribute::new(key::ANSWER, "elsewhere")];
                attributes.extend(Attribute::fields_under("hint", hint));
                attributes
            }
        };
        let call = vec![TraceKey::call(to.client, to.number)];
        // All clients share one service name.
        attributes.push(Attribute::new(key::TO, CLIENTS));
        self.queue_output(node, step, effect_index, call, "answer", None, attributes);
    }

    /// Queues an output until it is sent. Its span will go into the first of `trace_keys`, or else into the trace of `cause`, the step that
    /// made it. It links to the other traces.
    fn queue_output(
        &mut self,
        node: NodeId,
        cause: SpanIndex,
        effect_index: u32,
        trace_keys: Vec<TraceKey>,
        name: &str,
        request_kind: Option<&'static str>,
        mut attributes: Vec<Attribute>,
    ) {
        let traces: Vec<usize> =
            trace_keys.into_iter().map(|trace_key| self.find_or_begin_trace(trace_key)).collect();
        let trace = traces.first().copied().unwrap_or(cause.trace);
        let mut parent = cause;
        let mut links = Vec::new();
        if trace != cause.trace {
            parent = SpanIndex::root_of(trace);
            attributes.push(Attribute::new(key::CAUSE, self.traces.title(cause.trace)));
            links.push(self.traces.link(cause));
            self.add_back_link(cause, name, trace);
        }
        for &other in traces.iter().skip(1).filter(|&&other| other != trace && other != cause.trace) {
            links.push(self.traces.link(SpanIndex::root_of(other)));
            self.add_back_link(SpanIndex::root_of(other), name, trace);
        }
        let parent = self.traces.id(parent);
        let name = name.to_owned();
        let output = Output { trace, parent, cause, name, attributes, links, request_kind };
        self.outputs.entry(node).or_default().insert((self.number, effect_index), output);
    }

    /// Notes on a cause that it sent a message in another trace. Links lead only from a message to its causes, and this leads back.
    fn add_back_link(&mut self, cause: SpanIndex, message: &str, trace: usize) {
        let attributes = vec![
            Attribute::new(key::MESSAGE, message.to_owned()),
            Attribute::new(key::STORY, self.traces.title(trace)),
            Attribute::new(key::TRACE, self.traces.trace_id(trace).to_string()),
        ];
        let event = Event { at: self.now, name: "sent_elsewhere".into(), attributes };
        self.traces.span_mut(cause).events.push(event);
        // The span is lengthened to cover its new event.
        self.traces.extend(cause, self.now);
    }

    /// Ends everything that a node loses when it goes down: its incarnation, its open traces, and steps whose outputs waited for the disk.
    pub(super) fn on_node_down(&mut self, node: NodeId, how: &'static str, attributes: Vec<Attribute>) {
        self.summary_input.record_role_change(self.now, node, None, LeadershipChange::GoesDown { how });
        let event = Event { at: self.now, name: how.into(), attributes };
        if let Some((_, incarnation_trace)) = self.incarnations.get_mut(&node)
            && let Some(trace) = incarnation_trace.take()
        {
            self.traces.add_root_event(trace, event.clone());
            self.traces.span_mut(SpanIndex::root_of(trace)).error = Some(how.to_owned());
        }
        for trace in self.traces.open_at(node) {
            self.traces.add_root_event(trace, event.clone());
            self.traces.fail(trace, how, how.to_owned());
        }
        // A step may have several unsent outputs, and is marked only once.
        let mut marked_steps = BTreeSet::new();
        for ((step, _), output) in self.outputs.remove(&node).unwrap_or_default() {
            if marked_steps.insert(step) {
                self.traces.extend(output.cause, self.now);
                let span = self.traces.span_mut(output.cause);
                span.events.push(event.clone());
                span.error = Some(format!("{how} before its outputs were sent"));
            }
        }
    }
}
