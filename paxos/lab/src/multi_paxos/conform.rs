//! Turns the steps of Multi-Paxos into actions of its spec, as `tla/paxos/MultiPaxosTrace.tla` reads them.
use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use synod_kv::{Command, Output, Store};
use synod_paxos::multi::{
    Accept, Acceptor, Config, Era, MultiPaxosEvent as Event, MultiPaxosMessage as Message, Reconfiguration,
    Record, Request, Response, RoleName, Schedule, Slot, Value, View,
};
use synod_protocol::{Effect, Event as _, Input, NodeId, StateMachine};

use crate::multi_paxos::{MultiPaxos, MultiPaxosNode};
use crate::{
    conform::{Conforms, Judge, NodeStep, add_answered_reads, are_all_nodes, names, read_id},
    paxos::conform::number,
};

mod judge;

impl Conforms for MultiPaxos {
    const SPEC: &'static str = "paxos/MultiPaxos";

    fn unsupported_request_reason(request: &Request<Command>) -> Option<&'static str> {
        let Request::Command(command) = request else { return None };
        crate::conform::executed::unknown_command(command)
    }

    /// The spec has no clocks, and so no leases.
    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        match config {
            Config { lease: Some(_), .. } => Some("its leaders answer reads by lease"),
            _ if !are_all_nodes(&config.servers(), nodes) => {
                Some("not all of its nodes are in its address book")
            }
            _ => None,
        }
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![
            ("Server", json!(names(nodes))),
            ("Phase1", json!(config.quorums.phase_1)),
            ("Phase2", json!(config.quorums.phase_2)),
            ("Members", json!(self::nodes(&config.members))),
            ("Window", json!(config.window)),
        ]
    }

    fn actions(step: &NodeStep<'_, MultiPaxosNode>) -> Vec<(usize, Json)> {
        let message = match step.input {
            Some(Input::Message(from, message)) => message_of(*from, message),
            _ => None,
        };
        let mut actions: Vec<_> = reexecute_action(step)
            .or_else(|| read_action(step))
            .or_else(|| accepted_action(step, message.as_ref()))
            .into_iter()
            .collect();

        let mut last_sent = Json::Null;
        for (at, effect) in step.effects.iter().enumerate() {
            let action = match effect {
                Effect::Event(event) => event_action(step, at, event, message.as_ref()),
                Effect::Send(_, message) => {
                    let Some(action) = send_action(message, &step.effects[..at]) else { continue };
                    // In the spec a message has no recipient, so sending it to several followers is one
                    // action.
                    if action == last_sent {
                        continue;
                    }
                    last_sent = action.clone();
                    Some(action)
                }
                _ => None,
            };
            actions.extend(action.map(|action| (at, action)));
        }
        actions
    }

    fn post_state(view: &View) -> Json {
        let role = match view.role {
            RoleName::Follower => "follower",
            RoleName::Candidate => "candidate",
            RoleName::Leader => "leader",
        };
        json!({
            "role": role,
            "promised": number(view.promised),
            "lastVoted": view.last_voted.0,
            "chosen": view.chosen.0,
            "snapshot": view.snapshot.0,
        })
    }

    fn on_disk(disk: &Acceptor<Store>) -> Json {
        json!({
            "promised": number(disk.promised),
            "lastVoted": disk.cast_votes().next_back().map_or(disk.cut, |(slot, _)| *slot).0,
            "snapshot": disk.snapshot.as_ref().map_or(0, |snapshot| snapshot.through.0),
        })
    }

    fn judge() -> Option<Box<dyn Judge<MultiPaxosNode>>> {
        Some(Box::new(judge::MultiPaxosJudge::default()))
    }

    /// Annotates some actions with the first slot whose vote their server still needs, so that the trace spec
    /// can drop earlier votes.
    fn postprocess(mut actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        const EVERY: u64 = 16;
        // For each server, the first slot that it needs later, and the slot of the next annotation.
        let mut later = BTreeMap::<String, (u64, u64)>::new();
        for (_, action) in actions.iter_mut().rev() {
            let node = action["node"].as_str().unwrap_or_default().to_owned();
            let (needed, annotate_below) = later.entry(node).or_insert((u64::MAX, u64::MAX));
            if let Some(slot) = first_slot_needed(action) {
                *needed = slot.min(*needed);
            }

            // Annotations of one server are at least `EVERY` slots apart.
            if let Some(through) = action["through"].as_u64()
                && (EVERY..*annotate_below).contains(&through)
            {
                action["needed"] = json!(through.min(*needed));
                *annotate_below = through - EVERY;
            }
        }
        actions
    }
}

/// Returns the first slot whose vote this action sends, reports, or casts, even if the slot is chosen.
fn first_slot_needed(action: &Json) -> Option<u64> {
    let first = match action["action"].as_str()? {
        "Promise" => return action["m"]["chosen"].as_u64(),
        "SendAccept" => &action["first"],
        "Accept" => &action["m"]["first"],
        _ => return None,
    };
    // `first` is 0 in a message without proposals.
    first.as_u64().filter(|first| *first > 0)
}

/// A server that boots executes its log again and emits no event for it, so the action is recognised by the
/// boot.
fn reexecute_action(step: &NodeStep<'_, MultiPaxosNode>) -> Option<(usize, Json)> {
    step.input.is_none().then(|| (0, with_execution(json!({ "action": "Reexecute" }), step.effects)))
}

/// A leader that takes a read emits no event, so the action is recognised by the request.
fn read_action(step: &NodeStep<'_, MultiPaxosNode>) -> Option<(usize, Json)> {
    let Some(Input::Request(caller, Request::Command(command))) = step.input else { return None };
    let led = step.before.is_some_and(|view| view.role == RoleName::Leader);
    let was_seen =
        step.effects.iter().any(|effect| matches!(effect, Effect::Event(Event::SawCallAgain { .. })));
    let id = read_id(*caller);
    (led && !was_seen && Store::is_read_only(command)).then(|| (0, json!({ "action": "AskRead", "id": id })))
}

/// A leader that counts a vote emits no event either, so the action is recognised by the message.
fn accepted_action(step: &NodeStep<'_, MultiPaxosNode>, message: Option<&Json>) -> Option<(usize, Json)> {
    let Some(Input::Message(_, Message::Accepted(accepted))) = step.input else { return None };
    let led =
        step.before.is_some_and(|view| view.role == RoleName::Leader && view.promised == accepted.ballot);
    let was_ignored =
        step.effects.iter().any(|effect| matches!(effect, Effect::Event(Event::IgnoredNonsense { .. })));
    (led && !was_ignored).then(|| (0, json!({ "action": "HandleAccepted", "m": message })))
}

/// Returns the action that the event at position `at` reports, if any. `message` is the one that the step
/// handled.
fn event_action(
    step: &NodeStep<'_, MultiPaxosNode>,
    at: usize,
    event: &Event,
    message: Option<&Json>,
) -> Option<Json> {
    let name = event.action()?;
    let mut action = action_of(name, event, &step.effects[at..]);
    if let Some(message) = message
        && takes_message(name)
    {
        action["m"] = message.clone();
    }

    let reads =
        step.results(at).filter(|(_, response)| matches!(response, Response::Output(Output::Value(_))));
    add_answered_reads(&mut action, reads.map(|(caller, _)| json!(read_id(caller))));
    Some(action)
}

/// Returns whether this action of the spec has the handled message as an argument.
fn takes_message(action: &str) -> bool {
    ["Promise", "HandlePromise", "Accept", "Learn", "InstallSnapshot"].contains(&action)
}

fn action_of(name: &str, event: &Event, effects: &[Effect<MultiPaxosNode>]) -> Json {
    let mut action = json!({ "action": name });
    match event {
        Event::Prepared { ballot, .. } => action["ballot"] = json!(number(*ballot)),
        Event::BecameLeader { recovered, .. } => action["recovered"] = json!(recovered.0),
        Event::Proposed { first, .. } => {
            // The values are in the record of its own votes.
            let values = effects.iter().find_map(|effect| match effect {
                Effect::Persist(Record::Voted { values, .. }) => Some(values_of(values)),
                _ => None,
            });
            action["first"] = json!(first.0);
            action["values"] = values.unwrap_or_else(|| json!([]));
        }
        Event::Chose { through, .. } | Event::Learned { through, .. } => {
            action["through"] = json!(through.0);
            action = with_execution(action, &effects[1..]);
        }
        Event::Installed { through } => {
            action["through"] = json!(through.0);
            action["schedule"] = schedule_of(effects);
        }
        Event::TookSnapshot { through, cut } => {
            action["through"] = json!(through.0);
            action["cut"] = json!(cut.0);
            action["schedule"] = schedule_of(effects);
        }
        Event::AnsweredReads { reads, .. } => action["reads"] = json!(reads),
        _ => {}
    }
    action
}

/// Adds the reconfigurations in the action's slots, or marks them as unknown if the server executes the slots
/// later.
fn with_execution(mut action: Json, effects: &[Effect<MultiPaxosNode>]) -> Json {
    if effects.iter().any(|effect| matches!(effect, Effect::Event(Event::Deferred { .. }))) {
        action["deferred"] = json!(true);
    } else {
        action["reconfigured"] = reconfigured(effects);
    }
    action
}

/// Returns the new configurations in the slots that an action executed: they take effect in later slots.
/// Their events are those before the next action's.
fn reconfigured(effects: &[Effect<MultiPaxosNode>]) -> Json {
    let events = effects.iter().filter_map(|effect| match effect {
        Effect::Event(event) => Some(event),
        _ => None,
    });
    let of_this_action = events.take_while(|event| synod_protocol::Event::action(*event).is_none());
    let changes = of_this_action.filter_map(|event| match event {
        Event::Reconfigured { epoch, from } => Some(json!({ "epoch": epoch, "from": from.0 })),
        _ => None,
    });
    json!(changes.collect::<Vec<_>>())
}

/// Returns which acceptors decide which slots, according to the snapshot's record.
fn schedule_of(effects: &[Effect<MultiPaxosNode>]) -> Json {
    let schedule = effects.iter().find_map(|effect| match effect {
        Effect::Persist(Record::Snapshot { snapshot, .. } | Record::LargeSnapshot { snapshot, .. }) => {
            Some(&snapshot.schedule)
        }
        _ => None,
    });
    json!(schedule.into_iter().flat_map(Schedule::eras).map(era_of).collect::<Vec<_>>())
}

fn era_of(era: &Era) -> Json {
    json!({
        "epoch": era.epoch(),
        "from": era.from().0,
        "members": { "$set": nodes(era.members()) },
        "phase1": era.quorums().phase_1,
        "phase2": era.quorums().phase_2,
    })
}

fn nodes(nodes: &[NodeId]) -> Vec<String> {
    nodes.iter().map(ToString::to_string).collect()
}

/// Returns the action that sends this message, or `None` for a proposal, which the spec sends as part of
/// `Propose`.
fn send_action(message: &Message<Store>, before: &[Effect<MultiPaxosNode>]) -> Option<Json> {
    match message {
        Message::Accept(Accept { first, values, round, .. }) => {
            let was_proposed = before.iter().any(|effect| match effect {
                Effect::Event(Event::Proposed { first: of, .. }) => of == first && !values.is_empty(),
                _ => false,
            });
            if was_proposed {
                return None;
            }

            let first = if values.is_empty() { Slot::ZERO } else { *first };
            Some(json!({ "action": "SendAccept", "first": first.0, "count": values.len(), "round": round }))
        }
        Message::Install { .. } => Some(json!({ "action": "SendInstall" })),
        _ => None,
    }
}

/// Converts the handled message to its form in the spec's `msgs`. Returns `None` for messages that the spec
/// lacks: refusals, which only suggest the next ballot, and pings and pongs, which only set timeouts.
fn message_of(from: NodeId, message: &Message<Store>) -> Option<Json> {
    let mut json = match message {
        Message::Prepare { ballot, chosen } => json!({ "ballot": number(*ballot), "chosen": chosen.0 }),
        Message::Promise(promise) => {
            let votes = promise.votes.iter().map(|(slot, vote)| {
                json!({ "slot": slot.0, "ballot": number(vote.ballot), "value": value_of(&vote.value) })
            });
            json!({
                "ballot": number(promise.ballot),
                "votes": { "$set": votes.collect::<Vec<_>>() },
                "snapshot": promise.snapshot.as_ref().map_or(0, |snapshot| snapshot.through.0),
            })
        }
        Message::Accept(accept) => json!({
            "ballot": number(accept.ballot),
            "first": accept.first.0,
            "values": values_of(&accept.values),
            "chosen": accept.chosen.0,
            "round": accept.round,
        }),
        Message::Accepted(accepted) => json!({
            "ballot": number(accepted.ballot),
            "first": accepted.first.0,
            "count": accepted.count,
            "round": accepted.round,
            "missing": accepted.missing.map_or(0, |slot| slot.0),
        }),
        Message::Install { ballot, snapshot } => {
            json!({ "ballot": number(*ballot), "snapshot": snapshot.through.0 })
        }
        Message::Nack { .. } | Message::Ping { .. } | Message::Pong { .. } => return None,
    };

    json["type"] = json!(synod_protocol::Message::kind(message));
    json["from"] = json!(from.to_string());
    Some(json)
}

fn values_of(values: &[Value<Command>]) -> Json {
    json!(values.iter().map(value_of).collect::<Vec<_>>())
}

/// Names the call that a value came from. The spec ignores the store's commands, but not reconfigurations.
fn value_of(value: &Value<Command>) -> Json {
    // All servers of the spec know each other, so an introduction is a command without a client there.
    if let Some(server) = value.introduces() {
        return json!([0, server.0]);
    }
    match value {
        Value::NoOp => json!([]),
        Value::Command { client, number, command } => match &**command {
            Request::Command(_) => json!([client.0, number]),
            Request::Reconfigure(change) => json!([client.0, number, reconfiguration_of(change)]),
        },
    }
}

fn reconfiguration_of(change: &Reconfiguration) -> Json {
    json!({
        "after": { "$set": change.after.into_iter().collect::<Vec<_>>() },
        "members": nodes(&change.members),
        "phase1": change.quorums.phase_1,
        "phase2": change.quorums.phase_2,
    })
}
