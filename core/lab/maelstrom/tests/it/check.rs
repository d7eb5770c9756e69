//! Tests of the model checker for Maelstrom nodes, on stepped programs that are functions in this file.
use std::cell::Cell;

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_lab_maelstrom::{
    Test, Verdict,
    check::{Bounds, Checked, Exchange},
    programs::{
        Stopped,
        stepped::{Step, Timer},
    },
    workloads::{Name, Options},
};

use crate::error_code;

/// One step of a program: its input, its state, and what it has printed.
struct NodeStep {
    input: Value,
    state: Value,
    /// This count belongs to the process, so it is state that the checker does not see.
    steps_of_process: u64,
    step: Step,
    has_exited: bool,
}

impl NodeStep {
    fn kind(&self) -> String {
        self.input["body"]["type"].as_str().unwrap().into()
    }

    fn field(&self, name: &str) -> Value {
        self.input["body"][name].clone()
    }

    fn send(&mut self, dest: &Value, body: Value) {
        self.step.lines.push(json!({"src": self.input["dest"], "dest": dest, "body": body}).to_string());
    }

    fn reply(&mut self, mut body: Value) {
        if body["type"].is_null() {
            body["type"] = format!("{}_ok", self.kind()).into();
        }
        body["in_reply_to"] = self.field("msg_id");
        self.send(&self.input["src"].clone(), body);
    }
}

/// Model-checks `program` in place of a child process. The checker passes the node's state in the input's
/// field `synod`, and takes the next state from the step's `done`.
fn check_with_bounds(workload: Name, nodes: usize, bounds: Bounds, program: fn(&mut NodeStep)) -> Checked {
    let start_process = |_is_search_process| {
        let steps = Cell::new(0);
        Ok(Box::new(move |message: &str, synod_fields: &str| {
            let mut input: Value = serde_json::from_str(message).unwrap();
            input["synod"] = serde_json::from_str(&format!("{{{synod_fields}}}")).unwrap();
            let state = input["synod"]["state"].clone();
            let steps_of_process = steps.replace(steps.get() + 1);
            let mut node =
                NodeStep { input, state, steps_of_process, step: Step::default(), has_exited: false };
            program(&mut node);
            node.step.done["state"] = node.state;
            if node.has_exited { Err(Stopped::Exited("exited with code 1".into())) } else { Ok(node.step) }
        }) as Exchange)
    };
    Test::new(vec!["node".into()], workload.with(Options::default()), nodes).check_with(
        bounds,
        &start_process,
        &|_progress| {},
    )
}

fn check(workload: Name, nodes: usize, budget: &str, program: fn(&mut NodeStep)) -> Checked {
    check_with_bounds(
        workload,
        nodes,
        Bounds { budget: budget.parse().unwrap(), most_states: 100_000 },
        program,
    )
}

#[track_caller]
fn assert_valid(checked: &Checked) {
    assert_eq!(checked.problem, None, "{checked:#?}");
}

/// Asserts that the check has this verdict, and returns its explanation.
#[track_caller]
fn reason(checked: &Checked, verdict: Verdict) -> String {
    match &checked.problem {
        Some((found, reason)) if *found == verdict => reason.clone(),
        _ => panic!("{checked:#?}"),
    }
}

fn list(value: &Value) -> Vec<Value> {
    value.as_array().cloned().unwrap_or_default()
}

fn insert_sorted(set: &mut Value, value: &Value) {
    let mut values = list(set);
    values.insert(values.partition_point(|other| other.as_i64() < value.as_i64()), value.clone());
    values.dedup();
    *set = values.into();
}

/// Ports the broadcast example of the Python and Go libraries. On each timer it resends the values that a
/// peer has not acknowledged (`owed`).
fn gossip(node: &mut NodeStep) {
    let kind = node.kind();
    let src = node.input["src"].as_str().unwrap().to_owned();
    let values = if kind == "broadcast" { vec![node.field("message")] } else { list(&node.field("values")) };
    match &*kind {
        "init" => {
            node.state = json!({"seen": [], "owed": {}});
            list(&node.input["synod"]["records"])
                .iter()
                .for_each(|value| insert_sorted(&mut node.state["seen"], value));
        }
        "topology" => {
            for peer in list(&node.field("topology")[node.input["dest"].as_str().unwrap()]) {
                node.state["owed"][peer.as_str().unwrap()] = node.state["seen"].clone();
            }
        }
        "broadcast" | "gossip" => {
            let seen = list(&node.state["seen"]);
            for value in values.iter().filter(|value| !seen.contains(value)) {
                node.step.records.push(value.to_string());
                insert_sorted(&mut node.state["seen"], value);
                let owed = node.state["owed"].as_object_mut().unwrap();
                owed.iter_mut()
                    .filter(|(peer, _)| **peer != src)
                    .for_each(|(_, owed)| insert_sorted(owed, value));
            }
            node.reply(if kind == "gossip" { json!({"values": values}) } else { json!({}) });
        }
        "gossip_ok" => {
            node.state["owed"][&src].as_array_mut().unwrap().retain(|value| !values.contains(value))
        }
        "read" => node.reply(json!({"messages": node.state["seen"]})),
        // The timer has fired.
        _ => {
            for (peer, owed) in node.state["owed"].as_object().cloned().unwrap() {
                if owed != json!([]) {
                    node.send(&peer.into(), json!({"type": "gossip", "values": owed}));
                }
            }
        }
    }
    if kind == "init" || kind == "timer" {
        node.step.timers.push(Timer { name: "gossip".into(), delay: Some(Default::default()) });
    }
}

/// The counts are of states, transitions and distinct steps of the program. `scripts/any-language` pins the
/// same for Python and Go.
#[test]
#[ignore = "slow"]
fn gossip_survives_a_loss_and_a_crash() {
    let checked = check(Name::Broadcast, 2, "requests=2,timers=2,drops=1,crashes=1", gossip);
    assert_valid(&checked);
    // The initial state counts as generated, although no transition leads to it.
    assert_eq!((checked.counts.unique, checked.counts.generated - 1, checked.steps), (16_391, 55_194, 148));
}

#[test]
fn a_node_without_records_loses_a_value_in_four_steps() {
    let without_records = |node: &mut NodeStep| {
        gossip(node);
        node.step.records.clear();
    };
    assert_valid(&check(Name::Broadcast, 2, "requests=1,timers=2,drops=1", without_records));
    let checked = check(Name::Broadcast, 1, "requests=1,crashes=1", without_records);
    assert_snapshot!(reason(&checked, Verdict::Invalid), @"lost value: the final read of n0 lacks 2");
    assert_snapshot!(checked.path[0], @r#"n0 receives broadcast {"message":2} from c1."#);
    let mut rest = checked.path[1..].to_vec();
    rest.sort();
    assert_eq!(
        rest,
        ["c1 receives broadcast_ok from n0.", "n0 crashes.", "n0 starts again with its records."]
    );
    assert_eq!(checked.ending[1], "n0 answers the last read with read_ok {\"messages\":[]}.");
}

#[test]
fn a_node_that_sends_once_fails_only_if_a_message_is_lost() {
    let sends_once = |node: &mut NodeStep| {
        gossip(node);
        if node.kind() == "timer" {
            node.state["owed"].as_object_mut().unwrap().values_mut().for_each(|owed| *owed = json!([]));
        }
    };
    assert_valid(&check(Name::Broadcast, 2, "requests=1,timers=1,duplicates=1", sends_once));
    let checked = check(Name::Broadcast, 2, "requests=1,timers=1,drops=1", sends_once);
    assert_snapshot!(reason(&checked, Verdict::Invalid), @"lost value: the final read of n1 lacks 1");
    assert_snapshot!(checked.path.join("\n"), @r#"
    n0 receives broadcast {"message":1} from c1.
    The timer `gossip` of n0 expires.
    The network loses gossip {"values":[1]} from n0 to n1.
    c1 receives broadcast_ok from n0.
    "#);
}

#[test]
fn a_node_may_gossip_at_every_fiftieth_tick() {
    let is_slow = |node: &mut NodeStep| {
        gossip(node);
        if node.kind() == "timer" {
            let ticks = (node.state["ticks"].as_u64().unwrap_or(0) + 1) % 50;
            node.state["ticks"] = ticks.into();
            if ticks > 0 {
                node.step.lines.clear();
            }
        }
    };
    assert_valid(&check(Name::Broadcast, 2, "requests=1", is_slow));
}

#[test]
fn two_replies_to_one_request_must_agree() {
    let also_refuses = |node: &mut NodeStep| {
        isolated_server(node);
        if node.kind() == "write" {
            node.reply(json!({"type": "error", "code": 0}));
            node.reply(json!({"type": "error", "code": error_code::PRECONDITION_FAILED}));
        }
    };
    assert!(
        reason(&check(Name::LinKv, 1, "requests=3", also_refuses), Verdict::Invalid)
            .starts_with("contradictory")
    );
}

/// Serves the workloads other than broadcast from a local log of writes. Nothing is replicated, so two such
/// servers disagree.
fn isolated_server(node: &mut NodeStep) {
    if node.kind() == "init" {
        node.state = node.input["synod"]["records"].clone();
        return;
    }
    let mut log = list(&node.state);
    let before = log.len();
    let last = log.last().cloned().unwrap_or_default();
    let (reply, new_record) = match &*node.kind() {
        "echo" => (json!({"echo": node.field("echo")}), None),
        "generate" => (json!({"id": before}), Some(json!(0))),
        "add" => (json!({}), Some(node.field("delta"))),
        "read" if node.field("key").is_null() => {
            (json!({"value": log.iter().filter_map(Value::as_i64).sum::<i64>()}), None)
        }
        "read" => (json!({"value": last}), None),
        "write" => (json!({}), Some(node.field("value"))),
        "cas" if last == node.field("from") => (json!({}), Some(node.field("to"))),
        "cas" if before == 0 => (json!({"type": "error", "code": error_code::KEY_DOES_NOT_EXIST}), None),
        "cas" => (json!({"type": "error", "code": error_code::PRECONDITION_FAILED}), None),
        "send" => (json!({"offset": before}), Some(node.field("msg"))),
        "poll" => {
            let from = node.field("offsets")["k"].as_u64().unwrap() as usize;
            (json!({"msgs": {"k": log.iter().enumerate().skip(from).collect::<Vec<_>>()}}), None)
        }
        // This is a `txn`, whose operations have the form `["r" | "w" | "append", key, value]`.
        _ => {
            let mut operations = list(&node.field("txn"));
            let write = operations.iter().find(|operation| operation[0] != "r").cloned();
            for read in operations.iter_mut().filter(|operation| operation[0] == "r") {
                let written = log.iter().find(|write| write[1] == read[1]);
                read[2] = written.map(|it| if it[0] == "w" { it[2].clone() } else { json!([it[2]]) }).into();
            }
            (json!({"txn": operations}), write)
        }
    };
    node.step.records.extend(new_record.iter().map(Value::to_string));
    log.extend(new_record);
    node.state = log.into();
    node.reply(reply);
}

#[test]
fn each_workload_accepts_one_server_and_rejects_two_that_do_not_talk() {
    let mut reasons = Vec::new();
    for workload in [
        Name::UniqueIds,
        Name::GCounter,
        Name::PnCounter,
        Name::Kafka,
        Name::LinKv,
        Name::TxnRwRegister,
        Name::TxnListAppend,
    ] {
        assert_valid(&check(workload, 1, "requests=3,crashes=1", isolated_server));
        reasons.push(reason(&check(workload, 2, "requests=2", isolated_server), Verdict::Invalid));
    }
    assert_snapshot!(reasons.join("\n"), @"
    duplicate id: the id 0 was generated twice
    wrong sum: n0 ends with 0, and the deltas add up to 1
    wrong sum: n1 ends with 0, and the deltas add up to -2
    two messages at one offset: offset 0 of log k holds both 2 and 1
    not linearizable: line 2: client 0 [2000000, 3000000]: get of 0 returned null, but every valid order of these 2 operations gives 1
    not strict-serializable: G-single-process
    T1 read 0 as null before T0 wrote 1
    client 0 called T1 after T0
    These are T1, T0
    not strict-serializable: G-single-process
    client 0 called T1 after T0
    T1 read 1 as [] before T0 appended 1
    These are T0, T1
    ");
    assert_valid(&check(Name::Echo, 2, "requests=2,crashes=1", isolated_server));
    let constant_echo = |node: &mut NodeStep| node.reply(json!({"echo": "a"}));
    assert_snapshot!(reason(&check(Name::Echo, 1, "requests=2", constant_echo), Verdict::Invalid), @"wrong echo: the reply has another payload");
}

#[test]
fn a_log_that_loses_its_end_is_invalid() {
    let keeps_one = |node: &mut NodeStep| {
        isolated_server(node);
        node.state = list(&node.state).into_iter().take(1).collect();
    };
    assert!(reason(&check(Name::Kafka, 1, "requests=2", keeps_one), Verdict::Invalid).starts_with("unseen"));
}

#[test]
fn two_incarnations_that_send_requests_start_at_different_times() {
    let ids_from_the_clock = |node: &mut NodeStep| match &*node.kind() {
        "init" => node.state = node.input["synod"]["now"].clone(),
        "generate" => {
            node.state = (node.state.as_u64().unwrap() + 1).into();
            node.send(&"n0".into(), json!({"type": "ping", "msg_id": node.state}));
            node.reply(json!({"id": node.state}));
        }
        _ => {}
    };
    assert_valid(&check(Name::UniqueIds, 1, "requests=3,crashes=2", ids_from_the_clock));
}

#[test]
fn a_step_that_fails_is_reported_with_its_path_even_during_the_recovery() {
    let exits_on_ack = |node: &mut NodeStep| {
        gossip(node);
        node.has_exited = node.kind() == "gossip_ok";
    };
    let checked = check(Name::Broadcast, 2, "requests=1", exits_on_ack);
    assert_snapshot!(reason(&checked, Verdict::Broken), @r#"when it handled gossip_ok {"values":[1]} from n1, n0 exited with code 1"#);
    assert_eq!((checked.path.len(), checked.ending.len()), (2, 1));
    let logs_to_stdout = |node: &mut NodeStep| node.step.lines.push("starting".into());
    assert_snapshot!(reason(&check(Name::Echo, 1, "requests=1", logs_to_stdout), Verdict::Broken), @r#"when it handled init {"node_id":"n0","node_ids":["n0"]} from c0, n0 printed a line that is not JSON (stdout takes one message on each line, so log to stderr): starting"#);
    let sends_to_unknown_node = |node: &mut NodeStep| node.send(&"n7".into(), json!({"type": "ping"}));
    assert_snapshot!(reason(&check(Name::Echo, 1, "requests=1", sends_to_unknown_node), Verdict::Broken), @r#"when it handled init {"node_id":"n0","node_ids":["n0"]} from c0, n0 sent a message to `n7`, which does not exist"#);
}

#[test]
fn what_the_checker_cannot_see_is_never_called_valid_or_invalid() {
    let unknown_reason = |program: fn(&mut NodeStep)| {
        reason(&check(Name::UniqueIds, 1, "requests=2", program), Verdict::Unknown)
    };
    assert_snapshot!(unknown_reason(|node| node.reply(json!({"id": node.steps_of_process}))), @"the program is not deterministic: when it handled generate from c1, n0 had other messages, timers or records in a second process. Keep all state in the node's state, take time and random numbers from the library, and sort what comes out of a hash table");
    assert_snapshot!(unknown_reason(|node| node.step.done["uncheckable"] = "reads the clock".into()), @r#"the program cannot be model-checked: when it handled init {"node_id":"n0","node_ids":["n0"]} from c0, n0 reported that it reads the clock"#);
    assert_snapshot!(unknown_reason(|node| node.send(&"lin-kv".into(), json!({"type": "read"}))), @r#"the program cannot be model-checked: when it handled init {"node_id":"n0","node_ids":["n0"]} from c0, n0 sent a message to lin-kv, and the model checker has no services"#);
    assert_snapshot!(unknown_reason(|_| {}), @"no `generate` request was served; raise --timers or --requests");
    assert_snapshot!(unknown_reason(|node| node.reply(json!({"type": "error", "code": error_code::TEMPORARILY_UNAVAILABLE}))), @"no `generate` request was served; raise --timers or --requests");
    let ignores_reads = |node: &mut NodeStep| {
        if node.kind() != "read" {
            gossip(node);
        }
    };
    assert_snapshot!(reason(&check(Name::Broadcast, 1, "requests=1", ignores_reads), Verdict::Unknown), @"a node does not serve its last read, so the nodes may differ");
    let never_reads = |node: &mut NodeStep| {
        if node.kind() != "read" {
            isolated_server(node);
        }
    };
    let checked = check(Name::LinKv, 1, "requests=2", never_reads);
    assert_snapshot!(reason(&checked, Verdict::Unknown), @"no `read` request was served; raise --timers or --requests");
    let bounds = Bounds { budget: "requests=2,timers=2".parse().unwrap(), most_states: 50 };
    assert_snapshot!(reason(&check_with_bounds(Name::Broadcast, 2, bounds, gossip), Verdict::Unknown), @"the search reached its limit without a violation; lower the budget, or raise --max-states");
}
