//! The columns of a table as load tests write them: HTTP codes for outcomes, and times of any kind.
use insta::assert_snapshot;
use synod_linearizability::{Consistency, Options, check_consistency, consistency::Judgement};

use crate::{html, read, refused, refuted, table};

/// Whether these rows are linearizable: a client, an operation, a key, a value, the start, the end, and a
/// code.
#[track_caller]
fn check_codes(rows: &str, is_linearizable: bool) {
    for column in ["status", "status_code", "http_status", "code"] {
        let history = read(&format!("client,op,key,value,start,end,{column}\n{rows}"));
        assert_eq!(crate::is_linearizable(&history), is_linearizable, "{column}:\n{rows}");
    }
}

#[test]
fn a_code_says_what_became_of_a_write() {
    // After an error of the server, the write may have taken effect or not.
    for code in ["500", "503 Service Unavailable", "408", "429", "0"] {
        check_codes(&format!("a,put,x,1,0,10,{code}\nb,get,x,,20,23,404"), true);
        check_codes(&format!("a,put,x,1,0,10,{code}\nb,get,x,1,20,23,200"), true);
    }
    check_codes("a,put,x,1,0,10,201\nb,get,x,,20,23,404", false);
    check_codes("a,put,x,1,0,10,201\nb,get,x,1,20,23,200", true);
    // What was refused did not take effect.
    check_codes("a,put,x,1,0,10,400\nb,get,x,,20,23,404", true);
    check_codes("a,put,x,1,0,10,400\nb,get,x,1,20,23,200", false);
}

#[test]
fn a_code_says_what_a_read_found() {
    // The value is the text of the error.
    check_codes("a,put,x,1,0,10,200\na,delete,x,,11,12,204\nb,get,x,no such key,20,23,404", true);
    // The read was forbidden, or the server was busy: that says nothing of the value.
    check_codes("a,put,x,1,0,10,200\nb,get,x,,20,23,403\nb,get,x,,24,25,503", true);
    check_codes("a,put,x,1,0,10,200\nb,delete,x,,11,12,404", true);
}

#[test]
fn a_code_says_whether_a_swap_matched() {
    let swap = |code: &str, found: &str| {
        let rows = format!("a,write,1,,,0,1,200\na,cas,,1,2,2,3,{code}\na,read,{found},,,4,5,200");
        crate::is_linearizable(&read(&format!("client,op,value,from,to,start,end,status_code\n{rows}")))
    };
    assert!(swap("200", "2") && !swap("200", "1"));
    assert!(!swap("412", "1"), "1 was there, so it should have matched");
    assert!(swap("500", "1") && swap("500", "2"));
    assert!(swap("400", "1") && !swap("400", "2"));
}

/// If one column reports success and another a failure, the outcome is unknown.
#[test]
fn other_columns_keep_their_meaning_beside_a_code() {
    // A successful read misses a write with this status.
    let is_stale = |columns: &str, write: &str, read: &str| {
        let rows = format!("a,put,x,1,0,10,{write}\nb,get,x,,20,23,{read}");
        !crate::is_linearizable(&self::read(&format!("client,op,key,value,start,end,{columns}\n{rows}")))
    };
    for word in ["fail", "timeout", "info", "Unknown", "error", "false"] {
        assert!(!is_stale("status", word, "ok"), "{word}");
        assert!(!is_stale("status", word, "200"), "{word}");
        assert!(!is_stale("status,code", &format!("{word},200"), "ok,200"), "{word}");
    }
    assert!(is_stale("status", "ok", "ok") && is_stale("success", "true", "true"));
    assert!(!is_stale("code,success", "200,false", "200,true"));
    assert!(!is_stale("code,error", "200,connection reset", "200,"));
    // These are exit codes.
    assert!(is_stale("status", "0", "0") && is_stale("code", "1", "1"));
}

#[test]
fn a_status_that_is_no_success_may_be_any_error() {
    for error in
        ["DEADLINE_EXCEEDED", "timed out", "UNAVAILABLE", "connection refused", "HTTP 503", "HTTP/1.1 503"]
    {
        check_codes(&format!("a,put,x,1,0,10,{error}\nb,get,x,,20,23,ok"), true);
    }
    for answered in ["ok", "SUCCESS", "Completed", "HTTP 200"] {
        check_codes(&format!("a,put,x,1,0,10,{answered}\nb,get,x,,20,23,ok"), false);
    }
}

/// A column called `result` has answers in some files, and says how the operation went in others.
#[test]
fn a_result_may_be_a_status() {
    let rows = |put: &str, value: &str, get: &str| {
        format!("client,op,key,value,start,end,result\na,put,x,1,0,1,{put}\nb,get,x,{value},2,3,{get}\n")
    };
    let is_linearizable = |text: String| crate::is_linearizable(&read(&text));
    assert!(
        is_linearizable(rows("success", "1", "success")) && !is_linearizable(rows("success", "2", "success"))
    );
    assert!(is_linearizable(rows("timeout", "NULL", "hit")) || is_linearizable(rows("timeout", "1", "hit")));
    assert!(is_linearizable(rows("ok", "", "1")) && !is_linearizable(rows("ok", "", "2")));
}

/// `ok = true` alone means that the acquire or release succeeded.
#[test]
fn the_same_lock_held_twice_is_shown_by_two_operations() {
    let row = |client: &str, op: &str, start: usize| format!("{client},{op},l,{start},{},true\n", start + 1);
    let mut text = "client,op,key,start,end,ok\n".to_owned();
    for turn in 0..50 {
        let client = ["a", "b", "c"][turn % 3];
        text += &(row(client, "acquire", 4 * turn) + &row(client, "release", 4 * turn + 2));
    }
    assert!(crate::is_linearizable(&read(&text)));
    text += &(row("a", "acquire", 300) + &row("b", "acquire", 302));
    let violation = refuted(&read(&text));
    assert_eq!(violation.counterexample, [100, 101], "{violation}");
}

#[test]
fn a_code_may_be_a_number_in_json() {
    let history = read(
        r#"{"client":"a","op":"put","key":"x","value":1,"start":0,"end":10,"status":500}
{"client":"b","op":"get","key":"x","value":null,"start":20,"end":23,"status":404}"#,
    );
    assert!(crate::is_linearizable(&history));
    assert_eq!(history.describe(0), "client a: put(1) of \"x\" → ? [0, ∞)");
}

fn timed(rows: &str) -> String {
    format!("client,op,value,start,end\n{rows}")
}

/// Returns the calls and returns of a table's rows.
fn times(rows: &str) -> Vec<(u64, u64)> {
    read(&timed(rows))
        .operations()
        .map(|operation| (operation.call, operation.returned.expect("an answer").at))
        .collect()
}

#[test]
fn dates_are_times() {
    let read = times(
        "a,write,1,2024-05-01T12:00:00.000314Z,2024-05-01T14:00:00.5+02:00\n\
         b,write,2,2024-05-01 12:00:01Z,2024-05-01T12:00:01.000000001Z",
    );
    let noon = 1_714_564_800_000_000_000;
    let expected = [(noon + 314_000, noon + 500_000_000), (noon + 1_000_000_000, noon + 1_000_000_001)];
    assert_eq!(read, expected);
    let dated = |end: &str| in_json("\"2024-05-01T12:00:00Z\"", &format!("\"{end}\""));
    assert_eq!(crate::read(&dated("2024-05-01T12:00:01Z")).operation(0).call, noon);
    assert_snapshot!(refused(&dated("2024-05-32T12:00:01Z")), @"line 1: `2024-05-32T12:00:01Z` is not a time: there is no such day");
}

#[test]
fn a_fraction_of_an_epoch_time_is_read_exactly() {
    let read = times("a,write,1,1714564800000.314,1714564800000.315\nb,write,2,1714564800001,1714564800002");
    let unit = read[0].1 - read[0].0;
    assert_eq!((read[1].0 - read[0].0, read[1].1 - read[1].0), (686 * unit, 1_000 * unit));
    // As `f64`s, these two times would be equal.
    let history = crate::read(&in_json("1714564800.123456701", "1714564800.123456702"));
    let operation = history.operation(0);
    assert_eq!(operation.call, 1_714_564_800_123_456_701);
    assert_eq!(operation.returned.expect("an answer").at, 1_714_564_800_123_456_702);
}

/// `1.50` and `1.5` are the same value.
#[test]
fn a_value_with_a_fraction_is_a_number() {
    let history = read(
        r#"{"client":1,"op":"write","value":1.50,"start":0,"end":1}
{"client":1,"op":"read","value":1.5,"start":2,"end":3}"#,
    );
    assert!(crate::is_linearizable(&history));
}

fn in_json(start: &str, end: &str) -> String {
    format!(r#"{{"client":1,"op":"write","value":1,"start":{start},"end":{end}}}"#)
}

#[test]
fn a_file_has_one_kind_of_times() {
    let date = "2024-05-01T12:00:00";
    assert_snapshot!(refused(&timed(&format!("a,write,1,5,6\nb,write,2,{date}Z,{date}Z"))), @"line 3: `2024-05-01T12:00:00Z` is a date with an offset, but line 2 has a number; write all times of the file as numbers of one unit, or all as dates with an offset");
    assert_snapshot!(refused(&timed(&format!("a,write,1,{date}Z,6"))), @"line 2: `6` is a number, but line 2 has a date with an offset; write all times of the file as numbers of one unit, or all as dates with an offset");
    assert_snapshot!(refused(&timed(&format!("a,write,1,{date},{date}\nb,write,2,{date}Z,{date}Z"))), @"line 3: `2024-05-01T12:00:00Z` is a date with an offset, but line 2 has a date without an offset; write all times of the file as numbers of one unit, or all as dates with an offset");
    assert_snapshot!(refused(&timed("a,write,1,soon,6")), @"line 2: `soon` is not a time: expected a non-negative number that fits 64 bits, in any unit, or a date such as 2024-05-01T12:00:00.000314Z");
    assert_eq!(
        refused("client;op;value;start;end\na;write;1;0,5;0,75"),
        "line 2: `0,5` has a comma; if a fraction follows it, pass --decimal-comma"
    );
    // The end time of an operation without a response is not parsed.
    let failed =
        format!("client,op,value,start,end,ok\na,write,1,{date}Z,0,false\nb,write,2,{date}Z,{date}Z,true");
    assert_eq!(read(&failed).len(), 2);
}

/// The reader of an explanation looks for its clients and times in the file.
#[test]
fn explanations_have_the_names_and_times_of_the_file() {
    let explained = |rows: &str| {
        let history = read(&table(rows));
        let page = html::page(&history);
        assert!(page.contains(r#""clients":["worker-0","worker-1"]"#), "{page}");
        refuted(&history).reason
    };
    let reason = explained(
        "worker-0,put,x,1,1714564800000.10,1714564800000.314\nworker-1,get,x,,1714564800001,1714564800002.5",
    );
    assert_snapshot!(reason, @r#"line 3: client worker-1 [1714564800001, 1714564800002.5]: get of "x" returned null, but every valid order of these 2 operations gives 1"#);
    let reason = explained(
        "worker-0,put,x,1,2024-05-01T12:00:00Z,2024-05-01T12:00:01Z\n\
         worker-1,get,x,,2024-05-01 14:00:02.50+02:00,2024-05-01 14:00:03+02:00",
    );
    assert_snapshot!(reason, @r#"line 3: client worker-1 [2024-05-01 14:00:02.50+02:00, 2024-05-01 14:00:03+02:00]: get of "x" returned null, but every valid order of these 2 operations gives 1"#);
}

#[test]
fn the_order_of_a_client_has_its_name() {
    let history = read(
        "client,op,key,value,start,end\nworker-0,put,x,1,0,1\nworker-0,put,x,2,2,3\n\
         worker-1,get,x,2,4,5\nworker-1,get,x,1,6,7",
    );
    let result = check_consistency(&history, Consistency::MonotonicReads, &Options::default());
    let Judgement::Violated(contradiction) = result else { panic!("{result:?}") };
    assert_snapshot!(contradiction.reason, @r#"line 5: client worker-1: get of "x" → 1 [6, 7] missed the write of line 3 (line 3 happens before line 5 through line 4) and found the older value of line 2 (line 2 comes before line 3 in the order of client worker-0)"#);
}

#[test]
fn refusals_have_the_times_of_the_file() {
    assert_snapshot!(refused(&timed("w-1,write,1,5,0.50")), @"line 2: client w-1 returns at 0.50, before its call at 5; check the clock that stamps calls and returns: it must be one monotonic clock");
    assert_snapshot!(refused(&timed("7,write,1,2024-05-01T12:00:00Z,2024-05-01T12:00:02Z\n7,write,2,2024-05-01T12:00:01Z,2024-05-01T12:00:03Z")), @"line 3: client 7 calls at 2024-05-01T12:00:01Z while its operation of line 2 is open until 2024-05-01T12:00:02Z; a client has one operation at a time: give concurrent operations different client ids");
}
