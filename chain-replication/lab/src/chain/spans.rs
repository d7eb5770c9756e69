//! Assigns the steps and messages of a chain to Jaeger traces. There is a trace for each call of a client,
//! for each server that joins, and for the heartbeats of each server.
use std::collections::BTreeMap;

use synod_chain_replication::{Body, ChainEvent, ChainMessage, Timer, View};
use synod_kv::{Command, Store};
use synod_protocol::{Effect, NodeId, Step, Time};
use synod_telemetry::{Milestone, Narrator, NodeSummary, Summary, Task, TraceKey, first_word, span::Link};

use super::{ChainNode, failovers::Failovers};

/// Remembers which servers are joining.
#[derive(Debug, Default)]
pub struct ChainNarrator {
    /// The server that is joining and its trace, by the master that admitted it.
    joining: BTreeMap<NodeId, (NodeId, TraceKey)>,
    failovers: Failovers,
}

impl ChainNarrator {
    /// Ends the trace of the server that is joining, if there is one.
    fn end(&mut self, master: NodeId, outcome: &'static str) -> Vec<Milestone> {
        match self.joining.remove(&master) {
            Some((_, trace_key)) => vec![Milestone::end(trace_key, outcome)],
            None => Vec::new(),
        }
    }

    /// Returns the trace of a check by the failure detector: that of the join which the check begins or
    /// continues, or else one in the background.
    fn detection_trace(&mut self, master: NodeId, effects: &[Effect<ChainNode>], view: &View) -> TraceKey {
        let admitted = effects.iter().find_map(|effect| match effect {
            Effect::Event(ChainEvent::Admitted { epoch, server }) => Some((*epoch, *server)),
            _ => None,
        });
        if let Some((epoch, server)) = admitted {
            let trace_key = TraceKey::attempt(master, format!("join epoch={epoch} {server}"));
            self.joining.insert(master, (server, trace_key.clone()));
            return trace_key;
        }

        // If other servers are excluded while one joins, the join goes on in the next epoch.
        let join_continues = effects
            .iter()
            .any(|effect| matches!(effect, Effect::Event(ChainEvent::Excluded { joining: Some(_), .. })));
        if join_continues && let Some((_, trace_key)) = self.joining.get(&master) {
            return trace_key.clone();
        }

        TraceKey::background(master, format!("detection epoch={} {master}", view.epoch))
    }
}

impl Narrator<ChainNode> for ChainNarrator {
    crate::narrates!(super::Chain);

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        effects: &[Effect<ChainNode>],
        view: &View,
    ) -> Option<TraceKey> {
        match timer {
            Timer::Heartbeat => Some(TraceKey::heartbeats(node, "epoch", &view.epoch)),
            Timer::Resend => Some(TraceKey::background(node, format!("resends epoch={} {node}", view.epoch))),
            Timer::Detect => Some(self.detection_trace(node, effects, view)),
        }
    }

    /// An update belongs to the trace of the call that it came from.
    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &ChainMessage<Store>) -> Vec<TraceKey> {
        match &message.body {
            Body::Update { entries, .. } => {
                entries.iter().map(|entry| TraceKey::call(entry.caller.client, entry.caller.number)).collect()
            }
            Body::Call { caller, .. } => vec![TraceKey::call(caller.client, caller.number)],
            _ => Vec::new(),
        }
    }

    fn milestones(&mut self, node: NodeId, event: &ChainEvent) -> Vec<Milestone> {
        match event {
            ChainEvent::Admitted { .. }
            | ChainEvent::SentState { .. }
            | ChainEvent::Restored { .. }
            | ChainEvent::HandedOver { .. }
            | ChainEvent::Excluded { joining: Some(_), .. } => {
                self.joining.values().map(|(_, trace_key)| Milestone::of(trace_key.clone())).collect()
            }
            ChainEvent::Promoted { .. } => self.end(node, "joined"),
            ChainEvent::Excluded { .. } => self.end(node, "begins anew"),
            _ => Vec::new(),
        }
    }

    /// Names the messages whose response a client may have to wait for.
    fn request_span_name(&self, message: &ChainMessage<Store>) -> Option<&'static str> {
        match &message.body {
            Body::Update { entries, .. } if !entries.is_empty() => Some("update"),
            Body::Call { .. } => Some("call passed on"),
            Body::VersionQuery { .. } => Some("last version"),
            Body::Confirm { .. } => Some("latest epoch"),
            Body::State { .. } => Some("state"),
            _ => None,
        }
    }

    /// A join gets its own span, which shows the server that sent the state and how long that took.
    fn tasks(&mut self, master: NodeId, event: &ChainEvent) -> Vec<Task> {
        let Some((server, trace_key)) = self.joining.get(&master) else { return Vec::new() };
        let title = format!("{server} joins");
        let ends = |how, is_failure| vec![Task::Ends { title: title.clone(), how, is_failure }];
        match event {
            ChainEvent::Admitted { .. } => {
                vec![Task::Begins { title, node: *server, part_of: trace_key.clone() }]
            }
            ChainEvent::Promoted { .. } => ends("it has everything", false),
            ChainEvent::Excluded { joining: None, .. } => ends("it was not heard, or took too long", true),
            _ => Vec::new(),
        }
    }

    fn watch_run(&mut self, step: &Step<'_, ChainNode>, _: bool) {
        self.failovers.record(step);
    }

    fn summaries(&mut self, _: Time) -> Vec<Summary> {
        self.failovers.traces()
    }

    fn summarize_step(&mut self, step: &Step<'_, ChainNode>, _: Option<Link>) -> Vec<NodeSummary> {
        self.failovers.record_own(step)
    }

    fn request_name(&self, request: &Command) -> String {
        first_word(request)
    }

    fn request_title(&self, request: &Command) -> String {
        request.to_string()
    }
}
