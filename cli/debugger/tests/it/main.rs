//! Tests the interactive debugger by sending it the commands that its web page sends.
//!
//! Times are in microseconds.
use std::collections::BTreeMap;

use insta::assert_snapshot;
use serde_json::{Value as Json, json};
use synod_cli_debugger::{Answer, Session, Tabs};
use synod_lab::{ALGORITHMS, Counterexample, Entry};

mod captions;
mod clock;
mod history;
mod lessons;
mod workload;

fn entry(name: &str) -> &'static Entry {
    ALGORITHMS.iter().find(|entry| entry.name() == name).expect("it is registered")
}

fn session(name: &str, nodes: u32) -> Session {
    session_with(name, nodes, &[])
}

fn session_with(name: &str, nodes: u32, set: &[&str]) -> Session {
    Session::new(&entry(name).subject, nodes, 1, set).expect("the cluster is valid")
}

fn read(answer: &Answer) -> Json {
    assert_eq!(answer.status, 200, "{}", String::from_utf8_lossy(&answer.body));
    serde_json::from_slice(&answer.body).expect("it is JSON")
}

/// Executes commands that are separated by semicolons, and returns the state.
fn order(session: &mut Session, commands: &str) -> Json {
    read(&session.order(&commands.replace("; ", "\n")))["state"].take()
}

/// Asserts that a command is refused and changes nothing, and returns the error message.
fn refusal(session: &mut Session, command: &str) -> String {
    let before = exported(session);
    let answer = session.order(command);
    assert_eq!((answer.status, exported(session)), (400, before), "{command}");
    String::from_utf8_lossy(&answer.body).into_owned()
}

fn exported(session: &mut Session) -> String {
    String::from_utf8(session.get("replay.jsonl").body).expect("it is text")
}

/// Reads what the session exports.
fn saved(session: &mut Session, name: &str) -> Counterexample {
    Counterexample::read(&entry(name).subject, &mut exported(session).as_bytes(), false)
        .expect("it is a replay file")
}

fn list(value: &Json) -> &[Json] {
    value.as_array().expect("it is a list")
}

fn captions(session: &mut Session) -> Vec<String> {
    let film = &read(&session.get("state"))["film"];
    list(&film[8]).iter().filter_map(|caption| Some(caption[1].as_str()?.to_owned())).collect()
}

fn leaders(state: &Json) -> Vec<usize> {
    (1..).zip(list(&state["roles"])).filter(|(_, role)| role["rank"] == "leads").map(|(id, _)| id).collect()
}

#[test]
#[ignore = "slow"]
fn every_algorithm_runs_under_the_clock_and_its_export_replays() {
    for entry in ALGORITHMS {
        let name = entry.name();
        let subject = &entry.subject;
        let mut session = session(name, subject.min_nodes.max(3));
        let state = order(&mut session, "clients on; until 700000");
        assert_eq!((&state["violation"], &state["beyond"]), (&Json::Null, &json!([])), "{name}");
        let text = exported(&mut session);
        assert!(text.contains(r#""kind":"Answer""#), "no call of {name} is answered");
        let run = saved(&mut session, name);
        let replayed = (subject.replay)(&run, Default::default()).expect("it is valid");
        assert_eq!(
            (replayed.skipped, replayed.violation, json!(run.len())),
            (None, None, state["actions"].clone()),
            "{name}"
        );
        assert!(
            exported(&mut Session::open(subject, run)) == text,
            "{name} takes other steps when it is opened"
        );
    }
}

#[test]
#[ignore = "slow"]
fn every_algorithm_takes_the_requests_that_it_gives_as_examples() {
    for entry in ALGORITHMS {
        let mut session = session(entry.name(), entry.subject.min_nodes.max(3));
        let state = order(&mut session, "");
        let examples = Vec::from_iter(list(&state["examples"]).iter().filter_map(Json::as_str));
        for example in &examples {
            read(&session.order(&format!("ask n2 {example}")));
        }
        if entry.name() == "2pc" {
            let error = refusal(&mut session, "ask n2 x=1");
            assert_eq!(error, "the checker needs each value to be written only once: write another value");
        }

        let first = examples[0];
        for mistyped in ["what?".to_owned(), format!("{first};"), format!("{first} what?")] {
            let error = refusal(&mut session, &format!("ask n2 {mistyped}"));
            let expected =
                format!("“{mistyped}” is not a request of {}; write one such as “{first}”", entry.name());
            assert!(error.starts_with(&expected), "{error}");
        }
    }
}

#[test]
fn a_request_is_spelled_as_it_is_typed() {
    for (name, label) in
        [("raft", "x=1"), ("multipaxos", "get y"), ("3pc", "x=1, get z"), ("crdt", "tag 1#2")]
    {
        let mut session = session(name, 3);
        assert_eq!(
            order(&mut session, &format!("ask n2 {label}"))["last_action"],
            format!("c1 asks n2: {label}")
        );
        assert_eq!(read(&session.get("state"))["film"][9][0][1], label, "{name}");
    }
}

#[test]
fn what_cannot_happen_changes_nothing() {
    let mut session = session("raft", 3);
    assert_snapshot!(refusal(&mut session, "undo"), @"there is nothing to undo");
    order(&mut session, "crash n3");
    let mut errors = Vec::new();
    for command in [
        "explode n1",
        "cut n1 n1",
        "until soon",
        "crash n17",
        "boot n1",
        "ask n3 x=1",
        "retry c1 n1",
        "deliver RequestVote n1 n2",
        "fire n1 Lunch",
        "act {",
        r#"act {"crash":{"node":1,"at_us":-1}}"#,
        "instead 0",
    ] {
        errors.push(format!("{command}: {}", refusal(&mut session, command)));
    }
    assert_snapshot!(errors.join("\n"), @r#"
    explode n1: “explode n1” is not a command, or lacks a part; the manual of the debugger lists them
    cut n1 n1: “cut n1 n1” is not a command, or lacks a part; the manual of the debugger lists them
    until soon: “soon” is not a whole number
    crash n17: there is no node “n17”; the nodes are n1 to n3
    boot n1: this cannot happen now
    ask n3 x=1: n3 is down: ask a node that is up
    retry c1 n1: this cannot happen now
    deliver RequestVote n1 n2: this cannot happen now
    fire n1 Lunch: n1 has no timer Lunch now; it has Election, Sessions
    act {: invalid action: EOF while parsing an object at line 1 column 1
    act {"crash":{"node":1,"at_us":-1}}: invalid action: at_us is -1; write a whole number of microseconds
    instead 0: there is no such message
    "#);
    assert_eq!(session.get("etc/passwd").status, 404);
    let mut errors = Vec::new();
    for (nodes, setting) in [(26, "node.follower_reads=true"), (3, "clients=9"), (3, "node.no=1")] {
        errors.push(Session::new(&entry("raft").subject, nodes, 1, &[setting]).err().expect(setting));
    }
    assert_snapshot!(errors.join("\n"), @r#"
    raft takes 1 to 25 nodes
    “clients=9” is neither node.NAME=VALUE nor liars.NAME=VALUE
    --set node.no=1: a node has no setting "no" there; there are catch_up_timeout, cluster, election_timeout, follower_reads, heartbeat_interval, lease_drift_ppm, max_appends_in_flight, max_backoffs, max_bytes_in_flight, max_bytes_per_message, max_entries_per_append, max_entries_per_apply, max_uncommitted_bytes, max_uncommitted_entries, members, send_early, session_timeout, snapshot_after_bytes, snapshot_piece_bytes, spares
    "#);
}

#[test]
fn faults_that_an_algorithm_does_not_tolerate_are_named() {
    let beyond = |name: &str, commands: &str| order(&mut session(name, 3), commands)["beyond"].take();
    assert_eq!(beyond("raft", "crash n1; cut n2"), json!([]));
    assert_eq!(beyond("3pc", "crash n1; cut n2 n3"), json!(["partitions"]));
    assert_eq!(beyond("3pc", "ask n2 x=1; drop Prepare n2 n1"), json!(["lost messages"]));
    assert_eq!(beyond("3pc", "ask n2 x=1, y=1; crash n1; crash n3; until 50000"), json!([]));
    assert_eq!(beyond("supervisor", r#"act {"crash":{"node":2}}"#), json!(["crashes"]));
    assert_eq!(beyond("supervisor", "crash n2"), json!(["crashes"]));
    assert_eq!(beyond("chain", "crash n3"), json!(["a crash of n3"]));
}

#[test]
fn a_lost_message_has_its_cause() {
    let mut session = session("raft", 4);
    order(&mut session, "cut n1 n2; crash n3; fire n1 Election; drop PreVote n1 n4; until 20000");

    // A packet has its receiver's lane in column 1, and its outcome in column 7.
    let page = read(&session.get("state"));
    let outcomes: BTreeMap<_, _> = list(&page["film"][5]).iter().map(|it| (it[1].as_u64(), &it[7])).collect();
    let [lost, cut_off, down] = [2, 3, 4];
    assert_eq!(Vec::from_iter(outcomes.into_values()), [cut_off, down, lost]);
}

/// The modules of the page become one script.
#[test]
fn no_two_modules_declare_the_same_name() {
    let page = String::from_utf8(Tabs::default().answer_alone("", None).body).expect("it is text");
    assert!(page.contains("\nclass Debugger"));
    assert_eq!(synod_film::page::declared_twice(&page), None);
}

#[test]
fn the_state_names_the_seed_and_each_changed_setting() {
    let mut session =
        Session::new(&entry("craq").subject, 4, 7, &["node.reads=eventual"]).expect("it is valid");
    let changed = json!([{ "name": "node.reads", "value": "eventual", "default": "apportioned" }]);
    let mut opened = Session::open(&entry("craq").subject, saved(&mut session, "craq"));
    for state in [order(&mut session, ""), order(&mut opened, "")] {
        assert_eq!((&state["seed"], &state["settings"]), (&json!(7), &changed));
    }
    let names_and_values = |name, nodes, set: &[&str]| -> Vec<String> {
        let state = order(&mut session_with(name, nodes, set), "");
        let text = |it: &Json| it.as_str().expect("it is text").to_owned();
        list(&state["settings"]).iter().map(|it| text(&it["name"]) + "=" + &text(&it["value"])).collect()
    };
    for (name, nodes, set) in [
        ("bracha", 4, &["liars.twins=1", "liars.first=1", "liars.side=n3 n4"][..]),
        ("multipaxos", 5, &["node.quorums.phase_1=4", "node.quorums.phase_2=2"]),
        ("spanner", 2, &["node.uncertainty=100ms"]),
    ] {
        assert_eq!(names_and_values(name, nodes, set), set);
    }
    for entry in ALGORITHMS {
        assert_eq!(
            names_and_values(entry.name(), entry.subject.min_nodes.max(3), &[]),
            [""; 0],
            "{}",
            entry.name()
        );
    }
}
