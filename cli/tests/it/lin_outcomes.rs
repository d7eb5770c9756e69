//! `synod lin` accounts for every row, and no word for an outcome turns a wrong history into a pass.
use std::path::Path;

use insta::assert_snapshot;
use proptest::{
    prelude::*,
    sample::{select, subsequence},
};
use serde_json::{Value, json};

use crate::{folder, has, json_of, output_of, program, says, stdout, write_file};

/// Runs `synod lin` on sequential operations on one key. A row is `op,value` followed by the cells of
/// `columns`. Asserts the exit code (0 valid, 1 violated, 2 refused as ambiguous, 3 not checked), and returns
/// the output.
#[track_caller]
fn check(dir: &Path, columns: &str, rows: &[&str], flags: &str, code: i32) -> String {
    let rows = rows.iter().zip(1..).map(|(row, time)| format!("1,k,{time}0,{time}5,{row}\n"));
    write_file(dir, "h", format!("client,key,start,end,op,value,{columns}\n{}", rows.collect::<String>()));
    output_of(dir, &format!("lin h {flags}"), code)
}

#[test]
fn an_unfamiliar_word_needs_its_meaning_if_the_verdict_depends_on_it() {
    let dir = folder("lin-words");
    let stale = ["put,a,ACK", "put,b,ACK", "get,a,ok"];
    assert_snapshot!(check(&dir, "status", &stale, "", 2), @"
    error: h: the verdict may depend on the meaning of `ACK` (2 operations, first in line 2)
      state it with --outcome ACK=MEANING; a `*` in the word stands for any text. MEANING is one of
        ok         the operation succeeded
        fail       it certainly had no effect
        unknown    it may have taken effect, as after a timeout
        not-found  a read found no value
        false      its condition did not hold, as for a `cas` that found another value
    ");
    assert_snapshot!(check(&dir, "status", &stale, "--outcome ack=ok", 1), @r#"
    h: 3 operations on kv: ✗ not linearizable: line 4: client 1 [30, 35]: get of "k" returned "a", but every valid order of these 3 operations gives "b"; still monotonic-reads, monotonic-writes, writes-follow-reads
      line 2: client 1: put("a") of "k" → null [10, 15]
      line 3: client 1: put("b") of "k" → null [20, 25]
      line 4: client 1: get of "k" → "a" [30, 35]
      not read-your-writes:
        line 4: client 1: get of "k" → "a" [30, 35] missed the write of line 3 (one client called line 3 and then line 4) and found the older value of line 2 (line 2 comes before line 3 in the order of client 1)
      3 calls: 3 succeeded (2 `ACK`, 1 `ok`), 0 failed, 0 unknown
    "#);
    assert_snapshot!(check(&dir, "status", &stale, "--outcome *=unknown", 0), @"h: 3 operations on kv: ✓ linearizable; 3 calls: 1 succeeded (`ok`), 0 failed, 2 unknown (`ACK`)");
    assert_snapshot!(check(&dir, "status", &stale, "--outcome ACK=yes", 2), @"
    error: invalid value 'ACK=yes' for '--outcome <WORD=MEANING>': write WORD=ok, WORD=fail, WORD=unknown, WORD=not-found or WORD=false, with one word for each flag

    For more information, try '--help'.
    ");
    assert_snapshot!(check(&dir, "status", &["put,a,ok", "get,a,ok", "put,b,odd"], "", 0), @"h: 3 operations on kv: ✓ linearizable; 3 calls: 2 succeeded (`ok`), 0 failed, 1 unknown (unfamiliar `odd`)");
    assert_snapshot!(check(&dir, "status", &["put,a,ok", "get,z,ok", "put,b,odd"], "--outcome od=ok", 1), @r#"
    h: 3 operations on kv: ✗ not linearizable: line 3: client 1 [20, 25]: get of "k" returned "z", but no operation called by then explains that result; no operation wrote that value: does the history begin in the middle, or is a client's file missing?
      not even read-your-writes or monotonic-reads or monotonic-writes or writes-follow-reads:
        line 3: client 1: get of "k" → "z" [20, 25] read a value that was never written
      3 calls: 2 succeeded (`ok`), 0 failed, 1 unknown (unfamiliar `odd`)
    note: h: --outcome `od` decides no operation; it must match a whole status or error
    "#);
    // Neither word changes the verdict alone.
    assert_snapshot!(check(&dir, "status", &["get,,ok", "put,a,ACK", "get,,gone"], "", 2), @"
    error: h: the verdict may depend on the meaning of `ACK` (1 operation, first in line 3), `gone` (1 operation, first in line 4)
      state it with --outcome ACK=MEANING --outcome gone=MEANING; a `*` in the word stands for any text. MEANING is one of
        ok         the operation succeeded
        fail       it certainly had no effect
        unknown    it may have taken effect, as after a timeout
        not-found  a read found no value
        false      its condition did not hold, as for a `cas` that found another value
    ");
}

#[test]
#[ignore = "slow"]
fn each_meaning_decides_its_rows() {
    let dir = folder("lin-meanings");
    for (columns, rows, definition) in [
        ("status", ["put,a,ok", "put,b,rejected", "get,b,ok"], "rejected=fail"),
        ("status", ["put,a,0", "put,b,7", "get,b,0"], "7=fail"),
        ("status", ["put,1,ok", "cas,1->2,mismatch", "get,1,ok"], "mismatch=false"),
        ("result", ["put,a,ok", "put,b,ok", "get,a,served"], "served=ok"),
        ("output", ["put,a,applied", "put,b,applied", "get,,a"], "applied=ok"),
        ("output", ["put,a,", "get,,a", "get,,KeyError"], "KeyError=not-found"),
        ("ok,error", ["put,a,true,", "get,a,true,", "get,,false,no entry k"], "no*=not-found"),
        ("status,reason", ["put,a,ok,", "get,a,ok,", "get,,error,gone"], "gone=not-found"),
        ("status,error", ["put,a,ACK,E0", "put,b,ACK,E0", "get,a,ok,"], "ACK=ok --outcome E*=ok"),
    ] {
        has(&check(&dir, columns, &rows, "", 2), "--outcome");
        has(&check(&dir, columns, &rows, &format!("--outcome {definition}"), 1), "✗");
    }
    assert_snapshot!(check(&dir, "status,error", &["put,a,FAILED,warning", "get,,ok,"], "--outcome warn*=ok", 0), @"
    h: 2 operations on kv: ✓ linearizable; 2 calls: 1 succeeded (`ok`), 0 failed, 1 unknown (`FAILED`)
    note: h: --outcome `warn*` decides no operation; it must match a whole status or error
    ");
    assert_snapshot!(check(&dir, "status,error", &["put,a,error,timeout", "get,a,ok,"], "--outcome error=fail", 0), @"
    h: 2 operations on kv: ✓ linearizable; 2 calls: 1 succeeded (`ok`), 0 failed, 1 unknown (`timeout`)
    note: h: --outcome `error` decides no operation; it must match a whole status or error
    ");
    assert_snapshot!(check(&dir, "status", &["put,a,ACK", "get,a,ok"], "--outcome AKC=ok", 2), @"
    error: h: the verdict may depend on the meaning of `ACK` (1 operation, first in line 2)
      --outcome `AKC` decides no operation; it must match a whole status or error
      state it with --outcome ACK=MEANING; a `*` in the word stands for any text. MEANING is one of
        ok         the operation succeeded
        fail       it certainly had no effect
        unknown    it may have taken effect, as after a timeout
        not-found  a read found no value
        false      its condition did not hold, as for a `cas` that found another value
    ");
    assert_snapshot!(check(&dir, "status", &["put,a,ACK"], "--outcome ACK=ok --outcome ack=fail", 2), @"error: --outcome gives `ACK` two meanings; leave one of them out");
    let lost = ["put,a,ACK,", "put,b,ACK,read tcp: i/o timeout", "get,a,ACK,"];
    assert_snapshot!(check(&dir, "status,error", &lost, "--outcome ACK=ok --outcome *=fail", 0), @"h: 3 operations on kv: ✓ linearizable; 3 calls: 2 succeeded (`ACK`), 0 failed, 1 unknown (`read tcp: i/o timeout`)");
}

#[test]
fn a_status_in_porcupines_output_needs_its_meaning() {
    let dir = folder("lin-porcupine-status");
    let put = r#"{"ClientId":1,"Input":{"Op":"put","Key":"k","Value":"a"},"Call":1,"Output":{"Status":"ok"},"Return":2}"#;
    let get =
        r#"{"ClientId":1,"Input":{"Op":"get","Key":"k"},"Call":3,"Output":{"Status":"error"},"Return":4}"#;
    write_file(&dir, "h", format!("{put}\n{get}"));
    assert_snapshot!(output_of(&dir, "lin h", 2), @"
    error: h: the verdict may depend on the meaning of `error` (1 operation, first in line 2)
      state it with --outcome error=MEANING; a `*` in the word stands for any text. MEANING is one of
        ok         the operation succeeded
        fail       it certainly had no effect
        unknown    it may have taken effect, as after a timeout
        not-found  a read found no value
        false      its condition did not hold, as for a `cas` that found another value
    ");
    says(&dir, "lin h --outcome error=not-found", 1, "✗");
}

#[test]
fn a_history_without_a_response_that_could_be_wrong_is_not_checked() {
    let dir = folder("lin-unchecked");
    assert_snapshot!(check(&dir, "status", &["put,a,ok", "get,,timeout"], "", 3), @"
    h: 2 operations on kv: ? not checked: no response could have been wrong, because no read succeeded
      2 calls: 1 succeeded (`ok`), 0 failed, 1 unknown (`timeout`)
    ");
    assert_snapshot!(check(&dir, "status", &["put,a,ok"], "--consistency causal", 3), @"
    h: 1 operation on kv: ? not checked: no response could have been wrong, because no read succeeded
      1 call: 1 succeeded (`ok`), 0 failed, 0 unknown
    ");
    assert_snapshot!(check(&dir, "status", &["put,a,400"], "", 3), @"
    h: ? not checked: no operation succeeded
      1 call: 0 succeeded, 1 failed (`400`), 0 unknown
    ");
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn a_search_ends_within_the_memory_that_the_process_may_have() {
    let dir = folder("lin-ulimit");
    // The repeated values rule out every shortcut, and the last response fails only after all orders were
    // tried.
    let enqueues = (0..40).map(|client| format!("{client},enq,{},1,2\n", client / 2));
    let dequeues = (1..=41).map(|time| format!("1,deq,{},{time}0,{time}5\n", time % 20));
    write_file(
        &dir,
        "h",
        format!("client,op,value,start,end\n{}", enqueues.chain(dequeues).collect::<String>()),
    );
    let mut shell = synod_tests_child::Program::new("sh");
    shell.args(["-c", "ulimit -v 400000; exec \"$0\" lin h", env!("CARGO_BIN_EXE_synod")]).current_dir(&dir);
    crate::has(&stdout(&shell.output()), "--memory");
}

/// An operation and its value, which is `None` for a read that found nothing.
type Call = (&'static str, Option<u32>);

/// Returns a correct history, and the same with a fault in `round`: 0 is a lost write, 1 a stale read, and 2
/// a duplicate dequeue.
fn planted(fault: usize, rounds: u32, round: u32) -> [Vec<Call>; 2] {
    let [write, read] = if fault == 2 { ["enqueue", "dequeue"] } else { ["write", "read"] };
    let right: Vec<_> =
        (11..11 + rounds).flat_map(|value| [(write, Some(value)), (read, Some(value))]).collect();
    let mut wrong = right.clone();
    wrong[2 * round as usize + 1].1 = (fault != 0).then_some(10 + round);
    [right, wrong]
}

/// Writes a history in each format: CSV operations (0) and events (1), JSON rows (2), Synod's own (3),
/// Porcupine's operations (4) and events (5), and Jepsen's JSON (6), EDN (7) and text log (8).
/// The words are those of a write, of a read, and of a read that found nothing.
fn formats(calls: &[Call], column: &str, words: [&str; 3]) -> Vec<String> {
    let mut texts = vec![String::new(); 9];
    texts[0] = format!("client,op,value,start,end,{column}\n");
    texts[1] = "process,type,f,value\n".into();
    for (&(op, value), start) in calls.iter().zip((0..).step_by(2)) {
        let end = start + 1;
        let is_write = ["write", "enqueue"].contains(&op);
        let value = json!(value);
        let (asked, found) = if is_write { (&value, &Value::Null) } else { (&Value::Null, &value) };
        let word = words[usize::from(!is_write) + usize::from(value.is_null())];
        let input = json!({"Op": op, "Value": asked});
        let output = json!({"Value": found, "Err": word});
        let own = if is_write { json!({"f": op, "value": value}) } else { json!({"f": op}) };
        let mut add = |format: usize, line: &dyn ToString| texts[format] += &(line.to_string() + "\n");
        add(0, &format!("1,{op},{value},{start},{end},{word}"));
        add(2, &json!({"client": 1, "op": op, "value": value, "start": start, "end": end, column: word}));
        add(3, &json!({"client": 1, "call": start, "return": end, "op": own, "output": found}));
        add(4, &json!({"ClientId": 1, "Input": input, "Call": start, "Output": output, "Return": end}));
        for (event, value, member) in [("invoke", asked, input), ("ok", &value, output)] {
            let edn = value.to_string().replace("null", "nil");
            add(1, &format!("1,{event},{op},{value}"));
            add(5, &json!({"ClientId": 1, "Kind": event == "ok", "Value": member, "Id": start}));
            add(6, &json!({"process": 1, "type": event, "f": op, "value": value, "error": word}));
            add(7, &format!("{{:process 1 :type :{event} :f :{op} :value {edn} :error {word:?}}}"));
            add(8, &format!("1\t:{event}\t:{op}\t{edn}"));
        }
    }
    texts
}

/// Returns the verdict on each text.
fn verdicts(test: &str, texts: &[String], flags: &[String]) -> Vec<Value> {
    let dir = folder(test);
    let mut program = program(&dir, "lin --json");
    for (number, text) in texts.iter().enumerate() {
        write_file(&dir, number.to_string(), text);
        program.args([number.to_string()]);
    }
    program.args(flags);
    json_of(&program.output())["files"].as_array().expect("a verdict for each file").clone()
}

#[test]
#[ignore = "slow"]
fn a_planted_fault_never_passes() {
    // These cases put each fault with each column, and use each word. The last words of each list are made
    // up.
    for case in 0..30_u32 {
        let pick = |words: &[&'static str]| words[case as usize % words.len()];
        let (fault, round, later) = (case as usize / 6 % 3, 1 + case % 4, 1 + case / 4 % 2);
        let column = pick(&["status", "outcome", "ok", "error", "code", "result"]);
        let written = pick(&[
            "ok",
            "ACK",
            "applied",
            "STORED",
            "+OK",
            "committed",
            "NoError",
            "retried after timeout",
            "✓",
            "Blorft",
            "BlorftError",
            "Blorft_OK",
            "Blorft 7",
        ]);
        let read = pick(&[
            "ok",
            "hit",
            "VALUE",
            "served",
            "SUCCESS",
            "S_OK",
            "Quenzy",
            "QuenzyError",
            "Quenzy_OK",
            "Quenzy 7",
        ]);
        let absent = pick(&[
            "not_found",
            "KeyError",
            "ENOENT",
            "miss",
            "rpc error: code = NotFound",
            "unknown key",
            "no such key: timeout",
            "Vandle",
            "Zimbrel",
            "VandleError",
            "Vandle_OK",
            "Vandle 7",
        ]);
        let words = [written, read, absent];
        let [right, wrong] = planted(fault, round + later, round).map(|calls| formats(&calls, column, words));
        let flags = [
            format!("--outcome={written}=ok"),
            format!("--outcome={read}=ok"),
            format!("--outcome={absent}=not-found"),
        ];
        for (texts, expected) in [(wrong, "not_linearizable"), (right, "linearizable")] {
            // Without the flags, the program may ask what a word means, but it must not give the wrong
            // verdict.
            for (text, found) in texts.iter().zip(verdicts("lin-planted", &texts, &[])) {
                let asks = found["error"].as_str().is_some_and(|error| error.contains("--outcome"));
                assert!(found["verdict"] == expected || asks, "{found}\n{text}");
            }
            for (text, found) in texts.iter().zip(verdicts("lin-planted", &texts, &flags)) {
                let is_counted = found["outcomes"]["succeeded"]["count"] == 2 * (round + later);
                assert!(found["verdict"] == expected && is_counted, "{found}\n{text}");
            }
        }
    }
}

/// The texts of a group would be confused with each other, or with an outcome, by a reader that guessed at
/// their meaning.
const LOOKALIKES: [&[&str]; 4] = [
    &["42", "0042", "+42", "42.0", "4.2e1", "42N", "42 "],
    &["ok", "OK", "done", "true", "false", "0", "-0", "200", "404"],
    &["failed", "timeout", "error: EOF", "unknown", "KeyError"],
    &["null", "NULL", "None", "(nil)", "not found", "N/A", "-"],
];

/// Writes successful operations, each as (name, key, value), as CSV rows and events, JSON rows, EDN, and
/// Porcupine's JSON.
fn keyed_formats(calls: &[(&str, &str, &str)]) -> Vec<String> {
    let mut texts = vec![String::new(); 5];
    texts[0] = "client,op,key,value,start,end,status\n".into();
    texts[1] = "process,type,f,key,value\n".into();
    for (&(op, key, value), start) in calls.iter().zip((0..).step_by(2)) {
        let end = start + 1;
        let (asked, found) = if op == "put" { (value, "") } else { ("", value) };
        let row = json!({"client": 1, "op": op, "key": key, "value": value, "start": start, "end": end, "ok": true});
        let input = json!({"Op": op, "Key": key, "Value": asked});
        let porcupine =
            json!({"ClientId": 1, "Input": input, "Call": start, "Output": {"Value": found}, "Return": end});
        texts[0] += &format!("1,{op},{key},{value},{start},{end},ok\n");
        texts[2] += &format!("{row}\n");
        texts[4] += &format!("{porcupine}\n");
        for (event, value) in [("invoke", asked), ("ok", value)] {
            texts[1] += &format!("1,{event},{op},{key},{value}\n");
            texts[3] += &format!("{{:process 1 :type :{event} :f :{op} :key {key:?} :value {value:?}}}\n");
        }
    }
    texts
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    #[ignore = "slow"]
    fn keys_and_values_compare_as_they_were_written(
        pair in select(&LOOKALIKES[..]).prop_flat_map(|group| subsequence(group, 2)).prop_shuffle(),
    ) {
        let [one, other] = [pair[0], pair[1]];
        let histories: [&[_]; 4] = [
            &[("put", one, one), ("put", other, other), ("get", one, one), ("get", other, other)],
            // The faults are a changed value, a stale read, and a read of another key.
            &[("put", "k", one), ("get", "k", one), ("get", "k", other)],
            &[("put", "k", one), ("put", "k", other), ("get", "k", other), ("get", "k", one)],
            &[("put", one, "v"), ("get", other, "v")],
        ];
        let texts = histories.map(keyed_formats).concat();
        let literal = ["--loose-types=false".to_owned(), format!("--value={other}=literal")];
        for flags in [&[][..], &literal] {
            for (number, found) in verdicts("lin-lookalikes", &texts, flags).iter().enumerate() {
                let expected = if number < texts.len() / histories.len() { "linearizable" } else { "not_linearizable" };
                let asks = flags.is_empty() && found["verdict"] == "refused";
                prop_assert!(found["verdict"] == expected || asks, "{found}\n{}", texts[number]);
            }
        }
    }
}
