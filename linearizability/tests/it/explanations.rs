//! Tests the wording of violations, and the forms of users' histories.
use insta::assert_snapshot;
use synod_linearizability::{DataType, Format};

use crate::{read, refused, refuted};

#[test]
fn clients_have_the_names_of_the_file() {
    let history = read(
        r#"{"client":"c1","call":0,"return":1,"op":{"f":"write","value":3},"output":null}
{"client":"c7","call":2,"return":3,"op":{"f":"read"},"output":null}"#,
    );
    assert_snapshot!(refuted(&history).reason, @"line 2: client c7 [2, 3]: read returned null, but every valid order of these 2 operations gives 3");

    // A process that continues after a crash is a new client with the old name.
    let history = read(
        "{:process 5 :type :invoke :f :write :value 1}\n{:process 5 :type :info :f :write :value 1}\n\
         {:process 5 :type :invoke :f :read}\n{:process 5 :type :ok :f :read :value 2}",
    );
    assert_ne!(history.operation(1).client, 5);
    assert_snapshot!(refuted(&history).reason, @"line 3: client 5 [3, 4]: read returned 2, but no operation called by then explains that result");
}

#[test]
fn accounts_have_the_names_of_the_file() {
    let history = read(
        "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value {:ann 10, :bob 0}}\n\
         {:process 0 :type :invoke :f :transfer :value {:from :ann, :to :bob, :amount 4}}\n\
         {:process 0 :type :ok :f :transfer :value {:from :ann, :to :bob, :amount 4}}\n\
         {:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value {:ann 10, :bob 0}}",
    );
    assert_eq!(history.describe(1), "client 0: transfer(ann, bob, 4) → null [3, 4]");
    let reason = refuted(&history).reason;
    assert_snapshot!(reason, @"line 5: client 0 [5, 6]: read returned {ann: 10, bob: 0}, but every valid order of these 2 operations gives {ann: 6, bob: 4}");
}

/// The read of 7 is open when a stale value is read. It has nothing to do with that, and 7 was written later.
#[test]
fn what_found_a_later_write_is_not_blamed() {
    let line = |client, call, returned, op: &str, output: &str| {
        format!(r#"{{"client":{client},"call":{call},"return":{returned},"op":{{{op}}},"output":{output}}}"#)
    };

    let mut lines = vec![line(99, 0, 1000, r#""f":"read""#, "7")];
    let write = |at: u64, value: u64| line(1, at, at + 1, &format!(r#""f":"write","value":{value}"#), "null");
    lines.extend((0..12).map(|number| write(2 * number + 1, number % 2)));
    lines.extend([line(1, 25, 26, r#""f":"read""#, "0"), write(27, 7)]);

    let violation = refuted(&read(&lines.join("\n")));
    assert_eq!(violation.stuck, 13, "{violation}");
    assert!(!violation.counterexample.contains(&0), "{violation:?}");
}

/// The first write returns, then the swap fails, and only then does the other swap take effect.
#[test]
fn a_failed_swap_may_come_between_a_write_and_the_next() {
    let history = read(
        r#"{"client":0,"call":0,"return":0,"op":{"f":"write","value":0},"output":null}
{"client":1,"call":0,"return":1,"op":{"f":"cas","from":0,"to":1},"output":true}
{"client":2,"call":1,"return":1,"op":{"f":"cas","from":1,"to":2},"output":false}"#,
    );
    assert!(crate::is_linearizable(&history));
}

#[test]
fn a_drain_takes_what_it_says() {
    let drained = |value: &str| {
        let enqueue = |value: i32| {
            format!(
                "{{:process 0 :type :invoke :f :enqueue :value {value}}}\n{{:process 0 :type :ok :f :enqueue :value {value}}}\n"
            )
        };
        let drain = format!(
            "{{:process 1 :type :invoke :f :drain}}\n{{:process 1 :type :ok :f :drain :value {value}}}"
        );
        read(&(enqueue(1) + &enqueue(2) + &enqueue(3) + &drain))
    };

    let history = drained("[1 2 3]");
    assert_eq!((history.data_type(), history.len()), (DataType::Queue, 7));
    assert!(crate::is_linearizable(&history));
    assert!(!crate::is_linearizable(&drained("[2 1 3]")), "a queue gives back what came first");
    assert!(!crate::is_linearizable(&drained("[1 1]")));
    assert!(!crate::is_linearizable(&drained("[1 2]")), "a drain leaves the queue empty");

    let crashed = "{:process 1 :type :invoke :f :drain}\n{:process 1 :type :info :f :drain}";
    assert_snapshot!(refused(crashed), @"line 1: this `drain` did not end, and may have taken any number of values; record each `dequeue`, or if its status means success, define that with `synod lin --outcome`; correct it, or name the format that it is in");
}

#[test]
fn a_table_is_read_by_its_header() {
    let table =
        "client,op,key,value,start,end\nc1,put,x,1,0.5,0.75\nc2,get,x,,1,1.25\n\"c,3\",get,x,1,0.6,\n";
    assert_eq!(Format::of(table), Format::Jsonl);
    let history = read(table);
    assert_eq!(history.describe(0), "client c1: put(1) of \"x\" → null [0.5, 0.75]");
    assert_eq!(history.describe(2), "client c,3: get of \"x\" → ? [0.6, ∞)");
    assert_eq!(refuted(&history).stuck, 1);

    let swaps = "process;f;from;to;call;return;result\r\n1;cas;1;2;0;5;false\r\n1;write;;;6;7;ok\r\n";
    assert_snapshot!(refused(swaps), @"line 3: this `write` has no `value`; if another column has it, pass --column NAME=value; if it is another operation, pass --operation write=OPERATION");
    let without = refused("who,what,begin,end\n1,read,0,1\n");
    assert_snapshot!(without, @"
    line 1: say which column has
      the client: --column who=client; if there is none, --no-clients
      the operation: --column what=op
    ");
}

/// Programs write rows as JSON. A client that got no response continues under its name.
#[test]
fn the_rows_of_a_table_may_be_objects() {
    let history = read(
        r#"{"client":"c1","op":"put","key":"x","value":1,"start":0.5,"end":null,"error":"timeout"}
{"client":"c1","op":"get","key":"x","value":1,"start":0.75,"end":1}
{"client":"c2","op":"get","key":"x","value":null,"start":2,"end":3}"#,
    );
    assert_eq!(history.describe(0), "client c1: put(1) of \"x\" → ? [0.5, ∞)");
    assert_eq!(refuted(&history).stuck, 2);

    // It is unknown whether the second write took effect, and a pair is what a swap found and left.
    let history = read(
        r#"[{"client":0,"op":"write","value":1,"start":1,"end":2,"ok":true},
{"client":1,"op":"write","value":2,"start":3,"end":4,"ok":false},
{"client":2,"op":"write","value":3,"start":3,"end":4,"error":"refused"},
{"client":0,"op":"cas","value":[1,4],"start":5,"end":6,"ok":true}]"#,
    );
    assert_eq!(history.describe(3), "client 0: cas(1, 4) → true [5, 6]");
    assert!(crate::is_linearizable(&history));

    let without = refused(r#"[{"op":"read","start":0,"end":1}]"#);
    assert_snapshot!(without, @"
    line 1: say which column has
      the client: --column NAME=client; if there is none, --no-clients
    ");
}

#[test]
fn porcupine_need_not_say_who_did_what_nor_when_it_ended() {
    let operation = |input: &str, call: u64, output: &str, returned: i64| {
        format!(r#"{{"ClientId":0,"Input":{input},"Call":{call},"Output":{output},"Return":{returned}}}"#)
    };
    let put = r#"{"Op":"put","Key":"x","Value":"1"}"#;
    let get = r#"{"Op":"get","Key":"x"}"#;

    let history = read(
        &[
            operation(put, 0, "null", i64::MAX),
            operation(get, 1, r#"{"Value":""}"#, 9),
            operation(get, 2, r#"{"Value":"1"}"#, 8),
        ]
        .join("\n"),
    );
    assert_eq!(history.operation(0).returned, None);
    assert!(crate::is_linearizable(&history));

    let event = |kind: bool, value: &str, id: u32| {
        format!(r#"{{"ClientId":0,"Kind":{kind},"Value":{value},"Id":{id},"Metadata":null}}"#)
    };
    let events = |found: &str| {
        let calls = [event(false, put, 7), event(false, get, 8), event(true, "{}", 7)];
        let late = [event(false, get, 9), event(true, found, 9), event(false, put, 10)];
        read(&[&calls[..], &late[..]].concat().join("\n"))
    };
    let history = events(r#"{"Value":"1"}"#);
    assert_eq!((history.data_type(), history.line(2)), (DataType::KeyValue, 4));
    assert!(crate::is_linearizable(&history));
    assert!(!crate::is_linearizable(&events(r#"{"Value":""}"#)));
    assert_snapshot!(refused(&event(true, "{}", 7)), @"line 1: the operation with the `Id` 7 returns, but was not called; correct it, or name the format that it is in");
}

#[test]
fn a_broadcast_of_maelstrom_is_a_set() {
    let event = |kind: &str, f: &str, value: &str| {
        format!("#jepsen.history.Op{{:type :{kind}, :process 0, :f :{f}, :value {value}}}")
    };
    let history_with = |found: &str| {
        let write = [event("invoke", "broadcast", "3"), event("ok", "broadcast", "3")];
        let read = [event("invoke", "read", "nil"), event("ok", "read", found)];
        self::read(&[write, read].concat().join("\n"))
    };
    assert_eq!(history_with("[3]").data_type(), DataType::Set);
    assert!(crate::is_linearizable(&history_with("[3]")));
    assert!(!crate::is_linearizable(&history_with("[]")));
}
