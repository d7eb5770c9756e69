//! `synod lin` catches each kind of error that Jepsen's checker of a workload reports. The comments name
//! those checkers.
use insta::assert_snapshot;

use crate::{folder, prints, says, write_file};

/// Checks histories with a common beginning. An operation is Jepsen's `TYPE F VALUE`, such as `ok enqueue 1`.
/// Each ending has further operations, flags, and the exit code: 0 for valid, 1 for a violation, 2 for
/// ambiguous or bad input, and 3 if nothing could be checked.
#[track_caller]
fn check(workload: &str, beginning: &str, endings: &[(&str, &str, i32)]) {
    let dir = folder(&format!("lin-jepsen-{workload}"));
    for (number, (ending, flags, code)) in endings.iter().enumerate() {
        let mut text = String::new();
        for (process, operation) in beginning.split("; ").chain(ending.split("; ")).enumerate() {
            let [kind, f, value] = operation.splitn(3, ' ').collect::<Vec<_>>()[..] else {
                panic!("{operation}")
            };
            let asked = if ["read", "dequeue", "drain"].contains(&f) { "nil" } else { value };
            text += &format!("{{:process {process} :type :invoke :f :{f} :value {asked}}}\n");
            text += &format!("{{:process {process} :type :{kind} :f :{f} :value {value}}}\n");
        }
        write_file(&dir, number.to_string(), text);
        says(&dir, &format!("lin {number} {flags}"), *code, if *code == 2 { "error" } else { " calls: " });
    }
}

/// `queue` and `total-queue`: lost, unexpected and duplicated messages are errors, and a recovered one is
/// not.
#[test]
fn queues() {
    check(
        "queue",
        "ok enqueue 1; ok enqueue 2; info enqueue 3; fail enqueue 4",
        &[
            ("ok drain [1 2]", "", 0),
            ("ok dequeue 1; ok drain [2 3]; ok drain []", "", 0),
            ("ok drain []", "", 1),
            ("ok drain [1]", "", 1),
            ("ok drain [1 2 4]", "", 1),
            ("ok drain [1 2 9]", "", 1),
            ("ok dequeue 1; ok drain [1 2]", "", 1),
            ("fail drain nil", "", 3),
            ("fail drain [1]; ok drain [2]", "", 2),
        ],
    );
}

#[test]
fn drains_that_overlap_leave_the_queue_empty_too() {
    let dir = folder("lin-drains");
    for (second, code) in [("[2]", 0), ("[]", 1)] {
        let enqueue = |value| format!("0 :invoke :enqueue {value}\n0 :ok :enqueue {value}\n");
        let drains =
            format!("1 :invoke :drain nil\n2 :invoke :drain nil\n1 :ok :drain [1]\n2 :ok :drain {second}");
        write_file(&dir, "log", enqueue(1) + &enqueue(2) + &drains);
        let rows = format!("0,enq,1,1,2\n0,enq,2,3,4\n1,drain,[1],5,7\n2,drain,{second},6,8");
        write_file(&dir, "csv", format!("client,op,value,start,end\n{rows}"));
        let counts = ["lin log", "lin csv"].map(|line| {
            let text = prints(&dir, line, code);
            text[text.find("4 calls").expect("the calls are counted")..].to_owned()
        });
        insta::allow_duplicates! {
            assert_snapshot!(counts.concat(), @"
            4 calls: 4 succeeded (`:ok`), 0 failed, 0 unknown
            4 calls: 4 succeeded (with a response), 0 failed, 0 unknown
            ");
        }
    }
}

#[test]
fn drains_that_overlap_keep_the_order_of_the_queue() {
    let dir = folder("lin-drain-order");
    for (second, taken, code) in [(2, "[1 2]", 0), (2, "[2 1]", 1), (1, "[1 1]", 3)] {
        let rows = format!("0,enq,1,1,2\n0,enq,{second},3,4\n1,drain,{taken},5,7\n2,drain,[],6,8");
        write_file(&dir, "csv", format!("client,op,value,start,end\n{rows}"));
        prints(&dir, "lin csv", code);
    }

    // The queue is empty only before the drain has taken its value.
    let rows = "1,drain,[2],0,9\n0,enq,1,1,2\n0,enq,2,3,4\n0,enq,3,5,6\n0,deq,1,7,8";
    write_file(&dir, "csv", format!("client,op,value,start,end\n{rows}"));
    prints(&dir, "lin csv", 3);
}

/// `set` and `set-full`: lost, stale, unexpected and duplicated elements, and a set that is never read.
#[test]
fn sets() {
    check(
        "set",
        "ok add 1; ok add 2; info add 3",
        &[
            ("ok read #{1 2}; ok read [3 2 1]", "", 0),
            ("ok add 2; ok read [1 2 2]", "", 0),
            ("ok read #{1}; ok read #{1 2}", "", 1),
            ("ok read #{1 2 3}; ok read #{1 2}", "", 1),
            ("ok read #{1 2 9}", "", 1),
            ("ok read [1 2 2]", "", 1),
            ("ok read #{1 2}; ok read nil", "", 2),
            ("ok read #{1 2}; ok read nil", "--outcome nil=not-found", 1),
            ("fail read nil", "", 3),
        ],
    );
}

/// `counter`: a read lies between the acknowledged and the attempted additions, without those that failed.
#[test]
fn counters() {
    check(
        "counter",
        "ok add 1; info add 2; fail add 4",
        &[
            ("ok read 1; ok read 3", "", 0),
            ("ok read 0", "", 1),
            ("ok read 5", "", 1),
            ("ok read 1; ok read nil", "--outcome nil=not-found", 1),
        ],
    );
}

/// The bank test: a wrong total, an unexpected account, a nil balance and a negative one.
#[test]
fn banks() {
    let flags = "--model bank --negative-balances false";
    check("reads", "fail read nil", &[("ok read {0 -1, 1 11}", flags, 1)]);
    let overdrawn = "ok transfer {:from 0 :to 1 :amount 4}; ok read {0 -1, 1 11}";
    check(
        "bank",
        "ok read {0 5, 1 5}; ok transfer {:from 0 :to 1 :amount 2}",
        &[
            ("ok read {0 3, 1 7}", "", 0),
            ("ok read {0 3, 1 7}", "--initial 6", 1),
            ("ok read {0 3, 1 5}", "", 1),
            ("ok read {0 3, 1 5, 2 2}", "", 1),
            ("ok read {0 3, 1 nil}", "", 2),
            (overdrawn, "", 2),
            (overdrawn, "--negative-balances false", 1),
            (overdrawn, "--negative-balances true", 0),
            ("fail read nil", "", 3),
        ],
    );
}

/// `linearizable`, with Knossos's register and mutex.
#[test]
fn registers_and_locks() {
    let endings = [("ok read 2", "", 0), ("ok read 1", "", 1), ("ok read 3", "", 1), ("ok cas [1 4]", "", 1)];
    check("register", "ok write 1; ok cas [1 2]; fail write 3", &endings);
    check(
        "lock",
        "ok acquire nil",
        &[
            ("info release nil; ok acquire nil", "", 2),
            ("info release nil; ok acquire nil", "--model lock", 0),
            ("fail release nil; ok acquire nil", "", 1),
            ("ok release nil; ok release nil", "", 1),
        ],
    );
}

/// Elle's anomalies that are no cycles, and its empty graph. The library's tests have each kind of cycle.
#[test]
fn transactions() {
    check(
        "txn",
        "fail txn [[:append 1 9] [:r 1 nil]]",
        &[
            ("ok txn [[:append 1 1]]; ok txn [[:r 1 [1]]]", "", 0),
            ("ok txn [[:append 1 1]]; ok txn [[:r 1 [9 1]]]", "", 1),
            ("ok txn [[:append 1 1]]; ok txn [[:r 1 [1 1]]]", "", 1),
            ("ok txn [[:append 1 1] [:append 1 2]]; ok txn [[:r 1 [1]]]", "", 1),
            ("ok txn [[:append 1 1] [:r 1 []]]", "", 1),
            ("ok txn [[:r 1 [1]] [:append 1 1]]", "", 1),
            ("ok txn [[:append 1 1] [:r 1 [1]]]; ok txn [[:append 1 2] [:r 1 [2]]]", "", 1),
            ("fail txn [[:r 1 nil]]", "", 3),
            ("ok txn [[:append 1 1]]", "", 3),
        ],
    );
}

#[test]
fn an_escape_sequence_in_a_history_is_printed_as_text() {
    let dir = folder("lin-escapes");
    write_file(
        &dir,
        "csv",
        "client,op,key,value,start,end\n1,put,k,1,0,1\nweb\x1b]0;x\x07\x1b[32m,get,k,2,2,3\n",
    );
    says(&dir, "lin csv", 1, r"web\u001b]0;x\u0007\u001b[32m");
}
