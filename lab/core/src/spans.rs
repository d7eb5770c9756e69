//! Parts for a [`Narrator`], which groups the steps of a run into traces.
//!
//! The traces are OpenTelemetry's. A `Trace` identifies one, such as that of an election. A `Milestone` marks an event in a trace,
//! and may end it with an outcome. A `Note` is an algorithm's description of an event.
use std::{collections::BTreeMap, fmt::Display};

use synod_protocol::{Node, NodeId, Note};
use synod_telemetry::{Milestone, Narrator, Story as Trace};

/// The default narrator. It creates a trace for each call, each timer that fires, each incarnation of a node, and each change of leader
/// that the events' notes show.
pub(crate) struct DefaultNarrator<N: Node> {
    pub(crate) algorithm: &'static str,
    pub(crate) describe: fn(&N::Event) -> Note,
}

impl<N: Node> Narrator<N> for DefaultNarrator<N> {
    fn service(&self, node: NodeId) -> String {
        format!("{}-{node}", self.algorithm)
    }

    fn describe(&self, event: &N::Event) -> Note {
        (self.describe)(event)
    }
}

/// Tracks the trace of each node's current election or ballot.
#[derive(Debug, Default)]
pub struct Attempts {
    /// The term or ballot of each node's attempt, and its trace.
    current: BTreeMap<NodeId, (String, Trace)>,
    /// The attempt that each node's current one replaced, until [`began`](Attempts::began) ends its trace.
    replaced: BTreeMap<NodeId, Trace>,
}

impl Attempts {
    /// Begins the trace of a node's attempt at this term or ballot.
    pub fn begin(&mut self, node: NodeId, term: &dyn Display, title: String) -> Trace {
        let trace = Trace::attempt(node, title);
        if let Some((_, before)) = self.current.insert(node, (term.to_string(), trace.clone())) {
            self.replaced.insert(node, before);
        }
        trace
    }

    /// Returns the trace of the node's attempt.
    pub fn current(&self, node: NodeId) -> Option<Trace> {
        self.current.get(&node).map(|(_, trace)| trace.clone())
    }

    /// Returns the trace of the node's attempt, if that is for this term or ballot.
    pub fn of(&self, node: NodeId, term: &dyn Display) -> Option<Trace> {
        self.current.get(&node).filter(|(its, _)| *its == term.to_string()).map(|(_, trace)| trace.clone())
    }

    /// Returns the milestones of the event that begins an attempt. The attempt before it has timed out.
    pub fn began(&mut self, node: NodeId) -> Vec<Milestone> {
        let before = self.replaced.remove(&node).map(|trace| Milestone::end(trace, "timed out"));
        before.into_iter().chain(self.current(node).map(Milestone::of)).collect()
    }

    /// Returns the milestones of an event that helps the node's attempt at this term or ballot, such as a vote.
    pub fn mark(&self, node: NodeId, term: &dyn Display) -> Vec<Milestone> {
        self.of(node, term).into_iter().map(Milestone::of).collect()
    }

    /// Returns the milestones of an event that ends the node's attempt with this outcome.
    pub fn end(&mut self, node: NodeId, outcome: &'static str) -> Vec<Milestone> {
        self.current.remove(&node).into_iter().map(|(_, trace)| Milestone::end(trace, outcome)).collect()
    }

    /// Forgets the attempt of a node that crashed. The crash ends its trace.
    pub fn forget(&mut self, node: NodeId) {
        self.current.remove(&node);
    }
}
