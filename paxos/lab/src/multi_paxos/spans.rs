//! Which trace in Jaeger the steps and messages of Multi-Paxos belong to. There is a trace for phase 1 of each ballot, for each
//! call of a client, and for the heartbeats of each leader.
use std::collections::BTreeMap;

use synod_kv::{Command, Store};
use synod_paxos::{
    Ballot,
    multi::{self, MultiPaxosEvent, MultiPaxosMessage, Timer, View},
};
use synod_protocol::{Effect, NodeId, Step, What};
use synod_telemetry::{Milestone, Narrator, Story, Turn, Verdict, first_word};

use super::{MultiPaxosNode, Request};

/// Remembers the ballots that are in phase 1.
#[derive(Debug, Default)]
pub struct MultiPaxosNarrator {
    /// The ballot that each server has begun and does not yet lead.
    current: BTreeMap<NodeId, (Ballot, Story)>,
    /// The ballot that each server's current one took the place of, until its trace is ended.
    replaced: BTreeMap<NodeId, Story>,
}

impl MultiPaxosNarrator {
    fn begin(&mut self, node: NodeId, ballot: Ballot) -> Story {
        let story = Story::attempt(node, format!("phase 1 ballot={ballot}"));
        if let Some((_, before)) = self.current.insert(node, (ballot, story.clone())) {
            self.replaced.insert(node, before);
        }
        story
    }
}

impl Narrator<MultiPaxosNode> for MultiPaxosNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("multipaxos-{node}")
    }

    fn watch(&mut self, step: &Step<'_, MultiPaxosNode>) {
        if let (synod_protocol::Place::Node(node), What::Crashed { .. }) = (step.place, &step.what) {
            self.current.remove(&node);
        }
    }

    fn timer_story(
        &mut self,
        node: NodeId,
        timer: Timer,
        effects: &[Effect<MultiPaxosNode>],
        view: &View,
    ) -> Option<Story> {
        match timer {
            Timer::Election => effects.iter().find_map(|effect| match effect {
                Effect::Event(MultiPaxosEvent::Prepared { ballot, .. }) => Some(self.begin(node, *ballot)),
                _ => None,
            }),
            Timer::Heartbeat => {
                Some(Story::background(node, format!("heartbeats ballot={} {node}", view.promised)))
            }
            Timer::LeaderContact | Timer::CheckQuorum | Timer::Execute => None,
        }
    }

    /// A value belongs to the trace of the call that it came from.
    fn message_stories(&mut self, _: NodeId, _: NodeId, message: &MultiPaxosMessage<Store>) -> Vec<Story> {
        let MultiPaxosMessage::Accept(accept) = message else { return Vec::new() };
        let call = |value: &multi::Value<Command>| match value {
            multi::Value::Command { client, number, .. } => Some(Story::call(*client, *number)),
            multi::Value::NoOp => None,
        };
        accept.values.iter().filter_map(call).collect()
    }

    fn milestones(&mut self, node: NodeId, event: &MultiPaxosEvent) -> Vec<Milestone> {
        let mut end = |node, outcome: &'static str| {
            let ended = self.current.remove(&node).map(|(_, story)| Milestone::end(story, outcome));
            ended.into_iter().collect()
        };
        match event {
            MultiPaxosEvent::Prepared { .. } => {
                let before = self.replaced.remove(&node).map(|story| Milestone::end(story, "timed out"));
                let now = self.current.get(&node).map(|(_, story)| Milestone::of(story.clone()));
                before.into_iter().chain(now).collect()
            }
            MultiPaxosEvent::Promised { ballot, .. } => {
                let current = self.current.get(&ballot.proposer).filter(|(current, _)| current == ballot);
                current.map(|(_, story)| Milestone::of(story.clone())).into_iter().collect()
            }
            MultiPaxosEvent::BecameLeader { .. } => end(node, "won"),
            MultiPaxosEvent::SteppedDown { .. } => end(node, "lost"),
            _ => Vec::new(),
        }
    }

    fn question(&self, message: &MultiPaxosMessage<Store>) -> Option<&'static str> {
        match message {
            MultiPaxosMessage::Prepare { .. } => Some("promise"),
            MultiPaxosMessage::Accept(accept) if !accept.values.is_empty() => Some("accept"),
            _ => None,
        }
    }

    fn verdict(&mut self, _: NodeId, event: &MultiPaxosEvent) -> Option<Verdict> {
        match event {
            MultiPaxosEvent::Promised { .. } | MultiPaxosEvent::Accepted { .. } => Some(Verdict::yes()),
            MultiPaxosEvent::Refused { why, .. } => {
                Some(why.0.map_or_else(|| Verdict::says("no"), Verdict::no))
            }
            _ => None,
        }
    }

    fn turn(&mut self, node: NodeId, event: &MultiPaxosEvent) -> Option<Turn> {
        match event {
            MultiPaxosEvent::Prepared { ballot, .. } => {
                Some(Turn::Asks { question: "promise", election: Some(format!("ballot {ballot}")) })
            }
            MultiPaxosEvent::BecameLeader { ballot, .. } => Some(Turn::Leads {
                term: format!("ballot {ballot}"),
                reign: Some(Story::background(node, format!("heartbeats ballot={ballot} {node}"))),
            }),
            MultiPaxosEvent::LostLeader { leader } => Some(Turn::Misses { leader: *leader }),
            MultiPaxosEvent::LostQuorum { .. } => Some(Turn::Resigns { why: "hears no majority" }),
            MultiPaxosEvent::Stalled { .. } => Some(Turn::Resigns { why: "waits too long for disks" }),
            MultiPaxosEvent::SteppedDown { .. } => Some(Turn::Resigns { why: "hears of a later ballot" }),
            _ => None,
        }
    }

    fn leader(&self, view: &View) -> Option<NodeId> {
        view.leader
    }

    fn request_name(&self, request: &Request) -> String {
        first_word(request)
    }

    fn request_title(&self, request: &Request) -> String {
        request.to_string()
    }
}
