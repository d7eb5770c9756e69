//! Searches that know their data type: sets, locks, counters and banks.
//!
//! The general search tries every order of the open operations. Where operations commute, as increments do,
//! or operations on different elements of a set, it gets lost among orders that all end alike. A
//! [`Specialist`] does not tell these orders apart. But each of its steps costs more, so it takes over only
//! when the general search has stalled.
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
    /// Does one bounded piece of work, and adds its cost to `steps`. Returns the end, if that is reached.
    fn advance(&mut self, steps: &mut u64) -> Option<End>;
    /// Returns the operation with the latest return that the search has come to.
    fn furthest(&self) -> u32;
    fn bytes(&self) -> usize;
}

#[derive(Debug, PartialEq, Eq)]
enum End {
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
    Box::new(Relay { operations, general, progress: (0, 0), backup: Backup::Waiting, steps: 0 })
}

/// The general search has stalled after this many steps without progress.
const STALL_STEPS: u64 = 100_000;
/// It has also stalled if it takes more steps than this for each operation that it passes.
const GENERAL_STEPS: u64 = 100;
/// Each step on a whole set copies the set, so there the general search gets only this many in all.
const WHOLE_SET_STEPS: u64 = 2_000;
/// A specialist runs alone while it takes at most this many steps for each operation that it has passed.
const SPECIALIST_STEPS: u64 = 3_000;

/// A general search, and the specialist that takes over from it.
struct Relay<'a> {
    operations: Operations<'a>,
    general: Box<dyn AnySearch + 'a>,
    /// The furthest operation of the general search, and its steps when it got there.
    progress: (u32, u64),
    backup: Backup<'a>,
    /// The steps of the specialist.
    steps: u64,
}

enum Backup<'a> {
    Waiting,
    Running(Box<dyn Specialist + 'a>),
    Found(Vec<u32>),
    Refuted {
        stuck: u32,
    },
    /// No specialist understands the operations, or it gave up.
    Gone,
}

impl Relay<'_> {
    fn has_stalled(&mut self) -> bool {
        let furthest = self.general.stuck().unwrap_or(0);
        let steps = self.general.steps();
        let (known, _) = self.progress;
        if furthest > known {
            self.progress = (furthest, steps);
        }

        let (passed, steps_until_then) = self.progress;
        let allowed = if self.operations.history.is_read_whole() {
            WHOLE_SET_STEPS
        } else {
            STALL_STEPS + steps_until_then.min(GENERAL_STEPS * u64::from(passed))
        };
        steps > allowed
    }
}

impl AnySearch for Relay<'_> {
    fn run(&mut self, steps: u64) -> Outcome {
        if matches!(self.backup, Backup::Waiting) && self.has_stalled() {
            self.backup = specialist(self.operations).map_or(Backup::Gone, Backup::Running);
        }

        // Unless the specialist makes good progress, the search that has had fewer steps runs next.
        let is_due = self.runs_alone() || self.steps < self.general.steps();
        let specialist = match &mut self.backup {
            Backup::Running(specialist) if is_due => specialist,
            _ => return self.general.run(steps),
        };

        let until = self.steps.saturating_add(steps);
        while self.steps < until {
            let Some(end) = specialist.advance(&mut self.steps) else { continue };
            let outcome;
            (self.backup, outcome) = match end {
                End::Order(order) => (Backup::Found(order), Outcome::Found),
                End::Refuted => (Backup::Refuted { stuck: specialist.furthest() }, Outcome::Exhausted),
                End::GaveUp => (Backup::Gone, Outcome::OutOfSteps),
            };
            return outcome;
        }
        Outcome::OutOfSteps
    }

    fn runs_alone(&self) -> bool {
        let Backup::Running(specialist) = &self.backup else { return false };
        self.steps <= SPECIALIST_STEPS * u64::from(specialist.furthest())
    }

    fn order(&self) -> Vec<u32> {
        if let Backup::Found(order) = &self.backup { order.clone() } else { self.general.order() }
    }

    fn steps(&self) -> u64 {
        self.steps + self.general.steps()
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
        if let Backup::Refuted { .. } = self.backup { Vec::new() } else { self.general.states_when_stuck() }
    }

    fn bytes(&self) -> usize {
        let backup = if let Backup::Running(specialist) = &self.backup { specialist.bytes() } else { 0 };
        self.general.bytes() + backup
    }
}
