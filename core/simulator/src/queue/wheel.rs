//! The simulator's event queue: a two-level timing wheel (Varghese, Lauck 1987).
//!
//! Time is divided into ticks, and one rotation of the wheel has `SLOTS` ticks. An event is stored according
//! to how soon it is due:
//!
//! 1. Within one rotation, it is in the list of its tick, which is sorted only when that tick is reached.
//! 2. Within `SLOTS` rotations, it is in the list of its rotation, and moves to the first level when that
//!    rotation begins.
//! 3. Any later event is in an overflow heap.
//!
//! These structures hold small keys, and a slab holds the events. The comparisons of a heap cause branch
//! mispredictions, and here most events are never compared.
use std::{cmp::Reverse, collections::BinaryHeap, mem, num::NonZeroU128};

use synod_protocol::Time;

/// The keys of the events, with these invariants:
///
/// 1. Keys of ticks up to the current one are in `due`, in descending order, so that the next one is the
///    last. No key is 0.
/// 2. Keys of the next `SLOTS` ticks are in `tick_lists`, and their bits in `occupied_ticks` are set.
/// 3. Keys of later rotations, up to `SLOTS` rotations ahead, are in `rotation_lists`, unless they are in
///    `tick_lists`.
/// 4. All other keys are in `overflow`. Cancelled ones stay there, but the first one is never cancelled.
#[derive(Clone)]
struct Keys {
    /// A key is the time, then a sequence number, then the index of the event in the slab, so that one
    /// comparison of 16 bytes orders events.
    due: Vec<u128>,
    current_tick: u64,
    /// For each slot the first of a doubly linked list of keys, so that a run needs no allocation for each
    /// slot, and any key can be removed.
    tick_lists: Box<[u32; SLOTS as usize]>,
    occupied_ticks: [u64; BITMAP_WORDS],
    /// The list heads of the second level, one for each rotation.
    rotation_lists: Box<[u32; SLOTS as usize]>,
    occupied_rotations: [u64; BITMAP_WORDS],
    /// The first tick of the first occupied rotation, or [`NEVER`].
    next_rotation_start: u64,
    overflow: BinaryHeap<Reverse<u128>>,
    /// The tick of the first key in `overflow`, or [`NEVER`].
    overflow_tick: u64,
    /// For each entry of the slab, the key of its event. 0 if the event was cancelled and its key is still in
    /// `overflow`.
    links: Vec<Link>,
    /// The first free entry of the slab. Each free entry names the next one.
    first_free: u32,
    next_sequence: u64,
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

/// A tick is 262 µs and a rotation 67 ms. So most messages and heartbeats are in the first level, which stays
/// in the L1 cache.
const TICK_BITS: u32 = 18;
const SLOTS: u64 = 256;
const BITMAP_WORDS: usize = SLOTS as usize / 64;

fn tick(key: u128) -> u64 {
    (key >> (64 + TICK_BITS)) as u64
}

/// The event queue. Events are stored apart from their keys, so that the code for the keys is compiled once,
/// and not for each type of event.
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
        let mut index = self.keys.first_free;
        if index == NONE {
            index = self.keys.grow();
            self.slab.push(None);
        }
        self.keys.first_free = self.keys.links[index as usize].next;

        // The entry is empty, so there is no event to drop. Checking that at run time would take time for
        // each event.
        mem::forget(self.slab[index as usize].replace(event()));

        let order = self.keys.next_sequence << INDEX_BITS | u64::from(index);
        self.keys.next_sequence += 1;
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
            current_tick: 0,
            tick_lists: Box::new([NONE; SLOTS as usize]),
            occupied_ticks: [0; BITMAP_WORDS],
            rotation_lists: Box::new([NONE; SLOTS as usize]),
            occupied_rotations: [0; BITMAP_WORDS],
            next_rotation_start: NEVER,
            overflow: BinaryHeap::new(),
            overflow_tick: NEVER,
            links: vec![Link { key: 0, next: NONE, previous: NONE }],
            first_free: NONE,
            // Keys begin at 1: 0 stands for none.
            next_sequence: 1,
        }
    }

    fn push(&mut self, key: u128) {
        let tick = tick(key);
        let index = (key & INDEX_MASK) as u32;

        // The subtraction wraps for a tick in the past, which thus falls outside this range.
        if (1..=SLOTS).contains(&tick.wrapping_sub(self.current_tick)) {
            // The event is at most one rotation ahead, so it goes into the list of its tick.
            let slot = (tick % SLOTS) as usize;
            let next = mem::replace(&mut self.tick_lists[slot], index);
            self.link(index, key, next);
            self.occupied_ticks[slot / 64] |= 1 << (slot % 64);
        } else if tick <= self.current_tick {
            // Its tick has begun. `due` is sorted in descending order, so that the earliest key is last.
            let index = self.due.partition_point(|other| *other > key);
            self.due.insert(index, key);
        } else if tick / SLOTS - self.current_tick / SLOTS < SLOTS {
            // It is within reach of the coarse wheel, which has one list for each rotation.
            let slot = (tick / SLOTS % SLOTS) as usize;
            let next = mem::replace(&mut self.rotation_lists[slot], index);
            self.link(index, key, next);
            self.occupied_rotations[slot / 64] |= 1 << (slot % 64);
            self.next_rotation_start = self.next_rotation_start.min(tick / SLOTS * SLOTS);
        } else {
            // It is beyond both wheels, and waits in the heap.
            self.links[index as usize] = Link { key, next: NONE, previous: NONE };
            self.overflow.push(Reverse(key));
            self.overflow_tick = self.overflow_tick.min(tick);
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

        if tick <= self.current_tick {
            let at = self.due.partition_point(|other| *other > key);
            debug_assert_eq!(self.due.get(at), Some(&key), "a cancelled event is queued");
            self.due.remove(at);
        } else if !self.unlink(index, tick) {
            // The key is in the heap, which cannot remove it. Mark it as cancelled, and free its entry when
            // it reaches the front.
            self.links[index as usize].key = 0;
            self.refresh_overflow();
            return index;
        }
        self.set_free(index);
        index
    }

    #[inline(always)]
    fn set_free(&mut self, index: u32) {
        self.links[index as usize].next = self.first_free;
        self.first_free = index;
    }

    /// Removes cancelled keys from the front of `overflow`, and notes the tick of the first one that is left.
    fn refresh_overflow(&mut self) {
        while let Some(Reverse(key)) = self.overflow.peek()
            && let index = (key & INDEX_MASK) as u32
            && self.links[index as usize].key == 0
        {
            self.set_free(index);
            self.overflow.pop();
        }
        self.overflow_tick = self.overflow.peek().map_or(NEVER, |Reverse(key)| tick(*key));
    }

    /// Removes a key from its list, or returns `false` if it is in none. An emptied rotation still counts as
    /// occupied, which does no harm.
    fn unlink(&mut self, index: u32, tick: u64) -> bool {
        let Link { next, previous, .. } = self.links[index as usize];
        let slot = (tick % SLOTS) as usize;
        let rotation = (tick / SLOTS % SLOTS) as usize;

        // A key without a predecessor heads the list of its tick or of its rotation, or is in no list.
        if previous != NONE {
            self.links[previous as usize].next = next;
        } else if self.tick_lists[slot] == index {
            self.tick_lists[slot] = next;
            if next == NONE {
                self.occupied_ticks[slot / 64] &= !(1 << (slot % 64));
            }
        } else if self.rotation_lists[rotation] == index {
            self.rotation_lists[rotation] = next;
        } else {
            return false;
        }
        // If `next` is `NONE`, this writes to the unused entry of the slab.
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
            None => self.pop_from_next_tick(),
        }
    }

    /// Advances to the next tick that has a key, and takes its first key.
    #[inline(never)]
    fn pop_from_next_tick(&mut self) -> Option<NonZeroU128> {
        let mut next_listed_tick = next_occupied(&self.occupied_ticks, self.current_tick);
        // A rotation that begins no later than the next known tick may hold an earlier key, so move its keys
        // to the first level before choosing.
        while self.next_rotation_start <= next_listed_tick.min(self.overflow_tick)
            && self.next_rotation_start != NEVER
        {
            self.cascade_rotation();
            next_listed_tick = next_occupied(&self.occupied_ticks, self.current_tick);
        }

        // The overflow heap has the next tick, or the queue is empty, in which case both are `NEVER`.
        if next_listed_tick >= self.overflow_tick {
            return self.pop_from_overflow(next_listed_tick);
        }

        self.current_tick = next_listed_tick;
        let slot = (next_listed_tick % SLOTS) as usize;
        self.occupied_ticks[slot / 64] &= !(1 << (slot % 64));
        let Link { key, next, .. } = self.links[mem::replace(&mut self.tick_lists[slot], NONE) as usize];
        // Most ticks have one key.
        if next != NONE {
            return self.pop_earliest_of_list(key, next);
        }
        NonZeroU128::new(key)
    }

    /// Begins the next rotation, whose keys move to the first level.
    #[inline(never)]
    fn cascade_rotation(&mut self) {
        // No key lies between the current tick and that rotation, so skip to the tick before it. Every tick
        // of the rotation is then within reach of the first level, where `push` puts its keys.
        self.current_tick = self.next_rotation_start - 1;
        let slot = (self.next_rotation_start / SLOTS % SLOTS) as usize;
        let mut next = mem::replace(&mut self.rotation_lists[slot], NONE);
        while next != NONE {
            let Link { key, next: after, .. } = self.links[next as usize];
            self.push(key);
            next = after;
        }

        self.occupied_rotations[slot / 64] &= !(1 << (slot % 64));
        let rotation = next_occupied(&self.occupied_rotations, self.next_rotation_start / SLOTS);
        self.next_rotation_start = if rotation == NEVER { NEVER } else { rotation * SLOTS };
    }

    /// Advances to the next tick if it has a key in `overflow`. That tick may have more keys in `tick_lists`.
    #[inline(never)]
    fn pop_from_overflow(&mut self, next_listed_tick: u64) -> Option<NonZeroU128> {
        if self.overflow_tick == NEVER {
            return None;
        }

        self.current_tick = self.overflow_tick;
        while self.overflow_tick == self.current_tick {
            self.due.extend(self.overflow.pop().map(|Reverse(key)| key));
            self.refresh_overflow();
        }

        if next_listed_tick == self.current_tick {
            let slot = (next_listed_tick % SLOTS) as usize;
            self.occupied_ticks[slot / 64] &= !(1 << (slot % 64));
            let mut next = mem::replace(&mut self.tick_lists[slot], NONE);
            while next != NONE {
                let Link { key, next: after, .. } = self.links[next as usize];
                self.due.push(key);
                next = after;
            }
        }
        self.sort_and_pop_due()
    }

    /// Returns the earliest of this key and the list that follows it, and moves the others to `due`, which
    /// must be empty.
    #[inline(never)]
    fn pop_earliest_of_list(&mut self, key: u128, mut next: u32) -> Option<NonZeroU128> {
        let second = self.links[next as usize];
        // Two keys need no sort.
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
        self.sort_and_pop_due()
    }

    fn sort_and_pop_due(&mut self) -> Option<NonZeroU128> {
        if self.due.len() > 1 {
            self.due.sort_unstable_by(|a, b| b.cmp(a));
        }
        self.due.pop().and_then(NonZeroU128::new)
    }
}

/// Returns the first tick or rotation after `current` whose slot has its bit set, or [`NEVER`].
#[inline]
fn next_occupied(bitmap: &[u64; BITMAP_WORDS], current: u64) -> u64 {
    let from = (current + 1) % SLOTS;
    let word = (from / 64) as usize;
    let bit = from % 64;
    let upper = bitmap[word] >> bit;
    if upper != 0 {
        return current + 1 + u64::from(upper.trailing_zeros());
    }

    // The search wraps around, and visits the first word again at the end, for its bits below `bit`.
    for words_ahead in 1..=BITMAP_WORDS {
        let bits = bitmap[(word + words_ahead) % BITMAP_WORDS];
        if bits != 0 {
            return current + 1 - bit + 64 * words_ahead as u64 + u64::from(bits.trailing_zeros());
        }
    }
    NEVER
}
