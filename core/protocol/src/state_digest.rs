//! Digests by which replicas compare their states.
//!
//! Equal states may be serialised differently: a hash set has any order, and a later release may have more
//! fields. So a state has several digests, and a difference counts only if neither of these can explain it.
use core::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};

use crate::{Digest, StateMachine};

mod serializer;
use serializer::{Digester, Summary};

/// The digests of one state. Nodes of different releases exchange them, so a change of the method needs new
/// names for the fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StateDigest {
    /// This covers the snapshot's content, without the order of any collection. A field that is `None` counts
    /// as absent.
    unordered: u64,
    /// This also covers the order of lists.
    ordered: u64,
    /// This covers which fields and variants occur, and which kinds of value they hold.
    shape: u64,
    /// This is the state's own `Hash`, which only the same program can compare.
    hash: u64,
    /// The approximate size of the content.
    pub bytes: u64,
}

/// The result of comparing two states at the same position of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    Equal,
    Different,
    /// The snapshots differ only in the order of a list, which may have been made from a set.
    EqualButForOrder,
    /// The snapshots differ, and a change of the types may be the reason.
    OtherTypes,
}

impl StateDigest {
    /// Returns `None` if the snapshot cannot be serialized.
    pub fn of_machine<M: StateMachine>(machine: &M) -> Option<StateDigest> {
        let mut summary = Summary::default();
        let content = machine.write_snapshot(Digester::new(&mut summary)).ok()?;
        Some(StateDigest {
            unordered: content.unordered,
            ordered: content.ordered,
            shape: hash_of(&summary.shape),
            hash: hash_of(machine),
            bytes: summary.bytes,
        })
    }

    /// Compares two replicas' states. `is_same_program` says that one program computed both digests, so that
    /// their types are equal and their `Hash` values are comparable.
    pub fn compare(&self, other: &StateDigest, is_same_program: bool) -> Comparison {
        if self.ordered == other.ordered {
            Comparison::Equal
        } else if self.unordered == other.unordered {
            // Only the order of a list differs. That is harmless if the list was made from a set, and the
            // state's own `Hash` tells whether it was.
            let order_matters = is_same_program && self.hash != other.hash;
            if order_matters { Comparison::Different } else { Comparison::EqualButForOrder }
        } else if is_same_program || self.shape == other.shape {
            // The content differs, and no change of types explains it.
            Comparison::Different
        } else {
            Comparison::OtherTypes
        }
    }
}

fn hash_of(value: &impl Hash) -> u64 {
    let mut digest = Digest::new(0);
    value.hash(&mut digest);
    digest.finish()
}
