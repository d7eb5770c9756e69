//! Checks counters and banks by a search from read to read. A counter is a bank with one account.
//!
//! A read reveals the whole state, and changes commute. So between two reads it matters *which* changes took
//! effect, and hardly in which order: they must add up to the difference of the reads. That is a subset sum,
//! which makes these types NP-complete, but a small one while few operations are open or unanswered.
//!
//! [`ledger`] has the operations as sums, [`walk`] searches and defines the terms, [`subset`] finds the
//! changes, and [`cut`] puts them in order.
//!
//! To refute a history, a walk has to exhaust all choices since its start. So when the walk stalls, the last
//! operations are also checked by themselves, from a read on, with all unanswered operations still available.
//! If they have no order, the whole history has none.
//!
//! The *walk* is this search, and an *excerpt* is such a run of last operations. Each further excerpt is
//! twice as long, and waits for a stall that is four times as long.
mod cut;
mod ledger;
mod subset;
mod walk;

use self::{ledger::Ledger, walk::Walk};
use super::{End, Specialist};
use crate::{Options, fast::Operations};

/// The first excerpt is checked after this many steps without progress, and begins this many operations
/// before the furthest one.
const STALL: u64 = 20_000;
const EXCERPT: u32 = 16;

pub(super) struct Sums {
    walk: Walk,
    /// A read that is wrong in every order, so that the walk is not needed.
    out_of_range: Option<u32>,
    /// The steps of the walk since its last progress.
    stalled: u64,
    /// How many excerpts were started since that progress.
    excerpts: u32,
    /// The walk over an excerpt, and the count of steps at which it is given up.
    excerpt: Option<(Walk, u64)>,
}

impl Sums {
    pub(super) fn new(operations: Operations<'_>) -> Option<Self> {
        let ledger = Ledger::of(operations)?;
        let out_of_range = ledger.out_of_range(&operations.events()).map(|(read, _)| read);
        Some(Sums { walk: Walk::new(ledger), out_of_range, stalled: 0, excerpts: 0, excerpt: None })
    }
}

impl Specialist for Sums {
    fn advance(&mut self, steps: &mut u64) -> Option<End> {
        if self.out_of_range.is_some() {
            return Some(End::Refuted);
        }

        // A running excerpt goes before the walk. Only its refutation decides anything: if it ends in another
        // way or reaches its limit, the walk resumes.
        if let Some((excerpt, until)) = &mut self.excerpt {
            match excerpt.advance(steps) {
                Some(End::Refuted) => return Some(End::Refuted),
                None if *steps < *until => {}
                _ => self.excerpt = None,
            }
            return None;
        }

        let furthest = self.furthest();
        let before = *steps;
        let end = self.walk.advance(steps);
        self.stalled += *steps - before;
        if self.furthest() != furthest {
            self.stalled = 0;
            self.excerpts = 0;
        } else if self.stalled >> (2 * self.excerpts) > STALL {
            // Each earlier excerpt quadruples the stall that is needed (the shift divides by 4 for each), and
            // doubles the length of the next. An excerpt gets half as many steps as the stall has taken.
            let ledger = self.walk.ledger.excerpt(furthest, EXCERPT << self.excerpts);
            self.excerpt = ledger.map(|ledger| (Walk::refuting(ledger), *steps + self.stalled / 2));
            self.excerpts += 1;
        }
        end
    }

    fn furthest(&self) -> u32 {
        self.out_of_range.unwrap_or(self.walk.furthest())
    }

    fn bytes(&self) -> usize {
        self.walk.bytes() + self.excerpt.as_ref().map_or(0, |(walk, _)| walk.bytes())
    }
}

/// Returns the answered operations of a short excerpt that ends with `last` and has no order, whatever came
/// before it.
pub(crate) fn refuted_excerpt(operations: Operations<'_>, last: u32, options: &Options) -> Option<Vec<u32>> {
    let whole = Ledger::of(operations)?;
    // A read that is out of range needs no walk: it is wrong by itself, or together with one earlier read.
    if let Some((_, earlier)) = whole.out_of_range(&operations.events()).filter(|(read, _)| *read == last) {
        return Some(earlier.into_iter().chain([last]).collect());
    }

    // Try the shortest excerpts first, since they make the smallest counterexamples.
    [1, 2, 4, 8, 16, 32, 64, 128].into_iter().find_map(|length| {
        let mut walk = Walk::refuting(whole.excerpt(last, length)?);
        if !refutes(&mut walk, options) {
            return None;
        }

        // The read that gave the excerpt its initial balances belongs to the counterexample too.
        let first = whole.read_before(last, length)?;
        let locals = walk.ledger.entries.iter().map(|entry| entry.local);
        let mut kept =
            locals.filter(|&local| !operations.get(local).is_open()).chain([first]).collect::<Vec<_>>();
        kept.sort_unstable();
        Some(kept)
    })
}

/// Returns whether a walk ends in a refutation within `5 * STALL` steps, and within the bounds of `options`.
fn refutes(walk: &mut Walk, options: &Options) -> bool {
    let mut steps = 0;
    while steps < 5 * STALL && options.exceeded(walk.bytes()).is_none() {
        if let Some(end) = walk.advance(&mut steps) {
            return end == End::Refuted;
        }
    }
    false
}
