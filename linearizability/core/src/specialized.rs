//! Searches that know their data type: sets, locks, counters and banks.
//!
//! The general search tries every order of the open operations. Where operations commute, as increments do,
//! or operations on different elements of a set, it wastes its time on orders that all lead to the same
//! state. A [`Specialist`] does not distinguish these orders. But each of its steps costs more, so it takes
//! over only when the general search has stalled.
mod frontier;
mod lock;
mod set;
pub(crate) mod sums;
#[cfg(test)]
mod tests;

use crate::{
    DataType,
    fast::Operations,
    search::{Outcome, turns::AnySearch},
};

/// A search for one data type. Operations are numbered within their object.
trait Specialist: Send {
    /// Does one bounded piece of work, and adds its cost to `steps`. Returns the result once the search is
    /// over, and `None` while it must be called again.
    fn advance(&mut self, steps: &mut u64) -> Option<End>;
    /// Returns the operation with the latest return that the search has come to.
    fn furthest(&self) -> u32;
    /// Estimates the memory that the search holds.
    fn bytes(&self) -> usize;
}

/// The result of a specialist's search.
#[derive(Debug, PartialEq, Eq)]
enum End {
    /// A linearization of the operations.
    Order(Vec<u32>),
    /// The operations that were called before the furthest one returned have no linearization.
    Refuted,
    /// One piece of work was too large, so the object is left to the general search.
    GaveUp,
}

/// Returns the specialist for these operations, if there is one that understands them all.
fn specialist(operations: Operations<'_>) -> Option<Box<dyn Specialist + '_>> {
    Some(match operations.history.data_type() {
        DataType::Set => Box::new(set::Sweep::new(operations)),
        DataType::Counter | DataType::Bank => Box::new(sums::Sums::new(operations)?),
        _ => Box::new(lock::Sweep::new(operations)?),
    })
}

/// Backs a general search with the specialist of its type, if the type has one.
pub(crate) fn backed<'a>(
    general: Box<dyn AnySearch + 'a>,
    operations: Operations<'a>,
) -> Box<dyn AnySearch + 'a> {
    use DataType::{Bank, Counter, FencedLock, Lock, ReentrantLock, Set};
    if !matches!(operations.history.data_type(), Set | Counter | Bank | Lock | ReentrantLock | FencedLock) {
        return general;
    }
    Box::new(Relay {
        operations,
        general,
        last_progress: Milestone::default(),
        backup: Backup::Waiting,
        specialist_steps: 0,
    })
}

// A step is the unit of work of both searches. The specialists scale their costs to it.

/// The general search has stalled after this many steps without reaching a later operation.
const STALL_STEPS: u64 = 100_000;
/// The general search has also stalled once it is [`STALL_STEPS`] behind a pace of this many steps per
/// operation.
const GENERAL_STEPS_PER_OPERATION: u64 = 100;
/// Each step on a whole set copies the set, so there the general search has stalled after this many in all.
const WHOLE_SET_STALL_STEPS: u64 = 2_000;
/// A specialist runs alone while it takes at most this many steps for each operation that it has passed.
const SPECIALIST_STEPS_PER_OPERATION: u64 = 3_000;

/// A general search, and the specialist that takes over from it.
struct Relay<'a> {
    operations: Operations<'a>,
    general: Box<dyn AnySearch + 'a>,
    last_progress: Milestone,
    backup: Backup<'a>,
    specialist_steps: u64,
}

/// The furthest point that the general search was seen to reach.
#[derive(Clone, Copy, Default)]
struct Milestone {
    /// The number of the operation, which also estimates how many operations the search has passed.
    operation: u32,
    /// The steps that the search had taken by then.
    steps: u64,
}

/// The stage of the specialist.
enum Backup<'a> {
    /// The general search has not stalled, so no specialist has been created.
    Waiting,
    Running(Box<dyn Specialist + 'a>),
    /// The specialist found this linearization.
    Found(Vec<u32>),
    /// The specialist proved that no order gets past the return of the operation `stuck`.
    Refuted {
        stuck: u32,
    },
    /// No specialist understands the operations, or it gave up.
    Gone,
}

impl Relay<'_> {
    /// Records the progress of the general search, and returns whether it is too slow to continue alone.
    fn has_stalled(&mut self) -> bool {
        let operation = self.general.stuck().unwrap_or(0);
        let steps = self.general.steps();
        if operation > self.last_progress.operation {
            self.last_progress = Milestone { operation, steps };
        }

        if self.operations.history.is_read_whole() {
            return steps > WHOLE_SET_STALL_STEPS;
        }

        // The steps that led to progress do not count against the search, but only up to a fixed number per
        // operation. Without that cap, a search that crawls forward would never count as stalled.
        let max_credit = GENERAL_STEPS_PER_OPERATION * u64::from(self.last_progress.operation);
        let credit = self.last_progress.steps.min(max_credit);
        steps > credit + STALL_STEPS
    }
}

impl AnySearch for Relay<'_> {
    fn run(&mut self, budget: u64) -> Outcome {
        // The specialist is created at the first stall, so an easy history never pays for it.
        if matches!(self.backup, Backup::Waiting) && self.has_stalled() {
            self.backup = specialist(self.operations).map_or(Backup::Gone, Backup::Running);
        }

        // Unless the specialist makes good progress, the search that has had fewer steps runs next.
        let is_due = self.runs_alone() || self.specialist_steps < self.general.steps();
        let specialist = match &mut self.backup {
            Backup::Running(specialist) if is_due => specialist,
            _ => return self.general.run(budget),
        };

        // Advance the specialist until it has a result or has used up the budget.
        let until = self.specialist_steps.saturating_add(budget);
        while self.specialist_steps < until {
            let Some(end) = specialist.advance(&mut self.specialist_steps) else { continue };
            let (backup, outcome) = match end {
                End::Order(order) => (Backup::Found(order), Outcome::Found),
                End::Refuted => (Backup::Refuted { stuck: specialist.furthest() }, Outcome::Exhausted),
                // The object is still undecided, and the next call runs the general search.
                End::GaveUp => (Backup::Gone, Outcome::OutOfSteps),
            };
            self.backup = backup;
            return outcome;
        }
        Outcome::OutOfSteps
    }

    fn runs_alone(&self) -> bool {
        let Backup::Running(specialist) = &self.backup else { return false };
        self.specialist_steps <= SPECIALIST_STEPS_PER_OPERATION * u64::from(specialist.furthest())
    }

    fn order(&self) -> Vec<u32> {
        if let Backup::Found(order) = &self.backup { order.clone() } else { self.general.order() }
    }

    fn steps(&self) -> u64 {
        self.specialist_steps + self.general.steps()
    }

    fn stuck(&self) -> Option<u32> {
        if let Backup::Refuted { stuck } = self.backup { Some(stuck) } else { self.general.stuck() }
    }

    fn furthest(&self) -> Option<u32> {
        let backup =
            if let Backup::Running(specialist) = &self.backup { Some(specialist.furthest()) } else { None };
        self.stuck().max(backup)
    }

    fn states_when_stuck(&self) -> Vec<String> {
        // A specialist reports no states, and those of the general search may belong to another operation.
        if let Backup::Refuted { .. } = self.backup { Vec::new() } else { self.general.states_when_stuck() }
    }

    fn bytes(&self) -> usize {
        let backup = if let Backup::Running(specialist) = &self.backup { specialist.bytes() } else { 0 };
        self.general.bytes() + backup
    }
}
