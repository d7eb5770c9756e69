//! Tests of the Maelstrom runner's event loop under faults, late replies and floods.
//!
//! A test of n nodes has 2n clients, and client i talks to node i modulo n. With one node, the first client
//! is named `c2`, because `c1` sends `init`. A client times out after 5 s.
use std::{cell::RefCell, rc::Rc, time::Duration};

use insta::assert_snapshot;
use serde_json::json;
use synod_lab_maelstrom::{
    CheckedRun, Fault, Nemesis, Outcome, Plan, Planned, Test, Timing, Verdict, workloads::Name,
};
use synod_tests_child::lines_labelled;

use crate::{
    node::{
        MS, Node, assert_valid, empty_folder, fault_between, new_test, request_at, run_and_shrink, run_plan,
        run_random_plan, unknown_reasons,
    },
    workloads::{echo, forward_broadcast},
};

fn echo_request_at(millis: u64, client: usize) -> Planned {
    request_at(millis, client, json!({"type": "echo", "echo": "hello"}))
}

fn outcomes(result: &CheckedRun) -> Vec<Outcome> {
    result.run.calls.iter().map(|call| call.outcome).collect()
}

/// Each node sends one message to each peer during the fault. Returns the messages that arrived, like "01"
/// for n0 to n1.
fn delivered_pings(nodes: usize, during: Fault) -> String {
    let mut items: Vec<Planned> = (0..nodes).map(|client| echo_request_at(10, client)).collect();
    items.push(fault_between(1, 100, during));
    let received = Rc::new(RefCell::new(Vec::new()));
    let log = received.clone();
    run_plan(&new_test(Name::Echo, nodes), &Plan { items, end: 200 * MS }, move |node| {
        if node.kind() == "echo" {
            node.peers.clone().iter().for_each(|peer| node.send(peer, &json!({"type": "ping"})));
            echo(node);
        } else {
            log.borrow_mut().push(format!("{}{}", &node.src[1..], &node.id[1..]));
        }
    });
    received.borrow_mut().sort();
    received.take().join(" ")
}

#[test]
fn faults_stop_the_messages_that_they_name() {
    assert_eq!(delivered_pings(3, Fault::Cut(vec![0])), "12 21");
    assert_eq!(delivered_pings(3, Fault::OneWay(vec![0])), "10 12 20 21");
    // The nodes form a ring in this order, and each reaches only its two neighbours.
    assert_eq!(delivered_pings(5, Fault::Ring(vec![0, 2, 4, 1, 3])), "02 03 13 14 20 24 30 31 41 42");
    let percent = 100;
    assert_eq!(delivered_pings(2, Fault::Loss(percent)), "");
    assert_eq!(delivered_pings(2, Fault::Duplicate(percent)), "01 01 10 10");
    assert_eq!(delivered_pings(3, Fault::Kill(vec![2])), "01 10");
    assert_eq!(delivered_pings(2, Fault::Pause(vec![1])), "01 10");
}

#[test]
fn a_fault_that_strikes_nothing_leaves_no_verdict() {
    for (nodes, fault, why) in [
        (1, Fault::Cut(vec![0]), "needs two nodes"),
        (2, Fault::Loss(100), "no message was lost"),
        (2, Fault::Duplicate(100), "no message was duplicated"),
    ] {
        let mut test = new_test(Name::Broadcast, nodes);
        test.nemeses = vec![Nemesis::Loss, Nemesis::Duplicate];
        let broadcast = request_at(10, 0, json!({"type": "broadcast", "message": 1}));
        let plan = Plan { items: vec![fault_between(0, 5, fault), broadcast], end: 20 * MS };
        assert!(unknown_reasons(&run_plan(&test, &plan, forward_broadcast)).contains(why));
    }
}

#[test]
fn a_kill_is_followed_by_requests_or_leaves_no_verdict() {
    let mut test = new_test(Name::Echo, 3);
    test.nemeses = vec![Nemesis::Kill];
    test.clients = 3;
    test.rate = 5.0;
    test.time_limit = Duration::from_secs(10);
    test.nemesis_interval = Duration::from_secs(10);
    for seed in 1..=10 {
        test.seed = seed;
        assert_valid(&run_random_plan(&test, echo));
    }

    let items = vec![echo_request_at(0, 0), fault_between(5, 20, Fault::Kill(vec![0]))];
    let result = run_plan(&test, &Plan { items, end: 20 * MS }, echo);
    assert!(unknown_reasons(&result).contains("no request reached a restarted node"));
}

#[test]
fn a_second_reply_must_not_contradict_the_first() {
    for (mut second, verdict) in [
        (json!({"type": "echo_ok", "echo": "other"}), Verdict::Invalid),
        (json!({"type": "error", "code": 11}), Verdict::Invalid),
        (json!({"type": "error", "code": 13}), Verdict::Valid),
        (json!({"type": "echo_ok", "echo": "hello", "msg_id": 9}), Verdict::Valid),
    ] {
        second["in_reply_to"] = 1.into();
        let mut test = new_test(Name::Echo, 1);
        test.is_strict = false;
        let result = run_plan(&test, &Plan { items: vec![echo_request_at(0, 0)], end: MS }, move |node| {
            echo(node);
            node.send("c2", &second);
        });
        assert_eq!(result.verdict, verdict);
        assert_eq!(result.findings.doubts.len(), usize::from(verdict == Verdict::Valid));
    }
}

#[test]
fn a_pause_holds_requests_and_a_kill_loses_them() {
    let items = vec![
        fault_between(0, 100, Fault::Pause(vec![0])),
        echo_request_at(10, 0),
        fault_between(200, 400, Fault::Pause(vec![0])),
        echo_request_at(210, 0),
        // The node starts again while it is still paused.
        fault_between(250, 300, Fault::Kill(vec![0])),
        echo_request_at(500, 1),
    ];
    let result = run_plan(&new_test(Name::Echo, 1), &Plan { items, end: 600 * MS }, echo);
    assert_valid(&result);
    assert_eq!(outcomes(&result), [Outcome::Ok, Outcome::Unknown, Outcome::Ok]);
    assert_eq!(result.run.calls[0].ended.as_millis(), 100);
}

#[test]
fn a_pause_does_not_count_against_the_time_for_init() {
    let items = vec![
        fault_between(0, 60_000, Fault::Pause(vec![0])),
        fault_between(1, 2, Fault::Kill(vec![0])),
        echo_request_at(60_100, 0),
    ];
    assert_valid(&run_plan(&new_test(Name::Echo, 1), &Plan { items, end: 61_000 * MS }, echo));
}

#[test]
fn a_node_that_is_killed_during_its_setup_gets_its_topology_again() {
    // `init_ok` takes 200 µs, `topology` as long again, and so does its reply.
    for micros in [0, 100, 300, 500] {
        let second_kill = Planned { at: 2 * MS + micros, ..fault_between(0, 5, Fault::Kill(vec![0])) };
        let broadcast = request_at(10, 0, json!({"type": "broadcast", "message": 1}));
        let plan = Plan {
            items: vec![fault_between(1, 2, Fault::Kill(vec![0])), second_kill, broadcast],
            end: 20 * MS,
        };
        let result = run_plan(&new_test(Name::Broadcast, 4), &plan, forward_broadcast);
        assert_valid(&result);
        let sent_by_n0_to_each = &result.run.traffic.links[0];
        assert_eq!(*sent_by_n0_to_each, [0, 1, 1, 0], "n0 knows its neighbours in the grid");
    }
}

#[test]
fn a_late_reply_does_not_answer_the_next_request() {
    let slow = |node: &mut Node| match &*node.kind() {
        "tick" => node.send("c2", &json!({"type": "echo_ok", "in_reply_to": 1, "echo": "hello"})),
        _ if node.body["msg_id"] == 1 => node.wake_in(6000),
        _ => {}
    };
    let mut test = new_test(Name::Echo, 1);
    test.clients = 1;
    // The second request finds the client busy, and is left out.
    let plan = Plan {
        items: vec![echo_request_at(0, 0), echo_request_at(1000, 0), echo_request_at(5500, 0)],
        end: 6000 * MS,
    };
    let result = run_plan(&test, &plan, slow);
    assert_eq!(outcomes(&result), [Outcome::Unknown; 2]);
    // After a timeout, a client continues under a new process number, as in Jepsen.
    assert_ne!(result.run.calls[0].process, result.run.calls[1].process);
    assert_snapshot!(lines_labelled(&result.explain(&test), "note:"), @r#"note: clients ignored 1 of the replies; a reply of n0 to c2 came after the timeout, or after another reply: {"echo":"hello","in_reply_to":1,"type":"echo_ok"}"#);
}

#[test]
fn a_client_that_waits_at_the_end_still_makes_its_final_read() {
    let mut test = new_test(Name::Broadcast, 1);
    test.clients = 1;
    let items =
        [0, 1].map(|value| request_at(value, 0, json!({"type": "broadcast", "message": value}))).into();
    let result = run_plan(&test, &Plan { items, end: MS }, |node| {
        if node.body["message"] != 1 {
            forward_broadcast(node);
        }
    });
    assert_valid(&result);
    assert_eq!(outcomes(&result), [Outcome::Ok, Outcome::Unknown, Outcome::Ok]);
}

#[test]
fn a_jump_of_the_clock_brings_a_timer_forward() {
    let jump_millis = 900;
    let jump_at_n0 = Fault::Clock(0, jump_millis);
    let plan = Plan { items: vec![echo_request_at(0, 0), fault_between(10, 10, jump_at_n0)], end: 20 * MS };
    let result = run_plan(&new_test(Name::Echo, 1), &plan, |node| match &*node.kind() {
        "tick" => node.send("c2", &json!({"type": "echo_ok", "in_reply_to": 1, "echo": "hello"})),
        _ => node.wake_in(1000),
    });
    assert_eq!(result.run.calls[0].ended.as_millis(), 100);
}

#[test]
fn a_snapshot_replaces_the_records_before_it() {
    let mut items: Vec<Planned> = (0..3).map(|at| echo_request_at(at, 0)).collect();
    items.extend([fault_between(5, 6, Fault::Kill(vec![0])), echo_request_at(10, 0)]);
    let result = run_plan(&new_test(Name::Echo, 1), &Plan { items, end: 20 * MS }, |node| {
        // The nth request since the boot writes the nth record to disk. The reply lists the records with
        // which the node booted.
        let record = ["1", r#"{"synod_snapshot":2}"#, "3"][node.increment("n") as usize - 1];
        node.output.records.push(record.into());
        node.reply(json!({"echo": node.records.join(" ")}));
    });
    assert_eq!(result.run.calls[3].body()["echo"], r#"{"synod_snapshot":2} 3"#);
}

#[test]
fn a_seed_repeats_under_all_faults() {
    use Nemesis::{Clock, Delay, Duplicate, Kill, Loss, OneWay, Partition, Pause};
    let digest = |seed| {
        let mut test = new_test(Name::Broadcast, 5);
        test.seed = seed;
        test.nemeses = vec![Partition, Kill, Pause, OneWay, Loss, Duplicate, Delay, Clock];
        // The seed also draws start times, clock offsets and the gaps between messages.
        test.timing = Timing::Seeded;
        let result = run_random_plan(&test, forward_broadcast);
        // The run must not have ended early. Its digest hashes all that the nodes printed, with the times.
        assert!(result.run.broken.is_none());
        result.run.digest
    };
    let digests = [1, 1, 2, 3, 4].map(digest);
    assert!(digests[0] == digests[1] && digests[1] != digests[2]);
}

#[test]
fn seeded_timing_spreads_a_burst_and_keeps_its_order() {
    let mut test = new_test(Name::Echo, 2);
    test.timing = Timing::Seeded;
    let received = Rc::new(RefCell::new(Vec::new()));
    let log = received.clone();
    run_plan(&test, &Plan { items: vec![echo_request_at(0, 0)], end: 100 * MS }, move |node| {
        match node.body["n"].as_u64() {
            Some(n) => log.borrow_mut().push((n, node.now)),
            None => (0..5000).for_each(|n| node.send("n1", &json!({"type": "ping", "n": n}))),
        }
    });
    let received = received.take();
    assert!(
        received.len() == 5000
            && received.is_sorted_by(|(n, at), (next_n, next_at)| n < next_n && at < next_at)
    );
    let (_, first_at) = received[0];
    let (_, last_at) = received[4999];
    assert!(last_at - first_at < Duration::from_millis(15), "the gaps must not throttle a node");
}

#[test]
fn a_run_keeps_a_bounded_amount_of_messages() {
    let mut test = new_test(Name::Echo, 2);
    test.most_kept_bytes = 1 << 20;
    // A run whose stored messages exceed the limit ends early, with the verdict `Broken`.
    let is_flood = |test: &Test, result: CheckedRun| {
        result.verdict == Verdict::Broken && result.explain(test).contains("may take 1 MiB")
    };
    let sends_large_messages = |node: &mut Node| {
        if node.kind() == "echo" {
            node.send("n1", &json!({"type": "noise", "noise": "x".repeat(20_000)}));
            echo(node);
        }
    };
    assert_valid(&run_random_plan(&test, sends_large_messages));
    let mut plan = Plan::draw(&test);
    plan.items.push(fault_between(0, 4000, Fault::Pause(vec![1])));
    // Clients 1 and 3 talk to the paused n1. Without their requests, only n0's noise piles up there.
    plan.items.retain(|item| !matches!(item.action, synod_lab_maelstrom::Action::Request(1 | 3, _)));
    assert!(is_flood(&test, run_plan(&test, &plan, sends_large_messages)), "messages wait for a paused node");
    let sends_large_replies = |node: &mut Node| node.reply(json!({"echo": "x".repeat(20_000)}));
    assert!(is_flood(&test, run_random_plan(&test, sends_large_replies)), "the history keeps replies");
    test.latency = Duration::from_secs(10);
    assert!(is_flood(&test, run_random_plan(&test, sends_large_messages)), "messages are on their way");
}

/// These bodies are JSON, and `serde_json` cannot make a `Value` of them.
#[test]
fn odd_messages_between_nodes_cost_neither_the_verdict_nor_the_film() {
    let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
    for odd in [nested(125), nested(500), "1e999".into(), r#""\ud800""#.into(), "\r1".into()] {
        let folder = empty_folder("odd");
        let plan = Plan { items: vec![echo_request_at(0, 0)], end: 5 * MS };
        let report = run_and_shrink(&new_test(Name::Echo, 2), &plan, Some(&folder), move |node| {
            if node.kind() == "echo" {
                node.print("n1", &format!(r#"{{"type":"odd","odd":{odd}}}"#));
                echo(node);
            }
        });
        assert_valid(&report.first);
        assert!(folder.join("film.html").exists());
    }
}
