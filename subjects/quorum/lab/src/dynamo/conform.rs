//! Turns the steps of a server into actions of its spec, as `tla/quorum/DynamoTrace.tla` reads them. Each
//! action includes all that it wrote, sent and answered. A message that answers nothing is an action of its
//! own, `Send`.
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use synod_protocol::{Answer, Effect, Input, Message as _, NodeId};
use synod_quorum::{
    Key,
    dynamo::{Body, Config, DynamoEvent, DynamoMessage, Record, Request, Response, Versions, View, Writer},
};
use synod_vector_clock::{Dot, VersionVector};

use super::{Dynamo, DynamoNode};
use crate::{
    abd::conform::{id, maybe, parts, set},
    conform::{Conforms, NodeStep, are_all_nodes, names},
};

impl Conforms for Dynamo {
    const SPEC: &'static str = "quorum/Dynamo";

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        (!are_all_nodes(&config.members, nodes)).then_some("its members are not the nodes in their order")
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        constants(config, nodes, 0..100)
    }

    /// The constants cover the first 100 keys, and any other key that the run uses.
    fn constants_of_run(config: &Config, nodes: u32, actions: &[(u64, Json)]) -> Vec<(&'static str, Json)> {
        let called = actions.iter().filter_map(|(_, action)| action["call"]["key"].as_u64());
        constants(config, nodes, (0..100).chain(called).collect::<BTreeSet<_>>())
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, DynamoNode>) -> Vec<(usize, Json)> {
        let mut actions = Vec::new();
        for (start, opened, effects) in parts(step) {
            let event = opened.map(|(_, event)| event);
            let (mut action, sends) = outputs(step.node, event, effects);
            match opened {
                Some((name, event)) => {
                    action["action"] = json!(name);
                    arguments(&mut action, step, event, effects);
                    actions.push((start, action));
                }
                // The spec has no such action, so a record or an answer that no event announces is rejected.
                None if action != outputs(step.node, None, &[]).0 => {
                    action["action"] = json!("Unannounced");
                    actions.push((start, action));
                }
                None => {}
            }
            actions.extend(
                sends.into_iter().map(|(at, out)| (start + at, json!({ "action": "Send", "out": out }))),
            );
        }
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "keys": view.keys, "hints": view.hints, "calls": view.calls, "era": view.era })
    }
}

/// The spec has no ring, so the homes of these keys are constants.
fn constants(config: &Config, nodes: u32, keys: impl IntoIterator<Item = Key>) -> Vec<(&'static str, Json)> {
    let mut ranges = BTreeMap::<Vec<String>, Vec<Key>>::new();
    if let Ok(ring) = config.ring() {
        for key in keys {
            let homes = ring.preference(key).take(config.replicas).map(NodeId::to_string);
            ranges.entry(homes.collect()).or_default().push(key);
        }
    }
    let ranges = ranges.into_iter().map(|(homes, keys)| {
        json!({ "first": homes.first(), "homes": set(homes.iter().map(|home| json!(home))), "keys": set(keys.into_iter().map(Json::from)) })
    });
    vec![
        ("Server", json!(names(nodes))),
        ("Ranges", ranges.collect()),
        ("R", json!(config.read_quorum)),
        ("W", json!(config.write_quorum)),
        ("Sloppy", json!(config.sloppy)),
    ]
}

/// Adds the action's input: the client's `call`, the handled message `m`, or the `id` of an open call.
fn arguments(
    action: &mut Json,
    step: &NodeStep<'_, DynamoNode>,
    event: &DynamoEvent,
    effects: &[Effect<DynamoNode>],
) {
    match (event, step.input) {
        (DynamoEvent::Repairs { call, home, .. }, _) => {
            (action["id"], action["home"]) = (id(*call), json!(home.to_string()))
        }
        (
            DynamoEvent::Answered { call, .. }
            | DynamoEvent::Acknowledged { call, .. }
            | DynamoEvent::Closed { call, .. },
            _,
        ) => action["id"] = id(*call),
        (DynamoEvent::EndedCensus { .. }, _) => {}
        (_, Some(Input::Message(from, message))) => action["m"] = message_of(*from, step.node, message),
        (_, Some(Input::Request(caller, Request::Get { key }))) => {
            action["call"] = json!({ "id": id((*caller).into()), "key": key });
        }
        (_, Some(Input::Request(caller, Request::Put { key, value, context }))) => {
            let seen = context.as_ref().map_or(set([]), |context| seen_of(&context.seen));
            action["call"] =
                json!({ "id": id((*caller).into()), "key": key, "val": maybe(*value), "seen": seen });
        }
        // A stand-in writes when its timer fires, and then only the record shows the value.
        (DynamoEvent::Wrote { call, key, dot, seen, .. }, _) => {
            let value = effects.iter().find_map(|effect| match effect {
                Effect::Persist(Record::Kept { entry, .. }) => {
                    entry.versions.dotted().find(|(it, _)| it == dot)?.1.value
                }
                _ => None,
            });
            action["call"] =
                json!({ "id": id(*call), "key": key, "val": maybe(value), "seen": seen_of(seen) });
        }
        _ => {}
    }
}

/// Sorts the effects of an action into its own outputs, and the messages that are actions themselves, with
/// their indices.
fn outputs(
    node: NodeId,
    event: Option<&DynamoEvent>,
    effects: &[Effect<DynamoNode>],
) -> (Json, Vec<(usize, Json)>) {
    let [mut sent, mut replies, mut kept, mut written, mut dropped, mut entered] = [const { Vec::new() }; 6];
    let mut sends = Vec::new();
    for (at, effect) in effects.iter().enumerate() {
        match effect {
            Effect::Send(to, message) => {
                let is_own = match message.body {
                    Body::Versions { .. }
                    | Body::Stored { .. }
                    | Body::Taken { .. }
                    | Body::Dead(_)
                    | Body::Forget { .. } => true,
                    Body::Repair { .. } => matches!(event, Some(DynamoEvent::Repairs { .. })),
                    _ => false,
                };
                let message = message_of(node, *to, message);
                if is_own { sent.push(message) } else { sends.push((at, message)) }
            }
            Effect::Reply(caller, answer) => {
                let mut reply = match answer {
                    Answer::Done(Response::Found { siblings, context }) => {
                        let siblings = siblings
                            .iter()
                            .map(|it| json!({ "by": id(it.by), "val": maybe(Some(it.value)) }));
                        json!({ "key": context.key, "siblings": set(siblings), "seen": seen_of(&context.seen) })
                    }
                    Answer::Done(Response::Written) => json!({}),
                    // The spec's clients make no mistakes, and a refusal changes nothing.
                    Answer::Done(Response::Refused(_)) => continue,
                    Answer::Elsewhere(home) => {
                        json!({ "ask": home.map_or(String::new(), |home| home.to_string()) })
                    }
                };
                reply["id"] = id((*caller).into());
                replies.push(reply);
            }
            Effect::Persist(Record::Kept { key, entry, by }) => {
                let homes = set(entry.hint_for.iter().map(|home| json!(home.to_string())));
                kept.push(json!({ "key": key, "versions": versions_of(&entry.versions), "epoch": entry.epoch, "hintFor": homes }));
                written.extend(by.map(id));
            }
            Effect::Persist(Record::Dropped { key }) => dropped.push(json!(key)),
            Effect::Persist(Record::Entered { era }) => entered.push(json!(era)),
            _ => {}
        }
    }
    let lists = [
        ("sent", sent),
        ("replies", replies),
        ("kept", kept),
        ("written", written),
        ("dropped", dropped),
        ("entered", entered),
    ];
    (Json::Object(lists.into_iter().map(|(name, list)| (name.to_owned(), set(list))).collect()), sends)
}

fn message_of(from: NodeId, to: NodeId, message: &DynamoMessage<i64>) -> Json {
    let mut m =
        json!({ "type": message.kind(), "from": from.to_string(), "to": to.to_string(), "era": message.era });
    let body = &message.body;
    if let Body::Get { call, key, home }
    | Body::Versions { call, key, home, .. }
    | Body::Put { call, key, home, .. }
    | Body::Stored { call, key, home } = body
    {
        m["id"] = id(*call);
        m["key"] = json!(key);
        m["home"] = json!(home.to_string());
    }
    match body {
        Body::Versions { key, versions, .. }
        | Body::Put { key, versions, .. }
        | Body::Repair { key, versions }
        | Body::Handoff { key, versions } => (m["key"], m["versions"]) = (json!(key), versions_of(versions)),
        Body::Taken { key, seen } | Body::Forget { key, seen } => {
            (m["key"], m["seen"]) = (json!(key), seen_of(seen))
        }
        Body::Census(keys) | Body::Dead(keys) => m["keys"] = set(keys.iter().map(|key| json!(key))),
        // The spec has no hash trees. Of these messages it sees only the era.
        Body::Hashes(_) | Body::Differ { .. } | Body::Outdated => m["type"] = json!("Era"),
        Body::Get { .. } | Body::Stored { .. } => {}
    }
    m
}

fn versions_of(versions: &Versions<i64>) -> Json {
    let live = versions
        .dotted()
        .map(|(dot, it)| json!({ "dot": dot_of(dot), "by": id(it.by), "val": maybe(it.value) }));
    json!({ "live": set(live), "seen": seen_of(&versions.context()) })
}

fn seen_of(seen: &VersionVector) -> Json {
    set(seen.iter().map(|(process, counter)| dot_of(Dot { process, counter })))
}

fn dot_of(dot: Dot) -> Json {
    let Writer { server, disk, epoch } = dot.process.into();
    json!({ "writer": [server.to_string(), disk, epoch], "n": dot.counter })
}
