//! Small histories that one can check by hand.
use synod_linearizability::{
    History, Op, Operation, Options, Output, ReadOptions, Value, Verdict, Why, check,
};

use crate::{is_linearizable, refuted};

fn history(lines: &str) -> History {
    History::read_jsonl(lines.as_bytes()).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn nothing_is_linearizable() {
    assert!(is_linearizable(&History::default()));
}

#[test]
fn a_stale_read_is_where_it_gets_stuck() {
    let violation = refuted(&history(
        r#"{"client":1,"call":0,"return":1,"op":{"f":"put","key":"x","value":"old"},"output":null}
{"client":1,"call":2,"return":3,"op":{"f":"put","key":"x","value":"new"},"output":null}
{"client":3,"call":4,"return":9,"op":{"f":"put","key":"y","value":"new"},"output":null}
{"client":2,"call":4,"return":5,"op":{"f":"get","key":"x"},"output":"old"}
{"client":2,"call":6,"return":7,"op":{"f":"get","key":"x"},"output":"new"}
"#,
    ));
    assert_eq!(violation.stuck, 3);
    assert_eq!(violation.key, Some("x".into()));
    assert_eq!(violation.prefix, [0, 1]);
    assert_eq!(violation.counterexample, [0, 1, 3]);
    assert_eq!(
        violation.reason,
        "line 4: client 2 [4, 5]: get of \"x\" returned \"old\", but every valid order of these 3 \
         operations gives \"new\""
    );
}

/// A read may see a write that never got a response, from its call on, and then no read may lose it.
#[test]
fn an_operation_without_an_answer_may_take_place_at_any_time() {
    let lost = r#"{"client":1,"call":10,"return":null,"op":{"f":"write","value":1},"output":null}"#;
    let read = |client: u64, call: u64, seen: &str| {
        let end = call + 1;
        let op = r#"{"f":"read"}"#;
        format!(r#"{{"client":{client},"call":{call},"return":{end},"op":{op},"output":{seen}}}"#)
    };

    let check = |reads: &[String]| is_linearizable(&history(&format!("{lost}\n{}", reads.join("\n"))));
    assert!(check(&[read(2, 20, "null"), read(2, 30, "null")]));
    assert!(check(&[read(2, 20, "null"), read(2, 30, "1")]));
    assert!(!check(&[read(2, 20, "1"), read(2, 30, "null")]));
    assert!(!check(&[read(2, 5, "1")]));
}

/// Equal times are concurrent: an operation that is called when another returns may come first.
#[test]
fn touching_operations_are_concurrent() {
    let write = Operation::called(1, 0, Op::Write(1.into())).returned(5, Output::Null);
    let read = |call| Operation::called(2, call, Op::Read).returned(9, Output::Null);
    assert!(is_linearizable(&History::new([write.clone(), read(5)]).unwrap()));
    assert!(!is_linearizable(&History::new([write, read(6)]).unwrap()));
}

#[test]
fn a_compare_and_set_fails_on_an_absent_key() {
    let cas = |output| Operation::called(1, 0, Op::cas(1, 2)).on("x").returned(1, Output::Bool(output));
    assert!(is_linearizable(&History::new([cas(false)]).unwrap()));
    assert!(!is_linearizable(&History::new([cas(true)]).unwrap()));
}

#[test]
fn an_append_to_an_absent_key_makes_a_string() {
    let append = |at, value: i64| {
        Operation::called(1, at, Op::Append(value.into())).on("x").returned(at, Output::Null)
    };
    let get = |seen: &str| Operation::called(1, 9, Op::Get).on("x").returned(9, Output::Value(seen.into()));
    assert!(is_linearizable(&History::new([append(1, 1), append(2, 2), get("12")]).unwrap()));
    assert!(!is_linearizable(&History::new([append(1, 1), append(2, 2), get("21")]).unwrap()));
}

/// A cluster that was down for long leaves many calls without a response, of which hardly one took effect.
#[test]
fn many_lost_calls_do_not_hide_the_few_that_took_place() {
    let lost = |client: u64| {
        let value = Value::from(client as i64);
        let op = match client % 4 {
            0 => Op::Append(value),
            1 => Op::Delete,
            _ => Op::Put(value),
        };
        Operation::called(client, client, op).on("x")
    };

    let answered_call =
        |client, call, op, output| Operation::called(client, call, op).on("x").returned(call + 5, output);
    let seen = |value: &str| Output::Value(value.into());
    let history = {
        let answered = [
            answered_call(50, 100, Op::Append(50.into()), Output::Null),
            answered_call(51, 101, Op::Get, seen("650")),
            answered_call(50, 110, Op::Append(51.into()), Output::Null),
            answered_call(51, 120, Op::Get, seen("65051")),
        ];
        History::new((0..28).map(lost).chain(answered)).expect("clients take turns")
    };

    let options = Options::default().steps(500_000);
    assert!(matches!(check(&history, &options), Verdict::Linearizable { .. }));
}

/// A swap that need not have taken effect does not show that what it looked for was there.
#[test]
fn a_lost_swap_proves_nothing_if_somebody_else_can_have_written_the_same() {
    let lost = |client, from, to| Operation::called(client, client, Op::cas(from, to));
    let write = Operation::called(3, 5, Op::Write(1.into())).returned(9, Output::Null);
    let read = Operation::called(4, 6, Op::Read).returned(10, Output::Value(1.into()));
    // No operation wrote 2, so that neither swap took effect.
    assert!(is_linearizable(&History::new([lost(1, 3, 1), lost(2, 2, 3), write, read.clone()]).unwrap()));
    assert!(!is_linearizable(&History::new([lost(1, 3, 1), lost(2, 2, 3), read]).unwrap()));
}

#[test]
fn a_budget_that_is_used_up_is_reported() {
    // Each value twice, so that no polynomial path applies, in any order.
    let enqueue = |client: u64| {
        Operation::called(client, 0, Op::Enq((client as i64 / 2).into())).returned(9, Output::Null)
    };
    let dequeue = Operation::called(99, 10, Op::Deq).returned(11, Output::Value(77.into()));
    let hard = History::new((0..18).map(enqueue).chain([dequeue])).unwrap();

    let verdict = check(&hard, &Options::default().steps(1000));
    assert!(matches!(verdict, Verdict::Unknown { why: Why::Steps(1000), .. }), "{verdict:?}");
    let verdict = check(&hard, &Options::default().memory(100_000));
    assert!(matches!(verdict, Verdict::Unknown { why: Why::Memory(100_000), .. }), "{verdict:?}");
    assert_eq!(Why::Steps(1000).to_string(), "the budget of 1000 steps is used up");
}

#[test]
fn the_library_passes_nothing_that_the_command_doubts() {
    let rows = "0,enq,1,1,2,ok\n0,enq,2,3,4,ok\n1,drain,[2 1],5,7,ok\n2,deq,,6,8,ACK";
    let table = format!("client,op,value,start,end,status\n{rows}");
    let error = History::read(&table, &ReadOptions::default()).expect_err("`ACK` may mean anything");
    assert!(error.to_string().starts_with("line 5: the verdict may depend on `ACK`"), "{error}");

    let options = ReadOptions::default().define(vec!["ACK=ok".parse().unwrap()]);
    let verdict = check(&History::read(&table, &options).unwrap(), &Options::default());
    assert!(matches!(verdict, Verdict::NotLinearizable(_)), "{verdict:?}");
}

#[test]
fn an_array_that_is_cut_off_is_refused() {
    let events = crate::event_pair("write", "1", "ok", ":value 1");
    assert!(crate::refused(&format!("[{events}")).starts_with("line 2: the history is cut off"));
    crate::expect(&format!("[{events}]"), "✓");
}
