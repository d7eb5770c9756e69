//! The spans of nodes: boots, inputs, outputs and crashes.
//!
//! The algorithm's [`Narrator`] assigns timers and messages to stories, each of which has a trace, and picks milestones: events that also
//! go on that trace's root.
use std::collections::BTreeSet;

use synod_protocol::{Answer, Caller, Effect, Event as _, Message as _, Node, NodeId};

use super::{CLIENTS, SpanBuilder, SpanIndex};
use crate::{
    attribute::{Attribute, key},
    narrator::{Milestone, Narrator, RootOwner, Story, Turn, class_of},
    span::{Event, Kind, Link, SpanId},
};

/// A message or response that a node has produced, but that is not sent yet.
#[derive(Debug)]
pub(super) struct Output {
    pub(super) story: usize,
    pub(super) parent: SpanId,
    /// The step that produced it.
    pub(super) cause: SpanIndex,
    pub(super) name: String,
    pub(super) attributes: Vec<Attribute>,
    pub(super) links: Vec<Link>,
    /// The request's name in summary traces.
    pub(super) question: Option<&'static str>,
}

impl<N: Node, R: Narrator<N>> SpanBuilder<N, R> {
    /// Begins the story of a node's incarnation, with the boot as its first step.
    pub(super) fn booted(&mut self, node: NodeId, effects: &[Effect<N>]) {
        let (incarnation, _) = self.incarnations.get(&node).copied().unwrap_or_default();
        let incarnation = incarnation + 1;
        let story = self.story(Story::plain(RootOwner::Node(node), format!("life {incarnation} of {node}")));
        self.incarnations.insert(node, (incarnation, Some(story)));
        let boot = self.add_local_step(story, node, "boot".to_owned());
        self.effects(node, boot, effects);
    }

    /// A timer begins a story, or goes on with the one that the narrator names.
    pub(super) fn fired(
        &mut self,
        node: NodeId,
        timer: N::Timer,
        effects: &[Effect<N>],
        view: &N::View,
    ) -> SpanIndex {
        let title = self.narrator.timer_title(timer);
        let name = format!("timer {}", class_of(&title));
        let story = self.narrator.timer_story(node, timer, effects, view).unwrap_or_else(|| {
            let its_own = Story::plain(RootOwner::Node(node), format!("step {}", self.number));
            its_own.titled(format!("timer {title} of {node}"))
        });
        let story = self.story(story);
        self.add_local_step(story, node, name)
    }

    /// The notice of a new connection begins a story, because no node has sent it.
    pub(super) fn reconnected(&mut self, node: NodeId, peer: NodeId, notice: &N::Message) -> SpanIndex {
        let story = Story::plain(RootOwner::Node(node), format!("step {}", self.number));
        let story = self.story(story.titled(format!("{node} reconnects to {peer}")));
        self.add_local_step(story, node, synod_protocol::Message::kind(notice).to_owned())
    }

    /// Adds a step that no packet caused.
    fn add_local_step(&mut self, story: usize, node: NodeId, name: String) -> SpanIndex {
        let root = self.stories.id(SpanIndex::root_of(story));
        self.add_step(story, RootOwner::Node(node), name, root, Kind::Internal)
    }

    /// Records events on the step's span and on the roots of their milestones' stories, and queues outputs until they are sent.
    pub(super) fn effects(&mut self, node: NodeId, step: SpanIndex, effects: &[Effect<N>]) {
        let mut records = 0;
        for (effect, number) in effects.iter().zip(0..) {
            match effect {
                Effect::Send(to, message) => self.message(node, step, number, *to, message),
                Effect::Reply(to, answer) => self.answer(node, step, number, *to, answer),
                Effect::Persist(_) => records += 1,
                Effect::Event(event) => self.event(node, step, event),
                Effect::SetTimer(..) | Effect::CancelTimer(_) => {}
            }
        }
        if records > 0 {
            self.stories.span_mut(step).attributes.push(Attribute::new(key::RECORDS, records));
        }
    }

    /// Records the leadership change and the tasks that an event reports.
    pub(super) fn turn(&mut self, node: NodeId, step: Option<SpanIndex>, event: &N::Event) {
        for task in self.narrator.tasks(node, event) {
            self.summary_input.task(self.now, task);
        }
        if let Some(turn) = self.narrator.turn(node, event) {
            self.summary_input.turn(self.now, node, step.map(|at| (at.story, at.span)), turn);
        }
    }

    fn event(&mut self, node: NodeId, step: SpanIndex, event: &N::Event) {
        self.turn(node, Some(step), event);
        if let Some(verdict) = self.narrator.verdict(node, event) {
            self.summary_input.verdicts.insert(self.stories.id(step), verdict);
        }
        let span_event =
            Event { at: self.now, name: event.name().into(), attributes: Attribute::fields_of(event) };
        for Milestone { story, outcome } in self.narrator.milestones(node, event) {
            match outcome {
                None => {
                    let story = self.story(story);
                    self.stories.add_root_event(story, span_event.clone());
                }
                Some(outcome) => {
                    let open = self.stories.find(&story).filter(|&story| self.stories.is_open(story));
                    if let Some(story) = open {
                        self.stories.add_root_event(story, span_event.clone());
                        self.stories.end(story, outcome);
                    }
                }
            }
        }
        self.stories.span_mut(step).events.push(span_event);
    }

    fn message(&mut self, node: NodeId, step: SpanIndex, effect: u32, to: NodeId, message: &N::Message) {
        let stories = self.narrator.message_stories(node, to, message);
        let question = self.narrator.question(message);
        if let Some(verdict) = self.narrator.answer(message) {
            self.summary_input.verdicts.insert(self.stories.id(step), verdict);
        }
        let mut attributes = Attribute::fields_of(message);
        attributes.push(self.receiver_attribute(to));
        self.output(node, step, effect, stories, message.kind(), question, attributes);
    }

    /// Queues a response in its call's story, whichever story the step belongs to.
    fn answer(
        &mut self,
        node: NodeId,
        step: SpanIndex,
        effect: u32,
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
        let call = vec![Story::call(to.client, to.number)];
        attributes.push(Attribute::new(key::TO, CLIENTS));
        self.output(node, step, effect, call, "answer", None, attributes);
    }

    /// Queues an output until it is sent. Its span will go into the first of `stories`, or else into the story of `cause`, the step that
    /// made it. It links to the other stories.
    fn output(
        &mut self,
        node: NodeId,
        cause: SpanIndex,
        effect: u32,
        stories: Vec<Story>,
        name: &str,
        question: Option<&'static str>,
        mut attributes: Vec<Attribute>,
    ) {
        let stories: Vec<usize> = stories.into_iter().map(|story| self.story(story)).collect();
        let story = stories.first().copied().unwrap_or(cause.story);
        let mut parent = cause;
        let mut links = Vec::new();
        if story != cause.story {
            parent = SpanIndex::root_of(story);
            attributes.push(Attribute::new(key::CAUSE, self.stories.title(cause.story)));
            links.push(self.stories.link(cause));
            self.add_back_link(cause, name, story);
        }
        for &other in stories.iter().skip(1).filter(|&&other| other != story && other != cause.story) {
            links.push(self.stories.link(SpanIndex::root_of(other)));
            self.add_back_link(SpanIndex::root_of(other), name, story);
        }
        let parent = self.stories.id(parent);
        let name = name.to_owned();
        let output = Output { story, parent, cause, name, attributes, links, question };
        self.outputs.entry(node).or_default().insert((self.number, effect), output);
    }

    /// Notes on a cause that it sent a message in another story. Links lead only from a message to its causes, and this leads back.
    fn add_back_link(&mut self, cause: SpanIndex, message: &str, story: usize) {
        let attributes = vec![
            Attribute::new(key::MESSAGE, message.to_owned()),
            Attribute::new(key::STORY, self.stories.title(story)),
            Attribute::new(key::TRACE, self.stories.trace(story).to_string()),
        ];
        let event = Event { at: self.now, name: "sent_elsewhere".into(), attributes };
        self.stories.span_mut(cause).events.push(event);
        self.stories.extend(cause, self.now);
    }

    /// Ends everything that a node loses when it goes down: its incarnation, its open stories, and steps whose outputs waited for the disk.
    pub(super) fn went_down(&mut self, node: NodeId, how: &'static str, attributes: Vec<Attribute>) {
        self.summary_input.turn(self.now, node, None, Turn::GoesDown { how });
        let event = Event { at: self.now, name: how.into(), attributes };
        if let Some((_, incarnation)) = self.incarnations.get_mut(&node)
            && let Some(story) = incarnation.take()
        {
            self.stories.add_root_event(story, event.clone());
            self.stories.span_mut(SpanIndex::root_of(story)).error = Some(how.to_owned());
        }
        for story in self.stories.open_at(node) {
            self.stories.add_root_event(story, event.clone());
            self.stories.fail(story, how, how.to_owned());
        }
        // A step may have several unsent outputs, and is marked only once.
        let mut waiting = BTreeSet::new();
        for ((step, _), output) in self.outputs.remove(&node).unwrap_or_default() {
            if waiting.insert(step) {
                self.stories.extend(output.cause, self.now);
                let span = self.stories.span_mut(output.cause);
                span.events.push(event.clone());
                span.error = Some(format!("{how} before its outputs were sent"));
            }
        }
    }
}
