//! Derives the constraints on every sequential order that are cheap to find.
//!
//! If `r` reads key `x` from `w`, then no other write `v` of `x` comes between them: if `v` comes before `r`,
//! it comes before `w`; if it comes after `w`, it comes after `r`. This is applied until nothing new follows
//! (Gibbons & Korach 1997; Biswas & Enea 2019, §5). A cycle refutes the history. The absence of one proves
//! nothing, because the problem is NP-complete, but the relation leaves a search little to choose.
use super::{
    bounds::Bounds,
    clocks::{Clocks, causal_order, two_rows},
    contradiction::Proof,
    facts::Facts,
    relation::{Derived, Relation, Rule},
};
use crate::Why;

/// The maximum number of rounds. Pairs that only further rounds would derive are left to the search.
const ROUNDS: u32 = 1000;

/// The facts of a history, and the order that follows from them.
#[derive(Clone, Copy)]
pub(super) struct Constraints<'a> {
    pub(super) facts: &'a Facts,
    pub(super) saturated: &'a Saturated,
}

/// The saturated relation: which events must come before (`clocks`) and after (`first`) each event. `ranks`
/// is each event's number of predecessors minus its number of successors, so sorting by it gives a
/// topological order.
pub(super) struct Saturated {
    pub(super) clocks: Clocks,
    pub(super) first: FirstAfter,
    pub(super) ranks: Vec<i64>,
}

/// Why saturation ended without a result.
pub(super) enum Stop {
    /// There is no order.
    Cycle(Proof),
    Bound(Why),
}

impl Stop {
    pub(super) fn proof(self) -> Option<Proof> {
        if let Stop::Cycle(proof) = self { Some(proof) } else { None }
    }
}

/// Derives what must come before each event. The cost of each round is charged to `bounds` in advance, so a
/// round that would exceed them never starts.
pub(super) fn saturate(facts: &Facts, bounds: &Bounds) -> Result<Saturated, Stop> {
    let within = |met: Option<Why>| met.map_or(Ok(()), |why| Err(Stop::Bound(why)));
    let mut relation = Relation::new(facts, bounds);
    let mut order = causal_order(&relation).map_err(Stop::Cycle)?;
    let mut rounds = 0;

    let (clocks, first) = loop {
        let before = relation.known();
        // A round joins two rows for each event and each derived pair, and a row has an entry for each
        // client.
        within(bounds.spend((4 * facts.events.len() + before as usize).saturating_mul(facts.clients())))?;
        let clocks = Clocks::new(&relation, &order);
        within(bounds.met(0, 0))?;
        let first = FirstAfter::new(&relation, &order);

        if rounds < ROUNDS {
            before_what_was_read(&mut relation, &clocks);
            behind_its_readers(&mut relation, &clocks, &first, before);
        }

        // If a bound was reached, the tables and the pairs are incomplete.
        within(bounds.met(0, 0))?;
        if relation.known() == before {
            break (clocks, first);
        }
        order = relation.cycle_or_order().map_err(|cycle| Stop::Cycle(Proof::of(&relation, &cycle)))?;
        rounds += 1;
    };

    let rank = |event: u32| {
        let before = clocks.of(event).iter().map(|&count| i64::from(count)).sum::<i64>();
        let after = |(client, &place): (u32, &u32)| {
            let events = facts.of_client(client).len() as i64;
            events - events.min(i64::from(place))
        };
        before - (0..).zip(first.of(event)).map(after).sum::<i64>()
    };
    let ranks = (0..facts.len()).map(rank).collect();
    Ok(Saturated { clocks, first, ranks })
}

/// Any other write of the same key that comes before a read also comes before the write that was read.
fn before_what_was_read(relation: &mut Relation<'_>, clocks: &Clocks) {
    let facts = relation.facts;
    let rule = Rule::Missed { known: relation.known() };
    for reader in relation.bounds.in_time(0..facts.len()) {
        let Some(to) = relation.source(reader) else { continue };
        let past = clocks.of(reader);
        for writer in &facts.writers[facts.get(reader).key as usize] {
            let Some(place) = writer.before(past[writer.client as usize]) else { continue };
            let from = facts.at(writer.client, place);
            if from != to && !clocks.contains(facts, from, to) {
                relation.derive(Derived { from, to, reader, rule });
            }
        }
    }
}

/// A write of the same key that comes after the write that was read comes after the reader.
fn behind_its_readers(relation: &mut Relation<'_>, clocks: &Clocks, first: &FirstAfter, known: u32) {
    let facts = relation.facts;
    let rule = Rule::Overwritten { known };
    for reader in relation.bounds.in_time(0..facts.len()) {
        let Some(source) = relation.source(reader) else { continue };
        for writer in &facts.writers[facts.get(reader).key as usize] {
            let from =
                if source == relation.beginning() { 0 } else { first.of(source)[writer.client as usize] };
            let Some(place) = writer.from(from) else { continue };
            let to = facts.at(writer.client, place);
            // A compare-and-set does not follow itself, and its successors follow it already.
            if to != reader && !clocks.contains(facts, reader, to) {
                relation.derive(Derived { from: reader, to, reader, rule });
            }
        }
    }
}

/// For each event the first event of each client that comes after it.
pub(super) struct FirstAfter {
    clients: usize,
    places: Vec<u32>,
}

impl FirstAfter {
    fn new(relation: &Relation<'_>, order: &[u32]) -> Self {
        let facts = relation.facts;
        let clients = facts.clients();
        let mut first = FirstAfter { clients, places: vec![u32::MAX; facts.events.len() * clients] };
        for &event in relation.bounds.in_time(order.iter().rev()) {
            relation.for_each_successor(event, |to| {
                let (own, after) = two_rows(&mut first.places, clients, event, to);
                for (own, after) in own.iter_mut().zip(after) {
                    *own = (*own).min(*after);
                }
                let client = facts.get(to).client as usize;
                let place = facts.get(to).place;
                own[client] = own[client].min(place);
            });
        }
        first
    }

    /// Returns all rows, concatenated in event order.
    pub(super) fn rows(&self) -> &[u32] {
        &self.places
    }

    fn of(&self, event: u32) -> &[u32] {
        let start = event as usize * self.clients;
        &self.places[start..start + self.clients]
    }
}
