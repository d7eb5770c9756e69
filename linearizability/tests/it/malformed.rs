//! Tests the error message for each kind of malformed history.
use insta::assert_snapshot;
use synod_linearizability::History;

#[track_caller]
fn error_of(text: &str) -> String {
    History::read_jsonl(text.as_bytes()).expect_err(text).to_string()
}

fn line(op: &str, output: &str) -> String {
    format!(r#"{{"client":1,"call":1,"return":2,"op":{op},"output":{output}}}"#)
}

#[test]
fn syntax() {
    assert_snapshot!(error_of("{"), @r#"line 1, column 1: EOF while parsing an object; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of("\n\n[1]"), @r#"line 3, column 3: invalid length 1, expected an operation; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of("{\"client\":-1}"), @r#"line 1, column 12: invalid type: integer `-1`, expected a client: a non-negative integer, or a name; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(r#"{"client":1,"call":1.5}"#), @r#"line 1, column 22: invalid type: floating point `1.5`, expected a non-negative integer in any unit, such as nanoseconds; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(r#"{"client":1,"client":1}"#), @r#"line 1, column 20: duplicate field `client`; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(r#"{"clinet":1}"#), @r#"line 1, column 9: unknown field `clinet`, expected one of `client`, `call`, `return`, `op`, `output`; if it makes no difference, pass --column clinet=ignore; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    let whole = line(r#"{"f":"read"}"#, "null");
    assert_snapshot!(error_of(&format!("{whole}\n{whole} x")), @r#"line 2, column 66: trailing characters; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(&whole.replace(r#""return":2,"#, "")), @r#"line 1, column 53: missing field `return`; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(&whole.replace(r#""call":1,"#, "")), @r#"line 1, column 55: missing field `call`; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(&whole.replace(r#","output":null"#, "")), @r#"line 1, column 50: missing field `output`; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(&whole.replace(r#""return":2,"#, r#""return":2,"return":3,"#)), @r#"line 1, column 40: duplicate field `return`; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(&line(r#"{"key":1}"#, "null")), @r#"line 1, column 46: missing field `f`; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    assert_snapshot!(error_of(&line(r#"{"f":"write","value":1.5}"#, "null")), @r#"line 1, column 61: invalid type: floating point `1.5`, expected null, true, false, a whole number of 64 bits, a string, or an array of such numbers and strings; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
    let vast = line(r#"{"f":"write","value":18446744073709551615}"#, "null");
    assert_snapshot!(error_of(&vast), @r#"line 1, column 78: the number 18446744073709551615 does not fit a signed 64-bit integer; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#);
}

#[test]
fn operations() {
    assert_snapshot!(error_of(&line(r#"{"f":"swap"}"#, "null")), @"line 1: unknown operation `swap`; pass --operation swap=OPERATION, where OPERATION is ignore or one of read, write, cas, get, put, append, delete, enq, deq, push, pop, add, remove, contains, insert, delete-min, inc, dec, fetch-add, transfer, acquire, release, get-and-set, get-versioned, put-if-version, cas-if-version, put-if-absent");
    assert_snapshot!(error_of(&line(r#"{"f":"write"}"#, "null")), @"line 1: `write` needs the field `value`; add it to `op`");
    assert_snapshot!(error_of(&line(r#"{"f":"cas","from":1}"#, "true")), @"line 1: `cas` needs the field `to`; add it to `op`");
    assert_snapshot!(error_of(&line(r#"{"f":"get"}"#, "null")), @"line 1: `get` needs the field `key`; add it to `op`");
    assert_snapshot!(error_of(&line(r#"{"f":"read","value":1}"#, "null")), @"line 1: `read` takes no field `value`; remove it or name another operation");
    assert_snapshot!(error_of(&line(r#"{"f":"write","value":null}"#, "null")), @"line 1: `value` of `write` must be a number or a string, not null");
    assert_snapshot!(error_of(&line(r#"{"f":"put","key":[1],"value":1}"#, "null")), @"line 1: `key` of `put` must be a number or a string, not [1]");
}

#[test]
fn outputs() {
    let op = r#"{"f":"cas","from":1,"to":2}"#;
    assert_snapshot!(error_of(&line(op, "1")), @"line 1: the output of `cas` must be true or false, not 1");
    assert_snapshot!(error_of(&line(op, "null")), @"line 1: the output of `cas` must be true or false, not null");
    assert_snapshot!(error_of(&line(r#"{"f":"write","value":1}"#, "true")), @"line 1: the output of `write` must be null, not true");
    assert_snapshot!(error_of(&line(r#"{"f":"get","key":1}"#, "true")), @"line 1: the output of `get` must be the value that was found, or null when there is none, not true");
    let open = line(r#"{"f":"read"}"#, "1").replace(r#""return":2"#, r#""return":null"#);
    assert_snapshot!(error_of(&open), @"line 1: an output without a return; put null for `output`, or give the time of `return`");
}

#[test]
fn times() {
    let backwards = line(r#"{"f":"read"}"#, "1").replace(r#""return":2"#, r#""return":0"#);
    assert_snapshot!(error_of(&backwards), @"line 1: client 1 returns at 0, before its call at 1; check the clock that stamps calls and returns: it must be one monotonic clock");
    let read = |call: u64, end: &str| {
        let op = r#"{"f":"read"}"#;
        format!(r#"{{"client":7,"call":{call},"return":{end},"op":{op},"output":null}}"#)
    };
    assert_snapshot!(error_of(&[read(5, "9"), read(1, "2"), read(8, "10")].join("\n")), @"line 3: client 7 calls at 8 while its operation of line 1 is open until 9; a client has one operation at a time: give concurrent operations different client ids");
    assert_snapshot!(error_of(&[read(1, "null"), read(3, "4")].join("\n")), @"line 2: client 7 calls at 3 although its operation of line 1 never got an answer and so stays open; a client that gave up must continue under a new client id");
}

/// The reader of the message looks for the name in the file.
#[test]
fn clients_are_called_as_in_the_file() {
    let read = |call: u64, end: &str| {
        format!(r#"{{"client":"web-3","call":{call},"return":{end},"op":{{"f":"read"}},"output":null}}"#)
    };
    assert_snapshot!(crate::refused(&read(5, "2")), @"line 1: client web-3 returns at 2, before its call at 5; check the clock that stamps calls and returns: it must be one monotonic clock");
    assert_snapshot!(crate::refused(&[read(1, "5"), read(3, "9")].join("\n")), @"line 2: client web-3 calls at 3 while its operation of line 1 is open until 5; a client has one operation at a time: give concurrent operations different client ids");
    assert_snapshot!(crate::refused(&[read(1, "null"), read(3, "9")].join("\n")), @"line 2: client web-3 calls at 3 although its operation of line 1 never got an answer and so stays open; a client that gave up must continue under a new client id");

    let table = |rows: &str| format!("client,op,value,start,end\n{rows}");
    assert_snapshot!(crate::refused(&table("web-3,write,1,5,2")), @"line 2: client web-3 returns at 2, before its call at 5; check the clock that stamps calls and returns: it must be one monotonic clock");
    assert_snapshot!(crate::refused(&table("web-3,write,1,1,5\nweb-3,write,2,3,9")), @"line 3: client web-3 calls at 3 while its operation of line 2 is open until 5; a client has one operation at a time: give concurrent operations different client ids");

    let porcupine =
        r#"{"ClientId":"web-3","Input":{"Op":"put","Key":"x","Value":"1"},"Call":5,"Output":{},"Return":2}"#;
    assert_snapshot!(crate::refused(porcupine), @"line 1: client web-3 returns at 2, before its call at 5; check the clock that stamps calls and returns: it must be one monotonic clock");

    let event = |kind: &str| format!("{{:process :web-3, :type {kind}, :f :write, :value 1}}");
    assert_snapshot!(crate::refused(&[event(":invoke"), event(":invoke")].join("\n")), @"line 2: process :web-3 calls although its operation of line 1 has not ended; a process has one operation at a time: give concurrent ones different processes");
    assert_snapshot!(crate::refused(&[event(":invoke"), event(":ok"), event(":ok")].join("\n")), @"line 3: process :web-3 has a response without a pending call; add the call, or remove the response");
}

#[test]
fn a_call_without_a_return_needs_no_output() {
    let line = r#"{"client":1,"call":0,"return":null,"op":{"f":"write","value":1}}"#;
    let history = History::read_jsonl(line.as_bytes()).unwrap();
    assert_eq!(history.to_jsonl(), line.replace("}}", "},\"output\":null}\n"));
}

#[test]
fn the_flag_for_an_unknown_argument_has_its_path() {
    let error = error_of(&line(r#"{"f":"write","value":1,"ttl":10}"#, "null"));
    assert!(error.contains("--column op.ttl=ignore"), "{error}");
}
