//! Turns the steps of a stream into actions of its spec, as `tla/snapshot/StreamTrace.tla` reads them.
//!
//! An action includes its record and all that it sends and answers, except the acknowledgements of its link.
//!
//! The spec gets each mapper's position in the source's round robin as the constant `Turn`.
use serde_json::{Map, Value as Json, json};
use synod_protocol::{Answer, Effect, Event, Input, NodeId, link::Packet};
use synod_snapshot::stream::{
    Attempt, Body, Checkpoint, Config, Counts, Item, Record, Request, Response, StreamEvent, StreamMessage,
    View,
};

use super::{Stream, StreamNode};
use crate::conform::{Conforms, NodeStep, are_all_nodes};

/// The action for effects that belong to no spec action: packets that the link sends later or again, and
/// answers that change nothing.
const TELL: &str = "Tell";

impl Conforms for Stream {
    const SPEC: &'static str = "snapshot/Stream";

    fn module_of(action: &str) -> &'static str {
        if action == TELL { "StreamTrace" } else { "Stream" }
    }

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        (!are_all_nodes(&config.members, nodes)).then_some("its members are not its nodes in their order")
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        let mappers = || config.mappers().iter().map(NodeId::to_string);
        vec![
            ("Source", json!("n1")),
            ("Mapper", mappers().collect()),
            ("Turn", Map::from_iter(mappers().zip((0..).map(|turn: u32| json!(turn)))).into()),
            ("Join", json!(NodeId(nodes.saturating_sub(1)).to_string())),
            ("Sink", json!(NodeId(nodes).to_string())),
            ("Barriers", json!(config.barriers)),
            ("Keys", json!(config.keys)),
        ]
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, StreamNode>) -> Vec<(usize, Json)> {
        let mut starts: Vec<usize> = [0].into_iter().chain(step.events().map(|(at, ..)| at)).collect();
        starts.push(step.effects.len());
        let mut actions = Vec::new();
        for (&at, &end) in starts.iter().zip(&starts[1..]).filter(|(at, end)| at < end) {
            let effects = &step.effects[at..end];
            let mut records = vec![];
            let mut packets = vec![];
            let mut replies = vec![];
            for effect in effects {
                match effect {
                    Effect::Persist(it) => records.push(record(it)),
                    Effect::Send(to, message) => packets.extend(packet(*to, message)),
                    Effect::Reply(_, answer) => replies.push(reply(answer)),
                    _ => {}
                }
            }
            let mut action = match &effects[0] {
                // The boot itself is reported as `Restart` already.
                Effect::Event(event) if event.action().is_some() && *event != StreamEvent::Booted => {
                    to_spec(event)
                }
                _ if records.is_empty() && packets.is_empty() && replies.is_empty() => continue,
                _ => json!({ "action": TELL }),
            };
            if let Some(Input::Request(_, Request::Append(entry))) = step.input {
                action["entry"] = json!({ "side": entry.side, "value": entry.value });
            }
            action["records"] = set(records);
            action["packets"] = set(packets);
            action["replies"] = set(replies);
            actions.push((at, action));
        }
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        let View { attempt, is_running, epoch, items, queued, blocked, .. } = view;
        json!({ "attempt": attempt, "running": is_running, "epoch": epoch, "items": items, "queued": queued, "blocked": blocked })
    }
}

/// Returns the action that an event opens, with its arguments.
fn to_spec(event: &StreamEvent) -> Json {
    let (from, number) = match event {
        StreamEvent::Arrived { from, offset, .. } | StreamEvent::Processed { from, offset } => {
            (Some(from), *offset)
        }
        StreamEvent::BarrierQueued { from, epoch, .. }
        | StreamEvent::Overtook { from, epoch, .. }
        | StreamEvent::Collected { from, epoch } => (Some(from), *epoch),
        StreamEvent::Restored { attempt, .. } => (None, attempt.number),
        StreamEvent::Emitted { offset, .. } => (None, *offset),
        _ => return json!({ "action": event.action() }),
    };
    json!({ "action": event.action(), "from": from.map(NodeId::to_string).unwrap_or_default(), "number": number })
}

fn record(record: &Record) -> Json {
    match record {
        Record::Appended(entry) => json!({ "side": entry.side, "value": entry.value }),
        Record::Joined(it) => attempt(it),
        Record::Copied { epoch, copy } => {
            let stored = copy.stored.iter().flat_map(|(from, items)| {
                (1..).zip(items).map(move |(position, it): (u64, _)| {
                    json!({ "from": from.to_string(), "place": position, "offset": it.offset })
                })
            });
            let state = &copy.state;
            json!({
                "epoch": epoch,
                "items": state.items,
                "left": counts(&state.left),
                "right": counts(&state.right),
                "pairs": counts(&state.pairs),
                "stored": set(stored),
            })
        }
        Record::Complete(it) => checkpoint(it),
    }
}

fn packet(to: NodeId, message: &StreamMessage) -> Option<Json> {
    let to = to.to_string();
    Some(match message {
        StreamMessage::Link(_, Packet::Ack { .. }) => return None,
        StreamMessage::Lost { attempt } => json!({ "type": "lost", "to": to, "attempt": attempt }),
        StreamMessage::Restore(it) => json!({ "type": "restore", "to": to, "attempt": attempt(it) }),
        StreamMessage::Link(it, Packet::Data { number, body }) => {
            let body = match body {
                Body::Item(Item { offset, side, key, pairs }) => {
                    json!({ "offset": offset, "side": side, "key": key, "pairs": pairs })
                }
                Body::Barrier { epoch } => json!({ "barrier": epoch }),
                Body::Copied { epoch, stored, pairs } => {
                    json!({ "copied": epoch, "stored": stored, "pairs": counts(pairs) })
                }
            };
            json!({ "type": "data", "to": to, "attempt": attempt(it), "number": number, "body": body })
        }
    })
}

fn reply(answer: &Answer<Response>) -> Json {
    match answer {
        Answer::Elsewhere(node) => json!({ "elsewhere": node.map(|it| it.to_string()).unwrap_or_default() }),
        Answer::Done(Response::Appended { offset }) => json!({ "appended": offset }),
        Answer::Done(Response::Read(it)) => checkpoint(it),
    }
}

fn attempt(attempt: &Attempt) -> Json {
    json!({ "number": attempt.number, "base": attempt.base })
}

fn checkpoint(Checkpoint { epoch, offset, stored, pairs }: &Checkpoint) -> Json {
    json!({ "epoch": epoch, "offset": offset, "stored": stored, "pairs": counts(pairs) })
}

fn counts(counts: &Counts) -> Json {
    set(counts.iter().map(|(key, count)| json!({ "key": key, "count": count })))
}

fn set(elements: impl IntoIterator<Item = Json>) -> Json {
    json!({ "$set": Vec::from_iter(elements) })
}
