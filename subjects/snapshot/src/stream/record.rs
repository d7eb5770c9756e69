//! The durable state: the source's log and its last complete checkpoint, and the copies of the operators.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Durable, NodeId};

use super::{Attempt, Counts, Entry, Item, State};

/// One change of the [`Disk`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record {
    /// The source adds a client's entry to the end of its log.
    Appended(Entry),
    /// The node takes part in this attempt. After a crash it never does again, because it no longer knows
    /// what it sent in it.
    Joined(Attempt),
    /// An operator saves its part of a checkpoint, and drops the copies from before the previous epoch.
    Copied {
        /// The number of the checkpoint that the copy belongs to.
        epoch: u64,
        /// What the operator restores if an attempt starts from this epoch.
        copy: Copied,
    },
    /// All copies are durable, so this checkpoint becomes the one that recovery starts from.
    Complete(Checkpoint),
}

/// A checkpoint, as the source knows it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Checkpoint {
    /// Complete checkpoints are numbered from 1.
    pub epoch: u64,
    /// The entries up to this one are in the checkpoint.
    pub offset: u64,
    /// The number of entries that are stored in flight, and have not reached the sink's counts.
    pub stored: u64,
    /// The sink's counts.
    pub pairs: Counts,
}

/// An operator's part of a checkpoint.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Copied {
    /// What the operator had computed when the barrier took effect.
    pub state: State,
    /// The items that came before the barrier of each input and are not in the state. Aligned barriers leave
    /// none.
    pub stored: BTreeMap<NodeId, Vec<Item>>,
}

impl Copied {
    /// Returns the number of stored items, over all inputs.
    pub fn in_flight(&self) -> u64 {
        self.stored.values().map(|items| items.len() as u64).sum()
    }
}

/// The durable state of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk {
    /// The last attempt in which the node took part.
    pub attempt: Attempt,
    /// The source's entries.
    pub log: Vec<Entry>,
    /// The source's last complete checkpoint.
    pub complete: Checkpoint,
    /// An operator's last two copies, by epoch. It cannot tell whether the later one belongs to a complete
    /// checkpoint.
    pub copies: BTreeMap<u64, Copied>,
}

impl Disk {
    /// Returns the copy of this epoch, if the disk has it. That of epoch 0 is empty.
    pub fn copy(&self, epoch: u64) -> Option<Copied> {
        if epoch == 0 { Some(Copied::default()) } else { self.copies.get(&epoch).cloned() }
    }
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Appended(entry) => self.log.push(*entry),
            Record::Joined(attempt) => {
                self.attempt = *attempt;
                self.copies.retain(|epoch, _| *epoch == attempt.base);
            }
            Record::Copied { epoch, copy } => {
                // A barrier shows that the checkpoint before it is complete, so no recovery goes back further
                // than that.
                self.copies.retain(|older, _| *older >= epoch.saturating_sub(1));
                self.copies.insert(*epoch, copy.clone());
            }
            Record::Complete(checkpoint) => self.complete = checkpoint.clone(),
        }
    }
}
