//! Reads the messages of Raft that have several forms, or a packed field.
use synod_raft::{Body, unpack_disk};

pub(super) fn is_pre_vote<C>(body: &Body<C>) -> bool {
    matches!(body, Body::PreVote(_) | Body::PreVoteAgain { .. })
}

pub(super) fn is_pre_vote_reply<C>(body: &Body<C>) -> bool {
    matches!(body, Body::PreVoteReply { .. } | Body::PreVoteAgainReply { .. })
}

pub(super) fn is_vote_request<C>(body: &Body<C>) -> bool {
    matches!(body, Body::RequestVote(_) | Body::RequestVoteAsSuccessor(_) | Body::RequestVoteWithDisk { .. })
}

/// Returns whether a candidate asks for a vote because the leader has named it as its successor.
pub(super) fn is_from_successor<C>(body: &Body<C>) -> bool {
    matches!(body, Body::RequestVoteAsSuccessor(_) | Body::RequestVoteWithDisk { is_successor: true, .. })
}

/// Returns the number of the disk that asks to be admitted.
pub(super) fn joining_disk<C>(body: &Body<C>) -> Option<u64> {
    match body {
        Body::Join { disk } => Some(unpack_disk(*disk).number),
        _ => None,
    }
}
