//! A cut says which entries of a ledger have taken effect. This file finds the orders in which the changes of
//! a leap can follow a cut. The search that uses them is in [`walk`](super::walk).
use std::sync::Arc;

use super::{
    ledger::{Balances, Effect, Ledger, NEVER},
    subset::Fuel,
};
use crate::hash::FastSet;

/// The answered entries that have taken effect, and the balances after them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Position {
    /// This entry and all later ones were called after some entry of `open` had returned, so they cannot take
    /// effect yet.
    pub(super) next: u32,
    /// The answered entries before `next` that have not taken effect, in ascending order.
    pub(super) open: Vec<u32>,
    /// `None` until the first read, if the start is not known.
    pub(super) balances: Option<Balances>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Cut {
    pub(super) at: Position,
    /// How many entries without a response took effect, of each kind.
    pub(super) used: Arc<[u32]>,
}

/// Changes, and the read that follows them.
#[derive(PartialEq)]
pub(super) struct Leap {
    /// In ascending order.
    pub(super) changes: Vec<u32>,
    /// `None`: the end of the history follows.
    pub(super) read: Option<u32>,
}

/// A cut, and the entries that led to it from the cut before.
pub(super) type Arrival = (Cut, Vec<u32>);

/// One level of the depth-first search in [`Cut::leap`].
struct PathStep {
    cut: Cut,
    /// The length of the order that leads to `cut`.
    order_length: usize,
    /// How many candidates for the next change were tried.
    tried: usize,
}

impl Cut {
    pub(super) fn start(ledger: &Ledger) -> Arrival {
        let at = Position { next: 0, open: Vec::new(), balances: ledger.start.clone() };
        let mut cut = Cut { at, used: vec![0; ledger.unanswered.len()].into() };
        let mut order = Vec::new();
        let with_reads = true;
        cut.admit_calls(ledger, with_reads, &mut order);
        (cut, order)
    }

    /// Makes the balances unknown: until the next read, every transfer counts as covered and every test
    /// passes.
    pub(super) fn forget_balances(&mut self, ledger: &Ledger) {
        self.at.balances = None;
        let with_reads = false;
        self.admit_calls(ledger, with_reads, &mut Vec::new());
    }

    /// Returns the first return of an entry that has not taken effect.
    pub(super) fn deadline(&self, ledger: &Ledger) -> u64 {
        self.at.open.iter().map(|&open| ledger.get(open).returned).min().unwrap_or(NEVER)
    }

    /// Returns the answered entries that were called by `time`, and have not taken effect.
    pub(super) fn left(&self, ledger: &Ledger, time: u64) -> impl Iterator<Item = u32> {
        let all = self.at.open.iter().copied().chain(self.at.next..ledger.entries.len() as u32);
        all.take_while(move |&number| ledger.get(number).call <= time)
            .filter(|&number| ledger.get(number).returned != NEVER)
    }

    /// Processes the calls up to the deadline. Tests that agree with the balances take effect at once, and so
    /// do reads if `with_reads`.
    fn admit_calls(&mut self, ledger: &Ledger, with_reads: bool, order: &mut Vec<u32>) {
        let balances = self.at.balances.clone();
        let is_right = |number: u32| match ledger.get(number).effect {
            Effect::Test { account, amount, is_covered } => {
                balances.as_ref().is_none_or(|balances| (balances[account] >= amount) == is_covered)
            }
            Effect::Read { ref found, adds: 0 } => with_reads && balances.as_ref() == Some(found),
            _ => false,
        };
        order.extend(self.at.open.extract_if(.., |open| is_right(*open)));

        // Admit each entry that was called before the first return of an open entry.
        let mut deadline = self.deadline(ledger);
        while let Some(entry) = ledger.entries.get(self.at.next as usize)
            && entry.call <= deadline
        {
            match entry.returned {
                // Unanswered entries are counted in `used`, and never become open.
                NEVER => {}
                _ if is_right(self.at.next) => order.push(self.at.next),
                returned => {
                    self.at.open.push(self.at.next);
                    deadline = deadline.min(returned);
                }
            }
            self.at.next += 1;
        }
    }

    /// Returns the cut after this change or read, if it can take effect now. For a read, the caller has
    /// already checked the balances that it found.
    fn after(&self, ledger: &Ledger, number: u32, order: &mut Vec<u32>) -> Option<Cut> {
        let entry = ledger.get(number);
        // An entry that was called after the deadline must wait for an open one.
        if number >= self.at.next {
            return None;
        }

        let mut cut = self.clone();
        if let Effect::Change(change) = entry.effect {
            if entry.returned == NEVER {
                let kind = ledger.unanswered.partition_point(|(other, _)| *other < change);
                // The entries of a kind take effect in call order, so this one must be the next unused one.
                let (_, of_kind) = &ledger.unanswered[kind];
                if of_kind.get(cut.used[kind] as usize) != Some(&number) {
                    return None;
                }
                Arc::make_mut(&mut cut.used)[kind] += 1;
            }
            if let Some(balances) = &mut cut.at.balances {
                if change.needs_cover && change.from.is_some_and(|from| balances[from] < change.amount) {
                    return None;
                }
                change.apply(Arc::make_mut(balances), 1);
            }
        } else {
            // A read determines the balances, even if they were unknown before.
            cut.at.balances = ledger.after(number);
        }

        cut.at.open.retain(|&open| open != number);
        order.push(number);
        cut.admit_calls(ledger, ledger.found(number).is_some(), order);
        Some(cut)
    }

    /// Pushes the cuts in which a leap can end. They differ only in which tests came out right on the way, so
    /// one order is enough unless it misses a test. Returns `None` if the fuel is used up, and cuts may be
    /// missing.
    pub(super) fn leap(
        &self,
        ledger: &Ledger,
        leap: &Leap,
        fuel: &mut Fuel,
        arrivals: &mut Vec<Arrival>,
    ) -> Option<()> {
        let unanswered = leap
            .changes
            .iter()
            .copied()
            .filter(|&change| ledger.get(change).returned == NEVER)
            .collect::<Vec<_>>();
        let mut order = Vec::new();
        let mut failed = FastSet::default();
        // Search the orders of the changes depth first. `failed` holds the cuts that were fully explored.
        let mut path = vec![PathStep { cut: self.clone(), order_length: 0, tried: 0 }];

        loop {
            let is_complete = path.len() > leap.changes.len();
            let Some(PathStep { cut, order_length, tried }) = path.last_mut() else { return Some(()) };
            fuel.burn(16)?;
            order.truncate(*order_length);

            let open = cut.at.open.iter().filter(|open| leap.changes.binary_search(open).is_ok());
            if is_complete {
                // All changes have taken effect, so the read or the end of the history follows.
                let end = match leap.read {
                    Some(read) => cut.after(ledger, read, &mut order),
                    None => cut.at.open.is_empty().then(|| cut.clone()),
                };
                if let Some(end) = end {
                    arrivals.push((end, order.clone()));
                }
                // Another order helps only if it could pass a test that this one left open.
                if !cut.at.open.iter().any(|&open| self.may_pass(ledger, open, leap)) {
                    return Some(());
                }
            } else if let Some(&candidate) = open.chain(&unanswered).nth(*tried) {
                *tried += 1;
                if let Some(next) = cut.after(ledger, candidate, &mut order)
                    && !failed.contains(&next)
                {
                    path.push(PathStep { cut: next, order_length: order.len(), tried: 0 });
                }
                continue;
            }

            // Nothing is left to try from this cut, so backtrack.
            if let Some(PathStep { cut, .. }) = path.pop() {
                failed.insert(cut);
            }
        }
    }

    /// Returns whether this entry is a test that may be right at some point of a leap from here.
    pub(super) fn may_pass(&self, ledger: &Ledger, number: u32, leap: &Leap) -> bool {
        let Effect::Test { account, amount, is_covered } = ledger.get(number).effect else { return false };
        let Some(balances) = &self.at.balances else { return true };
        let changes = leap.changes.iter().filter_map(|&change| match ledger.get(change).effect {
            Effect::Change(change) => Some(change.parts()),
            _ => None,
        });
        // In the best case, only the changes that move the balance towards the test's result come before it.
        let helpful = changes.flatten().filter(|&(changed, by)| changed == account && (by > 0) == is_covered);
        (balances[account] + helpful.map(|(_, by)| by).sum::<i64>() >= amount) == is_covered
    }
}
