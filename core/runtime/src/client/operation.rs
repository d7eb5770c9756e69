//! The calls that a client can make, and the gRPC request of each.
use tonic::Status;

use super::Channel;
use crate::proto::{
    self, Session, admin_client::AdminClient, calls_client::CallsClient, kv_client::KvClient,
};

/// A call of a [`Client`](crate::Client). A node refuses a request of more than 1 MiB.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Operation {
    /// Reads a key. The outcome is [`Outcome::Value`].
    Get {
        /// Any text can be a key.
        key: String,
    },
    /// Writes a key, whatever it holds.
    Put {
        /// The key, which is created if it is absent.
        key: String,
        /// The empty text is a value too, and does not delete the key.
        value: String,
    },
    /// Extends the value of a key.
    Append {
        /// An absent key counts as empty.
        key: String,
        /// The text to add at the end, without a separator.
        value: String,
    },
    /// Removes a key and its value.
    Delete {
        /// An absent key is not an error.
        key: String,
    },
    /// Replaces a value atomically if it is the expected one. The outcome is [`Outcome::Set`].
    CompareAndSet {
        /// An absent key matches nothing; use [`Operation::PutIfAbsent`] for it.
        key: String,
        /// The whole value that the key must hold.
        expected: String,
        /// The value that replaces it.
        value: String,
    },
    /// Replaces all members: a node in neither list is removed.
    Members {
        /// The ids of the new voters. A majority of them must be live, unless the client is
        /// [forced](crate::Client::forced).
        voters: Vec<u32>,
        /// The ids of the nodes that get the log, but have no vote.
        learners: Vec<u32>,
    },
    /// Makes another node the leader. Raft denies that during a change of members.
    Transfer {
        /// The id of a voter.
        to: u32,
    },
    /// A request of any algorithm, in JSON.
    Call(String),
    /// Puts the value if the key holds nothing. The outcome is [`Outcome::Set`].
    PutIfAbsent {
        /// A key with the empty text is not absent.
        key: String,
        /// The key's first value.
        value: String,
    },
    /// Adds, moves and removes members of a Raft cluster in one step. The client sets the session.
    EditMembers(proto::EditMembersRequest),
    /// Ends a change of members that still waits for its new voters.
    CancelMembers,
}

/// The purpose of a series of attempts. Only an unanswered write may have changed anything.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Session,
    Read,
    Write,
}

impl Operation {
    pub(super) fn purpose(&self) -> Purpose {
        if matches!(self, Operation::Get { .. }) { Purpose::Read } else { Purpose::Write }
    }

    /// Names the span of the call.
    pub(super) fn name(&self) -> &'static str {
        match self {
            Operation::Get { .. } => "get",
            Operation::Put { .. } => "put",
            Operation::Append { .. } => "append",
            Operation::Delete { .. } => "delete",
            Operation::CompareAndSet { .. } | Operation::PutIfAbsent { .. } => "cas",
            Operation::Members { .. } | Operation::EditMembers(_) | Operation::CancelMembers => "members",
            Operation::Transfer { .. } => "transfer",
            Operation::Call(_) => "call",
        }
    }
}

/// The result of an [`Operation`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// An unconditional write, or a change of members or leader, has taken effect.
    Done,
    /// The result of a read, or `None` for an absent key. A stored number comes as its digits.
    Value(Option<String>),
    /// Whether a conditional write has found its condition true, and has taken effect.
    Set(bool),
    /// The algorithm's response to an [`Operation::Call`].
    Json(String),
}

/// Makes one attempt at one node. The session identifies the call, so that the cluster recognises a retry.
pub(super) async fn attempt_once(
    channel: Channel,
    session: Option<Session>,
    operation: Operation,
) -> Result<Outcome, Status> {
    let mut kv = KvClient::new(channel.clone()).max_decoding_message_size(usize::MAX);
    let mut admin = AdminClient::new(channel.clone());
    let done = |_| Outcome::Done;
    match operation {
        Operation::Get { key } => {
            kv.get(proto::GetRequest { key, session }).await.map(|it| Outcome::Value(it.into_inner().value))
        }
        Operation::Put { key, value } => kv.put(proto::PutRequest { key, value, session }).await.map(done),
        Operation::Append { key, value } => {
            kv.append(proto::PutRequest { key, value, session }).await.map(done)
        }
        Operation::Delete { key } => kv.delete(proto::DeleteRequest { key, session }).await.map(done),
        Operation::CompareAndSet { key, expected, value } => {
            let request = proto::CompareAndSetRequest { key, expected, value, session };
            kv.compare_and_set(request).await.map(|it| Outcome::Set(it.into_inner().was_set))
        }
        Operation::PutIfAbsent { key, value } => {
            let request = proto::PutRequest { key, value, session };
            kv.put_if_absent(request).await.map(|it| Outcome::Set(it.into_inner().was_set))
        }
        Operation::Members { voters, learners } => {
            admin.members(proto::MembersRequest { voters, learners, session }).await.map(done)
        }
        Operation::EditMembers(edit) => {
            admin.edit_members(proto::EditMembersRequest { session, ..edit }).await.map(done)
        }
        Operation::CancelMembers => {
            admin.cancel_members(proto::CancelMembersRequest { session }).await.map(done)
        }
        Operation::Transfer { to } => admin.transfer(proto::TransferRequest { to, session }).await.map(done),
        Operation::Call(json) => request_once(channel, session, json).await.map(|it| Outcome::Json(it.json)),
    }
}

pub(super) async fn request_once(
    channel: Channel,
    session: Option<Session>,
    json: String,
) -> Result<proto::CallResponse, Status> {
    let mut calls = CallsClient::new(channel).max_decoding_message_size(usize::MAX);
    Ok(calls.call(proto::CallRequest { json, session }).await?.into_inner())
}
