//! Tests one history for each anomaly of the literature: its name, its explanation, and the models that it
//! rules out.
//!
//! Transactions append to lists and read them, and `T0` is the first one given. The names G0 to G2 are Adya's
//! (1999). A model's prefix `strong-session-` adds each client's order, and `strong-` or `strict-` adds real
//! time.
use insta::assert_snapshot;
use synod_linearizability::transactions::{Level, Operation, Transaction, TransactionHistory, check};

use super::{kinds, report, strongest};

fn append(key: &str, value: i64) -> Operation {
    Operation::append(key, value)
}

fn read<const N: usize>(key: &str, list: [i64; N]) -> Operation {
    Operation::read(key, list)
}

/// Transactions of clients of their own, all at once.
fn at_once<const N: usize>(transactions: [&[Operation]; N]) -> Vec<Transaction> {
    let transaction = |(number, operations): (usize, &[Operation])| {
        Transaction::called(number as u64, 0, operations.to_vec()).committed(9)
    };
    transactions.into_iter().enumerate().map(transaction).collect()
}

/// Runs all transactions concurrently, checks the anomalies and the strongest remaining models, and returns
/// the first explanation.
#[track_caller]
fn expect<const N: usize>(transactions: [&[Operation]; N], found: &[&str], left: &[&str]) -> String {
    expect_of(at_once(transactions), found, left)
}

#[track_caller]
fn expect_of(transactions: Vec<Transaction>, found: &[&str], left: &[&str]) -> String {
    let report = report(transactions);
    assert_eq!(kinds(&report), found, "{:#?}", report.anomalies);
    assert_eq!(strongest(&report), left);
    assert!(report.anomalies.iter().all(|anomaly| anomaly.is_shortest));
    report.anomalies.first().map_or_else(String::new, |anomaly| anomaly.explanation.join("\n"))
}

#[test]
fn nothing_is_wrong_with_what_is_serial() {
    expect([], &[], &["strict-serializable"]);
    let serial: [&[_]; 3] = [
        &[append("x", 1), read("x", [1]), append("x", 2)],
        &[read("x", [1, 2]), read("y", []), append("y", 3), read("y", [3])],
        &[],
    ];
    expect(serial, &[], &["strict-serializable"]);
}

#[test]
fn g0_dirty_write() {
    let dirty: [&[_]; 3] = [
        &[append("x", 1), append("y", 1)],
        &[append("x", 2), append("y", 2)],
        &[read("x", [1, 2]), read("y", [2, 1])],
    ];
    assert_snapshot!(expect(dirty, &["G0"], &[]), @"
    T0 appended 1 to x, and T1 appended 2 next
    T1 appended 2 to y, and T0 appended 1 next
    ");
}

#[test]
fn g1a_aborted_read() {
    let transactions = vec![
        Transaction::called(0, 0, [append("x", 1)]).aborted(9),
        Transaction::called(1, 0, [read("x", [1])]).committed(9),
    ];
    assert_snapshot!(expect_of(transactions, &["G1a"], &["strong-read-uncommitted"]), @"T1 read 1 from x, which T0 appended, but T0 aborted");
}

#[test]
fn g1b_intermediate_read() {
    let intermediate: [&[_]; 3] =
        [&[append("x", 1), append("x", 2)], &[read("x", [1])], &[read("x", [1, 2])]];
    assert_snapshot!(expect(intermediate, &["G1b", "G-single"], &["strong-read-uncommitted"]), @"T1 read x as [1], an intermediate state of T0, which appended more after 1");
}

#[test]
fn g1c_circular_information_flow() {
    let circular: [&[_]; 2] = [&[append("x", 1), read("y", [2])], &[append("y", 2), read("x", [1])]];
    assert_snapshot!(expect(circular, &["G1c"], &["strong-read-uncommitted"]), @"
    T0 appended 1 to x, and T1 read it
    T1 appended 2 to y, and T0 read it
    ");
}

/// Half of another transaction is seen: one read before it, one after it.
#[test]
fn g_single_read_skew() {
    let skew: [&[_]; 2] = [&[append("x", 1), append("y", 1)], &[read("x", []), read("y", [1])]];
    assert_snapshot!(expect(skew, &["G-single"], &["strong-read-committed"]), @"
    T0 appended 1 to y, and T1 read it
    T1 read x as [] before T0 appended 1
    ");
}

#[test]
fn g_single_lost_update() {
    let lost: [&[_]; 3] =
        [&[read("x", []), append("x", 1)], &[read("x", []), append("x", 2)], &[read("x", [1, 2])]];
    assert_snapshot!(expect(lost, &["G-single"], &["strong-read-committed"]), @"
    T0 appended 1 to x, and T1 appended 2 next
    T1 read x as [] before T0 appended 1
    ");
}

/// No transaction reads afterwards, so that the order of both updates is unknown: one was lost all the same.
#[test]
fn a_lost_update_that_nobody_looks_at() {
    let lost: [&[_]; 2] = [&[read("x", []), append("x", 1)], &[read("x", []), append("x", 2)]];
    assert_snapshot!(expect(lost, &["lost-update", "G2"], &["strong-read-committed"]), @"T0 and T1 both read x as [], and both appended to it");
}

/// A transaction that reads a list twice and finds it longer. Read committed allows that, but not that it
/// misses its own append.
#[test]
fn internal_and_unrepeatable_reads() {
    let twice: [&[_]; 2] = [&[append("x", 1)], &[read("x", []), read("x", [1])]];
    assert_snapshot!(expect(twice, &["internal", "G-single"], &["strong-read-committed"]), @"T1 read x as [1], but its own earlier operations give []");
    let forgotten: [&[_]; 2] = [&[append("x", 1), read("x", [])], &[read("x", [1])]];
    assert_snapshot!(expect(forgotten, &["internal"], &["strong-read-uncommitted"]), @"T0 read x as [], but its own earlier operations give a list that ends with [1]");
}

#[test]
fn future_read() {
    let future: [&[_]; 1] = [&[read("x", [1]), append("x", 1)]];
    assert_snapshot!(expect(future, &["future-read"], &["strong-read-uncommitted"]), @"T0 read 1 from x before it appended it");
}

#[test]
fn g2_write_skew() {
    let skew: [&[_]; 2] =
        [&[read("x", []), read("y", []), append("x", 1)], &[read("x", []), read("y", []), append("y", 1)]];
    assert_snapshot!(expect(skew, &["G2"], &["strong-snapshot-isolation"]), @"
    T0 read y as [] before T1 appended 1
    T1 read x as [] before T0 appended 1
    ");
}

/// Two readers see two independent appends in different orders. Parallel snapshot isolation allows that;
/// snapshot isolation does not, although there are two `rw`: they are not next to each other (Cerone &
/// Gotsman 2016).
#[test]
fn g_nonadjacent_long_fork() {
    let fork: [&[_]; 4] = [
        &[append("x", 1)],
        &[append("y", 1)],
        &[read("x", [1]), read("y", [])],
        &[read("x", []), read("y", [1])],
    ];
    assert_snapshot!(expect(fork, &["G-nonadjacent"], &["strong-read-committed"]), @"
    T0 appended 1 to x, and T2 read it
    T2 read y as [] before T1 appended 1
    T1 appended 1 to y, and T3 read it
    T3 read x as [] before T0 appended 1
    ");
}

/// A later reader must not see less.
#[test]
fn strict_serializable_stale_read() {
    let transactions = vec![
        Transaction::called(0, 0, [append("x", 1)]).committed(5),
        Transaction::called(1, 6, [read("x", [])]).committed(9),
    ];
    let left = ["strong-read-committed", "strong-session-serializable"];
    assert_snapshot!(expect_of(transactions.clone(), &["G-single-realtime"], &left), @"
    T0 had returned at 5 before T1 was called at 6
    T1 read x as [] before T0 appended 1
    ");

    let mut at_once = transactions;
    at_once[1].call = 5;
    expect_of(at_once.clone(), &[], &["strict-serializable"]);

    at_once[1].client = 0;
    let left = ["strong-read-committed", "serializable"];
    assert_snapshot!(expect_of(at_once, &["G-single-process"], &left), @"
    client 0 called T1 after T0
    T1 read x as [] before T0 appended 1
    ");
}

#[test]
fn writes_and_reads_against_real_time() {
    let mut writes = at_once([&[append("x", 1)], &[append("x", 2)], &[read("x", [2, 1])]]);
    writes[1].call = 10;
    writes[1].returned = Some(20);
    writes[2].returned = Some(20);
    assert_snapshot!(expect_of(writes, &["G0-realtime"], &["strong-session-serializable"]), @"
    T0 had returned at 9 before T1 was called at 10
    T1 appended 2 to x, and T0 appended 1 next
    ");

    let mut reads = at_once([&[append("x", 1)], &[read("x", [1])]]);
    reads[0].call = 10;
    reads[0].returned = Some(20);
    assert_snapshot!(expect_of(reads, &["G1c-realtime"], &["strong-read-uncommitted", "strong-session-serializable"]), @"
    T0 appended 1 to x, and T1 read it
    T1 had returned at 9 before T0 was called at 10
    ");
}

#[test]
fn garbage_duplicates_and_orders() {
    assert_snapshot!(expect([&[read("x", [7])]], &["garbage-read"], &[]), @"T0 read 7 from x, which no transaction appended");
    let twice: [&[_]; 2] = [&[append("x", 1)], &[read("x", [1, 1])]];
    assert_snapshot!(expect(twice, &["duplicate-elements"], &[]), @"T1 read 1 from x twice; T0 appended it only once");
    let orders: [&[_]; 4] =
        [&[append("x", 1)], &[append("x", 2)], &[read("x", [1, 2])], &[read("x", [2, 1])]];
    assert_snapshot!(expect(orders, &["incompatible-order"], &[]), @"T3 read x as [2 1], and T2 as [1 2]: neither is a prefix of the other");
    let reversed: [&[_]; 2] = [&[append("x", 1), append("x", 2)], &[read("x", [2, 1])]];
    assert_snapshot!(expect(reversed, &["incompatible-order", "G1b"], &[]), @"T1 read x as [2 1], but T0 appended another value before 2");
    expect([reversed[0], &[read("x", [2])]], &["incompatible-order", "G-single"], &[]);
}

/// Of unknown outcome: as good as committed when its appends were seen, as good as never called otherwise.
#[test]
fn unknown_transactions() {
    let lost = Transaction::called(0, 0, [append("x", 1), append("y", 1)]);
    let half = Transaction::called(1, 0, [read("x", []), read("y", [1])]).committed(9);
    assert_snapshot!(expect_of(vec![lost.clone(), half.clone()], &["G-single"], &["strong-read-committed"]), @"
    T0 appended 1 to y, and T1 read it
    T1 read x as [] before T0 appended 1
    ");

    let neither = Transaction::called(1, 0, [read("x", []), read("y", [])]).committed(9);
    expect_of(vec![lost.clone(), neither.clone()], &[], &["strict-serializable"]);

    // It has no return, so nothing comes after it in real time; but it comes after what had returned before
    // its call.
    let whole = Transaction::called(1, 0, [read("x", [1]), read("y", [1])]).committed(9);
    let much_later = Transaction::called(2, 20, [read("x", []), read("y", [])]).committed(29);
    expect_of(vec![lost.clone(), much_later], &[], &["strict-serializable"]);
    let late = Transaction { call: 10, ..lost };
    let left = ["strong-read-uncommitted", "strong-session-serializable"];
    assert_snapshot!(expect_of(vec![late, whole], &["G1c-realtime"], &left), @"
    T0 appended 1 to x, and T1 read it
    T1 had returned at 9 before T0 was called at 10
    ");
}

/// A cycle goes through a transaction only once, and its own append is not a cycle.
#[test]
fn what_nobody_read_is_no_cycle_by_itself() {
    let own: [&[_]; 2] = [&[read("x", []), append("x", 1)], &[append("x", 2)]];
    expect(own, &[], &["strict-serializable"]);
}

#[test]
fn appends_that_nobody_read_need_an_order_too() {
    let skew: [&[_]; 2] =
        [&[read("x", []), append("y", 1), append("z", 1)], &[read("y", []), append("x", 1), append("z", 2)]];
    let unread = report(at_once(skew));
    assert_eq!(kinds(&unread), ["write-conflict", "G2"]);
    assert_eq!(strongest(&unread), ["strong-read-committed"]);
    assert_eq!((unread.unordered_appends, unread.unordered_keys), (2, 1));

    // A reader of z shows that both wrote to it at once, which snapshot isolation forbids.
    let read: [&[_]; 3] = [skew[0], skew[1], &[read("z", [1, 2])]];
    let report = report(at_once(read));
    assert!(report.verdict(Level::SnapshotIsolation.into()).is_violated());
    assert!(report.verdict(Level::ReadCommitted.into()).holds());
}

/// The version order comes from the first longest read. A future read in another read of that length must
/// still be found.
#[test]
fn a_read_of_what_is_appended_later_shows_whatever_else_was_read() {
    let text = r#"{"client":1,"call":4,"return":7,"txn":[["r",0,[3]],["r",0,[1]],["append",0,1]],"ok":true}
{"client":2,"call":5,"return":null,"txn":[["append",0,3]],"ok":null}
"#;
    let history = TransactionHistory::read(text).expect("a history");
    assert!(kinds(&check(&history)).contains(&"future-read".to_owned()));
}
