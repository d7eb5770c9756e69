//! Turns the steps of a process into actions of its spec, as `tla/snapshot/ChandyLamportTrace.tla` reads
//! them.
//!
//! An action includes its record, and all that it sends and answers. It also lists the messages that the
//! reliable channels queue (`puts`), deliver (`takes`), and drop once acknowledged (`forgets`). The processes
//! pass money or a token around. The spec has only money, so the token is worth 1.
use serde_json::{Map, Value as Json, json};
use synod_protocol::{Answer, Effect, Event as _, Input, NodeId, link};
use synod_snapshot::{Application, Body, Change, Config, Marks, Part, Record, Request, Response, View};

use super::{Cargo, Example, Kind, Packet, Snapshot, SnapshotNode};
use crate::conform::{Conforms, NodeStep, are_all_nodes, names};

/// The action for effects that belong to no spec action: acknowledgements, packets that are sent again, and
/// answers that change nothing.
const TELL: &str = "Tell";

impl Conforms for Snapshot {
    const SPEC: &'static str = "snapshot/ChandyLamport";

    fn module_of(action: &str) -> &'static str {
        if matches!(action, TELL | "Restart") { "ChandyLamportTrace" } else { "ChandyLamport" }
    }

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(config: &Config<Kind>, nodes: u32) -> Option<&'static str> {
        match config.marks {
            _ if !are_all_nodes(&config.members, nodes) => {
                Some("its members are not its nodes in their order")
            }
            Marks::Markers if !config.ordered => Some("its markers travel on channels without order"),
            _ => None,
        }
    }

    fn constants(config: &Config<Kind>, nodes: u32) -> Vec<(&'static str, Json)> {
        let members = || config.members.iter().copied();
        let channels = members().flat_map(|from| {
            config
                .outputs(from)
                .into_iter()
                .map(move |to| json!({ "from": from.to_string(), "to": to.to_string() }))
        });
        let start = |node: NodeId| json!(Example::start(&config.application, node == NodeId(1)).worth());
        vec![
            ("Server", json!(names(nodes))),
            ("Channel", channels.collect()),
            ("Collector", json!("n1")),
            ("Start", Map::from_iter(members().map(|node| (node.to_string(), start(node)))).into()),
            ("Marks", json!(config.marks)),
            ("Ordered", json!(config.ordered)),
            ("IsToken", json!(config.application == Kind::Token)),
        ]
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, SnapshotNode>) -> Vec<(usize, Json)> {
        let mut starts: Vec<usize> = [0].into_iter().chain(step.events().map(|(at, ..)| at)).collect();
        starts.push(step.effects.len());
        let mut actions = Vec::new();
        for (&at, &end) in starts.iter().zip(&starts[1..]) {
            let effects = &step.effects[at..end];
            if !effects.iter().any(|effect| effect.is_output() || matches!(effect, Effect::Persist(_))) {
                continue;
            }
            let name = match &effects[0] {
                Effect::Event(event) => event.action().unwrap_or(TELL),
                _ => TELL,
            };
            let record = effects.iter().find_map(|effect| match effect {
                Effect::Persist(record) => Some(record),
                _ => None,
            });
            let mut action = to_spec(name, record, effects, step.input);
            let mut position = at;
            if let Some(Record { change: Some(Change::Received { to, .. }), .. }) = record
                && !to.is_empty()
            {
                // The token is passed on in the step that receives it. These are two actions, which a crash
                // undoes together.
                let mut receive = to_spec(name, record, &[], None);
                receive["puts"] = set([]);
                // The record has only the state after both actions, so -1 stands for the unknown state
                // between them.
                receive["written"]["state"] = json!(-1);
                actions.push((at, receive));
                action["action"] = json!("Send");
                action["takes"] = set([]);
                position = end - 1;
            }
            actions.push((position, action));
        }
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View<Example>) -> Json {
        json!({ "balance": view.application.worth(), "recorded": view.recorded, "open": view.open, "complete": view.complete })
    }
}

fn to_spec(
    name: &str,
    record: Option<&Record<Example>>,
    effects: &[Effect<SnapshotNode>],
    input: Option<&Input<SnapshotNode>>,
) -> Json {
    let mut puts = vec![];
    let mut takes = vec![];
    let mut forgets = vec![];
    let data =
        |to: &NodeId, number: &u64, it| json!({ "to": to.to_string(), "number": number, "body": body(it) });
    for part in record.iter().flat_map(|record| &record.link) {
        match part {
            link::Record::Sent { to, number, body } => puts.push(data(to, number, body)),
            link::Record::Taken { from, number } => {
                takes.push(json!({ "from": from.to_string(), "number": number }))
            }
            link::Record::Acknowledged { by, number } => {
                forgets.push(json!({ "by": by.to_string(), "number": number }))
            }
        }
    }
    let mut packets = vec![];
    let mut acks = vec![];
    let mut replies = vec![];
    for effect in effects {
        match effect {
            Effect::Send(to, Packet::Data { number, body }) => packets.push(data(to, number, body)),
            Effect::Send(to, Packet::Ack { number }) => {
                acks.push(json!({ "to": to.to_string(), "number": number }))
            }
            Effect::Reply(_, answer) => replies.push(reply(answer)),
            _ => {}
        }
    }
    let asked = match input {
        Some(Input::Request(_, Request::Application(pay))) => json!({ "type": "send", "amount": pay.amount }),
        Some(Input::Request(_, Request::Snapshot)) => json!({ "type": "snapshot" }),
        Some(Input::Request(_, Request::Last)) => json!({ "type": "last" }),
        _ => json!({ "type": "nothing" }),
    };
    json!({
        "action": name,
        "asked": asked,
        "written": written(record.and_then(|record| record.change.as_ref())),
        "puts": set(puts),
        "takes": set(takes),
        "forgets": set(forgets),
        "packets": set(packets),
        "acks": set(acks),
        "replies": set(replies),
    })
}

fn written(change: Option<&Change<Example>>) -> Json {
    match change {
        None => json!({ "type": "nothing" }),
        Some(Change::Sent { state, .. }) => json!({ "type": "sent", "state": state.worth() }),
        Some(Change::Received { message, colour, state, .. }) => {
            let body = body(&Body::Application { message: *message, colour: *colour });
            json!({ "type": "received", "state": state.worth(), "body": body })
        }
        Some(Change::Recorded { snapshot, state, inputs }) => {
            let inputs = set(inputs.iter().map(|from| json!(from.to_string())));
            json!({ "type": "recorded", "snapshot": snapshot, "state": state.worth(), "inputs": inputs })
        }
        Some(Change::Marked { snapshot, white, .. }) => {
            json!({ "type": "marked", "body": body(&Body::Marker { snapshot: *snapshot, white: *white }) })
        }
        Some(Change::Reported { snapshot }) => json!({ "type": "reported", "snapshot": snapshot }),
        Some(Change::Collected { snapshot, part: it, .. }) => {
            json!({ "type": "collected", "body": part(*snapshot, it) })
        }
    }
}

/// A colour or a count that the message does not have is -1.
fn body(body: &Body<Example>) -> Json {
    let number = |number: &Option<u64>| number.map_or(json!(-1), Json::from);
    match body {
        Body::Application { message, colour } => {
            json!({ "type": "money", "amount": message.worth(), "colour": number(colour) })
        }
        Body::Marker { snapshot, white } => {
            json!({ "type": "marker", "snapshot": snapshot, "white": number(white) })
        }
        Body::Part { snapshot, part: it } => part(*snapshot, it),
    }
}

fn part(snapshot: u64, part: &Part<Example>) -> Json {
    let channels = part.channels.iter().map(|(from, messages)| {
        json!({ "from": from.to_string(), "amounts": Vec::from_iter(messages.iter().map(Cargo::worth)) })
    });
    json!({ "type": "part", "snapshot": snapshot, "state": part.state.worth(), "channels": set(channels) })
}

fn reply(answer: &Answer<Response<Example>>) -> Json {
    match answer {
        Answer::Elsewhere(node) => {
            json!({ "type": "elsewhere", "node": node.map(|it| it.to_string()).unwrap_or_default() })
        }
        Answer::Done(Response::Done) => json!({ "type": "done" }),
        Answer::Done(Response::Refused(_)) => json!({ "type": "refused" }),
        Answer::Done(Response::Begun(snapshot)) => json!({ "type": "begun", "snapshot": snapshot }),
        Answer::Done(Response::UnderWay(snapshot)) => json!({ "type": "under way", "snapshot": snapshot }),
        Answer::Done(Response::Last(cut)) => {
            let parts = cut.iter().flat_map(|cut| {
                cut.parts
                    .iter()
                    .map(|(of, it)| json!({ "of": of.to_string(), "part": part(cut.snapshot, it) }))
            });
            json!({ "type": "last", "parts": set(parts) })
        }
    }
}

fn set(elements: impl IntoIterator<Item = Json>) -> Json {
    json!({ "$set": Vec::from_iter(elements) })
}
