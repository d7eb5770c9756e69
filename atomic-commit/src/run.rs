//! The run of a call: the part of a transaction's id that its client does not choose.
use serde::{Deserialize, Serialize};
use synod_protocol::Digest;

use crate::{MicroOp, Transaction};

/// A call may be run more than once, and messages about one run must not be mistaken for those of another. So
/// each run has a name:
///
/// * In two-phase commit a coordinator that crashed cannot tell a call that comes again from a new one. The
///   name has the coordinator's **life** (incarnation number) in it.
/// * In three-phase commit a call has one run.
/// * In Paxos Commit any node may be asked, and must find the same run wherever the call was asked before.
///   The name is a **digest of what was asked**: a client that uses one number for two commands has asked for
///   two transactions, each of which is all or nothing by itself.
///
/// A digest has 31 bits, so that a name stays within 16 bytes. Two commands *of one client under one number*
/// with the same digest are treated as a retry: participants compare branches, leaders compare participants,
/// and what differs is ignored; but parts of the two may then be mixed. An accidental collision is unlikely,
/// but the digest is no defence against a client that searches for one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Run(pub(crate) u32);

/// The bit that is set in every digest, and in no life.
const IS_DIGEST: u32 = 1 << 31;

impl Run {
    /// The run of a call that can have only one.
    pub const ONLY: Run = Run(0);
    /// The highest life that a name can represent.
    pub const LAST_LIFE: u32 = IS_DIGEST - 1;
    pub(crate) const MIN: Run = Run(0);
    pub(crate) const MAX: Run = Run(u32::MAX);

    /// Returns the run of a call in this life of its coordinator, which is at most [`Run::LAST_LIFE`].
    pub const fn in_life(incarnation: u32) -> Run {
        Run(if incarnation < IS_DIGEST { incarnation } else { Run::LAST_LIFE })
    }

    /// Returns the run that is named by what the client asks for: a digest of its operations, in their order.
    /// It goes over the network, so it must be the same on every machine and in every build: it is made of
    /// the kind, the key and the value of each operation, and of nothing that depends on how they lie in
    /// memory.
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

    /// Returns the life of the coordinator that names this run; `None` if a digest names it.
    pub const fn life(self) -> Option<u32> {
        if self.0 < IS_DIGEST { Some(self.0) } else { None }
    }

    /// Returns whether this run is in a later life than `other`. Digests have no order.
    pub(crate) fn outdates(self, other: Run) -> bool {
        self > other && self.life().is_some()
    }
}
