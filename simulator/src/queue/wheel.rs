//! A two-level timing wheel (Varghese, Lauck 1987). A near event is stored in the slot of its tick, unsorted until the hand reaches it. A
//! later event is stored in the slot of its turn of the wheel, and moves to the first level when that turn begins. All others are in a
//! heap. These structures hold small keys, and a slab holds the events.
//!
//! The comparisons of a heap cause branch mispredictions. Here, most events are never compared.
//!
//! A tick is the time span of one slot, the hand is the current tick, and a turn is one revolution of `RING` ticks. Marks are bitmaps of
//! the slots that may hold keys.
use std::{cmp::Reverse, collections::BinaryHeap, mem, num::NonZeroU128};

use synod_protocol::Time;

/// The keys of the events, with these invariants:
///
/// 1. Keys of ticks up to the hand are in `due`, in descending order, so that the next one is the last. No key is 0.
/// 2. Keys of the next `RING` ticks are in `ring`, and their slots are marked.
/// 3. Keys of the turns after the hand's, up to `RING` turns ahead, are in `turns`, unless they are in `ring`.
/// 4. All other keys are in `far`. Cancelled ones stay there, but the first one is never cancelled.
#[derive(Clone)]
struct Keys {
    /// A key is the time, then a running number, then the index of the event in the slab, so that one comparison of 16 bytes
    /// orders events.
    due: Vec<u128>,
    hand: u64,
    /// For each slot the first of a doubly linked list of keys, so that a run needs no allocation for each slot, and any key
    /// can be removed.
    ring: Box<[u32; RING as usize]>,
    marks: [u64; MARK_WORDS],
    /// The list heads for turns of the wheel.
    turns: Box<[u32; RING as usize]>,
    turn_marks: [u64; MARK_WORDS],
    /// The first tick of the first marked turn, or [`NEVER`].
    next_turn: u64,
    far: BinaryHeap<Reverse<u128>>,
    /// The tick of the first key in `far`, or [`NEVER`].
    far_tick: u64,
    /// For each entry of the slab, the key of its event. 0 if the event was cancelled and its key is still in `far`.
    links: Vec<Link>,
    /// The first free entry of the slab. Each free entry names the next one.
    free: u32,
    pushed: u64,
}

#[derive(Clone, Copy)]
struct Link {
    key: u128,
    next: u32,
    previous: u32,
}

/// Ends a list. No event has this entry of the slab, so that links to it may be written without a check.
const NONE: u32 = 0;
/// After all ticks.
const NEVER: u64 = u64::MAX;

/// The lowest bits of a key hold the event's index in the slab.
const INDEX_BITS: u32 = 26;
const INDEX_MASK: u128 = (1 << INDEX_BITS) - 1;

/// A tick is 262 µs and the ring 67 ms. So most messages and heartbeats are in the ring, and it stays in the L1 cache.
const TICK_BITS: u32 = 18;
const RING: u64 = 256;
const MARK_WORDS: usize = RING as usize / 64;

fn tick(key: u128) -> u64 {
    (key >> (64 + TICK_BITS)) as u64
}

/// The events are apart from the keys, so that the code for these is compiled once and not for each type of event.
#[derive(Clone)]
pub(crate) struct Wheel<E> {
    keys: Keys,
    slab: Vec<Option<E>>,
}

impl<E> Wheel<E> {
    pub(crate) fn new() -> Self {
        Wheel { keys: Keys::new(), slab: vec![None] }
    }

    /// Queues an event, and returns its `order`: the lower half of its key, which `cancel` needs.
    #[inline(always)]
    pub(crate) fn push(&mut self, at: Time, event: impl FnOnce() -> E) -> u64 {
        let mut index = self.keys.free;
        if index == NONE {
            index = self.keys.grow();
            self.slab.push(None);
        }
        self.keys.free = self.keys.links[index as usize].next;
        // The entry is empty, so there is no event to drop. Checking that at run time would take time for each event.
        mem::forget(self.slab[index as usize].replace(event()));
        let order = self.keys.pushed << INDEX_BITS | u64::from(index);
        self.keys.pushed += 1;
        self.keys.push(u128::from(at.0) << 64 | u128::from(order));
        order
    }

    /// Removes a queued event.
    pub(crate) fn cancel(&mut self, at: Time, order: u64) {
        self.slab[self.keys.cancel(at, order) as usize] = None;
    }

    #[inline(always)]
    pub(crate) fn pop(&mut self) -> (Time, Option<E>) {
        let Some(key) = self.keys.pop() else { return (Time(NEVER), None) };
        let index = (key.get() & INDEX_MASK) as u32;
        self.keys.set_free(index);
        (Time((key.get() >> 64) as u64), self.slab[index as usize].take())
    }

    /// Iterates over the events in no particular order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &E> {
        self.slab.iter().flatten()
    }
}

impl Keys {
    fn new() -> Self {
        Keys {
            due: Vec::new(),
            hand: 0,
            ring: Box::new([NONE; RING as usize]),
            marks: [0; MARK_WORDS],
            turns: Box::new([NONE; RING as usize]),
            turn_marks: [0; MARK_WORDS],
            next_turn: NEVER,
            far: BinaryHeap::new(),
            far_tick: NEVER,
            links: vec![Link { key: 0, next: NONE, previous: NONE }],
            free: NONE,
            // Keys begin at 1: 0 stands for none.
            pushed: 1,
        }
    }

    fn push(&mut self, key: u128) {
        let tick = tick(key);
        let index = (key & INDEX_MASK) as u32;
        if (1..=RING).contains(&tick.wrapping_sub(self.hand)) {
            let slot = (tick % RING) as usize;
            let next = mem::replace(&mut self.ring[slot], index);
            self.link(index, key, next);
            self.marks[slot / 64] |= 1 << (slot % 64);
        } else if tick <= self.hand {
            let index = self.due.partition_point(|other| *other > key);
            self.due.insert(index, key);
        } else if tick / RING - self.hand / RING < RING {
            let slot = (tick / RING % RING) as usize;
            let next = mem::replace(&mut self.turns[slot], index);
            self.link(index, key, next);
            self.turn_marks[slot / 64] |= 1 << (slot % 64);
            self.next_turn = self.next_turn.min(tick / RING * RING);
        } else {
            self.links[index as usize] = Link { key, next: NONE, previous: NONE };
            self.far.push(Reverse(key));
            self.far_tick = self.far_tick.min(tick);
        }
    }

    /// Puts a key at the front of a list.
    #[inline(always)]
    fn link(&mut self, index: u32, key: u128, next: u32) {
        self.links[index as usize] = Link { key, next, previous: NONE };
        // This is written even if there is no next one, because the processor could not predict the branch.
        self.links[next as usize].previous = index;
    }

    /// Removes the key of an event that waits, and returns the event's index in the slab.
    fn cancel(&mut self, at: Time, order: u64) -> u32 {
        let key = u128::from(at.0) << 64 | u128::from(order);
        let index = (key & INDEX_MASK) as u32;
        let tick = tick(key);
        if tick <= self.hand {
            let at = self.due.partition_point(|other| *other > key);
            debug_assert_eq!(self.due.get(at), Some(&key), "a cancelled event is queued");
            self.due.remove(at);
        } else if !self.unlink(index, tick) {
            // The key is in the heap, which cannot remove it. Mark it as cancelled, and free its entry when it reaches the front.
            self.links[index as usize].key = 0;
            self.refresh_far();
            return index;
        }
        self.set_free(index);
        index
    }

    #[inline(always)]
    fn set_free(&mut self, index: u32) {
        self.links[index as usize].next = self.free;
        self.free = index;
    }

    /// Removes cancelled keys from the front of `far`, and notes the tick of the first one that is left.
    fn refresh_far(&mut self) {
        while let Some(Reverse(key)) = self.far.peek()
            && let index = (key & INDEX_MASK) as u32
            && self.links[index as usize].key == 0
        {
            self.set_free(index);
            self.far.pop();
        }
        self.far_tick = self.far.peek().map_or(NEVER, |Reverse(key)| tick(*key));
    }

    /// Removes a key from its list. `false`: it is in none. A turn that is left without keys keeps its mark, which does no harm.
    fn unlink(&mut self, index: u32, tick: u64) -> bool {
        let Link { next, previous, .. } = self.links[index as usize];
        let slot = (tick % RING) as usize;
        let turn = (tick / RING % RING) as usize;
        if previous != NONE {
            self.links[previous as usize].next = next;
        } else if self.ring[slot] == index {
            self.ring[slot] = next;
            if next == NONE {
                self.marks[slot / 64] &= !(1 << (slot % 64));
            }
        } else if self.turns[turn] == index {
            self.turns[turn] = next;
        } else {
            return false;
        }
        self.links[next as usize].previous = previous;
        true
    }

    /// Adds a free entry for the slab, and returns its index.
    #[cold]
    fn grow(&mut self) -> u32 {
        let index = self.links.len();
        assert!(index < 1 << INDEX_BITS, "fewer than 2^{INDEX_BITS} events are queued");
        self.links.push(Link { key: 0, next: NONE, previous: NONE });
        index as u32
    }

    #[inline]
    fn pop(&mut self) -> Option<NonZeroU128> {
        match self.due.pop() {
            Some(key) => NonZeroU128::new(key),
            None => self.advance_hand(),
        }
    }

    /// Moves the hand to the next tick that has a key, and takes its first key.
    #[inline(never)]
    fn advance_hand(&mut self) -> Option<NonZeroU128> {
        let mut next_ring_tick = next_mark(&self.marks, self.hand);
        while self.next_turn <= next_ring_tick.min(self.far_tick) && self.next_turn != NEVER {
            self.cascade_turn();
            next_ring_tick = next_mark(&self.marks, self.hand);
        }
        // This also covers the end, when both are `NEVER`.
        if next_ring_tick >= self.far_tick {
            return self.advance_to_far(next_ring_tick);
        }
        self.hand = next_ring_tick;
        let slot = (next_ring_tick % RING) as usize;
        self.marks[slot / 64] &= !(1 << (slot % 64));
        let Link { key, next, .. } = self.links[mem::replace(&mut self.ring[slot], NONE) as usize];
        // Most ticks have one key.
        if next != NONE {
            return self.first_of(key, next);
        }
        NonZeroU128::new(key)
    }

    /// Begins the next turn, whose keys go into the ring.
    #[inline(never)]
    fn cascade_turn(&mut self) {
        // There is no key between the hand and that turn, and now all ticks of the turn have their slots.
        self.hand = self.next_turn - 1;
        let slot = (self.next_turn / RING % RING) as usize;
        let mut next = mem::replace(&mut self.turns[slot], NONE);
        while next != NONE {
            let Link { key, next: after, .. } = self.links[next as usize];
            self.push(key);
            next = after;
        }
        self.turn_marks[slot / 64] &= !(1 << (slot % 64));
        let turn = next_mark(&self.turn_marks, self.next_turn / RING);
        self.next_turn = if turn == NEVER { NEVER } else { turn * RING };
    }

    /// Moves the hand to the next tick if it has a key in `far`. It may have others in the ring.
    #[inline(never)]
    fn advance_to_far(&mut self, next_ring_tick: u64) -> Option<NonZeroU128> {
        if self.far_tick == NEVER {
            return None;
        }
        self.hand = self.far_tick;
        while self.far_tick == self.hand {
            self.due.extend(self.far.pop().map(|Reverse(key)| key));
            self.refresh_far();
        }
        if next_ring_tick == self.hand {
            let slot = (next_ring_tick % RING) as usize;
            self.marks[slot / 64] &= !(1 << (slot % 64));
            let mut next = mem::replace(&mut self.ring[slot], NONE);
            while next != NONE {
                let Link { key, next: after, .. } = self.links[next as usize];
                self.due.push(key);
                next = after;
            }
        }
        self.first_due()
    }

    /// Takes the first of this key and of the list that follows it. `due` is empty.
    #[inline(never)]
    fn first_of(&mut self, key: u128, mut next: u32) -> Option<NonZeroU128> {
        let second = self.links[next as usize];
        if second.next == NONE {
            self.due.push(key.max(second.key));
            return NonZeroU128::new(key.min(second.key));
        }
        self.due.push(key);
        while next != NONE {
            let Link { key, next: after, .. } = self.links[next as usize];
            self.due.push(key);
            next = after;
        }
        self.first_due()
    }

    fn first_due(&mut self) -> Option<NonZeroU128> {
        if self.due.len() > 1 {
            self.due.sort_unstable_by(|a, b| b.cmp(a));
        }
        self.due.pop().and_then(NonZeroU128::new)
    }
}

/// Returns the next tick after this one whose slot is marked, or [`NEVER`].
#[inline]
fn next_mark(marks: &[u64; MARK_WORDS], hand: u64) -> u64 {
    let from = (hand + 1) % RING;
    let word = (from / 64) as usize;
    let bit = from % 64;
    let upper = marks[word] >> bit;
    if upper != 0 {
        return hand + 1 + u64::from(upper.trailing_zeros());
    }
    // The first word comes again at the end, for its lower part.
    for words_ahead in 1..=MARK_WORDS {
        let marks = marks[(word + words_ahead) % MARK_WORDS];
        if marks != 0 {
            return hand + 1 - bit + 64 * words_ahead as u64 + u64::from(marks.trailing_zeros());
        }
    }
    NEVER
}
