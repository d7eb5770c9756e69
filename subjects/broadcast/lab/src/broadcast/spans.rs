//! Assigns the steps and messages of a broadcast to Jaeger traces. There is a trace for each call, in which
//! its message reaches one server after the other, by any path. Each server has another trace, in which it
//! tells the others which messages it has.
use std::collections::BTreeMap;

use synod_broadcast::{BroadcastEvent, BroadcastMessage, Dot, Timer, View};
use synod_protocol::{Effect, Input, NodeId, Step, StepKind};
use synod_telemetry::{Milestone, Narrator, TraceKey};

use super::BroadcastNode;

/// Remembers which call sent which message.
#[derive(Debug, Default)]
pub(crate) struct BroadcastNarrator {
    calls: BTreeMap<Dot, TraceKey>,
}

impl Narrator<BroadcastNode> for BroadcastNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("broadcast-{node}")
    }

    fn watch(&mut self, step: &Step<'_, BroadcastNode>) {
        let StepKind::Handled { input, effects, .. } = &step.what else { return };
        let Input::Request(caller, _) = &**input else { return };
        for effect in &**effects {
            if let Effect::Event(BroadcastEvent::Sent { message }) = effect {
                self.calls.insert(*message, TraceKey::call(caller.client, caller.number));
            }
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        Timer::Exchange: Timer,
        _: &[Effect<BroadcastNode>],
        _: &View,
    ) -> Option<TraceKey> {
        Some(TraceKey::background(node, format!("exchange by {node}")))
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &BroadcastMessage<u64>) -> Vec<TraceKey> {
        let BroadcastMessage::Messages(messages) = message else { return Vec::new() };
        messages.iter().filter_map(|message| self.calls.get(&message.dot()).cloned()).collect()
    }

    fn milestones(&mut self, _: NodeId, event: &BroadcastEvent) -> Vec<Milestone> {
        let (BroadcastEvent::Sent { message } | BroadcastEvent::Delivered { message }) = event else {
            return Vec::new();
        };
        self.calls.get(message).cloned().map(Milestone::of).into_iter().collect()
    }

    fn request_title(&self, _: &u64) -> String {
        "tell all".into()
    }
}
