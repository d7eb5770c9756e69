//! Turns the steps of Figure 2's Raft into actions of its spec, as `tla/raft/RaftTrace.tla` reads them.
use serde_json::{Value as Json, json};
use synod_kv::{Output, Store};
use synod_protocol::{Effect, Event, Input, NodeId, StateMachine};
use synod_raft::{
    AppendEntries, Body, Config, Entry, Payload, Persistent, RaftEvent, RaftMessage, RoleName, View,
};

use crate::conform::{
    Conforms, Judge, NodeStep, add_answered_reads, are_all_nodes, read_id, with_first_calls,
};
use crate::raft::{FullRaft, Raft, RaftNode};
use judge::RaftJudge;
use wire::message_of;

mod wire;
mod judge;
mod full;

type Command = <Store as StateMachine>::Command;

impl Conforms for Raft {
    const SPEC: &'static str = "raft/Raft";

    fn module_of(action: &str) -> &'static str {
        FullRaft::module_of(action)
    }

    /// In the spec, all servers vote.
    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        (!are_all_nodes(&config.members, nodes)).then_some("not all of its nodes are members")
    }

    fn actions(step: &NodeStep<'_, RaftNode>) -> Vec<(usize, Json)> {
        let message = match step.input {
            Some(Input::Message(from, message)) => Some(message_of(*from, step.node, message, entry_of)),
            _ => None,
        };

        let mut actions: Vec<_> = read_of(step).map(|action| (0, action)).into_iter().collect();
        let mut sent = Json::Null;
        for (at, effect) in step.effects.iter().enumerate() {
            match effect {
                Effect::Event(event) => {
                    if let Some(action) = event.action()
                        && action != "SendHeartbeat"
                    {
                        let mut action = action_of(action, event, message.as_ref());
                        let reads = step.results(at).filter(|(_, result)| matches!(result, Output::Value(_)));
                        add_answered_reads(&mut action, reads.map(|(caller, _)| json!(read_id(caller))));
                        actions.push((at, action));
                    }
                }
                Effect::Send(_, RaftMessage { body: Body::AppendEntries(append), .. }) => {
                    let action = sends(append);
                    // In the spec a request names no addressee, so the same request to several followers is
                    // one message.
                    if action != sent {
                        sent = action.clone();
                        actions.push((at, action));
                    }
                }
                _ => {}
            }
        }
        actions
    }

    fn post_state(view: &View) -> Json {
        let role = match view.role {
            RoleName::Follower => "follower",
            RoleName::PreCandidate => "pre-candidate",
            RoleName::Candidate => "candidate",
            RoleName::Leader => "leader",
        };
        json!({
            "role": role,
            "currentTerm": view.current_term.0,
            "votedFor": name(view.voted_for),
            "leader": name(view.leader),
            "lastIndex": view.last_log_index.0,
            "lastTerm": view.last_log_term.0,
            "commitIndex": view.commit_index.0,
        })
    }

    fn on_disk(disk: &Persistent<Command>) -> Json {
        let last = disk.log.last();
        json!({
            "currentTerm": disk.current_term.0,
            "votedFor": name(disk.voted_for),
            "lastIndex": last.last_log_index.0,
            "lastTerm": last.last_log_term.0,
        })
    }

    fn judge() -> Option<Box<dyn Judge<RaftNode>>> {
        Some(Box::new(RaftJudge::default()))
    }

    fn postprocess(actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        with_first_calls(actions)
    }
}

fn name(id: Option<NodeId>) -> String {
    id.map_or("nil".to_owned(), |id| id.to_string())
}

/// A leader that takes a read notes no event, so the action is recognised by the request.
fn read_of(step: &NodeStep<'_, RaftNode>) -> Option<Json> {
    let Some(Input::Request(caller, command)) = step.input else { return None };
    let was_leader = step.before.is_some_and(|view| view.role == RoleName::Leader);
    let was_seen =
        step.effects.iter().any(|effect| matches!(effect, Effect::Event(RaftEvent::SawCallAgain { .. })));
    (was_leader && !was_seen && Store::is_read_only(command))
        .then(|| json!({ "action": "AskRead", "id": read_id(*caller) }))
}

/// Returns the action that sends this request.
fn sends(append: &AppendEntries<Command>) -> Json {
    let prev = append.prev_log_index.0;
    let up_to = prev + append.entries.len() as u64;
    if up_to == prev {
        json!({ "action": "SendHeartbeat", "prev": prev })
    } else {
        json!({ "action": "SendAppendEntries", "prev": prev, "upTo": up_to })
    }
}

fn action_of(name: &str, event: &RaftEvent, message: Option<&Json>) -> Json {
    let mut action = json!({ "action": name });
    match event {
        RaftEvent::Appended { client, number, .. } => action["call"] = json!(format!("{client}#{number}")),
        RaftEvent::CommitAdvanced { index, .. } => action["index"] = json!(index.0),
        _ => {}
    }
    if let Some(message) = message {
        action["m"] = message.clone();
    }
    action
}

/// Converts an entry for `Raft.tla`, which has only calls and no-ops.
fn entry_of(entry: &Entry<Command>) -> Json {
    let call = match &entry.payload {
        Payload::Command { client, number, .. } => format!("{client}#{number}"),
        _ => "no-op".to_owned(),
    };
    json!({ "term": entry.term.0, "call": call })
}
