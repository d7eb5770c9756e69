//! Tests which response a violation blames, and how it explains it.
use std::time::Duration;

use insta::assert_snapshot;
use synod_linearizability::{
    History, HistoryBuilder, Op, Operation, Options, Output, Value, Verdict, Violation, check,
};

use crate::{event_pair, read, refuted, table};

fn violation(text: &str) -> Violation {
    refuted(&read(text))
}

#[test]
fn the_first_wrong_answer_is_named() {
    let stale = violation(&table("1,put,x,1,10,20\n1,put,x,2,30,40\n2,get,x,1,50,60\n3,get,x,1,70,80"));
    assert_eq!((stale.stuck, stale.counterexample), (2, vec![0, 1, 2]));

    // The last row is blamed, because its read returns first.
    let stale = violation(&table("1,put,x,1,10,20\n1,put,x,2,30,40\n2,get,x,1,50,90\n3,get,x,1,70,80"));
    assert_eq!(stale.stuck, 3);

    // Both keys have a stale read, and that of `y` returns first.
    let rows = "1,put,x,1,10,20\n4,put,y,1,10,20\n4,put,y,2,30,40\n3,get,y,1,45,55\n2,put,x,3,50,60\n2,get,x,1,70,80";
    let stale = violation(&table(rows));
    assert_eq!((stale.stuck, stale.key), (3, Some("y".into())));

    // An object without writes is wrong as soon as two reads differ.
    let reads = "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value 1}\n\
                 {:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value 2}\n\
                 {:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value 3}\n";
    assert_eq!(violation(reads).stuck, 1);
}

/// The queue went wrong when 2 came out, whatever came later.
#[test]
fn what_was_called_later_has_no_part_in_it() {
    let text = r#"{"client":1,"call":0,"return":2,"op":{"f":"enq","value":1},"output":null}
{"client":1,"call":3,"return":5,"op":{"f":"enq","value":2},"output":null}
{"client":2,"call":6,"return":8,"op":{"f":"deq"},"output":2}
{"client":1,"call":9,"return":10,"op":{"f":"deq"},"output":1}
"#;
    let violation = violation(text);
    assert_eq!((violation.stuck, violation.counterexample), (2, vec![0, 1, 2]));
}

/// Eight appends overlap, and a read lacks one that was over before it began.
#[test]
#[ignore = "slow"]
fn a_read_is_blamed_for_what_it_lacks() {
    let append = |value: u64, call: u64, end: u64| {
        format!(
            r#"{{"client":{value},"call":{call},"return":{end},"op":{{"f":"append","value":{value}}},"output":null}}"#
        )
    };
    let read = |client: u64, call: u64, found: &str| {
        let end = call + 100;
        format!(r#"{{"client":{client},"call":{call},"return":{end},"op":{{"f":"read"}},"output":{found}}}"#)
    };

    let mut lines = vec![append(10, 1, 2)];
    lines.extend((1..=8).map(|value| append(value, 100 + value, 300 + value)));
    lines.extend([read(20, 200, "[3,1,2,8,5,4,6,7]"), read(21, 250, "[10,3,1,2,8,5,4,6,7]")]);

    let violation = violation(&lines.join("\n"));
    assert_eq!(violation.stuck, 9, "{violation}");
    assert_eq!(violation.mistake.as_deref(), Some("it lacks 10, which line 1 had appended"));
    assert_snapshot!(violation.reason, @"line 10: client 20 [200, 300]: read returned [3, 1, 2, 8, 5, 4, 6, 7], but it lacks 10, which line 1 had appended");
}

/// Returns Jepsen events of process 0, two lines for each (function, argument, completion type, result).
fn events(operations: &[(&str, &str, &str, &str)]) -> String {
    let pair = |&(function, asked, end, found)| event_pair(function, asked, end, &format!(":value {found}"));
    operations.iter().map(pair).collect()
}

#[test]
fn a_violation_explains_where_a_value_cannot_have_come_from() {
    let mistake = |operations: &[(&str, &str, &str, &str)]| {
        let violation = violation(&events(operations));
        assert!(violation.mistake.iter().all(|mistake| violation.reason.contains(mistake)), "{violation}");
        violation.mistake
    };

    let failed = ("write", "42", "fail", "42");
    assert_snapshot!(mistake(&[failed, ("read", "nil", "ok", "42")]).unwrap(), @"only line 1 wrote it, and that failed");
    // A swap that took effect must have found it.
    assert_snapshot!(mistake(&[failed, ("cas", "[42 1]", "ok", "[42 1]")]).unwrap(), @"only line 1 wrote it, and that failed");
    assert_eq!(mistake(&[("write", "1", "ok", "1"), ("read", "nil", "ok", "42")]), None);
    let later = [("read", "nil", "ok", "42"), ("write", "42", "ok", "42")];
    assert_snapshot!(mistake(&later).unwrap(), @"only line 3 wrote it, and that was called later");
    let early = ("read", "nil", "ok", "42");
    assert_snapshot!(mistake(&[failed, failed, early]).unwrap(), @"only lines 1 and 3 wrote it, and each of them failed");
    assert_snapshot!(mistake(&[early, later[1], later[1]]).unwrap(), @"only lines 3 and 5 wrote it, and each of them was called later");
    assert_snapshot!(mistake(&[failed, early, later[1]]).unwrap(), @"only lines 1 and 5 wrote it, and each of them failed or was called later");
    assert_snapshot!(mistake(&[failed, failed, failed, failed, failed, early]).unwrap(), @"5 operations wrote it, from line 1 on, and each of them failed");
    assert_snapshot!(mistake(&[("cas", "[1 42]", "ok", "false"), failed, early]).unwrap(), @"only lines 1 and 3 wrote it, and each of them failed");

    let keyword = [("write", ":a", "ok", ":a"), ("read", "nil", "ok", "\"a\"")];
    assert_snapshot!(mistake(&keyword).unwrap(), @r#"line 1 wrote the keyword :a, and this is the text "a"; if they are the same value, write both the same way"#);

    let [one, two] = [("add", "1", "ok", "1"), ("add", "2", "fail", "2")];
    assert_snapshot!(mistake(&[one, two, ("read", "nil", "ok", "#{1 2}")]).unwrap(), @"it has 2, which only line 3 added, and that failed");
    assert_snapshot!(mistake(&[one, ("read", "nil", "ok", "#{1 2}")]).unwrap(), @"it has 2, which no operation had added");
    assert_snapshot!(mistake(&[one, ("read", "nil", "ok", "#{}")]).unwrap(), @"it lacks 1, which line 1 had added");
    let queue = [("enqueue", "1", "fail", "1"), ("dequeue", "nil", "ok", "1")];
    assert_snapshot!(mistake(&queue).unwrap(), @"only line 1 enqueued it, and that failed");
}

/// A refused request did not write, and the file says so by its code.
#[test]
fn a_refused_request_is_a_failed_write() {
    let rows = "client,op,key,value,start,end,status\n1,put,x,5,1,2,403\n2,get,x,5,3,4,200";
    assert_eq!(violation(rows).mistake.as_deref(), Some("only line 2 wrote it, and that failed"));
}

/// Returns a bank with two accounts. Thirty transfers get no response, and then two reads follow.
fn bank(reads: [[i64; 2]; 2]) -> HistoryBuilder {
    let mut builder = HistoryBuilder::default();
    for client in 0..30 {
        let transfer = Op::Transfer { from: client % 2, to: 1 - client % 2, amount: 2 + 2 * client };
        builder.push(Operation::called(client.into(), 0, transfer)).unwrap();
    }
    for (at, balances) in [10, 20].into_iter().zip(reads) {
        let found = Output::Array(balances.map(Value::from).to_vec());
        builder.push(Operation::called(30, at, Op::Read).returned(at + 1, found)).unwrap();
    }
    builder
}

fn within_steps(builder: HistoryBuilder) -> Violation {
    match check(&builder.finish().unwrap(), &Options::default().steps(10)) {
        Verdict::NotLinearizable(violation) => *violation,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_wrong_total_of_a_bank_needs_no_search() {
    let lost = within_steps(bank([[400, 400], [400, 377]]).initial(400.into()));
    assert_eq!((lost.mistake.as_deref(), lost.counterexample), (Some("it sums to 777, not 800"), vec![31]));
    assert!(!lost.reason.contains("earlier"), "{}", lost.reason);

    // If the initial balances are unknown, the first read gives the total.
    let lost = within_steps(bank([[400, 400], [400, 377]]).open_start());
    assert_eq!(lost.mistake.as_deref(), Some("it sums to 777, not 800 as line 31 does"));
    assert_eq!(lost.counterexample, [30, 31]);
}

#[test]
fn an_answer_before_a_wrong_total_is_named_if_it_is_wrong() {
    let read = |at: u64, found: &str| {
        format!(r#"{{"client":1,"call":{at},"return":{},"op":{{"f":"read"}},"output":{found}}}"#, at + 1)
    };
    let paid =
        r#"{"client":1,"call":0,"return":1,"op":{"f":"transfer","from":0,"to":1,"amount":5},"output":true}"#;
    let stale = violation(&[paid, &read(2, "[10,10]"), &read(4, "[5,10]")].join("\n"));
    assert_eq!(stale.stuck, 1);
    assert_snapshot!(stale.reason, @"line 2: client 1 [2, 3]: read returned [10, 10], but every valid order of these 2 operations gives [5, 15]; later, line 3 sums to 15, not 20");
}

/// No even amounts lead to the odd balances of the first read, but only a search finds that out.
#[test]
#[ignore = "slow"]
fn a_violation_notes_if_an_earlier_answer_may_be_wrong() {
    let history = bank([[399, 401], [400, 377]]).initial(400.into()).finish().unwrap();
    assert_eq!(crate::violation(&history).unwrap().stuck, 30);
    let verdict = check(&history, &Options::default().timeout(Duration::ZERO));
    let Verdict::NotLinearizable(lost) = verdict else { panic!("{verdict:?}") };
    assert_eq!(lost.stuck, 31);
    assert_snapshot!(lost.reason, @"line 32: client 30 [20, 21]: read returned [400, 377], but it sums to 777, not 800; an earlier result may be wrong, too: the search for one was cut short");
}

/// The last call before the wrong read is a read that still has the element, because it overlaps the remove.
#[test]
fn a_set_is_explained_by_the_last_changes_of_one_element() {
    let has = |elements: &[i64]| Output::Array(elements.iter().map(|&element| element.into()).collect());
    let mut operations = Vec::new();
    for round in 0..300 {
        let element = Value::from(3 + round as i64 % 2);
        let op = if round % 4 < 2 { Op::Add(element) } else { Op::Remove(element) };
        operations.push(Operation::called(0, 2 * round, op).returned(2 * round + 1, Output::Bool(true)));
    }

    operations.extend([
        Operation::called(0, 1_000, Op::Add(3.into())).returned(1_001, Output::Bool(true)),
        Operation::called(0, 1_002, Op::Remove(3.into())).returned(1_005, Output::Bool(true)),
        Operation::called(1, 1_003, Op::Read).returned(1_004, has(&[3])),
        Operation::called(1, 1_006, Op::Read).returned(1_007, has(&[3])),
    ]);

    let kept = crate::violation(&History::new(operations).unwrap()).unwrap();
    assert!(kept.stuck == 303 && kept.counterexample == [300, 301, 303], "{kept:?}");
    assert_snapshot!(kept.reason, @"line 304: client 1 [1006, 1007]: read returned [3], but no valid order of these 3 operations gives that result: it has 3, which is not in the set then");
}
