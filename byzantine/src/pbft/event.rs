//! The events that nodes report, and the reasons for ignoring a message.
//!
//! `seq` is a batch's sequence number, and `digest` the hash of that batch or of a checkpoint. `#[event(action = ..)]` names the matching
//! action of PBFT's TLA+ spec.
use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, macros::Event};

use crate::merkle::Hash;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum Event {
    #[event(action = "Propose")]
    Proposed {
        view: u64,
        seq: u64,
        digest: Hash,
        requests: u32,
    },
    #[event(action = "Accept")]
    Accepted {
        view: u64,
        seq: u64,
        digest: Hash,
    },
    #[event(action = "Prepare")]
    Prepared {
        view: u64,
        seq: u64,
        digest: Hash,
    },
    #[event(action = "Commit")]
    Committed {
        view: u64,
        seq: u64,
        digest: Hash,
    },
    Executed {
        seq: u64,
        digest: Hash,
    },
    #[event(action = "Checkpoint")]
    Checkpointed {
        seq: u64,
        digest: Hash,
    },
    #[event(action = "Stabilize")]
    Stabilized {
        seq: u64,
        digest: Hash,
    },
    /// State transfer is complete.
    #[event(action = "Install")]
    Installed {
        seq: u64,
        digest: Hash,
        pieces: u64,
    },
    /// `timed_out` is false if f + 1 others have pulled the replica along.
    #[event(action = "LeaveView")]
    LeftFor {
        view: u64,
        timed_out: bool,
    },
    /// `carried` is the number of pre-prepares in the new view.
    #[event(action = "EnterView")]
    Entered {
        view: u64,
        as_primary: bool,
        carried: u32,
    },
    /// The gateway has f + 1 equal replies.
    Believed {
        client: ClientId,
        number: u64,
    },
    Ignored {
        from: NodeId,
        why: Invalid,
    },
}

/// The reason why a message is ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Invalid {
    Signature,
    /// The signer has no right to such a statement.
    Signer,
    RepeatedSigner,
    NoQuorum,
    /// A batch or a piece does not match its digest.
    Digest,
    /// The number is above the high water mark.
    OutsideWindow,
    /// The signer has signed something else for the same view and number.
    Equivocation,
    /// A pre-prepare is for a view that the replica has not entered. Or a stored vote or view change for such a view is discarded,
    /// because its sender has sent a later one.
    FutureView,
    /// The pre-prepares of a new view do not follow from its view changes.
    WrongNewView,
    /// No correct node sends such a message.
    Malformed,
}

impl Invalid {
    pub(super) fn unless(self, is_valid: bool) -> Result<(), Invalid> {
        if is_valid { Ok(()) } else { Err(self) }
    }
}
