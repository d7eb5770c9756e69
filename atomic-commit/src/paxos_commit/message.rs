//! The messages between leaders, participants and acceptors.
use alloc::{collections::BTreeMap, sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Message};

use crate::{Ballot, Branch, List, TxnId};

/// A message about one transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub struct PaxosCommitMessage {
    /// The transaction concerned.
    pub txn: TxnId,
    /// What the sender asks or reports.
    #[message(nested)]
    pub body: Body,
}

/// The value that an instance of Paxos chooses: one participant's vote.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Vote {
    /// A yes vote, with the results of the branch's reads.
    Prepared {
        /// The list that each read saw, in the order of the operations.
        reads: Arc<Vec<List>>,
    },
    /// A no vote. A leader also proposes it for a participant whose vote no acceptor reported.
    Aborted,
}

/// Votes, by participant. A later ballot may have `Aborted` for one that has not voted.
pub type Votes = BTreeMap<NodeId, Vote>;

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(rename_all = "snake_case")]
pub enum Body {
    /// A leader asks: can you commit this?
    Prepare(Arc<Branch>),
    /// The leader of a later ballot asks acceptors to promise it and to report their accepted votes, for all
    /// instances of the transaction at once.
    Phase1a {
        /// The ballot that the sender leads.
        ballot: Ballot,
        /// The answer to [`Outdated`](Body::Outdated), with its `taken_up`: the transaction is not over. The
        /// leader knows this because it was still prepared when it received `Outdated`.
        not_over: Option<u64>,
    },
    /// An acceptor's promise. The transaction id and the ballot identify the `Phase1a` that it answers. A
    /// leader never begins a ballot twice, even after a crash, because its own promise is durable before it
    /// asks. Only a lost disk could repeat a ballot, and the protocol does not tolerate one.
    Phase1b {
        /// Echoes the ballot of the request.
        ballot: Ballot,
        /// For each participant, the latest vote that the acceptor accepted, with its ballot.
        accepted: BTreeMap<NodeId, (Ballot, Vote)>,
    },
    /// Asks acceptors to accept these votes, and to tell `leader`: a participant's own vote in ballot 0, the
    /// votes of all participants in a later one.
    Phase2a {
        /// The ballot in which the votes were proposed.
        ballot: Ballot,
        /// The value of each participant's instance of Paxos.
        votes: Votes,
        /// The node that counts the `Phase2b` replies.
        leader: NodeId,
    },
    /// An acceptor has these votes on disk. An instance has only one vote in each ballot, so a delayed copy
    /// of this message is still valid. Any number of leaders may count it in ballot 0, where the
    /// participant's own record keeps its vote the same.
    Phase2b {
        /// The ballot in which the votes were proposed.
        ballot: Ballot,
        /// The value of each participant's instance of Paxos.
        votes: Votes,
    },
    /// An acceptor rejects a request, because it has promised a later ballot. The leader's next ballot will
    /// be higher than that one.
    Promised {
        /// The later ballot.
        ballot: Ballot,
    },
    /// An acceptor has forgotten calls of this client with this number or a higher one. It has no state for
    /// this transaction, and cannot tell whether it ever had any. It takes part only if the leader confirms
    /// that the transaction is not over.
    ///
    /// The leader's answer echoes `taken_up`. This durable counter grows whenever the acceptor creates state
    /// for an outdated transaction, so the acceptor can reject an answer that is stale.
    Outdated {
        /// How often the acceptor has taken part in an outdated transaction until now.
        taken_up: u64,
    },
    /// The decision: apply the branch, and release its locks.
    Commit,
    /// The decision: discard the branch, and release its locks.
    Abort,
    /// A participant has the decision on disk. A transaction has one decision, so this counts for any leader
    /// at any time.
    Ack,
    /// All participants have the decision on disk, so acceptors may forget the transaction when its client
    /// has made a later call. The message names the transaction that was acknowledged, so a delayed copy is
    /// still valid. An acceptor without state for the transaction ignores it.
    Forget,
}
