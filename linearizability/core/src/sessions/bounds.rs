//! The limits of a running check.
//!
//! The consistency checks build a precedence *relation* between operations, and store it in tables of vector
//! clocks. Work on these tables is converted into search steps.
use std::cell::Cell;

use crate::{Options, Why};

/// The limits, and the steps spent so far. All parts of a check share the step budget, including those that
/// do not search.
pub struct Bounds {
    pub(crate) options: Options,
    /// The most bytes that a relation has held.
    held: Cell<usize>,
    /// The number of table entries scanned.
    spent: Cell<u64>,
}

/// How many entries of a table can be scanned in the time that a search takes for one step.
const ENTRIES_PER_STEP: u64 = 512;

impl Bounds {
    pub fn new(options: &Options) -> Self {
        Bounds { options: options.started(), held: Cell::new(0), spent: Cell::new(0) }
    }

    /// Notes that a relation holds this many bytes, and returns the first bound that is reached. A bound that
    /// is reached stays reached.
    pub fn hold(&self, bytes: usize) -> Option<Why> {
        self.held.set(self.held.get().max(bytes));
        self.met(0, 0)
    }

    /// Spends steps for scanning this many entries, and returns the first bound that is reached.
    pub fn spend(&self, entries: usize) -> Option<Why> {
        self.spent.set(self.spent.get().saturating_add(entries as u64));
        self.met(0, 0)
    }

    /// Like [`spend`](Bounds::spend), for a table with a row for each event and a column for each client, of
    /// numbers of 32 bits.
    pub fn spend_table(&self, events: usize, clients: usize) -> Option<Why> {
        let entries = events.saturating_mul(clients);
        self.spend(entries).or_else(|| self.met(0, entries.saturating_mul(4)))
    }

    /// Yields the items of a long loop until a bound is reached. The bounds are checked only once every 256
    /// items, because reading the clock is slow.
    pub(crate) fn in_time<T>(&self, items: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
        let may_go_on = |(count, _): &(usize, T)| count % 256 < 255 || self.met(0, 0).is_none();
        items.enumerate().take_while(may_go_on).map(|(_, item)| item)
    }

    fn steps(&self) -> u64 {
        self.spent.get() / ENTRIES_PER_STEP
    }

    /// Returns whether half of the steps or half of the time is spent.
    pub(crate) fn is_half_spent(&self) -> bool {
        let steps = self.options.steps.is_some_and(|limit| self.steps() >= limit / 2);
        steps || self.options.timeout.is_some_and(|limit| self.options.elapsed() >= limit / 2)
    }

    /// Returns the first bound that is reached by a search that took `steps` and holds `bytes`. With zero for
    /// both, it asks whether a bound is reached already.
    pub fn met(&self, steps: u64, bytes: usize) -> Option<Why> {
        let steps = self.options.steps.filter(|limit| self.steps().saturating_add(steps) >= *limit);
        steps.map(Why::Steps).or_else(|| self.options.exceeded(bytes.saturating_add(self.held.get())))
    }
}
