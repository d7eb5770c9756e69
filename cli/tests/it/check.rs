//! `synod check`: what it prints, refuses and serves. (Exact numbers of states are pinned in the lab crates.)
use std::{
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    thread::yield_now,
    time::{Duration, Instant},
};

use serde_json::Value;

use crate::{exits, fails, folder, has, has_all, json_of, prints, program, stderr, stdout, synod};

#[test]
fn bounds_and_verdict_are_printed_and_the_exit_code_says_the_same() {
    let folder = folder("check-verdicts");
    let text = prints(&folder, "check raft --scope boot --budget timers=0 --nodes 2", 0);
    has_all(
        &text,
        &[
            "2 nodes",
            "crashes=1,drops=0,duplicates=0,timers=0,requests=0,retries=0",
            "holds",
            "Election Safety",
        ],
    );
    let json = json_of(&exits(&folder, "check raft --scope boot --max-states 100 --json", 3));
    assert_eq!((&json["verdict"], &json["exhausted"]), (&Value::from("inconclusive"), &Value::from(false)));
    let cut = stdout(&synod(&folder, "check raft --scope boot --max-states 100"));
    has_all(&cut, &["? search incomplete", "  covered    every path of up to 3 actions\n"]);
    exits(&folder, "check raft --scope boot --engine simulation --max-states 2000", 3);
    let scopes = synod(&folder, "check raft --scopes");
    assert!(stdout(&scopes).lines().any(|line| line.starts_with("medium ")), "{}", stdout(&scopes));
}

/// A scope lists what it checks, and not what another configuration would promise.
#[test]
fn only_what_is_promised_is_said_to_hold() {
    let folder = folder("check-promised");
    let always = |scope: &str| {
        let text = stdout(&synod(&folder, &format!("check {scope} --max-states 10")));
        text.lines().find(|line| line.starts_with("  always ")).expect("it says what holds").to_owned()
    };
    for (scope, is_there, missing) in [
        ("broadcast --scope best-effort", "Integrity", "Order"),
        ("broadcast --scope fifo", "FIFO Order", "Causal Order"),
        ("broadcast --scope causal", "Causal Order", "Linearizability"),
        ("raft --scope small", "Election Safety", "Linearizability"),
        ("raft --scope replication", "Linearizability", "Causal Order"),
    ] {
        let line = always(scope);
        assert!(line.contains(is_there) && !line.contains(missing), "{scope}: {line}");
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
    assert!(replayed.starts_with("  until a leader is elected; nothing was violated"), "{replayed}");
    assert!(replayed.contains("LEADS TERM 1") && replayed.ends_with("  nothing is violated\n"), "{replayed}");
    let never = stdout(&synod(&folder, &format!("{boot} --show another-leader-takes-over")));
    has(&never, "another-leader-takes-over did not occur");
}

/// The first scope of Raft has no clients. Its report names a scope that has some, and so does the warning for a budget with calls.
#[test]
#[ignore = "slow"]
fn a_scope_without_calls_names_one_that_has_some() {
    let folder = folder("check-next");
    let output = exits(&folder, "check raft --budget crashes=0,requests=1", 0);
    let text = stdout(&output);
    has(&text, "0 clients with 0 calls in all");
    has(&text, "\n  next       synod check raft --scope replication (two calls");
    let why = "clients have no calls to make in the scope small; in --scope replication, they have 2\n";
    has(&stderr(&output), why);
    let output = synod(&folder, "check raft --scope large --budget requests=2 --max-states 10");
    assert!(!stderr(&output).contains("warning"), "{}", stderr(&output));
    let last = synod(&folder, "check broadcast --scope crash");
    assert!(!stdout(&last).contains("next  "), "{}", stdout(&last));
}

#[test]
fn nonsense_is_refused() {
    let folder = folder("check-nonsense");
    for (line, said) in [
        ("check raft --scope boot --show a-leader-is-lost", "its events are a-node-crashed, "),
        ("check raft --show a-node-crashed --engine dfs", "only --engine bfs"),
        ("check raft --scope tiny", "there is no scope tiny"),
        ("check raft --budget crash=1", "crash=1"),
        ("check raft --engine quick", "quick"),
        ("check raft --nodes 0", "--nodes"),
        ("check multipaxos --nodes 2", "give --nodes 3 or more"),
        ("check raft --symmetry", "--symmetry: bfs would ignore it and count every state: add --engine dfs"),
        ("check raft --symmetry --engine simulation", "would ignore it"),
        ("check raft --symmetry --explore 127.0.0.1:0", "--symmetry"),
        ("check paxos --symmetry --engine dfs", "distinguishes its nodes by their ids"),
        ("check raft --explore nowhere", "--explore"),
        ("check raft --explore 127.0.0.1:0 --json", "--json"),
    ] {
        fails(&folder, line, 2, said);
    }
}

#[test]
fn the_explorer_shows_what_may_happen_first() {
    const PATIENCE: Duration = Duration::from_secs(120);
    // A port that was free a moment ago.
    let free =
        TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr()).expect("a port is free");
    let mut server =
        program(&folder("explorer"), &format!("check raft --scope boot --explore {free}")).start();
    // The program probes the port before it serves, and drops a connection made at that moment.
    let ask = || -> std::io::Result<String> {
        let mut connection = TcpStream::connect(free)?;
        connection.set_read_timeout(Some(PATIENCE))?;
        connection.write_all(b"GET /.states/0 HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n")?;
        let mut answer = String::new();
        connection.read_to_string(&mut answer).map(|_| answer)
    };
    let began = Instant::now();
    let answer = loop {
        match ask() {
            Ok(answer) if !answer.is_empty() => break answer,
            _ => assert!(!server.has_ended(), "the server has ended: {:?}", server.output()),
        }
        assert!(began.elapsed() < PATIENCE, "the server does not answer");
        yield_now();
    };
    assert!(answer.starts_with("HTTP/1.1 200") && answer.contains("n1: Election fires"), "{answer:.300}");
}
