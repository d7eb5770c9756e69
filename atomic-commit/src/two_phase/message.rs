//! The messages between coordinators and participants.
//!
//! A transaction's name is its `TxnId`: the client, the call number, and the coordinator's incarnation number
//! (its "life").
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
    /// The transaction's name ties a vote to its `Prepare`. The name has the coordinator's life in it, which
    /// is durable before the `Prepare` leaves, and a call runs once in a life. Only a lost disk repeats a
    /// name, and the protocol does not survive one.
    VoteYes {
        /// The list that each read saw, in the order of the operations.
        reads: Vec<List>,
    },
    /// No. It is tied to its transaction as a yes is. The refusal is durable before it leaves, so the sender
    /// never votes yes.
    VoteNo,
    /// The decision, also as the answer to `Inquire`. The transaction's name ties it to the question. A
    /// commit is durable before it is sent, so it stays true however late it comes.
    Commit,
    /// The decision, also as the answer to `Inquire`, tied to the question as `Commit` is.
    ///
    /// A coordinator also presumes it for a commit that it has forgotten, if the question was late. That does
    /// no harm: it forgets only when every participant has the commit on disk, and a participant that is not
    /// prepared ignores an abort.
    Abort,
    /// A participant has the commit on disk. (An abort is not acknowledged: a participant that missed it
    /// asks, and is told the same.) It is tied to its transaction as a vote is, and stays true however late
    /// it comes.
    Ack,
    /// A participant in doubt asks the coordinator and the other participants.
    Inquire,
}
