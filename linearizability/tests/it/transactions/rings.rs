//! Cycles through very many transactions: found as they are, and in time.
//!
//! In a `wr` dependency the later transaction reads the earlier one's append. In an `rw` dependency it
//! appends what the earlier one missed. A cycle is G1c without an `rw`, G-single with one, G-nonadjacent with
//! several that are apart, and G2 with two in a row.
use synod_linearizability::transactions::{Operation, Transaction, TransactionHistory, check};

use super::report;

/// Each transaction depends on the one before it, and the first on the last: by `wr`, or, where `is_rw` says
/// so, by `rw`.
fn ring(length: i64, is_rw: impl Fn(i64) -> bool) -> Vec<Transaction> {
    let transaction = |number: i64| {
        let before = (number + length - 1) % length;
        let out = if is_rw(number) { Operation::read(number, []) } else { Operation::append(number, 1) };
        let into = if is_rw(before) { Operation::append(before, 1) } else { Operation::read(before, [1]) };
        Transaction::called(number as u64, 0, [out, into]).committed(9)
    };
    (0..length).map(transaction).collect()
}

#[track_caller]
fn expect(ring: Vec<Transaction>, kind: &str, is_shortest: bool) {
    let length = ring.len();
    let report = report(ring);
    let found: Vec<_> = report
        .anomalies
        .iter()
        .map(|anomaly| (anomaly.kind.name(), anomaly.cycle.len(), anomaly.is_shortest))
        .collect();
    assert_eq!(found, [(kind.to_owned(), length, is_shortest)]);
}

#[test]
#[ignore = "slow"]
fn a_long_cycle_is_found_and_named() {
    for length in [2, 3, 40, 300] {
        expect(ring(length, |_| false), "G1c", true);
        expect(ring(length, |number| number == length / 2), "G-single", true);
        expect(ring(length, |_| true), "G2", true);
        expect(ring(2 * length, |number| number % 2 == 0), "G-nonadjacent", true);
        expect(ring(2 * length + 1, |number| number % 2 == 0), "G2", true);
    }
}

/// The search for a shorter cycle is abandoned, and the report says so.
#[test]
#[ignore = "slow"]
fn a_vast_cycle_costs_no_square() {
    expect(ring(4_000, |_| false), "G1c", false);
}

/// A search from each transaction of the long chain would be too much work to find the shortest cycle.
#[test]
#[ignore = "slow"]
fn a_cycle_of_registers_is_found_behind_a_long_chain() {
    let mut transactions = ring(3, |_| false);
    let link = |number: i64| {
        let read = if number == 10 { Operation::read(9, []) } else { Operation::read(number - 1, [1]) };
        let operations = [read, Operation::append(number, 1)];
        Transaction::called(number as u64, 0, operations).committed(9)
    };
    transactions.splice(..0, (10..5_000).map(link));

    let report = check(&TransactionHistory::of_registers(transactions).expect("a history"));
    let found: Vec<_> =
        report.anomalies.iter().map(|anomaly| (anomaly.cycle.len(), anomaly.is_shortest)).collect();
    assert_eq!(found, [(3, true)]);
}

/// Many returns lie between the write and the stale read, and must not make that cycle look long.
#[test]
fn a_step_in_real_time_counts_once() {
    let mut transactions = vec![
        Transaction::called(0, 0, [Operation::append(0, 1), Operation::append(1, 1)]).committed(10),
        Transaction::called(1, 1, [Operation::read(1, [1])]).committed(300),
        Transaction::called(2, 400, [Operation::read(0, [])]).committed(410),
    ];
    for number in 10..25 {
        let write = Transaction::called(number as u64, 4, [Operation::append(number, 1)]);
        transactions.push(write.committed(10 * number as u64));
    }

    let report = check(&TransactionHistory::of_registers(transactions).expect("a history"));
    assert_eq!(Vec::from_iter(report.anomalies.iter().map(|anomaly| anomaly.cycle.len())), [2]);
}
