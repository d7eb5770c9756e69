//! A message as the handlers see it, with one variant for each meaning. `wire` decodes a
//! [`RaftMessage`](crate::RaftMessage) into this.
use synod_protocol::{Caller, DiskId, Shared, round::Round};

use crate::{AppendEntries, Chunk, Index, LastLog, Outcome, SnapshotPiece, lease::PledgeId};

/// A request or a reply. It borrows from the message, so decoding copies no data. [`Body`](crate::Body)
/// documents the fields.
#[derive(Debug, PartialEq)]
pub(crate) enum Rpc<'a, C> {
    RequestVote { last_log: LastLog, candidacy: Candidacy },
    RequestVoteReply { disk: u64, granted: bool },
    AppendEntries { append: &'a AppendEntries<C>, round: Round },
    AppendEntriesReply { round: Round, outcome: Outcome },

    // The other messages go beyond Figure 2.
    PreVote { campaign: u64, last_log: LastLog },
    PreVoteReply { campaign: u64, granted: bool },
    Heartbeat { committed: LastLog, round: Round },
    HeartbeatReply { round: Round },
    LogStored { index: Index },
    PledgeStored(PledgeId),
    InstallSnapshot(&'a Chunk),
    InstallPiece(&'a SnapshotPiece<C>),
    InstallSnapshotReply { index: Index, end: usize, received: usize },
    TimeoutNow,
    ReadIndex { caller: Caller, command: &'a Shared<C> },
    ReadIndexReply { caller: Caller, command: &'a Shared<C>, committed: LastLog },
    Join { disk: DiskId },
    Admit { disk: DiskId, floor: Index },
}

/// The arguments of RequestVote that go beyond Figure 2. The default is the paper's plain candidate.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Candidacy {
    /// How often the candidate's disk has been replaced. A vote echoes this (`rejoin.rs`).
    pub(crate) disk: u64,
    /// Whether the leader has named this candidate as its successor (`transfer.rs`).
    pub(crate) is_successor: bool,
}
