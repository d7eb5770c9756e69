//! Turns the steps of a node into actions of its spec, as `tla/dht/ChordTrace.tla` reads them.
//!
//! The spec has keys but no key ranges. So a parcel is reported as those keys of the run that lie in its
//! range.
//!
//! The spec knows each node by its rank on the circle (`Place`). A step that changes nothing becomes the
//! action `Look`.
use std::collections::BTreeSet;

use serde_json::{Map, Value as Json, json};
use synod_dht::{ChordEvent, ChordMessage, Config, Disk, Record, Response, Span, Value, View, point_of};
use synod_protocol::{Answer, Effect, Event, Input, NodeId};

use super::{Chord, ChordNode};
use crate::conform::{Conforms, NodeStep, names};

impl Conforms for Chord {
    const SPEC: &'static str = "dht/Chord";

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(_: &Config, _: u32) -> Option<&'static str> {
        None
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        Self::constants_of_run(config, nodes, &[])
    }

    fn constants_of_run(config: &Config, nodes: u32, actions: &[(u64, Json)]) -> Vec<(&'static str, Json)> {
        let rank = |id: &u64| json!(config.ids.iter().filter(|other| *other < id).count());
        let first_holder = |key: u64| {
            let holder =
                config.base_members().min_by_key(|base| config.id(*base).wrapping_sub(point_of(key)));
            json!({ "key": key.to_string(), "server": name(holder) })
        };
        vec![
            ("Server", json!(names(nodes))),
            ("Place", Map::from_iter(names(nodes).into_iter().zip(config.ids.iter().map(rank))).into()),
            ("Base", json!(names(config.base))),
            ("R", json!(config.successors)),
            ("FirstHolders", keys(actions).into_iter().map(first_holder).collect()),
        ]
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, ChordNode>) -> Vec<(usize, Json)> {
        let mut actions = Vec::new();
        for (at, effect) in step.effects.iter().enumerate() {
            let event = match effect {
                Effect::Event(event) if event.action().is_some() => event,
                _ => continue,
            };
            let mut action = match (event, step.effects.get(at + 1), step.input) {
                (ChordEvent::ToldState, Some(Effect::Send(_, message)), _) => state(step.node, message),
                (
                    ChordEvent::Read { key },
                    Some(Effect::Reply(_, Answer::Done(Response::Value(value)))),
                    _,
                ) => {
                    json!({ "key": key.to_string(), "val": text(*value) })
                }
                (_, Some(Effect::Persist(Record::Put { key, value, .. })), _) => {
                    json!({ "key": key.to_string(), "val": text(Some(*value)) })
                }
                (ChordEvent::Gave { to, span, .. }, ..) => json!({ "to": to.to_string(), "span": span }),
                (_, Some(Effect::Persist(Record::Took { from, parcel })), _) => {
                    json!({ "from": from.to_string(), "number": parcel.number })
                }
                (ChordEvent::Rectified { predecessor } | ChordEvent::Replaced { predecessor, .. }, ..) => {
                    json!({ "from": predecessor.to_string() })
                }
                (_, _, Some(Input::Message(from, message))) => state(*from, message),
                _ => json!({}),
            };
            action["action"] = json!(event.action());
            actions.push((at, action));
        }
        actions
    }

    /// Replaces each `span` by the keys in it, which are known only once the run has ended.
    fn postprocess(mut actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        let keys = keys(&actions);
        for (_, action) in &mut actions {
            let Some(span) = action.as_object_mut().and_then(|fields| fields.remove("span")) else {
                continue;
            };
            let (Some(first), Some(last)) = (span["first"].as_u64(), span["last"].as_u64()) else { continue };
            let moved = keys.iter().filter(|key| Span { first, last }.contains(point_of(**key)));
            action["keys"] = json!({ "$set": moved.map(ToString::to_string).collect::<Vec<_>>() });
        }
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "pred": name(view.predecessor), "succ": list(&view.successors), "left": view.has_left, "keys": view.keys })
    }

    fn on_disk(disk: &Disk) -> Json {
        json!({ "left": disk.has_left, "keys": disk.values.len() })
    }
}

fn keys(actions: &[(u64, Json)]) -> BTreeSet<u64> {
    actions.iter().filter_map(|(_, action)| action["key"].as_str()?.parse().ok()).collect()
}

fn state(from: NodeId, message: &ChordMessage) -> Json {
    let ChordMessage::State { predecessor, successors } = message else { return json!({}) };
    json!({ "m": { "from": from.to_string(), "pred": predecessor.to_string(), "succ": list(successors) } })
}

fn list(nodes: &[NodeId]) -> Vec<String> {
    nodes.iter().map(ToString::to_string).collect()
}

fn name(node: Option<NodeId>) -> String {
    node.map_or("none".to_owned(), |node| node.to_string())
}

/// Values are strings in the spec, because TLC's integers have only 32 bits.
fn text(value: Option<Value>) -> String {
    value.map_or("none".to_owned(), |value| value.to_string())
}
