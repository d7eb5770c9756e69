//! Checks that servers which have applied the same part of the log have the same store.
use std::{
    collections::BTreeMap,
    hash::{Hash, Hasher},
    sync::Arc,
};

use synod_lab::{Digest, NodeId, Violation};

use super::{checks::Checked, hosted::Hosted};
use crate::algorithm::View;

pub(crate) const MACHINE_SAFETY: &str = "State Machine Safety";

#[derive(Clone, Default)]
pub(crate) struct Stores {
    /// A digest of the store for each `last_applied`, with the first server that showed it. Checks copy
    /// this often, and seldom change their copies.
    digests: Arc<BTreeMap<usize, (u64, NodeId)>>,
}

/// Only the grader of Paxos calls these. A Raft server commits nothing that a crash can undo.
#[allow(dead_code)]
impl Stores {
    pub(crate) fn most_applied(&self) -> usize {
        self.digests.last_key_value().map_or(0, |(applied, _)| *applied)
    }

    /// Forgets the stores from this position on.
    pub(crate) fn roll_back(&mut self, first_lost: usize) {
        Arc::make_mut(&mut self.digests).split_off(&first_lost);
    }
}

impl Stores {
    /// Checks a server after a step. It has no view `before` a boot.
    pub(crate) fn check(&mut self, id: NodeId, before: Option<&View>, server: &Hosted) -> Checked {
        let applied = server.view.last_applied;
        if let Some(before) = before {
            if before.last_applied > applied {
                let message = format!("{id} lowers `last_applied` from {} to {applied}", before.last_applied);
                return Err(Violation::new(MACHINE_SAFETY, message));
            }
            if before.last_applied == applied {
                return Ok(());
            }
        }

        let mut digest = Digest::new(0);
        server.store().hash(&mut digest);
        let Some(&(known, first)) = self.digests.get(&applied) else {
            Arc::make_mut(&mut self.digests).insert(applied, (digest.finish(), id));
            return Ok(());
        };
        if known == digest.finish() {
            return Ok(());
        }

        let other =
            if first == id { "its own earlier store".to_owned() } else { format!("the store of {first}") };
        let message =
            format!("the store of {id} differs from {other}, although both have `last_applied` {applied}");
        Err(Violation::new(MACHINE_SAFETY, message))
    }
}
