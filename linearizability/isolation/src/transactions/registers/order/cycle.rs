//! Finds a short cycle in the precedence graph, and explains its edges.
use std::collections::VecDeque;

use super::{Arc, Precedence};
use crate::{
    Options,
    hash::FastMap,
    transactions::{
        Anomaly, Dependency, Edge, Held, Name,
        components::{Components, View, components},
        cycles::kind_of,
        graph::{GraphBuilder, Kinds},
    },
};

impl Precedence<'_> {
    /// Returns a shortest cycle; the graph must have one. In a large graph, or at the time limit, it is the
    /// shortest through some of the nodes.
    pub(super) fn cycle(&self, options: &Options) -> Anomaly {
        /// The maximum number of nodes that all searches for a shorter cycle together may reach.
        const MAX_REACHED: usize = 500_000;
        let components = self.components();
        let is_on_cycle = |&node: &u32| {
            self.arcs[node as usize]
                .iter()
                .any(|arc| arc.to == node || components.joins((node, false), (arc.to, false)))
        };

        let mut shortest: Vec<(u32, Arc)> = Vec::new();
        let mut is_shortest = true;
        let mut reached = 0;
        for start in (0..self.transactions).filter(is_on_cycle) {
            if !shortest.is_empty() && (reached >= MAX_REACHED || !options.has_time()) {
                is_shortest = false;
                break;
            }

            let bound = if shortest.is_empty() { usize::MAX } else { shortest.len() };
            let reached_by = self.search(start, bound, &components);
            reached += reached_by.len();
            if reached_by.contains_key(&start) {
                shortest = self.trace_back(start, &reached_by);
            }
            if shortest.len() <= 2 {
                break;
            }
        }
        assert!(!shortest.is_empty(), "some nodes could not be put in turn");
        self.to_anomaly(&shortest, is_shortest)
    }

    fn components(&self) -> Components {
        // All nodes count as transactions, because the second nodes already hide the cycles that are allowed.
        let mut graph = GraphBuilder::new(self.arcs.len() as u32);
        for (from, arcs) in (0..).zip(&self.arcs) {
            for arc in arcs {
                graph.arc(from, arc.to, Kinds::FREE);
            }
        }
        components(&graph.finish(), View { kinds: Kinds::FREE, is_sparse: false })
    }

    /// Searches breadth first for a cycle through `start` that has fewer than `bound` transactions. Returns
    /// the edge by which it has reached each node, and so has one for `start` if there is such a cycle.
    fn search(&self, start: u32, bound: usize, components: &Components) -> FastMap<u32, (u32, Arc)> {
        let mut reached_by = FastMap::default();
        let mut queue = VecDeque::from_iter(self.arcs[start as usize].iter().map(|arc| (start, *arc, 1)));
        while let Some((from, arc, length)) = queue.pop_front() {
            let leads_back = arc.to == start || components.joins((start, false), (arc.to, false));
            if length >= bound || !leads_back || reached_by.contains_key(&arc.to) {
                continue;
            }
            reached_by.insert(arc.to, (from, arc));
            if arc.to == start {
                break;
            }

            // An edge out of a junction adds no transaction to the path, so it goes to the front of the
            // queue.
            for &next in &self.arcs[arc.to as usize] {
                if next.kind == Kinds::FREE {
                    queue.push_front((arc.to, next, length));
                } else {
                    queue.push_back((arc.to, next, length + 1));
                }
            }
        }
        reached_by
    }

    /// Returns the cycle that a search from `start` has found, given the edge by which it reached each node.
    fn trace_back(&self, start: u32, reached_by: &FastMap<u32, (u32, Arc)>) -> Vec<(u32, Arc)> {
        let mut walk = Vec::new();
        let mut node = start;
        while let Some(&(before, arc)) = reached_by.get(&node) {
            // A path keeps the kind of the edge that led into a junction.
            if arc.kind != Kinds::FREE {
                let is_second = before >= self.transactions;
                walk.push((if is_second { before - self.transactions } else { before }, arc));
            }
            node = before;
            if node == start {
                break;
            }
        }
        walk.reverse();
        walk
    }

    fn to_anomaly(&self, walk: &[(u32, Arc)], is_shortest: bool) -> Anomaly {
        let kinds = walk.iter().map(|(from, arc)| (*from, arc.kind)).collect();
        let next = |index: usize| walk[(index + 1) % walk.len()].0;
        let steps = walk.iter().enumerate().map(|(index, (from, arc))| self.edge(*from, next(index), *arc));
        let (cycle, explanation): (Vec<Edge>, Vec<String>) = steps.unzip();
        let anomaly = Anomaly::cycle(kind_of(&kinds), cycle, is_shortest);
        Anomaly { explanation, ..anomaly }
    }

    fn edge(&self, from: u32, to: u32, arc: Arc) -> (Edge, String) {
        let register = &self.registers.keys[arc.key as usize];
        let version = |transaction: u32| {
            let index = register.versions.binary_search_by_key(&transaction, |version| version.writer);
            index.ok().map(|index| register.versions[index].value.clone())
        };
        let name = Name(register.name);
        let key = register.name.clone();
        let read = || {
            let seen = register.versions.iter().find(|version| version.readers.contains(&from));
            seen.map(|version| version.value.clone())
        };
        let transactions = self.registers.history.transactions();

        let (dependency, text) = match (arc.kind, version(from), version(to)) {
            (Kinds::WW, Some(before), Some(after)) => {
                let text = format!(
                    "T{from} wrote {} to {name} before T{to} wrote {}; the opposite order also gives a cycle",
                    Held(Some(&before)),
                    Held(Some(&after)),
                );
                (Dependency::WriteWrite { key, before, after }, text)
            }
            (Kinds::WR, Some(value), _) => {
                let text = format!("T{from} wrote {} to {name}, and T{to} read it", Held(Some(&value)));
                (Dependency::WriteRead { key, value }, text)
            }
            (Kinds::RW, _, Some(value)) => {
                let read = read();
                let shown = Held(read.as_ref());
                let text =
                    format!("T{from} read {name} as {shown} before T{to} wrote {}", Held(Some(&value)));
                (Dependency::ReadWrite { key, read: read.into_iter().collect(), value }, text)
            }
            (Kinds::SESSION, ..) => {
                let client = transactions[to as usize].client;
                (Dependency::Session { client }, format!("client {client} called T{to} after T{from}"))
            }
            _ => {
                let returned = transactions[from as usize].returned.unwrap_or(u64::MAX);
                let called = transactions[to as usize].call;
                let text = format!("T{from} had returned at {returned} before T{to} was called at {called}");
                (Dependency::RealTime { returned, called }, text)
            }
        };
        (Edge { from: from as usize, to: to as usize, dependency }, text)
    }
}
