//! Finds strongly connected components (Tarjan 1972), which locate all cycles in linear time.
//!
//! Snapshot isolation forbids only cycles without two `rw` in a row, which a *sparse* view finds. A *state*
//! is `node * stride + after_rw`, where `stride` is 2 in a sparse view. Otherwise states are nodes.
use super::graph::{Graph, Kinds};

/// A filter on the walks through the graph.
#[derive(Clone, Copy)]
pub(super) struct View {
    pub(super) kinds: Kinds,
    /// No `rw` may follow another. Each node then has two states: reached by an `rw`, or reached otherwise.
    pub(super) is_sparse: bool,
}

/// The components of more than one transaction: those that have a cycle.
#[derive(Debug)]
pub(super) struct Components {
    /// The component of each state, counted from 1, or 0 if it lies on no cycle.
    of: Vec<u32>,
    stride: u32,
    /// The transactions on cycles, ascending.
    pub(super) members: Vec<u32>,
}

impl Components {
    pub(super) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Returns whether two nodes lie on a common cycle; `after_rw` says for each whether it was reached by an
    /// `rw`.
    pub(super) fn joins(&self, from: (u32, bool), to: (u32, bool)) -> bool {
        let [from, to] = [from, to].map(|(node, after_rw)| {
            // With a stride of 1, `% stride` discards `after_rw`, since each node has one state.
            self.of[(node * self.stride + u32::from(after_rw) % self.stride) as usize]
        });
        from != 0 && from == to
    }
}

/// A state that is being visited.
struct Frame {
    state: u32,
    /// The index of the next outgoing edge to follow.
    next: u32,
}

const UNSEEN: u32 = u32::MAX;

pub(super) fn components(graph: &Graph, view: View) -> Components {
    let stride = if view.is_sparse { 2 } else { 1 };
    let states = (graph.nodes() * stride) as usize;
    let mut tarjan = Tarjan {
        graph,
        view,
        stride,
        index: vec![UNSEEN; states],
        low: vec![0; states],
        seen: 0,
        stack: Vec::new(),
        found: Components { of: vec![0; states], stride, members: Vec::new() },
        number: 0,
    };
    for transaction in 0..graph.transactions {
        tarjan.visit(transaction * stride);
    }
    tarjan.found.members.sort_unstable();
    tarjan.found.members.dedup();
    tarjan.found
}

struct Tarjan<'g> {
    graph: &'g Graph,
    view: View,
    stride: u32,
    /// The order in which each state was first visited, or `UNSEEN`.
    index: Vec<u32>,
    /// Each state's low-link. It becomes `UNSEEN` when the state's component is finished.
    low: Vec<u32>,
    seen: u32,
    stack: Vec<u32>,
    found: Components,
    /// How many components with a cycle were found.
    number: u32,
}

impl Tarjan<'_> {
    fn visit(&mut self, root: u32) {
        if self.index[root as usize] != UNSEEN {
            return;
        }

        let mut path = vec![self.enter(root)];
        while let Some(frame) = path.last_mut() {
            let state = frame.state;
            let Some(arc) = self.graph.arcs(state / self.stride).get(frame.next as usize) else {
                path.pop();
                self.leave(state);
                if let Some(before) = path.last() {
                    let low = self.low[state as usize];
                    self.lower(before.state, low);
                }
                continue;
            };

            frame.next += 1;
            let after_rw = self.stride == 2 && state % 2 == 1;
            let is_rw = arc.kind == Kinds::RW;
            let is_allowed = arc.kind == Kinds::FREE
                || self.view.kinds.has(arc.kind) && !(self.view.is_sparse && after_rw && is_rw);
            if !is_allowed {
                continue;
            }

            // An edge out of a junction continues the edge into it, so it keeps `after_rw`.
            let enters_by_rw = if arc.kind == Kinds::FREE { after_rw } else { is_rw };
            let to = arc.to * self.stride + u32::from(enters_by_rw) % self.stride;
            if self.index[to as usize] == UNSEEN {
                let next = self.enter(to);
                path.push(next);
            } else if self.low[to as usize] != UNSEEN {
                let index = self.index[to as usize];
                self.lower(state, index);
            }
        }
    }

    fn enter(&mut self, state: u32) -> Frame {
        self.index[state as usize] = self.seen;
        self.low[state as usize] = self.seen;
        self.seen += 1;
        self.stack.push(state);
        Frame { state, next: 0 }
    }

    fn lower(&mut self, state: u32, to: u32) {
        // A state of a finished component has the low-link `UNSEEN`, the maximum, so it lowers nothing here.
        self.low[state as usize] = to.min(self.low[state as usize]);
    }

    /// If no descendant of `state` reaches an earlier state, `state` is the root of a component, which is
    /// popped off the stack.
    fn leave(&mut self, state: u32) {
        if self.low[state as usize] != self.index[state as usize] {
            return;
        }

        let start = self.stack.iter().rposition(|&other| other == state).expect("it was entered");
        let states = self.stack.split_off(start);
        for &member in &states {
            self.low[member as usize] = UNSEEN;
        }

        // Junctions and the two states of one transaction make no cycle: it takes two different transactions.
        let transactions =
            || states.iter().map(|member| member / self.stride).filter(|&node| !self.graph.is_junction(node));
        let Some(first) = transactions().next() else { return };
        if transactions().any(|other| other != first) {
            self.number += 1;
            for &member in &states {
                self.found.of[member as usize] = self.number;
            }
            self.found.members.extend(transactions());
        }
    }
}
