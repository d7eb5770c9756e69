//! The event loop under faults, late replies and floods.
//!
//! A node is a closure, such as the correct `echo` and `forward` (broadcast); a timer reaches it as a `tick`. `test(workload, n)` has n
//! nodes and 2n clients, and client i talks to node i modulo n. `request(ms, client, body)` and `fault(from_ms, until_ms, fault)` build a
//! plan, whose own times are microseconds. `play` runs that plan, and `run` a random one. With one node, the first client is named `c2`,
//! because `c1` sends `init`.
use std::{cell::RefCell, rc::Rc, time::Duration};

use insta::assert_snapshot;
use serde_json::json;
use synod_lab_maelstrom::{
    CheckedRun, Fault, Nemesis, Outcome, Plan, Planned, Test, Timing, Verdict, workloads::Name,
};
use synod_tests_child::labelled;

use crate::{
    node::{MS, Node, fault, folder, investigate, play, request, run, test, valid},
    workloads::{echo, forward},
};

fn hello(millis: u64, client: usize) -> Planned {
    request(millis, client, json!({"type": "echo", "echo": "hello"}))
}

fn outcomes(result: &CheckedRun) -> Vec<Outcome> {
    result.run.calls.iter().map(|call| call.outcome).collect()
}

/// Each node sends one message to each peer during the fault. Returns the messages that arrived, like "01" for n0 to n1.
fn heard(nodes: usize, during: Fault) -> String {
    let mut items: Vec<Planned> = (0..nodes).map(|client| hello(10, client)).collect();
    items.push(fault(1, 100, during));
    let heard = Rc::new(RefCell::new(Vec::new()));
    let log = heard.clone();
    play(&test(Name::Echo, nodes), &Plan { items, end: 200 * MS }, move |node| {
        if node.kind() == "echo" {
            node.peers.clone().iter().for_each(|peer| node.send(peer, &json!({"type": "ping"})));
            echo(node);
        } else {
            log.borrow_mut().push(format!("{}{}", &node.src[1..], &node.id[1..]));
        }
    });
    heard.borrow_mut().sort();
    heard.take().join(" ")
}

#[test]
fn faults_stop_the_messages_that_they_name() {
    assert_eq!(heard(3, Fault::Cut(vec![0])), "12 21");
    assert_eq!(heard(3, Fault::OneWay(vec![0])), "10 12 20 21");
    assert_eq!(heard(5, Fault::Ring(vec![0, 2, 4, 1, 3])), "02 03 13 14 20 24 30 31 41 42");
    assert_eq!(heard(2, Fault::Loss(100)), "");
    assert_eq!(heard(2, Fault::Duplicate(100)), "01 01 10 10");
    assert_eq!(heard(3, Fault::Kill(vec![2])), "01 10");
    assert_eq!(heard(2, Fault::Pause(vec![1])), "01 10");
}

#[test]
fn a_pause_holds_requests_and_a_kill_loses_them() {
    let items = vec![
        fault(0, 100, Fault::Pause(vec![0])),
        hello(10, 0),
        fault(200, 400, Fault::Pause(vec![0])),
        hello(210, 0),
        // The node starts again while it is still paused.
        fault(250, 300, Fault::Kill(vec![0])),
        hello(500, 1),
    ];
    let result = play(&test(Name::Echo, 1), &Plan { items, end: 600 * MS }, echo);
    valid(&result);
    assert_eq!(outcomes(&result), [Outcome::Ok, Outcome::Unknown, Outcome::Ok]);
    assert_eq!(result.run.calls[0].ended.as_millis(), 100);
}

#[test]
fn a_pause_does_not_count_against_the_time_for_init() {
    let items =
        vec![fault(0, 60_000, Fault::Pause(vec![0])), fault(1, 2, Fault::Kill(vec![0])), hello(60_100, 0)];
    valid(&play(&test(Name::Echo, 1), &Plan { items, end: 61_000 * MS }, echo));
}

#[test]
fn a_node_that_is_killed_during_its_setup_gets_its_topology_again() {
    // `init_ok` takes 200 µs, `topology` as long again, and so does its reply.
    for micros in [0, 100, 300, 500] {
        let again = Planned { at: 2 * MS + micros, ..fault(0, 5, Fault::Kill(vec![0])) };
        let broadcast = request(10, 0, json!({"type": "broadcast", "message": 1}));
        let plan = Plan { items: vec![fault(1, 2, Fault::Kill(vec![0])), again, broadcast], end: 20 * MS };
        let result = play(&test(Name::Broadcast, 4), &plan, forward);
        valid(&result);
        assert_eq!(result.run.traffic.links[0], [0, 1, 1, 0], "n0 knows its neighbours in the grid");
    }
}

#[test]
fn a_late_reply_does_not_answer_the_next_request() {
    let slow = |node: &mut Node| match &*node.kind() {
        "tick" => node.send("c2", &json!({"type": "echo_ok", "in_reply_to": 1, "echo": "hello"})),
        _ if node.body["msg_id"] == 1 => node.wake_in(6000),
        _ => {}
    };
    let mut test = test(Name::Echo, 1);
    test.clients = 1;
    // The second request finds the client busy, and is left out.
    let plan = Plan { items: vec![hello(0, 0), hello(1000, 0), hello(5500, 0)], end: 6000 * MS };
    let result = play(&test, &plan, slow);
    assert_eq!(outcomes(&result), [Outcome::Unknown; 2]);
    // After a timeout, a client continues under a new process number, as in Jepsen.
    assert_ne!(result.run.calls[0].process, result.run.calls[1].process);
    assert_snapshot!(labelled(&result.explain(&test), "note:"), @r#"note: clients ignored 1 of the replies; a reply of n0 to c2 came after the timeout, or after another reply: {"echo":"hello","in_reply_to":1,"type":"echo_ok"}"#);
}

#[test]
fn a_client_that_waits_at_the_end_still_makes_its_final_read() {
    let mut test = test(Name::Broadcast, 1);
    test.clients = 1;
    let items = [0, 1].map(|value| request(value, 0, json!({"type": "broadcast", "message": value}))).into();
    let result = play(&test, &Plan { items, end: MS }, |node| {
        if node.body["message"] != 1 {
            forward(node);
        }
    });
    valid(&result);
    assert_eq!(outcomes(&result), [Outcome::Ok, Outcome::Unknown, Outcome::Ok]);
}

#[test]
fn a_jump_of_the_clock_brings_a_timer_forward() {
    let plan = Plan { items: vec![hello(0, 0), fault(10, 10, Fault::Clock(0, 900))], end: 20 * MS };
    let result = play(&test(Name::Echo, 1), &plan, |node| match &*node.kind() {
        "tick" => node.send("c2", &json!({"type": "echo_ok", "in_reply_to": 1, "echo": "hello"})),
        _ => node.wake_in(1000),
    });
    assert_eq!(result.run.calls[0].ended.as_millis(), 100);
}

#[test]
fn a_snapshot_replaces_the_records_before_it() {
    let mut items: Vec<Planned> = (0..3).map(|at| hello(at, 0)).collect();
    items.extend([fault(5, 6, Fault::Kill(vec![0])), hello(10, 0)]);
    let result = play(&test(Name::Echo, 1), &Plan { items, end: 20 * MS }, |node| {
        let record = ["1", r#"{"synod_snapshot":2}"#, "3"][node.count("n") as usize - 1];
        node.output.records.push(record.into());
        node.reply(json!({"echo": node.records.join(" ")}));
    });
    assert_eq!(result.run.calls[3].body()["echo"], r#"{"synod_snapshot":2} 3"#);
}

#[test]
fn a_seed_repeats_under_all_faults() {
    use Nemesis::{Clock, Delay, Duplicate, Kill, Loss, OneWay, Partition, Pause};
    let digest = |seed| {
        let mut test = test(Name::Broadcast, 5);
        test.seed = seed;
        test.nemeses = vec![Partition, Kill, Pause, OneWay, Loss, Duplicate, Delay, Clock];
        test.timing = Timing::Seeded;
        let result = run(&test, forward);
        assert!(result.run.broken.is_none());
        result.run.digest
    };
    let digests = [1, 1, 2, 3, 4].map(digest);
    assert!(digests[0] == digests[1] && digests[1] != digests[2]);
}

#[test]
fn seeded_timing_spreads_a_burst_and_keeps_its_order() {
    let mut test = test(Name::Echo, 2);
    test.timing = Timing::Seeded;
    let heard = Rc::new(RefCell::new(Vec::new()));
    let log = heard.clone();
    play(&test, &Plan { items: vec![hello(0, 0)], end: 100 * MS }, move |node| {
        match node.body["n"].as_u64() {
            Some(n) => log.borrow_mut().push((n, node.now)),
            None => (0..5000).for_each(|n| node.send("n1", &json!({"type": "ping", "n": n}))),
        }
    });
    let heard = heard.take();
    assert!(heard.len() == 5000 && heard.is_sorted_by(|a, b| a.0 < b.0 && a.1 < b.1));
    assert!(heard[4999].1 - heard[0].1 < Duration::from_millis(15), "the gaps must not throttle a node");
}

#[test]
fn a_run_keeps_a_bounded_amount_of_messages() {
    let mut test = test(Name::Echo, 2);
    test.most_kept_bytes = 1 << 20;
    let is_flood = |test: &Test, result: CheckedRun| {
        result.verdict == Verdict::Broken && result.explain(test).contains("may take 1 MiB")
    };
    let chatty = |node: &mut Node| {
        if node.kind() == "echo" {
            node.send("n1", &json!({"type": "noise", "noise": "x".repeat(20_000)}));
            echo(node);
        }
    };
    valid(&run(&test, chatty));
    let mut plan = Plan::draw(&test);
    plan.items.push(fault(0, 4000, Fault::Pause(vec![1])));
    // Clients 1 and 3 talk to the paused n1. Without their requests, only n0's noise piles up there.
    plan.items.retain(|item| !matches!(item.action, synod_lab_maelstrom::Action::Request(1 | 3, _)));
    assert!(is_flood(&test, play(&test, &plan, chatty)), "messages wait for a paused node");
    let wordy = |node: &mut Node| node.reply(json!({"echo": "x".repeat(20_000)}));
    assert!(is_flood(&test, run(&test, wordy)), "the history keeps replies");
    test.latency = Duration::from_secs(10);
    assert!(is_flood(&test, run(&test, chatty)), "messages are on their way");
}

/// These bodies are JSON, and `serde_json` cannot make a `Value` of them.
#[test]
fn odd_messages_between_nodes_cost_neither_the_verdict_nor_the_film() {
    let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
    for odd in [nested(125), nested(500), "1e999".into(), r#""\ud800""#.into(), "\r1".into()] {
        let folder = folder("odd");
        let plan = Plan { items: vec![hello(0, 0)], end: 5 * MS };
        let report = investigate(&test(Name::Echo, 2), &plan, Some(&folder), move |node| {
            if node.kind() == "echo" {
                node.print("n1", &format!(r#"{{"type":"odd","odd":{odd}}}"#));
                echo(node);
            }
        });
        valid(&report.first);
        assert!(folder.join("film.html").exists());
    }
}
