//! For each Maelstrom workload but `kafka`, a correct node is valid and planted bugs are found.
use std::time::Duration;

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_lab_maelstrom::{
    Nemesis, Plan, Test, Topology,
    workloads::{Name, Options},
};

use crate::{
    error_code,
    node::{
        MS, Node, assert_invalid, assert_valid, assert_warning, list_mut, new_test, new_test_with,
        request_at, run_plan, run_random_plan, unknown_reasons,
    },
};

pub(crate) fn echo(node: &mut Node) {
    node.reply(json!({"echo": node.body["echo"]}));
}

#[test]
fn echo_needs_each_payload_back() {
    let test = new_test(Name::Echo, 1);
    assert_valid(&run_random_plan(&test, echo));
    assert_invalid(&run_random_plan(&test, |node| node.reply(json!({"echo": "hello"}))), "wrong echo");
    assert_invalid(
        &run_random_plan(&test, |node| {
            if node.increment("n") == 7 {
                node.reply_error(error_code::TEMPORARILY_UNAVAILABLE)
            } else {
                echo(node)
            }
        }),
        "no echo",
    );
    let result = run_random_plan(&test, |node| {
        if node.increment("n") != 7 {
            echo(node);
        }
    });
    assert_invalid(&result, "no reply");
}

#[test]
fn replies_need_their_type_and_fields() {
    let test = new_test(Name::UniqueIds, 1);
    for reply in [json!({}), json!({"type": "ok", "id": 1}), json!({"type": "error", "code": "busy"})] {
        assert_invalid(&run_random_plan(&test, move |node| node.reply(reply.clone())), "malformed reply");
    }
    let with_extra_field = |node: &mut Node| {
        node.reply(
            json!({"id": node.now.as_nanos() as u64 + node.src[1..].parse::<u64>().unwrap(), "by": "me"}),
        )
    };
    assert_warning(&run_random_plan(&test, with_extra_field), "extra field");
    // A strict test turns warnings into violations.
    let mut strict = test.clone();
    strict.is_strict = true;
    assert_invalid(&run_random_plan(&strict, with_extra_field), "extra field");
    assert_invalid(
        &run_random_plan(&strict, move |node| (0..2).for_each(|_| with_extra_field(node))),
        "odd reply",
    );
    assert_invalid(
        &run_random_plan(&strict, |node| node.send(&node.src.clone(), &json!({"in_reply_to": 1.0}))),
        "odd reply",
    );
    assert_invalid(
        &run_random_plan(&strict, |node| {
            node.reply(json!({"type": "error", "code": error_code::CRASH, "text": 5}))
        }),
        "odd reply",
    );
}

#[test]
fn a_node_that_refuses_everything_is_not_valid() {
    let mut test = new_test(Name::UniqueIds, 1);
    assert_snapshot!(unknown_reasons(&run_random_plan(&test, |node| node.reply_error(error_code::TEMPORARILY_UNAVAILABLE))), @"no `generate` request succeeded; see the nodes' logs, or raise --time-limit");
    test.rate = 0.0;
    assert_snapshot!(unknown_reasons(&run_random_plan(&test, echo)), @"no request was made; raise --rate or --time-limit");
}

/// A node may pass on the `PRECONDITION_FAILED` of a service. That is no answer to anything but a `cas`.
#[test]
fn errors_count_against_availability() {
    let mut test = new_test(Name::UniqueIds, 1);
    for code in [
        error_code::TEMPORARILY_UNAVAILABLE,
        error_code::CRASH,
        error_code::KEY_DOES_NOT_EXIST,
        error_code::PRECONDITION_FAILED,
    ] {
        let refuses_once = move |node: &mut Node| match node.increment("n") {
            7 => node.reply_error(code),
            id => node.reply(json!({"id": id})),
        };
        test.availability = Some(0.9);
        assert_valid(&run_random_plan(&test, refuses_once));
        test.availability = Some(1.0);
        assert_invalid(&run_random_plan(&test, refuses_once), "unavailable");
    }
}

#[test]
fn nodes_without_a_client_are_not_valid() {
    let mut test = new_test(Name::Echo, 3);
    test.clients = 2;
    assert_snapshot!(run_random_plan(&test, echo).explain(&test), @"
    not checked: Echo Returns the Payload
    ? unknown: n2 had no client; raise --concurrency to 1n
    ");
}

pub(crate) fn generate_ids(node: &mut Node) {
    let count = node.increment("n");
    node.reply(json!({"id": [node.id, count]}));
}

#[test]
fn ids_are_unique_over_all_nodes() {
    let test = new_test(Name::UniqueIds, 3);
    assert_valid(&run_random_plan(&test, generate_ids));
    let local = |node: &mut Node| {
        let id = node.increment("n");
        node.reply(json!({"id": id}));
    };
    assert_invalid(&run_random_plan(&test, local), "duplicate id");
}

#[test]
fn ids_of_more_than_64_bits_are_not_rounded() {
    let wide_ids = |period: u64| {
        move |node: &mut Node| {
            let id = (1_u128 << 100) + u128::from(node.increment("n") % period);
            let msg_id = node.body["msg_id"].clone();
            node.print(
                &node.src.clone(),
                &format!(r#"{{"type":"generate_ok","in_reply_to":{msg_id},"id":{id}}}"#),
            );
        }
    };
    assert_valid(&run_random_plan(&new_test(Name::UniqueIds, 1), wide_ids(1000)));
    assert_invalid(&run_random_plan(&new_test(Name::UniqueIds, 1), wide_ids(100)), "duplicate id");
}

/// Forwards each new value once to its neighbours, as in Maelstrom's tutorial. The state maps values to
/// themselves.
pub(crate) fn forward_broadcast(node: &mut Node) {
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
            let is_new = std::mem::replace(&mut node.state[value.to_string()], value.clone()).is_null();
            if is_new {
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

/// Keeps a set of `[id, value]`, and sends all of it to all peers every second. Reads get `field` with
/// `read_result` of the values.
fn gossiping_replica(field: &'static str, read_result: fn(Vec<Value>) -> Value) -> impl Fn(&mut Node) + Copy {
    move |node| {
        match &*node.kind() {
            "topology" => node.reply(json!({})),
            "read" => {
                let values = node.state["set"].as_object().into_iter().flat_map(|it| it.values().cloned());
                node.reply(json!({field: read_result(values.collect())}));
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
                let id = format!("{}-{}", node.increment("n"), node.id);
                let value = ["message", "element", "delta"].iter().find_map(|name| node.body.get(name));
                node.state["set"][id] = value.unwrap().clone();
                node.reply(json!({}));
            }
        }
        // Unless the node's timer is running, set it to deliver a `tick` in 1,000 ms.
        if node.output.wake.is_none() {
            node.wake_in(1000);
        }
    }
}

fn partition_test(workload: Name) -> Test {
    let mut test = new_test(workload, 3);
    test.nemeses = vec![Nemesis::Partition];
    test.rate = 20.0;
    test
}

#[test]
fn broadcast_needs_retries_under_partitions() {
    let mut slow_links = new_test(Name::Broadcast, 5);
    slow_links.latency = Duration::from_secs(6);
    assert_valid(&run_random_plan(&slow_links, forward_broadcast));
    assert_valid(&run_random_plan(
        &partition_test(Name::Broadcast),
        gossiping_replica("messages", Value::from),
    ));
    assert_invalid(&run_random_plan(&partition_test(Name::Broadcast), forward_broadcast), "lost value");
}

#[test]
#[ignore = "slow"]
fn plain_forwarding_takes_the_messages_of_the_tutorial() {
    for (topology, expected) in [(Topology::Grid, 27.8), (Topology::Line, 12.0), (Topology::Tree4, 12.0)] {
        let mut test = new_test(Name::Broadcast, 25);
        test.topology = topology;
        test.rate = 100.0;
        test.clients = 25;
        let result = run_random_plan(&test, forward_broadcast);
        assert_valid(&result);
        let messages = result.messages_per_operation();
        assert!((messages / expected - 1.0).abs() < 0.1, "{topology:?}: {messages}");
    }
}

#[test]
fn the_stable_latency_ends_with_the_last_read_that_lacks_the_value() {
    let mut test = new_test(Name::Broadcast, 2);
    test.latency = Duration::from_millis(100);
    let mut items = vec![request_at(0, 0, json!({"type": "broadcast", "message": 7}))];
    items.extend([30, 90, 120].map(|at| request_at(at, 1, json!({"type": "read"}))));
    let result = run_plan(&test, &Plan { items, end: 200 * MS }, forward_broadcast);
    // The broadcast is acknowledged after 0.4 ms, and the last read without the value starts at 90 ms.
    assert_eq!(result.findings.figures["stable_latency_ms"]["max"], 89.6);
}

#[test]
fn a_set_keeps_its_elements_and_makes_up_none() {
    let check =
        |read_result| run_random_plan(&partition_test(Name::GSet), gossiping_replica("value", read_result));
    assert_valid(&check(Value::from));
    assert_invalid(&check(|values| values.into_iter().filter(|it| *it != 5).collect()), "lost value");
    assert_invalid(&check(|values| values.len().into()), "malformed reply");
    assert_invalid(&check(|values| values.into_iter().chain([json!(-1)]).collect()), "invented value");
    assert_invalid(&check(|values| [values.clone(), values].concat().into()), "duplicate value");
}

#[test]
fn a_node_without_a_final_read_is_not_valid() {
    let refuses_final_read =
        |node: &mut Node| match node.kind() == "read" && node.id == "n1" && node.now.as_secs() > 10 {
            true => node.reply_error(error_code::TEMPORARILY_UNAVAILABLE),
            false => forward_broadcast(node),
        };
    assert_snapshot!(unknown_reasons(&run_random_plan(&new_test(Name::Broadcast, 2), refuses_final_read)), @"n1 answered no final read, so the nodes may differ; see its log");
}

#[test]
fn final_reads_that_differ_in_an_unacknowledged_value_are_invalid() {
    let keeps_one_silently = |node: &mut Node| match node.body["message"] == 2 {
        true => node.state["2"] = 2.into(),
        false => forward_broadcast(node),
    };
    let items =
        [1, 2].map(|value| request_at(value, 0, json!({"type": "broadcast", "message": value}))).into();
    assert_invalid(
        &run_plan(&new_test(Name::Broadcast, 2), &Plan { items, end: 5 * MS }, keeps_one_silently),
        "divergence",
    );
}

#[test]
fn counters_end_with_the_sum() {
    fn deltas(values: Vec<Value>) -> impl Iterator<Item = i64> {
        values.into_iter().map(|it| it.as_i64().unwrap())
    }
    let check = |workload, read_result| {
        run_random_plan(&partition_test(workload), gossiping_replica("value", read_result))
    };
    assert_valid(&check(Name::GCounter, |values| deltas(values).sum::<i64>().into()));
    assert_valid(&check(Name::PnCounter, |values| deltas(values).sum::<i64>().into()));
    assert_invalid(&check(Name::GCounter, |values| values.len().into()), "wrong sum");
    let starts_below_zero = |values: Vec<Value>| deltas(values).reduce(|a, b| a + b).unwrap_or(-1).into();
    assert_invalid(&check(Name::GCounter, starts_below_zero), "impossible read");
    assert_invalid(
        &check(Name::PnCounter, |values| deltas(values).map(i64::abs).sum::<i64>().into()),
        "wrong sum",
    );
}

#[test]
fn a_counter_may_have_any_of_the_deltas_with_an_unknown_outcome() {
    let adds = (0..)
        .zip([1, 2, 4, 4, 4, 4, -5])
        .map(|(at, delta)| request_at(at, 0, json!({"type": "add", "delta": delta})));
    let plan = Plan { items: adds.collect(), end: 10 * MS };
    let is_possible = |value: &i64| {
        let value = *value;
        let node = move |node: &mut Node| match node.body["delta"].as_i64() {
            None => node.reply(json!({"value": value})),
            Some(1) => node.reply(json!({})),
            Some(2) => node.reply_error(error_code::TEMPORARILY_UNAVAILABLE),
            Some(_) => node.reply_error(error_code::CRASH),
        };
        run_plan(&new_test(Name::PnCounter, 1), &plan, node).findings.violations.is_empty()
    };
    // The 1 was acknowledged and the 2 refused, so the sum is 1, plus up to four times 4, and perhaps
    // minus 5.
    assert_eq!((-6..24).filter(is_possible).collect::<Vec<_>>(), [-4, 0, 1, 4, 5, 8, 9, 12, 13, 17]);
}

/// Passes each request to a service, and the answer back.
fn proxy(service: &'static str) -> impl Fn(&mut Node) {
    move |node| {
        let mut body = node.body.clone();
        if node.src == service {
            // The state maps the id of each forwarded request to `[client, its msg_id]`.
            let origin = node.state[body["in_reply_to"].to_string()].take();
            body["in_reply_to"] = origin[1].clone();
            node.send(origin[0].as_str().unwrap(), &body);
        } else {
            body["msg_id"] = node.increment("n").into();
            node.state[body["msg_id"].to_string()] = json!([node.src, node.body["msg_id"]]);
            node.send(service, &body);
        }
    }
}

#[test]
fn only_the_service_lin_kv_is_linearizable() {
    let mut test = new_test(Name::LinKv, 3);
    test.latency = Duration::from_millis(10);
    test.availability = Some(1.0);
    test.nemeses = vec![Nemesis::Partition, Nemesis::Loss];
    assert_valid(&run_random_plan(&test, proxy("lin-kv")));
    assert_invalid(&run_random_plan(&test, proxy("seq-kv")), "not linearizable");
    assert_invalid(&run_random_plan(&test, proxy("lww-kv")), "not linearizable");
}

#[test]
fn only_a_write_with_an_unknown_outcome_may_take_effect() {
    let with_code = |code: u64| {
        move |node: &mut Node| {
            if node.body["type"] == "write_ok" && node.increment("writes").is_multiple_of(2) {
                node.body = json!({"type": "error", "code": code, "in_reply_to": node.body["in_reply_to"]});
            }
            proxy("lin-kv")(node);
        }
    };
    [error_code::TIMEOUT, error_code::CRASH, error_code::USER_DEFINED]
        .into_iter()
        .for_each(|code| assert_valid(&run_random_plan(&new_test(Name::LinKv, 1), with_code(code))));
    assert_invalid(
        &run_random_plan(&new_test(Name::LinKv, 1), with_code(error_code::TEMPORARILY_UNAVAILABLE)),
        "not linearizable",
    );
}

#[test]
fn a_cas_must_not_fail_if_the_value_matches() {
    let result = run_random_plan(&new_test(Name::LinKv, 1), |node| {
        if node.kind() == "cas" && node.increment("cas").is_multiple_of(2) {
            return node.reply_error(error_code::PRECONDITION_FAILED);
        }
        proxy("lin-kv")(node);
    });
    assert_invalid(&result, "not linearizable");
}

/// Runs a transaction on the node's own state. Each operation is `[kind, key, value]`, and a read fills in
/// its value.
fn transact(node: &mut Node) -> Value {
    let mut operations = node.body["txn"].clone();
    for operation in list_mut(&mut operations) {
        let stored = &mut node.state[operation[1].to_string()];
        match operation[0].as_str().unwrap() {
            "r" => operation[2] = stored.clone(),
            "w" => *stored = operation[2].clone(),
            _ => list_mut(stored).push(operation[2].clone()),
        }
    }
    json!({"txn": operations})
}

fn database(node: &mut Node) {
    let reply = transact(node);
    node.reply(reply);
}

fn transaction_test(workload: Name, model: &str, nodes: usize) -> Test {
    new_test_with(workload, Options { models: vec![model.parse().unwrap()], ..Options::default() }, nodes)
}

#[test]
fn transactions_satisfy_the_chosen_model() {
    let no_rollback = |node: &mut Node| {
        let reply = transact(node);
        if node.increment("n").is_multiple_of(5) {
            node.reply_error(error_code::TXN_CONFLICT)
        } else {
            node.reply(reply)
        }
    };
    for workload in [Name::TxnListAppend, Name::TxnRwRegister] {
        assert_valid(&run_random_plan(&transaction_test(workload, "strict-serializable", 1), database));
        assert_invalid(
            &run_random_plan(&transaction_test(workload, "strict-serializable", 2), database),
            "not strict-serializable",
        );
        assert_invalid(
            &run_random_plan(&transaction_test(workload, "read-committed", 1), no_rollback),
            "not read-committed",
        );
        assert_invalid(
            &run_random_plan(&new_test(workload, 1), |node| node.reply(json!({"txn": []}))),
            "malformed reply",
        );
    }
    assert_valid(&run_random_plan(&transaction_test(Name::TxnRwRegister, "read-committed", 2), database));
    assert_valid(&run_random_plan(
        &transaction_test(Name::TxnRwRegister, "read-uncommitted", 1),
        no_rollback,
    ));
}

#[test]
fn a_missing_register_does_not_read_as_zero() {
    let result = run_random_plan(&new_test(Name::TxnRwRegister, 1), |node| {
        let mut reply = transact(node);
        for read in list_mut(&mut reply["txn"]).iter_mut().filter(|it| it[2].is_null()) {
            read[2] = 0.into();
        }
        node.reply(reply);
    });
    assert_invalid(&result, "not strict-serializable");
}

#[test]
fn a_second_read_must_not_show_an_aborted_write() {
    let txn = |at, operations: Value| request_at(at, 0, json!({"type": "txn", "txn": operations}));
    let items = vec![txn(0, json!([["w", 0, 1]])), txn(5, json!([["r", 0, null], ["r", 0, null]]))];
    let test = transaction_test(Name::TxnRwRegister, "read-committed", 1);
    let result = run_plan(&test, &Plan { items, end: 10 * MS }, |node| match node.increment("n") {
        1 => node.reply_error(error_code::TXN_CONFLICT),
        _ => node.reply(json!({"txn": [["r", 0, null], ["r", 0, 1]]})),
    });
    assert_invalid(&result, "not read-committed");
}

/// The weak models proscribe nothing that such a node does.
#[test]
fn a_database_that_stores_nothing_is_not_valid() {
    let test = transaction_test(Name::TxnRwRegister, "read-committed", 1);
    let result = run_random_plan(&test, |node| node.reply(json!({"txn": node.body["txn"]})));
    assert_invalid(&result, "own write unseen");
    assert!(result.findings.unknown[0].starts_with("no transaction read what another one wrote"));
}

#[test]
fn each_property_has_a_verdict_of_its_own() {
    let test = new_test(Name::Echo, 1);
    let verdicts = |result: synod_lab_maelstrom::CheckedRun| {
        let all = serde_json::to_value(result.verdicts(&test)).expect("verdicts are JSON");
        let line = |it: &Value| format!("{} {}", it["property"], it["verdict"]).replace('"', "");
        all.as_array().into_iter().flatten().map(line).collect::<Vec<_>>().join(", ")
    };
    assert_eq!(
        verdicts(run_random_plan(&test, |node| node.reply(json!({"echo": "hello"})))),
        "Well-Formed Replies holds, Echo Returns the Payload violated, Every Request Is Answered holds"
    );
    // The workload's checker does not run after a malformed reply.
    assert_eq!(
        verdicts(run_random_plan(&test, |node| node.reply(json!({})))),
        "Well-Formed Replies violated, Echo Returns the Payload not-checked, Every Request Is Answered holds"
    );
    assert_eq!(
        verdicts(run_random_plan(&test, |_| {})),
        "Well-Formed Replies not-checked, Echo Returns the Payload not-checked, Every Request Is Answered violated"
    );
}
