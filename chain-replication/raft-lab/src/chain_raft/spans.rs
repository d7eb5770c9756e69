//! Assigns steps and messages to Jaeger traces. There is a trace for each call of a client and each failover,
//! as for any chain, and one for each timer of each node in a term or epoch.
use synod_chain_replication::{ChainEvent, ChainMessage};
use synod_kv::Store;
use synod_protocol::{Effect, NodeId, Note, Step, Time};
use synod_telemetry::{Milestone, Narrator, NodeSummary, Summary, TraceKey, first_word, span::Link};

use super::node::{ChainRaftNode, Event, Message, Timer, View};
use crate::chain::{ChainNarrator, ChainNode, Failovers, InChain};

/// Delegates the chain's messages and events to the chain's narrator. Those of the masters stay in the trace
/// of the timer that caused them.
#[derive(Debug, Default)]
pub(crate) struct ChainRaftNarrator {
    chain: ChainNarrator,
    failovers: Failovers,
}

impl InChain for ChainRaftNode {
    fn chain_message(message: &Message) -> Option<&ChainMessage<Store>> {
        if let Message::Chain(message) = message { Some(message) } else { None }
    }

    fn chain_event(event: &Event) -> Option<&ChainEvent> {
        if let Event::Chain(event) = event { Some(event) } else { None }
    }
}

impl Narrator<ChainRaftNode> for ChainRaftNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("chain-raft-{node}")
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<ChainRaftNode>],
        view: &View,
    ) -> Option<TraceKey> {
        let period = match view {
            View::Master(view, _) => format!("term={}", view.current_term),
            View::Link(view) => format!("epoch={}", view.epoch),
        };
        let what = match timer {
            Timer::Raft(timer) => format!("{timer:?}"),
            Timer::Chain(timer) => format!("{timer:?}"),
        };
        Some(TraceKey::background(node, format!("{} {period} {node}", what.to_lowercase())))
    }

    fn message_traces(&mut self, from: NodeId, to: NodeId, message: &Message) -> Vec<TraceKey> {
        match message {
            Message::Chain(message) => {
                Narrator::<ChainNode>::message_traces(&mut self.chain, from, to, message)
            }
            Message::Raft(_) => Vec::new(),
        }
    }

    fn milestones(&mut self, node: NodeId, event: &Event) -> Vec<Milestone> {
        match event {
            Event::Chain(event) => Narrator::<ChainNode>::milestones(&mut self.chain, node, event),
            Event::Raft(_) => Vec::new(),
        }
    }

    fn request_span_name(&self, message: &Message) -> Option<&'static str> {
        match message {
            Message::Chain(message) => Narrator::<ChainNode>::request_span_name(&self.chain, message),
            Message::Raft(_) => None,
        }
    }

    fn describe(&self, event: &Event) -> Note {
        match event {
            Event::Chain(event) => event.describe(),
            Event::Raft(_) => Note::silent(),
        }
    }

    fn watch_run(&mut self, step: &Step<'_, ChainRaftNode>, _: bool) {
        self.failovers.record(step);
    }

    fn summaries(&mut self, _: Time) -> Vec<Summary> {
        self.failovers.traces()
    }

    fn summarize_step(&mut self, step: &Step<'_, ChainRaftNode>, _: Option<Link>) -> Vec<NodeSummary> {
        self.failovers.record_own(step)
    }

    fn request_name(&self, request: &synod_kv::Command) -> String {
        first_word(request)
    }

    fn request_title(&self, request: &synod_kv::Command) -> String {
        request.to_string()
    }
}
