//! The requests that clients and operators send to a [`Server`](crate::Server), and the responses.
//!
//! In JSON, a request or response cannot hold a number beyond 64 bits, or look like one of Raft's own, such
//! as `{"compact_log":5}` or `"members_changed"`. Binary formats and the typed client have neither limit.
use alloc::{boxed::Box, vec::Vec};
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId};

use crate::{Index, Members, MembersEdit};

mod format;

/// A call. In a readable format such as JSON, a command stands alone, without the name of its variant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Request<C> {
    /// Makes exactly these servers the members (§6). Learners get the log, and do not vote.
    ///
    /// A late duplicate is recognised for the last 16 clients that changed the members.
    ChangeMembers {
        /// All servers that are to vote, including those that already do.
        voters: Vec<NodeId>,
        /// All servers that are to get the log without voting.
        learners: Vec<NodeId>,
    },
    /// Makes this voter the leader (dissertation §3.10).
    TransferLeadership(NodeId),
    /// A command of the state machine. Read-only ones are answered without the log.
    Command(C),
    /// Changes the members relative to those that the leader has when it takes the call.
    EditMembers(Box<MembersEdit>),
    /// Ends a change of members that still waits for its new voters.
    CancelMembersChange,
    /// Makes the server that is asked replace its applied entries up to this one by a snapshot (§7), even if
    /// a follower lacks them.
    CompactLog(Index),
}

impl<C> From<C> for Request<C> {
    fn from(command: C) -> Self {
        Request::Command(command)
    }
}

/// The answer to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Response<O> {
    /// The new members are committed. Removed servers may be shut down.
    MembersChanged,
    /// The server that the request named has become the leader.
    LeadershipTransferred,
    /// This attempt was not executed.
    Denied(Denial),
    /// The state machine's result for a command.
    Output(O),
    /// The pending change has ended, and the members are as before.
    MembersChangeCancelled,
    /// The entries are gone from this server's log.
    LogCompacted,
}

/// The reason why this attempt at a call was not executed. Another attempt at the same call may be, or may
/// have been.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Denial {
    /// The new configuration would have no voter.
    NoVoters,
    /// This server is neither a member nor a spare in the settings.
    Stranger(NodeId),
    /// This server appears more than once among the voters and learners.
    ListedTwice(NodeId),
    /// Another change of members or a leadership transfer is in progress. Ask again later.
    ChangeUnderWay,
    /// This new voter did not catch up with the log in time (dissertation §4.2.1).
    NotCaughtUp(NodeId),
    /// This server does not vote, so it cannot become the leader.
    NotAVoter(NodeId),
    /// This successor did not take over in time.
    TransferTimedOut(NodeId),
    /// The client's session has expired, or it never had one. No client with an id up to `up_to` can open a
    /// session any more.
    SessionExpired {
        /// Continue as a new client, with an id above this one.
        up_to: ClientId,
    },
    /// This server cannot be removed, because it is neither a voter nor a learner.
    NotAMember(NodeId),
    /// The [live](MembersEdit::live) servers are no majority of the new voters.
    NoLiveMajority,
    /// Another call has cancelled this change of members.
    Cancelled,
    /// No change of members waits for its new voters.
    NothingToCancel,
    /// The state does not read back from a snapshot, so the log is kept.
    SnapshotFailed,
}

impl fmt::Display for Denial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Denial::NoVoters => f.write_str("the cluster would have no voters: name at least one voter"),
            Denial::Stranger(node) => {
                write!(f, "{node} is unknown: start the servers with it among their spares")
            }
            Denial::ListedTwice(node) => {
                write!(f, "{node} is listed twice: list it once, as a voter or as a learner")
            }
            Denial::ChangeUnderWay => {
                f.write_str("the members or the leader are being changed: ask again later")
            }
            Denial::NotCaughtUp(node) => {
                write!(
                    f,
                    "{node} did not catch up in time: check that it is up, or add it as a learner first"
                )
            }
            Denial::NotAVoter(node) => write!(f, "{node} does not vote, so it cannot lead"),
            Denial::TransferTimedOut(node) => {
                write!(f, "{node} did not take over in time: check that it is up")
            }
            Denial::NotAMember(node) => write!(f, "{node} is not a member"),
            Denial::NoLiveMajority => {
                f.write_str("the new voters would have no live majority: start them first")
            }
            Denial::Cancelled => f.write_str("this change of members was cancelled"),
            Denial::NothingToCancel => f.write_str("no change of members waits for its new voters"),
            Denial::SnapshotFailed => f.write_str("the state does not read back from a snapshot"),
            Denial::SessionExpired { up_to } => {
                write!(f, "the session has expired: continue as a new client, with a number above {up_to}")
            }
        }
    }
}

impl core::error::Error for Denial {}

impl<C: fmt::Display> fmt::Display for Request<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::ChangeMembers { voters, learners } => {
                write!(f, "members {}", Members::new(voters, learners))
            }
            Request::TransferLeadership(to) => write!(f, "transfer to {to}"),
            Request::Command(command) => command.fmt(f),
            Request::EditMembers(edit) => write!(f, "members {edit}"),
            Request::CancelMembersChange => f.write_str("cancel the change of members"),
            Request::CompactLog(up_to) => write!(f, "compact up to {up_to}"),
        }
    }
}

impl<O: fmt::Debug> fmt::Display for Response<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Response::MembersChanged => f.write_str("members changed"),
            Response::LeadershipTransferred => f.write_str("leadership transferred"),
            Response::MembersChangeCancelled => f.write_str("change of members cancelled"),
            Response::LogCompacted => f.write_str("log compacted"),
            Response::Denied(denial) => denial.fmt(f),
            Response::Output(output) => f.write_str(&synod_protocol::readable(output)),
        }
    }
}
