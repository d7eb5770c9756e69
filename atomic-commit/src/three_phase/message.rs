//! The messages between coordinators and participants.
use alloc::{sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::macros::Message;

use crate::{Branch, Decision, List, TxnId};

/// A message about one transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub struct ThreePhaseMessage {
    /// The transaction concerned.
    pub txn: TxnId,
    /// What the sender asks or reports.
    #[message(nested)]
    pub body: Body,
}

/// The state of a transaction at a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Standing {
    /// It voted yes, or coordinates, and does not know whether all voted yes.
    Uncertain,
    /// It knows that all voted yes.
    PreCommitted,
    /// It knows the final outcome.
    Decided(Decision),
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(rename_all = "snake_case")]
pub enum Body {
    /// The coordinator asks: can you commit this?
    Prepare(Arc<Branch>),
    /// A yes vote, with the results of the branch's reads.
    ///
    /// The transaction's name ties a vote to its `Prepare`. A call is begun once, because its beginning is
    /// durable before the `Prepare` leaves. Only a lost disk repeats a name, and the protocol does not
    /// survive one.
    VoteYes {
        /// The list that each read saw, in the order of the operations.
        reads: Vec<List>,
    },
    /// No. It is tied to its transaction as a yes is. The refusal is durable before it leaves, so the sender
    /// never votes yes.
    VoteNo,
    /// All voted yes.
    PreCommit,
    /// A participant has the pre-commit on disk. It is tied to its transaction as a vote is, and stays true
    /// however late it comes.
    PreAck,
    /// The decision: apply the branch, and release its locks.
    Commit,
    /// The decision: discard the branch, and release its locks.
    Abort,
    /// A participant has the decision on disk. That, too, stays true however late it comes.
    Ack,
    /// A node that took over or restarted asks for the state of the transaction.
    AskState {
        /// Whether the node that asks was down. Such a node does not take over.
        was_down: bool,
    },
    /// The answer to `AskState`: the sender's state, and whether it was down since it took part.
    ///
    /// Only time ties it to its request: an answer to an earlier question about the transaction would count
    /// as well. The protocol assumes a synchronous network, in which each answer arrives before its receiver
    /// concludes or asks again.
    State {
        /// How far the transaction has come at the sender.
        standing: Standing,
        /// Whether the sender has restarted since it took part, and so may have missed a decision.
        was_down: bool,
    },
}
