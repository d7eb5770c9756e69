//! Raft's messages: first the RPCs of Figure 2, then those that go beyond it.
//!
//! Each message carries its sender's current term, so the rule for all servers (§5.1) is independent of the
//! message's kind. A request and its reply are two messages, and no server blocks on either.
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Data, Shared, macros::Message};

use crate::{Chunk, Entry, Index, Payload, SnapshotPiece, Term};

/// A message of Raft, from a server whose current term is `term`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "C: Data")]
pub struct RaftMessage<C> {
    /// The sender's current term, by which stale servers are detected (§5.1).
    pub term: Term,
    /// What the sender asks or reports.
    #[message(nested)]
    pub body: Body<C>,
}

/// The content of a message, as it is sent.
///
/// With leases, the high bits of a `round` ask for a lease in a request, and grant one in a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "C: Data")]
pub enum Body<C> {
    /// "Would you vote for me?" (dissertation §9.6). The request begins no new term. This is the sender's
    /// first campaign in its term.
    PreVote(LastLog),
    /// The reply to a pre-vote, matched to its request by term and campaign. Both can repeat after a crash or
    /// a lost disk. A stale grant can then start an election, which is never unsafe.
    PreVoteReply {
        /// Whether the voter would grant its vote (dissertation §9.6).
        granted: bool,
    },
    /// Invoked by candidates to gather votes (§5.2).
    RequestVote(LastLog),
    /// A vote, matched to its request by the term. RequestVote is never sent early, so it leaves only when
    /// its term is durable, and its sender does not campaign in that term again with the same disk. With
    /// another disk it may: see [`Body::RequestVoteWithDisk`].
    RequestVoteReply {
        /// Whether the answer is yes: voteGranted in Figure 2.
        granted: bool,
    },
    /// Invoked by the leader to replicate log entries (§5.3); also used as heartbeat (§5.2).
    AppendEntries(AppendEntries<C>),
    /// The reply to AppendEntries. The term identifies the leadership, and the index and the round identify
    /// the request. Other servers never see two leaderships of one term: a leader sends nothing before its
    /// term is durable, and does not lead it again with a new disk (`rejoin.rs`).
    ///
    /// The reply waits for the follower's disk. If that disk is lost later, the acknowledgement still counts,
    /// because the follower's floor then comes after every entry that it acknowledged.
    ///
    /// The index also shows whether a reply is recent enough for a change of members. A new voter that may
    /// have replied to this leader before has to acknowledge an entry that was appended after the change was
    /// asked for (`membership.rs`).
    AppendEntriesReply {
        /// Echoes the round of the request.
        round: u64,
        /// Whether the logs matched, and where the leader should go on.
        outcome: Outcome,
    },
    /// [`Body::PreVote`] in a later campaign of the same term: the second, the third, ….
    #[message(kind = "PreVote")]
    PreVoteAgain {
        /// Counts the sender's campaigns in this term.
        campaign: u64,
        /// The end of the candidate's log, for the up-to-date check (§5.4.1).
        last_log: LastLog,
    },
    /// The answer to [`Body::PreVoteAgain`]. It is matched to its request by term and campaign, as is
    /// [`Body::PreVoteReply`].
    #[message(kind = "PreVoteReply")]
    PreVoteAgainReply {
        /// Echoes the campaign of the request.
        campaign: u64,
        /// Whether the voter would grant its vote (dissertation §9.6).
        granted: bool,
    },
    /// A heartbeat that asks nothing about the log. A follower that has the entry `committed` may apply it.
    Heartbeat {
        /// The term and index of a committed entry.
        committed: LastLog,
        /// Counts the leader's rounds of confirming its leadership.
        round: u64,
    },
    /// The answer to a heartbeat, which confirms reads and leases. It is matched to its request by term and
    /// round.
    ///
    /// The reply only says that its sender has voted in no later term. A crash cannot make that false, so the
    /// reply may leave before its term is durable. A lost disk could hide such a vote. But if that vote has
    /// elected a leader, no leader of an earlier term can readmit the voter (`rejoin.rs`), so the voter sends
    /// it no such reply.
    ///
    /// A late reply may be from a server that is down by now, so it never shows that a new voter has caught
    /// up.
    HeartbeatReply {
        /// Echoes the round of the request.
        round: u64,
    },
    /// A leader sends this message to itself, and its arrival shows that the leader's log is durable up to
    /// `index`. A copy that arrives after a crash is harmless, because the server does not lead that term
    /// again.
    ///
    /// With leases, a follower sends itself one of term 0, to learn that the length of its pledge is durable.
    Stored {
        /// The last entry on the leader's disk.
        index: Index,
    },
    /// Figure 13. A chunk without data asks how much the follower has.
    InstallSnapshot(Chunk),
    /// The follower has `received` bytes of the snapshot up to `index`. `end` echoes the end of the chunk.
    ///
    /// The term, the index and `end` can repeat, and `received` may be that of a lost disk. That only costs a
    /// chunk: the follower accepts only the next bytes, and acknowledges the whole snapshot with a
    /// [`Body::AppendEntriesReply`].
    InstallSnapshotReply {
        /// The last entry that the snapshot includes.
        index: Index,
        /// Echoes the offset at which the chunk ended.
        end: usize,
        /// The offset at which the leader should go on.
        received: usize,
    },
    /// The leader names the receiver as its successor (dissertation §3.10). The message is valid throughout
    /// its term, even if it is delayed or duplicated. This is as safe as an early timeout, because its sender
    /// uses no lease for the rest of the term.
    TimeoutNow,
    /// The successor's [`Body::RequestVote`]. No lease binds its voters.
    #[message(kind = "RequestVote")]
    RequestVoteAsSuccessor(LastLog),
    /// A follower asks how much it has to apply before it answers this read (dissertation §6.4).
    ReadIndex {
        /// The call to answer.
        caller: Caller,
        /// The read-only command, which the reply brings back to the follower.
        command: Shared<C>,
    },
    /// The leader's read index, matched to its request by the call. A client never reuses a call number, so
    /// the index was taken after the call began, even if the follower has restarted since.
    ReadIndexReply {
        /// The call to answer.
        caller: Caller,
        /// The read-only command, which the reply brings back to the follower.
        command: Shared<C>,
        /// The read index with its term: the entry to apply before answering.
        committed: LastLog,
    },
    /// The sender's disk was replaced, and it asks to be admitted.
    Join {
        /// The server's disk. A real node also puts its nonce here (`wire/disk.rs`).
        disk: u64,
    },
    /// The leader has committed the entry `floor` of its term since it heard of that disk.
    ///
    /// The disk number matches this reply to a [`Body::Join`]. A crash cannot make that number repeat,
    /// because it is assigned when the disk is replaced. Each new disk of a server must have a higher number,
    /// because a leader takes a `Join` with a lower one for a late message.
    Admit {
        /// Echoes the disk of the request.
        disk: u64,
        /// The entry of the admission. The admitted server votes for no log that ends before it.
        floor: Index,
    },
    /// The [`Body::RequestVote`] of a server whose disk was replaced `disk` times. The server may have
    /// campaigned in this term with an earlier disk and an older log, and votes for that log may still be in
    /// flight.
    #[message(kind = "RequestVote")]
    RequestVoteWithDisk {
        /// How often the server's disk has been replaced.
        disk: u64,
        /// The end of the candidate's log, for the up-to-date check (§5.4.1).
        last_log: LastLog,
        /// Whether the leader named this candidate, as in [`Body::RequestVoteAsSuccessor`].
        is_successor: bool,
    },
    /// A vote, matched to its request by term and disk. A [`Body::RequestVoteReply`] answers a request of
    /// disk 0.
    #[message(kind = "RequestVoteReply")]
    RequestVoteWithDiskReply {
        /// Echoes the disk of the request.
        disk: u64,
        /// Whether the answer is yes: voteGranted in Figure 2.
        granted: bool,
    },
    /// [`Body::InstallSnapshot`] for a snapshot in pieces. It has the same replies.
    #[message(kind = "InstallSnapshot")]
    InstallPiece(SnapshotPiece<C>),
}

/// The last entry of a log or of a prefix. The up-to-date check (§5.4.1) uses the candidate's.
///
/// It compares as the check does: "If the logs have last entries with different terms, then the log with
/// the later term is more up-to-date. If the logs end with the same term, then whichever log is longer".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct LastLog {
    // The derived order compares the term first: keep it first.
    /// The term of the last entry, or 0 for a new log.
    pub last_log_term: Term,
    /// The index of the last entry, or 0 for a new log.
    pub last_log_index: Index,
}

/// Arguments of AppendEntries (Figure 2), and the leader's round.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub struct AppendEntries<C> {
    /// The index of the entry just before the new ones.
    pub prev_log_index: Index,
    /// The term of that entry. The follower refuses unless its own entry there has this term.
    pub prev_log_term: Term,
    /// Shared by the messages to all followers that lack the same entries. Empty for a heartbeat.
    pub entries: Arc<[Entry<C>]>,
    /// The highest index that the leader knows to be committed.
    pub leader_commit: Index,
    /// Counts the leader's rounds of confirming its leadership, for reads (dissertation §6.4).
    pub round: u64,
}

impl<C> AppendEntries<C> {
    /// Returns whether a correct leader of this term could have sent it. Terms never decrease along a log,
    /// and never exceed the leader's. Term 0 has no leader.
    pub(crate) fn is_well_formed(&self, term: Term) -> bool {
        let terms = self.entries.iter().map(|entry| entry.term);
        let last_term = self.entries.last().map_or(self.prev_log_term, |entry| entry.term);
        let has_bad_members = |entry: &Entry<C>| match &entry.payload {
            Payload::Members(members) => !members.is_well_formed(),
            _ => false,
        };

        term > Term(0)
            && self.entries.first().is_none_or(|entry| entry.term > Term(0))
            && core::iter::once(self.prev_log_term).chain(terms).is_sorted()
            && last_term <= term
            && !self.entries.iter().any(has_bad_members)
    }
}

/// The result of an AppendEntries, in its receiver's term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// The follower's log equals the leader's up to here: the last entry *that the request covered*, which
    /// need not be the follower's last.
    Matched {
        /// The end of the common prefix, which raises the leader's matchIndex.
        index: Index,
    },
    /// "Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm".
    Conflict {
        /// Echoes the request's index, so that the leader recognises a late reply.
        prev_log_index: Index,
        /// The term of the follower's entry there; `None` if its log is shorter.
        term: Option<Term>,
        /// The first index that the follower stores for that term, or the one after its last.
        first_index: Index,
    },
    /// The request has an earlier term than its receiver. The sender learns the later term from the reply.
    StaleTerm,
}
