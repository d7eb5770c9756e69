//! The run summary of a broadcast: which messages came out of their order, and what became of them.
use serde_json::{Map, Value, json};
use synod_broadcast::{BroadcastEvent, Dot, Early, Watch};
use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, Step, Time};

use super::{Broadcast, BroadcastNode};
use crate::{
    Simulated,
    summary::{Line, Summary},
};

/// Reports messages that arrived out of order, and counts the rest.
#[derive(Debug, Default)]
pub(crate) struct BroadcastSummary {
    /// The invariant monitor, which knows the causal past of each message.
    watch: Watch<u64>,
    sent: u64,
    /// How often messages were delivered by servers other than their senders.
    delivered: u64,
    waited: u64,
    /// The deliveries that came before a message in their causal past. Only causal broadcast forbids that.
    early: u64,
    passed_on: u64,
}

/// The summary reports this many events of each kind. Later ones are similar, and count as details.
const MAX_REPORTED: u64 = 6;

impl BroadcastSummary {
    fn line(nth: u64, text: String) -> Line {
        if nth <= MAX_REPORTED { Line::new(text) } else { Line::detail(text) }
    }
}

/// Formats a message's ID, which is its sender and a sequence number, as in `n2's message 7`.
fn message(name: Dot) -> String {
    format!("n{}'s message {}", name.process.0, name.counter)
}

impl Summary<BroadcastNode> for BroadcastSummary {
    /// Updates the totals, and returns the event's line in the summary, if it gets one.
    fn tell(&mut self, _: Time, node: NodeId, event: &BroadcastEvent) -> Option<Line> {
        match event {
            BroadcastEvent::Sent { .. } => self.sent += 1,
            BroadcastEvent::Delivered { .. } => self.delivered += 1,
            BroadcastEvent::PassedOn { messages, .. } => self.passed_on += messages,
            _ => {}
        }
        Line::of(node, Broadcast::describe(event))
    }

    fn watch(&mut self, step: &Step<'_, BroadcastNode>, nodes: Nodes<'_, BroadcastNode>) -> Option<Line> {
        // Violations are ignored here, because the invariants of the run find them as well.
        let _ = self.watch.observe(step, nodes);
        let Place::Node(id) = step.place else { return None };
        if let Some(Early { message: name, before }) = self.watch.early {
            self.early += 1;
            let early = message(name);
            let late = message(before);
            let text = format!("{id} delivers {early} before {late}, which causally precedes it");
            return Some(Self::line(self.early, text));
        }
        let waits = step.what.effects().iter().find_map(|effect| match effect {
            Effect::Event(BroadcastEvent::Waits { message }) => Some(*message),
            _ => None,
        })?;
        self.waited += 1;
        let missing = self.watch.missing(nodes.get(id)?, waits)?;
        let text = format!("{id} delays {} until it has delivered {}", message(waits), message(missing));
        Some(Self::line(self.waited, text))
    }

    fn summary(&self) -> Map<String, Value> {
        let messages = json!({
            "sent": self.sent,
            "delivered": self.delivered,
            "passed_on": self.passed_on,
            "waited": self.waited,
            "early": self.early,
        });
        Map::from_iter([("messages".to_owned(), messages)])
    }

    fn in_a_line(&self) -> String {
        let BroadcastSummary { sent, delivered, waited, early, passed_on, .. } = self;
        format!(
            "messages     {sent} sent, {delivered} times delivered by others, {passed_on} times relayed; \
             {waited} waited for an earlier one, {early} were delivered out of causal order"
        )
    }
}
