//! `synod trace`: what happened before what in a recorded run.
use std::collections::BTreeMap;

use insta::assert_snapshot;
use serde_json::{Value, json};

use crate::{SHORT, exits, folder, has, json_of, stderr, stdout, synod, usage_errors, write_file};

/// Returns what the program says of these two steps, as JSON.
fn order(dir: &std::path::Path, a: usize, b: usize) -> Value {
    json_of(&exits(dir, &format!("trace o/trace.jsonl --before {a} {b} --json"), 0))
}

#[test]
#[ignore = "slow"]
fn two_steps_are_ordered_by_messages_or_concurrent() {
    let dir = folder("trace");
    exits(&dir, &format!("{SHORT} --files trace --out o"), 0);
    let listed = stdout(&synod(&dir, "trace o/trace.jsonl"));
    let step = |what: &str| listed.lines().position(|line| line.contains(what)).expect(what);
    let (call, answer) = (step("c3       makes call 1 at"), step("c3       gets the answer to call 1"));
    // Both are the client's, so this needs no message.
    let called = order(&dir, call, answer);
    assert_eq!((&called["order"], &called["messages"]), (&"before".into(), &0.into()));

    // The first vote comes after the timer of the candidate, by the message that asks for it.
    let fires = step("Election fires");
    let vote = step("sends RequestVoteReply");
    let before = order(&dir, fires, vote);
    assert_eq!(before["order"], "before", "{before:#}");
    let path = before["path"].as_array().expect("steps");
    assert_eq!((&path[0]["number"], &path[path.len() - 1]["number"]), (&fires.into(), &vote.into()));
    assert!(path.is_sorted_by_key(|step| step["number"].as_u64()), "{before:#}");
    // The path leads from one process to another by messages only.
    let hops = path.windows(2).filter(|steps| steps[0]["place"] != steps[1]["place"]).count();
    assert!(hops > 0 && before["messages"] == hops, "{before:#}");
    let after = order(&dir, vote, fires);
    assert_eq!((&after["order"], &after["path"]), (&"after".into(), &before["path"]));
    // Nodes boot before they heard of each other.
    assert_eq!(order(&dir, 0, 1)["order"], "concurrent");
    assert_eq!(order(&dir, 5, 5)["order"], "same");
    let printed = stdout(&synod(&dir, &format!("trace o/trace.jsonl --before {vote} {fires}")));
    has(&printed, &format!("step {fires} happened before step {vote}, by"));

    assert_valid_for_shiviz(&stdout(&synod(&dir, "trace o/trace.jsonl --to shiviz")));
}

/// What ShiViz demands: the own counters of a host are 1, 2, 3, …, and no clock counts an event that is not
/// there.
fn assert_valid_for_shiviz(log: &str) {
    let lines: Vec<&str> = log.lines().collect();
    let mut hosts: BTreeMap<&str, u64> = BTreeMap::new();
    assert!(lines.len() > 1_000 && lines.len().is_multiple_of(2));
    for event in lines.chunks(2) {
        let (host, clock) = event[1].split_once(' ').expect("a host and its clock");
        let clock: BTreeMap<&str, u64> = serde_json::from_str(clock).expect("a clock");
        *hosts.entry(host).or_default() += 1;
        assert_eq!(clock[host], hosts[host], "{event:?}");
        assert!(
            clock.iter().all(|(host, count)| hosts.get(host).is_some_and(|there| count <= there)),
            "{event:?}"
        );
    }
    assert_eq!(hosts.len(), 5 + 8, "five nodes and eight clients");
}

#[test]
fn bad_input_is_refused() {
    let dir = folder("trace-nonsense");
    let header = r#"{"schema":"synod.trace/1","algorithm":"mine","seed":1,"nodes":1,"config":null}"#;
    let boots = r#"{"number":0,"at":0,"place":{"node":1},"what":{"booted":{"clock":0,"records":0,"effects":[],"view":0}}}"#;
    write_file(&dir, "one.jsonl", format!("{header}\n{boots}\n"));
    write_file(&dir, "none.jsonl", format!("{header}\n"));
    write_file(&dir, "other.jsonl", format!("{header}\n{}\n", boots.replace("booted", "flown")));
    write_file(&dir, "cut.jsonl", format!("{header}\n{}", &boots[..40]));
    let lines = [
        "trace one.jsonl --before 0 1",
        "trace none.jsonl --before 0 0",
        "trace other.jsonl",
        "trace cut.jsonl",
        "trace one.jsonl --before 0",
        "trace one.jsonl --before 0 x",
        "trace one.jsonl --to pdf",
        "trace .",
    ];
    assert_snapshot!(usage_errors(&dir, &lines), @"
    $ trace one.jsonl --before 0 1
    error: there is no step 1: the steps are 0 to 0
    $ trace none.jsonl --before 0 0
    error: the trace has no steps
    $ trace other.jsonl
    error: other.jsonl: line 2 of the trace is not a step of this algorithm (unknown variant `flown`, expected one of `booted`, `handled`, `sent`, `dropped`, `duplicated`, `synced`, `crashed`, `ended`, `wiped`, `called`, `returned`, `gave_up`, `fault`, `chose` at line 1 column 53); was it recorded by another version? Record the run again
    $ trace cut.jsonl
    error: cut.jsonl: line 2, the last one of the trace, is cut off: the run was ended while it was recorded. Record it again, or delete that line to keep the steps before it
    $ trace one.jsonl --before 0
    error: 2 values required for '--before <A> <B>' but 1 was provided
    $ trace one.jsonl --before 0 x
    error: invalid value 'x' for '--before <A> <B>': invalid digit found in string
    $ trace one.jsonl --to pdf
    error: invalid value 'pdf' for '--to <FORMAT>'
      [possible values: shiviz]
    $ trace .
    error: . is a folder; did you mean a file in it? `synod trace ./cut.jsonl`
    ");
    // An algorithm that this program does not know.
    assert!(stdout(&synod(&dir, "trace one.jsonl")).contains("n1       boots"));
}

#[test]
fn a_log_for_shiviz_omits_late_clients_and_keeps_the_order_that_they_impose() {
    let dir = folder("trace-clients");
    let caller = |client: u32| json!({ "client": client, "number": 1, "via": 1 });
    let mut steps = Vec::new();
    for client in 1..=22 {
        steps.push((json!({ "client": client }), json!({ "gave_up": { "caller": caller(client) } })));
    }
    // The last client gets an answer from n1, and then calls n2.
    let (n1, n2, last) = (json!({ "node": 1 }), json!({ "node": 2 }), json!({ "client": 22 }));
    steps.push((n1, json!({ "sent": { "packet": 0, "to": last, "cause": 0, "effect": 0 } })));
    steps.push((last.clone(), json!({ "returned": { "packet": 0, "caller": caller(22), "answer": 0 } })));
    steps.push((last, json!({ "called": { "packet": 1, "caller": caller(22), "request": 0 } })));
    steps.push((n2, json!({ "handled": { "packet": 1, "input": {}, "effects": [] } })));

    let mut trace =
        r#"{"schema":"synod.trace/1","algorithm":"raft","seed":7,"nodes":2,"config":{}}"#.to_owned();
    for (number, (place, what)) in steps.into_iter().enumerate() {
        trace += &format!("\n{}", json!({ "number": number, "at": 0, "place": place, "what": what }));
    }
    write_file(&dir, "trace.jsonl", &trace);

    let output = exits(&dir, "trace trace.jsonl --to shiviz", 0);
    let log = stdout(&output);
    assert!(log.contains("c20 {") && !log.contains("c21"), "{log}");
    assert_eq!(log.lines().last(), Some(r#"n2 {"n1":1,"n2":1}"#));
    has(&stderr(&output), "omits the steps of 2 more");
}

/// The list shows elections, lost messages and client requests.
#[test]
fn the_list_names_events_requests_and_both_ends_of_what_is_lost() {
    let dir = folder("trace-words");
    let trace = r#"{"schema":"synod.trace/1","algorithm":"raft","seed":7,"nodes":1,"config":{}}
{"number":0,"at":0,"place":{"node":1},"what":{"booted":{"effects":[]}}}
{"number":1,"at":0,"place":{"client":1},"what":{"called":{"packet":0,"caller":{"client":1,"number":1,"via":1},"request":{"Put":{"key":6,"value":1}}}}}
{"number":2,"at":0,"place":"network","what":{"dropped":{"packet":0,"why":"down"}}}
{"number":3,"at":0,"place":{"node":1},"what":{"handled":{"packet":null,"input":{"Timer":"Election"},"effects":[{"Event":{"BecameLeader":{"term":1}}}]}}}
"#;
    write_file(&dir, "trace.jsonl", trace);
    let listed = stdout(&synod(&dir, "trace trace.jsonl"));
    assert_snapshot!(listed, @"
    0    0.000s n1       boots
    1    0.000s c1       makes call 1 at n1: put key 6, value 1
    2    0.000s network  loses call 1 from c1 to n1: receiver down
    3    0.000s n1       Election fires; became leader
    ");
}
