//! The reference implementation of the event queue, over a `BTreeMap`. Tests compare the faster timing wheel
//! with it.
use std::collections::BTreeMap;

use synod_protocol::Time;

#[derive(Clone)]
pub(crate) struct Tree<E> {
    /// The events by their times, and then by the order in which they were queued.
    events: BTreeMap<(Time, u64), E>,
    last_sequence_number: u64,
}

impl<E> Tree<E> {
    pub(crate) fn new() -> Self {
        Tree { events: BTreeMap::new(), last_sequence_number: 0 }
    }

    /// Queues an event, and returns its sequence number, which `cancel` takes.
    pub(crate) fn push(&mut self, at: Time, event: E) -> u64 {
        self.last_sequence_number += 1;
        self.events.insert((at, self.last_sequence_number), event);
        self.last_sequence_number
    }

    pub(crate) fn cancel(&mut self, at: Time, sequence_number: u64) {
        self.events.remove(&(at, sequence_number));
    }

    /// Removes the earliest event. An empty queue returns the greatest time and `None`.
    pub(crate) fn pop(&mut self) -> (Time, Option<E>) {
        self.events.pop_first().map_or((Time(u64::MAX), None), |((at, _), event)| (at, Some(event)))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &E> {
        self.events.values()
    }
}
