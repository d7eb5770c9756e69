//! Represents the predecessors of each event in a relation as vector clocks.
//!
//! The clock of an event counts, for each client, how many of its events must precede that one.
use super::{
    contradiction::Proof,
    facts::{Facts, Source},
    relation::Relation,
};

/// Returns an order that respects session order and reads-from.
pub fn causal_order(relation: &Relation<'_>) -> Result<Vec<u32>, Proof> {
    let facts = relation.facts;
    let is_unwritten = |read: &u32| facts.get(*read).source == Some(Source::Nobody);
    if let Some(read) = (0..facts.len()).find(is_unwritten) {
        return Err(Proof::unwritten(relation, read));
    }
    relation.cycle_or_order().map_err(|cycle| Proof::of(relation, &cycle))
}

/// For each event how many events of each client come before it.
pub struct Clocks {
    clients: usize,
    counts: Vec<u32>,
}

impl Clocks {
    /// `order` respects the relation. If a bound is reached meanwhile, the counts are too low, and the caller
    /// must not rely on them.
    pub fn new(relation: &Relation<'_>, order: &[u32]) -> Self {
        let clients = relation.facts.clients();
        let mut clocks = Clocks { clients, counts: vec![0; relation.facts.events.len() * clients] };
        for &event in relation.bounds.in_time(order.iter()) {
            let from = relation.facts.get(event);
            relation
                .for_each_successor(event, |to| clocks.merge_into(event, to, from.client, from.place + 1));
        }
        clocks
    }

    /// Returns all clocks, concatenated in event order.
    pub fn rows(&self) -> &[u32] {
        &self.counts
    }

    pub fn of(&self, event: u32) -> &[u32] {
        let start = event as usize * self.clients;
        &self.counts[start..start + self.clients]
    }

    /// Returns whether the event `from` precedes the node `to`. No event precedes the beginning, the extra
    /// node that stands for the initial state.
    pub fn contains(&self, facts: &Facts, from: u32, to: u32) -> bool {
        let from = facts.get(from);
        to < facts.len() && self.of(to)[from.client as usize] > from.place
    }

    fn merge_into(&mut self, from: u32, to: u32, client: u32, count: u32) {
        let (later, earlier) = two_rows(&mut self.counts, self.clients, to, from);
        for (later, earlier) in later.iter_mut().zip(earlier) {
            *later = (*later).max(*earlier);
        }
        later[client as usize] = later[client as usize].max(count);
    }
}

/// Returns two different rows of a table with `width` columns: one to change, and one to read.
pub(super) fn two_rows(table: &mut [u32], width: usize, changed: u32, read: u32) -> (&mut [u32], &[u32]) {
    let rows = [changed, read].map(|row| row as usize * width..(row as usize + 1) * width);
    let [changed, read] = table.get_disjoint_mut(rows).expect("no event follows itself");
    (changed, read)
}
