//! The run of a call: the part of a transaction's id that its client does not choose.
use serde::{Deserialize, Serialize};
use synod_protocol::Digest;

use crate::{MicroOp, Transaction};

/// A call may be run more than once, and messages about one run must not be mistaken for those of another. So
/// each run has an id:
///
/// * In two-phase commit a restarted coordinator cannot tell a retry of an undecided call from a new call.
///   The id is the coordinator's **life** (incarnation number).
/// * In three-phase commit a call has one run.
/// * In Paxos Commit a client may retry at any node, and every node must derive the same run. The id is a
///   **digest of the operations**. So two different commands under one call number are two transactions, each
///   atomic by itself.
///
/// A digest has 31 bits, so that a `TxnId` stays within 16 bytes. Two commands *of one client under one
/// number* with the same digest are treated as a retry: participants ignore a `Prepare` whose branch differs,
/// and leaders ignore a call whose participants differ, but parts of the two commands may still be mixed. An
/// accidental collision is unlikely, but the digest is no defence against a client that searches for one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Run(pub(crate) u32);

/// The bit that is set in every digest, and in no life.
const IS_DIGEST: u32 = 1 << 31;

impl Run {
    /// The run of a call that can have only one.
    pub const ONLY: Run = Run(0);
    /// The highest life that a run can represent.
    pub const LAST_LIFE: u32 = IS_DIGEST - 1;
    pub(crate) const MIN: Run = Run(0);
    pub(crate) const MAX: Run = Run(u32::MAX);

    /// Returns the run of a call in this life of its coordinator, which is at most [`Run::LAST_LIFE`].
    pub const fn in_life(incarnation: u32) -> Run {
        Run(if incarnation < IS_DIGEST { incarnation } else { Run::LAST_LIFE })
    }

    /// Returns the run of a Paxos Commit transaction: a digest of its operations, in their order. The digest
    /// is sent to other nodes, so it must be the same on every machine and in every build. It therefore
    /// covers only the kind, key and value of each operation, and does not depend on their memory layout.
    pub fn asking(transaction: &Transaction) -> Run {
        let mut digest = Digest::new(0);
        for op in &transaction.0 {
            let (kind, value) = match op {
                MicroOp::Append { value, .. } => (1, *value as u64),
                MicroOp::Read { .. } => (2, 0),
            };
            digest.word(kind);
            digest.word(op.key().0);
            digest.word(value);
        }
        Run::of_digest(&digest)
    }

    pub(crate) fn of_digest(digest: &Digest) -> Run {
        Run((core::hash::Hasher::finish(digest) >> 32) as u32 | IS_DIGEST)
    }

    /// Returns the coordinator's incarnation number, or `None` if this run is a digest.
    pub const fn life(self) -> Option<u32> {
        if self.0 < IS_DIGEST { Some(self.0) } else { None }
    }

    /// Returns whether this run is in a later life than `other`. Digests have no order.
    pub(crate) fn outdates(self, other: Run) -> bool {
        self > other && self.life().is_some()
    }
}
