//! Finds a sequential order when every read's write is known. It then suffices to order the writes of each
//! key.
//!
//! Once the writes are ordered and the implied relation has no cycle, each read comes between its write and
//! the next one in any order that respects the relation. So the search places the writes of each key one
//! after the other, the likely ones first. After each placement it derives all consequences, as in
//! [`saturate`](super::super::saturate), and it backtracks on a contradiction.
//!
//! The relation stays transitively closed. For each event, it stores how many events of each client precede
//! it, and the first event of each client that follows it. A new pair changes a prefix or a suffix of each
//! client's events, up to the first event whose row already implies it.
use super::{super::saturate::Constraints, Bounds, Outcome};
use crate::{
    sessions::facts::{Facts, Source},
    sort,
};

pub(super) struct Ordering<'a> {
    facts: &'a Facts,
    readers: Vec<Vec<u32>>,
    clients: usize,
    /// One table for each `Side`, with a row for each event and a column for each client.
    rows: [Vec<u32>; 2],
    /// The former contents of the rows that changed, and which rows these are, so that changes can be taken
    /// back.
    old: Vec<u32>,
    changed: Vec<(Side, u32)>,
    /// Pairs of events that are still to be added to the relation.
    pairs: Vec<(u32, u32)>,
    /// For each key and each of its writers how many of its writes are placed.
    placed: Vec<Vec<usize>>,
    /// A topological rank for each event. Writes with a lower rank are tried first.
    ranks: &'a [i64],
    steps: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    /// How many events of each client come before.
    Past = 0,
    /// The first event of each client that comes after.
    Future = 1,
}

use Side::{Future, Past};

/// Why a pair was not added to the relation.
enum Stop {
    /// Two writes, or a read and a write, must each come before the other.
    Contradiction,
    Bound(crate::Why),
}

/// A choice point of the search: which client's next write comes next among all writes of the key.
struct Frame {
    /// How many writes at the start of the list are placed already.
    listed: usize,
    key: u32,
    /// The writers to try; `next` is the next one.
    writers: Vec<usize>,
    next: usize,
    /// The length of the undo log before this choice.
    changed: usize,
}

impl<'a> Ordering<'a> {
    pub(super) fn new(constraints: Constraints<'a>) -> Self {
        let Constraints { facts, saturated } = constraints;
        let rows = [saturated.clocks.rows().to_vec(), saturated.first.rows().to_vec()];
        Ordering {
            facts,
            readers: facts.readers(),
            clients: facts.clients(),
            rows,
            old: Vec::new(),
            changed: Vec::new(),
            pairs: Vec::new(),
            placed: facts.writers.iter().map(|writers| vec![0; writers.len()]).collect(),
            ranks: &saturated.ranks,
            steps: 0,
        }
    }

    /// Searches for an order of all events, which `order` then returns. An error is the bound that was
    /// reached.
    pub(super) fn search(&mut self, bounds: &Bounds) -> Result<Outcome, crate::Why> {
        for event in 0..self.facts.len() {
            self.derive_from_past(event);
            self.derive_from_future(event);
        }
        match self.propagate(bounds) {
            Err(Stop::Contradiction) => return Ok(Outcome::Exhausted),
            Err(Stop::Bound(why)) => return Err(why),
            Ok(()) => {}
        }

        let mut writes =
            (0..self.facts.len()).filter(|&event| self.facts.get(event).writes).collect::<Vec<_>>();
        sort::by_key(&mut writes, |&write| (self.ranks[write as usize], write));
        let Some(first) = self.frame(&writes, 0) else { return Ok(Outcome::Found) };
        let mut frames = vec![first];
        while let Some(frame) = frames.last_mut() {
            if let Some(why) = bounds.met(self.steps, self.old.len() * 4) {
                return Err(why);
            }

            // Take back this frame's previous choice, and then try its next writer.
            let placed = &mut self.placed[frame.key as usize];
            if let Some(last) = frame.next.checked_sub(1) {
                placed[frame.writers[last]] -= 1;
            }
            let Frame { changed, key, listed, .. } = *frame;
            let writer = frame.writers.get(frame.next).copied();
            if let Some(writer) = writer {
                placed[writer] += 1;
            }
            frame.next += 1;
            self.undo_to(changed);

            let Some(writer) = writer else {
                frames.pop();
                continue;
            };
            match self.place(key, writer, bounds) {
                Err(Stop::Contradiction) => {}
                Err(Stop::Bound(why)) => return Err(why),
                Ok(()) => match self.frame(&writes, listed) {
                    Some(next) => frames.push(next),
                    None => return Ok(Outcome::Found),
                },
            }
        }
        Ok(Outcome::Exhausted)
    }

    /// Returns the events in an order that respects the relation: sorted by how many events must come before
    /// each.
    pub(super) fn order(&self) -> Vec<usize> {
        let before = |event: u32| self.row(Past, event).iter().map(|&count| u64::from(count)).sum::<u64>();
        let mut order = (0..self.facts.len()).collect::<Vec<_>>();
        sort::by_key(&mut order, |&event| (before(event), event));
        order.into_iter().map(|event| self.facts.get(event).number as usize).collect()
    }

    /// Returns the next placement to make, or none when all writes of the list are placed.
    fn frame(&self, list: &[u32], mut listed: usize) -> Option<Frame> {
        while self.is_placed(*list.get(listed)?) {
            listed += 1;
        }
        let key = self.facts.get(list[listed]).key;
        let next = |writer: &usize| self.next_write(key, *writer);
        let writers = || 0..self.facts.writers[key as usize].len();
        let comes_first =
            |write: u32| !writers().filter_map(|other| next(&other)).any(|other| self.precedes(other, write));
        let mut candidates =
            writers().filter(|writer| next(writer).is_some_and(comes_first)).collect::<Vec<_>>();
        sort::by_key(&mut candidates, |writer| next(writer).map(|write| self.ranks[write as usize]));
        Some(Frame { listed, key, writers: candidates, next: 0, changed: self.changed.len() })
    }

    fn is_placed(&self, write: u32) -> bool {
        let event = self.facts.get(write);
        let writers = &self.facts.writers[event.key as usize];
        let writer = writers.iter().position(|writer| writer.client == event.client).expect("it writes");
        let placed = self.placed[event.key as usize][writer];
        writers[writer].places.get(placed).is_none_or(|&next| event.place < next)
    }

    fn next_write(&self, key: u32, writer: usize) -> Option<u32> {
        let place = self.placed[key as usize][writer];
        let writer = &self.facts.writers[key as usize][writer];
        writer.places.get(place).map(|&place| self.facts.at(writer.client, place))
    }

    /// Orders the write that was just placed before all unplaced writes of its key, and derives the
    /// consequences.
    fn place(&mut self, key: u32, writer: usize, bounds: &Bounds) -> Result<(), Stop> {
        let of = &self.facts.writers[key as usize][writer];
        let write = self.facts.at(of.client, of.places[self.placed[key as usize][writer] - 1]);
        for other in 0..self.placed[key as usize].len() {
            if let Some(later) = self.next_write(key, other) {
                self.pairs.push((write, later));
            }
        }
        self.propagate(bounds)
    }

    fn row(&self, side: Side, event: u32) -> &[u32] {
        let start = event as usize * self.clients;
        &self.rows[side as usize][start..start + self.clients]
    }

    fn precedes(&self, one: u32, other: u32) -> bool {
        let event = self.facts.get(one);
        self.row(Past, other)[event.client as usize] > event.place
    }

    /// Adds the waiting pairs to the relation, and all that follows from them.
    fn propagate(&mut self, bounds: &Bounds) -> Result<(), Stop> {
        while let Some((from, to)) = self.pairs.pop() {
            self.steps += 1;
            if self.precedes(from, to) {
                continue;
            }
            if let Some(why) = bounds.met(self.steps, self.old.len() * 4) {
                return Err(Stop::Bound(why));
            }
            if from == to || self.precedes(to, from) {
                self.pairs.clear();
                return Err(Stop::Contradiction);
            }

            self.add_pair(from, to);
        }
        Ok(())
    }

    /// Adds a pair that is new and closes no cycle, and keeps the relation transitively closed.
    fn add_pair(&mut self, from: u32, to: u32) {
        let earlier = *self.facts.get(from);
        let later = *self.facts.get(to);
        let mut past = self.row(Past, from).to_vec();
        past[earlier.client as usize] = earlier.place + 1;
        let mut future = self.row(Future, to).to_vec();
        future[later.client as usize] = later.place;

        // Everything from `to` on gets this past, and everything up to `from` gets this future.
        for client in 0..self.clients as u32 {
            let events = self.facts.of_client(client);
            let first = future[client as usize].min(events.len() as u32);
            for event in events.start + first..events.end {
                // The relation is transitive, so if this row already has the past, the later rows of its
                // client do too.
                if !self.change(Past, event, &past) {
                    break;
                }
                self.derive_from_past(event);
            }
            for event in (events.start..events.start + past[client as usize]).rev() {
                if !self.change(Future, event, &future) {
                    break;
                }
                self.derive_from_future(event);
            }
        }
    }

    /// Merges more knowledge into a row; false if the row had all of it already.
    fn change(&mut self, side: Side, event: u32, more: &[u32]) -> bool {
        self.steps += 1;
        let start = event as usize * self.clients;
        let row = &mut self.rows[side as usize][start..start + self.clients];
        let knew = |(known, more): (&u32, &u32)| {
            if side == Past { known >= more } else { known <= more }
        };
        if row.iter().zip(more).all(knew) {
            return false;
        }

        self.old.extend_from_slice(row);
        self.changed.push((side, event));
        for (known, more) in row.iter_mut().zip(more) {
            *known = if side == Past { *more.max(known) } else { *more.min(known) };
        }
        true
    }

    fn undo_to(&mut self, changed: usize) {
        while self.changed.len() > changed {
            let Some((side, event)) = self.changed.pop() else { return };
            let old = self.old.len() - self.clients;
            let start = event as usize * self.clients;
            self.rows[side as usize][start..start + self.clients].copy_from_slice(&self.old[old..]);
            self.old.truncate(old);
        }
    }

    /// Any other write of the same key that comes before a read also comes before the write that was read.
    fn derive_from_past(&mut self, reader: u32) {
        let read = self.facts.get(reader);
        let Some(source) = read.source else { return };
        for writer in &self.facts.writers[read.key as usize] {
            let before = self.row(Past, reader)[writer.client as usize];
            let Some(place) = writer.before(before) else { continue };
            let write = self.facts.at(writer.client, place);
            match source {
                Source::Event(source) if source == write => {}
                Source::Event(source) => self.pairs.push((write, source)),
                // Nothing precedes the initial state, so push a contradiction.
                _ => self.pairs.push((write, write)),
            }
        }
    }

    /// A write of the same key that comes after another write comes after the readers of that one.
    fn derive_from_future(&mut self, write: u32) {
        let event = self.facts.get(write);
        if !event.writes {
            return;
        }
        for writer in &self.facts.writers[event.key as usize] {
            let after = self.row(Future, write)[writer.client as usize];
            let Some(place) = writer.from(after) else { continue };
            let later = self.facts.at(writer.client, place);
            let readers = self.readers[write as usize].iter().filter(|&&reader| reader != later);
            self.pairs.extend(readers.map(|&reader| (reader, later)));
        }
    }
}
