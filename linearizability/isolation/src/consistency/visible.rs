//! Checks causal consistency and the session guarantees, by the writes that must be visible to each read.
//!
//! For each client and key, only the latest write that must be visible gets a pair. The client's earlier
//! writes come before that one by session order, so pairs for them would add nothing.
//!
//! As in Biswas & Enea (2019), `so` is session order, `wr` is reads-from, `·` composes relations, and `?`
//! makes one optional. If a write must be visible to a read that saw another write, it precedes that other
//! write: this is a *pair*. The model holds if the pairs, `so` and `wr` fit one total order, `co`.
//!
//! An *event* is an operation that certainly took effect, its `place` is its index among its client's events,
//! and its `source` is the write that it read.
use std::{collections::BTreeMap, rc::Rc};

use super::{Consistency, Judgement};
use crate::{
    History, Why,
    hash::FastMap,
    sessions::{
        bounds::Bounds,
        clocks::{Clocks, causal_order},
        contradiction::{Proof, contradiction, not_clear},
        facts::{Facts, Source},
        relation::{Derived, Relation, Rule},
    },
};

/// Looking up the latest write of one client takes about as long as scanning this many entries of a table.
const LOOKUP: usize = 32;

pub(super) fn judge(history: &History, facts: &Facts, model: Consistency, bounds: &Bounds) -> Judgement {
    if let Some(why) = charge_estimate(facts, model, bounds) {
        return Judgement::Unknown(why);
    }

    match refute(facts, model, bounds) {
        Err(proof) => {
            // Shrink the cycle to a few operations, and explain it.
            contradiction(history, facts, proof, bounds, |facts| refute(facts, model, bounds).err())
        }
        // Pairs may be missing if a bound was reached.
        Ok(_) if let Some(why) = bounds.met(0, 0) => Judgement::Unknown(why),
        // An ambiguous operation was left out, so the order does not prove that the model holds.
        Ok(_) if facts.unclear.is_some() => not_clear(history, facts),
        Ok(order) => {
            Judgement::Holds { order: order.iter().map(|&event| facts.get(event).number as usize).collect() }
        }
    }
}

/// Charges the estimated cost of a check in advance. Returns the bound that is then reached, if any.
fn charge_estimate(facts: &Facts, model: Consistency, bounds: &Bounds) -> Option<Why> {
    // The cost of comparing each read with the latest write of each client that writes its key.
    let lookups = || {
        let reads = facts.events.iter().filter(|event| event.source.is_some());
        reads.map(|read| facts.writers[read.key as usize].len()).sum::<usize>().saturating_mul(LOOKUP)
    };

    match model {
        Consistency::Causal => {
            bounds.spend(lookups()).or_else(|| bounds.spend_table(facts.events.len(), facts.clients()))
        }
        // Each key takes one pass, in which a read joins rows with a column for each writer of that key.
        Consistency::WritesFollowReads => {
            let columns = facts.writers.iter().map(|writers| writers.len() / 4).sum();
            let joins =
                facts.events.iter().filter(|event| matches!(event.source, Some(Source::Event(_)))).count();
            let passes = facts.events.len().saturating_mul(facts.writers.len());
            bounds.spend(passes.max(joins.saturating_mul(columns)).saturating_add(lookups()))
        }
        _ => bounds.spend(facts.events.len()),
    }
}

/// Returns the order `co`, or why there is none.
fn refute(facts: &Facts, model: Consistency, bounds: &Bounds) -> Result<Vec<u32>, Proof> {
    let mut relation = Relation::new(facts, bounds);
    let order = causal_order(&relation)?;

    match model {
        Consistency::ReadYourWrites => own_writes(&mut relation),
        Consistency::MonotonicReads => earlier_reads(&mut relation),
        Consistency::MonotonicWrites => earlier_writes(&mut relation),
        Consistency::WritesFollowReads => {
            for key in 0..facts.writers.len() as u32 {
                Followed::new(&relation, key).derive(&mut relation, &order);
            }
        }
        _ => causal_past(&mut relation, &order),
    }

    relation.cycle_or_order().map_err(|cycle| {
        Proof::with_visible(&relation, &cycle, &|from, reader| via(&relation, model, from, reader))
    })
}

/// Notes that `from` must be visible to `reader`: if it read another write, `from` comes before that one.
fn require(relation: &mut Relation<'_>, from: u32, reader: u32) {
    if let Some(to) = relation.source(reader).filter(|to| *to != from) {
        relation.derive(Derived { from, to, reader, rule: Rule::Visible });
    }
}

/// Returns whether a bound is reached by the pairs that were derived, and by `more` bytes.
fn exceeds_bounds(relation: &Relation<'_>, more: usize) -> bool {
    // A pair is also an edge in the lists of the relation.
    relation.bounds.hold(2 * size_of_val(&relation.derived[..]) + more).is_some()
}

/// Causal consistency: the writes that lead to a reader by `(so ∪ wr)⁺`.
fn causal_past(relation: &mut Relation<'_>, order: &[u32]) {
    let clocks = Clocks::new(relation, order);
    let facts = relation.facts;
    for reader in (0..facts.len()).filter(|&event| facts.get(event).source.is_some()) {
        if exceeds_bounds(relation, size_of_val(clocks.rows())) {
            return;
        }

        let past = clocks.of(reader);
        for writer in &facts.writers[facts.get(reader).key as usize] {
            let Some(place) = writer.before(past[writer.client as usize]) else { continue };
            let write = facts.at(writer.client, place);
            // Most of these writes lead to the one that was read, so a pair for them would add nothing.
            if relation.source(reader).is_some_and(|source| !clocks.contains(facts, write, source)) {
                require(relation, write, reader);
            }
        }
    }
}

/// Read-your-writes: the writes that lead to a reader by `so`.
fn own_writes(relation: &mut Relation<'_>) {
    for events in sessions(relation.facts) {
        let mut latest = FastMap::<u32, u32>::default();
        for event in events {
            let now = relation.facts.get(event);
            if let Some(&write) = latest.get(&now.key) {
                require(relation, write, event);
            }
            if now.writes {
                latest.insert(now.key, event);
            }
        }
    }
}

/// Monotonic reads: the writes that lead to a reader by `wr·so`. Each read needs to be compared with the last
/// one only, since that one was compared with those before.
fn earlier_reads(relation: &mut Relation<'_>) {
    for events in sessions(relation.facts) {
        let mut latest = FastMap::<u32, u32>::default();
        for event in events {
            let Some(source) = relation.source(event) else { continue };
            let before = latest.insert(relation.facts.get(event).key, source);
            if let Some(write) = before.filter(|write| *write != relation.beginning()) {
                require(relation, write, event);
            }
        }
    }
}

/// Monotonic writes: the writes that lead to a reader by `so·wr·so?`.
fn earlier_writes(relation: &mut Relation<'_>) {
    let facts = relation.facts;
    for events in sessions(facts) {
        // For each client, the place of its latest write that this client has read.
        let mut seen = BTreeMap::<u32, u32>::new();
        for event in events {
            if let Some(Source::Event(write)) = facts.get(event).source {
                let write = facts.get(write);
                let place = seen.entry(write.client).or_default();
                *place = (*place).max(write.place);
            }

            if facts.get(event).source.is_some() && !exceeds_bounds(relation, 0) {
                relation.bounds.spend(LOOKUP * seen.len());
                require_earlier(relation, &seen, event);
            }
        }
    }
}

/// Makes visible to `event` each client's latest write of its key before the place that `seen` has for that
/// client.
fn require_earlier(relation: &mut Relation<'_>, seen: &BTreeMap<u32, u32>, event: u32) {
    let facts = relation.facts;
    let writers = &facts.writers[facts.get(event).key as usize];
    for (client, &index) in seen {
        let Ok(found) = writers.binary_search_by_key(client, |writer| writer.client) else { continue };
        let writer = &writers[found];
        if let Some(index) = writer.before(index) {
            require(relation, facts.at(writer.client, index), event);
        }
    }
}

fn sessions(facts: &Facts) -> impl Iterator<Item = std::ops::Range<u32>> + use<> {
    (0..facts.clients() as u32).map(|client| facts.of_client(client)).collect::<Vec<_>>().into_iter()
}

/// A vector clock over the clients that write the key: one more than the place of each one's latest write, or
/// 0 for none. Clocks are shared, since most events do not change them.
type Latest = Option<Rc<[u32]>>;

/// Checks writes-follow-reads, `(wr·so?)⁺·wr·so?`, for one key. A write *follows* the writes that its client
/// had read before and, transitively, those that they follow. Once a client has read a write, all writes that
/// it follows must be visible to that client.
struct Followed {
    key: u32,
    /// Which of the key's writers each client is.
    slots: FastMap<u32, usize>,
    /// The writes that each write follows.
    of_write: FastMap<u32, Rc<[u32]>>,
    /// For each client, the writes that it has read and those that they follow; `visible` has only those that
    /// they follow.
    read: Vec<Latest>,
    visible: Vec<Latest>,
}

impl Followed {
    fn new(relation: &Relation<'_>, key: u32) -> Self {
        let clients = relation.facts.clients();
        let writers = relation.facts.writers[key as usize].iter();
        Followed {
            key,
            slots: writers.zip(0..).map(|(writer, slot)| (writer.client, slot)).collect(),
            of_write: FastMap::default(),
            read: vec![None; clients],
            visible: vec![None; clients],
        }
    }

    fn derive(mut self, relation: &mut Relation<'_>, order: &[u32]) {
        let facts = relation.facts;
        for (count, &event) in order.iter().enumerate() {
            if count % 256 == 0 && exceeds_bounds(relation, self.of_write.len() * self.slots.len() * 4) {
                return;
            }

            let now = facts.get(event);
            let client = now.client as usize;

            // A read shows its client the write, and all that this write follows.
            if let Some(Source::Event(source)) = now.source {
                if let Some(follows) = self.of_write.get(&source) {
                    join(&mut self.visible[client], follows);
                    join(&mut self.read[client], follows);
                }
                let write = facts.get(source);
                if write.key == self.key {
                    let slot = self.slots[&write.client];
                    raise(&mut self.read[client], self.slots.len(), slot, write.place + 1);
                }
            }

            // A write follows all that its client has read.
            if now.writes
                && let Some(follows) = &self.read[client]
            {
                self.of_write.insert(event, follows.clone());
            }

            if now.key == self.key
                && now.source.is_some()
                && let Some(visible) = &self.visible[client]
            {
                for (writer, &place) in facts.writers[self.key as usize].iter().zip(&**visible) {
                    if place > 0 {
                        require(relation, facts.at(writer.client, place - 1), event);
                    }
                }
            }
        }
    }
}

fn join(known: &mut Latest, more: &Rc<[u32]>) {
    match known {
        None => *known = Some(more.clone()),
        Some(known)
            if Rc::ptr_eq(known, more) || known.iter().zip(&**more).all(|(known, more)| known >= more) => {}
        Some(known) => *known = known.iter().zip(&**more).map(|(known, more)| *known.max(more)).collect(),
    }
}

fn raise(known: &mut Latest, slots: usize, slot: usize, index: u32) {
    if known.as_ref().is_some_and(|known| known[slot] >= index) {
        return;
    }
    let mut raised = known.as_ref().map_or_else(|| vec![0; slots], |known| known.to_vec());
    raised[slot] = index;
    *known = Some(raised.into());
}

/// Returns the events by which `from` leads to `reader`, so that it must be visible to it in this model.
fn via(relation: &Relation<'_>, model: Consistency, from: u32, reader: u32) -> Vec<u32> {
    let facts = relation.facts;
    let until_reader = facts.of_client(facts.get(reader).client).start..reader + 1;
    let mut reads = until_reader.filter_map(|read| Some((read, relation.source(read)?)));
    match model {
        Consistency::ReadYourWrites => Vec::new(),
        Consistency::MonotonicReads => {
            reads.find(|(_, source)| *source == from).map_or_else(Vec::new, |(read, _)| vec![read])
        }
        Consistency::MonotonicWrites => {
            let end = facts.of_client(facts.get(from).client).end;
            let found = reads.find(|(_, source)| (from + 1..end).contains(source));
            found.map_or_else(Vec::new, |(read, source)| vec![source, read])
        }
        Consistency::WritesFollowReads => followed_by(relation, from, reads.collect()),
        _ => {
            // The 0 excludes all derived pairs, so the path uses only `so` and `wr`.
            let path = relation.path(from, reader, 0).unwrap_or_default();
            path.iter().skip(1).map(|step| step.from).collect()
        }
    }
}

/// Returns a chain of alternating reads and writes, from a read of `from` to one of `reads`.
fn followed_by(relation: &Relation<'_>, from: u32, reads: Vec<(u32, u32)>) -> Vec<u32> {
    let facts = relation.facts;
    let readers = facts.readers();
    // For each write that was found, the read that it follows, and what was read there.
    let mut reached_by = FastMap::<u32, (u32, u32)>::default();

    let mut found = vec![from];
    let mut next = 0;
    while let Some(&write) = found.get(next) {
        next += 1;
        let last = reads.iter().find(|(_, source)| *source == write);
        if write != from
            && let Some((last, _)) = last
        {
            let mut via = vec![*last, write];
            let mut current = write;
            while let Some(&(read, source)) = reached_by.get(&current) {
                via.push(read);
                via.push(source);
                current = source;
            }
            via.pop();
            via.reverse();
            return via;
        }

        for &read in &readers[write as usize] {
            let later = read..facts.of_client(facts.get(read).client).end;
            for follows in later.filter(|event| facts.get(*event).writes) {
                reached_by.entry(follows).or_insert_with(|| {
                    found.push(follows);
                    (read, write)
                });
            }
        }
    }
    Vec::new()
}
