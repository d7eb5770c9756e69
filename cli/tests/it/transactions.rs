//! Histories of transactions, tested end to end.
use insta::assert_snapshot;
use serde_json::json;

use crate::{exits, folder, json_of, prints, says, usage_errors, write_file};

const LOST_UPDATE: &str = r#"{"client":1,"call":0,"return":10,"txn":[["r","x",[]],["append","x",1]],"ok":true}
{"client":2,"call":0,"return":10,"txn":[["r","x",[]],["append","x",2]],"ok":true}

{"client":3,"call":20,"return":30,"txn":[["r","x",[1,2]]],"ok":true}
"#;

/// The second transaction begins after the first, and sees nothing of it.
const STALE: &str = "[{:process 0 :type :invoke :f :txn :value [[:append :x 1]]}
 {:process 0 :type :ok :f :txn :value [[:append :x 1]]}
 {:process 1 :type :invoke :f :txn :value [[:r :x nil]]}
 {:process 1 :type :ok :f :txn :value [[:r :x []]]}]
";

/// Write skew. No read shows the order of the appends to z.
const SKEW: &str = r#"{"client":1,"call":0,"return":10,"txn":[["r","x",[]],["append","y",1],["append","z",1]],"ok":true}
{"client":2,"call":0,"return":10,"txn":[["r","y",[]],["append","x",1],["append","z",2]],"ok":true}
"#;

#[test]
fn a_line_for_the_models_and_more_for_each_anomaly() {
    let dir = folder("transactions");
    write_file(&dir, "lost.jsonl", LOST_UPDATE);
    write_file(&dir, "stale.edn", STALE);
    write_file(&dir, "skew.jsonl", SKEW);
    write_file(&dir, "good.jsonl", LOST_UPDATE.lines().next().expect("a line"));
    let output_for = |line: &str, code: i32| prints(&dir, line, code);
    let lost =
        "lost.jsonl: 3 transactions on 1 key: ✗ not strict-serializable: G-single; still strong-read-committed
  G-single: T0 → T1 → T0
    T0 appended 1 to x, and T1 appended 2 next
    T1 read x as [] before T0 appended 1
    T0, line 1: read x [], append x 1
    T1, line 2: read x [], append x 2
  3 calls: 3 succeeded (`true`), 0 failed, 0 unknown
";
    let stale = "stale.edn: 2 transactions on 1 key: ✗ not strict-serializable: G-single-realtime; still \
                 strong-read-committed, strong-session-serializable
  G-single-realtime: T0 → T1 → T0
    T0 had returned at 2 before T1 was called at 3
    T1 read x as [] before T0 appended 1
    T0, line 1: append x 1
    T1, line 3: read x []
  2 calls: 2 succeeded (`:ok`), 0 failed, 0 unknown
";
    assert_eq!(output_for("lin lost.jsonl stale.edn", 1), format!("{lost}{stale}"));
    assert_eq!(
        output_for("lin good.jsonl", 0),
        "good.jsonl: 1 transaction on 1 key: ✓ strict-serializable; 1 call: 1 succeeded (`true`), 0 failed, 0 unknown\n"
    );
    output_for("lin stale.edn", 1);
    output_for("lin stale.edn --consistency serializable", 0);
    output_for("lin lost.jsonl --consistency strong-read-committed", 0);
    assert_snapshot!(output_for("lin skew.jsonl --consistency snapshot-isolation", 1), @"
    skew.jsonl: 2 transactions on 3 keys: ✗ not snapshot-isolation: write-conflict; still strong-read-committed
      write-conflict
        T1 and T0 both appended to z, so one must commit before the other begins; no order of the appends that were not read allows that
        T1, line 2: read y [], append x 1, append z 2
        T0, line 1: read x [], append y 1, append z 1
      G2: T0 → T1 → T0
        T0 read x as [] before T1 appended 1
        T1 read y as [] before T0 appended 1
        T0, line 1: read x [], append y 1, append z 1
        T1, line 2: read y [], append x 1, append z 2
      2 calls: 2 succeeded (`true`), 0 failed, 0 unknown
    ");
}

/// Completions alone show no real time, and without processes no sessions either.
#[test]
fn a_history_without_calls_is_checked_as_far_as_it_can_be() {
    let dir = folder("transactions-completions");
    let history = |process: &str, kind: &str, found: &str| {
        let end = |kind, operation: &str| format!("{{{process} :type :{kind} :value [{operation}]}}\n");
        end(kind, "[:append :x 1]") + &end("ok", &format!("[:r :x [{found}]]"))
    };
    for (text, flags, code, expected) in [
        (history(":process 1", "ok", "1"), "", 3, "pass --consistency strong-session-serializable"),
        (history(":process 1", "info", "1"), "--consistency strong-session-serializable", 0, "✓"),
        (history(":process 1", "fail", "1"), "", 1, "G1a"),
        (history(":process 1", "ok", ""), "", 1, "G-single-process"),
        (
            history("", "ok", ""),
            "--consistency strong-session-serializable",
            3,
            "pass --consistency serializable",
        ),
        (history("", "ok", ""), "--consistency serializable", 0, "✓"),
    ] {
        write_file(&dir, "h", text);
        says(&dir, &format!("lin h {flags}"), code, expected);
    }
}

#[test]
fn json_has_every_model() {
    let dir = folder("transactions-json");
    write_file(&dir, "lost.jsonl", LOST_UPDATE);
    let document = json_of(&exits(&dir, "lin --json lost.jsonl", 1));
    let file = &document["files"][0];
    assert_eq!((&file["verdict"], &file["consistency"]), (&json!("violated"), &json!("strict-serializable")));
    assert_eq!(file["models"].as_object().expect("an object").len(), 12);
    assert_eq!(file["models"]["strong-read-committed"], "holds");
    assert_eq!(file["models"]["snapshot-isolation"], "violated");
    let anomaly = json!({
        "kind": "G-single",
        "transactions": [0, 1],
        "lines": [1, 2],
        "dependencies": ["ww", "rw"],
        "explanation": ["T0 appended 1 to x, and T1 appended 2 next", "T1 read x as [] before T0 appended 1"],
        "shortest": true,
    });
    assert_eq!(file["anomalies"], json!([anomaly]));
}

#[test]
fn what_makes_no_sense_is_refused() {
    let dir = folder("transactions-bad");
    write_file(&dir, "twice", LOST_UPDATE.replace("\"x\",2", "\"x\",1"));
    write_file(&dir, "good", LOST_UPDATE);
    write_file(&dir, "unended", STALE.replace("}]", ""));
    let read = r#"{"client":1,"call":0,"return":1,"op":{"f":"read"},"output":null}"#;
    write_file(&dir, "operations", read);
    let lines = [
        "lin twice",
        "lin unended",
        "lin good --consistency causal",
        "lin operations --consistency serializable",
        "lin good --html page.html",
        "lin good --model kv",
        "lin good --model list-append",
        "lin good --consistency repeatable",
    ];
    assert_snapshot!(usage_errors(&dir, &lines), @r#"
    $ lin twice
    error: twice: line 2: 1 is appended to x again, after line 1; append a value to a key only once, or the checker cannot tell which append was read
    $ lin unended
    error: unended: line 5: a form is missing at the end; an event looks like {:process 0 :type :ok :f :txn :value [[:append :x 1] [:r :y [2]]]}
    $ lin good --consistency causal
    error: good: these are transactions; check them with --consistency serializable, snapshot-isolation, strict-serializable and the like
    $ lin operations --consistency serializable
    error: operations: these are not transactions; check single operations with --consistency linearizable, sequential, causal and the like
    $ lin good --html page.html
    error: good: these are transactions, and --html shows single operations; leave it out
    $ lin good --model kv
    error: good: these are transactions, which need no --model; leave it out
    $ lin good --model list-append
    error: invalid value 'list-append' for '--model <MODEL>': transactions need no --model; leave it out
    $ lin good --consistency repeatable
    error: invalid value 'repeatable' for '--consistency <C>': unknown consistency model `repeatable`; choose one of linearizable, sequential, causal, read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads; and for transactions read-uncommitted, strong-session-read-uncommitted, strong-read-uncommitted, read-committed, strong-session-read-committed, strong-read-committed, snapshot-isolation, strong-session-snapshot-isolation, strong-snapshot-isolation, serializable, strong-session-serializable, strict-serializable
    "#);
}

#[test]
fn tied_times_leave_the_levels_with_real_time_undecided() {
    let dir = folder("transactions-tied");
    for (count, end, code) in [(20, 7, 3), (20, 9, 3), (19, 7, 0)] {
        let line = |n| json!({"client": n, "call": 7, "return": end, "txn": [["r", n, []]], "ok": true});
        write_file(&dir, "tied", (0..count).map(|n| format!("{}\n", line(n))).collect::<String>());
        let output = crate::synod(&dir, "lin tied");
        assert_eq!(output.status.code(), Some(code));
        let text = String::from_utf8_lossy(&output.stdout);
        assert_eq!(text.contains("pass --consistency strong-session-serializable"), code == 3, "{text}");
        assert!(crate::synod(&dir, "lin tied --consistency strong-session-serializable").status.success());
    }
}
