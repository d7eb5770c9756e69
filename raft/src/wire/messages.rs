//! Decodes each message into an [`Rpc`], and builds the messages whose encoded form differs from that.
use alloc::sync::Arc;

use synod_protocol::{DiskId, round::Round};

use super::disk::{pack, unpack};
use crate::{
    AppendEntries, Body, Entry, Index, LastLog, Outcome, RaftMessage, Term,
    lease::PledgeId,
    rpc::{Candidacy, Rpc},
};

/// The plain forms of a pre-vote and its reply belong to this campaign of a term.
const FIRST_CAMPAIGN: u64 = 1;

/// The plain forms of a vote request and its reply belong to this disk of the candidate.
const FIRST_DISK: u64 = 0;

impl<C> RaftMessage<C> {
    #[inline]
    pub(crate) fn decode(&self) -> Rpc<'_, C> {
        match self.body {
            Body::RequestVote(last_log) => {
                Rpc::RequestVote { last_log, candidacy: Candidacy { disk: FIRST_DISK, is_successor: false } }
            }
            Body::RequestVoteAsSuccessor(last_log) => {
                Rpc::RequestVote { last_log, candidacy: Candidacy { disk: FIRST_DISK, is_successor: true } }
            }
            Body::RequestVoteWithDisk { disk, last_log, is_successor } => {
                Rpc::RequestVote { last_log, candidacy: Candidacy { disk, is_successor } }
            }
            Body::RequestVoteReply { granted } => Rpc::RequestVoteReply { disk: FIRST_DISK, granted },
            Body::RequestVoteWithDiskReply { disk, granted } => Rpc::RequestVoteReply { disk, granted },
            Body::AppendEntries(ref append) => {
                Rpc::AppendEntries { append, round: Round::decode(append.round) }
            }
            Body::AppendEntriesReply { round, outcome } => {
                Rpc::AppendEntriesReply { round: Round::decode(round), outcome }
            }
            Body::PreVote(last_log) => Rpc::PreVote { campaign: FIRST_CAMPAIGN, last_log },
            Body::PreVoteAgain { campaign, last_log } => Rpc::PreVote { campaign, last_log },
            Body::PreVoteReply { granted } => Rpc::PreVoteReply { campaign: FIRST_CAMPAIGN, granted },
            Body::PreVoteAgainReply { campaign, granted } => Rpc::PreVoteReply { campaign, granted },
            Body::Heartbeat { committed, round } => Rpc::Heartbeat { committed, round: Round::decode(round) },
            Body::HeartbeatReply { round } => Rpc::HeartbeatReply { round: Round::decode(round) },
            Body::Stored { index } if self.is_promise_stored() => {
                Rpc::PledgeStored(PledgeId::from_index(index))
            }
            Body::Stored { index } => Rpc::LogStored { index },
            Body::InstallSnapshot(ref chunk) => Rpc::InstallSnapshot(chunk),
            Body::InstallPiece(ref piece) => Rpc::InstallPiece(piece),
            Body::InstallSnapshotReply { index, end, received } => {
                Rpc::InstallSnapshotReply { index, end, received }
            }
            Body::TimeoutNow => Rpc::TimeoutNow,
            Body::ReadIndex { caller, ref command } => Rpc::ReadIndex { caller, command },
            Body::ReadIndexReply { caller, ref command, committed } => {
                Rpc::ReadIndexReply { caller, command, committed }
            }
            Body::Join { disk } => Rpc::Join { disk: unpack(disk) },
            Body::Admit { disk, floor } => Rpc::Admit { disk: unpack(disk), floor },
        }
    }
}

/// Each function picks the oldest form that can hold its arguments.
impl<C> Body<C> {
    pub(crate) fn request_vote(last_log: LastLog, candidacy: Candidacy) -> Self {
        match candidacy {
            Candidacy { disk: FIRST_DISK, is_successor: false } => Body::RequestVote(last_log),
            Candidacy { disk: FIRST_DISK, is_successor: true } => Body::RequestVoteAsSuccessor(last_log),
            Candidacy { disk, is_successor } => Body::RequestVoteWithDisk { disk, last_log, is_successor },
        }
    }

    pub(crate) fn vote_reply(disk: u64, granted: bool) -> Self {
        match disk {
            FIRST_DISK => Body::RequestVoteReply { granted },
            _ => Body::RequestVoteWithDiskReply { disk, granted },
        }
    }

    pub(crate) fn pre_vote(campaign: u64, last_log: LastLog) -> Self {
        match campaign {
            FIRST_CAMPAIGN => Body::PreVote(last_log),
            _ => Body::PreVoteAgain { campaign, last_log },
        }
    }

    pub(crate) fn pre_vote_reply(campaign: u64, granted: bool) -> Self {
        match campaign {
            FIRST_CAMPAIGN => Body::PreVoteReply { granted },
            _ => Body::PreVoteAgainReply { campaign, granted },
        }
    }

    pub(crate) fn append_entries(
        prev_log_index: Index,
        prev_log_term: Term,
        entries: Arc<[Entry<C>]>,
        leader_commit: Index,
        round: Round,
    ) -> Self {
        let round = round.encode();
        Body::AppendEntries(AppendEntries { prev_log_index, prev_log_term, entries, leader_commit, round })
    }

    pub(crate) fn append_reply(round: Round, outcome: Outcome) -> Self {
        Body::AppendEntriesReply { round: round.encode(), outcome }
    }

    pub(crate) fn heartbeat(committed: LastLog, round: Round) -> Self {
        Body::Heartbeat { committed, round: round.encode() }
    }

    pub(crate) fn heartbeat_reply(round: Round) -> Self {
        Body::HeartbeatReply { round: round.encode() }
    }

    pub(crate) fn join(disk: DiskId) -> Self {
        Body::Join { disk: pack(disk) }
    }

    pub(crate) fn admit(disk: DiskId, floor: Index) -> Self {
        Body::Admit { disk: pack(disk), floor }
    }
}
