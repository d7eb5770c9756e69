//! `synod trace` on the logs of a real program: their formats, their order, and the verdict on their clocks.
use std::{io::Write, path::PathBuf};

use flate2::{Compression, write::GzEncoder};
use insta::assert_snapshot;
use proptest::prelude::*;

use crate::{
    exits, fails, folder, has, has_all, json_of, prints, program, read_file, stderr, stderr_of, write_file,
};

const A: &str = "a {\"a\":1}\nsends ping\na {\"a\":2}\nwaits\na {\"a\":3, \"b\":2, \"c\":2}\ngets pong\n";
const B: &str = "b {\"a\":1, \"b\":1}\ngets ping\nb {\"a\":1, \"b\":2}\npasses it on\n";
const C: &str = "c {\"a\":1, \"b\":2, \"c\":1}\ngets ping\nc {\"a\":1, \"b\":2, \"c\":2}\nsends pong\n";
const ALL: &str = "trace a.log b.log c.log";

/// Returns a folder with the logs of a ping that goes from a by way of b to c, and back to a.
fn ping(test: &str) -> PathBuf {
    let dir = folder(&format!("trace-logs-{test}"));
    for (name, log) in [("a.log", A), ("b.log", B), ("c.log", C)] {
        write_file(&dir, name, log);
    }
    dir
}

#[test]
fn logs_are_merged_in_causal_order() {
    let dir = ping("order");
    assert_snapshot!(prints(&dir, ALL, 0), @"
    0 a sends ping  a.log:1
    1 a waits  a.log:3
    2 b gets ping  b.log:1
    3 b passes it on  b.log:3
    4 c gets ping  c.log:1
    5 c sends pong  c.log:3
    6 a gets pong  a.log:5
    ");
    assert_eq!(prints(&dir, "trace c.log a.log b.log", 0), prints(&dir, ALL, 0));
    assert_snapshot!(stderr_of(&dir, ALL, 0), @"✓ 7 events of 3 processes: no clock contradicts another");

    assert_snapshot!(prints(&dir, &format!("{ALL} --before 5 0"), 0), @"
    step 0 happened before step 5, by 2 messages

          0 a sends ping  a.log:1
          2 b gets ping  b.log:1
          3 b passes it on  b.log:3
          4 c gets ping  c.log:1
          5 c sends pong  c.log:3
    ");
    assert_eq!(json_of(&exits(&dir, &format!("{ALL} --before 1 5 --json"), 0))["order"], "concurrent");
    fails(&dir, &format!("{ALL} --before 1 7"), 2, "there is no step 7: the steps are 0 to 6");

    exits(&dir, &format!("{ALL} --svg run.svg --steps 1 99"), 0);
    let picture = read_file(&dir, "run.svg");
    assert_eq!((picture.matches("<circle").count(), picture.matches("client tip").count()), (6, 3));
    has(&picture, ">6: gets pong<");
}

#[test]
fn the_order_holds_through_a_process_whose_log_is_missing() {
    let dir = ping("missing");
    fails(&dir, "trace a.log c.log", 0, "note: the clocks count 2 events of b, and the logs have 0");
    let order = json_of(&exits(&dir, "trace a.log c.log --before 0 3 --json", 0));
    assert_eq!((&order["order"], &order["path_is_complete"]), (&"before".into(), &false.into()));

    // ShiViz refuses gaps and unknown processes.
    write_file(&dir, "c.log", C.split_once("ping\n").expect("a first event").1);
    assert_snapshot!(prints(&dir, "trace a.log c.log --to shiviz", 0), @r#"
    sends ping
    a {"a":1}
    waits
    a {"a":2}
    sends pong
    c {"a":1,"c":1}
    gets pong
    a {"a":3,"c":1}
    "#);
}

#[test]
fn each_format_and_each_way_of_saving_gives_the_same_events() {
    let dir = ping("formats");
    let expected = prints(&dir, &format!("{ALL} --to shiviz"), 0);
    let joined = [A, B, C].concat();
    let lines: Vec<&str> = joined.lines().collect();
    let each = |write: fn(&str, &str, &str) -> String| -> String {
        let event = |pair: &[&str]| pair[0].split_once(' ').map(|(name, clock)| write(name, clock, pair[1]));
        lines.chunks(2).filter_map(event).collect()
    };
    let records = each(|name, clock, text| {
        format!("{{\"pid\":7,\"node\":\"{name}\",\"vc\":{clock},\"msg\":\"{text}\"}}\n")
    });
    let array: Vec<serde_json::Value> = records.lines().map(|line| line.parse().expect("JSON")).collect();
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(joined.as_bytes()).expect("it is in memory");

    let texts = [
        expected.clone(),
        format!("\u{feff}{}", joined.replace('\n', " \r\n\r\n")),
        joined.replace('\n', "\r"),
        format!("(?<host>\\S*) (?<clock>{{.*}})\\n(?<event>.*)\n\n{joined}"),
        each(|name, clock, text| format!("1800000000000000000 {name} {clock}\n{text}\n")),
        "\\[(?<host>\\w{1,9})\\] (?<clock>{.*}) (?<event>.*)\n\n".to_owned()
            + &each(|name, clock, text| format!("[{name}] {clock} {text}\n")),
        each(|name, clock, text| {
            format!("{{\"fields\":{{\"process\":{name:?},\"clock\":{clock:?},\"message\":{text:?}}}}}\n")
        }),
        format!("{records}{{\"msg\":\"no event\"}}\n"),
        format!("{:#}", serde_json::Value::from(array)),
    ];
    let utf16 = format!("\u{feff}{joined}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in texts.map(String::into_bytes).into_iter().chain([utf16, gzip.finish().expect("in memory")]) {
        write_file(&dir, "all", &bytes);
        assert_eq!(prints(&dir, "trace all --to shiviz", 0), expected, "{}", String::from_utf8_lossy(&bytes));
    }

    write_file(&dir, "all", each(|name, clock, text| format!("{text}|{clock}|{name}\n")));
    let line = r"trace all --to shiviz --regex (?<event>.*)\|(?<clock>{.*})\|(?<host>.*)";
    assert_eq!(prints(&dir, line, 0), expected);
    fails(&dir, "trace all", 2, "all:1: it is neither a process with its clock");
    fails(&dir, "trace all --regex (?<host>.*)", 2, "has no group `clock`");
}

#[test]
fn each_wrong_clock_is_named_with_its_file_and_line() {
    let dir = ping("wrong");
    let mut reports = String::new();
    for (right, wrong) in [
        (r#""b":1}"#, r#""b":0}"#),
        (r#"{"a":2}"#, r#"{"a":3}"#),
        (r#""c":2}"#, r#""c":1}"#),
        (r#""a":1, "b":2, "c":2"#, r#""a":1, "b":1, "c":2"#),
        (r#""a":1, "b":2, "c":1"#, r#""b":2, "c":1"#),
        (r#"{"a":3, "b":2, "c":2}"#, r#"{"a":3, "c":2}"#),
        (r#""a":1, "b":2, "c":2"#, r#""a":3, "b":2, "c":2"#),
    ] {
        write_file(&dir, "all", [A, B, C].concat().replace(right, wrong));
        let report = stderr_of(&dir, "trace all", 1);
        reports.extend(report.lines().find(|line| line.starts_with("all:")).map(|line| format!("{line}\n")));
        assert_eq!(prints(&dir, "trace all --before 0 1", 1), "");
    }
    assert_snapshot!(reports, @"
    all:7: the clock does not count this event of b; tick before logging
    all:5: a:3 is also the counter of all:3; a tick is missing, or two processes or runs share the name
    all:13: c:1 is also the counter of all:11; a tick is missing, or two processes or runs share the name
    all:13: the clock has b:1, but the earlier event at all:11 had b:2; a counter never falls
    all:11: the clock has a:0, but it counts the event at all:9, which had a:1; a receiver takes the maximum of every entry
    all:5: the clock has b:0, but it counts the event at all:13, which had b:2; a receiver takes the maximum of every entry
    all:5: this event and the one at all:13 count each other, so each would be the earlier
    ");
}

#[test]
fn a_line_that_is_not_understood_prevents_a_verdict() {
    let dir = ping("unread");
    let record = r#"{"process":"b","clock":{"a":1,"b":1}}"#;
    for (log, place) in [
        (format!("{}\n{C}", &B[..35]), "b.log:3"),
        (B.replace("\"b\":2", "\"b\":-2"), "b.log:3"),
        (B.replace("\"b\":2", "\"b\":2, \"b\":1"), "b.log:3"),
        (B.replace("ping\n", "ping\nb {\"b\":1\nagain\n"), "b.log:3"),
        (B.replace("ping\n", "ping\non port 80d {\"d\":1}\n"), "b.log:3"),
        (B.replace("b {", "B {"), "b.log:1"),
        ("panic: out of memory\n".to_owned(), "b.log:1"),
        (format!("{record}\n{}\n{{}}", &record[..20]), "b.log:2"),
        (format!("{record}\n{}", record.replace("\"b\":1", "\"b\":9,\"b\":2")), "b.log:2"),
        (format!("{record}\n{}", record.replace("clock", "stamp")), "b.log:2"),
        (format!("{record}\n{}", record.replace("process", "who")), "b.log:2"),
        (format!("{record}\n{{\"process\":\"b\",\"clock\":[1,2]}}"), "b.log:2"),
    ] {
        write_file(&dir, "b.log", &log);
        let report = stderr_of(&dir, ALL, 3);
        has_all(&report, &[&format!("{place}: not understood"), "no verdict"]);
    }
}

#[test]
fn texts_may_be_empty_have_several_lines_or_look_like_clocks() {
    let dir = ping("texts");
    for text in ["", "gets\n  two lines", "INFO {\"items\":3}", "=== begins ===", "caf\u{e9} \u{1b}[1m"] {
        write_file(&dir, "b.log", B.replace("gets ping", text));
        fails(&dir, ALL, 0, "✓ 7 events");
    }
}

#[test]
fn files_may_be_rotated_and_overlap() {
    let dir = ping("rotated");
    let lines: Vec<&str> = A.split_inclusive('\n').collect();
    write_file(&dir, "a.log.1", lines[..4].concat());
    write_file(&dir, "a.log", lines[2..].concat());
    write_file(&dir, "empty.log", "");
    has_all(&stderr_of(&dir, &format!("{ALL} a.log.1 empty.log"), 0), &["count once: 1", "✓ 7 events"]);
}

#[test]
fn appended_executions_are_kept_apart() {
    let dir = ping("appended");
    let delimiter =
        |second: usize| format!("1800000000  \n=== Execution #Mon Jan  4 10:00:0{second} UTC 2027  ===\n");
    for is_marked in [true, false] {
        for (index, (name, log)) in [("a.log", A), ("b.log", B), ("c.log", C)].into_iter().enumerate() {
            let mark = if is_marked { delimiter(index) } else { String::new() };
            write_file(&dir, name, format!("{mark}{log}{mark}{}", log.replace("ping", "tick")));
        }
        fails(&dir, ALL, 2, "the logs have 2 executions, and the second begins at a.log:");
        has(&prints(&dir, &format!("{ALL} --execution 1"), 0), "sends ping");
        has(&prints(&dir, &format!("{ALL} --execution 2"), 0), "sends tick");
        fails(&dir, &format!("{ALL} --execution 3"), 2, "the last one is 2");
    }

    write_file(&dir, "all", format!("=== one ===\n{A}{B}{C}=== two ===\n{B}"));
    fails(&dir, "trace all --execution 2", 0, "✓ 2 events of 1 process");
    write_file(&dir, "all", [A, B, C, B].concat());
    fails(&dir, "trace all", 3, "all:15: b begins to count again, and a does not");
}

#[test]
fn an_execution_that_lacks_its_first_events_is_not_accused() {
    let dir = folder("trace-logs-beginnings");
    let log = |counters: &[u64], other: u64| -> String {
        counters.iter().map(|counter| format!("a {{\"a\":{counter}, \"b\":{other}}}\nworks\n")).collect()
    };
    let mark = " \n=== Execution #Mon Jan  4 10:00:00 UTC 2027  ===\n";
    for both in [
        log(&[50, 51], 1) + &log(&[1, 2], 9),
        log(&[2, 3], 1) + &log(&[2, 3], 9),
        log(&[3, 4], 1) + mark + &log(&[1, 2], 9),
    ] {
        write_file(&dir, "a.log", both);
        fails(&dir, "trace a.log", 2, "the logs have 2 executions");
    }

    // A program that logs before it ticks has not restarted.
    write_file(&dir, "a.log", log(&[0, 1, 2], 1));
    fails(&dir, "trace a.log", 1, "a.log:1: the clock does not count this event");

    // These rotated files were joined with the newest first.
    write_file(&dir, "a.log", log(&[5, 6], 3) + &log(&[3, 4], 2) + &log(&[1, 2], 1));
    fails(&dir, "trace a.log", 0, "✓ 6 events");
}

/// Writes one file with these lines, and returns the report on it.
#[track_caller]
fn report_on(test: &str, lines: &[&str], options: &str, code: i32) -> String {
    let dir = folder(&format!("trace-logs-{test}"));
    write_file(&dir, "all", lines.join("\n") + "\n");
    stderr_of(&dir, &format!("trace all {options}"), code)
}

#[test]
fn the_name_and_the_clock_of_a_peer_are_not_taken_for_the_records_own() {
    let check =
        |lines: &[&str], fields: &str| has_all(&report_on("peers", lines, "", 0), &[fields, "✓ 2 events"]);
    check(&[r#"{"pid":1,"id":1,"clock":{"1":1}}"#, r#"{"pid":1,"id":2,"clock":{"2":1}}"#], "process=id");
    for (first, second, fields) in [
        (r#""clock":{"a":1}"#, r#""host":"a","clock":{"a":1,"b":1}"#, "clock=clock --field process=nodeId"),
        (r#""vc":{"a":1}"#, r#""message":{"node":"a","vclock":{"a":1}},"vc":{"a":1,"b":1}"#, "clock=vc "),
        (
            r#""localClock":{"a":1}"#,
            r#""got":{"node":"a","clock":{"a":1}},"localClock":{"a":1,"b":1}"#,
            "=localClock",
        ),
    ] {
        check(&[&format!(r#"{{"nodeId":"a",{first}}}"#), &format!(r#"{{"nodeId":"b",{second}}}"#)], fields);
    }
    let nested =
        |n: u64| format!(r#"{{"record":{{"name":"main","extra":{{"node":"a","clock":{{"a":{n}}}}}}}}}"#);
    check(&[&nested(1), r#"{"msg":"idle","stats":{"open":3}}"#, &nested(2)], "process=record.extra.node");
}

#[test]
fn a_skipped_object_that_may_be_an_event_prevents_a_verdict() {
    let [b, a] = [r#"{"process":"b","clock":{"b":1},"msg":"x"}"#, r#"{"process":"a","clock":{"a":1}}"#];
    for line in [r#"{"process":"b","clok":{"b":1}}"#, r#"{"log":"{\"process\":\"c\",\"vc\":{\"c\":0}}"}"#] {
        has(&report_on("skipped", &[b, a, line], "", 3), "it has no clock");
    }
}

#[test]
fn fields_that_leave_a_doubt_prevent_a_verdict_until_one_is_chosen() {
    for (record, doubt, choice, code) in [
        (r#"{"process":"b","name":"a","clock":{"a":2}}"#, "`name` or `process`", "process=process", 2),
        (r#"{"my":{"id":"b"},"host":"a","clock":{"b":1}}"#, "`host` or `my.id`", "process=my.id", 0),
        (r#"{"name":"b","host":"a","clock":{"a":1,"b":1}}"#, "`host` or `name`", "process=name", 0),
        (r#"{"self":"b","host":"a","clock":{"a":1,"b":1}}"#, "`host` or `self`", "process=self", 0),
        (
            r#"{"node":"b","mine":{"a":1,"b":1},"got":{"node":"a","clock":{"a":1}}}"#,
            "`got.clock` or `mine`",
            "clock=mine",
            0,
        ),
    ] {
        has_all(&report_on("doubts", &[record], "", 3), &["no verdict", doubt, "--field"]);
        report_on("doubts", &[record], &format!("--field {choice}"), code);
    }
    let wrong =
        [r#"{"process":"b","name":"b","clock":{"b":1}}"#, r#"{"process":"b","name":"a","clock":{"a":2}}"#];
    report_on("doubts", &wrong, "", 3);
    has(&report_on("doubts", &wrong, "--field process=process", 1), "all:2: the clock does not count");
    has(&report_on("doubts", &[r#"{"node":"a","at":{"a":1}}"#], "", 2), "vectortime; use --field clock=PATH");
    has(&report_on("doubts", &["{}"], "--field time=at", 2), "write clock=PATH");

    // Another file shows which field is meant.
    let dir = folder("trace-logs-usual-fields");
    write_file(&dir, "a.log", r#"{"name":"a","host":"b","clock":{"a":1},"what":"sends"}"#);
    write_file(&dir, "b.log", r#"{"name":"b","host":"a","clock":{"a":1,"b":1},"what":"gets"}"#);
    assert_snapshot!(prints(&dir, "trace b.log a.log --field text=what", 0), @"
    0 a sends  a.log:1
    1 b gets  b.log:1
    ");
}

#[test]
fn a_file_of_which_half_is_not_understood_is_not_accused() {
    let (known, unknown) = (r#"{"node":"a","clock":{"a":2}}"#, r#"{"node":"a","stamp":{"a":3}}"#);
    has(&report_on("half", &[known, known, unknown], "", 1), "unless the logs mix several runs");
    let report = report_on("half", &[known, known, unknown, unknown], "", 3);
    assert!(!report.contains("tick"), "{report}");
}

#[test]
fn a_missing_tick_and_a_banner_begin_no_execution() {
    let [one, two, three] = [1, 2, 3].map(|counter| format!("a {{\"a\":{counter}}}\nworks"));
    let (b, late) = ("b {\"a\":1, \"b\":1}\nworks", "a {\"a\":1, \"b\":1}\nworks");
    let round = "=== Round 2 ===";
    for lines in [&[&*one, &one, &two][..], &[&one, b, b, late], &[&one, &two, round, &two, &three]] {
        has(&report_on("ticks", lines, "--execution 1", 1), "a tick is missing");
    }
    has_all(
        &report_on("ticks", &[&one, round, &two], "", 0),
        &["no execution: 1, the first at all:3", "✓ 2 events"],
    );

    let twice = ["=== 10:00 ===", &one, round, &two, "=== 10:05 ===", &one, round, &two];
    has(&report_on("ticks", &twice, "--execution 2", 0), "✓ 2 events");
    // The process b logs one event in each run.
    has(&report_on("ticks", &[&one, b, &two, &one, b, &two], "--execution 2", 0), "✓ 3 events");

    let damaged = ["=== 1 ===", &one, &two, "a {\"a\":-3}", "=== 2 ===", &one];
    has(&report_on("ticks", &damaged, "--execution 1", 3), "all:6: not understood");
    has(&report_on("ticks", &damaged, "--execution 2", 0), "✓ 1 event");
}

#[test]
fn a_counter_that_falls_prevents_a_verdict_unless_the_log_fills_the_gap() {
    for (counters, code, verdict) in [
        ([1, 2, 300, 4, 5], 3, "falls from 300 to 4 at all:7"),
        ([5, 4, 3, 2, 1], 0, "✓ 5 events"),
        ([1, 4, 2, 3, 300], 0, "✓ 5 events"),
    ] {
        let log = counters.map(|counter| format!("a {{\"a\":{counter}}}\nworks")).join("\n");
        has(&report_on("falls", &[&log], "", code), verdict);
    }
}

#[test]
fn a_layout_is_shown_by_the_files_or_must_be_chosen() {
    let dir = ping("layout");
    write_file(&dir, "b.log", format!("Listening\n{B}"));
    has(&prints(&dir, ALL, 0), "b gets ping  b.log:2");
    fails(&dir, "trace b.log", 3, "b.log: no verdict: each text may be below its clock or above it");
    has(&prints(&dir, "trace b.log --layout text-first", 0), "b Listening  b.log:2");

    // The ends of this file contradict the other files.
    let without_last_text = B.strip_suffix("passes it on\n").expect("a last text");
    write_file(&dir, "b.log", format!("Listening\n{without_last_text}"));
    fails(&dir, ALL, 3, "choose with --layout");
    has(&prints(&dir, &format!("{ALL} --layout clock-first"), 0), "b gets ping  b.log:2");

    for (log, step) in [
        (
            format!("Listening\n{}", without_last_text.replace("gets ping", "Initialization Complete")),
            "Complete  b.log:2",
        ),
        ("fourth\nb {\"b\": 5}\nfifth\nb {\"b\": 6}\n".to_owned(), "fourth  b.log:2"),
        ("first\nb {\"b\":1}\n\nfirst\nc {\"c\":1}\n\n".to_owned(), "first  b.log:2"),
    ] {
        write_file(&dir, "b.log", log);
        has(&prints(&dir, "trace b.log", 0), step);
    }
}

#[test]
fn a_log_may_be_cut_at_any_byte_of_either_end() {
    let dir = ping("cut");
    let pairs = "ab {\"ab\":1}\nx\nab {\"ab\":2}\ny\nab {\"ab\":3}\nz\n";
    let records = [1, 2, 3].map(|n| format!("{{\"id\":1,\"vc\":{{\"1\":{n}}}}}\n")).concat();
    for log in [pairs, &records] {
        for cut in 1..log.len() / 3 {
            write_file(&dir, "all", &log[cut..log.len() - cut]);
            let steps = prints(&dir, "trace all --layout clock-first", 0);
            assert!(log != pairs || steps.contains("0 ab y"), "{cut}: {steps}");
        }
    }
    write_file(&dir, "b.log", &B[..35]);
    fails(&dir, ALL, 0, "note: b.log:3: a cut line is left out");
}

#[test]
fn a_clock_is_no_text_and_a_text_is_no_clock() {
    let dir = ping("quotes");
    write_file(&dir, "b.log", "b {\"a\":1, \"b\":1}\n\nb {\"a\":1}\n\n");
    fails(&dir, ALL, 1, "b.log:3: the clock does not count this event");
    for log in [B.replace("gets ping", "a {\"a\":1}"), "b {\"a\":1, \"b\":1}\na {\"a\":1}\n".to_owned()] {
        write_file(&dir, "b.log", log);
        fails(&dir, ALL, 0, "taken for texts: 1, the first at b.log:2");
    }

    let [one, two, quote] = [1, 2, 99].map(|counter| format!("a {{\"a\":{counter}}}"));
    has(&report_on("own-quotes", &[&one, "works", &two, &quote], "", 0), "✓ 2 events");
    has(&report_on("own-quotes", &[&one, &quote], "", 3), "all:2: not understood");
    has(&report_on("own-quotes", &[&one, &two], "", 0), "✓ 2 events");
}

#[test]
fn other_output_between_events_is_counted() {
    let note = "nothing like a clock are left out: 2, the first at all:1";
    let pairs = ["Listening…", "a {\"a\":1}", "works", r#"log: {"level":"info"}"#, "a {\"a\":7}", "works"];
    has(&report_on("stray", &pairs, "--layout clock-first", 0), note);
    has(&report_on("stray", &["Listening…", r#"{"node":"a","clock":{"a":1}}"#, "[INFO] bye"], "", 0), note);

    let regex = r"--regex (?<host>\w+)\|(?<clock>{.*})\|(?<event>.*)";
    let event = "a|{\"a\":1}|works";
    has(&report_on("stray", &["Listening…", "initially {\"a\":0}", event], regex, 0), note);
    has(&report_on("stray", &["\":1}|works", event, "a|{\"a"], regex, 0), "all:3: a cut line");
    for clock in [r#"{"a":2}"#, r#"{ "a" : 2 }"#, r#"{"a":"2"}"#, r#"{"a" : -2}"#, r#""a" : 2}"#] {
        let lines = ["Listening…", &format!("[x] {clock} works"), event];
        has(&report_on("stray", &lines, regex, 3), "all:2: not understood");
    }
}

#[test]
fn stdin_is_read_and_a_folder_or_an_empty_log_is_named() {
    let dir = ping("inputs");
    let log = std::fs::File::open(dir.join("b.log")).expect("it was written");
    has(&stderr(&program(&dir, "trace a.log - c.log").stdin(log).output()), "✓ 7 events");
    has(&stderr(&program(&dir, "trace .").output()), "trace ./*`");
    write_file(&dir, "empty.log", "");
    fails(&dir, &format!("{ALL} empty.log"), 0, "note: empty.log: no event was found");
}

/// Each command reads the endless line of `/dev/zero`.
#[test]
#[cfg(all(target_os = "linux", feature = "algorithms", feature = "spec"))]
#[ignore = "slow"]
fn an_input_beyond_the_memory_is_refused() {
    let dir = ping("memory");
    fails(&dir, "trace a.log --memory 10B", 3, "of memory; try a larger --memory");
    for verb in ["trace", "replay", "shrink", "play", "conform", "net --replay"] {
        let script = format!("ulimit -v 1000000; exec \"$0\" {verb} /dev/zero");
        let mut shell = synod_tests_child::Program::new("sh");
        let output = shell.args(["-c", &script, env!("CARGO_BIN_EXE_synod")]).current_dir(&dir).output();
        assert_eq!(output.status.code(), Some(3), "{verb}: {output:?}");
        has(&stderr(&output), "of memory");
    }
}

/// Returns the clocks of a run of four processes. Each event may receive from an earlier one.
fn run_of(events: &[(usize, prop::sample::Index, bool)]) -> Vec<(usize, [u64; 4])> {
    let mut run: Vec<(usize, [u64; 4])> = Vec::new();
    let mut clocks = [[0; 4]; 4];
    for (process, sender, _) in events {
        let sent = run.get(sender.index(2 * run.len() + 1)).map_or([0; 4], |(_, clock)| *clock);
        clocks[*process] = std::array::from_fn(|other| sent[other].max(clocks[*process][other]));
        clocks[*process][*process] += 1;
        run.push((*process, clocks[*process]));
    }
    run
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, failure_persistence: None, ..ProptestConfig::default() })]

    /// The check compares each clock with few others. Its verdict is that of comparing all pairs, and so no
    /// part of a correct run is accused.
    #[test]
    fn the_verdict_is_that_of_all_pairs_of_events(
        events in prop::collection::vec((0..4usize, any::<prop::sample::Index>(), prop::bool::weighted(0.8)), 9..30),
        change in prop::option::of((any::<prop::sample::Index>(), 1..4usize, 0..6u64)),
    ) {
        let mut run = run_of(&events);
        let mut is_logged = events.iter().map(|(_, _, is_logged)| *is_logged);
        run.retain(|_| is_logged.next() == Some(true));
        prop_assume!(!run.is_empty());
        if let Some((index, offset, counter)) = change {
            let (process, clock) = index.get_mut(&mut run);
            clock[(*process + offset) % 4] = counter;
        }

        let contradicts = |(p, earlier): &(usize, [u64; 4]), (q, later): &(usize, [u64; 4])| {
            let is_counted = later[*p] >= earlier[*p] && (p, earlier[*p]) != (q, later[*q]);
            is_counted && (earlier[*q] >= later[*q] || (0..4).any(|other| earlier[other] > later[other]))
        };
        let is_wrong = run.iter().any(|earlier| run.iter().any(|later| contradicts(earlier, later)));
        prop_assert!(change.is_some() || !is_wrong);

        let dir = folder("trace-logs-pairs");
        let line = |(process, [a, b, c, d]): &(usize, [u64; 4])| {
            format!("{{\"process\":{process},\"clock\":[[0,{a}],[1,{b}],[2,{c}],[3,{d}]]}}\n")
        };
        write_file(&dir, "all", run.iter().map(line).collect::<String>());
        exits(&dir, "trace all", is_wrong.into());
    }
}
