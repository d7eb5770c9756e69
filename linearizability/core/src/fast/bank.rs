//! Transfers do not change the total of a bank, so a read with another total is wrong in every order.
//!
//! One pass over the reads finds such a read. If all totals are right, nothing is proved, and a search
//! decides.
use super::{Operations, Shortcut};
use crate::{
    History, Value,
    history::{Answer, Packed},
    model::AnyObject,
};

pub(super) fn try_decide(operations: Operations<'_>) -> Shortcut {
    let numbered = operations.iter().map(|(local, operation)| (local as usize, operation));
    WrongTotal::among(operations.history, numbered).map_or(Shortcut::DoesNotApply, |wrong| {
        Shortcut::Core(wrong.witness.into_iter().chain([wrong.read]).map(|local| local as u32).collect())
    })
}

/// A read whose balances do not add up to what the bank holds.
pub(crate) struct WrongTotal {
    pub(crate) read: usize,
    /// The read that gives the bank's total, if the initial balances are unknown.
    pub(crate) witness: Option<usize>,
    found: i128,
    expected: i128,
}

impl WrongTotal {
    /// Finds the wrong total that was answered first. `object` has the numbers of the operations on one
    /// object of any type.
    pub(crate) fn first(history: &History, object: impl Iterator<Item = usize> + Clone) -> Option<Self> {
        Self::among(history, object.map(|number| (number, &history.packed()[number])))
    }

    fn among<'a>(
        history: &History,
        operations: impl Iterator<Item = (usize, &'a Packed)> + Clone,
    ) -> Option<Self> {
        let reads = operations.filter_map(|(number, operation)| {
            Some((operation.returned, operation.line, number, total(history, operation)?))
        });
        let (witness, expected) = match AnyObject::of(history) {
            AnyObject::Bank(bank) => (None, i128::from(bank.initial) * bank.accounts as i128),
            AnyObject::Accounts(bank) => match bank.balances {
                Some(balances) => (None, balances.into_iter().map(i128::from).sum()),
                None => reads.clone().min().map(|(.., first, total)| (Some(first), total))?,
            },
            _ => return None,
        };
        let (.., read, found) = reads.filter(|(.., total)| *total != expected).min()?;
        Some(WrongTotal { read, witness, found, expected })
    }

    /// Says what the read does, as in "sums to 777, not 800".
    pub(crate) fn in_words(&self, history: &History) -> String {
        let witness = self.witness.map(|witness| format!(" as line {} does", history.line(witness)));
        format!("sums to {}, not {}{}", self.found, self.expected, witness.unwrap_or_default())
    }
}

/// Returns the sum of the balances that an operation read. Returns `None` if it read none, or one is not a
/// number.
fn total(history: &History, operation: &Packed) -> Option<i128> {
    let Answer::Array(mut node) = operation.class.answer else { return None };
    let mut total = 0;
    while let Some((rest, last)) = history.interner().arrays().pop(node) {
        let Value::Number(balance) = history.interner().value(last)? else { return None };
        node = rest;
        total += i128::from(balance);
    }
    Some(total)
}
