//! Recorded histories, tested end to end.
use std::{fs, io::Write};

use insta::assert_snapshot;
use synod_tests_child::lines_labelled;

use crate::{
    exits, fails, folder, has, json_of, output_of, prints, program, read_file, stderr, stderr_of, stdout,
    synod, usage_error, write_file,
};

const GOOD: &str = r#"{"client":1,"call":0,"return":10,"op":{"f":"write","value":3},"output":null}
{"client":2,"call":5,"return":20,"op":{"f":"read"},"output":3}
{"client":3,"call":6,"return":null,"op":{"f":"cas","from":3,"to":4},"output":null}
"#;

/// A read that comes after the write, and misses it.
const BAD: &str = r#"{"client":1,"call":0,"return":10,"op":{"f":"write","value":3},"output":null}
{"client":2,"call":15,"return":20,"op":{"f":"read"},"output":null}
"#;

#[test]
fn each_file_gets_its_line_or_its_part_of_one_document() {
    let dir = folder("lin");
    write_file(&dir, "good.jsonl", GOOD);
    write_file(&dir, "bad.jsonl", BAD);
    let text = prints(&dir, "lin good.jsonl bad.jsonl", 1);
    let lines: Vec<&str> = text.lines().collect();
    assert_snapshot!(lines[0], @"good.jsonl: 3 operations on cas-register: ✓ linearizable; 3 calls: 2 succeeded (with a response), 0 failed, 1 unknown (without a response)");
    assert_snapshot!(lines[1], @"bad.jsonl: 2 operations on register: ✗ not linearizable: line 2: client 2 [15, 20]: read returned null, but every valid order of these 2 operations gives 3; still sequential");
    // The operations of a violation follow, as long as they are few.
    assert_eq!(
        lines[2..4],
        ["  line 1: client 1: write(3) → null [0, 10]", "  line 2: client 2: read → null [15, 20]"]
    );
    exits(&dir, "lin good.jsonl", 0);

    let document = json_of(&synod(&dir, "lin --json good.jsonl bad.jsonl"));
    assert_eq!(document["files"][0]["verdict"], "linearizable");
    assert!(document["files"][0]["linearizable"]["order"].is_array());
    assert_eq!(document["files"][1]["not_linearizable"]["stuck"], 1);
    assert_eq!(document["files"][1]["not_linearizable"]["counterexample"], serde_json::json!([0, 1]));
}

#[test]
fn standard_input_is_a_file() {
    let (reader, mut writer) = std::io::pipe().expect("a pipe");
    writer.write_all(BAD.as_bytes()).expect("the pipe has room for two lines");
    drop(writer);
    let output = program(&folder("lin-stdin"), "lin -").stdin(reader).output();
    assert_eq!(output.status.code(), Some(1));
    assert_snapshot!(stdout(&output), @"
    -: 2 operations on register: ✗ not linearizable: line 2: client 2 [15, 20]: read returned null, but every valid order of these 2 operations gives 3; still sequential
      line 1: client 1: write(3) → null [0, 10]
      line 2: client 2: read → null [15, 20]
      2 calls: 2 succeeded (with a response), 0 failed, 0 unknown
    ");
}

/// A file may fit two formats: the program asks which one it is, if the verdict depends on it.
#[test]
fn both_meanings_of_a_failed_swap_are_tried() {
    let dir = folder("lin-guess");
    let call = |end: &str, function: &str, value: &str| {
        [":invoke", end].map(|kind| format!("INFO  jepsen.util - 0\t{kind}\t:{function}\t{value}\n")).concat()
    };
    for (swap, found, code) in [("[3 2]", "1", 0), ("[3 2]", "2", 1), ("[1 2]", "1", 2)] {
        let log = call(":ok", "write", "1") + &call(":fail", "cas", swap) + &call(":ok", "read", found);
        write_file(&dir, "old.log", log);
        assert_eq!(stderr(&exits(&dir, "lin old.log", code)).contains("--format jepsen"), code == 2);
    }
    exits(&dir, "lin old.log --format jepsen", 0);
    exits(&dir, "lin old.log --format etcd", 1);
}

#[test]
fn ignored_columns_are_named() {
    let dir = folder("lin-columns");
    let table = "client,op,key,value,start,end,region,status\n1,put,x,1,1,2,\"eu, west\",200\n";
    let rows = r#"[{"client":1,"op":"put","key":"x","value":1,"start":1,"end":2,"host":"a"}]"#;
    let advice = "if one matters, pass --key NAME or --column NAME=ROLE";
    for (file, text, ignored) in [("a.csv", table, "region"), ("a.json", rows, "host")] {
        write_file(&dir, file, text);
        let note = format!("note: {file}: these columns were ignored: {ignored}; {advice}\n");
        assert_eq!(stderr(&synod(&dir, &format!("lin {file}"))), note);
    }
}

/// The numbers of a counter can mean several things. One that would explain them all is suggested.
#[test]
fn a_counter_gets_a_hint() {
    let dir = folder("lin-counter");
    let verdict = |header: &str, numbers: [u32; 2], found: u32| {
        let [one, two] = numbers;
        let rows = format!("a,incr,{one},1,2\nb,incr,{two},3,4\nb,read,{found},5,6\n");
        write_file(&dir, "c.csv", format!("client,op,{header},start,end\n{rows}"));
        lines_labelled(&prints(&dir, "lin c.csv", 1), "c.csv:")
    };
    assert_snapshot!(verdict("output", [8, 9], 9), @"c.csv: 3 operations on counter: ✗ not linearizable: line 2: client a [1, 2]: inc(1) returned 8, but no operation called by then explains that result; if it starts at 7, pass --initial 7");
    assert_snapshot!(verdict("output", [0, 1], 2), @"c.csv: 3 operations on counter: ✗ not linearizable: line 2: client a [1, 2]: inc(1) returned 0, but no operation called by then explains that result; if increments return the previous value, pass --operation inc=fetch-add");
    assert_snapshot!(verdict("value", [1, 2], 2), @"c.csv: 3 operations on counter: ✗ not linearizable: line 4: client b [5, 6]: read returned 2, but every valid order of these 3 operations gives 3; if the numbers of the increments are their results, pass --column value=output; still sequential");
    exits(&dir, "lin c.csv --initial 7", 1);
}

#[test]
fn a_page_is_written_whole_or_not_at_all() {
    let dir = folder("lin-html");
    write_file(&dir, "bad.jsonl", BAD);
    let output = synod(&dir, "lin bad.jsonl --html bad.html");
    assert_eq!((output.status.code(), &*stderr(&output)), (Some(1), "wrote bad.html\n"));
    assert!(read_file(&dir, "bad.html").ends_with("</html>\n"));
    fails(&dir, "lin bad.jsonl --html nowhere/bad.html", 10, "--html nowhere/bad.html");
    assert_eq!(fs::read_dir(&dir).expect("a folder").count(), 2);
}

/// A malformed history is refused with its file and line, and never checked silently.
#[test]
fn what_is_no_history_is_refused() {
    let dir = folder("lin-bad");
    let cases = [
        ("syntax", "{\"client\":1,"),
        ("backwards", r#"{"client":1,"call":9,"return":3,"op":{"f":"read"},"output":null}"#),
        (
            "twice",
            "{\"client\":1,\"call\":0,\"return\":9,\"op\":{\"f\":\"read\"},\"output\":null}\n{\"client\":1,\"call\":5,\"return\":8,\"op\":{\"f\":\"read\"},\"output\":null}",
        ),
        ("sheet", "PK\u{3}\u{4}\n[Content_Types].xml"),
        ("unknown", r#"{"client":1,"call":0,"return":3,"op":{"f":"frob"},"output":null}"#),
    ];
    let errors = cases.map(|(name, text)| {
        write_file(&dir, name, text);
        usage_error(&dir, &format!("lin {name}"))
    });
    assert_snapshot!(errors.concat(), @r#"
    error: syntax: line 1, column 12: EOF while parsing a value; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}
    error: backwards: line 1: client 1 returns at 3, before its call at 9; check the clock that stamps calls and returns: it must be one monotonic clock
    error: twice: line 2: client 1 calls at 5 while its operation of line 1 is open until 9; a client has one operation at a time: give concurrent operations different client ids
      first check that the right columns are read as times, and in the right units, as in --column NAME=latency_us; if the calls do overlap, pass --no-clients
    error: sheet: it is a spreadsheet; save it as CSV
    error: unknown: line 1: unknown operation `frob`; pass --operation frob=OPERATION, where OPERATION is ignore or one of read, write, cas, get, put, append, delete, enq, deq, push, pop, add, remove, contains, insert, delete-min, inc, dec, fetch-add, transfer, acquire, release, get-and-set, get-versioned, put-if-version, cas-if-version, put-if-absent
    "#);
    assert_snapshot!(stderr_of(&dir, "lin nowhere", 10), @"error: nowhere: cannot be read: No such file or directory (os error 2); check that it exists and is a file");
    exits(&dir, "lin", 2);
    exits(&dir, "lin syntax twice --html o.html", 2);
    exits(&dir, "lin --model heap syntax", 2);
    exits(&dir, "lin --memory lots syntax", 2);
}

/// What `synod run` wrote is linearizable for `synod lin` too, and a changed answer is found.
#[test]
#[ignore = "slow"]
fn a_run_is_judged_again_from_its_file() {
    let dir = folder("lin-run");
    synod(&dir, &format!("{} --out o", crate::SHORT));
    exits(&dir, "lin o/history.jsonl", 0);
    let text = read_file(&dir, "o/history.jsonl");
    // Replace the output of the first `get` with -77, which no client wrote.
    let position = text.find("\"f\":\"get\"").expect("somebody reads");
    let output = position + text[position..].find("\"output\":").expect("an output") + 9;
    let end = output + text[output..].find('}').expect("an end");
    write_file(&dir, "changed", format!("{}-77{}", &text[..output], &text[end..]));
    exits(&dir, "lin changed", 1);
}

/// Some runs have no history of reads and writes. The error names the command that checks them.
#[test]
fn a_run_without_operations_is_judged_elsewhere() {
    let dir = folder("lin-elsewhere");
    let mut messages = Vec::new();
    for (algorithm, code) in [("mapreduce", 2), ("dynamo", 2), ("crdt", 3)] {
        let run = format!("run {algorithm} --seed 1 --ops 3 --sim-time 2s --files history --out {algorithm}");
        exits(&dir, &run, 0);
        messages.push(output_of(&dir, &format!("lin {algorithm}/history.jsonl"), code));
    }
    assert_snapshot!(messages.concat(), @"
    error: mapreduce/history.jsonl: these are MapReduce jobs, not reads and writes; their results are compared with a sequential run by `synod run mapreduce`
    error: dynamo/history.jsonl: these are calls to Dynamo, whose reads return concurrent versions and need not be linearizable; `synod run dynamo` checks them
    crdt/history.jsonl: ? not checked: no operation was recorded (`synod run` records none of crdt, broadcast, snapshot and stream, whose nodes it checks directly)
    ");
}

/// Each value is enqueued twice, in any order, and a client dequeues a value that was never enqueued. The
/// search exceeds the memory limit, so the verdict is unknown and not a violation.
#[test]
fn a_bound_leads_to_unknown() {
    let dir = folder("lin-bound");
    let put = |client: u64| {
        let value = client / 2;
        format!(
            r#"{{"client":{client},"call":0,"return":9,"op":{{"f":"enq","value":{value}}},"output":null}}"#
        ) + "\n"
    };
    let all: String = (0..18).map(put).collect();
    let last = r#"{"client":99,"call":10,"return":11,"op":{"f":"deq"},"output":77}"#;
    write_file(&dir, "hard", format!("{all}{last}\n"));
    let text = prints(&dir, "lin --memory 100KB hard", 3);
    assert_snapshot!(text, @"
    hard: 19 operations on queue: ? not decided: the search would need more than 100000 bytes
      the search reached line 19: client 99: deq → 77 [10, 11], after 94 % of the calls
      try a larger --memory, or record with fewer clients: the work grows with the operations that overlap
      19 calls: 19 succeeded (with a response), 0 failed, 0 unknown
    ");
}

/// One kind of lock may be released by any client, another only by its owner, and the file does not say which
/// one it is about.
#[test]
fn the_output_names_who_may_release_a_lock() {
    let dir = folder("lin-owners");
    let taken = (r#""f":"acquire","owner":"a""#, "true");
    let release = r#""f":"release","owner":"b""#;
    write_sequential_history(&dir.join("stolen.jsonl"), &[taken, (release, "true")]);
    write_sequential_history(&dir.join("kept.jsonl"), &[taken, (release, "false")]);
    fails(&dir, "lin stolen.jsonl", 2, "pass --model lock if anybody may release it");
    exits(&dir, "lin stolen.jsonl --model lock", 0);
    assert_snapshot!(stdout(&synod(&dir, "lin kept.jsonl")), @r#"
    kept.jsonl: 2 operations on lock: ✗ not linearizable: line 2: client 1 [2, 3]: release("b") returned false, but every valid order of these 2 operations gives a lock that is held before it; if only its owner may release it, pass --model fenced-lock; still sequential
      line 1: client 0: acquire("a") → true [0, 1]
      line 2: client 1: release("b") → false [2, 3]
      2 calls: 2 succeeded (with a response), 0 failed, 0 unknown
    "#);
    exits(&dir, "lin kept.jsonl --model fenced-lock", 0);
    exits(&dir, "lin stolen.jsonl --model fenced-lock", 1);
}

#[test]
fn a_bank_with_other_balances_gets_a_hint() {
    let dir = folder("lin-balances");
    let read = r#""f":"read""#;
    let paid = (r#""f":"transfer","from":0,"to":1,"amount":5"#, "true");
    write_sequential_history(&dir.join("bank.jsonl"), &[(read, "[100,100]"), paid, (read, "[95,105]")]);
    assert_snapshot!(stdout(&synod(&dir, "lin bank.jsonl")), @"
    bank.jsonl: 3 operations on bank: ✗ not linearizable: line 1: client 0 [0, 1]: read returned [100, 100], but it sums to 200, not 20; if each account starts with 100, pass --initial 100
      not even sequential:
        line 1 sums to 200, not 20
      3 calls: 3 succeeded (with a response), 0 failed, 0 unknown
    ");
    exits(&dir, "lin bank.jsonl --initial 100", 0);
}

/// A column for what a swap expects, and one for what every operation writes.
#[test]
fn a_table_with_expected_values_is_read() {
    let dir = folder("lin-expected");
    let table =
        "client,op,value,expected,output,start,end\n1,write,3,,,1,2\n1,cas,4,3,true,3,4\n2,read,,,4,5,6\n";
    write_file(&dir, "cas.csv", table);
    assert_snapshot!(stdout(&synod(&dir, "lin cas.csv")), @"cas.csv: 3 operations on cas-register: ✓ linearizable; 3 calls: 3 succeeded (with a response), 0 failed, 0 unknown");
}

/// Writes operations that follow one another, each from a client of its own.
fn write_sequential_history(path: &std::path::Path, operations: &[(&str, &str)]) {
    let line = |(at, (op, output)): (usize, &(&str, &str))| {
        let call = 2 * at;
        let end = 2 * at + 1;
        format!("{{\"client\":{at},\"call\":{call},\"return\":{end},\"op\":{{{op}}},\"output\":{output}}}\n")
    };
    fs::write(path, operations.iter().enumerate().map(line).collect::<String>()).expect("a file");
}

#[test]
fn of_a_long_counterexample_the_end_is_shown() {
    let dir = folder("lin-long");
    let mut operations = vec![(r#""f":"inc""#, "null"); 30];
    operations.push((r#""f":"read""#, "29"));
    write_sequential_history(&dir.join("lost"), &operations);
    let text = stdout(&synod(&dir, "lin lost"));
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!(lines[1], "  the last 12 of 31 operations; --json has the lines of all", "{text}");
    assert!(lines[2].starts_with("  line 20: ") && lines[13].starts_with("  line 31: "), "{text}");
}

/// The blamed answer is right if the lock knows its owners. That the history goes wrong later does not change
/// that.
#[test]
fn a_lock_with_owners_gets_its_hint_also_if_it_is_broken() {
    let dir = folder("lin-owners-broken");
    let taken = (r#""f":"acquire","owner":"a""#, "true");
    let kept = (r#""f":"release","owner":"b""#, "false");
    let stolen = (r#""f":"acquire","owner":"b""#, "true");
    write_sequential_history(&dir.join("fenced"), &[taken, kept, stolen]);
    write_sequential_history(&dir.join("reentrant"), &[taken, taken, stolen]);
    write_sequential_history(&dir.join("neither"), &[taken, stolen, kept]);
    let output_for = |file| stdout(&synod(&dir, &format!("lin {file}")));
    assert_snapshot!(lines_labelled(&output_for("fenced"), "fenced:"), @r#"fenced: 3 operations on lock: ✗ not linearizable: line 2: client 1 [2, 3]: release("b") returned false, but every valid order of these 2 operations gives a lock that is held before it; if only its owner may release it, pass --model fenced-lock"#);
    assert_snapshot!(lines_labelled(&output_for("reentrant"), "reentrant:"), @r#"reentrant: 3 operations on lock: ✗ not linearizable: line 2: client 1 [2, 3]: acquire("a") returned true, but every valid order of these 2 operations gives a lock that is held before it; if its owner may take it again, pass --model reentrant-lock"#);
    assert!(!output_for("neither").contains("--model"), "{}", output_for("neither"));
}

#[test]
fn a_bank_with_other_balances_gets_its_hint_also_if_it_loses_money() {
    let dir = folder("lin-balances-broken");
    let read = |found| (r#""f":"read""#, found);
    write_sequential_history(&dir.join("rich"), &[read("[100,100]"), read("[100,100]"), read("[100,90]")]);
    write_sequential_history(&dir.join("usual"), &[read("[11,11]"), read("[10,10]"), read("[10,10]")]);
    let output_for = |file| stdout(&synod(&dir, &format!("lin --model bank {file}")));
    assert_snapshot!(output_for("rich"), @"
    rich: 3 operations on bank: ✗ not linearizable: line 1: client 0 [0, 1]: read returned [100, 100], but it sums to 200, not 20; if each account starts with 100, pass --initial 100
      not even sequential:
        line 1 sums to 200, not 20
      3 calls: 3 succeeded (with a response), 0 failed, 0 unknown
    ");
    assert!(!output_for("usual").contains("--initial"), "{}", output_for("usual"));
}

/// Nothing ends the input, so only a limit from outside of the reader can stop the check.
#[test]
fn the_time_limit_holds_while_the_history_is_read() {
    let (input, _writer) = std::io::pipe().expect("a pipe");
    let dir = folder("lin-endless");
    write_file(&dir, "empty", "");
    let output = program(&dir, "lin - empty --timeout 1ms").stdin(input).output();
    assert_eq!(output.status.code(), Some(3));
    has(&stdout(&output), "? not decided: the time limit of 1ms was reached");
    has(&stdout(&output), "\nempty: ? not ");
}

#[test]
#[ignore = "slow"]
fn the_memory_limit_counts_the_history() {
    let dir = folder("lin-large-table");
    let rows: String =
        (0..600_000).map(|row| format!("1,put,x,{row},{},{}\n", 2 * row, 2 * row + 1)).collect();
    write_file(&dir, "large.csv", format!("client,op,key,value,start,end\n{rows}"));
    write_file(&dir, "good", GOOD);
    let text = prints(&dir, "lin large.csv good --memory 1MiB", 3);
    has(&text, "good: 3 operations on cas-register: ✓ linearizable");
    assert_snapshot!(text.lines().next().unwrap(), @"large.csv: ? not decided: the history and its check need more than 1.0 MiB of memory; try a larger --memory, or a shorter history");
}

#[test]
fn a_model_that_was_passed_is_not_asked_for() {
    let dir = folder("lin-model-passed");
    write_file(
        &dir,
        "h",
        "{:type :invoke :f :read :process 1}\n{:type :ok :f :read :process 1 :value {0 5, 1 5}}\n",
    );
    has(&prints(&dir, "lin h --model bank", 3), "; pass --initial");
}
