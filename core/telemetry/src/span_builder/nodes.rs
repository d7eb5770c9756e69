//! The part of [`SpanBuilder`] that handles the steps of nodes: boots, inputs, outputs and crashes.
//!
//! The builder turns a simulated run into OpenTelemetry spans, one step at a time. A step gets its span at
//! once. Its messages may wait for an fsync, so each is kept as an `Output` until it is sent.
//!
//! The algorithm's [`Narrator`] says to which trace a timer or a message belongs. It also labels requests,
//! replies and changes of role. Those labels go into `summary_input`, from which shorter summary traces are
//! built when the run ends.
use std::collections::BTreeSet;

use synod_protocol::{Answer, Caller, Effect, Event as _, Message as _, Node, NodeId, Step};

use super::{CLIENTS, SpanBuilder, SpanIndex};
use crate::{
    attribute::{Attribute, key},
    elections::history::Narration,
    narrator::{Milestone, RootOwner, TraceKey, title_without_values, verdict_in_step},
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

impl<N: Node> SpanBuilder<'_, N> {
    /// Begins the trace of a node's incarnation, with the boot as its first step.
    pub(super) fn on_booted(&mut self, node: NodeId) -> SpanIndex {
        let (earlier_boots, _last_trace) = self.incarnations.get(&node).copied().unwrap_or_default();
        let incarnation = earlier_boots + 1;
        let trace = self.find_or_begin_trace(TraceKey::plain(
            RootOwner::Node(node),
            format!("incarnation {incarnation} of {node}"),
        ));
        self.incarnations.insert(node, (incarnation, Some(trace)));
        self.add_local_step(trace, node, "boot".to_owned())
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
        let trace_key = self.narrator.timer_trace(node, timer, effects, view).unwrap_or_else(|| {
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

    /// Asks the narrator about the effects of a step. If the step has a span, its events go there, and its
    /// outputs are queued until they are sent.
    pub(super) fn record_effects(
        &mut self,
        node: NodeId,
        step: &Step<'_, N>,
        span: Option<SpanIndex>,
    ) -> Narration {
        let effects = step.what.effects();
        let mut narration = Narration::default();
        for (effect, effect_index) in effects.iter().zip(0..) {
            let verdict = match effect {
                Effect::Send(_, message) => self.narrator.answer(message),
                Effect::Event(event) => {
                    for task in self.narrator.tasks(node, event) {
                        self.summary_input.record_task(self.now, task);
                    }
                    narration.role_changes.extend(self.narrator.turn(node, event));
                    verdict_in_step(&mut *self.narrator, node, step, event)
                }
                _ => None,
            };
            narration.verdict = verdict.or(narration.verdict);

            let Some(span) = span else { continue };
            match effect {
                Effect::Send(to, message) => self.queue_message(node, span, effect_index, *to, message),
                Effect::Reply(to, answer) => self.queue_answer(node, span, effect_index, *to, answer),
                Effect::Event(event) => self.record_event(node, span, event),
                Effect::Persist(_) | Effect::SetTimer(..) | Effect::CancelTimer(_) => {}
            }
        }

        // A round that serves no call is part of an election.
        for round in self.narrator.rounds() {
            if round.calls.is_empty() {
                narration.rounds.push(round);
            } else if let Some(span) = span {
                self.summary_input.record_round(self.now, node, (span.trace, span.span), &round);
            }
        }

        let Some(span) = span else { return narration };
        narration.link = Some(self.traces.link(SpanIndex::root_of(span.trace)));
        if let Some(verdict) = &narration.verdict {
            self.summary_input.reply_labels.insert(self.traces.id(span), verdict.clone());
        }
        let records = effects.iter().filter(|effect| matches!(effect, Effect::Persist(_))).count();
        if records > 0 {
            self.traces.span_mut(span).attributes.push(Attribute::new(key::RECORDS, records as u64));
        }
        narration
    }

    fn record_event(&mut self, node: NodeId, step: SpanIndex, event: &N::Event) {
        let span_event =
            Event { at: self.now, name: event.name().into(), attributes: Attribute::fields_of(event) };
        // A milestone repeats the event on the root span of a trace. With an outcome, such as a won election,
        // it also ends that trace.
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
        let trace_keys = self.narrator.message_traces(node, to, message);
        let request_kind = self.narrator.request_span_name(message);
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

    /// Queues an output until it is sent. Its span will go into the first of `trace_keys`, or else into the
    /// trace of `cause`, the step that made it. It links to the other traces.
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

    /// Notes on a cause that it sent a message in another trace. Links lead only from a message to its
    /// causes, and this leads back.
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

    /// Ends everything that a node loses when it goes down: its incarnation, its open traces, and steps whose
    /// outputs waited for the disk.
    pub(super) fn on_node_down(&mut self, node: NodeId, how: &'static str, attributes: Vec<Attribute>) {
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
