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
    /// The node voted yes or is the coordinator, and does not know whether all voted yes.
    Uncertain,
    /// The node knows that all voted yes.
    PreCommitted,
    /// The node knows the final outcome.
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
    /// The transaction id identifies the `Prepare` that the vote answers. A call is begun only once, because
    /// the coordinator logs it before sending `Prepare`. Only a lost disk could repeat an id, and the
    /// protocol does not tolerate one.
    VoteYes {
        /// The list that each read saw, in the order of the operations.
        reads: Vec<List>,
    },
    /// A no vote, matched to its `Prepare` by the transaction id. The refusal is durable before it is sent,
    /// so the sender never votes yes.
    VoteNo,
    /// All voted yes.
    PreCommit,
    /// A participant has the pre-commit on disk. Transaction ids are never reused, so a delayed copy is still
    /// valid.
    PreAck,
    /// The decision: apply the branch, and release its locks.
    Commit,
    /// The decision: discard the branch, and release its locks.
    Abort,
    /// A participant has the decision on disk. A delayed copy is still valid.
    Ack,
    /// A node that took over or restarted asks for the state of the transaction.
    AskState {
        /// Whether the node that asks was down. Such a node does not take over.
        was_down: bool,
    },
    /// The answer to `AskState`: the sender's state, and whether it was down since it took part.
    ///
    /// The message has no request id, so an answer to an earlier `AskState` for the same transaction would
    /// count as well. The protocol assumes a synchronous network, in which each answer arrives before its
    /// receiver concludes or asks again.
    State {
        /// How far the transaction has come at the sender.
        standing: Standing,
        /// Whether the sender has restarted since it took part, and so may have missed a decision.
        was_down: bool,
    },
}
