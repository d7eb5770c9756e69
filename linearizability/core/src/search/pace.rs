//! Runs a search in slices, so that its bounds are checked before it is far beyond them.
use super::{Outcome, turns::AnySearch};
use crate::Options;

/// How many steps a search may take before its time and memory are checked again.
///
/// A step of a large set copies megabytes, so the slices get shorter where the memory grows quickly.
pub(crate) struct Pace {
    pub(crate) steps: u64,
    bytes: usize,
}

impl Pace {
    const FIRST_STEPS: u64 = 64;
    const MAX_STEPS: u64 = 1_000;
    /// A slice should add about this many bytes at most.
    const GROWTH: u64 = 2 << 20;

    pub(crate) fn new(bytes: usize) -> Self {
        Pace { steps: Self::FIRST_STEPS, bytes }
    }

    /// Chooses the next slice, after one that ended with this many bytes.
    pub(crate) fn adjust(&mut self, bytes: usize) {
        let grown = bytes.saturating_sub(self.bytes).max(1) as u64;
        // Scale the slice so that it would have added `GROWTH` bytes, but lengthen it eightfold at most.
        let steps = (self.steps * Self::GROWTH / grown).clamp(1, Self::MAX_STEPS.min(8 * self.steps));
        *self = Pace { steps, bytes };
    }
}

/// Runs a search for about `steps`, or until `may_go_on` refuses the bytes that it holds.
pub(crate) fn run_while(
    search: &mut dyn AnySearch,
    steps: u64,
    may_go_on: &mut dyn FnMut(usize) -> bool,
) -> Outcome {
    let end = search.steps().saturating_add(steps);
    let mut pace = Pace::new(search.bytes());
    while search.steps() < end {
        let outcome = search.run(pace.steps.min(end - search.steps()));
        if outcome != Outcome::OutOfSteps {
            return outcome;
        }
        let bytes = search.bytes();
        if !may_go_on(bytes) {
            break;
        }
        pace.adjust(bytes);
    }
    Outcome::OutOfSteps
}

/// Runs a search for about `steps`, within the time and the memory of `options`.
pub(crate) fn run_within(search: &mut dyn AnySearch, steps: u64, options: &Options) -> Outcome {
    run_while(search, steps, &mut |bytes| options.exceeded(bytes).is_none())
}
