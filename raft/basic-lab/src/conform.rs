//! Translates each step into actions of `tla/raft/Raft.tla`, for trace validation.
//!
//! An action's `m` is the message that it handles.
use serde_json::{Value as Json, json};
use synod::{
    conform::{Conforms, NodeStep},
    prelude::*,
};
use synod_kv::Command;

use crate::{
    BasicRaft, KvServer,
    raft::{Action, Config, Entry, Persistent, Rpc, View},
};

impl Conforms for BasicRaft {
    const SPEC: &'static str = "raft/Raft";

    /// The spec allows any timeouts and any size of message.
    fn unsupported_reason(_: &Config, _: u32) -> Option<&'static str> {
        None
    }

    fn actions(step: &NodeStep<'_, KvServer>) -> Vec<(usize, Json)> {
        let mut actions = Vec::new();
        for (at, effect) in step.effects.iter().enumerate() {
            if let Some(action) = action_of(effect, step) {
                actions.push((at, action));
            }
        }

        // A request of the spec has no addressee, so equal requests to several followers are one message.
        actions.dedup_by(|(_, one), (_, other)| one == other);
        actions
    }

    fn post_state(view: &View) -> Json {
        json!({
            "role": view.role,
            "currentTerm": view.current_term,
            "votedFor": name(view.voted_for),
            "leader": name(view.leader),
            "lastIndex": view.last_log_index,
            "lastTerm": view.last_log_term,
            "commitIndex": view.commit_index,
        })
    }

    fn on_disk(disk: &Persistent<Command>) -> Json {
        let (term, index) = disk.last();
        json!({ "currentTerm": disk.current_term, "votedFor": name(disk.voted_for), "lastIndex": index, "lastTerm": term })
    }
}

/// Returns the action of the spec that this effect reports, if any.
fn action_of(effect: &Effect<KvServer>, step: &NodeStep<'_, KvServer>) -> Option<Json> {
    match effect {
        Effect::Event(event) => {
            // `basic` makes the trace spec take the action from Raft.tla, without pre-votes or sessions.
            let mut action = json!({ "action": event.action(), "basic": true });
            match event {
                Action::ClientRequest { caller } => action["call"] = call(caller),
                Action::Commit { index, .. } => action["index"] = json!(index),
                _ => {}
            }
            if let Some(Input::Message(from, rpc)) = step.input {
                action["m"] = message(*from, step.node, rpc);
            }
            Some(action)
        }
        Effect::Send(_, Rpc::AppendEntries(rpc)) => {
            let name = if rpc.entries.is_empty() { "SendHeartbeat" } else { "SendAppendEntries" };
            let prev = rpc.prev_log_index;
            Some(json!({ "action": name, "prev": prev, "upTo": prev + rpc.entries.len() }))
        }
        _ => None,
    }
}

/// Writes a message as the spec has it. The trace spec also serves the full Raft, whose reads need `round`;
/// here it stays 0.
fn message(from: NodeId, to: NodeId, rpc: &Rpc<Command>) -> Json {
    let mut message = match rpc {
        Rpc::AppendEntries(rpc) => json!({
            "term": rpc.term,
            "prev": rpc.prev_log_index,
            "prevTerm": rpc.prev_log_term,
            "entries": Vec::from_iter(rpc.entries.iter().map(entry)),
            "commit": rpc.leader_commit,
            "round": 0,
        }),
        Rpc::AppendEntriesReply { term, success, index } => {
            let outcome = match (success, index) {
                (true, _) => "matched",
                (false, 0) => "stale",
                (false, _) => "conflict",
            };
            json!({ "term": term, "outcome": outcome, "index": index, "round": 0 })
        }
        Rpc::RequestVote { term, last_log_index, last_log_term } => {
            json!({ "term": term, "lastIndex": last_log_index, "lastTerm": last_log_term })
        }
        Rpc::RequestVoteReply { term, vote_granted } => {
            json!({ "term": term, "granted": vote_granted, "to": to.to_string() })
        }
    };

    message["type"] = json!(rpc.kind());
    message["from"] = json!(from.to_string());
    message
}

fn entry(entry: &Entry<Command>) -> Json {
    json!({ "term": entry.term, "call": entry.call.as_ref().map_or(json!("no-op"), |(caller, _)| call(caller)) })
}

fn call(caller: &Caller) -> Json {
    json!(format!("{}#{}", caller.client, caller.number))
}

fn name(id: Option<NodeId>) -> String {
    id.map_or("nil".to_owned(), |id| id.to_string())
}
