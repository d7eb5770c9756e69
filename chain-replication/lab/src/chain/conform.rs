//! Turns the steps of a chain into actions of its specs, as `ChainReplicationTrace.tla` and `CraqTrace.tla`
//! read them. Only the spec of CRAQ has objects, so only there do actions name the object that a call is
//! about.
use serde_json::{Value as Json, json};
use synod_chain_replication::{Body, ChainEvent, ChainMessage, Config, Persistent, Reads, Record, View};
use synod_kv::{Command, Output, Store};
use synod_protocol::{Caller, Effect, Event, Input};

use crate::chain::{Chain, ChainNode, Craq};
use crate::conform::{Conforms, Judge, NodeStep, are_all_nodes, names, read_id, with_first_calls};

mod judge;

impl Conforms for Chain {
    const SPEC: &'static str = "chain-replication/ChainReplication";

    fn unsupported_request_reason(request: &Command) -> Option<&'static str> {
        crate::conform::executed::unknown_command(request)
    }

    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        if config.reads != Reads::Tail {
            return Some("reads are answered elsewhere than at the tail");
        }
        unsupported_layout(config, nodes)
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![
            ("Server", json!(names(nodes))),
            ("Count", json!(config.servers.len())),
            ("Shortest", json!(config.least)),
        ]
    }

    fn actions(step: &NodeStep<'_, ChainNode>) -> Vec<(usize, Json)> {
        actions(step, false)
    }

    fn post_state(view: &View) -> Json {
        json!({
            "epoch": view.epoch.0,
            "last": view.last.0,
            "acked": view.acked.0,
            "handed": view.handed_over,
        })
    }

    /// The first configuration is in no record, so the epoch is compared only once a record has one.
    fn on_disk(disk: &Persistent<Store>) -> Json {
        let mut fields = json!({ "last": disk.last().0, "acked": disk.acked.0, "handed": disk.handed_over });
        if let Some(configuration) = &disk.configuration {
            fields["epoch"] = json!(configuration.epoch.0);
        }
        fields
    }

    fn judge() -> Option<Box<dyn Judge<ChainNode>>> {
        Some(Box::new(judge::ChainJudge::default()))
    }

    fn postprocess(actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        with_first_calls(actions)
    }
}

impl Conforms for Craq {
    const SPEC: &'static str = "chain-replication/Craq";

    fn unsupported_request_reason(request: &Command) -> Option<&'static str> {
        crate::conform::executed::unknown_command(request)
    }

    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        unsupported_layout(config, nodes)
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        let mut constants = Chain::constants(config, nodes);
        constants.push(("Anyhow", json!(config.reads == Reads::Eventual)));
        constants
    }

    fn actions(step: &NodeStep<'_, ChainNode>) -> Vec<(usize, Json)> {
        actions(step, true)
    }

    fn post_state(view: &View) -> Json {
        Chain::post_state(view)
    }

    fn on_disk(disk: &Persistent<Store>) -> Json {
        Chain::on_disk(disk)
    }

    fn judge() -> Option<Box<dyn Judge<ChainNode>>> {
        Some(Box::new(judge::ChainJudge::default()))
    }

    fn postprocess(actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        with_first_calls(actions)
    }
}

/// In the trace specs, the first nodes are the chain, in their order, and the last node is the master.
fn unsupported_layout(config: &Config, nodes: u32) -> Option<&'static str> {
    let servers = config.servers.len() as u32;
    if servers > MAX_SERVERS {
        return Some("its chain has more than eight servers");
    }
    let has_default_layout =
        are_all_nodes(&config.servers, servers) && config.master.0 == nodes && nodes <= servers + 1;
    (!has_default_layout)
        .then_some("its initial chain is not the first nodes in order, followed by the master")
}

/// The largest number of servers for which the trace specs have names.
const MAX_SERVERS: u32 = 8;

/// Returns the spec actions of a step. `with_objects` adds the key of each call, which only CRAQ's spec
/// models.
fn actions(step: &NodeStep<'_, ChainNode>, with_objects: bool) -> Vec<(usize, Json)> {
    let mut actions: Vec<_> = ack_action(step).map(|action| (0, action)).into_iter().collect();
    for (at, effect) in step.effects.iter().enumerate() {
        let action = match effect {
            Effect::Event(event) => event.action().and_then(|action| {
                let mut action = action_of(action, event, at, step)?;
                if with_objects {
                    add_object(&mut action, event, step);
                }
                Some(action)
            }),
            Effect::Send(_, ChainMessage { body, .. }) => send_action(body),
            // A first piece that is also the last has its action already.
            Effect::Persist(Record::Piece(piece)) if piece.number == 0 && piece.entries.is_none() => {
                Some(json!({ "action": "DiscardState" }))
            }
            _ => None,
        };
        actions.extend(action.map(|action| (at, action)));
    }
    actions
}

/// A server may emit no event when it learns its successor's progress, so the message identifies the action.
fn ack_action(step: &NodeStep<'_, ChainNode>) -> Option<Json> {
    let Some(Input::Message(_, ChainMessage { body: Body::Ack { has, .. }, .. })) = step.input else {
        return None;
    };
    let was_ignored = step.effects.iter().any(|effect| {
        matches!(
            effect,
            Effect::Event(
                ChainEvent::IgnoredOldEpoch { .. }
                    | ChainEvent::FellBehind { .. }
                    | ChainEvent::IgnoredNonsense { .. }
            )
        )
    });
    (!was_ignored).then(|| json!({ "action": "LearnHas", "index": has.0 }))
}

/// Returns the action that sends this message.
fn send_action(body: &Body<Store>) -> Option<Json> {
    match body {
        Body::Update { first, entries } => {
            let up_to = first.previous().plus(entries.len());
            Some(json!({ "action": "SendUpdate", "upTo": up_to.0 }))
        }
        Body::Ack { .. } => Some(json!({ "action": "SendAck" })),
        Body::Joined => Some(json!({ "action": "SendJoined" })),
        _ => None,
    }
}

/// Builds the action `name` with the arguments from `event`, which is effect number `at` of the step.
fn action_of(name: &str, event: &ChainEvent, at: usize, step: &NodeStep<'_, ChainNode>) -> Option<Json> {
    let mut action = json!({ "action": name });
    match event {
        // Each boot is in the list of actions already, as `Restart`.
        ChainEvent::Booted { .. } => return None,
        ChainEvent::Appended { client, number, .. } => action["call"] = json!(format!("{client}#{number}")),
        ChainEvent::Updated { index, .. }
        | ChainEvent::Committed { index, .. }
        | ChainEvent::Acknowledged { index, .. } => action["index"] = json!(index.0),
        ChainEvent::ToldVersion { index, to, .. } => {
            action["index"] = json!(index.0);
            action["server"] = json!(to.to_string());
        }
        ChainEvent::Restored { index, .. } => {
            action["index"] = json!(index.0);
            let Some(Input::Message(_, message)) = step.input else { return Some(action) };
            match &message.body {
                Body::State { index, .. } => action["clean"] = json!(index.0),
                Body::Piece(piece) => {
                    action["action"] = json!("HandleLastPiece");
                    action["clean"] = json!(piece.index.0);
                }
                _ => {}
            }
        }
        ChainEvent::Configured { epoch, .. } => action["epoch"] = json!(epoch.0),
        ChainEvent::Excluded { chain, joining, .. } => {
            let alive: Vec<String> = chain.iter().chain(joining).map(ToString::to_string).collect();
            action["alive"] = json!({ "$set": alive });
        }
        // The master has registered a disk of this server. The spec has separate actions for a replacement
        // and for a first disk.
        ChainEvent::Named { server, was_known, .. } => {
            action["action"] = json!(if *was_known { "Name" } else { "NameFirst" });
            action["server"] = json!(server.to_string());
        }
        ChainEvent::Admitted { server, .. } | ChainEvent::Confirmed { server, .. } => {
            action["server"] = json!(server.to_string());
        }
        ChainEvent::TookRead { caller } => action["id"] = json!(read_name(*caller, step)),
        ChainEvent::AskedTail { reads, .. } => action["reads"] = json!(reads),
        ChainEvent::AnsweredReads { .. } => {
            let reads = step.results(at).filter(|(_, result)| matches!(result, Output::Value(_)));
            let answered: Vec<String> = reads.map(|(caller, _)| read_name(caller, step)).collect();
            action["ids"] = json!({ "$set": answered });
        }
        _ => {}
    }
    Some(action)
}

/// Names a read for the specs. The name includes the server, because the same call may also wait at another
/// server.
fn read_name(caller: Caller, step: &NodeStep<'_, ChainNode>) -> String {
    format!("{} at {}", read_id(caller), step.node)
}

/// Adds the object that the call is about.
fn add_object(action: &mut Json, event: &ChainEvent, step: &NodeStep<'_, ChainNode>) {
    let command: &Command = match step.input {
        Some(Input::Request(_, command)) => command,
        Some(Input::Message(_, ChainMessage { body: Body::Call { command, .. }, .. })) => command,
        _ => return,
    };
    match event {
        ChainEvent::Appended { .. } => {
            action["call"] = json!({ "id": action["call"], "key": command.key() });
        }
        ChainEvent::TookRead { .. } | ChainEvent::AnsweredAnyhow { .. } => {
            action["key"] = json!(command.key())
        }
        _ => {}
    }
}
