//! `synod check`: what it prints, refuses and serves. (Exact numbers of states are pinned in the lab crates.)
use std::{
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    time::{Duration, Instant},
};

use insta::assert_snapshot;
use serde_json::Value;
use synod_tests_child::lines_labelled;

use crate::{exits, folder, has, has_all, json_of, prints, program, stderr, stderr_of, stdout, synod};

#[test]
fn bounds_and_verdict_are_printed_and_the_exit_code_says_the_same() {
    let folder = folder("check-verdicts");
    let text = prints(&folder, "check raft --scope boot --budget timers=0 --nodes 2", 0);
    has_all(
        &text,
        &[
            "2 interchangeable nodes",
            "crashes=1,drops=0,duplicates=0,timers=0,requests=0,retries=0",
            "holds",
            "Election Safety",
        ],
    );
    let json = json_of(&exits(&folder, "check raft --scope boot --max-states 100 --json", 3));
    assert_eq!((&json["verdict"], &json["exhausted"]), (&Value::from("inconclusive"), &Value::from(false)));
    let cut = stdout(&synod(&folder, "check raft --scope boot --max-states 100"));
    assert_snapshot!([lines_labelled(&cut, "covered"), lines_labelled(&cut, "?")].join("\n"), @"
    covered    every path of up to 5 actions
    ? search incomplete: no violation in the explored states
    ");
    exits(&folder, "check raft --scope boot --engine simulation --max-states 2000", 3);
    let scopes = synod(&folder, "check raft --scopes");
    assert!(stdout(&scopes).lines().any(|line| line.starts_with("medium ")), "{}", stdout(&scopes));
}

/// A scope lists what it checks, and not what another configuration would promise.
#[test]
fn only_what_is_promised_is_reported_to_hold() {
    let folder = folder("check-promised");
    let always = |scope: &str| {
        let text = stdout(&synod(&folder, &format!("check {scope} --max-states 10")));
        text.lines().find(|line| line.starts_with("  always ")).expect("it says what holds").to_owned()
    };
    for (scope, exists, missing) in [
        ("broadcast --scope best-effort", "Integrity", "Order"),
        ("broadcast --scope fifo", "FIFO Order", "Causal Order"),
        ("broadcast --scope causal", "Causal Order", "Linearizability"),
        ("raft --scope small", "Election Safety", "Linearizability"),
        ("raft --scope replication", "Linearizability", "Causal Order"),
    ] {
        let line = always(scope);
        assert!(line.contains(exists) && !line.contains(missing), "{scope}: {line}");
    }
}

/// The path to an event is drawn, and can be played again like a counterexample.
#[test]
#[ignore = "slow"]
fn the_way_to_an_event_is_shown() {
    let folder = folder("check-shown");
    let boot = "check raft --scope boot --nodes 3 --out o";
    let text = stdout(&synod(&folder, &format!("{boot} --show a-leader-is-elected")));
    has_all(&text, &["LEADS TERM 1", "holds"]);
    let command = text.lines().find_map(|line| line.strip_prefix("  synod replay ")).expect("a command");
    let replayed = prints(&folder, &format!("replay {command}"), 0);
    assert_snapshot!(replayed.lines().next().expect("it has a headline"), @"  until a leader is elected; nothing was violated");
    has(&replayed, "LEADS TERM 1");
    assert_snapshot!(replayed.lines().last().expect("it has a verdict"), @"  nothing is violated");
    let never = stdout(&synod(&folder, &format!("{boot} --show another-leader-takes-over")));
    assert_snapshot!(never, @"
    raft · scope boot: an election with crash and restart, from the first boot
      bounds     3 interchangeable nodes (symmetry), from the first boot; crashes=1,drops=0,duplicates=0,timers=1,requests=0,retries=0; 0 clients with 0 calls in all
      explored   1,629 states, 3,870 steps between them, depth 13, by bfs
      always     Election Safety · Leader Append-Only · Log Matching · Leader Completeness · State Machine Safety · no assertion of a node fails · No node reads a clock
      unchecked  Confirmed Reads · Linearizability · Liveness (sweeps check these)
      sometimes  a node crashed (depth 1) · a crash lost a record (depth 4) · a node came back (depth 2) · a leader is elected (depth 5)
      never      another leader takes over · two candidates stand in one term · a command is committed · an entry of an earlier term is committed · a conflicting entry is cut · a read is answered without the log · a call that took effect comes again · a leader hears of a later term · a snapshot is installed · a change of members is committed · a leader is elected in joint consensus · a follower answers a read

      no path is shown: another-leader-takes-over did not occur

    ✓ holds in every state within these bounds
      next       synod check raft --scope replication (two calls of a client under one leader)
    ");
}

/// Raft's scope `small` has no clients. Its report names a scope that has some, and so does the warning for a
/// budget with calls.
#[test]
#[ignore = "slow"]
fn a_scope_without_calls_names_one_that_has_some() {
    let folder = folder("check-next");
    let output = exits(&folder, "check raft --scope small --budget crashes=0,requests=1", 0);
    let text = stdout(&output);
    assert_snapshot!(lines_labelled(&text, "bounds"), @"bounds     3 interchangeable nodes (symmetry), after 6 steps that are always the same; crashes=0,drops=0,duplicates=0,timers=0,requests=1,retries=0; 0 clients with 0 calls in all");
    assert_snapshot!(lines_labelled(&text, "next"), @"next       synod check raft --scope replication (two calls of a client under one leader)");
    assert_snapshot!(lines_labelled(&stderr(&output), "warning:"), @"warning: --budget crashes=0,requests=1: clients have no calls to make in the scope small; in --scope replication, they have 2");
    let output = synod(&folder, "check raft --scope large --budget requests=2 --max-states 10");
    assert!(!stderr(&output).contains("warning"), "{}", stderr(&output));
    let last = synod(&folder, "check broadcast --scope crash");
    assert!(!stdout(&last).contains("next  "), "{}", stdout(&last));
}

#[test]
fn bad_input_is_refused() {
    let folder = folder("check-nonsense");
    let mut messages = Vec::new();
    for line in [
        "check raft --scope boot --show a-leader-is-lost",
        "check raft --show a-node-crashed --engine dfs",
        "check raft --scope tiny",
        "check raft --budget crash=1",
        "check raft --engine quick",
        "check raft --nodes 0",
        "check multipaxos --nodes 2",
        "check raft --symmetry",
        "check raft --symmetry --engine simulation",
        "check raft --symmetry --explore 127.0.0.1:0",
        "check paxos --symmetry --engine dfs",
        "check raft --explore nowhere",
        "check raft --explore 127.0.0.1:0 --json",
    ] {
        messages.push(lines_labelled(&stderr_of(&folder, line, 2), "error:"));
    }
    assert_snapshot!(messages.join("\n"), @"
    error: --show a-leader-is-lost: the scope boot has no such event: its events are a-node-crashed, a-crash-lost-a-record, a-node-came-back, a-leader-is-elected, another-leader-takes-over, two-candidates-stand-in-one-term, a-command-is-committed, an-entry-of-an-earlier-term-is-committed, a-conflicting-entry-is-cut, a-read-is-answered-without-the-log, a-call-that-took-effect-comes-again, a-leader-hears-of-a-later-term, a-snapshot-is-installed, a-change-of-members-is-committed, a-leader-is-elected-in-joint-consensus, a-follower-answers-a-read
    error: --show: only --engine bfs records the path to an event, and dfs does not
    error: there is no scope tiny: the scopes of raft are inherited, small, boot, replication, sessions, reads, late-refusal, takeover, conflict, led-again, figure-8, repeated, early, snapshot, membership, joint, transfer, follower-reads, medium, medium-votes, medium-sessions, medium-reads, large
    error: invalid value 'crash=1' for '--budget <LIST>': there is no part `crash`; did you mean `crashes`?
    error: invalid value 'quick' for '--engine <ENGINE>'
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=9
    error: --nodes 2: the scope rivals begins with something that n3 does; give --nodes 3 or more
    error: --symmetry is for --engine dfs, and not for bfs; bfs uses symmetry by itself where it holds
    error: --symmetry is for --engine dfs, and not for simulation; bfs uses symmetry by itself where it holds
    error: the argument '--symmetry' cannot be used with '--explore <ADDR>'
    error: symmetry: this algorithm distinguishes its nodes by their ids; check it without symmetry
    error: invalid value 'nowhere' for '--explore <ADDR>': write a host and a port, such as localhost:3000
    error: the argument '--explore <ADDR>' cannot be used with '--json'
    ");
}

#[test]
fn the_explorer_shows_the_actions_and_the_results_of_the_command() {
    const TIMEOUT: Duration = Duration::from_secs(120);
    // A port that was free a moment ago.
    let free =
        TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr()).expect("a port is free");
    let folder = folder("explorer");
    std::fs::create_dir(folder.join("ui")).expect("the folder is new");
    std::fs::write(folder.join("ui/app.js"), "the project's own script").expect("the file is written");
    let mut server = program(&folder, &format!("check raft --scope boot --explore {free}")).start();

    let ask = |request: &str| -> std::io::Result<String> {
        let mut connection = TcpStream::connect(free)?;
        connection.set_read_timeout(Some(TIMEOUT))?;
        write!(connection, "{request} HTTP/1.0\r\n\r\n")?;
        let mut answer = String::new();
        connection.read_to_string(&mut answer).map(|_| answer)
    };
    let began = Instant::now();
    let mut answer_with = |request: &str, expected: &str| loop {
        match ask(request) {
            Ok(answer) if answer.contains(expected) => break answer,
            _ => assert!(!server.has_ended(), "the server has ended: {:?}", server.output()),
        }
        assert!(began.elapsed() < TIMEOUT, "the server does not answer {request} with {expected}");
        synod_tests_child::pause_between_polls();
    };

    let actions = answer_with("GET /.states/0", "200 OK");
    has_all(&actions, &["n1: Election fires", "<svg", "log: ", "+ n1 → n2: "]);
    assert!(!actions.contains("digest"), "{actions}");
    has(&answer_with("GET /app.js", "200 OK"), "function Status");

    answer_with("POST /.runtocompletion", "200 OK");
    let status = answer_with("GET /.status", "\"done\":true");
    let status: Value =
        serde_json::from_str(&status[status.find('{').expect("it has a body")..]).expect("it is JSON");
    let report = json_of(&exits(&folder, "check raft --scope boot --json", 0));
    has(&status["model"].to_string(), "raft, scope boot");
    assert_eq!((&status["unique_state_count"], &status["max_depth"]), (&report["states"], &report["depth"]));
    for goal in report["sometimes"].as_array().expect("it lists the goals") {
        let shown =
            status["properties"].as_array().into_iter().flatten().find(|shown| shown[1] == goal["name"]);
        let actions =
            shown.expect("the page has the goal")[2].as_str().map(|path| path.matches('/').count() as u64);
        assert_eq!(actions, goal["depth"].as_u64(), "{goal}");
    }
}

#[test]
#[ignore = "slow"]
fn two_phase_commit_recovers_but_blocks_and_its_replay_shows_that() {
    let folder = folder("check-blocks");
    let check = "check 2pc --scope three --budget timers=0";
    has(&prints(&folder, &format!("{check} --can-recover"), 0), "Can Recover");

    let blocked = ["Non-blocking Progress violated", "does not know how it ended"];
    has_all(&prints(&folder, &format!("{check} --non-blocking --out out"), 1), &blocked);
    has_all(&prints(&folder, "replay out/2pc-three-non-blocking-progress.replay.jsonl", 1), &blocked);
}

#[test]
#[ignore = "slow"]
fn a_search_that_reaches_a_limit_says_what_it_covered() {
    let folder = folder("check-limits");
    let large = "check raft --scope small --budget crashes=2,timers=3";
    has(&prints(&folder, &format!("{large} --memory 10MB"), 3), "at the memory limit of");
    has_all(
        &prints(&folder, &format!("{large} --max-states 500"), 3),
        &["every path of up to", "--look-further to sample deeper runs"],
    );
    let further = prints(&folder, "check paxos --max-states 500 --look-further", 3);
    has(&further, "steps of asynchronous runs under the fault model");

    // Without reductions, this scope has 2,184 states, and three times as many steps.
    let transfer = "check raft --scope transfer --unreduced --engine dfs --max-states";
    has(&prints(&folder, &format!("{transfer} 2500"), 0), "holds");
    has(&prints(&folder, &format!("{transfer} 1000"), 3), "incomplete");
}

#[test]
#[ignore = "slow"]
fn no_correct_algorithm_is_called_stuck() {
    let folder = folder("check-recovers");
    for algorithm in
        ["raft", "paxos", "multipaxos", "chain", "saga", "crdt --non-blocking", "3pc --non-blocking"]
    {
        let output =
            synod(&folder, &format!("check {algorithm} --can-recover --budget crashes=1 --max-states 600"));
        assert!(matches!(output.status.code(), Some(0 | 3)), "{}{}", stdout(&output), stderr(&output));
    }
}
