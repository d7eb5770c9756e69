//! Turns a replica's steps into actions for trace validation against `tla/crdt/DeltaSetTrace.tla`.
//!
//! The replicated document is a `Board`. The spec models only its pairs of topic and tag, as an add-wins set.
//! Actions carry whole deltas, with the dot (replica and counter) of each addition, so the spec can match
//! them in only one way.
use serde_json::{Map, Value as Json, json};
use synod_crdt::{
    Document, Dot, VersionVector,
    board::{Board, Change},
    replica::{
        Config, CrdtEvent, CrdtMessage, Known, Persistent, Record, Replication, Request, Response, View,
    },
};
use synod_protocol::{Answer, Effect, Input, NodeId};

use super::{Crdt, CrdtNode};
use crate::conform::{
    Conforms, Context, Judge, NodeStep, are_all_nodes,
    audit::{check_response, format_call, short_json},
    names,
};

impl Conforms for Crdt {
    const SPEC: &'static str = "crdt/DeltaSet";

    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        match config.replication {
            Replication::Op => Some("its replicas send operations (node.replication=op)"),
            Replication::State | Replication::Delta => {
                (!are_all_nodes(&config.members, nodes)).then_some("not all of its nodes are members")
            }
        }
    }

    fn constants(_: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![("Replica", json!(names(nodes)))]
    }

    fn actions(step: &NodeStep<'_, CrdtNode>) -> Vec<(usize, Json)> {
        let mut actions = Vec::new();
        if let Some(Input::Message(from, message)) = step.input
            && let Some(m) = message_to_spec(*from, step.node, message)
        {
            let action = match message {
                CrdtMessage::Joined { .. } => "HandleJoined",
                _ => "HandleInterval",
            };
            let mut action = json!({ "action": action, "m": m });
            for effect in step.effects {
                if let Effect::Persist(Record::Joined(delta)) = effect {
                    action["delta"] = to_spec(delta);
                }
            }
            actions.push((0, action));
        }

        for (at, effect) in step.effects.iter().enumerate() {
            let action = match effect {
                // The record of an update comes right after its event.
                Effect::Event(CrdtEvent::Changed { .. }) => {
                    let Some(Input::Request(_, Request::Change(change))) = step.input else { continue };
                    let Some(Effect::Persist(Record::Joined(delta))) = step.effects.get(at + 1) else {
                        continue;
                    };
                    change_action(change, delta)
                }
                Effect::Send(to, CrdtMessage::Interval { up_to, part }) if **part == Known::default() => {
                    json!({ "action": "Probe", "to": to.to_string(), "upTo": up_to })
                }
                Effect::Send(to, CrdtMessage::Interval { part, .. }) => {
                    json!({ "action": "SendInterval", "to": to.to_string(), "part": to_spec(part) })
                }
                Effect::Reply(_, Answer::Done(Response::Reading(seen))) => {
                    let tags = seen
                        .topics
                        .iter()
                        .flat_map(|(topic, tags)| tags.iter().map(|tag| element(*topic, *tag)));
                    json!({ "action": "Read", "seen": set(tags) })
                }
                _ => continue,
            };
            actions.push((at, action));
        }
        actions
    }

    fn post_state(view: &View) -> Json {
        json!({ "updates": counters(&view.updates) })
    }

    fn on_disk(disk: &Persistent<Board>) -> Json {
        json!({ "updates": counters(&disk.known.updates) })
    }

    fn judge() -> Option<Box<dyn Judge<CrdtNode>>> {
        Some(Box::new(WholeBoard))
    }
}

/// Checks records and replies against the whole board. The spec covers only the tags.
struct WholeBoard;

impl Judge<CrdtNode> for WholeBoard {
    fn effect(&mut self, at: &Context<'_, CrdtNode>, effect: &Effect<CrdtNode>) -> Result<(), String> {
        match (effect, at.input) {
            (
                Effect::Persist(Record::Joined(joined)),
                Some(Input::Message(from, CrdtMessage::Interval { part, .. })),
            ) if !has_effect_of(joined, part, &at.disk.known.document) => {
                Err(format!("joins {}, which is not what {from} sent", short_json(joined)))
            }
            (Effect::Reply(caller, Answer::Done(Response::Reading(reported))), _) => {
                check_response(*caller, reported, &at.disk.known.document.read())
            }
            (Effect::Reply(caller, Answer::Done(Response::Changed)), _)
                if !matches!(at.action, Some(CrdtEvent::Changed { .. }))
                    && at.disk.calls.get(&caller.client).is_none_or(|call| call.number != caller.number) =>
            {
                Err(format!("answers {} without changing anything", format_call(*caller)))
            }
            _ => Ok(()),
        }
    }
}

/// A replica records only what is new in a part. This checks the record by its effect, because the code that
/// computes it is under test.
fn has_effect_of(record: &Known<Board>, part: &Known<Board>, board: &Board) -> bool {
    record.updates == part.updates && board.joins_alike(&record.document, &part.document)
}

/// Converts a message to its form in the spec's `msgs`. The spec has no messages with operations.
fn message_to_spec(from: NodeId, to: NodeId, message: &CrdtMessage<Board>) -> Option<Json> {
    let from = from.to_string();
    let to = to.to_string();
    match message {
        CrdtMessage::Interval { up_to, part } => {
            Some(json!({ "type": "Interval", "from": from, "to": to, "upTo": up_to, "part": to_spec(part) }))
        }
        CrdtMessage::Joined { up_to } => {
            Some(json!({ "type": "Joined", "from": from, "to": to, "upTo": up_to }))
        }
        CrdtMessage::Updates(_) | CrdtMessage::Has(_) => None,
    }
}

/// Returns a change's effect on the tags, and the resulting delta.
fn change_action(change: &Change, delta: &Known<Board>) -> Json {
    let mut added = None;
    let mut removed = None;
    let mut topics = None;
    match change {
        Change::Tag { topic, tag } => added = Some(element(*topic, *tag)),
        Change::Untag { topic, tag } => removed = Some(element(*topic, *tag)),
        Change::RemoveTopic(topic) => topics = Some(json!(topic)),
        _ => {}
    }
    json!({
        "action": "Change",
        "added": set(added),
        "removed": set(removed),
        "topics": set(topics),
        "delta": to_spec(delta),
    })
}

fn to_spec(part: &Known<Board>) -> Json {
    let topics = part.document.topics();
    let additions = topics.read().iter().flat_map(|(topic, tags)| {
        let of = move |tag: &u8| tags.dots_of(tag).into_iter().map(|dot| (*tag, dot)).collect::<Vec<_>>();
        tags.iter().flat_map(of).map(|(tag, dot)| json!([element(*topic, tag), name(dot)]))
    });
    json!({
        "updates": counters(&part.updates),
        "state": { "adds": set(additions), "context": set(topics.context().iter().map(name)) },
    })
}

fn element(topic: u8, tag: u8) -> Json {
    json!({ "topic": topic, "tag": tag })
}

fn name(dot: Dot) -> Json {
    json!([format!("n{}", dot.process.0), dot.counter])
}

fn counters(updates: &VersionVector) -> Json {
    let counters = updates.iter().map(|(process, counter)| (format!("n{}", process.0), json!(counter)));
    Json::Object(Map::from_iter(counters))
}

fn set(elements: impl IntoIterator<Item = Json>) -> Json {
    json!({ "$set": elements.into_iter().collect::<Vec<_>>() })
}
