//! The traces in Jaeger. Each restart is one trace, with the stops and starts that it causes anywhere below
//! its supervisor. A supervisor that gives up has such a trace too.
//!
//! A child inherits the trace of the last signal from its supervisor.
use synod_concurrency::{Packet, Process, ProcessEvent, Request, Signal, Timer, View};
use synod_protocol::{Effect, NodeId};
use synod_telemetry::{Milestone, Narrator, Task, TraceKey};

use super::workload;

#[derive(Debug, Default)]
pub(super) struct Restarts {
    /// The traces of each node, indexed by its number.
    nodes: Vec<NodeTraces>,
    /// The restarts and escalations so far, which number the titles.
    count: u64,
    /// The direction of the last message. An exit signal asks for something only if it goes to a child.
    is_to_child: bool,
}

#[derive(Clone, Debug, Default)]
struct NodeTraces {
    /// The title of the restart that this supervisor makes.
    own: Option<String>,
    /// The last restart of an ancestor that has reached this place.
    inherited: Option<TraceKey>,
}

impl Restarts {
    fn of(&mut self, node: NodeId) -> &mut NodeTraces {
        self.nodes.resize(self.nodes.len().max(node.0 as usize + 1), NodeTraces::default());
        &mut self.nodes[node.0 as usize]
    }

    /// Returns the trace that a node works for: its own restart, or else the one that it inherited.
    fn current(&mut self, node: NodeId) -> Option<TraceKey> {
        let NodeTraces { own, inherited } = self.of(node);
        own.as_ref().map(|title| TraceKey::attempt(node, title)).or_else(|| inherited.clone())
    }

    /// Returns the beginning or the end of a restart that an event stands for.
    fn task(&mut self, node: NodeId, event: &ProcessEvent) -> Option<Task> {
        let nth = self.count + 1;
        let begins =
            |title: String| Some(Task::Begins { part_of: TraceKey::attempt(node, &title), title, node });
        let how = match event {
            ProcessEvent::Restarts { child, .. } => {
                return begins(format!("restart {nth} of {child} by {node}"));
            }
            ProcessEvent::GivesUp { .. } => return begins(format!("escalation {nth} by {node}")),
            ProcessEvent::ChildStarted { is_last: true, .. } => "done",
            ProcessEvent::StartFailed { .. } => "a start failed",
            ProcessEvent::Exited { .. } => "gave up",
            ProcessEvent::Killed | ProcessEvent::Crashed { .. } => "killed",
            _ => return None,
        };
        Some(Task::Ends { title: self.of(node).own.clone()?, how, is_failure: how != "done" })
    }
}

impl Narrator<Process> for Restarts {
    crate::narrates!(super::Supervisor);

    fn tasks(&mut self, node: NodeId, event: &ProcessEvent) -> Vec<Task> {
        self.task(node, event).into_iter().collect()
    }

    fn milestones(&mut self, node: NodeId, event: &ProcessEvent) -> Vec<Milestone> {
        // The exit signals of a crash belong to the client's call.
        if matches!(event, ProcessEvent::Crashed { .. }) {
            self.of(node).inherited = None;
        }
        match self.task(node, event) {
            Some(Task::Begins { title, part_of, .. }) => {
                self.count += 1;
                *self.of(node) = NodeTraces { own: Some(title), inherited: None };
                vec![Milestone::of(part_of)]
            }
            Some(Task::Ends { title, how, .. }) => {
                self.of(node).own = None;
                vec![Milestone::end(TraceKey::attempt(node, title), how)]
            }
            None => Vec::new(),
        }
    }

    fn message_traces(&mut self, from: NodeId, to: NodeId, _: &Packet) -> Vec<TraceKey> {
        let trace_key = self.current(from);
        // A child has a higher number than its supervisor.
        self.is_to_child = to > from;
        if self.is_to_child {
            self.of(to).inherited.clone_from(&trace_key);
        }
        trace_key.into_iter().collect()
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<Process>],
        _: &View,
    ) -> Option<TraceKey> {
        match timer {
            Timer::Expire(_) => Some(TraceKey::background(node, format!("periods of {node}"))),
            Timer::Cleanup | Timer::Limit => self.current(node),
        }
    }

    /// Names the request that a packet makes, or returns `None` if it expects no reply.
    fn request_span_name(&self, packet: &Packet) -> Option<&'static str> {
        match packet.signal {
            Signal::Start => Some("start"),
            Signal::Exit(..) => self.is_to_child.then_some("stop"),
            Signal::Kill => Some("kill"),
            Signal::Started(_) | Signal::AlreadyStarted => None,
        }
    }

    fn request_title(&self, request: &Request) -> String {
        workload::written(request)
    }
}
