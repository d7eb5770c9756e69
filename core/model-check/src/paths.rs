//! Checks whole paths, for checkers whose memory cannot be part of a state.
//!
//! Such a checker, a [`PathChecker`], sees every step of a run. Its memory cannot be compared, so it cannot
//! be part of the state. Instead, it replays the first path on which the search reached each state (a
//! shortest one), or each random walk. The search merges paths that end in the same state, so the checker
//! misses a violation that only another path to that state would show.
use std::ops::Range;

use synod_protocol::{Node, Violation};

use crate::{Action, Cluster, State, Watch};

/// Checks a path from the initial state. It receives the length of the prefix shared with the previous path,
/// and all actions. It returns a violation, with the number of actions that lead to it.
pub type PathChecker<'a, N> = dyn FnMut(usize, &[Action<N>]) -> Option<(usize, Violation)> + 'a;

/// A violation that the path checker found, and the actions that lead to it from the initial state.
pub(crate) type ViolatingPath<N> = (Violation, Vec<Action<N>>);

/// The search tree: the parent and action that first reached each state.
pub(crate) struct Tree {
    /// The edges, sorted by parent and then by action.
    edges: Vec<Edge>,
}

/// A step between two states, which are fingerprints. `action` is an index into the parent's enabled actions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Edge {
    pub(crate) parent: u64,
    pub(crate) action: u16,
    pub(crate) state: u64,
}

impl Tree {
    pub(crate) fn new(mut edges: Vec<Edge>) -> Tree {
        edges.sort_unstable();
        Tree { edges }
    }

    /// Returns the indices of a state's outgoing edges.
    fn edges_from(&self, parent: u64) -> Range<usize> {
        let first = self.edges.partition_point(|edge| edge.parent < parent);
        first..first + self.edges[first..].partition_point(|edge| edge.parent == parent)
    }
}

/// A state on the current path, with its unvisited edges.
struct Frame<N: Node, W> {
    state: State<N, W>,
    actions: Vec<Action<N>>,
    edges: Range<usize>,
}

impl<N: Node, W: Watch<N>> Frame<N, W> {
    fn new(cluster: &Cluster<N, W>, tree: &Tree, state: State<N, W>) -> Self {
        let mut actions = Vec::new();
        let edges = tree.edges_from(state.fingerprint());
        if !edges.is_empty() {
            cluster.enabled(&state, &mut actions);
        }
        Frame { state, actions, edges }
    }
}

/// Traverses the tree depth first, and passes the path to each leaf to `judge`.
pub(crate) fn check_each_path<N: Node, W: Watch<N>>(
    cluster: &Cluster<N, W>,
    tree: &Tree,
    judge: &mut PathChecker<'_, N>,
) -> Option<ViolatingPath<N>> {
    // The start state may have no successor, and then no path would cover it.
    if tree.edges.is_empty() {
        return judge(0, &[]).map(|(_, violation)| (violation, Vec::new()));
    }

    let mut path = Vec::new();
    let mut shared_prefix = 0;
    let mut stack = vec![Frame::new(cluster, tree, cluster.start.clone())];
    while let Some(last) = stack.last_mut() {
        let Some(edge) = last.edges.next() else {
            stack.pop();
            path.pop();
            // The next leaf shares with the previous one only the part of the path that backtracking keeps.
            shared_prefix = shared_prefix.min(path.len());
            continue;
        };

        let action = last.actions[usize::from(tree.edges[edge].action)].clone();
        let Some(state) = cluster.after(&last.state, &action) else { continue };
        path.push(action);
        let frame = Frame::new(cluster, tree, state);
        let is_leaf = frame.edges.is_empty();
        stack.push(frame);

        if is_leaf {
            if let Some((length, violation)) = judge(shared_prefix, &path) {
                path.truncate(length);
                return Some((violation, path));
            }
            shared_prefix = path.len();
        }
    }
    None
}
