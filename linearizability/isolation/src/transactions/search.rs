//! Finds the shortest cycle of a class through one transaction: breadth first, with junctions at no cost.
//!
//! A search *state* is `node * PHASES + phase`.
use std::collections::VecDeque;

use super::graph::{Graph, Kinds};
use crate::hash::FastSet;

/// A class of cycles, by the kinds of edges in them. Sessions and real time may be used wherever a `ww` may.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Class {
    /// Only `ww`.
    G0,
    /// `ww` and `wr` edges, starting with a `wr`.
    G1c,
    /// Exactly one `rw` edge, which comes first.
    GSingle,
    /// Two or more `rw` edges, of which one comes first and no two are adjacent.
    GNonadjacent,
    /// The first and the last edge are `rw`, so the cycle has two adjacent ones.
    G2,
    /// Any cycle.
    Any,
}

/// The state of a walk, as far as its class depends on it.
type Phase = u32;

/// The flags of a [`Class::GNonadjacent`] walk: whether there was a second `rw`, and whether the last edge
/// was one.
const SECOND: Phase = 2;
const AFTER_RW: Phase = 1;
const PHASES: u32 = 4;

impl Class {
    /// Returns the initial phase, if a cycle of this class may begin with this kind of edge.
    pub(super) fn begins(self, kind: Kinds) -> Option<Phase> {
        let wanted = match self {
            Class::G0 => Kinds::WW,
            Class::G1c => Kinds::WR,
            Class::GSingle | Class::GNonadjacent | Class::G2 => Kinds::RW,
            Class::Any => kind,
        };
        let phase = if self == Class::GNonadjacent { AFTER_RW } else { 0 };
        (kind == wanted).then_some(phase)
    }

    fn next_phase(self, phase: Phase, kind: Kinds) -> Option<Phase> {
        let is_rw = kind == Kinds::RW;
        match self {
            Class::G0 => (!is_rw && kind != Kinds::WR).then_some(0),
            Class::G1c | Class::GSingle => (!is_rw).then_some(0),
            Class::G2 | Class::Any => Some(0),
            Class::GNonadjacent if is_rw => (phase & AFTER_RW == 0).then_some(SECOND | AFTER_RW),
            Class::GNonadjacent => Some(phase & SECOND),
        }
    }

    /// Returns whether the cycle is one of its class, if the last edge is of this kind and left in this
    /// phase.
    fn ends(self, phase: Phase, kind: Kinds) -> bool {
        match self {
            Class::G2 => kind == Kinds::RW,
            Class::GNonadjacent => self.next_phase(phase, kind) == Some(SECOND),
            _ => self.next_phase(phase, kind).is_some(),
        }
    }
}

/// A closed walk: each transaction with the kind of the edge to the next, the last with that to the first.
pub(super) type Walk = Vec<(u32, Kinds)>;

#[derive(Clone, Copy)]
struct Step {
    /// The number of the search that wrote this. Entries with another stamp count as unvisited, so the table
    /// is never cleared.
    stamp: u32,
    /// The number of dependencies on the path from the start.
    length: u32,
    /// The previous state on that path, or `NOWHERE` after the first edge.
    before: u32,
    /// The kind of the edge to here, or to the junction before.
    kind: Kinds,
}

/// Searches in one graph, one after the other.
pub(super) struct Search<'g> {
    graph: &'g Graph,
    /// The steps, indexed by node and phase.
    steps: Vec<Step>,
    stamp: u32,
    queue: VecDeque<u32>,
    /// Edges looked at so far.
    pub(super) work: u64,
}

const NOWHERE: u32 = u32::MAX;

impl<'g> Search<'g> {
    pub(super) fn new(graph: &'g Graph) -> Self {
        let unvisited = Step { stamp: 0, length: 0, before: NOWHERE, kind: Kinds::FREE };
        let steps = vec![unvisited; (graph.nodes() * PHASES) as usize];
        Search { graph, steps, stamp: 0, queue: VecDeque::new(), work: 0 }
    }

    /// Returns a shortest closed walk of the class through `start`, over `kinds` and nodes that are `within`,
    /// if there is one shorter than `bound`. It comes back to `start` only at its end.
    pub(super) fn closed_walk(
        &mut self,
        class: Class,
        start: u32,
        kinds: Kinds,
        within: impl Fn(u32) -> bool,
        mut bound: u32,
    ) -> Option<Walk> {
        self.stamp += 1;
        self.queue.clear();
        let graph = self.graph;

        // A junction that `start` enters may lead straight back to `start`, which is not a cycle. The edge
        // back counts only if another transaction enters that junction.
        let mut own_junctions = FastSet::default();
        let leads_back = |junction: u32| graph.arcs(junction).iter().any(|arc| arc.to == start);
        for &arc in graph.arcs(start) {
            if !kinds.has(arc.kind) || !within(arc.to) {
                continue;
            }
            self.work += 1;
            if let Some(phase) = class.begins(arc.kind) {
                if graph.is_junction(arc.to) && arc.kind == Kinds::RW && leads_back(arc.to) {
                    own_junctions.insert(arc.to);
                }
                self.reach(arc.to * PHASES + phase, 1, NOWHERE, arc.kind);
            }
        }

        let mut found = None;
        while let Some(state) = self.queue.pop_front() {
            let node = state / PHASES;
            let phase = state % PHASES;
            let Step { length, kind: entered, .. } = self.steps[state as usize];
            if node == start || length >= bound {
                continue;
            }

            let is_junction = graph.is_junction(node);
            for &arc in graph.arcs(node) {
                self.work += 1;
                if is_junction {
                    if arc.to == start {
                        // The last edge led into this junction, so the phase of the junction includes it
                        // already.
                        if self.closes_from(class, state, entered) {
                            return Some(self.walk(start, state, entered));
                        }
                    } else if within(arc.to) {
                        self.reach(arc.to * PHASES + phase, length, state, entered);
                    }
                    continue;
                }

                if !kinds.has(arc.kind) {
                    continue;
                }
                let is_back = arc.to == start || own_junctions.contains(&arc.to);
                if is_back && length + 1 < bound && class.ends(phase, arc.kind) {
                    // Do not return yet: a junction that is still queued may lead back with one edge less.
                    bound = length + 1;
                    found = Some((state, arc.kind));
                }
                if arc.to != start
                    && within(arc.to)
                    && let Some(next) = class.next_phase(phase, arc.kind)
                {
                    self.reach(arc.to * PHASES + next, length + 1, state, arc.kind);
                }
            }
        }
        found.map(|(state, kind)| self.walk(start, state, kind))
    }

    /// Returns whether the walk to a junction is a whole cycle of the class once it goes on to the start.
    fn closes_from(&self, class: Class, junction: u32, entered: Kinds) -> bool {
        let mut before = self.steps[junction as usize].before;
        while before != NOWHERE && self.graph.is_junction(before / PHASES) {
            before = self.steps[before as usize].before;
        }
        // From the start straight to a junction and back: no cycle.
        before != NOWHERE && class.ends(before % PHASES, entered)
    }

    fn reach(&mut self, state: u32, length: u32, before: u32, kind: Kinds) {
        let step = &mut self.steps[state as usize];
        if step.stamp == self.stamp && step.length <= length {
            return;
        }
        *step = Step { stamp: self.stamp, length, before, kind };

        // Edges out of a junction are free, so their targets go to the front of the queue.
        if before != NOWHERE && self.graph.is_junction(before / PHASES) {
            self.queue.push_front(state);
        } else {
            self.queue.push_back(state);
        }
    }

    /// Reconstructs the walk from the last state, with the kind of the edge that closes the walk.
    fn walk(&self, start: u32, last: u32, closing: Kinds) -> Walk {
        let mut walk = Walk::new();
        let mut leaving = closing;
        let mut state = last;
        while state != NOWHERE {
            let Step { before, kind, .. } = self.steps[state as usize];
            if !self.graph.is_junction(state / PHASES) {
                walk.push((state / PHASES, leaving));
            }
            leaving = kind;
            state = before;
        }

        walk.push((start, leaving));
        walk.reverse();
        walk
    }
}
