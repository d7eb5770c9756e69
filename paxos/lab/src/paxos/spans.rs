//! Which trace in Jaeger the steps and messages of Paxos belong to. There is a trace for each call of a client, and for each
//! ballot that begins because an earlier one came to nothing.
use std::collections::BTreeMap;

use synod_paxos::{
    Ballot,
    single::{PaxosEvent, PaxosMessage, Timer, View},
};
use synod_protocol::{Effect, NodeId, Place, Step, What};
use synod_telemetry::{Milestone, Narrator, Story, Turn, Verdict};

use super::{PaxosNode, Proposal};

/// Remembers the ballots that are under way.
#[derive(Debug, Default)]
pub struct PaxosNarrator {
    /// The latest ballot that each proposer began, until it learns which value is chosen.
    current: BTreeMap<NodeId, (Ballot, Story)>,
    /// The ballot that each proposer's current one took the place of, until its trace is ended.
    replaced: BTreeMap<NodeId, Story>,
}

impl Narrator<PaxosNode> for PaxosNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("paxos-{node}")
    }

    fn watch(&mut self, step: &Step<'_, PaxosNode>) {
        if let (Place::Node(node), What::Crashed { .. }) = (step.place, &step.what) {
            self.current.remove(&node);
        }
    }

    fn timer_story(
        &mut self,
        node: NodeId,
        Timer::Retry: Timer,
        effects: &[Effect<PaxosNode>],
        _: &View,
    ) -> Option<Story> {
        let ballot = effects.iter().find_map(|effect| match effect {
            Effect::Event(PaxosEvent::Prepared { ballot }) => Some(*ballot),
            _ => None,
        })?;
        let story = Story::attempt(node, format!("ballot {ballot}"));
        if let Some((_, before)) = self.current.insert(node, (ballot, story.clone())) {
            self.replaced.insert(node, before);
        }
        Some(story)
    }

    /// Every message goes on with the trace of what caused it.
    fn message_stories(&mut self, _: NodeId, _: NodeId, _: &PaxosMessage<Proposal>) -> Vec<Story> {
        Vec::new()
    }

    fn milestones(&mut self, node: NodeId, event: &PaxosEvent) -> Vec<Milestone> {
        match event {
            PaxosEvent::Prepared { .. } => {
                let before = self.replaced.remove(&node).map(|story| Milestone::end(story, "timed out"));
                let now = self.current.get(&node).map(|(_, story)| Milestone::of(story.clone()));
                before.into_iter().chain(now).collect()
            }
            PaxosEvent::Promised { ballot, .. } | PaxosEvent::Accepted { ballot } => {
                let current = self.current.get(&ballot.proposer).filter(|(current, _)| current == ballot);
                current.map(|(_, story)| Milestone::of(story.clone())).into_iter().collect()
            }
            PaxosEvent::Learned { .. } => {
                let ended = self.current.remove(&node).map(|(_, story)| Milestone::end(story, "learned"));
                ended.into_iter().collect()
            }
            _ => Vec::new(),
        }
    }

    fn question(&self, message: &PaxosMessage<Proposal>) -> Option<&'static str> {
        match message {
            PaxosMessage::Prepare { .. } => Some("promise"),
            PaxosMessage::Accept { .. } => Some("accept"),
            _ => None,
        }
    }

    fn verdict(&mut self, _: NodeId, event: &PaxosEvent) -> Option<Verdict> {
        match event {
            PaxosEvent::Promised { .. } | PaxosEvent::Accepted { .. } => Some(Verdict::yes()),
            PaxosEvent::Refused { ballot, promised } => Some(Verdict::no(match promised > ballot {
                true => "promised a later ballot",
                false => "has answered it before",
            })),
            _ => None,
        }
    }

    /// Who has a majority of promises leads its ballot, until somebody overrules it.
    fn turn(&mut self, _: NodeId, event: &PaxosEvent) -> Option<Turn> {
        match event {
            PaxosEvent::Prepared { ballot } => {
                Some(Turn::Asks { question: "promise", election: Some(format!("ballot {ballot}")) })
            }
            PaxosEvent::Proposed { ballot, .. } => {
                Some(Turn::Leads { term: format!("ballot {ballot}"), reign: None })
            }
            PaxosEvent::WasRefused { .. } => Some(Turn::Resigns { why: "hears of a later ballot" }),
            _ => None,
        }
    }

    fn request_title(&self, proposal: &Proposal) -> String {
        format!("propose {proposal}")
    }
}
