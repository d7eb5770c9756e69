//! Maps each form of Raft's messages to the records that the specs have in `msgs`.
//!
//! Trace validation compares this JSON with the messages of `Raft.tla` and `FullRaft.tla`. An object with the
//! key `$set` becomes a TLA+ set.
use serde_json::{Value as Json, json};
use synod_protocol::{Caller, Message, NodeId, round::Round};
use synod_raft::{
    Body, Chunk, Entry, Members, Outcome, RaftMessage, SnapshotHead, SnapshotPiece, unpack_disk,
};

use super::Command;

/// Converts a message. The two specs differ only in the form of log entries, which `entry_of` supplies.
pub(super) fn message_of(
    from: NodeId,
    to: NodeId,
    message: &RaftMessage<Command>,
    entry_of: fn(&Entry<Command>) -> Json,
) -> Json {
    let to = to.to_string();
    let mut json = match &message.body {
        Body::PreVote(last)
        | Body::PreVoteAgain { last_log: last, .. }
        | Body::RequestVote(last)
        | Body::RequestVoteWithDisk { last_log: last, is_successor: false, .. } => {
            json!({ "lastTerm": last.last_log_term.0, "lastIndex": last.last_log_index.0 })
        }
        Body::RequestVoteAsSuccessor(last)
        | Body::RequestVoteWithDisk { last_log: last, is_successor: true, .. } => {
            json!({ "lastTerm": last.last_log_term.0, "lastIndex": last.last_log_index.0, "successor": true })
        }
        Body::PreVoteReply { granted }
        | Body::PreVoteAgainReply { granted, .. }
        | Body::RequestVoteReply { granted }
        | Body::RequestVoteWithDiskReply { granted, .. } => json!({ "granted": granted, "to": to }),
        Body::AppendEntries(append) => json!({
            "prev": append.prev_log_index.0,
            "prevTerm": append.prev_log_term.0,
            "entries": append.entries.iter().map(entry_of).collect::<Vec<_>>(),
            "commit": append.leader_commit.0,
            "round": Round::decode(append.round).number,
        }),
        Body::AppendEntriesReply { round, outcome } => {
            let (outcome, index) = match outcome {
                Outcome::Matched { index } => ("matched", index.0),
                Outcome::Conflict { prev_log_index, .. } => ("conflict", prev_log_index.0),
                Outcome::StaleTerm => ("stale", 0),
            };
            json!({ "outcome": outcome, "index": index, "round": Round::decode(*round).number })
        }
        Body::Heartbeat { committed, round } => json!({
            "commit": committed.last_log_index.0,
            "commitTerm": committed.last_log_term.0,
            "round": Round::decode(*round).number,
        }),
        Body::HeartbeatReply { round } => json!({ "round": Round::decode(*round).number }),
        Body::Stored { index } => json!({ "index": index.0 }),
        Body::InstallSnapshot(chunk) => install_of(&chunk.head, &part_of(chunk)),
        Body::InstallPiece(piece) => install_of(&piece.head, &part_of_piece(piece)),
        Body::InstallSnapshotReply { index, end, received } => {
            json!({ "index": index.0, "end": end, "received": received })
        }
        Body::TimeoutNow => json!({ "to": to }),
        Body::ReadIndex { caller, .. } => json!({ "id": id_of(*caller) }),
        Body::ReadIndexReply { caller, committed, .. } => json!({
            "id": id_of(*caller),
            "commit": committed.last_log_index.0,
            "commitTerm": committed.last_log_term.0,
        }),
        Body::Join { disk } => json!({ "disk": unpack_disk(*disk).number }),
        Body::Admit { disk, floor } => {
            json!({ "disk": unpack_disk(*disk).number, "floor": floor.0, "to": to })
        }
    };

    if let Body::RequestVoteWithDisk { disk, .. } | Body::RequestVoteWithDiskReply { disk, .. } = message.body
    {
        json["disk"] = json!(disk);
    }
    json["type"] = json!(message.kind());
    json["term"] = json!(message.term.0);
    json["from"] = json!(from.to_string());
    json
}

/// Returns the number of the candidate's disk, if this is a vote request from a disk that has replaced
/// another.
pub(super) fn candidate_disk(message: &RaftMessage<Command>) -> Option<u64> {
    match message.body {
        Body::RequestVoteWithDisk { disk, .. } => Some(disk),
        _ => None,
    }
}

pub(super) fn members_of(members: &Members) -> Json {
    let set = |nodes: &[NodeId]| json!({ "$set": nodes.iter().map(NodeId::to_string).collect::<Vec<_>>() });
    json!({
        "voters": set(members.voters()),
        "outgoing": set(members.outgoing()),
        "learners": set(members.learners()),
    })
}

fn install_of(head: &SnapshotHead, part: &Json) -> Json {
    json!({
        "lastIndex": head.last.last_log_index.0,
        "lastTerm": head.last.last_log_term.0,
        "members": members_of(&head.members),
        "part": part,
        "round": 0,
    })
}

/// Returns the range that a piece of a large snapshot covers. The spec treats it like a chunk of a small one.
pub(super) fn part_of_piece<C>(piece: &SnapshotPiece<C>) -> Json {
    json!({ "offset": piece.offset, "end": piece.end, "size": piece.head.bytes })
}

/// Returns the range of its snapshot that a chunk covers.
pub(super) fn part_of(chunk: &Chunk) -> Json {
    json!({ "offset": chunk.offset, "end": chunk.end(), "size": chunk.head.bytes })
}

/// Identifies a read by its call, and by the server that the client asked.
pub(super) fn id_of(caller: Caller) -> Json {
    json!({ "call": format!("{}#{}", caller.client, caller.number), "via": caller.via.to_string() })
}
