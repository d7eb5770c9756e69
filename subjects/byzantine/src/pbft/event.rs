//! The events that nodes report, and the reasons for ignoring a message.
use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, macros::Event};

use crate::merkle::Hash;

/// Something that happened inside a replica or the gateway. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum Event {
    /// The primary gives a batch the next sequence number, and sends the pre-prepare (§4.2).
    #[event(action = "Propose")]
    Proposed {
        /// The paper's v: the replica's current view.
        view: u64,
        /// The paper's n: the batch's position in the order of execution.
        seq: u64,
        /// The paper's d: the hash of the batch.
        digest: Hash,
        /// The size of the batch, which is at least 1.
        requests: u32,
    },
    /// A backup stores a valid pre-prepare, and sends its prepare.
    #[event(action = "Accept")]
    Accepted {
        /// The paper's v: the replica's current view.
        view: u64,
        /// The paper's n: the batch's position in the order of execution.
        seq: u64,
        /// The paper's d: the hash of the batch.
        digest: Hash,
    },
    /// The replica has a quorum of prepares for its accepted batch, and sends its commit.
    #[event(action = "Prepare")]
    Prepared {
        /// The paper's v: the replica's current view.
        view: u64,
        /// The paper's n: the batch's position in the order of execution.
        seq: u64,
        /// The paper's d: the hash of the batch.
        digest: Hash,
    },
    /// The replica has a batch with a quorum of commits, which fixes that batch's number for good.
    #[event(action = "Commit")]
    Committed {
        /// The view of the commits, which need not be the replica's own.
        view: u64,
        /// The paper's n: the batch's position in the order of execution.
        seq: u64,
        /// The paper's d: the hash of the batch.
        digest: Hash,
    },
    /// The replica applies a committed batch to its state. Recovery after a crash may repeat this.
    Executed {
        /// The paper's n: the batch's position in the order of execution.
        seq: u64,
        /// The paper's d: the hash of the batch.
        digest: Hash,
    },
    /// The replica saves its state, and votes for its digest (§4.3).
    #[event(action = "Checkpoint")]
    Checkpointed {
        /// The sequence number of the last batch that the checkpoint includes.
        seq: u64,
        /// The hash of the state's Merkle root and its number of pieces.
        digest: Hash,
    },
    /// A quorum has signed a checkpoint, so the low water mark rises and the log is cut there.
    #[event(action = "Stabilize")]
    Stabilized {
        /// The sequence number of the last batch that the checkpoint includes.
        seq: u64,
        /// The hash of the state's Merkle root and its number of pieces.
        digest: Hash,
    },
    /// State transfer is complete.
    #[event(action = "Install")]
    Installed {
        /// The sequence number of the last batch that the checkpoint includes.
        seq: u64,
        /// The hash of the state's Merkle root and its number of pieces.
        digest: Hash,
        /// How many pieces the state has. Each was verified against the digest.
        pieces: u64,
    },
    /// `timed_out` is false if f + 1 others have pulled the replica along.
    #[event(action = "LeaveView")]
    LeftFor {
        /// The view that the replica asks for. It votes in no earlier one from now on.
        view: u64,
        /// Whether the replica's own view timer has caused the change.
        timed_out: bool,
    },
    /// `carried` is the number of pre-prepares in the new view.
    #[event(action = "EnterView")]
    Entered {
        /// The view in which the replica votes from now on.
        view: u64,
        /// Whether this replica has made the `NewView` itself.
        as_primary: bool,
        /// This includes the null requests that fill gaps.
        carried: u32,
    },
    /// The gateway has f + 1 equal replies.
    Believed {
        /// The client that now gets the result.
        client: ClientId,
        /// The paper's timestamp t, which rises with each call of the client.
        number: u64,
    },
    /// A message is rejected, or a stored one is discarded.
    Ignored {
        /// The sender of the message, or the signer of the stored one.
        from: NodeId,
        /// The check that failed, which does not always prove a lie.
        why: Invalid,
    },
}

/// The reason why a message is ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Invalid {
    /// A signature, or the Merkle proof attached to it, does not verify.
    Signature,
    /// The signer has no right to such a statement.
    Signer,
    /// The signers of a certificate or a new view are not strictly ascending, so one might count twice.
    RepeatedSigner,
    /// A certificate has too few signatures, or a new view too few view changes.
    NoQuorum,
    /// A batch or a piece does not match its digest.
    Digest,
    /// The number is above the high water mark.
    OutsideWindow,
    /// The signer has signed something else for the same view and number.
    Equivocation,
    /// A pre-prepare is for a view that the replica has not entered. Or a stored vote or view change for such
    /// a view is discarded, because its sender has sent a later one.
    FutureView,
    /// The pre-prepares of a new view do not follow from its view changes.
    WrongNewView,
    /// No correct node sends such a message.
    Malformed,
}

impl Invalid {
    /// Rejects the message for this reason, unless it is valid.
    pub(super) fn unless(self, is_valid: bool) -> Result<(), Invalid> {
        if is_valid { Ok(()) } else { Err(self) }
    }
}
