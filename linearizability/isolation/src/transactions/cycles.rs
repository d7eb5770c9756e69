//! Finds the classes of cycles that occur, and a shortest cycle of each.
//!
//! Strongly connected components decide in linear time whether there is any cycle, and whether one rules out
//! a level. Only then does a search look for cycles to show. It starts from each transaction on a cycle, and
//! never goes deeper than the shortest cycle so far.
//!
//! A cycle is *sparse* if it has no two `rw` in a row. Snapshot isolation forbids exactly those.
use std::mem::discriminant;

use super::{
    Anomaly, AnomalyKind, Edge, Order,
    components::{Components, View, components},
    graph::{Graph, Kinds},
    search::{Class, Search, Walk},
    versions::Versions,
};
use crate::{hash::FastMap, sort};

/// The number of edges that the search for one class may visit after it has found a cycle. Among tens of
/// thousands of long cycles, finding the shortest would take quadratic time.
const MAX_WORK: u64 = 5_000_000;

const CLASSES: [Class; 5] = [Class::G0, Class::G1c, Class::GSingle, Class::GNonadjacent, Class::G2];

/// The shortest cycle so far of each kind.
#[derive(Default)]
struct Best {
    cycles: Vec<Cycle>,
    /// The least order with a cycle that snapshot isolation proscribes.
    sparse_from: Option<Order>,
}

/// The shortest cycle of one kind that has been found so far.
struct Cycle {
    kind: AnomalyKind,
    walk: Walk,
    /// False if the search was cut short, so that a shorter cycle may exist.
    is_shortest: bool,
}

/// Returns a shortest cycle of each kind that occurs. A kind is reported with an order only if it does not
/// occur with a weaker order.
pub(super) fn cycles(versions: &Versions<'_>, graph: &Graph) -> Vec<Anomaly> {
    let mut best = Best::default();
    if !components(graph, full(Order::RealTime)).is_empty() {
        let mut search = Search::new(graph);
        for order in Order::ALL {
            find(graph, order, &mut search, &mut best);
        }
    }

    sort::by_key(&mut best.cycles, |cycle| cycle.kind);
    best.cycles
        .into_iter()
        .map(|Cycle { kind, walk, is_shortest }| Anomaly::cycle(kind, edges(versions, walk), is_shortest))
        .collect()
}

/// Returns the edges of a cycle with their reasons, from its lowest transaction on.
fn edges(versions: &Versions<'_>, mut walk: Walk) -> Vec<Edge> {
    let first = (0..walk.len()).min_by_key(|&index| walk[index].0).unwrap_or(0);
    walk.rotate_left(first);

    let successors = walk.iter().cycle().skip(1);
    walk.iter().zip(successors).map(|(&(from, kind), &(to, _))| versions.edge(from, to, kind)).collect()
}

pub(super) const fn kinds_of(order: Order) -> Kinds {
    match order {
        Order::Data => Kinds(0),
        Order::Session => Kinds::SESSION,
        Order::RealTime => Kinds::SESSION.and(Kinds::REAL_TIME),
    }
}

const fn full(order: Order) -> View {
    let kinds = Kinds::WW.and(Kinds::WR).and(Kinds::RW).and(kinds_of(order));
    View { kinds, is_sparse: false }
}

fn find(graph: &Graph, order: Order, search: &mut Search<'_>, best: &mut Best) {
    let all = components(graph, full(order));
    if all.is_empty() {
        return;
    }

    let with = |kinds: Kinds| View { kinds: kinds.and(kinds_of(order)), is_sparse: false };
    let ww = components(graph, with(Kinds::WW));
    let ww_wr = components(graph, with(Kinds::WW.and(Kinds::WR)));
    let sparse = components(graph, View { is_sparse: true, ..full(order) });
    if !sparse.is_empty() {
        best.sparse_from = best.sparse_from.or(Some(order));
    }

    // Every member of a component lies on a cycle. So one unrestricted search finds an anomaly, even if those
    // below run out of work.
    let area = SearchArea { graph, kinds: full(order).kinds, within: &all, starts: &all };
    area.search_class(Class::Any, 1, search, best);

    for class in CLASSES {
        if best.cycles.iter().any(|&Cycle { kind, .. }| is_of(class, kind) && kind.order() < Some(order)) {
            continue;
        }
        let (within, starts) = match class {
            Class::G0 => (&ww, &ww),
            Class::G1c => (&ww_wr, &ww_wr),
            Class::GSingle | Class::GNonadjacent => (&all, &sparse),
            Class::G2 | Class::Any => (&all, &all),
        };
        SearchArea { within, starts, ..area }.search_class(class, usize::MAX, search, best);
    }
}

/// The part of the graph in which to search for a class.
#[derive(Clone, Copy)]
struct SearchArea<'a> {
    graph: &'a Graph,
    kinds: Kinds,
    /// A cycle stays within one of these components …
    within: &'a Components,
    /// … and goes through a first edge within one of these.
    starts: &'a Components,
}

impl SearchArea<'_> {
    /// Searches for a shortest cycle of the class from at most `tries` transactions, and records it in
    /// `best`.
    fn search_class(self, class: Class, tries: usize, search: &mut Search<'_>, best: &mut Best) {
        let work_before = search.work;
        let mut bound = u32::MAX;
        let mut is_exhaustive = true;
        for &start in self.starts.members.iter().filter(|&&start| self.can_start(class, start)).take(tries) {
            // The first start is always searched, because no work has been charged yet. Its component
            // guarantees a cycle.
            if search.work - work_before > MAX_WORK {
                is_exhaustive = false;
                break;
            }

            let within = |node: u32| self.within.joins((start, false), (node, false));
            let Some(walk) = search.closed_walk(class, start, self.kinds, within, bound) else { continue };
            let walk = simple(walk);
            if class != Class::Any && is_of(class, kind_of(&walk)) {
                bound = bound.min(walk.len() as u32);
            }
            best.add(walk);
            // No cycle has fewer than two edges.
            if bound == 2 {
                break;
            }
        }

        if !is_exhaustive {
            for Cycle { kind, is_shortest, .. } in &mut best.cycles {
                if is_of(class, *kind) {
                    *is_shortest = false;
                }
            }
        }
    }

    /// Returns whether an edge with which a cycle of the class begins stays within a component.
    fn can_start(self, class: Class, start: u32) -> bool {
        let begins = |kind: Kinds| self.kinds.has(kind) && class.begins(kind).is_some();
        let stays = |to: u32, kind: Kinds| self.starts.joins((start, false), (to, kind == Kinds::RW));
        self.graph.arcs(start).iter().any(|arc| begins(arc.kind) && stays(arc.to, arc.kind))
    }
}

impl Best {
    fn add(&mut self, walk: Walk) {
        let kind = kind_of(&walk);
        let is_same_under_weaker_order = |&Cycle { kind: other, .. }: &Cycle| {
            discriminant(&other) == discriminant(&kind) && other.order() < kind.order()
        };
        // The search can miss a G-nonadjacent cycle. If a weaker order has sparse cycles, it may have one
        // too, so this one is not reported.
        let may_occur_under_weaker_order =
            matches!(kind, AnomalyKind::GNonadjacent(_)) && kind.order() > self.sparse_from;
        if may_occur_under_weaker_order || self.cycles.iter().any(is_same_under_weaker_order) {
            return;
        }

        match self.cycles.iter_mut().find(|cycle| cycle.kind == kind) {
            Some(best) if best.walk.len() <= walk.len() => {}
            Some(best) => best.walk = walk,
            None => self.cycles.push(Cycle { kind, walk, is_shortest: true }),
        }
    }
}

fn is_of(class: Class, kind: AnomalyKind) -> bool {
    matches!(
        (class, kind),
        (Class::G0, AnomalyKind::G0(_))
            | (Class::G1c, AnomalyKind::G1c(_))
            | (Class::GSingle, AnomalyKind::GSingle(_))
            | (Class::GNonadjacent, AnomalyKind::GNonadjacent(_))
            | (Class::G2, AnomalyKind::G2(_))
    )
}

/// Classifies a cycle.
pub(super) fn kind_of(walk: &Walk) -> AnomalyKind {
    let has = |kind| walk.iter().any(|&(_, other)| other == kind);
    // The cycle belongs to the strongest order whose edges it uses.
    let order = if has(Kinds::REAL_TIME) {
        Order::RealTime
    } else if has(Kinds::SESSION) {
        Order::Session
    } else {
        Order::Data
    };

    // Adya's classes differ in the number of anti-dependencies (`rw`), and in whether two are adjacent.
    match walk.iter().filter(|(_, kind)| *kind == Kinds::RW).count() {
        0 if has(Kinds::WR) => AnomalyKind::G1c(order),
        0 => AnomalyKind::G0(order),
        1 => AnomalyKind::GSingle(order),
        _ if is_sparse(walk) => AnomalyKind::GNonadjacent(order),
        _ => AnomalyKind::G2(order),
    }
}

/// Returns whether no two `rw` edges are adjacent, including the last and the first.
fn is_sparse(walk: &[(u32, Kinds)]) -> bool {
    let is_rw = |index: usize| walk[index % walk.len()].1 == Kinds::RW;
    !(0..walk.len()).any(|index| is_rw(index) && is_rw(index + 1))
}

/// Reduces a closed walk to a simple cycle, which visits no transaction twice. If the walk is sparse, so is
/// the cycle. Such a cycle always exists: a walk that is cut at a repeated transaction falls into two closed
/// walks, and if both ends of one are `rw`, then neither end of the other is.
fn simple(mut walk: Walk) -> Walk {
    let find_repeat = |walk: &Walk| {
        let mut indices = FastMap::default();
        (0..walk.len()).find_map(|index| Some((indices.insert(walk[index].0, index)?, index)))
    };
    while let Some((first, again)) = find_repeat(&walk) {
        let was_sparse = is_sparse(&walk);
        let part: Walk = walk.drain(first..again).collect();
        let is_good = |part: &Walk| part.len() > 1 && (!was_sparse || is_sparse(part));
        if !is_good(&walk) {
            walk = part;
        }
    }
    walk
}
