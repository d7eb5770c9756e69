//! Transactions on registers, where `Operation::append` is a write.
use synod_linearizability::transactions::{
    Level, Operation, Transaction, TransactionHistory, Verdict, check,
};

/// Read committed lets a second read differ from the first, but not be dirty.
#[test]
fn a_later_read_of_a_register_is_examined_too() {
    for (writer, kind) in [
        (r#"[["w","x",5]],"ok":true"#, None),
        (r#"[["w","x",5]],"ok":false"#, Some("G1a")),
        (r#"[["w","x",5],["w","x",6]],"ok":true"#, Some("G1b")),
        (r#"[["w","x",5],["r","y",1]],"ok":true"#, Some("G1c")),
        (r#"[["w","x",6]],"ok":true"#, Some("garbage-read")),
    ] {
        let reader = r#"[["w","y",1],["r","x",null],["r","x",5]],"ok":true"#;
        let line = |client, rest| format!("{{\"client\":{client},\"call\":0,\"return\":9,\"txn\":{rest}}}\n");
        let history = TransactionHistory::read(&(line(1, writer) + &line(2, reader))).expect("a history");
        let found = match check(&history).verdict(Level::ReadCommitted.into()) {
            Verdict::Holds => None,
            Verdict::Violated(kinds) => Some(kinds[0].name()),
            Verdict::NoAnomalyFound => panic!("undecided: {writer}"),
        };
        assert_eq!(found.as_deref(), kind, "{writer}");
    }
}

#[test]
fn read_committed_forbids_missing_an_own_write() {
    let first = Transaction::called(1, 0, [Operation::append("x", 1)]).committed(5);
    let second =
        Transaction::called(1, 10, [Operation::append("x", 2), Operation::read("x", [1])]).committed(15);
    let report = check(&TransactionHistory::of_registers([first, second]).expect("a history"));
    assert_eq!(super::kinds(&report), ["internal"]);
    assert_eq!(super::strongest(&report), ["strong-read-uncommitted"]);
}

/// Values that are written again hide whose was read; then an order of the transactions is searched for.
#[test]
fn values_may_repeat() {
    let write = |client, call, value: i64| {
        Transaction::called(client, call, [Operation::append("x", value), Operation::append("y", value)])
            .committed(call + 1)
    };
    let read = |x: i64, y: i64| {
        Transaction::called(9, 20, [Operation::read("x", [x]), Operation::read("y", [y])]).committed(21)
    };
    let verdicts = |last: Transaction| {
        let history =
            TransactionHistory::of_registers([write(1, 0, 1), write(2, 4, 2), write(3, 8, 1), last]);
        let report = check(&history.expect("a history"));
        let verdict = |name: &str| report.verdict(name.parse().expect("a model"));
        (verdict("serializable"), verdict("strict-serializable"))
    };
    assert_eq!(verdicts(read(1, 1)), (Verdict::Holds, Verdict::Holds));
    let (some, strict) = verdicts(read(2, 2));
    assert!(some.holds() && strict.is_violated(), "{some:?} {strict:?}");
    let (some, strict) = verdicts(read(1, 2));
    assert!(some.is_violated() && strict.is_violated(), "{some:?} {strict:?}");
}

#[test]
fn a_stale_read_is_found_among_too_many_writes_for_a_table_of_pairs() {
    let serial = |nth: i64, operation| {
        let call = 10 * nth as u64;
        Transaction::called(nth as u64, call, [operation]).committed(call + 5)
    };
    let writes = (0..3_000).map(|nth| serial(nth, Operation::append("x", nth)));
    let stale_read = serial(3_000, Operation::read("x", [0.into()]));
    let history = TransactionHistory::of_registers(writes.chain([stale_read])).unwrap();
    assert!(check(&history).verdict("strict-serializable".parse().unwrap()).is_violated());
}
