//! Helps an algorithm group the steps of a run into OpenTelemetry traces, which it does by implementing
//! [`Narrator`].
//!
//! `DefaultNarrator` serves algorithms without an implementation of their own. The others can use `Attempts`
//! to give each election or ballot a trace: `begin` creates the trace, and `first_milestones`, `mark` and
//! `end` handle its first, later and last events. These three return `Milestone`s, which put the event on the
//! trace's root span, and may end the trace with an outcome.
use std::{collections::BTreeMap, fmt::Display};

use synod_protocol::{Node, NodeId, Note};
use synod_telemetry::{Milestone, Narrator, TraceKey};

/// The default narrator. It creates a trace for each call, each timer that fires, each incarnation of a node,
/// and each change of leader that the events' notes show.
pub(crate) struct DefaultNarrator<N: Node> {
    pub(crate) algorithm: &'static str,
    /// Returns the algorithm's description of an event, which also says whether the leader changes.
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
    current: BTreeMap<NodeId, (String, TraceKey)>,
    /// The attempt that each node's current one replaced, until
    /// [`first_milestones`](Attempts::first_milestones) ends its trace.
    replaced: BTreeMap<NodeId, TraceKey>,
}

impl Attempts {
    /// Begins the trace of a node's attempt at this term or ballot.
    pub fn begin(&mut self, node: NodeId, term: &dyn Display, title: String) -> TraceKey {
        let trace = TraceKey::attempt(node, title);
        if let Some((_, before)) = self.current.insert(node, (term.to_string(), trace.clone())) {
            self.replaced.insert(node, before);
        }
        trace
    }

    /// Returns the trace of the node's attempt.
    pub fn current(&self, node: NodeId) -> Option<TraceKey> {
        self.current.get(&node).map(|(_, trace)| trace.clone())
    }

    /// Returns the trace of the node's attempt, if that is for this term or ballot.
    pub fn of(&self, node: NodeId, term: &dyn Display) -> Option<TraceKey> {
        self.current
            .get(&node)
            .filter(|(current_term, _)| *current_term == term.to_string())
            .map(|(_, trace)| trace.clone())
    }

    /// Returns the milestones of the event that begins an attempt. The attempt before it has timed out.
    pub fn first_milestones(&mut self, node: NodeId) -> Vec<Milestone> {
        let before = self.replaced.remove(&node).map(|trace| Milestone::end(trace, "timed out"));
        before.into_iter().chain(self.current(node).map(Milestone::of)).collect()
    }

    /// Returns the milestones of an event that helps the node's attempt at this term or ballot, such as a
    /// vote.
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
