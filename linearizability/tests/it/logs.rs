//! Logs of stores as people have them: their names for operations, latencies in place of ends, and lines of
//! other kinds.
use std::time::{Duration, Instant};

use insta::assert_snapshot;
use serde_json::Value;
use synod_linearizability::{DataType, Options, Verdict, Why, check};

use crate::{html, read, refused};

/// The same two operations as JSON lines and as a table must give this data type and these descriptions.
#[track_caller]
fn check_names(names: [&str; 2], data_type: DataType, described: [&str; 2]) {
    let [first, second] = names;
    let is_lock = data_type == DataType::Lock;
    let [value, output] = if is_lock { ["", "true"] } else { [r#","key":"x","value":1"#, "null"] };
    let key = if is_lock { "" } else { r#","key":"x""# };
    let answer = if is_lock { "true" } else { "1" };
    let lines = format!(
        r#"{{"client":7,"call":0,"return":1,"op":{{"f":"{first}"{value}}},"output":{output}}}
{{"client":7,"call":2,"return":3,"op":{{"f":"{second}"{key}}},"output":{answer}}}"#
    );

    let cells = if is_lock { ["", "", "ok"] } else { ["x", "1", ""] };
    let [key, value, ok] = cells;
    let table = format!(
        "client,op,key,value,start,end,ok\n7,{first},{key},{value},0,1,{ok}\n7,{second},{key},{value},2,3,{ok}"
    );

    for text in [lines, table] {
        let history = read(&text);
        assert_eq!(history.data_type(), data_type, "{text}");
        assert_eq!([history.describe(0), history.describe(1)], described, "{text}");
    }
}

#[test]
fn operations_have_their_common_names_in_any_case() {
    let set = ["client 7: write(1) of \"x\" → null [0, 1]", "client 7: get of \"x\" → 1 [2, 3]"];
    for names in [["SET", "GET"], ["set", "Get"], ["Write", "GET"]] {
        check_names(names, DataType::KeyValue, set);
    }
    let put = ["client 7: put(1) of \"x\" → null [0, 1]", set[1]];
    check_names(["PUT", "get"], DataType::KeyValue, put);

    let lock = ["client 7: acquire(7) → true [0, 1]", "client 7: release(7) → true [2, 3]"];
    for names in [["Lock", "Unlock"], ["lock", "unlock"], ["ACQUIRE", "Release"], ["tryLock", "unlock"]] {
        check_names(names, DataType::Lock, lock);
    }

    let swap = |name: &str| {
        let table = format!("client,op,value,from,to,start,end,ok\na,write,1,,,0,1,ok\na,{name},,1,2,2,3,ok");
        read(&table).describe(1)
    };
    for name in ["CAS", "compare-and-swap", "compare_and_set", "compareAndSet", "compare_exchange"] {
        assert_eq!(swap(name), "client a: cas(1, 2) → true [2, 3]");
    }
}

#[test]
fn an_unknown_operation_is_quoted_with_all_that_are_known() {
    let line = r#"{"client":1,"call":0,"return":1,"op":{"f":"Frob"},"output":null}"#;
    let event = "{:process 0 :type :invoke :f :Frob :value nil}";
    let errors = [line, "client,op,value,start,end\na,Frob,1,0,1", event].map(refused);
    assert_snapshot!(errors.join("\n"), @"
    line 1: unknown operation `Frob`; pass --operation Frob=OPERATION, where OPERATION is ignore or one of read, write, cas, get, put, append, delete, enq, deq, push, pop, add, remove, contains, insert, delete-min, inc, dec, fetch-add, transfer, acquire, release, get-and-set, get-versioned, put-if-version, cas-if-version, put-if-absent
    line 2: unknown operation `Frob`; pass --operation Frob=OPERATION, where OPERATION is ignore or one of read, write, cas, get, put, append, delete, enq, deq, push, pop, add, remove, contains, insert, delete-min, inc, dec, fetch-add, transfer, acquire, release, get-and-set, get-versioned, put-if-version, cas-if-version, put-if-absent
    line 1: unknown operation `Frob`; pass --operation Frob=OPERATION, where OPERATION is ignore or one of read, write, cas, get, put, append, delete, enq, deq, push, pop, add, remove, contains, insert, delete-min, inc, dec, fetch-add, transfer, acquire, release, get-and-set, get-versioned, put-if-version, cas-if-version, put-if-absent
    ");
}

#[test]
fn all_missing_columns_are_named_at_once() {
    assert_snapshot!(refused("who,what,begin,result\n1,read,0,1\n"), @"
    line 1: say which column has
      the client: --column who=client; if there is none, --no-clients
      the operation: --column what=op
      the end: --column who=end
      the latency: --column who=latency
      two of start, end and latency suffice; if calls and returns have rows of their own, pass --column NAME=type
    ");
    assert_snapshot!(refused(r#"{"op":"read","value":1}"#), @"
    line 1: say which column has
      the client: --column NAME=client; if there is none, --no-clients
      the start: --column NAME=start
      the end: --column NAME=end
      the latency: --column NAME=latency
      two of start, end and latency suffice; if calls and returns have rows of their own, pass --column NAME=type
    ");
}

/// Returns a table with a put, and a get that finds nothing. It is linearizable only if the get may precede
/// the put. `header` names the time columns, and `put` and `get` are their cells.
fn miss(header: &str, put: &str, get: &str) -> String {
    format!("client,op,key,value,{header}\na,put,x,1,{put}\nb,get,x,,{get}\n")
}

#[test]
fn an_end_is_computed_from_the_latency() {
    let check = |header: &str, put: &str, during: &str, after: &str| {
        let during = miss(header, put, during);
        assert!(crate::is_linearizable(&read(&during)), "{during}");
        let after = miss(header, put, after);
        assert!(!crate::is_linearizable(&read(&after)), "{after}");
    };

    let date = |fraction: &str| format!("2024-05-01T12:00:00.{fraction}Z");
    for (header, latency) in [
        ("start,latency_ms", "10"),
        ("start,duration_us", "10000"),
        ("start,latency_ns", "10000000"),
        ("start,elapsed_s", "0.010"),
        ("start,latencyMs", "10"),
        ("start,Duration (ms)", "10.0"),
    ] {
        let row = |fraction: &str| format!("{},{latency}", date(fraction));
        check(header, &row("100"), &row("109"), &row("120"));
    }

    check("start_ms,latency_ms", "100,10", "109,10", "120,10");
    check("start_us,latency_ms", "100000,10", "109000,10", "120000,10");
    // Without a latency, it is unknown whether the put took effect.
    assert!(crate::is_linearizable(&read(&miss("start_ms,latency_ms", "100,", "120,10"))));
    let objects = r#"{"client":"a","op":"put","key":"x","value":1,"start_ms":100,"latency_ms":10}
{"client":"b","op":"get","key":"x","value":null,"start_ms":120,"latency_ms":10}"#;
    assert!(!crate::is_linearizable(&read(objects)));
}

#[test]
fn a_start_without_a_unit_must_be_a_time_since_1970() {
    let text = |begun: [&str; 3]| {
        let [put, again, get] = begun;
        miss("start,latency_ms", &format!("{put},10"), &format!("{get},10"))
            + &format!("a,put,y,1,{again},10\n")
    };

    for begun in [
        ["1714564800100", "1714564800115", "1714564800120"],
        ["1714564800.100", "1714564800.115", "1714564800.120"],
        ["1714564800100000", "1714564800115000", "1714564800120000"],
        ["1714564800100000000", "1714564800115000000", "1714564800120000000"],
    ] {
        assert!(!crate::is_linearizable(&read(&text(begun))), "{begun:?}");
    }
    // Here are 15 ms, in nanoseconds since the machine started 17 days ago.
    assert_snapshot!(refused(&text(["1500000000000000", "1500000015000000", "1500000009000000"])), @"line 1: the column `start` does not say its unit; pass --column start=start_ms, or the same with _s, _us or _ns");
    assert_snapshot!(refused(&text(["100", "115", "120"])), @"line 1: the column `start` does not say its unit; pass --column start=start_ms, or the same with _s, _us or _ns");
}

/// A start of 100 ms may be 100.9, and a latency of 10 ms may be 10.9.
#[test]
fn a_rounded_latency_accuses_nobody() {
    assert!(crate::is_linearizable(&read(&miss("start_ms,latency_ms", "100,10", "111,10"))));
    // The client itself goes on when it is answered, and not before.
    let history = read("client,op,value,start_ms,latency_ms\na,write,1,100,10\na,write,2,110,10\n");
    assert_eq!(history.describe(0), "client a: write(1) → null [100, 110]");
    assert_eq!(history.describe(1), "client a: write(2) → null [110, 122]");
    assert_snapshot!(refused("client,op,value,start_ms,latency_ms\na,write,1,100,10\na,write,2,105,10\n"), @"line 3: client a calls at 105 while its operation of line 2 is open until 110; a client has one operation at a time: give concurrent operations different client ids");
    let dated = read("client,op,value,start,latency_us\na,write,1,2024-02-29T23:59:59.999999Z,10.5\n");
    assert!(dated.describe(0).ends_with("2024-03-01T00:00:00.0000106Z]"), "{}", dated.describe(0));
}

#[test]
fn a_latency_in_doubt_is_refused() {
    let error = |header: &str, row: &str| refused(&miss(header, row, row));
    let date = "2024-05-01T12:00:00Z";
    assert_snapshot!(error("start,latency", &format!("{date},10")), @"line 1: the column `latency` does not say its unit; pass --column latency=latency_ms, or the same with _s, _us or _ns");
    assert_snapshot!(error("start,latency_ms", "100,10"), @"line 1: the column `start` does not say its unit; pass --column start=start_ms, or the same with _s, _us or _ns");
    assert_snapshot!(error("start,latency", "100,10"), @"line 1: the columns `start` and `latency` do not say their units; pass --column start=start_ms --column latency=latency_ms, or the same with _s, _us or _ns");
    assert_snapshot!(error("start_ms,latency_ms", "100,fast"), @"line 2: `fast` is not a latency: expected a non-negative number; leave it empty if no answer came");
    // An end counts more than a latency, whatever its unit.
    let history = read(&miss("start,end,latency", "100,110,10", "120,130,10"));
    assert_eq!(history.describe(0), "client a: put(1) of \"x\" → null [100, 110]");
}

#[test]
fn lines_of_another_kind_are_left_out() {
    let log = r#"{"level":"info","msg":"the test begins","client":"a"}"#;
    let flat = [
        log,
        r#"{"client":"a","op":"SET","key":"x","value":1,"start":1,"end":2}"#,
        r#"{"level":"info","msg":"done","duration_ms":5000}"#,
        r#"{"client":"a","op":"GET","key":"x","value":1,"start":3,"end":4}"#,
    ];
    let own = |op: &str, call: u64, output: &str| {
        let returned = call + 1;
        format!(r#"{{"client":"a","call":{call},"return":{returned},"op":{op},"output":{output}}}"#)
    };
    let own = [
        log.to_owned(),
        own(r#"{"f":"write","value":1}"#, 1, "null"),
        log.to_owned(),
        own(r#"{"f":"read"}"#, 3, "1"),
    ];

    for text in [flat.join("\n"), own.join("\n")] {
        let history = read(&text);
        assert_eq!((history.len(), history.line(1)), (2, 4), "{text}");
        assert!(crate::is_linearizable(&history));
    }
}

#[test]
fn lines_that_may_be_operations_are_refused() {
    let whole = r#"{"client":"a","op":"put","key":"x","value":1,"start":1,"end":2}"#;
    let error = |line: &str| refused(&format!("{whole}\n{line}"));
    assert_snapshot!(error(r#"{"client":"a","value":1,"end":3}"#), @"line 2: this row has no `op` and no `start`; complete it");
    assert_snapshot!(error(r#"{"op":"put","key":"x","value":1,"start":1}"#), @"line 2: this row has no `client`; complete it");
    assert_snapshot!(error("the server restarts"), @"line 2: `the server restarts` is not JSON");
    let own = r#"{"client":1,"call":1,"return":2,"op":{"f":"write","value":1},"output":null}"#;
    let lines = [r#"{"client":1,"call":3,"msg":"retry"}"#, "the server restarts"];
    assert_snapshot!(lines.map(|line| refused(&format!("{own}\n{line}"))).join("\n"), @r#"
    line 2, column 26: unknown field `msg`, expected one of `client`, `call`, `return`, `op`, `output`; if it makes no difference, pass --column msg=ignore; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}
    line 2, column 2: expected ident; write one operation a line, like {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}
    "#);
    assert_snapshot!(refused(&format!("the test begins\n{whole}")), @"line 1: `the test begins` is not JSON");
}

/// Returns the time scale of a history's HTML page (origin, ticks per unit, unit), and the return time of its
/// last row.
fn page_times(text: &str) -> (Value, Value) {
    let data = html::data(&html::page(&read(text)));
    let last = data["operations"].as_array().and_then(|rows| rows.last()).expect("an operation")
        [html::RETURN]
        .clone();
    (data["times"].clone(), last)
}

#[test]
fn a_page_counts_its_times_from_the_start() {
    let times = |since: &str, ticks: u64, unit: &str| serde_json::json!({ "since": since, "ticks": ticks, "unit": unit });
    let rows = |[one, two, three, four]: [&str; 4]| {
        format!("client,op,value,start,end\na,write,1,{one},{two}\nb,write,2,{three},{four}\n")
    };
    let date = |time: &str| format!("2024-05-01T{time}Z");
    let dated = |all: [&str; 4]| {
        let all = all.map(date);
        page_times(&rows([&all[0], &all[1], &all[2], &all[3]]))
    };

    assert_eq!(
        dated(["12:00:00.5", "12:00:01", "12:00:02", "12:00:03"]),
        (times("2024-05-01T12:00:00.5Z", 1_000_000, "ms"), 2_500_000_000_u64.into())
    );
    assert_eq!(dated(["12:00:00", "12:00:01", "12:20:00", "12:20:03"]).0["unit"], "s");
    assert_eq!(dated(["12:00:00", "12:00:00.0001", "12:00:00.0002", "12:00:00.0003"]).0["unit"], "µs");

    // These have an unknown unit, but they are far from 0, and were scaled to be whole.
    assert_eq!(
        page_times(&rows(["1714564800000.5", "1714564800001", "1714564800002", "1714564800003"])),
        (times("1714564800000.5", 10_000_000, ""), 25_000_000.into())
    );
    assert_eq!(page_times(&rows(["0", "1", "2", "3"])), (Value::Null, 3.into()));
}

/// Returns a table of four rounds, in each of which every client writes once. `time(round, position)` formats
/// a timestamp.
fn rounds(clients: u32, time: impl Fn(u32, u32) -> String) -> String {
    let row = |number: u32| {
        let round = number / clients;
        let client = number % clients;
        format!("c{client},put,x,{number},{},{}\n", time(round, client), time(round, client + 1))
    };
    "client,op,key,value,start,end\n".to_owned() + &(0..4 * clients).map(row).collect::<String>()
}

#[test]
fn coarse_time_stamps_are_remarked_upon() {
    let remark = |text: &str, options: &Options| {
        let history = read(text);
        history.remark_on_times(&check(&history, options))
    };
    let coarse = rounds(10, |round, _| format!("{}", 1_714_564_800 + round));
    let fine = rounds(10, |round, client| format!("{}.{client:06}", 1_714_564_800 + round));
    let decided = remark(&coarse, &Options::default()).expect("a remark");
    assert_snapshot!(decided, @"40 of 40 operations begin and end at a time stamp that others have, too, and so count as concurrent: that may hide a violation; log microseconds or nanoseconds, not whole seconds or milliseconds");
    assert_eq!(remark(&fine, &Options::default()), None);

    let undecided = |text: &str| {
        let why = Why::Time(Duration::from_secs(10));
        read(text).remark_on_times(&Verdict::Unknown { why, prefix: Vec::new() })
    };
    let remark = undecided(&coarse).expect("a remark");
    assert_snapshot!(remark, @"40 of 40 operations begin at a time stamp at which others end, so their order is unknown: that is likely why nothing was decided; log microseconds or nanoseconds, not whole seconds or milliseconds");

    // The order of operations on different keys does not matter.
    let row = |(number, row): (usize, &str)| row.replace(",x,", &format!(",k{number},")) + "\n";
    assert_eq!(undecided(&coarse.lines().enumerate().map(row).collect::<String>()), None);

    // What begins at one time is concurrent, however fine the clock is.
    let row = |n: u32| format!("c{},put,x,{n},{},{}\n", n % 10, n / 10 * 2, n / 10 * 2 + 1);
    let together = (0..40).map(row).collect::<String>();
    assert_eq!(undecided(&format!("client,op,key,value,start,end\n{together}")), None);
    let apart = rounds(1, |round, end| format!("{}", 10 * round + end));
    assert_eq!(undecided(&apart), None);
}

#[test]
fn checks_may_share_their_time() {
    let options = Options::default().steps(7).timeout(Duration::from_secs(10));
    let since =
        |seconds| Instant::now().checked_sub(Duration::from_secs(seconds)).expect("the clock is older");
    let left = options.left_since(since(4));
    assert!(left.timeout.is_some_and(|left| left <= Duration::from_secs(6)), "{left:?}");
    assert_eq!(left.steps, Some(7));
    assert_eq!(options.left_since(since(11)).timeout, Some(Duration::ZERO));
    assert_eq!(Options::default().left_since(since(1)).timeout, None);
}

#[test]
fn times_of_day_are_quoted_as_written_and_span_half_a_day_at_most() {
    let history = read(&miss("start,end", "23:59:59.5,00:00:01", "00:00:02,00:00:03"));
    assert_eq!(history.describe(0), "client a: put(1) of \"x\" → null [23:59:59.5, 00:00:01]");
    let error = refused(&miss("start,end", "01:00:00,09:00:00", "17:00:00,17:00:01"));
    assert!(error.contains("their order is unclear"), "{error}");
}
