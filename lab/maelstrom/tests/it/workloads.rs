//! For each workload but `kafka`, a correct node is valid and planted bugs are found.
//!
//! A node is a closure that handles one message; `node.count(name)` increments a counter in its state. `run(&test(workload, nodes),
//! node)` makes random requests for 4 s, and any final reads 10 s later. `play` takes a plan of `request(ms, client, body)` instead.
//! `invalid`, `doubted` and `unknown` expect a violation, a warning or no verdict with that text. Of Maelstrom's error codes, 11, 20, 22
//! and 30 say that a request did not take effect, while 0, 13 and 1000 leave that open.
use std::time::Duration;

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_lab_maelstrom::{
    Nemesis, Plan, Test, Topology,
    workloads::{Name, Options},
};

use crate::node::{MS, Node, doubted, invalid, list, play, request, run, test, test_with, unknown, valid};

pub(crate) fn echo(node: &mut Node) {
    node.reply(json!({"echo": node.body["echo"]}));
}

#[test]
fn echo_needs_each_payload_back() {
    let test = test(Name::Echo, 1);
    valid(&run(&test, echo));
    invalid(&run(&test, |node| node.reply(json!({"echo": "hello"}))), "wrong echo");
    invalid(&run(&test, |node| if node.count("n") == 7 { node.refuse(11) } else { echo(node) }), "no echo");
    let result = run(&test, |node| {
        if node.count("n") != 7 {
            echo(node);
        }
    });
    invalid(&result, "no reply");
}

#[test]
fn replies_need_their_type_and_fields() {
    let test = test(Name::UniqueIds, 1);
    for reply in [json!({}), json!({"type": "ok", "id": 1}), json!({"type": "error", "code": "busy"})] {
        invalid(&run(&test, move |node| node.reply(reply.clone())), "malformed reply");
    }
    let with_extra_field = |node: &mut Node| {
        node.reply(
            json!({"id": node.now.as_nanos() as u64 + node.src[1..].parse::<u64>().unwrap(), "by": "me"}),
        )
    };
    doubted(&run(&test, with_extra_field), "extra field");
    let mut strict = test.clone();
    strict.is_strict = true;
    invalid(&run(&strict, with_extra_field), "extra field");
    invalid(&run(&strict, move |node| (0..2).for_each(|_| with_extra_field(node))), "odd reply");
    invalid(&run(&strict, |node| node.send(&node.src.clone(), &json!({"in_reply_to": 1.0}))), "odd reply");
    invalid(&run(&strict, |node| node.reply(json!({"type": "error", "code": 13, "text": 5}))), "odd reply");
}

#[test]
fn a_node_that_refuses_everything_is_not_valid() {
    let mut test = test(Name::UniqueIds, 1);
    assert_snapshot!(unknown(&run(&test, |node| node.refuse(11))), @"no `generate` request succeeded");
    test.rate = 0.0;
    assert_snapshot!(unknown(&run(&test, echo)), @"no request was made; raise --rate or --time-limit");
}

/// A node may pass on the error 22 of a service. That is no answer to anything but a `cas`.
#[test]
fn errors_count_against_availability() {
    let mut test = test(Name::UniqueIds, 1);
    for code in [11, 13, 20, 22] {
        let refuses_once = move |node: &mut Node| match node.count("n") {
            7 => node.refuse(code),
            id => node.reply(json!({"id": id})),
        };
        test.availability = Some(0.9);
        valid(&run(&test, refuses_once));
        test.availability = Some(1.0);
        invalid(&run(&test, refuses_once), "unavailable");
    }
}

#[test]
fn nodes_without_a_client_are_noted() {
    let mut test = test(Name::Echo, 3);
    test.clients = 2;
    assert_snapshot!(run(&test, echo).explain(&test), @"
    note: only 2 of the 3 nodes had a client, and the others were not checked; raise --concurrency
    ✓ valid
    ");
}

pub(crate) fn ids(node: &mut Node) {
    let count = node.count("n");
    node.reply(json!({"id": [node.id, count]}));
}

#[test]
fn ids_are_unique_over_all_nodes() {
    let test = test(Name::UniqueIds, 3);
    valid(&run(&test, ids));
    let local = |node: &mut Node| {
        let id = node.count("n");
        node.reply(json!({"id": id}));
    };
    invalid(&run(&test, local), "duplicate id");
}

#[test]
fn ids_of_more_than_64_bits_are_not_rounded() {
    let wide = |period: u64| {
        move |node: &mut Node| {
            let id = (1_u128 << 100) + u128::from(node.count("n") % period);
            let to = node.body["msg_id"].clone();
            node.print(
                &node.src.clone(),
                &format!(r#"{{"type":"generate_ok","in_reply_to":{to},"id":{id}}}"#),
            );
        }
    };
    valid(&run(&test(Name::UniqueIds, 1), wide(1000)));
    invalid(&run(&test(Name::UniqueIds, 1), wide(100)), "duplicate id");
}

/// Forwards each new value once to its neighbours, as in Maelstrom's tutorial. The state maps values to themselves.
pub(crate) fn forward(node: &mut Node) {
    match &*node.kind() {
        "topology" => {
            node.peers = serde_json::from_value(node.body["topology"][&node.id].clone()).unwrap();
            node.reply(json!({}));
        }
        "read" => {
            let values: Vec<&Value> = node.state.as_object().into_iter().flat_map(|it| it.values()).collect();
            node.reply(json!({"messages": values}));
        }
        _ => {
            let value = node.body["message"].clone();
            if std::mem::replace(&mut node.state[value.to_string()], value.clone()).is_null() {
                let body = format!(r#"{{"type":"broadcast","message":{value}}}"#);
                let src = node.src.clone();
                node.peers
                    .clone()
                    .iter()
                    .filter(|peer| **peer != src)
                    .for_each(|peer| node.print(peer, &body));
            }
            if node.body["msg_id"].is_u64() {
                node.reply(json!({}));
            }
        }
    }
}

/// Keeps a set of `[id, value]`, and sends all of it to all peers every second. Reads get `field` with `view` of the values.
fn replica(field: &'static str, view: fn(Vec<Value>) -> Value) -> impl Fn(&mut Node) + Copy {
    move |node| {
        match &*node.kind() {
            "topology" => node.reply(json!({})),
            "read" => {
                let values = node.state["set"].as_object().into_iter().flat_map(|it| it.values().cloned());
                node.reply(json!({field: view(values.collect())}));
            }
            "tick" => {
                let gossip = json!({"type": "gossip", "set": node.state["set"]}).to_string();
                node.peers.clone().iter().for_each(|peer| node.print(peer, &gossip));
            }
            "gossip" => {
                for (id, value) in node.body["set"].as_object().into_iter().flatten() {
                    node.state["set"][id] = value.clone();
                }
            }
            _ => {
                let id = format!("{}-{}", node.count("n"), node.id);
                let value = ["message", "element", "delta"].iter().find_map(|name| node.body.get(name));
                node.state["set"][id] = value.unwrap().clone();
                node.reply(json!({}));
            }
        }
        if node.output.wake.is_none() {
            node.wake_in(1000);
        }
    }
}

fn partitioned(workload: Name) -> Test {
    let mut test = test(workload, 3);
    test.nemeses = vec![Nemesis::Partition];
    test.rate = 20.0;
    test
}

#[test]
fn broadcast_needs_retries_under_partitions() {
    valid(&run(&test(Name::Broadcast, 5), forward));
    valid(&run(&partitioned(Name::Broadcast), replica("messages", Value::from)));
    invalid(&run(&partitioned(Name::Broadcast), forward), "lost value");
}

#[test]
#[ignore = "slow"]
fn plain_forwarding_takes_the_messages_of_the_tutorial() {
    for (topology, expected) in [(Topology::Grid, 27.8), (Topology::Line, 12.0), (Topology::Tree4, 12.0)] {
        let mut test = test(Name::Broadcast, 25);
        test.topology = topology;
        test.rate = 100.0;
        test.clients = 25;
        let result = run(&test, forward);
        valid(&result);
        let messages = result.messages_per_operation();
        assert!((messages / expected - 1.0).abs() < 0.1, "{topology:?}: {messages}");
    }
}

#[test]
fn the_stable_latency_ends_with_the_last_read_that_lacks_the_value() {
    let mut test = test(Name::Broadcast, 2);
    test.latency = Duration::from_millis(100);
    let mut items = vec![request(0, 0, json!({"type": "broadcast", "message": 7}))];
    items.extend([30, 90, 120].map(|at| request(at, 1, json!({"type": "read"}))));
    let result = play(&test, &Plan { items, end: 200 * MS }, forward);
    // The broadcast is acknowledged after 0.4 ms, and the last read without the value starts at 90 ms.
    assert_eq!(result.findings.figures["stable_latency_ms"]["max"], 89.6);
}

#[test]
fn a_set_keeps_its_elements_and_makes_up_none() {
    let check = |view| run(&partitioned(Name::GSet), replica("value", view));
    valid(&check(Value::from));
    invalid(&check(|values| values.into_iter().filter(|it| *it != 5).collect()), "lost value");
    invalid(&check(|values| values.len().into()), "malformed reply");
    doubted(&check(|values| values.into_iter().chain([json!(-1)]).collect()), "invented value");
    doubted(&check(|values| [values.clone(), values].concat().into()), "duplicate value");
}

#[test]
fn a_node_without_a_final_read_is_not_valid() {
    let mute = |node: &mut Node| match node.kind() == "read" && node.id == "n1" && node.now.as_secs() > 10 {
        true => node.refuse(11),
        false => forward(node),
    };
    assert_snapshot!(unknown(&run(&test(Name::Broadcast, 2), mute)), @"n1 answered no final read, so it is unknown whether the nodes converged");
}

#[test]
fn final_reads_that_differ_in_an_unacknowledged_value_raise_a_doubt() {
    let keeps_one_silently = |node: &mut Node| match node.body["message"] == 2 {
        true => node.state["2"] = 2.into(),
        false => forward(node),
    };
    let items = [1, 2].map(|value| request(value, 0, json!({"type": "broadcast", "message": value}))).into();
    doubted(&play(&test(Name::Broadcast, 2), &Plan { items, end: 5 * MS }, keeps_one_silently), "divergence");
}

#[test]
fn counters_end_with_the_sum() {
    fn deltas(values: Vec<Value>) -> impl Iterator<Item = i64> {
        values.into_iter().map(|it| it.as_i64().unwrap())
    }
    let check = |workload, view| run(&partitioned(workload), replica("value", view));
    valid(&check(Name::GCounter, |values| deltas(values).sum::<i64>().into()));
    valid(&check(Name::PnCounter, |values| deltas(values).sum::<i64>().into()));
    invalid(&check(Name::GCounter, |values| values.len().into()), "wrong sum");
    invalid(&check(Name::PnCounter, |values| deltas(values).map(i64::abs).sum::<i64>().into()), "wrong sum");
}

#[test]
fn a_counter_may_have_any_of_the_deltas_with_an_unknown_outcome() {
    let adds = (0..)
        .zip([1, 2, 4, 4, 4, 4, -5])
        .map(|(at, delta)| request(at, 0, json!({"type": "add", "delta": delta})));
    let plan = Plan { items: adds.collect(), end: 10 * MS };
    let is_possible = |value: &i64| {
        let value = *value;
        let node = move |node: &mut Node| match node.body["delta"].as_i64() {
            None => node.reply(json!({"value": value})),
            Some(1) => node.reply(json!({})),
            Some(2) => node.refuse(11),
            Some(_) => node.refuse(13),
        };
        play(&test(Name::PnCounter, 1), &plan, node).findings.violations.is_empty()
    };
    // The 1 was acknowledged and the 2 refused, so the sum is 1, plus up to four times 4, and perhaps minus 5.
    assert_eq!((-6..24).filter(is_possible).collect::<Vec<_>>(), [-4, 0, 1, 4, 5, 8, 9, 12, 13, 17]);
}

/// Passes each request to a service, and the answer back.
fn proxy(service: &'static str) -> impl Fn(&mut Node) {
    move |node| {
        let mut body = node.body.clone();
        if node.src == service {
            let asked = node.state[body["in_reply_to"].to_string()].take();
            body["in_reply_to"] = asked[1].clone();
            node.send(asked[0].as_str().unwrap(), &body);
        } else {
            body["msg_id"] = node.count("n").into();
            node.state[body["msg_id"].to_string()] = json!([node.src, node.body["msg_id"]]);
            node.send(service, &body);
        }
    }
}

#[test]
fn only_the_service_lin_kv_is_linearizable() {
    let mut test = test(Name::LinKv, 3);
    test.latency = Duration::from_millis(10);
    test.availability = Some(1.0);
    test.nemeses = vec![Nemesis::Partition, Nemesis::Loss];
    valid(&run(&test, proxy("lin-kv")));
    invalid(&run(&test, proxy("seq-kv")), "not linearizable");
    invalid(&run(&test, proxy("lww-kv")), "not linearizable");
}

#[test]
fn only_a_write_with_an_unknown_outcome_may_take_effect() {
    let with_code = |code: u64| {
        move |node: &mut Node| {
            if node.body["type"] == "write_ok" && node.count("writes").is_multiple_of(2) {
                node.body = json!({"type": "error", "code": code, "in_reply_to": node.body["in_reply_to"]});
            }
            proxy("lin-kv")(node);
        }
    };
    [0, 13, 1000].into_iter().for_each(|code| valid(&run(&test(Name::LinKv, 1), with_code(code))));
    invalid(&run(&test(Name::LinKv, 1), with_code(11)), "not linearizable");
}

/// Runs a transaction on the node's own state.
fn transact(node: &mut Node) -> Value {
    let mut operations = node.body["txn"].clone();
    for operation in list(&mut operations) {
        let held = &mut node.state[operation[1].to_string()];
        match operation[0].as_str().unwrap() {
            "r" => operation[2] = held.clone(),
            "w" => *held = operation[2].clone(),
            _ => list(held).push(operation[2].clone()),
        }
    }
    json!({"txn": operations})
}

fn database(node: &mut Node) {
    let reply = transact(node);
    node.reply(reply);
}

fn transactions(workload: Name, model: &str, nodes: usize) -> Test {
    test_with(workload, Options { models: vec![model.parse().unwrap()], ..Options::default() }, nodes)
}

#[test]
fn transactions_satisfy_the_chosen_model() {
    let no_rollback = |node: &mut Node| {
        let reply = transact(node);
        if node.count("n").is_multiple_of(5) { node.refuse(30) } else { node.reply(reply) }
    };
    for workload in [Name::TxnListAppend, Name::TxnRwRegister] {
        valid(&run(&transactions(workload, "strict-serializable", 1), database));
        invalid(&run(&transactions(workload, "strict-serializable", 2), database), "not strict-serializable");
        invalid(&run(&transactions(workload, "read-committed", 1), no_rollback), "not read-committed");
        invalid(&run(&test(workload, 1), |node| node.reply(json!({"txn": []}))), "malformed reply");
    }
    valid(&run(&transactions(Name::TxnRwRegister, "read-committed", 2), database));
    valid(&run(&transactions(Name::TxnRwRegister, "read-uncommitted", 1), no_rollback));
}

#[test]
fn a_missing_register_may_read_as_zero_and_as_nothing_else() {
    let with_default = |default: u64| {
        run(&test(Name::TxnRwRegister, 1), move |node| {
            let mut reply = transact(node);
            list(&mut reply["txn"])
                .iter_mut()
                .filter(|it| it[2].is_null())
                .for_each(|it| it[2] = default.into());
            node.reply(reply);
        })
    };
    doubted(&with_default(0), "zero for null");
    invalid(&with_default(99), "not strict-serializable");
}

/// The weak models proscribe nothing that such a node does.
#[test]
fn a_database_that_stores_nothing_is_not_valid() {
    let test = transactions(Name::TxnRwRegister, "read-committed", 1);
    let result = run(&test, |node| node.reply(json!({"txn": node.body["txn"]})));
    assert_snapshot!(unknown(&result), @"no transaction read what another one wrote");
    assert_eq!(result.findings.doubts[0].kind, "own write unseen");
}

#[test]
fn each_property_has_a_verdict_of_its_own() {
    let test = test(Name::Echo, 1);
    let verdicts = |result: synod_lab_maelstrom::CheckedRun| {
        let all = serde_json::to_value(result.verdicts(&test)).expect("verdicts are JSON");
        let line = |it: &Value| format!("{} {}", it["property"], it["verdict"]).replace('"', "");
        all.as_array().into_iter().flatten().map(line).collect::<Vec<_>>().join(", ")
    };
    assert_eq!(
        verdicts(run(&test, |node| node.reply(json!({"echo": "hello"})))),
        "Well-Formed Replies holds, Echo Returns the Payload violated, Every Request Is Answered holds"
    );
    // The workload's checker does not run after a malformed reply.
    assert_eq!(
        verdicts(run(&test, |node| node.reply(json!({})))),
        "Well-Formed Replies violated, Echo Returns the Payload not-checked, Every Request Is Answered holds"
    );
    assert_eq!(
        verdicts(run(&test, |_| {})),
        "Well-Formed Replies not-checked, Echo Returns the Payload not-checked, Every Request Is Answered violated"
    );
}
