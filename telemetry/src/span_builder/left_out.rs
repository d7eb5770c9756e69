//! Runs of which only some ranges of steps get spans.
//!
//! Skipped steps create no spans, so a long run needs memory only for the ranges that are kept. Packets that are in flight when a range
//! begins go into one story, `under way before step N`.
//!
//! The summary traces get the changes of leader and the faults even from skipped steps.
use synod_protocol::{Effect, Node, PacketId, Place, Step, StepKind};

use super::{SpanBuilder, SpanIndex, nodes::Output, packets::Packet};
use crate::{
    attribute::{Attribute, key},
    narrator::{Narrator, RootOwner, Story, Turn},
    span::{Kind, Span},
};

impl<N: Node, R: Narrator<N>> SpanBuilder<N, R> {
    /// Skips the next step of the run. It still ends the spans of known packets and the incarnations of nodes.
    pub fn leave_out(&mut self, step: &Step<'_, N>) {
        self.number = step.number;
        self.now = step.at;
        self.narrator.watch(step);
        match self.summary_input.left_out.last_mut().filter(|_| self.was_left_out) {
            Some((_, until)) => *until = step.at,
            None => self.summary_input.left_out.push((step.at, step.at)),
        }
        self.was_left_out = true;
        if let Place::Node(node) = step.place {
            step.what.effects().iter().for_each(|effect| {
                if let Effect::Event(event) = effect {
                    self.turn(node, None, event);
                }
            });
        }
        if let StepKind::Returned { caller, answer, .. } = &step.what
            && let Some(story) = self.stories.find(&Story::call(caller.client, caller.number))
        {
            self.record_response(story, answer);
        }
        let (arrived, fate) = match &step.what {
            StepKind::Handled { packet: Some(packet), .. } | StepKind::Returned { packet, .. } => {
                (packet, "delivered")
            }
            StepKind::Dropped { packet, .. } => (packet, "dropped"),
            StepKind::Booted { .. } | StepKind::Crashed { .. } | StepKind::Ended { .. } | StepKind::Wiped => {
                return self.skip_boot_or_crash(step);
            }
            StepKind::GaveUp { caller } => return self.gave_up(*caller),
            StepKind::Fault { what } => return self.summary_input.fault(self.now, what),
            _ => return,
        };
        if let Some(packet) = self.packets.remove(arrived) {
            self.stories.extend(packet.producer, self.now);
            self.stories.span_mut(packet.producer).attributes.push(Attribute::new(key::FATE, fate));
        }
    }

    /// Counts a skipped boot, or closes the story of an incarnation that ends.
    fn skip_boot_or_crash(&mut self, step: &Step<'_, N>) {
        let Place::Node(node) = step.place else { return };
        if !matches!(step.what, StepKind::Booted { .. }) {
            self.summary_input.turn(self.now, node, None, Turn::GoesDown { how: "crashed" });
        }
        let (incarnation, story) = self.incarnations.entry(node).or_default();
        *incarnation += u32::from(matches!(step.what, StepKind::Booted { .. }));
        if let Some(story) = story.take() {
            self.stories.extend(SpanIndex::root_of(story), self.now);
        }
        self.outputs.remove(&node);
    }

    /// Returns the story of everything that began before this range, or `None` if no step was skipped.
    fn skipped_steps_root(&mut self) -> Option<SpanIndex> {
        let story = Story::plain(RootOwner::Network, format!("under way before step {}", self.resumed?));
        Some(SpanIndex::root_of(self.story(story)))
    }

    /// Returns a placeholder for an output of a skipped step.
    pub(super) fn placeholder_output(&mut self) -> Option<Output> {
        let cause = self.skipped_steps_root()?;
        Some(Output {
            story: cause.story,
            parent: self.stories.id(cause),
            cause,
            name: "output".to_owned(),
            attributes: Vec::new(),
            links: Vec::new(),
            question: None,
        })
    }

    /// Returns a placeholder for a packet that a skipped step sent.
    pub(super) fn placeholder_packet(&mut self, packet: PacketId) -> Option<Packet> {
        let skipped_steps_root = self.skipped_steps_root()?;
        let service = self.service(RootOwner::Network);
        let mut span = Span::new(
            self.stories.ids.packet(packet),
            "packet".to_owned(),
            service,
            Kind::Producer,
            self.now,
        );
        span.parent = Some(self.stories.id(skipped_steps_root));
        span.attributes.push(Attribute::new(key::PACKET, packet.0));
        Some(Packet { producer: self.stories.add(skipped_steps_root.story, span), duplicate: false })
    }
}
