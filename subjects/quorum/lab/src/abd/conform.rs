//! Turns the steps of a server into actions of its spec, as `tla/quorum/AbdTrace.tla` reads them. Each action
//! includes all that it wrote, sent and answered.
//!
//! Outputs that no event announces become a retransmission (`AskAgain`) or a `Redirect`. The spec numbers the
//! servers from 0.
use serde_json::{Value as Json, json};
use synod_protocol::{Answer, Effect, Input, Node, NodeId};
use synod_quorum::{
    CallId, Key,
    abd::{AbdEvent, AbdMessage, Config, Record, Request, Tag, Tagged, View},
};

use super::{Abd, AbdNode};
use crate::conform::{Conforms, NodeStep, are_all_nodes, names};

impl Conforms for Abd {
    const SPEC: &'static str = "quorum/Abd";

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        (!are_all_nodes(&config.members, nodes)).then_some("its members are not the nodes in their order")
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        let seats =
            names(nodes).into_iter().zip(0..).map(|(server, seat)| json!({ "server": server, "seat": seat }));
        vec![
            ("Server", json!(names(nodes))),
            ("Seats", seats.collect()),
            ("ReadQuorum", json!(config.read_quorum)),
            ("WriteQuorum", json!(config.write_quorum)),
        ]
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, AbdNode>) -> Vec<(usize, Json)> {
        let mut actions = Vec::new();
        for (at, opened, effects) in parts(step) {
            let mut action = outputs(step.node, effects);
            let has_outputs =
                effects.iter().any(|effect| effect.is_output() || matches!(effect, Effect::Persist(_)));
            action["action"] = json!(match (opened, step.input) {
                (Some((name, _)), _) => name,
                (None, _) if !has_outputs => continue,
                (None, Some(Input::Timer(_))) => "AskAgain",
                (None, _) => "Redirect",
            });
            match (opened.map(|(_, event)| event), step.input) {
                (
                    Some(
                        AbdEvent::ChoseTag { call, .. }
                        | AbdEvent::WritesBack { call, .. }
                        | AbdEvent::StoredOwn { call, .. }
                        | AbdEvent::Answered { call, .. },
                    ),
                    _,
                ) => action["id"] = id(*call),
                (_, Some(Input::Message(from, message))) => {
                    action["m"] = message_of(*from, step.node, message)
                }
                (_, Some(Input::Request(caller, request))) => {
                    let (key, value) = match *request {
                        Request::Read { key } => (key, None),
                        Request::Write { key, value } => (key, Some(value)),
                    };
                    action["call"] = json!({ "id": id((*caller).into()), "key": key, "val": maybe(value) });
                }
                _ => {}
            }
            actions.push((at, action));
        }
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "registers": view.registers, "running": view.running })
    }
}

/// The index of an action's first effect, its name with the event that opens it, and its effects.
pub(crate) type Part<'a, N> = (usize, Option<(&'static str, &'a <N as Node>::Event)>, &'a [Effect<N>]);

/// Splits the effects of a step at the events that start actions. The first part has the effects before any
/// such event.
pub(crate) fn parts<'a, N: Node>(step: &NodeStep<'a, N>) -> Vec<Part<'a, N>> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut opened = None;
    for (at, name, event) in step.events() {
        parts.push((start, opened, &step.effects[start..at]));
        start = at;
        opened = Some((name, event));
    }
    parts.push((start, opened, &step.effects[start..]));
    parts
}

pub(crate) fn set(items: impl IntoIterator<Item = Json>) -> Json {
    json!({ "$set": Vec::from_iter(items) })
}

pub(crate) fn id(call: CallId) -> Json {
    json!({ "client": call.client.0, "number": call.number })
}

/// Encodes an optional value as a set with at most one element, as the specs do.
pub(crate) fn maybe(value: Option<i64>) -> Json {
    set(value.map(Json::from))
}

fn outputs(node: NodeId, effects: &[Effect<AbdNode>]) -> Json {
    let [mut sent, mut replies, mut stored, mut chosen] = [const { Vec::new() }; 4];
    for effect in effects {
        match effect {
            Effect::Send(to, message) => sent.push(message_of(node, *to, message)),
            Effect::Reply(caller, Answer::Done(value)) => {
                replies.push(json!({ "id": id((*caller).into()), "val": maybe(*value) }));
            }
            Effect::Reply(caller, Answer::Elsewhere(server)) => {
                let server = server.map_or(String::new(), |server| server.to_string());
                replies.push(json!({ "id": id((*caller).into()), "ask": server }));
            }
            Effect::Persist(Record::Stored { key, copy }) => stored.push(copy_of(*key, copy)),
            Effect::Persist(Record::Chosen(it)) => {
                chosen.push(json!({ "id": id(it.call), "copy": copy_of(it.key, &it.copy) }))
            }
            _ => {}
        }
    }
    json!({ "sent": set(sent), "replies": set(replies), "stored": set(stored), "chosen": set(chosen) })
}

fn message_of(from: NodeId, to: NodeId, message: &AbdMessage<i64>) -> Json {
    let (mut m, call) = match message {
        AbdMessage::Query { call, key } => (json!({ "type": "Query", "key": key }), call),
        AbdMessage::Value { call, key, copy } => {
            (json!({ "type": "Value", "copy": copy_of(*key, copy) }), call)
        }
        AbdMessage::Store { call, key, copy } => {
            (json!({ "type": "Store", "copy": copy_of(*key, copy) }), call)
        }
        AbdMessage::Stored { call, key, tag } => {
            (json!({ "type": "Stored", "key": key, "tag": tag_of(*tag) }), call)
        }
    };
    m["from"] = json!(from.to_string());
    m["to"] = json!(to.to_string());
    m["id"] = id(*call);
    m
}

fn copy_of(key: Key, copy: &Tagged<i64>) -> Json {
    json!({ "key": key, "tag": tag_of(copy.tag), "val": maybe(copy.value) })
}

fn tag_of(tag: Tag) -> Json {
    json!({ "number": tag.number, "client": tag.client.0 })
}
