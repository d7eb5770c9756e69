//! The messages between coordinators and participants.
//!
//! Each message carries a `TxnId`: the client, the call number, and the coordinator's incarnation number (its
//! "life").
use alloc::{sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::macros::Message;

use crate::{Branch, List, TxnId};

/// A message about one transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub struct TwoPhaseMessage {
    /// The transaction concerned.
    pub txn: TxnId,
    /// What the sender asks or reports.
    #[message(nested)]
    pub body: Body,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(rename_all = "snake_case")]
pub enum Body {
    /// The coordinator asks: can you commit this?
    Prepare(Arc<Branch>),
    /// A yes vote, with the results of the branch's reads.
    ///
    /// The transaction id identifies the `Prepare` that the vote answers. The id contains the coordinator's
    /// incarnation number, which is durable before `Prepare` is sent, and a call runs only once in each
    /// incarnation. Only a lost disk could repeat an id, and the protocol does not tolerate one.
    VoteYes {
        /// The list that each read saw, in the order of the operations.
        reads: Vec<List>,
    },
    /// A no vote, matched to its `Prepare` by the transaction id. The refusal is durable before it is sent,
    /// so the sender never votes yes.
    VoteNo,
    /// The decision to commit. It also answers an `Inquire` with the same transaction id. A commit is durable
    /// before it is sent, so a delayed copy is still valid.
    Commit,
    /// The decision to abort. It also answers an `Inquire` with the same transaction id.
    ///
    /// A coordinator also sends `Abort` for a commit that it has forgotten, if the `Inquire` was delayed.
    /// This is harmless: the coordinator forgets a commit only when every participant has the commit on disk,
    /// and a participant that is not prepared ignores an abort.
    Abort,
    /// A participant has the commit on disk. (An abort is not acknowledged: a participant that missed it
    /// asks, and is told the same.) Transaction ids are never reused, so a delayed copy is still valid.
    Ack,
    /// A participant in doubt asks the coordinator and the other participants.
    Inquire,
}
