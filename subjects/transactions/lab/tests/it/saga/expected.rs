//! The history checker counts the anomalies that it expects, and fails on all others.
//!
//! The anomalies have Adya's names: G0 for a write cycle, and G1a for a read of an aborted write. Reports
//! number the transactions by the indices of their calls.
use synod_lab_core::{Op, Output, Promise, Simulated, promise::Judged};
use synod_protocol::{ClientCall, ClientId, Time};
use synod_transactions::saga::{Plan, Response, Server, Step};
use synod_transactions_lab::saga::Saga;

/// The steps of a saga, and what it read; `None` if it was compensated.
type Call = (Vec<Step>, Option<Vec<Vec<i64>>>);

/// All calls are concurrent.
fn check_history(promise: Promise<Server>, calls: Vec<Call>) -> Judged {
    let call = |((steps, reads), client): (Call, u32)| {
        let completed =
            |reads: Vec<Vec<i64>>| Response::Completed { reads: reads.into_iter().map(Into::into).collect() };
        let returned = Some((Time(9), reads.map_or(Response::Compensated, completed)));
        ClientCall {
            client: ClientId(client),
            number: 1,
            request: Plan::new(steps),
            called: Time(1),
            returned,
            reached: true,
        }
    };
    let calls: Vec<_> = calls.into_iter().zip(1..).map(call).collect();
    promise.history(&calls).expect("each client calls once").judge(1_000)
}

fn read(key: u64, list: &[i64]) -> Call {
    (vec![Step::Read { key }], Some(vec![list.to_vec()]))
}

fn dirty_read(key: u64) -> Vec<Call> {
    vec![(vec![Step::Append { key, value: 9 }], None), read(key, &[9])]
}

/// Two sagas append to keys 0 and 1, in opposite orders.
fn write_cycle() -> Vec<Call> {
    let both =
        |value| (vec![Step::Append { key: 0, value }, Step::Append { key: 1, value }], Some(Vec::new()));
    vec![both(1), both(2), read(0, &[1, 2]), read(1, &[2, 1])]
}

#[test]
fn each_expected_anomaly_is_counted() {
    let calls = (2..22).flat_map(dirty_read).chain(write_cycle()).collect();
    assert!(
        matches!(check_history(Saga::promise(), calls), Judged::Kept(how) if how.ends_with(": 1 × G0, 20 × G1a"))
    );
}

/// Each saga misses an append of the other, and nobody reads the key to which both append.
#[test]
fn a_write_conflict_counts_as_a_cycle() {
    let saga = |read, key, value| {
        let steps =
            vec![Step::Read { key: read }, Step::Append { key, value }, Step::Append { key: 2, value }];
        (steps, Some(vec![Vec::new()]))
    };
    let judged = check_history(Saga::promise(), vec![saga(0, 1, 1), saga(1, 0, 2)]);
    assert!(matches!(&judged, Judged::Kept(how) if how.contains("G-single")), "{judged:?}");
}

#[test]
fn any_other_anomaly_fails_also_behind_an_expected_one() {
    let garbage = [dirty_read(0), vec![read(1, &[7])]].concat();
    assert!(
        matches!(check_history(Saga::promise(), garbage), Judged::Broken(why) if why.contains("garbage-read"))
    );
    // The dirty read contradicts the other read of key 0, so the checker at first knows no order of that key.
    let hidden = [dirty_read(0), write_cycle()].concat();
    let promise = Saga::promise().expecting(&["G1a", "incompatible-order"]);
    assert!(matches!(check_history(promise, hidden), Judged::Broken(why) if why.contains("G0 among T2, T3")));
}

/// Counting the `internal` anomaly removes T2, which the hidden write cycle needs.
#[test]
fn a_hidden_anomaly_fails_although_its_transaction_has_an_expected_one() {
    let mut calls = [dirty_read(0), write_cycle()].concat();
    calls[2].0.extend([Step::Append { key: 5, value: 1 }, Step::Read { key: 5 }]);
    calls[2].1 = Some(vec![Vec::new()]);
    let promise = Saga::promise().expecting(&["G1a", "incompatible-order", "internal"]);
    assert!(matches!(check_history(promise, calls), Judged::Broken(why) if why.contains("G0 among T2, T3")));
}

#[test]
fn another_promise_has_its_property_as_its_anomaly() {
    let promise = Promise::<Server>::linearizable(|plan, _| match plan.steps[0] {
        Step::Read { .. } => (Op::Read, Some(Output::Value(7.into()))),
        _ => (Op::Write(9.into()), Some(Output::Null)),
    });
    assert!(matches!(check_history(promise.expecting(&["G1a"]), dirty_read(0)), Judged::Broken(_)));
    let kept = Judged::Kept("only expected anomalies: 1 × Linearizability".into());
    assert_eq!(check_history(promise.expecting(&["Linearizability"]), dirty_read(0)), kept);
}
