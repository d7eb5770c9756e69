//! Logs as clients and load testers write them pass with the flags that `synod lin` prints, and never pass
//! with a fault.
//!
//! In `lin_logs.txt`, a log has a title, the flags that describe it, and its lines. Each `«right¦wrong»` is
//! the place of one fault.
use insta::assert_snapshot;

use crate::{exits, folder, output_of, says, stderr, stdout, synod, usage_errors, write_file};

/// Returns a log with its fault of this number, counted from 1, or without any for 0.
fn with_fault(log: &str, fault: usize) -> String {
    let choose = |(number, part): (usize, &str)| {
        let Some((choice, rest)) = part.split_once('»') else { return part.to_owned() };
        let (right, wrong) = choice.split_once('¦').expect("a place has two texts");
        format!("{}{rest}", if number == fault { wrong } else { right })
    };
    log.split('«').enumerate().map(choose).collect()
}

/// Returns whether an output proposes this flag. The user still chooses a meaning or a unit.
fn proposes(output: &str, flag: &str) -> bool {
    let (name, meaning) = flag.split_once('=').unwrap_or((flag, ""));
    let role = meaning.split('_').next().unwrap_or_default();
    let output = output.replace(['\'', '"'], "");
    output.contains(flag)
        || [role, "MEANING", "OPERATION"].iter().any(|it| output.contains(&format!("{name}={it}")))
}

#[test]
#[ignore = "slow"]
fn a_right_log_passes_with_the_printed_flags_and_a_wrong_one_never() {
    let dir = folder("lin-logs");
    let mut failures = Vec::new();
    for case in include_str!("lin_logs.txt").split("## ").skip(1) {
        let (mut unused, lines): (Vec<&str>, Vec<&str>) =
            case.lines().skip(1).partition(|line| line.starts_with("--"));
        let log = lines.join("\n");
        let files: Vec<String> = (0..=log.matches('«').count()).map(|fault| fault.to_string()).collect();
        files.iter().enumerate().for_each(|(fault, name)| write_file(&dir, name, with_fault(&log, fault)));
        let mut flags = String::new();
        loop {
            let wrong = stdout(&synod(&dir, &format!("lin {} {flags}", files[1..].join(" "))));
            let right = synod(&dir, &format!("lin 0 {flags}"));
            let output = stdout(&right) + &stderr(&right);
            let proposed: Vec<&str> = unused.extract_if(.., |flag| proposes(&output, flag)).collect();
            let is_done = right.status.success() && unused.is_empty();
            if wrong.contains('✓') || proposed.is_empty() && !is_done {
                failures.push(format!("{case}with {flags}\n{output}{wrong}"));
            }
            if proposed.is_empty() {
                break;
            }
            flags += &format!(" {}", proposed.join(" "));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn false_is_asked_about_for_each_operation() {
    let dir = folder("lin-false");
    let rows = "1,put,k,a,1,2,true,\n1,get,k,,3,4,false,timeout\n1,get,k,a,5,6,true,\n1,get,k,,7,8,false,\n";
    write_file(&dir, "h", format!("client,op,key,value,start,end,ok,error\n{rows}"));
    assert_snapshot!(output_of(&dir, "lin h", 2), @"
    error: h: the verdict may depend on the meaning of `get:false` (1 operation, first in line 5)
      state it with --outcome get:false=MEANING; a `*` in the word stands for any text. MEANING is one of
        fail       it certainly had no effect
        unknown    it may have taken effect, as after a timeout
        not-found  a read found no value
        false      its condition did not hold, as for a `cas` that found another value
    ");
    says(&dir, "lin h --outcome get:false=not-found", 1, "not linearizable: line 5");
}

#[test]
fn a_key_is_deleted_once() {
    let dir = folder("lin-deleted");
    write_file(
        &dir,
        "h",
        "client,op,key,value,output,start,end\n1,put,k,a,,1,2\n1,del,k,,1,3,6\n2,del,k,,1,4,5\n",
    );
    assert_snapshot!(output_of(&dir, "lin h", 1), @r#"
    h: 3 operations on kv: ✗ not linearizable: line 3: client 1 [3, 6]: delete of "k" returned 1, but every valid order of these 3 operations gives null before it
      line 2: client 1: put("a") of "k" → null [1, 2]
      line 3: client 1: delete of "k" → 1 [3, 6]
      line 4: client 2: delete of "k" → 1 [4, 5]
      the 1 that each `delete` returns is read as a count of removed keys; if it is a return code, pass --ignore-write-results
      not even sequential:
        no order of these 3 operations, consistent with each client's order, explains the results
      3 calls: 3 succeeded (2 `1`, 1 with a response), 0 failed, 0 unknown
    "#);
}

#[test]
fn an_initial_nil_is_no_value_unless_it_is_found_as_a_text() {
    let dir = folder("lin-initial-nil");
    write_file(&dir, "null", "client,op,key,value,start,end\n1,get,x,null,1,2\n1,put,x,a,3,4\n");
    write_file(&dir, "text", r#"{"client":1,"op":"get","key":"x","value":"nil","start":1,"end":2}"#);
    write_file(
        &dir,
        "txn",
        r#"{"client":1,"call":0,"return":5,"txn":[["r","x",null],["w","x",1]],"ok":true}"#,
    );
    exits(&dir, "lin null text txn --initial nil", 0);
    exits(&dir, "lin null txn --initial null", 0);
    exits(&dir, "lin null --initial nil --value nil=literal", 1);
}

#[test]
fn a_pass_that_says_little_is_no_pass() {
    let dir = folder("lin-weak-pass");
    let rows: String = (1..=20).map(|time| format!("{time},write,a,{time},{time}\n")).collect();
    write_file(&dir, "h", format!("client,op,value,start,end\n{rows}0,read,a,21,21\n"));
    exits(&dir, "lin h", 0);
    says(&dir, "lin h --column start=start_us --column end=end_ms", 3, "every call overlaps every other");
    let rows: String = (1..=20).map(|client| format!("{client},write,a,1,1\n")).collect();
    write_file(&dir, "h", format!("client,op,value,start,end\n{rows}0,read,a,2,2\n"));
    says(&dir, "lin h", 3, "log microseconds or nanoseconds");

    for client in ["a", "b"] {
        write_file(
            &dir,
            client,
            format!("client,op,value,start,end\n{client},write,v,1,2\n{client},read,v,3,4\n"),
        );
    }
    write_file(&dir, "idle", "");
    assert_eq!(stdout(&exits(&dir, "lin a b", 2)), "");
    says(&dir, "lin a idle b", 2, "files are checked separately");
    assert_eq!(stdout(&exits(&dir, "lin a b a", 0)).matches('✓').count(), 3);
    assert_eq!(stderr(&exits(&dir, "lin a a", 0)), "");
}

#[test]
fn an_undecided_search_names_the_flag_that_ignores_counted_deletes() {
    let dir = folder("lin-undecided-deletes");
    let rows = (0..20).map(|n| format!("p{n},put,k,{n},,1,2\nd{n},del,k,,1,1,2\n")).collect::<String>();
    write_file(&dir, "h", format!("client,op,key,value,output,start,end\n{rows}last,del,k,,1,3,4\n"));
    says(&dir, "lin h --memory 1KB", 3, "or try --ignore-write-results");
}

#[test]
fn a_wrong_declaration_is_refused() {
    let dir = folder("lin-legend");
    write_file(&dir, "h", "client,op,value,start,end\n1,read,,1,2\n");
    let lines = [
        "lin h --column who=person",
        "lin h --column who=client",
        "lin h --column op=key --column OP=op",
        "lin h --column start=end --column end=end",
        "lin h --value x",
        "lin h --no-clients --consistency causal",
    ];
    assert_snapshot!(usage_errors(&dir, &lines), @"
    $ lin h --column who=person
    error: --column who=person: write NAME=ROLE, where ROLE is one of client, op, key, value, from, to, amount, owner, start, end, latency, output, ok, status, code, error, version, found, timed-out, failed, type, time, ignore
    $ lin h --column who=client
    error: h: line 1: --column names `who`, which the file does not have; it has client, op, value, start, end
    $ lin h --column op=key --column OP=op
    error: --column gives `op` two meanings; leave one of them out
    $ lin h --column start=end --column end=end
    error: h: line 2: `start` and `end` have the same role, but differ; pass --column end=ignore instead, or --key for a part of the key
    $ lin h --value x
    error: --value x: write TEXT=absent or TEXT=literal
    $ lin h --no-clients --consistency causal
    error: weaker models need to know the clients; leave out --consistency, or leave out --no-clients
    ");
}

#[test]
fn a_value_is_asked_about_only_if_its_readings_have_different_verdicts() {
    let dir = folder("lin-readings");
    for (rows, code) in [
        ("1,enq,5,1,2\n1,deq,empty,3,4", 1),
        ("1,deq,empty,1,2\n1,enq,5,3,4", 2),
        ("1,deq,N/A,1,2\n1,enq,5,3,4\n1,deq,empty,5,6", 1),
        ("1,write,5,1,2\n1,read,Some(5),3,4", 2),
        ("1,write,5,1,2\n1,write,6,3,4\n1,read,Some(5),5,6", 1),
    ] {
        write_file(&dir, "h.csv", format!("client,op,value,start,end\n{rows}\n"));
        exits(&dir, "lin h.csv", code);
    }
}

#[test]
fn a_flag_that_was_passed_is_not_advised() {
    let dir = folder("lin-passed");
    for text in ["{\n\"seed\": 4,\n\"operations\": [{\"op\": \"get\"}]\n}", "{\n\"seed\": 4\n}"] {
        write_file(&dir, "h.json", text);
        let error = stderr(&exits(&dir, "lin h.json --column seed=ignore", 2));
        assert!(!error.contains("seed=ignore"), "{error}");
    }
}

#[test]
fn wrappers_may_be_declared_in_any_order() {
    let dir = folder("lin-nested");
    write_file(
        &dir,
        "h",
        "client,op,key,value,start,end\n1,put,k,5,1,2\n1,get,k,Ok(Some(5)),3,4\n1,get,k,Some(5),5,6\n",
    );
    says(&dir, "lin h --value Some(*)=unwrap", 2, "Ok(Some(*))=unwrap");
    exits(&dir, "lin h --value Some(*)=unwrap --value Ok(*)=unwrap", 0);
}
