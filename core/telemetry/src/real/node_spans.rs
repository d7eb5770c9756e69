//! [`NodeSpans`] turns the steps of one real node into spans.
//!
//! A packet's span belongs to its sender, and lasts from the sending step until the packet leaves, so it
//! measures the wait for fsync. The receiving step, in another process, is its child. Every packet is a child
//! of its trace's root and links to its cause, so a trace has three levels however many hops it has. A call
//! is one span, which includes the step that receives the request.
//!
//! The algorithm's `Narrator` names the spans, and assigns them to traces. The trace of an election is built
//! from the changes of role, and from the `ElectionNote` on each packet.
use serde::Serialize;
use synod_protocol::{
    Answer, Caller, Effect, Event as _, Input, Message as _, Node, NodeId, Step, StepKind, Time,
    served::RpcEvent,
};

use super::{
    Batch, Context, Headers, Rules,
    encode::{Head, Kind, Service},
    note::ElectionNote,
    open_spans::{OpenSpans, SpanScope},
    span_writer::link_to,
};
use crate::{
    Detail,
    attribute::{Attribute, key},
    elections::campaign::Trigger,
    narrator::{Narrator, TraceKey, TraceKind, Verdict, title_without_values, verdict_in_step},
};

/// Says which spans a [`NodeSpans`] makes, and where they go.
pub struct Settings {
    /// The cluster's name. A call's attempts at different nodes of one cluster share a trace.
    pub cluster: String,
    /// The node whose steps are traced.
    pub node: NodeId,
    /// The level of detail. [`Detail::Stories`], which asks for summary traces only, counts as
    /// [`Detail::Messages`].
    pub detail: Detail,
    /// The share of traces that are kept, unless a client has decided that. Elections are rare, and are all
    /// kept unless this is 0.
    pub ratio: f64,
    /// Receives the spans, and must not block.
    pub sink: Box<dyn FnMut(Batch)>,
}

/// Builds the spans of one real node. Its narrator sees only that node's steps.
pub struct NodeSpans<N> {
    narrator: Box<dyn Narrator<N>>,
    open_spans: OpenSpans,
}

/// The input of a step.
enum Cause<'a> {
    /// A boot or a timer.
    Local {
        /// The span's name is these two texts joined.
        name_parts: [&'a str; 2],
        /// The root span of the trace that the step belongs to. Without one, the step begins a trace of its
        /// own.
        root: Option<SpanScope>,
    },
    Message {
        from: NodeId,
        kind: &'static str,
        /// The thing that the message asks its receiver to grant, such as "vote".
        question: Option<&'static str>,
        /// The sender's span for the packet.
        packet: Option<SpanScope>,
        /// The election metadata in the packet's headers. `Asks` marks a vote request and `Answers` its
        /// reply, both with the request's id.
        note: Option<&'a ElectionNote>,
    },
    Request(Caller),
}

impl<N: Node> NodeSpans<N> {
    /// Starts tracing a node, with the default [`Rules`].
    pub fn new(settings: Settings, narrator: Box<dyn Narrator<N>>) -> Self {
        NodeSpans { narrator, open_spans: OpenSpans::new(settings) }
    }

    /// Replaces the rules for clients' trace contexts and for the delay of spans.
    pub fn with(mut self, rules: Rules) -> Self {
        self.open_spans.rules = rules;
        self
    }

    /// Records what the server reports about an RPC, whose client has sent `parent` and `headers`. For a
    /// forwarded RPC, this returns the parent of the next node's span.
    pub fn record_rpc(
        &mut self,
        now: Time,
        event: RpcEvent,
        parent: Option<Context>,
        headers: Option<Headers>,
    ) -> Option<Context> {
        self.open_spans.set_time(now);
        self.open_spans.record_rpc(event, parent, headers)
    }

    /// Sets the wall clock's reading at the node's time zero. Otherwise the time that a boot takes would
    /// shift all spans of the node.
    pub fn set_wall_clock(&mut self, at_zero: Time) {
        self.open_spans.epoch = at_zero.0;
    }

    /// Records a step. `parent` and `headers` come from the received packet. If the step sends a packet,
    /// attach the result to it.
    pub fn step(
        &mut self,
        step: &Step<'_, N>,
        parent: Option<Context>,
        headers: Option<Headers>,
    ) -> Option<(Context, Option<Headers>)> {
        let open_spans = &mut self.open_spans;
        if let StepKind::Booted { .. } = step.what {
            open_spans.start_clock();
        }
        open_spans.set_time(step.at);
        // The span of the packet that left in the previous step is still pending, because only this step can
        // say that it was dropped.
        open_spans.finish_packet(if let StepKind::Dropped { why, .. } = step.what {
            Some(why)
        } else {
            None
        });
        self.narrator.watch(step);

        let mut span = None;
        let mut for_packet = None;
        match &step.what {
            StepKind::Booted { .. } => {
                span =
                    Some(self.write_step_span(step, Cause::Local { name_parts: ["boot", ""], root: None }));
            }
            StepKind::Handled { input, view, .. } => {
                span = Some(self.on_input(step, input, view, parent, headers))
            }
            StepKind::Sent { cause, effect, .. } => for_packet = open_spans.mark_sent(*cause, *effect),
            StepKind::Called { caller, request, .. } => {
                let exports_texts = open_spans.rules.exports_texts;
                let name =
                    &|| if exports_texts { self.narrator.request_name(request) } else { "call".into() };
                for_packet = Some((open_spans.begin_call(*caller, parent, headers, name), None));
            }
            StepKind::Returned { caller, answer, .. } => match &**answer {
                Answer::Done(response) => {
                    open_spans.record_answer(*caller, Ok(self.narrator.outcome(response)))
                }
                Answer::Elsewhere(hint) => open_spans.record_answer(*caller, Err(*hint)),
            },
            _ => {}
        }

        for summary in self.narrator.summarize_step(step, span.and_then(link_to)) {
            self.open_spans.write_summary(summary);
        }
        for_packet
    }

    /// Records a step that handles an input, and returns its span.
    fn on_input(
        &mut self,
        step: &Step<'_, N>,
        input: &Input<N>,
        view: &N::View,
        parent: Option<Context>,
        headers: Option<Headers>,
    ) -> Context {
        let open_spans = &mut self.open_spans;
        let node = open_spans.settings.node;
        let note = headers.as_ref().and_then(|headers| ElectionNote::read(&headers.note));
        let note = note.as_ref();
        if let Some(ElectionNote::Leads(outage)) = note {
            let (elections, mut writer) = open_spans.elections();
            elections.outages.learn(outage, &mut writer);
        }

        let mut sender = None;
        let span = match input {
            Input::Timer(timer) => {
                let trace_key = self.narrator.timer_trace(node, *timer, step.what.effects(), view);
                let root = trace_key.and_then(|it| open_spans.find_or_begin_trace(it));
                let title = self.narrator.timer_title(*timer);
                self.write_step_span(
                    step,
                    Cause::Local { name_parts: ["timer ", title_without_values(&title)], root },
                )
            }
            Input::Message(from, message) => {
                let kind = message.kind();
                let question = self.narrator.request_span_name(message);
                let packet = parent.map(|parent| SpanScope::of_packet(parent, headers));
                if let Some((call, packet)) = self.narrator.carried_call(message).zip(packet.as_ref()) {
                    // The message forwards a client's call, so this node's spans for that call join the
                    // packet's trace.
                    open_spans.join_remote_call(call, packet);
                }
                // A leader that asks for votes has restarted, so its request is no contact with a leader.
                if !matches!(note, Some(ElectionNote::Asks(_))) {
                    sender = Some(*from);
                }
                self.write_step_span(step, Cause::Message { from: *from, kind, question, packet, note })
            }
            Input::Request(caller, _) => self.write_step_span(step, Cause::Request(*caller)),
        };

        // If this node leads or has just heard from its leader, its open campaigns end, and `writer` gets
        // their spans. Otherwise the tracker only remembers the leader, so that a later victory can name its
        // predecessor.
        let (elections, mut writer) = self.open_spans.elections();
        match self.narrator.leader(view) {
            Some(leader) if leader == node || Some(leader) == sender => {
                elections.note_leader_contact(leader, note, &mut writer)
            }
            Some(leader) => elections.note_known_leader(leader),
            None => {}
        }
        span
    }

    /// Sends the spans if they are due.
    pub fn flush(&mut self, now: Time) {
        self.open_spans.set_time(now);
        self.open_spans.send_if_due();
    }

    /// Writes the span of a boot or of a handled input, and queues the spans of its outputs.
    fn write_step_span(&mut self, step: &Step<'_, N>, cause: Cause<'_>) -> Context {
        let NodeSpans { narrator, open_spans } = self;
        let node = open_spans.settings.node;
        let now = open_spans.now;
        let exports_fields = open_spans.rules.exports_fields;
        let exports_texts = open_spans.rules.exports_texts;
        let exportable = |verdict: Verdict| {
            if exports_texts {
                verdict
            } else {
                Verdict { text: verdict.text_without_values().to_owned().into(), ..verdict }
            }
        };
        let effects = step.what.effects();
        let trigger = match &step.what {
            StepKind::Handled { input, .. } => open_spans.elections.timers.trigger(node, input, Time(now)),
            _ => Trigger::Unknown,
        };

        let (parent, call) = match &cause {
            Cause::Local { root: parent, .. } | Cause::Message { packet: parent, .. } => {
                (parent.as_ref(), None)
            }
            Cause::Request(caller) => {
                (None, open_spans.find_or_begin_trace(TraceKey::call(caller.client, caller.number)))
            }
        };
        // The scope holds the ids of this step's span, and the W3C headers that its children inherit.
        let scope = call.unwrap_or_else(|| match parent {
            Some(parent) => open_spans.child(parent),
            // A step without a parent begins a trace that has no outcome.
            None => open_spans.new_trace(TraceKind::Plain),
        });
        // The message may answer one of this node's vote requests.
        if let Cause::Message { from, question, note, .. } = &cause {
            open_spans.elections.match_vote_reply(
                *from,
                question.is_some(),
                parent.map(|it| it.context.trace),
                *note,
                Time(now),
            );
        }

        // An algorithm such as PBFT works in rounds of messages, and the spans of those that end in this step
        // are written here. A round that proposes a batch of calls begins a trace of its own, so that its
        // messages do not go into the traces of those calls.
        let mut rounds = narrator.rounds();
        // An announcement is the round of messages in which a new leader reports its victory.
        let announcement = rounds.extract_if(.., |round| round.is_announcement).next();
        let proposal_roots = rounds
            .into_iter()
            .filter_map(|round| open_spans.write_round_and_begin_batch(&round, scope.context));
        let proposal_root = proposal_roots.collect::<Vec<_>>().pop();

        // A message is a vote request if the narrator or the sender's note says so. Only a step that handles
        // one grants or refuses anything, and asking the narrator about that may be slow.
        let is_vote_request = matches!(
            &cause,
            Cause::Message { question: Some(_), .. }
                | Cause::Message { note: Some(ElectionNote::Asks(_)), .. }
        );
        // Events come first, because they say whether the reply grants or refuses the request.
        let mut events = Vec::new();
        let mut grant_or_refusal = None;
        let mut records_written = 0;
        for effect in effects {
            match effect {
                Effect::Event(event) => {
                    if is_vote_request && grant_or_refusal.is_none() {
                        grant_or_refusal =
                            verdict_in_step(&mut **narrator, node, step, event).map(exportable);
                    }
                    if scope.context.is_sampled {
                        events.push((now, event.name(), fields_if(exports_fields, event)));
                    }
                    if let Some(role_change) = narrator.turn(node, event) {
                        let (elections, mut writer) = open_spans.elections();
                        elections.on_role_change(
                            role_change,
                            event.name(),
                            trigger,
                            scope.context,
                            &mut writer,
                        );
                    }
                    open_spans.elections.record_event(Time(now), &|| narrator.describe(event).is_commit);
                    for milestone in narrator.milestones(node, event) {
                        open_spans.record_milestone(milestone, &|| {
                            (now, event.name(), fields_if(exports_fields, event))
                        });
                    }
                }
                Effect::Persist(_) => records_written += 1,
                _ => {}
            }
        }
        open_spans.elections.timers.record(effects, open_spans.elections.missed, Time(now));

        // An announcement belongs to the trace of the victory, which the events have just begun.
        let announcement = announcement.and_then(|round| {
            let (elections, mut writer) = open_spans.elections();
            Some((round.phase, elections.announce(round.phase, scope.context, &mut writer)?))
        });
        if let Cause::Message { question: Some(phase), note: Some(note), .. } = &cause {
            // If the note marks a new leader's announcement, this node's reaction gets a span in the
            // election's trace.
            open_spans.announcement_received(note, phase, grant_or_refusal.as_ref(), scope.context);
        }
        for (effect, effect_index) in effects.iter().zip(0..) {
            match effect {
                Effect::Send(to, message) => {
                    // A yes or no in the message itself overrides the one from the events.
                    grant_or_refusal = narrator.answer(message).map(exportable).or(grant_or_refusal);
                    // The note of a reply to a vote request has the verdict. The tracker gives a candidate's
                    // vote request its id, and lets a new leader's other messages point to the trace of its
                    // victory.
                    let note = match &cause {
                        Cause::Message { from, note: Some(ElectionNote::Asks(id)), .. } if from == to => {
                            Some(ElectionNote::Answers(*id, grant_or_refusal.clone()))
                        }
                        _ if announcement.is_some() => None,
                        _ => open_spans
                            .elections
                            .note_for_message(*to, Time(now), &|| narrator.request_span_name(message)),
                    };
                    // The message's span goes into the first of these traces that is open here, or else into
                    // that of `scope`.
                    let trace_keys = narrator.message_traces(node, *to, message);
                    let (scope, trace_keys) = match &proposal_root {
                        Some(proposal_root) if !trace_keys.is_empty() => (proposal_root, Vec::new()),
                        _ => (&scope, trace_keys),
                    };
                    let output = open_spans.queue_output(
                        (step.number, effect_index),
                        scope,
                        trace_keys,
                        message.kind(),
                        *to,
                    );
                    output.attributes = fields_if(exports_fields && output.scope.context.is_sampled, message);
                    output.note = note;
                    if let Some((phase, note)) = &announcement
                        && narrator.request_span_name(message) == Some(phase)
                    {
                        output.announces = Some(phase);
                        output.note = Some(note.clone());
                    }
                }
                Effect::Reply(caller, _) => {
                    // A reply gets a span of its own only if it travels through another node.
                    open_spans.record_reply((step.number, effect_index), &scope, *caller)
                }
                _ => {}
            }
        }

        if !scope.context.is_sampled {
            return scope.context;
        }
        let (name, kind) = match (&cause, &grant_or_refusal) {
            // The step that receives a request has no span, so its events go to the call's span.
            (Cause::Request(caller), _) => {
                open_spans.set_call_events(*caller, events);
                return scope.context;
            }
            (Cause::Local { name_parts: [first, second], .. }, _) => {
                ([*first, *second, "", ""], Kind::Internal)
            }
            (Cause::Message { question: Some(question), note, .. }, Some(verdict)) => {
                // The reason for a vote compares terms and logs. Other replies may be about a client's data.
                let is_vote = matches!(note, Some(ElectionNote::Asks(_) | ElectionNote::Announces(..)));
                let text =
                    if is_vote || exports_fields { &verdict.text } else { verdict.text_without_values() };
                ([text, " (", *question, ")"], Kind::Consumer)
            }
            (Cause::Message { kind, .. }, _) => ([*kind, " handle", "", ""], Kind::Consumer),
        };
        let context = scope.context;
        let tracestate = scope.tracestate();
        let parent = parent.map(|it| it.context.span);
        let span_header = Head {
            service: Service::Node,
            context,
            tracestate,
            parent,
            name: &name,
            kind,
            start: now,
            end: now,
        };
        open_spans.batch.add(&span_header, |span| {
            if records_written > 0 {
                span.attributes(&[Attribute::new(key::RECORDS, records_written)]);
            }
            for (at, name, attributes) in &events {
                span.event(*at, name, attributes);
            }
        });
        context
    }
}

/// Returns the fields of a message or an event as span attributes. A number may be a key or a value as well
/// as a text may, so there are none unless the user wants them.
fn fields_if(is_wanted: bool, value: &impl Serialize) -> Vec<Attribute> {
    if is_wanted { Attribute::fields_of(value) } else { Vec::new() }
}
