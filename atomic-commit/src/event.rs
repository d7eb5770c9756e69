//! Events for traces. They also mark where each action of the specs begins. The three protocols share them,
//! so that one observer can check all three.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};

use crate::{Ballot, Decision, TxnId};

/// Something that happened inside a node. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum CommitEvent {
    /// The node booted, for the `life`-th time.
    #[event(action = "Restart")]
    Restarted {
        /// The node's incarnation number. Only two-phase commit counts boots; the other protocols report 0.
        life: u32,
    },
    /// A coordinator accepted a client's transaction and asks the participants to prepare.
    #[event(action = "Begin")]
    Began {
        /// The transaction concerned.
        txn: TxnId,
        /// How many nodes hold a key of the transaction.
        participants: u32,
    },
    /// A participant voted yes, and holds its locks until it learns the decision.
    #[event(action = "Prepare")]
    Prepared {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// A participant voted no: another transaction has a lock that it needs, its resource refused, it was
    /// asked for an outcome first, or it knows another transaction of the client under the same number.
    #[event(action = "Refuse")]
    Refused {
        /// The transaction concerned.
        txn: TxnId,
        /// The transaction that holds the lock, if a lock was the reason.
        holder: Option<TxnId>,
    },
    /// A vote reached the coordinator; in Paxos Commit: a leader learned that it is chosen.
    #[event(action = "HandleVote")]
    GotVote {
        /// The transaction concerned.
        txn: TxnId,
        /// The participant that voted.
        from: NodeId,
        /// Whether the participant is prepared to commit.
        yes: bool,
    },
    /// A coordinator or a leader decided, or a coordinator learned what was decided without it.
    #[event(action = "Decide")]
    Decided {
        /// The transaction concerned.
        txn: TxnId,
        /// Whether it commits or aborts.
        decision: Decision,
    },
    /// A participant received the decision, applied it, and released its locks.
    #[event(action = "Learn")]
    Learned {
        /// The transaction concerned.
        txn: TxnId,
        /// Whether it commits or aborts.
        decision: Decision,
    },
    /// A participant acknowledged that it has the decision on disk.
    #[event(action = "HandleAck")]
    GotAck {
        /// The transaction concerned.
        txn: TxnId,
        /// The sender of the message.
        from: NodeId,
    },
    /// Every participant has the decision on disk, so it may be forgotten.
    #[event(action = "Forget")]
    Forgot {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// A prepared participant timed out, and asks for the decision.
    #[event(action = "Ask")]
    InDoubt {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// The node sent the decision to a participant in doubt.
    #[event(action = "Tell")]
    Told {
        /// The transaction concerned.
        txn: TxnId,
        /// The node that had asked.
        to: NodeId,
        /// Whether it commits or aborts.
        decision: Decision,
    },
    /// The coordinator knows nothing of the transaction, so it told a participant to abort. If that
    /// participant is in doubt, no node can have committed.
    #[event(action = "PresumeAbort")]
    Presumed {
        /// The transaction concerned.
        txn: TxnId,
        /// The node that had asked.
        to: NodeId,
    },
    /// A decision is sent again to those who have not acknowledged it.
    #[event(action = "SendAgain")]
    SentAgain {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// Three-phase commit: all voted yes, and every participant is informed before any commits.
    #[event(action = "StartPreCommit")]
    StartedPreCommit {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// Three-phase commit: a participant knows that all voted yes.
    #[event(action = "PreCommit")]
    PreCommitted {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// Three-phase commit: a participant acknowledged the pre-commit.
    #[event(action = "HandlePreAck")]
    GotPreAck {
        /// The transaction concerned.
        txn: TxnId,
        /// The sender of the message.
        from: NodeId,
    },
    /// Three-phase commit: a participant takes over from a coordinator that it considers failed.
    #[event(action = "TakeOver")]
    TookOver {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// Three-phase commit: the node reported its state to one that took over or restarted.
    #[event(action = "TellState")]
    ToldState {
        /// The transaction concerned.
        txn: TxnId,
        /// The node that had asked.
        to: NodeId,
    },
    /// Three-phase commit: a node that was asked for its state reported it.
    #[event(action = "HandleState")]
    GotState {
        /// The transaction concerned.
        txn: TxnId,
        /// The sender of the message.
        from: NodeId,
    },
    /// Paxos Commit: an acceptor accepted a participant's vote.
    #[event(action = "Accept")]
    Accepted {
        /// The transaction concerned.
        txn: TxnId,
        /// The ballot in which the vote was proposed.
        ballot: Ballot,
        /// The participant whose vote it is.
        of: NodeId,
    },
    /// Paxos Commit: an acceptor promised to accept nothing in an earlier ballot.
    #[event(action = "Promise")]
    Promised {
        /// The transaction concerned.
        txn: TxnId,
        /// The lowest ballot that the acceptor still takes part in.
        ballot: Ballot,
    },
    /// Paxos Commit: a node leads a new ballot, to finish a transaction that has stalled.
    #[event(action = "StartBallot")]
    StartedBallot {
        /// The transaction concerned.
        txn: TxnId,
        /// The ballot that this node leads.
        ballot: Ballot,
    },
    /// Paxos Commit: all ballots are used up, so another node has to lead.
    OutOfBallots {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// Paxos Commit: a majority promised, and the ballot's leader proposes the reported votes, or an abort
    /// for a participant without one.
    #[event(action = "Propose")]
    Proposed {
        /// The transaction concerned.
        txn: TxnId,
        /// The ballot that this node leads.
        ballot: Ballot,
    },
    /// The node deduplicated a call that was begun or decided before: it repeated the response, or ignored
    /// the call. Paxos Commit also ignores a different command under the same call number.
    SawCallAgain {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// Three-phase commit: a client made a call while another of its calls is undecided. The call is not
    /// begun, and the client may ask again.
    PutOff {
        /// The transaction concerned.
        txn: TxnId,
        /// The client's undecided transaction.
        open: TxnId,
    },
    /// A message came too late to matter, and was ignored.
    IgnoredStale {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// The node ignored a message that no correct node sends.
    IgnoredNonsense {
        /// The sender of the message.
        from: NodeId,
    },
}

impl CommitEvent {
    /// Returns the transaction that the event is about.
    pub fn txn(&self) -> Option<TxnId> {
        use CommitEvent::*;
        match self {
            Restarted { .. } | IgnoredNonsense { .. } => None,
            Began { txn, .. }
            | Prepared { txn }
            | Refused { txn, .. }
            | GotVote { txn, .. }
            | Decided { txn, .. }
            | Learned { txn, .. }
            | GotAck { txn, .. }
            | Forgot { txn }
            | InDoubt { txn }
            | Told { txn, .. }
            | Presumed { txn, .. }
            | SentAgain { txn }
            | StartedPreCommit { txn }
            | PreCommitted { txn }
            | GotPreAck { txn, .. }
            | TookOver { txn }
            | ToldState { txn, .. }
            | GotState { txn, .. }
            | Accepted { txn, .. }
            | Promised { txn, .. }
            | StartedBallot { txn, .. }
            | OutOfBallots { txn }
            | Proposed { txn, .. }
            | SawCallAgain { txn }
            | PutOff { txn, .. }
            | IgnoredStale { txn } => Some(*txn),
        }
    }
}

/// The part of a node's state that is shown in traces and to observers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The node's incarnation number. Only two-phase commit counts boots; the other protocols report 0.
    pub life: u32,
    /// Transactions that it coordinates and has not decided.
    pub open: u32,
    /// Transactions that it decided, or leads, and that some participant may not have heard of.
    pub unacknowledged: u32,
    /// Transactions that it has prepared, and whose decision it awaits.
    pub prepared: u32,
    /// How many keys are locked.
    pub locks: u32,
}
