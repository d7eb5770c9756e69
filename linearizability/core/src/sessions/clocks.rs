//! What comes before each event in a relation, as vector clocks.
use super::{
    contradiction::Proof,
    facts::{Facts, Source},
    relation::Relation,
};

/// An order that keeps session order and reads-from.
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
    /// `order` keeps the relation.
    pub fn new(relation: &Relation<'_>, order: &[u32]) -> Self {
        let clients = relation.facts.clients();
        let mut clocks = Clocks { clients, counts: vec![0; relation.facts.events.len() * clients] };
        for &event in order {
            let from = relation.facts.get(event);
            relation.for_each_successor(event, |to| clocks.follow(event, to, from.client, from.place + 1));
        }
        clocks
    }

    /// All of them, one event after the other.
    pub fn rows(&self) -> &[u32] {
        &self.counts
    }

    pub fn of(&self, event: u32) -> &[u32] {
        let start = event as usize * self.clients;
        &self.counts[start..start + self.clients]
    }

    /// Whether `from` comes before the node `to`; nothing comes before the beginning.
    pub fn contains(&self, facts: &Facts, from: u32, to: u32) -> bool {
        let from = facts.get(from);
        to < facts.len() && self.of(to)[from.client as usize] > from.place
    }

    fn follow(&mut self, from: u32, to: u32, client: u32, count: u32) {
        let (from, to) = (from as usize * self.clients, to as usize * self.clients);
        for place in 0..self.clients {
            self.counts[to + place] = self.counts[to + place].max(self.counts[from + place]);
        }
        let own = &mut self.counts[to + client as usize];
        *own = (*own).max(count);
    }
}
