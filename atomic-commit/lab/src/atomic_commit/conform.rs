//! Turns the steps of atomic commit into actions of its specs, as the trace specs in `tla/atomic-commit/`
//! read them.
//!
//! Each spec is about a single call of a client, and a run has many. So the actions of a run are sorted by
//! call, and each call begins with an action `Call` that says who takes part. That is allowed because calls
//! influence each other only by locks, and in the spec a participant may refuse at any time. Whether locks
//! are kept is checked by an invariant of the code instead.
//!
//! An action is a JSON object. Within a step it is paired with the index of its effect, and within a run with
//! its step number. Its field `run` is the incarnation of the coordinator (`Run::life`), and `post` holds the
//! expected values of the spec's variables after it.
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use synod_atomic_commit::{BranchRecord, CommitEvent, Decision, Protocol, TxnId};
use synod_protocol::Effect;

use crate::conform::NodeStep;

mod judge;
mod paxos_commit;
mod three_phase;
mod two_phase;

/// Returns the actions of a step. `add_arguments` receives the event that starts an action, and the effects
/// up to the next such event. `add_state` receives each record that the action wrote, and sets the spec's
/// variables after it. An action without such a record is `unwritten`, and must leave these variables
/// unchanged.
fn actions_of<P: Protocol>(
    step: &NodeStep<'_, P>,
    add_arguments: impl Fn(&CommitEvent, &[Effect<P>], &mut Json),
    add_state: impl Fn(&P::Record, &mut Json),
) -> Vec<(usize, Json)> {
    let mut actions = Vec::new();
    for (at, name, event) in step.events() {
        // A boot belongs to no transaction, and is already in the list of actions.
        let Some(txn) = event.txn() else { continue };
        let mut action =
            json!({ "action": name, "call": call_of(txn), "run": txn.run.life().unwrap_or_default() });

        // The effects up to the next event belong to this action.
        let rest = &step.effects[at + 1..];
        let end = rest.iter().position(|effect| matches!(effect, Effect::Event(_))).unwrap_or(rest.len());
        let rest = &rest[..end];
        add_shared_arguments(event, rest, &mut action);
        add_arguments(event, rest, &mut action);

        let mut post = json!({});
        for effect in rest {
            if let Effect::Persist(record) = effect {
                add_state(record, &mut post);
            }
        }
        if post.as_object().is_some_and(|post| !post.is_empty()) {
            action["post"] = post;
        } else {
            action["unwritten"] = json!(true);
        }
        actions.push((at, action));
    }
    actions
}

/// Adds the arguments that an action has in the specs of all three protocols.
fn add_shared_arguments<P: Protocol>(event: &CommitEvent, rest: &[Effect<P>], action: &mut Json) {
    match event {
        CommitEvent::Began { .. } => {
            let asked = rest.iter().filter_map(|effect| match effect {
                Effect::Send(to, _) => Some(to.to_string()),
                _ => None,
            });
            action["participants"] = json!({ "$set": Vec::from_iter(asked) });
        }
        CommitEvent::GotVote { from, yes, .. } => {
            action["from"] = json!(from.to_string());
            action["yes"] = json!(yes);
        }
        CommitEvent::GotAck { from, .. } => action["from"] = json!(from.to_string()),
        CommitEvent::Decided { decision, .. } | CommitEvent::Learned { decision, .. } => {
            action["commits"] = json!(*decision == Decision::Commit);
        }
        _ => {}
    }
}

/// Names the call that a transaction belongs to. In two- and three-phase commit, a call that is retried after
/// its coordinator restarts is still the same call. In Paxos Commit, different requests under one call number
/// are different calls.
fn call_of(txn: TxnId) -> String {
    let TxnId { client, number, run } = txn;
    match run.life() {
        Some(_) => format!("{client}.{number}"),
        None => format!("{client}.{number}#{}", json!(run)),
    }
}

/// Returns the spec's `rmState` for a participant that wrote this record.
fn rm_state(record: &BranchRecord) -> &'static str {
    match record {
        BranchRecord::Prepared { .. } => "prepared",
        BranchRecord::Closed { decision: Decision::Commit, .. } => "committed",
        BranchRecord::Closed { decision: Decision::Abort, .. } | BranchRecord::Refused { .. } => "aborted",
    }
}

/// Sorts the actions of a run by call. A crash or a boot belongs to no call, and is repeated in each call in
/// progress.
///
/// Each call begins with an action `Call`, which has the node that began it, its participants, and the nodes
/// that were down. `complete` may add to it, and may change the call's actions.
fn by_call(actions: Vec<(u64, Json)>, complete: impl Fn(&mut Json, &mut [(u64, Json)])) -> Vec<(u64, Json)> {
    let mut sorted = Vec::new();
    for CallTrace { actions: mut call, down_at_start, .. } in group_by_call(actions) {
        let Some((number, first)) = call.first() else { continue };
        let participants = match &first["participants"] {
            Json::Null => json!({ "$set": [] }),
            participants => participants.clone(),
        };
        let mut call_action = json!({
            "action": "Call",
            "node": first["node"],
            "call": first["call"],
            "participants": participants,
            "down": { "$set": down_at_start },
        });

        let number = *number;
        complete(&mut call_action, &mut call);
        sorted.push((number, call_action));
        sorted.append(&mut call);
    }
    sorted
}

/// The actions of one call, and the crashes and boots between them.
struct CallTrace {
    actions: Vec<(u64, Json)>,
    down_at_start: BTreeSet<String>,
    /// How many of the run's crashes and boots precede the call's latest action.
    faults_seen: usize,
}

/// Splits a run into its calls, in the order in which they began.
fn group_by_call(actions: Vec<(u64, Json)>) -> Vec<CallTrace> {
    let mut calls = Vec::new();
    let mut call_indexes = BTreeMap::<String, usize>::new();
    let mut faults = Vec::new();
    let mut down = BTreeSet::new();

    for (number, action) in actions {
        let Some(call) = action["call"].as_str() else {
            let node = action["node"].as_str().unwrap_or_default().to_owned();
            if action["action"] == "Crash" {
                down.insert(node);
            } else {
                down.remove(&node);
            }
            faults.push((number, action));
            continue;
        };

        let index = *call_indexes.entry(call.to_owned()).or_insert(calls.len());
        if index == calls.len() {
            calls.push(CallTrace {
                actions: Vec::new(),
                down_at_start: down.clone(),
                faults_seen: faults.len(),
            });
        }

        // Faults are copied only now, so that a call gets none after its last action.
        let call = &mut calls[index];
        call.actions.extend_from_slice(&faults[call.faults_seen..]);
        call.faults_seen = faults.len();
        call.actions.push((number, action));
    }
    calls
}
