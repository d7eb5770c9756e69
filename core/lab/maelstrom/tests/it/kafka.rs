//! Tests the checker of Maelstrom's `kafka` workload: a correct log is valid, and each kind of anomaly is
//! found.
//!
//! Offsets are 5, 15, 25, …, and a log gets the messages 1 to 16.
use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_lab_maelstrom::{CheckedRun, Timing, workloads::Name};

use crate::{
    error_code,
    node::{
        Node, assert_invalid, assert_valid, assert_warning, list_mut, new_test, run_random_plan,
        unknown_reasons,
    },
};

/// Keeps logs whose offsets have gaps. A poll returns at most three messages of a log.
fn correct_reply(node: &mut Node) -> Value {
    let body = node.body.clone();
    let mut found = json!({});
    let offsets = body["offsets"].as_object().into_iter().flatten();
    match &*node.kind() {
        "send" => {
            let log = list_mut(&mut node.state["logs"][body["key"].as_str().unwrap()]);
            let offset = 10 * log.len() + 5;
            log.push(json!([offset, body["msg"]]));
            json!({"offset": offset})
        }
        "poll" => {
            for (key, from) in offsets {
                let later = list_mut(&mut node.state["logs"][key])
                    .iter()
                    .filter(|it| it[0].as_u64() >= from.as_u64());
                found[key] = later.take(3).cloned().collect();
            }
            json!({"msgs": found})
        }
        "commit_offsets" => {
            offsets.for_each(|(key, offset)| node.state["committed"][key] = offset.clone());
            found
        }
        _ => json!({"offsets": node.state.get("committed").unwrap_or(&found)}),
    }
}

/// Runs a correct node whose replies to requests of this type pass through `bug`.
fn run_with_bug(kind: &'static str, bug: fn(&mut Node, &mut Value)) -> CheckedRun {
    run_random_plan(&new_test(Name::Kafka, 1), move |node| {
        let mut reply = correct_reply(node);
        if node.kind() == kind {
            bug(node, &mut reply);
        }
        node.reply(reply);
    })
}

fn polled_logs(reply: &mut Value) -> impl Iterator<Item = &mut Vec<Value>> {
    reply["msgs"].as_object_mut().unwrap().values_mut().map(list_mut)
}

fn log_of_send(node: &mut Node) -> &mut Vec<Value> {
    list_mut(&mut node.state["logs"][node.body["key"].as_str().unwrap()])
}

#[test]
fn a_right_log_is_valid() {
    let result = run_with_bug("poll", |_, _| {});
    assert_valid(&result);
    for kind in ["send", "poll", "commit_offsets", "list_committed_offsets"] {
        assert!(result.run.calls.iter().filter(|call| call.is_ok(kind)).count() > 10, "{kind}");
    }
}

#[test]
fn polls_may_be_stale_or_refused_for_a_while() {
    assert_valid(&run_with_bug("poll", |node, reply| match node.increment("polls") % 4 {
        0 => {}
        1 => *reply = json!({"type": "error", "code": error_code::TEMPORARILY_UNAVAILABLE}),
        _ => reply["msgs"] = json!({}),
    }));
    // Maelstrom's schema would refuse an offset that is written as a float.
    assert_warning(
        &run_with_bug("send", |_, reply| reply["offset"] = reply["offset"].as_f64().into()),
        "refused reply",
    );
}

#[test]
fn nodes_that_do_not_share_their_logs_put_two_messages_at_one_offset() {
    let result = run_random_plan(&new_test(Name::Kafka, 2), |node| {
        let reply = correct_reply(node);
        node.reply(reply);
    });
    assert_invalid(&result, "two messages at one offset");
}

#[test]
fn errors_of_sends_are_found() {
    let twice = run_with_bug("send", |node, _| drop(correct_reply(node)));
    assert_invalid(&twice, "duplicate message");
    let refused = run_with_bug("send", |node, reply| {
        if node.increment("sends") == 3 {
            *reply = json!({"type": "error", "code": error_code::TEMPORARILY_UNAVAILABLE});
        }
    });
    assert_invalid(&refused, "aborted read");
    let backwards =
        run_with_bug("send", |_, reply| reply["offset"] = (1000 - reply["offset"].as_i64().unwrap()).into());
    assert_invalid(&backwards, "send goes back");
    assert_invalid(&run_with_bug("send", |_, reply| reply["offset"] = "1".into()), "malformed reply");
}

#[test]
fn errors_of_polls_are_found() {
    assert_invalid(
        &run_with_bug("poll", |_, reply| polled_logs(reply).for_each(|it| it.retain(|pair| pair[0] != 15))),
        "lost write",
    );
    assert_invalid(
        &run_with_bug("poll", |_, reply| polled_logs(reply).for_each(|pairs| pairs.reverse())),
        "poll goes back",
    );
    assert_invalid(
        &run_with_bug("poll", |_, reply| polled_logs(reply).flatten().for_each(|pair| pair[1] = 99.into())),
        "invented message",
    );
    assert_invalid(&run_with_bug("poll", |_, reply| reply["msgs"] = json!({"0": [1, 2]})), "malformed reply");
    let skips = run_with_bug("poll", |node, reply| {
        if node.now.as_secs() < 10 {
            polled_logs(reply).for_each(|pairs| pairs.retain(|pair| pair[0] != 15));
        }
    });
    assert_invalid(&skips, "skipped message");
}

#[test]
fn a_log_that_loses_its_end_is_invalid() {
    let result = run_with_bug("send", |node, _| {
        if node.body["msg"] == 16 {
            log_of_send(node).pop();
        }
    });
    assert_invalid(&result, "unseen message");
}

#[test]
fn logs_that_cannot_be_read_at_the_end_are_not_valid() {
    let result = run_with_bug("poll", |node, reply| {
        if node.now.as_secs() >= 3 {
            *reply = json!({"type": "error", "code": error_code::TEMPORARILY_UNAVAILABLE});
        }
    });
    assert_snapshot!(unknown_reasons(&result), @"the final polls failed before the end of log 0; see the nodes' logs");
}

/// The final polls begin at second 14.
#[test]
fn the_final_polls_go_on_for_ten_seconds() {
    let mut test = new_test(Name::Kafka, 1);
    // The seed draws the start times, the clock offsets and the gaps between messages.
    test.timing = Timing::Seeded;
    let hides_until = |second: u64| {
        run_random_plan(&test, move |node| {
            let reply = correct_reply(node);
            let hides = node.kind() == "poll" && (1..second).contains(&node.now.as_secs());
            node.reply(if hides { json!({"msgs": {}}) } else { reply });
        })
    };
    assert_valid(&hides_until(24));
    assert_invalid(&hides_until(25), "unseen message");
}

#[test]
fn the_final_polls_end_even_if_the_log_does_not() {
    let mut test = new_test(Name::Kafka, 1);
    test.rate = 2.0;
    test.clients = 1;
    let result = run_random_plan(&test, |node| {
        let mut reply = correct_reply(node);
        if let Some((key, from)) = node.body["offsets"].as_object().and_then(|it| it.iter().next()) {
            reply["msgs"] = json!({key: [[from, -1]]});
        }
        node.reply(reply);
    });
    assert_invalid(&result, "invented message");
}

#[test]
fn committed_offsets_may_be_stale_but_not_invented_or_lost() {
    let list = "list_committed_offsets";
    assert_valid(&run_with_bug(list, |node, reply| {
        if node.now.as_secs() < 10 || node.increment("lists") < 5 {
            reply["offsets"] = json!({});
        }
    }));
    let invents = run_with_bug(list, |_, reply| reply["offsets"]["0"] = 9999.into());
    assert_invalid(&invents, "offset never committed");
    assert_invalid(&run_with_bug(list, |_, reply| reply["offsets"] = json!({})), "lost commit");
    let refuses = run_with_bug("commit_offsets", |_, reply| {
        *reply = json!({"type": "error", "code": error_code::TEMPORARILY_UNAVAILABLE});
    });
    assert_invalid(&refuses, "offset never committed");
}
