//! The reference implementation of the event queue, over a `BTreeMap`. Tests compare the faster timing wheel with it.
use std::collections::BTreeMap;

use synod_protocol::Time;

#[derive(Clone)]
pub(crate) struct Tree<E> {
    /// The events by their times, and then by the order in which they were queued.
    events: BTreeMap<(Time, u64), E>,
    pushed: u64,
}

impl<E> Tree<E> {
    pub(crate) fn new() -> Self {
        Tree { events: BTreeMap::new(), pushed: 0 }
    }

    pub(crate) fn push(&mut self, at: Time, event: E) -> u64 {
        self.pushed += 1;
        self.events.insert((at, self.pushed), event);
        self.pushed
    }

    pub(crate) fn cancel(&mut self, at: Time, order: u64) {
        self.events.remove(&(at, order));
    }

    pub(crate) fn pop(&mut self) -> (Time, Option<E>) {
        self.events.pop_first().map_or((Time(u64::MAX), None), |((at, _), event)| (at, Some(event)))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &E> {
        self.events.values()
    }
}
