//! The anomalies of reads, by their definitions, one read after the other.
//!
//! This is an oracle for transactions that append to lists and read them. A *garbage* read finds a value that
//! nobody appended, and a *future* read one that its own transaction appends later. G1a is a read of an
//! aborted append, and G1b a read of an intermediate state (Adya 1999).
use std::collections::BTreeSet;

use synod_linearizability::{
    Value,
    transactions::{AnomalyKind, Operation, Report, Status, Transaction},
};

/// Returns all appends to a list, with the transaction and the place in it.
fn appends<'t>(
    transactions: &'t [Transaction],
    list: &'t Value,
) -> impl Iterator<Item = (usize, usize, &'t Value)> {
    transactions.iter().enumerate().flat_map(move |(number, transaction)| {
        transaction.operations.iter().enumerate().filter_map(move |(index, operation)| match operation {
            Operation::Append { key, value } if key == list => Some((number, index, value)),
            _ => None,
        })
    })
}

/// A read: (transaction, index of the operation in it, key, list that was read).
type Read<'t> = (usize, usize, &'t Value, &'t [Value]);

/// Returns the reads of the committed transactions, and of those of unknown outcome whose appends such a read
/// saw.
fn reads(transactions: &[Transaction]) -> Vec<Read<'_>> {
    let mut took_effect: Vec<bool> =
        transactions.iter().map(|each| each.status == Status::Committed).collect();
    loop {
        let mut reads: Vec<Read<'_>> = Vec::new();
        for (number, transaction) in
            transactions.iter().enumerate().filter(|(number, _)| took_effect[*number])
        {
            for (index, operation) in transaction.operations.iter().enumerate() {
                if let Operation::Read { key, list: Some(list) } = operation {
                    reads.push((number, index, key, list));
                }
            }
        }

        let mut is_done = true;
        for (_, _, key, list) in &reads {
            for (writer, _, value) in appends(transactions, key) {
                if transactions[writer].status == Status::Unknown
                    && list.contains(value)
                    && !took_effect[writer]
                {
                    took_effect[writer] = true;
                    is_done = false;
                }
            }
        }
        if is_done {
            return reads;
        }
    }
}

/// Asserts that the report has exactly the read anomalies that the definitions give. `text` describes a
/// failure.
pub(crate) fn agree(transactions: &[Transaction], report: &Report, text: impl Fn() -> String) {
    let reads = reads(transactions);
    let mut expected = BTreeSet::new();
    for &(reader, at, key, list) in &reads {
        for (position, value) in list.iter().enumerate() {
            let append = appends(transactions, key).find(|(.., other)| *other == value);
            let Some((writer, index, _)) = append else {
                expected.insert(AnomalyKind::GarbageRead);
                continue;
            };
            if list[..position].contains(value) {
                expected.insert(AnomalyKind::DuplicateElements);
            }
            if transactions[writer].status == Status::Aborted {
                expected.insert(AnomalyKind::G1a);
            }
            if writer == reader && index > at {
                expected.insert(AnomalyKind::FutureRead);
            }
            let is_last = position + 1 == list.len();
            let appends_again =
                appends(transactions, key).any(|(other, later, _)| other == writer && later > index);
            if is_last && appends_again && writer != reader && transactions[writer].status != Status::Aborted
            {
                expected.insert(AnomalyKind::G1b);
            }
        }
    }

    let found: BTreeSet<AnomalyKind> = report.anomalies.iter().map(|anomaly| anomaly.kind).collect();
    let compared = |kind: &&AnomalyKind| {
        use AnomalyKind::*;
        matches!(kind, GarbageRead | DuplicateElements | G1a | G1b | FutureRead)
    };
    assert_eq!(
        found.iter().filter(compared).collect::<Vec<_>>(),
        expected.iter().collect::<Vec<_>>(),
        "{}",
        text()
    );

    // Two reads of a list that do not continue each other: then nothing is read committed.
    let differ = |&(.., key, list): &Read<'_>, &(.., other_key, other_list): &Read<'_>| {
        key == other_key && !list.starts_with(other_list) && !other_list.starts_with(list)
    };
    if reads.iter().any(|one| reads.iter().any(|other| differ(one, other))) {
        let explained =
            [AnomalyKind::IncompatibleOrder, AnomalyKind::GarbageRead, AnomalyKind::DuplicateElements];
        assert!(explained.iter().any(|kind| found.contains(kind)), "{}", text());
    }
}
