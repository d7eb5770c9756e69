//! Turns the steps of the whole Raft into actions of its spec, as `tla/raft/FullRaftTrace.tla` reads them.
//!
//! A server's `disk` number counts how often its disk was replaced.
use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use synod_kv::{Output, Store};
use synod_protocol::{Caller, Effect, Event, Input, NodeId, StateMachine};
use synod_raft::{
    AsServer, Body, Entry, Payload, Persistent, RaftEvent, Record, Refusal, Request, Response, RoleName,
    Settings, Status,
};

use super::{
    Command,
    judge::RaftJudge,
    wire::{candidate_disk, id_of, members_of, message_of, part_of, part_of_piece},
};
use crate::{
    conform::{Conforms, Judge, NodeStep, add_answered_reads, names, with_first_calls},
    raft::{FullNode, FullRaft, Raft},
};

/// The modules beside `Raft.tla`, and their actions.
const MODULES: &[(&str, &[&str])] = &[
    ("RaftPreVote", &["ForgetLeader", "StartPreVote", "HandlePreVoteRequest", "StepDown"]),
    ("RaftReads", &["AskRead", "StartRound", "AnswerReads"]),
    ("RaftDisk", &["Sync"]),
    ("RaftMembers", &["AppendMembers"]),
    (
        "RaftEarly",
        &["SendStored", "HandleStored", "SendBareHeartbeat", "HandleHeartbeat", "HandleHeartbeatReply"],
    ),
    ("RaftSnapshots", &["TakeSnapshot", "SendSnapshot", "HandleChunk", "InstallSnapshot"]),
    ("RaftRejoin", &["Wipe", "AskToJoin", "HandleJoin", "SendAdmit", "HandleAdmit"]),
    ("RaftFollowerReads", &["ForwardRead", "HandleReadIndex", "HandleReadIndexReply", "AnswerFollowerRead"]),
    ("RaftLeases", &["ReadByLease", "RefuseForLease"]),
    ("RaftTransfer", &["SendTimeoutNow", "HandleTimeoutNow"]),
    ("RaftSessions", &["AppendExpiry"]),
    ("FullRaftTrace", &["StorePromise"]),
];

impl Conforms for FullRaft {
    const SPEC: &'static str = "raft/FullRaft";
    const TELLS_SYNCS: bool = true;

    fn unsupported_request_reason(request: &Request<Command>) -> Option<&'static str> {
        let Request::Command(command) = request else { return None };
        crate::conform::executed::unknown_command(command)
    }

    fn module_of(action: &str) -> &'static str {
        MODULES.iter().find(|(_, actions)| actions.contains(&action)).map_or("Raft", |(module, _)| module)
    }

    fn unsupported_reason(settings: &Settings, nodes: u32) -> Option<&'static str> {
        let lacks_one =
            settings.members.iter().chain(&settings.spares).any(|id| !(1..=nodes).contains(&id.0));
        lacks_one.then_some("its settings name a server that is not among its nodes")
    }

    fn constants(settings: &Settings, nodes: u32) -> Vec<(&'static str, Json)> {
        let features = [
            settings.send_early.then_some("early"),
            settings.lease_drift_ppm.is_some().then_some("leases"),
            settings.follower_reads.then_some("follower-reads"),
        ];
        vec![
            ("Server", json!(names(nodes))),
            ("SlowDisks", json!(names(nodes))),
            ("FirstVoters", settings.members.iter().map(NodeId::to_string).collect()),
            ("Features", features.into_iter().flatten().collect()),
        ]
    }

    fn actions(step: &NodeStep<'_, FullNode>) -> Vec<(usize, Json)> {
        let mut actions = Vec::new();
        if let Some(action) = action_of_input(step) {
            actions.push((0, with_message(action, step)));
        }

        for (at, effect) in step.effects.iter().enumerate() {
            let action = match effect {
                Effect::Event(event) => {
                    let Some(action) = action_of_event(event, step) else { continue };
                    let mut action = with_message(action, step);
                    let reads = step
                        .results(at)
                        .filter(|(_, result)| matches!(result, Response::Output(Output::Value(_))));
                    add_answered_reads(&mut action, reads.map(|(caller, _)| id_of(caller)));
                    Some(action)
                }
                Effect::Persist(record) if record.is_promise() => Some(json!({ "action": "StorePromise" })),
                // The spec has no clocks, so it need not know when the length of a pledge is durable.
                Effect::Send(_, message) if message.is_promise_stored() => None,
                // In the spec a request names no addressee, so the same request to several followers is one
                // message.
                Effect::Send(_, message) => action_of_send(&message.body)
                    .filter(|send| actions.last().is_none_or(|(_, last)| last != send)),
                _ => None,
            };
            if let Some(action) = action {
                actions.push((at, action));
            }
        }
        actions
    }

    fn post_state(status: &Status) -> Json {
        let mut post = Raft::post_state(&FullNode::basic_view(status));
        post["snapshotIndex"] = json!(status.snapshot_index.unwrap_or_default().0);
        if let Some(members) = &status.members {
            post["members"] = members_of(members);
        }
        post
    }

    fn on_disk(disk: &Persistent<Command>) -> Json {
        let mut fields = Raft::on_disk(disk);
        fields["snapshotIndex"] = json!(disk.log.snapshot_index().0);
        fields
    }

    fn judge() -> Option<Box<dyn Judge<FullNode>>> {
        Some(Box::new(RaftJudge::default()))
    }

    fn postprocess(actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        with_first_calls(with_unnamed_disks(with_admissions(actions)))
    }
}

/// Adds the message that the step handles, if any, to an action.
fn with_message(mut action: Json, step: &NodeStep<'_, FullNode>) -> Json {
    if let Some(Input::Message(from, message)) = step.input {
        action["m"] = message_of(*from, step.node, message, entry_of);
    }
    action
}

/// The spec has an entry of its own for an admission. In a message that entry looks like any other members,
/// so it is recognised by the position at which a leader appended it. If it does not name the disk that
/// asked, it stays as it is, and the spec rejects it.
fn with_admissions(mut actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
    let mut joins = BTreeMap::new();
    for (_, action) in &mut actions {
        // An action with a floor appends an admission. Its request is remembered by term and index.
        if let Some(floor) = action["floor"].as_u64() {
            joins.insert((action["term"].as_u64(), floor), action["m"].clone());
        }

        // The entries at those positions in later messages are rewritten to the spec's form.
        let Some(prev) = action["m"]["prev"].as_u64() else { continue };
        for (index, entry) in (prev + 1..).zip(action["m"]["entries"].as_array_mut().into_iter().flatten()) {
            if let Some(disks) = entry.as_object_mut().and_then(|fields| fields.remove("disks"))
                && let Some(join) = joins.get(&(entry["term"].as_u64(), index))
                && let Some(server) = join["from"].as_str()
                && disks[server] == join["disk"]
            {
                *entry = json!({ "term": entry["term"], "call": "admission", "server": server, "disk": join["disk"] });
            }
        }
    }
    actions
}

/// In a trace of an earlier version, a server with a replaced disk asks for votes as if it had its first one.
/// This marks such a campaign and the votes that it counts, so that the spec expects no disk in them.
fn with_unnamed_disks(mut actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
    // For each server that has lost a disk, this says whether its latest campaign named none.
    let mut is_unnamed = BTreeMap::new();
    for (_, action) in &mut actions {
        if action["action"] == "Wipe" {
            is_unnamed.insert(action["node"].to_string(), false);
        }

        let starts_election = action["action"] == "StartElection" || action["action"] == "HandleTimeoutNow";
        if (starts_election || action["action"] == "HandleVoteReply")
            && let Some(is_unnamed) = is_unnamed.get_mut(&action["node"].to_string())
        {
            if starts_election {
                *is_unnamed = action.get("disk").is_none();
            }
            if *is_unnamed {
                action["disk"] = json!(0);
            }
        }
    }
    actions
}

/// A server notes no event when it takes a read or its index, so these actions are recognised by the input.
fn action_of_input(step: &NodeStep<'_, FullNode>) -> Option<Json> {
    use RaftEvent::{IgnoredNonsense, ReadByLease, SawCallAgain, TermAdvanced};
    let bypasses_read_path = |effect: &Effect<FullNode>| {
        matches!(
            effect,
            Effect::Event(
                SawCallAgain { .. } | ReadByLease { .. } | TermAdvanced { .. } | IgnoredNonsense { .. }
            )
        )
    };
    let before = step.before?;
    if step.effects.iter().any(bypasses_read_path) {
        return None;
    }

    let leads = before.role == RoleName::Leader;
    match step.input? {
        Input::Request(caller, Request::Command(command)) if leads && Store::is_read_only(command) => {
            Some(json!({ "action": "AskRead", "id": id_of(*caller) }))
        }
        Input::Message(from, message) => match message.body {
            Body::ReadIndex { .. } if leads => Some(json!({ "action": "HandleReadIndex" })),
            Body::ReadIndexReply { .. }
                if (before.leader, before.current_term) == (Some(*from), message.term) =>
            {
                Some(json!({ "action": "HandleReadIndexReply" }))
            }
            _ => None,
        },
        _ => None,
    }
}

fn action_of_event(event: &RaftEvent, step: &NodeStep<'_, FullNode>) -> Option<Json> {
    let action = event.action()?;
    let (sender, body) = match step.input {
        Some(Input::Message(from, message)) => (*from, Some(&message.body)),
        _ => (step.node, None),
    };

    Some(match *event {
        // The heartbeats become actions through the `Send` effects that follow this event.
        RaftEvent::SentHeartbeat { .. } => return None,
        RaftEvent::BecameCandidate { .. } => {
            let action = if matches!(body, Some(Body::TimeoutNow)) { "HandleTimeoutNow" } else { action };
            // A candidate with a replaced disk puts the disk's number in its requests, and the spec needs
            // that number.
            let named = step.effects.iter().find_map(|effect| match effect {
                Effect::Send(_, message) => candidate_disk(message),
                _ => None,
            });
            match named {
                Some(disk) => json!({ "action": action, "disk": disk }),
                None => json!({ "action": action }),
            }
        }
        RaftEvent::PreVoted { why, .. } | RaftEvent::Voted { why, .. } if why.0 == Some(Refusal::Lease) => {
            json!({ "action": "RefuseForLease" })
        }
        RaftEvent::Appended { client, number, .. } => {
            json!({ "action": action, "call": { "client": client.0, "number": number } })
        }
        RaftEvent::CommitAdvanced { index, .. } => json!({ "action": action, "index": index.0 }),
        RaftEvent::TookSnapshot { index, base, .. } => {
            json!({ "action": action, "index": index.0, "base": base.0 })
        }
        RaftEvent::AppendedMembers { ref members, .. } => {
            json!({ "action": action, "members": members_of(members) })
        }
        RaftEvent::BeganAdmission { term, floor, .. } => {
            // The admission is a no-op, and not a members entry, if the log records the disk already.
            let appends_no_op = step.effects.iter().any(|effect| {
                let Effect::Persist(Record::Append { entries, .. }) = effect else { return false };
                entries.iter().any(|entry| matches!(entry.payload, Payload::NoOp))
            });
            if appends_no_op {
                json!({ "action": action, "noOp": true })
            } else {
                json!({ "action": action, "term": term.0, "floor": floor.0 })
            }
        }
        RaftEvent::SentTimeoutNow { to, .. } => json!({ "action": action, "to": to.to_string() }),
        RaftEvent::ReadByLease { client, number, .. } => {
            json!({ "action": action, "id": id_of(Caller { client, number, via: sender }) })
        }
        RaftEvent::AnsweredFollowerRead { index, client, number } => {
            json!({ "action": action, "id": id_of(Caller { client, number, via: step.node }), "index": index.0 })
        }
        _ => json!({ "action": action }),
    })
}

/// Returns the action of the spec that only sends this message, if there is one. The spec sends other
/// messages as part of an event's action.
fn action_of_send(body: &Body<Command>) -> Option<Json> {
    Some(match body {
        Body::AppendEntries(append) => super::sends(append),
        Body::Heartbeat { committed, .. } => {
            json!({ "action": "SendBareHeartbeat", "index": committed.last_log_index.0 })
        }
        Body::Stored { .. } => json!({ "action": "SendStored" }),
        Body::InstallSnapshot(chunk) => {
            json!({ "action": "SendSnapshot", "index": chunk.head.last.last_log_index.0, "part": part_of(chunk) })
        }
        Body::InstallPiece(piece) => {
            json!({ "action": "SendSnapshot", "index": piece.index().0, "part": part_of_piece(piece) })
        }
        Body::ReadIndex { caller, .. } => json!({ "action": "ForwardRead", "id": id_of(*caller) }),
        _ => return None,
    })
}

fn entry_of(entry: &Entry<Command>) -> Json {
    let mut json = match &entry.payload {
        Payload::NoOp => json!({ "call": "no-op" }),
        Payload::Command { client, number, .. } => {
            json!({ "call": "command", "client": client.0, "number": number })
        }
        Payload::Members(members) => {
            // Only `with_admissions` reads the disks, and it takes them out.
            let disks: Json =
                members.disks().iter().map(|(id, disk)| (id.to_string(), disk.number)).collect();
            json!({ "call": "members", "members": members_of(members), "disks": disks })
        }
        Payload::ExpireSessions => json!({ "call": "expiry" }),
    };
    json["term"] = json!(entry.term.0);
    json
}
