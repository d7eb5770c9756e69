//! Two-phase commit, as actions that `PresumedAbortTrace.tla` reads.
//!
//! The spec covers one client call, so `by_call` groups the actions by call. An action's `run` is the
//! coordinator's incarnation (`life`), and `m` the handled message. The state is compared through the records
//! that each action writes, so `post_state` takes nothing from the node's view. `CommitJudge` checks the
//! responses to clients.
use serde_json::{Value as Json, json};
use synod_atomic_commit::{
    BranchRecord, CommitEvent, Config, Decision, View,
    two_phase::{Body, Record, TwoPhase, TwoPhaseMessage},
};
use synod_protocol::{Effect, Input, Message, NodeId};

use super::{actions_of, by_call, judge::CommitJudge, rm_state};
use crate::{
    atomic_commit::Commit,
    conform::{Conforms, Judge, NodeStep, names},
};

impl Conforms for Commit<TwoPhase> {
    const SPEC: &'static str = "atomic-commit/PresumedAbort";

    fn constants(_: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![("RM", json!(names(nodes)))]
    }

    fn actions(step: &NodeStep<'_, TwoPhase>) -> Vec<(usize, Json)> {
        let message = match step.input {
            Some(Input::Message(from, message)) => Some(message_of(*from, message)),
            _ => None,
        };

        actions_of(
            step,
            |event, rest, action| {
                add_arguments(event, rest, action);
                if takes_message(event)
                    && let Some(message) = &message
                {
                    action["m"] = message.clone();
                }
            },
            add_state,
        )
    }

    fn post_state(_: &View) -> Json {
        Json::Null
    }

    fn judge() -> Option<Box<dyn Judge<TwoPhase>>> {
        let branch_record: fn(&Record) -> Option<&BranchRecord> = |record| match record {
            Record::Branch(record) => Some(record),
            _ => None,
        };
        Some(Box::new(CommitJudge::<TwoPhase>::new(|disk| &disk.branches, branch_record)))
    }

    /// The spec counts the incarnations of the coordinator from the one in which it first ran the call.
    fn postprocess(actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        by_call(actions, |opening, call| {
            let (_, first) = &call[0];
            let before = first["run"].as_u64().unwrap_or(1).saturating_sub(1);

            let mut runs = 1;
            for (_, action) in call {
                let Some(run) = action["run"].as_u64() else { continue };
                let run = run.saturating_sub(before);
                runs = runs.max(run);
                action["run"] = json!(run);
                if action["m"].is_object() {
                    action["m"]["run"] = json!(run);
                }
            }
            opening["runs"] = json!(runs);
        })
    }
}

/// Adds the spec's arguments to the action of `event`. `rest` holds the effects between this event and the
/// next.
fn add_arguments(event: &CommitEvent, rest: &[Effect<TwoPhase>], action: &mut Json) {
    match event {
        CommitEvent::Prepared { .. } => {
            let reads_only = rest.iter().any(|effect| match effect {
                Effect::Persist(Record::Branch(BranchRecord::Prepared { branch, .. })) => {
                    branch.ops.iter().all(|op| op.is_read())
                }
                _ => false,
            });
            action["readsOnly"] = json!(reads_only);
        }
        CommitEvent::Told { to, decision, .. } => {
            action["to"] = json!(to.to_string());
            action["commits"] = json!(*decision == Decision::Commit);
        }
        CommitEvent::Presumed { to, .. } => action["to"] = json!(to.to_string()),
        _ => {}
    }
}

/// Returns whether the action of this event has the handled message as an argument. Later actions of the same
/// step do not.
fn takes_message(event: &CommitEvent) -> bool {
    use CommitEvent::*;
    matches!(
        event,
        GotVote { .. }
            | GotAck { .. }
            | Told { .. }
            | Presumed { .. }
            | Prepared { .. }
            | Refused { .. }
            | Learned { .. }
    )
}

/// Sets the expected spec variables after `record`: `rm` is the participant's state, `told` the outcome
/// stored for the client, and `remembered` whether the coordinator still has the commit record.
fn add_state(record: &Record, post: &mut Json) {
    match record {
        Record::Branch(record) => post["rm"] = json!(rm_state(record)),
        Record::Committed { .. } => {
            post["told"] = json!("committed");
            post["remembered"] = json!(true);
        }
        Record::Aborted { .. } => post["told"] = json!("aborted"),
        Record::Forgotten { .. } => post["remembered"] = json!(false),
        Record::Booted => {}
    }
}

/// Converts the handled message to its form in the spec's `msgs`. A coordinator's messages name no sender,
/// because others may forward them.
fn message_of(from: NodeId, message: &TwoPhaseMessage) -> Json {
    let mut json = json!({ "type": message.kind(), "run": message.txn.run.life().unwrap_or_default() });
    if !matches!(message.body, Body::Prepare(_) | Body::Commit | Body::Abort) {
        json["rm"] = json!(from.to_string());
    }
    json
}
