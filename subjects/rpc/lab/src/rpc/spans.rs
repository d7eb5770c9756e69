//! Each client's call is one trace, in which each attempt of each layer is a span below the call.
use std::collections::BTreeMap;

use synod_protocol::{Effect, NodeId, Place, Step, StepKind};
use synod_rpc::{AttemptId, CallId, Failure, Message, Outcome, Rpc, RpcEvent, Timer, View, Work};
use synod_telemetry::{Narrator, Task, TraceKey};

/// Remembers the titles of the attempts that are in progress.
#[derive(Debug, Default)]
pub(super) struct Attempts(BTreeMap<(NodeId, AttemptId), String>);

fn trace_key(call: CallId) -> TraceKey {
    TraceKey::call(call.client, call.number)
}

impl Narrator<Rpc> for Attempts {
    crate::narrates!(super::RemoteCalls);

    fn watch(&mut self, step: &Step<'_, Rpc>) {
        if let (StepKind::Booted { .. }, Place::Node(booted)) = (&step.what, step.place) {
            self.0.retain(|(node, _), _| *node != booted);
        }
    }

    fn timer_trace(&mut self, node: NodeId, _: Timer, effects: &[Effect<Rpc>], _: &View) -> Option<TraceKey> {
        let call = effects.iter().find_map(|effect| match effect {
            Effect::Event(event) => event.call(),
            _ => None,
        });
        Some(call.map_or_else(|| TraceKey::background(node, format!("policies of {node}")), trace_key))
    }

    /// A step for one call may send for another one, as when a worker takes the next job.
    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &Message) -> Vec<TraceKey> {
        let (Message::Try { call, .. } | Message::Answer { call, .. }) = message;
        vec![trace_key(*call)]
    }

    /// An attempt already has a span as a task, which also covers its timeout.
    fn request_span_name(&self, _: &Message) -> Option<&'static str> {
        None
    }

    fn tasks(&mut self, node: NodeId, event: &RpcEvent) -> Vec<Task> {
        match *event {
            RpcEvent::Attempted { call, attempt, to } => {
                let title =
                    format!("attempt {} at {call}, {node} to {to}, serial {}", attempt.nth, attempt.serial);
                self.0.insert((node, attempt), title.clone());
                vec![Task::Begins { title, node, part_of: trace_key(call) }]
            }
            RpcEvent::Settled { attempt, failure, .. } => {
                let how = failure.map_or("done", Failure::as_str);
                let is_failure = failure.is_some();
                self.0
                    .remove(&(node, attempt))
                    .map(|title| Task::Ends { title, how, is_failure })
                    .into_iter()
                    .collect()
            }
            RpcEvent::Ended { serial, .. } => {
                let nth = |nth| (node, AttemptId { serial, nth });
                let abandoned = self.0.extract_if(nth(0)..=nth(u32::MAX), |_, _| true);
                abandoned
                    .map(|(_, title)| Task::Ends { title, how: "abandoned", is_failure: false })
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    fn outcome(&self, outcome: &Outcome) -> &'static str {
        outcome.map_or_else(Failure::as_str, |_| "done")
    }

    fn request_title(&self, _: &Work) -> String {
        "work".into()
    }
}
