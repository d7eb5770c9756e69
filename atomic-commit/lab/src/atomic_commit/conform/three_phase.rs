//! Three-phase commit, as actions that `ThreePhaseTrace.tla` reads.
//!
//! The spec covers one client call, so `by_call` groups a run's actions by call. It has a `Crash` action
//! (`TELLS_CRASHES`). The state is compared through the records that each action writes, so `post_state`
//! takes nothing from the node's view. `CommitJudge` checks the responses to clients, which the spec does not
//! model.
use std::time::Duration;

use serde_json::{Value as Json, json};
use synod_atomic_commit::{
    BranchRecord, CommitEvent, Config, Decision, View,
    three_phase::{Body, Record, Standing, ThreePhase, ThreePhaseMessage},
};
use synod_protocol::{Effect, Input};

use super::{actions_of, by_call, judge::CommitJudge, rm_state};
use crate::{
    atomic_commit::Commit,
    conform::{Conforms, Judge, NodeStep, names},
};

impl Conforms for Commit<ThreePhase> {
    const SPEC: &'static str = "atomic-commit/ThreePhase";
    const TELLS_CRASHES: bool = true;

    fn constants(_: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![("RM", json!(names(nodes))), ("C", json!("coordinator"))]
    }

    fn actions(step: &NodeStep<'_, ThreePhase>) -> Vec<(usize, Json)> {
        actions_of(step, |event, rest, action| add_arguments(step, event, rest, action), add_state)
    }

    fn post_state(_: &View) -> Json {
        Json::Null
    }

    fn judge() -> Option<Box<dyn Judge<ThreePhase>>> {
        let branch_record: fn(&Record) -> Option<&BranchRecord> = |record| match record {
            Record::Branch(record) => Some(record),
            _ => None,
        };
        Some(Box::new(CommitJudge::<ThreePhase>::new(|disk| &disk.branches, branch_record)))
    }

    /// Returns the longest message delay that the protocol tolerates: a request and its response must both
    /// fit into the timeout `patience`.
    fn synchrony(config: &Config) -> Option<Duration> {
        Some(config.patience / 2)
    }

    fn postprocess(actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        by_call(actions, |_, _| {})
    }
}

/// Adds the spec's arguments to the action of `event`. `rest` holds the effects up to the next event.
fn add_arguments(
    step: &NodeStep<'_, ThreePhase>,
    event: &CommitEvent,
    rest: &[Effect<ThreePhase>],
    action: &mut Json,
) {
    match event {
        CommitEvent::GotPreAck { from, .. } => action["from"] = json!(from.to_string()),
        CommitEvent::ToldState { .. } => {
            let reported = rest.iter().find_map(|effect| match effect {
                Effect::Send(_, message) => state_in(message),
                _ => None,
            });
            action["state"] = reported.map_or(Json::Null, |(standing, _)| state_of(standing));
        }
        CommitEvent::GotState { from, .. } => {
            let Some(Input::Message(_, message)) = step.input else { return };
            let Some((standing, was_down)) = state_in(message) else { return };
            action["from"] = json!(from.to_string());
            action["state"] = state_of(standing);
            action["wasDown"] = json!(was_down);
        }
        _ => {}
    }
}

/// Sets the expected spec variables after `record`: `rm` is the participant's state, and `c` the
/// coordinator's.
fn add_state(record: &Record, post: &mut Json) {
    match record {
        Record::Branch(record) => post["rm"] = json!(rm_state(record)),
        Record::PreCommitted { .. } => post["rm"] = json!("precommitted"),
        Record::Began { .. } => post["c"] = json!("begun"),
        Record::AllVotedYes { .. } => post["c"] = json!("precommitted"),
        Record::Decided { decision: Decision::Commit, .. } => post["c"] = json!("committed"),
        Record::Decided { decision: Decision::Abort, .. } => post["c"] = json!("aborted"),
        Record::Forgotten { .. } => {}
    }
}

/// Returns the transaction state that a `State` message reports, and whether its sender has restarted.
fn state_in(message: &ThreePhaseMessage) -> Option<(Standing, bool)> {
    match message.body {
        Body::State { standing, was_down } => Some((standing, was_down)),
        _ => None,
    }
}

fn state_of(standing: Standing) -> Json {
    json!(match standing {
        Standing::Uncertain => "prepared",
        Standing::PreCommitted => "precommitted",
        Standing::Decided(Decision::Commit) => "committed",
        Standing::Decided(Decision::Abort) => "aborted",
    })
}
