//! The summary of a run, and its traces in Jaeger.
use std::collections::BTreeMap;

use serde_json::{Map, Value, json};
use synod_byzantine::bracha::{BrachaEvent, BrachaMessage, Name, Timer, View};
use synod_protocol::{Effect, Input, NodeId, Step, StepKind, Time};
use synod_telemetry::{Milestone, Narrator, TraceKey};

use super::BrachaNode;
use crate::summary::{Line, Summary};

/// Counts broadcasts, and reports those for which twins announce different values.
#[derive(Debug, Default)]
pub(super) struct Totals {
    /// The node or twin that announced each name last, and its value.
    announced: BTreeMap<Name, (NodeId, u64)>,
    equivocations: u64,
    deliveries: u64,
    ignored: u64,
}

/// The summary reports this many equivocations. Later ones count as details.
const MAX_REPORTED: u64 = 6;

impl Summary<BrachaNode> for Totals {
    /// Updates the totals, and returns the event's line in the summary, if it gets one.
    fn tell(&mut self, _: Time, node: NodeId, event: &BrachaEvent<u64>) -> Option<Line> {
        match event {
            BrachaEvent::Broadcast { name, value } => {
                let earlier = self.announced.insert(*name, (node, *value));
                if let Some((twin, other)) = earlier.filter(|(twin, other)| *twin != node && other != value) {
                    self.equivocations += 1;
                    let text = format!(
                        "{node} announces {name} = {value}, and its twin {twin} has announced {other}"
                    );
                    return Some(if self.equivocations <= MAX_REPORTED {
                        Line::new(text)
                    } else {
                        Line::detail(text)
                    });
                }
            }
            BrachaEvent::Delivered { .. } => self.deliveries += 1,
            BrachaEvent::Ignored { .. } => self.ignored += 1,
            BrachaEvent::Echoed { .. } | BrachaEvent::Ready { .. } => {}
        }
        Line::of(node, event.describe())
    }

    fn summary(&self) -> Map<String, Value> {
        let Totals { announced, equivocations, deliveries, ignored } = self;
        let totals = json!({
            "begun": announced.len(), "equivocations": equivocations, "deliveries": deliveries, "ignored": ignored,
        });
        Map::from_iter([("broadcasts".to_owned(), totals)])
    }

    fn in_a_line(&self) -> String {
        let Totals { announced, equivocations, deliveries, ignored } = self;
        let begun = announced.len();
        format!(
            "broadcasts   {begun} begun, {equivocations} with two values; {deliveries} deliveries; {ignored} messages ignored"
        )
    }
}

/// Puts all messages of a broadcast into the trace of the call that began it.
#[derive(Debug, Default)]
pub(super) struct Calls(BTreeMap<Name, TraceKey>);

/// A real node runs for long, so only this many calls are remembered.
const MAX_CALLS: usize = 1 << 16;

impl Narrator<BrachaNode> for Calls {
    crate::narrates!(super::Bracha);

    fn watch(&mut self, step: &Step<'_, BrachaNode>) {
        let StepKind::Handled { input, effects, .. } = &step.what else { return };
        if let (Input::Request(caller, _), Some(Effect::Event(BrachaEvent::Broadcast { name, .. }))) =
            (&**input, effects.first())
        {
            if self.0.len() == MAX_CALLS {
                self.0.pop_first();
            }
            self.0.insert(*name, TraceKey::call(caller.client, caller.number));
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        _: Timer,
        _: &[Effect<BrachaNode>],
        _: &View,
    ) -> Option<TraceKey> {
        Some(TraceKey::background(node, format!("resend to {node}")))
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &BrachaMessage<u64>) -> Vec<TraceKey> {
        let (BrachaMessage::Echo { name, .. } | BrachaMessage::Ready { name, .. }) = message else {
            return Vec::new();
        };
        self.0.get(name).cloned().into_iter().collect()
    }

    fn milestones(&mut self, _: NodeId, event: &BrachaEvent<u64>) -> Vec<Milestone> {
        let BrachaEvent::Delivered { name, .. } = event else { return Vec::new() };
        self.0.get(name).cloned().map(Milestone::of).into_iter().collect()
    }

    fn request_title(&self, _: &u64) -> String {
        "broadcast".into()
    }
}
