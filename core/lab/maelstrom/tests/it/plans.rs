//! Tests of the Maelstrom runner's plans: shrinking, the files of a run, and plans that a user has edited.
use std::{cell::Cell, fs, time::Duration};

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_lab_maelstrom::{Action, Fault, Nemesis, Plan, Repeated, Timing, workloads::Name};
use synod_tests_child::lines_labelled;

use crate::{
    error_code,
    node::{
        MS, assert_invalid, empty_folder, new_test, request_at, run_and_shrink, run_plan, unknown_reasons,
    },
    workloads::{echo, forward_broadcast, generate_ids},
};

#[test]
fn a_counter_in_memory_fails_under_kill_and_shrinks_to_three_items() {
    let mut test = new_test(Name::UniqueIds, 3);
    let folder = empty_folder("shrink");
    test.nemeses = vec![Nemesis::Kill];
    test.time_limit = Duration::from_secs(20);
    test.rate = 10.0;
    let report = run_and_shrink(&test, &Plan::draw(&test), Some(&folder), generate_ids);
    assert_invalid(&report.first, "duplicate id");
    assert_eq!(report.repeated, Some(Repeated::Exactly));
    let shrunk = report.shrunk.as_ref().unwrap();
    let actions: Vec<&Action> = shrunk.plan.items.iter().map(|item| &item.action).collect();
    assert!(
        matches!(actions[..], [Action::Request(..), Action::Fault(Fault::Kill(_), _), Action::Request(..)]),
        "{actions:?}"
    );
    assert_eq!(report.json(&test)["shrunk"]["violations"][0]["calls"], json!([0, 1]));

    let read = |name: &str| fs::read_to_string(folder.join("shrunk").join(name)).unwrap();
    let replayed = run_plan(&test, &Plan::read(&read("plan.json"), &test).unwrap(), generate_ids);
    // A run's digest hashes all that the nodes printed, with the times.
    assert_eq!(replayed.run.digest, shrunk.run.digest);
    let history: Vec<Value> = read("history.jsonl").lines().map(|line| line.parse().unwrap()).collect();
    assert_eq!(
        (history.len(), &history[1]["outcome"], &history[1]["final"]),
        (2, &json!("ok"), &json!(false))
    );
    assert_eq!(history[0]["reply"]["id"], history[1]["reply"]["id"]);
    assert!(read("film.html").contains("<html") && read("spans.otlp.json").contains("generate"));
}

#[test]
fn shrinking_says_when_its_time_is_over() {
    let mut test = new_test(Name::Echo, 1);
    test.shrink_for = Duration::from_nanos(1);
    // The client is busy at the second request, so the plan that was played is already shorter.
    let items = [0, 1].map(|at| request_at(at, 0, json!({"type": "echo", "echo": "a"}))).into();
    test.clients = 1;
    let report = run_and_shrink(&test, &Plan { items, end: 5 * MS }, None, |_| {});
    // The closure would format the command that repeats the run.
    assert_snapshot!(lines_labelled(&report.text(&test, &|_| String::new()), "note:"), @"note: shrinking stopped at its time limit, so a smaller run may fail too");
}

/// A test of 20 s, as in the Gossip Glomers challenges, may have only one partition, so that must be long.
#[test]
fn a_test_of_the_challenges_has_a_partition_of_five_seconds() {
    let mut test = new_test(Name::Broadcast, 5);
    test.nemeses = vec![Nemesis::Partition];
    test.rate = 0.0;
    test.time_limit = Duration::from_secs(20);
    test.nemesis_interval = Duration::from_secs(10);
    for seed in 0..100 {
        test.seed = seed;
        let first = &Plan::draw(&test).items[0];
        assert!(
            matches!(first.action, Action::Fault(_, until) if until >= first.at + 5000 * MS),
            "{first:?}"
        );
    }
}

#[test]
fn a_failure_that_does_not_repeat_is_not_shrunk() {
    let test = new_test(Name::Echo, 1);
    let steps = Cell::new(0);
    let report = run_and_shrink(&test, &Plan::draw(&test), None, move |node| {
        if steps.replace(steps.get() + 1) == 7 {
            node.reply_error(error_code::TEMPORARILY_UNAVAILABLE)
        } else {
            echo(node)
        }
    });
    assert!(report.repeated == Some(Repeated::No) && report.shrunk.is_none());
}

/// Release 0.1.1 wrote this file, in the format `synod.plan/2`.
#[test]
fn a_stored_plan_is_read_whole() {
    let text = include_str!("broadcast.plan.json");
    let plan = Plan::read(text, &new_test(Name::Broadcast, 3)).unwrap();
    assert_eq!((plan.end, Plan::timing(text)), (12_000_000, Timing::Seeded));
    assert_eq!(json!(plan.items), text.parse::<Value>().unwrap()["items"]);
}

#[test]
fn a_plan_that_does_not_fit_the_test_is_refused() {
    let read = |at: u64, action: Value| {
        let item = json!({"at": at, "action": action});
        let file = json!({"schema": "synod.plan/1", "workload": "broadcast", "end": 100, "items": [item]});
        Plan::read(&file.to_string(), &new_test(Name::Broadcast, 3))
    };
    // A request is `[client, body]`, and a fault is `[fault, end time]`. Clients and nodes count from 0.
    read(0, json!({"request": [5, {"type": "broadcast", "message": -7}]})).unwrap();
    read(100, json!({"fault": [{"ring": [2, 0, 1]}, 200]})).unwrap();
    for body in [
        json!({"type": "add", "message": 1}),
        json!({"type": "broadcast"}),
        json!({"type": "broadcast", "message": "a"}),
        json!(1),
    ] {
        insta::allow_duplicates! {
            assert_snapshot!(read(0, json!({"request": [0, body]}))
                .unwrap_err(), @r#"item 1 is not a request of this workload, such as {"message":0,"type":"broadcast"}"#);
        }
    }
    for (at, action) in [
        (0, json!({"request": [6, {"type": "read"}]})),
        (101, json!({"request": [0, {"type": "read"}]})),
        (0, json!({"fault": [{"kill": [3]}, 1]})),
        (5, json!({"fault": [{"kill": [0]}, 1]})),
        (0, json!({"fault": [{"ring": []}, 1]})),
        // The clock of n0 would jump by a day and a millisecond.
        (0, json!({"fault": [{"clock": [0, 86_400_001]}, 1]})),
    ] {
        insta::allow_duplicates! {
            assert_snapshot!(read(at, action).unwrap_err(), @"item 1 does not fit 3 nodes, 6 clients and the plan's end; use the options of the test that wrote the plan");
        }
    }
}

#[test]
fn a_plan_that_the_checker_cannot_judge_is_not_held_against_the_node() {
    let twice = |body: Value| Plan {
        items: vec![request_at(0, 0, body.clone()), request_at(5, 0, body)],
        end: 10 * MS,
    };
    let plan = twice(json!({"type": "broadcast", "message": 1}));
    assert_snapshot!(unknown_reasons(&run_plan(&new_test(Name::Broadcast, 1), &plan, forward_broadcast)), @"the plan adds 1 twice");
    let plan = twice(json!({"type": "send", "key": "a", "msg": 1}));
    assert_snapshot!(unknown_reasons(&run_plan(&new_test(Name::Kafka, 1), &plan, |node| node.reply_error(error_code::CRASH))), @"
    the plan sends 1 to log a twice
    no `send` request succeeded; see the nodes' logs, or raise --time-limit
    no `poll` request succeeded; see the nodes' logs, or raise --time-limit
    ");
    let plan = twice(json!({"type": "txn", "txn": [["append", 1, 1]]}));
    let mirror = |node: &mut crate::node::Node| node.reply(json!({"txn": node.body["txn"]}));
    assert_snapshot!(unknown_reasons(&run_plan(&new_test(Name::TxnRwRegister, 1), &plan, mirror)), @r#"the plan has a transaction of another kind: {"txn":[["append",1,1]],"type":"txn"}"#);
}
