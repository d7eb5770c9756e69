//! The model checker, tried on stepped programs that are functions in this file.
//!
//! A stepped program maps a state and one input to a new state, messages, timers and durable records. `check(workload, nodes, budget,
//! program)` explores it; the budget limits the requests, timers and faults on one path. Maelstrom's error codes here are 11 (temporarily
//! unavailable), 20 (no such key) and 22 (comparison failed).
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

/// One step of a program: its input, its state, and what it has printed.
struct Turn {
    input: Value,
    state: Value,
    /// This count belongs to the process, so it is state that the checker does not see.
    steps_of_process: u64,
    step: Step,
    has_exited: bool,
}

impl Turn {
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

fn check_within(workload: Name, nodes: usize, bounds: Bounds, program: fn(&mut Turn)) -> Checked {
    let start = |_| {
        let steps = Cell::new(0);
        Ok(Box::new(move |message: &str, extra: &str| {
            let mut input: Value = serde_json::from_str(message).unwrap();
            input["synod"] = serde_json::from_str(&format!("{{{extra}}}")).unwrap();
            let state = input["synod"]["state"].clone();
            let steps_of_process = steps.replace(steps.get() + 1);
            let mut turn = Turn { input, state, steps_of_process, step: Step::default(), has_exited: false };
            program(&mut turn);
            turn.step.done["state"] = turn.state;
            if turn.has_exited { Err(Stopped::Exited("exited with code 1".into())) } else { Ok(turn.step) }
        }) as Exchange)
    };
    Test::new(vec!["node".into()], workload.with(Options::default()), nodes).check_with(
        bounds,
        &start,
        &|_| {},
    )
}

fn check(workload: Name, nodes: usize, budget: &str, program: fn(&mut Turn)) -> Checked {
    check_within(workload, nodes, Bounds { budget: budget.parse().unwrap(), most_states: 100_000 }, program)
}

#[track_caller]
fn valid(checked: &Checked) {
    assert_eq!(checked.problem, None, "{checked:#?}");
}

#[track_caller]
fn expect(checked: &Checked, verdict: Verdict, words: &str) {
    let is_expected = checked.problem.as_ref().is_some_and(|(it, why)| *it == verdict && why.contains(words));
    assert!(is_expected, "{checked:#?}");
}

fn list(value: &Value) -> Vec<Value> {
    value.as_array().cloned().unwrap_or_default()
}

fn insert(set: &mut Value, value: &Value) {
    let mut values = list(set);
    values.insert(values.partition_point(|other| other.as_i64() < value.as_i64()), value.clone());
    values.dedup();
    *set = values.into();
}

/// Ports the broadcast example of the Python and Go libraries. On each timer it resends the values that a peer has not acknowledged
/// (`owed`).
fn gossip(turn: &mut Turn) {
    let kind = turn.kind();
    let src = turn.input["src"].as_str().unwrap().to_owned();
    let values = if kind == "broadcast" { vec![turn.field("message")] } else { list(&turn.field("values")) };
    match &*kind {
        "init" => {
            turn.state = json!({"seen": [], "owed": {}});
            list(&turn.input["synod"]["records"])
                .iter()
                .for_each(|value| insert(&mut turn.state["seen"], value));
        }
        "topology" => {
            for peer in list(&turn.field("topology")[turn.input["dest"].as_str().unwrap()]) {
                turn.state["owed"][peer.as_str().unwrap()] = turn.state["seen"].clone();
            }
        }
        "broadcast" | "gossip" => {
            let seen = list(&turn.state["seen"]);
            for value in values.iter().filter(|value| !seen.contains(value)) {
                turn.step.records.push(value.to_string());
                insert(&mut turn.state["seen"], value);
                let owed = turn.state["owed"].as_object_mut().unwrap();
                owed.iter_mut().filter(|(peer, _)| **peer != src).for_each(|(_, owed)| insert(owed, value));
            }
            turn.reply(if kind == "gossip" { json!({"values": values}) } else { json!({}) });
        }
        "gossip_ok" => {
            turn.state["owed"][&src].as_array_mut().unwrap().retain(|value| !values.contains(value))
        }
        "read" => turn.reply(json!({"messages": turn.state["seen"]})),
        _ => {
            for (peer, owed) in turn.state["owed"].as_object().cloned().unwrap() {
                if owed != json!([]) {
                    turn.send(&peer.into(), json!({"type": "gossip", "values": owed}));
                }
            }
        }
    }
    if kind == "init" || kind == "timer" {
        turn.step.timers.push(Timer { name: "gossip".into(), delay: Some(Default::default()) });
    }
}

/// `scripts/any-language` pins the same counts for Python and Go.
#[test]
#[ignore = "slow"]
fn gossip_survives_a_loss_and_a_crash() {
    let checked = check(Name::Broadcast, 2, "requests=2,timers=2,drops=1,crashes=1", gossip);
    valid(&checked);
    assert_eq!((checked.counts.unique, checked.counts.generated - 1, checked.steps), (16_391, 55_194, 148));
}

#[test]
fn a_node_without_records_loses_a_value_in_four_steps() {
    let forgetful = |turn: &mut Turn| {
        gossip(turn);
        turn.step.records.clear();
    };
    valid(&check(Name::Broadcast, 2, "requests=1,timers=2,drops=1", forgetful));
    let checked = check(Name::Broadcast, 1, "requests=1,crashes=1", forgetful);
    expect(&checked, Verdict::Invalid, "lost value: the final read of n0 lacks");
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
    let once = |turn: &mut Turn| {
        gossip(turn);
        if turn.kind() == "timer" {
            turn.state["owed"].as_object_mut().unwrap().values_mut().for_each(|owed| *owed = json!([]));
        }
    };
    valid(&check(Name::Broadcast, 2, "requests=1,timers=1,duplicates=1", once));
    let checked = check(Name::Broadcast, 2, "requests=1,timers=1,drops=1", once);
    expect(&checked, Verdict::Invalid, "lost value");
    assert!(checked.path.iter().any(|sentence| sentence.starts_with("The network loses gossip")));
}

/// Serves every other workload from the records of one node, and tells no other node.
fn loner(turn: &mut Turn) {
    if turn.kind() == "init" {
        turn.state = turn.input["synod"]["records"].clone();
        return;
    }
    let mut log = list(&turn.state);
    let before = log.len();
    let last = log.last().cloned().unwrap_or_default();
    let (reply, new) = match &*turn.kind() {
        "echo" => (json!({"echo": turn.field("echo")}), None),
        "generate" => (json!({"id": before}), Some(json!(0))),
        "add" => (json!({}), Some(turn.field("delta"))),
        "read" if turn.field("key").is_null() => {
            (json!({"value": log.iter().filter_map(Value::as_i64).sum::<i64>()}), None)
        }
        "read" => (json!({"value": last}), None),
        "write" => (json!({}), Some(turn.field("value"))),
        "cas" if last == turn.field("from") => (json!({}), Some(turn.field("to"))),
        "cas" => (json!({"type": "error", "code": if before == 0 { 20 } else { 22 }}), None),
        "send" => (json!({"offset": before}), Some(turn.field("msg"))),
        "poll" => (json!({"msgs": {"k": log.iter().enumerate().collect::<Vec<_>>()}}), None),
        _ => {
            let mut operations = list(&turn.field("txn"));
            let write = operations.iter().find(|operation| operation[0] != "r").cloned();
            for read in operations.iter_mut().filter(|operation| operation[0] == "r") {
                let written = log.iter().find(|write| write[1] == read[1]);
                read[2] = written.map(|it| if it[0] == "w" { it[2].clone() } else { json!([it[2]]) }).into();
            }
            (json!({"txn": operations}), write)
        }
    };
    turn.step.records.extend(new.iter().map(Value::to_string));
    log.extend(new);
    turn.state = log.into();
    turn.reply(reply);
}

#[test]
fn each_workload_accepts_one_server_and_rejects_two_that_do_not_talk() {
    for (workload, finding) in [
        (Name::UniqueIds, "duplicate id"),
        (Name::GCounter, "wrong sum"),
        (Name::PnCounter, "wrong sum"),
        (Name::Kafka, "two messages at one offset"),
        (Name::LinKv, "not linearizable"),
        (Name::TxnRwRegister, "not strict-serializable"),
        (Name::TxnListAppend, "not strict-serializable"),
    ] {
        valid(&check(workload, 1, "requests=3,crashes=1", loner));
        expect(&check(workload, 2, "requests=2", loner), Verdict::Invalid, finding);
    }
    valid(&check(Name::Echo, 2, "requests=2,crashes=1", loner));
    let deaf = |turn: &mut Turn| turn.reply(json!({"echo": "a"}));
    expect(&check(Name::Echo, 1, "requests=2", deaf), Verdict::Invalid, "wrong echo");
}

#[test]
fn two_lives_that_send_requests_start_at_different_times() {
    let ids_from_the_clock = |turn: &mut Turn| match &*turn.kind() {
        "init" => turn.state = turn.input["synod"]["now"].clone(),
        "generate" => {
            turn.state = (turn.state.as_u64().unwrap() + 1).into();
            turn.send(&"n0".into(), json!({"type": "ping", "msg_id": turn.state}));
            turn.reply(json!({"id": turn.state}));
        }
        _ => {}
    };
    valid(&check(Name::UniqueIds, 1, "requests=3,crashes=2", ids_from_the_clock));
}

#[test]
fn a_step_that_fails_is_reported_with_its_path_even_during_the_recovery() {
    let fragile = |turn: &mut Turn| {
        gossip(turn);
        turn.has_exited = turn.kind() == "gossip_ok";
    };
    let checked = check(Name::Broadcast, 2, "requests=1", fragile);
    expect(&checked, Verdict::Broken, "when it handled gossip_ok");
    expect(&checked, Verdict::Broken, "exited with code 1");
    assert_eq!((checked.path.len(), checked.ending.len()), (2, 1));
    let noisy = |turn: &mut Turn| turn.step.lines.push("starting".into());
    expect(&check(Name::Echo, 1, "requests=1", noisy), Verdict::Broken, "is not JSON");
    let lost = |turn: &mut Turn| turn.send(&"n7".into(), json!({"type": "ping"}));
    expect(&check(Name::Echo, 1, "requests=1", lost), Verdict::Broken, "`n7`, which does not exist");
}

#[test]
fn what_the_checker_cannot_see_is_never_called_valid_or_invalid() {
    let unknown = |program: fn(&mut Turn), why| {
        expect(&check(Name::UniqueIds, 1, "requests=2", program), Verdict::Unknown, why);
    };
    unknown(|turn| turn.reply(json!({"id": turn.steps_of_process})), "not deterministic");
    unknown(
        |turn| turn.step.done["uncheckable"] = "reads the clock".into(),
        "reported that it reads the clock",
    );
    unknown(|turn| turn.send(&"lin-kv".into(), json!({"type": "read"})), "has no services");
    unknown(|_| {}, "no `generate` request was served");
    unknown(|turn| turn.reply(json!({"type": "error", "code": 11})), "no `generate` request was served");
    let mute = |turn: &mut Turn| {
        if turn.kind() != "read" {
            gossip(turn);
        }
    };
    expect(&check(Name::Broadcast, 1, "requests=1", mute), Verdict::Unknown, "does not serve its last read");
    let never_reads = |turn: &mut Turn| {
        if turn.kind() != "read" {
            loner(turn);
        }
    };
    let checked = check(Name::LinKv, 1, "requests=2", never_reads);
    expect(&checked, Verdict::Unknown, "no `read` request was served");
    let bounds = Bounds { budget: "requests=2,timers=2".parse().unwrap(), most_states: 50 };
    expect(&check_within(Name::Broadcast, 2, bounds, gossip), Verdict::Unknown, "reached its limit");
}
