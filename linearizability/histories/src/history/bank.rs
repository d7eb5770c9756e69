//! The accounts of a bank: how many there are, and what they start with.
use std::collections::BTreeSet;

use super::{HistoryBuilder, Start};
use crate::{
    HistoryError, Op, Operation, Output, Return, Value,
    format::{accounts::numbered, truncate::brief},
    sort,
};

/// The number of reads that are used to infer the initial balances.
const MAX_READS: usize = 200;
/// A read is not used for the inference if more than this many transfers may or may not precede it, since
/// each doubles the possible balances.
const MAX_OPEN: usize = 10;

/// A transfer that may have taken effect.
struct Transfer {
    call: u64,
    /// `None` if its outcome is unknown.
    end: Option<u64>,
    from: usize,
    to: usize,
    amount: i64,
}

/// Returns the possible initial balances, by undoing transfers from the `values` of a read that was called at
/// `call`. `begun` are the transfers called before the read returned. Returns `None` if too many of them are
/// uncertain.
fn starts<'t>(
    accounts: usize,
    values: &[Value],
    begun: impl Iterator<Item = &'t Transfer>,
    call: u64,
) -> Option<BTreeSet<Vec<i64>>> {
    let mut balances = vec![0; accounts];
    for (balance, value) in balances.iter_mut().zip(values) {
        if let Value::Number(value) = value {
            *balance = *value;
        }
    }

    let take_back = |balances: &mut Vec<i64>, Transfer { from, to, amount, .. }: &Transfer| {
        balances[*from] += amount;
        balances[*to] -= amount;
    };
    let mut open = Vec::new();
    for transfer in begun {
        // Equal times are concurrent.
        if transfer.end.is_some_and(|end| end < call) {
            take_back(&mut balances, transfer);
        } else {
            open.push(transfer);
        }
    }
    if open.len() > MAX_OPEN {
        return None;
    }

    // Each open transfer may or may not have preceded the read.
    let mut starts = BTreeSet::from([balances]);
    for transfer in open {
        let mut others: Vec<Vec<i64>> = starts.iter().cloned().collect();
        for balances in &mut others {
            take_back(balances, transfer);
        }
        starts.extend(others);
    }
    Some(starts)
}

impl HistoryBuilder {
    /// Reads a separate initial balance for each account.
    pub(super) fn take_balances(&mut self) -> Result<(), HistoryError> {
        let Some(Value::Text(text)) = &self.history.initial else { return Ok(()) };
        let accounts = self.history.accounts;
        let balances = numbered(text, accounts).ok_or_else(|| HistoryError::Start {
            reason: format!(
                "{} lacks a balance for some of the {accounts} accounts, which are counted from 0; give one for each",
                brief(text)
            ),
        })?;
        self.history.start = Start::Balances(balances.into());
        self.history.initial = None;
        Ok(())
    }

    /// Infers the initial balances of a bank whose start is unknown. The first reads show them, except for
    /// the transfers that were concurrent or whose outcome is unknown: any of those may have taken effect
    /// before the read.
    pub(super) fn find_balances(&mut self) {
        let packed = &self.history.operations;
        // Each of several banks has its own initial balances.
        let is_single_bank = packed.windows(2).all(|pair| pair[0].key == pair[1].key);
        if self.history.start != Start::Open || !is_single_bank {
            return;
        }

        let mut reads = Vec::new();
        let mut transfers = Vec::new();
        for Operation { op, call, returned, .. } in self.history.operations() {
            match (op, returned) {
                (Op::Transfer { from, to, amount }, returned) => {
                    let end = returned.as_ref().map(|end| end.at);
                    if returned.is_none_or(|end| end.output != Output::Bool(false)) {
                        let (from, to, amount) = (from as usize, to as usize, i64::from(amount));
                        transfers.push(Transfer { call, end, from, to, amount });
                    }
                }
                (_, Some(Return { at, output: Output::Array(values) })) => reads.push((call, at, values)),
                _ => {}
            }
        }

        sort::by_number(&mut reads, |(call, ..)| *call);
        sort::by_number(&mut transfers, |transfer| transfer.call);
        let starts = reads.iter().take(MAX_READS).filter_map(|(call, end, values)| {
            let begun = transfers.iter().take_while(|transfer| transfer.call <= *end);
            starts(self.history.accounts, values, begun, *call)
        });

        // Each read narrows the possible starts, until one is left.
        let mut possible: Option<BTreeSet<Vec<i64>>> = None;
        for starts in starts {
            possible = Some(match possible {
                None => starts,
                // If the reads contradict each other, no start explains them all, and any will do to show
                // that.
                Some(known) if known.is_disjoint(&starts) => known.into_iter().take(1).collect(),
                Some(known) => known.intersection(&starts).cloned().collect(),
            });
            if let Some(start) =
                possible.as_ref().filter(|starts| starts.len() == 1).and_then(BTreeSet::first)
            {
                self.history.start = Start::Balances(start.clone().into());
                return;
            }
        }
    }

    /// Returns the number of accounts. Fails if reads disagree on it, or a transfer names an account beyond
    /// it.
    pub(super) fn count_accounts(&self) -> Result<usize, HistoryError> {
        let history = &self.history;
        // The line of the first read, and its number of balances.
        let mut read: Option<(usize, usize)> = None;
        let mut named_in_transfers = 0;
        for number in 0..history.len() {
            let line = history.line(number);
            let operation = history.operation(number);
            match (operation.op, operation.returned) {
                (Op::Transfer { from, to, .. }, _) => {
                    named_in_transfers = named_in_transfers.max(from.max(to) as usize + 1)
                }
                (_, Some(Return { output: Output::Array(balances), .. })) => match read {
                    Some((other, accounts)) if accounts != balances.len() => {
                        let found = format!("{} balances", balances.len());
                        return Err(HistoryError::Accounts { line, found, other, accounts });
                    }
                    _ => read = read.or(Some((line, balances.len()))),
                },
                _ => {}
            }
        }

        // Without a read, only the transfers show how many accounts there are.
        let Some((other, accounts)) = read else { return Ok(named_in_transfers) };
        if named_in_transfers > accounts {
            let names_last = |op: Op| match op {
                Op::Transfer { from, to, .. } => from.max(to) as usize + 1 == named_in_transfers,
                _ => false,
            };
            let number = (0..history.len()).find(|&number| names_last(history.operation(number).op));
            let line = history.line(number.expect("the maximum stands somewhere"));
            return Err(HistoryError::Accounts {
                line,
                found: format!("account {}", named_in_transfers - 1),
                other,
                accounts,
            });
        }
        Ok(accounts)
    }
}
