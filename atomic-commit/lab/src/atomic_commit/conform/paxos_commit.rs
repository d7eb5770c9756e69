//! Paxos Commit, as actions that `PaxosCommitTrace.tla` reads.
//!
//! The spec covers one client call, so `by_call` groups a run's actions by call, behind an action that lists
//! the call's ballots. The state is compared through the records that each action writes, so `post_state`
//! takes nothing from the node's view. `CommitJudge` checks the responses to clients, which the spec does not
//! model.
use std::collections::BTreeSet;

use serde_json::{Map, Value as Json, json};
use synod_atomic_commit::{
    Ballot, BranchRecord, CommitEvent, Config, Decision, View,
    paxos_commit::{Body, PaxosCommit, PaxosCommitMessage, Record, Vote, Votes},
};
use synod_protocol::{Effect, Input};

use super::{actions_of, by_call, judge::CommitJudge, rm_state};
use crate::{
    atomic_commit::Commit,
    conform::{Conforms, Judge, NodeStep, names},
};

impl Conforms for Commit<PaxosCommit> {
    const SPEC: &'static str = "atomic-commit/PaxosCommit";

    fn constants(_: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![("RM", json!(names(nodes))), ("Acceptor", json!(names(nodes)))]
    }

    fn actions(step: &NodeStep<'_, PaxosCommit>) -> Vec<(usize, Json)> {
        actions_of(step, |event, rest, action| add_arguments(step, event, rest, action), add_state)
    }

    fn post_state(_: &View) -> Json {
        Json::Null
    }

    fn judge() -> Option<Box<dyn Judge<PaxosCommit>>> {
        let branch_record: fn(&Record) -> Option<&BranchRecord> = |record| match record {
            Record::Branch(record) => Some(record),
            _ => None,
        };
        Some(Box::new(CommitJudge::<PaxosCommit>::new(|disk| &disk.branches, branch_record)))
    }

    fn postprocess(actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        by_call(actions, |opening, call| {
            let ballots: BTreeSet<i64> =
                call.iter().filter_map(|(_, action)| action["bal"].as_i64()).collect();
            opening["ballots"] = json!({ "$set": ballots });
        })
    }
}

/// Adds the spec's arguments to the action of `event`: `bal` is the ballot, and `m` the handled message.
/// `rest` holds the effects between this event and the next.
fn add_arguments(
    step: &NodeStep<'_, PaxosCommit>,
    event: &CommitEvent,
    rest: &[Effect<PaxosCommit>],
    action: &mut Json,
) {
    let handled = match step.input {
        Some(Input::Message(from, message)) => Some((from, message)),
        _ => None,
    };
    let from = handled.map(|(from, _)| json!(from.to_string()));

    match event {
        CommitEvent::Learned { decision, .. } => {
            let kind = if *decision == Decision::Commit { "Commit" } else { "Abort" };
            action["m"] = json!({ "type": kind });
        }
        CommitEvent::GotVote { .. } => {
            if let Some((_, PaxosCommitMessage { body: Body::Phase2b { ballot, .. }, .. })) = handled {
                action["bal"] = number(*ballot);
            }
        }
        CommitEvent::StartedBallot { ballot, .. } => action["bal"] = number(*ballot),
        CommitEvent::Promised { ballot, .. } => {
            action["bal"] = number(*ballot);
            action["m"] = json!({ "type": "1a", "bal": number(*ballot) });
        }
        CommitEvent::Accepted { ballot, .. } => {
            action["bal"] = number(*ballot);
            action["votes"] = handled.map_or(Json::Null, |(_, message)| votes_in(message));
        }
        CommitEvent::Proposed { ballot, .. } => {
            let proposed = rest.iter().find_map(|effect| match effect {
                Effect::Send(_, message) => Some(votes_in(message)),
                _ => None,
            });
            action["bal"] = number(*ballot);
            action["votes"] = proposed.unwrap_or(Json::Null);
            // A leader that is a majority by itself has sent no request.
            action["from"] = from.unwrap_or_else(|| json!(step.node.to_string()));
        }
        CommitEvent::Decided { .. } => {
            if let Some((_, PaxosCommitMessage { body: Body::Phase2b { ballot, votes }, .. })) = handled {
                action["bal"] = number(*ballot);
                action["votes"] = votes_of(votes);
                action["from"] = from.unwrap_or(Json::Null);
            }
        }
        _ => {}
    }
}

/// Sets the expected spec variables after `record`. `rm` is the state of the participant (resource manager).
fn add_state(record: &Record, post: &mut Json) {
    match record {
        Record::Branch(record) => post["rm"] = json!(rm_state(record)),
        Record::Promised { ballot, .. } | Record::Accepted { ballot, .. } => {
            post["promised"] = number(*ballot);
        }
        Record::Forgotten { .. } => {}
    }
}

/// Encodes a ballot as an integer for the spec. The order is preserved for node ids below 128.
fn number(ballot: Ballot) -> Json {
    let leader = ballot.leader.map_or(0, |leader| i64::from(leader.0));
    json!(i64::try_from(ballot.round).unwrap_or(i64::MAX >> 8) * 128 + leader)
}

fn votes_in(message: &PaxosCommitMessage) -> Json {
    match &message.body {
        Body::Phase2a { votes, .. } => votes_of(votes),
        _ => Json::Null,
    }
}

fn votes_of(votes: &Votes) -> Json {
    let mut json = Map::new();
    for (participant, vote) in votes {
        let state = if *vote == Vote::Aborted { "aborted" } else { "prepared" };
        json.insert(participant.to_string(), json!(state));
    }
    json.into()
}
