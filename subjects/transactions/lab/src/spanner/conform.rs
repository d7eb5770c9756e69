//! Turns the steps of a server into actions of its spec, as `tla/spanner/SpannerTrace.tla` reads them.
//!
//! Only groups of one server are validated, so node n is group n − 1. The spec records each sent message as a
//! fact.
use serde_json::{Value as Json, json};
use synod_protocol::{Answer, Effect, NodeId};
use synod_transactions::spanner::{
    Config, Key, Part, Request, Response, SpannerEvent, SpannerMessage, Timestamp, TxnId, Value, View,
};

use super::{Event, Message, Spanner, SpannerNode};
use crate::conform::{Conforms, NodeStep};

impl Conforms for Spanner {
    const SPEC: &'static str = "spanner/Spanner";

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(config: &Config, _: u32) -> Option<&'static str> {
        (config.replicas > 1).then_some("its groups have more than one server")
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![("Groups", json!(nodes)), ("Waits", json!(config.waits()))]
    }

    /// Messages before the first event of a step are repetitions, which the action `Resend` compares with
    /// those that were sent.
    fn actions(step: &NodeStep<'_, SpannerNode>) -> Vec<(usize, Json)> {
        let mut actions = Vec::new();
        let mut end = step.effects.len();
        let opened: Vec<_> = step.events().map(|(at, name, event)| (at, name, Some(event))).collect();
        for (at, name, event) in opened.into_iter().rev().chain([(0, "Resend", None)]) {
            let effects = &step.effects[at..std::mem::replace(&mut end, at)];
            let sent: Vec<_> = effects.iter().flat_map(|effect| facts(step.node, effect)).collect();
            let mut action = match event {
                Some(Event::Spanner(event)) => arguments(event, effects),
                _ if sent.is_empty() => continue,
                _ => json!({}),
            };
            action["action"] = json!(name);
            action["group"] = json!(step.node.0 - 1);
            action["sent"] = set(sent);
            actions.push((at, action));
        }
        actions.reverse();
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "group": view.group, "floor": view.floor, "prepared": view.prepared, "ended": view.ended })
    }
}

fn arguments(event: &SpannerEvent, effects: &[Effect<SpannerNode>]) -> Json {
    match event {
        SpannerEvent::Began { call, latest } => json!({ "call": call.to_string(), "latest": latest }),
        SpannerEvent::Submitted { txn } | SpannerEvent::Aborted { txn } => json!({ "txn": name(txn) }),
        SpannerEvent::Prepared { txn, at } => json!({ "txn": name(txn), "at": at }),
        SpannerEvent::Committed { txn, at, start } => json!({ "txn": name(txn), "at": at, "start": start }),
        SpannerEvent::Released { txn, earliest, .. } => json!({ "txn": name(txn), "earliest": earliest }),
        SpannerEvent::Applied { txn, at } => json!({ "txn": name(txn), "at": at.unwrap_or(ABORTED) }),
        SpannerEvent::RaisedFloor { at } | SpannerEvent::Served { at, .. } => json!({ "at": at }),
        // The spec checks the reply itself, not the event that describes it.
        SpannerEvent::Answered { call, request, .. } => {
            let replies = effects.iter().filter_map(|effect| match effect {
                Effect::Reply(_, Answer::Done(Response::Done { at, lists })) => {
                    let lists = request.reads().iter().zip(lists);
                    let lists = lists.map(|(key, list)| json!({ "key": key, "vals": values(list) }));
                    Some(json!({ "at": at, "lists": set(lists) }))
                }
                _ => None,
            });
            let request = json!({
                "call": call.to_string(),
                "reads": set(request.reads().iter().map(|key| json!(key))),
                "appends": appends(request.appends()),
                "snapshot": matches!(request, Request::Snapshot { .. }),
            });
            json!({ "request": request, "replies": set(replies) })
        }
        _ => json!({}),
    }
}

/// No transaction commits at this timestamp.
const ABORTED: Timestamp = Timestamp(0);

/// Converts a message to facts of the spec. The spec has no messages about locks, and no receivers.
fn facts(from: NodeId, effect: &Effect<SpannerNode>) -> Vec<Json> {
    let Effect::Send(to, Message::Spanner(message)) = effect else { return Vec::new() };
    let txn = name(&message.txn());
    match message {
        SpannerMessage::Commit { part, .. } => {
            let Part { coordinator, participants, reads, .. } = part;
            vec![json!({
                "type": "Commit", "txn": txn, "group": to.0 - 1, "coordinator": coordinator,
                "participants": set(participants.iter().map(|group| json!(group))),
                "reads": set(reads.iter().map(|(key, at)| json!({ "key": key, "at": at }))),
                "appends": appends(&part.appends),
            })]
        }
        SpannerMessage::Prepared { at, .. } => {
            vec![json!({ "type": "Prepared", "txn": txn, "group": from.0 - 1, "at": at })]
        }
        SpannerMessage::Outcome { at, .. } => {
            vec![json!({ "type": "Outcome", "txn": txn, "at": at.unwrap_or(ABORTED) })]
        }
        SpannerMessage::ValuesAt { at, lists, .. } => {
            let fact = |key, list| json!({ "type": "ValuesAt", "key": key, "at": at, "vals": values(list) });
            lists.iter().map(|(key, list)| fact(key, &list.values)).collect()
        }
        _ => Vec::new(),
    }
}

fn name(TxnId { call, driver, life, serial }: &TxnId) -> Json {
    json!({ "call": call.to_string(), "attempt": format!("{driver}.{life}.{serial}") })
}

fn appends(appends: &[(Key, Value)]) -> Json {
    set(appends.iter().map(|(key, value)| json!({ "key": key, "val": value })))
}

fn values(list: &[Value]) -> Json {
    set(list.iter().map(|value| json!(value)))
}

fn set(items: impl IntoIterator<Item = Json>) -> Json {
    json!({ "$set": Vec::from_iter(items) })
}
