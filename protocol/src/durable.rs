//! What a crash leaves, and the only way to change it.
use alloc::{sync::Arc, vec::Vec};
use core::{any::Any, ops::Deref};

use crate::{Data, Effects, Never, Node};

/// The paper's persistent state ("updated on stable storage before responding", Raft Figure 2).
///
/// It is folded from records: `default()` is an empty disk, and [`apply`](Durable::apply) is one atomic
/// change. It is total: any record may follow any other. A store may checkpoint the fold and cut its log
/// at any time. Big parts (snapshots) stand behind `Arc`.
pub trait Durable: Data + Default {
    /// One atomic change. A crash keeps it whole or not at all.
    type Record: Data;
    /// Applies one record of the write-ahead log to the state.
    fn apply(&mut self, record: &Self::Record);

    /// Does what [`apply`](Durable::apply) does, and returns what the record has replaced if that may take long to free.
    fn apply_without_freeing(&mut self, record: &Self::Record) -> Option<Garbage> {
        self.apply(record);
        None
    }

    /// Splits a large state into a small one and the records that lead from there to this one. A store can then write and read its
    /// checkpoint record by record. `None`: the state is written whole.
    fn split(&self) -> Option<(Self, Vec<Self::Record>)> {
        None
    }
}

/// A value that nobody needs any more. A harness may free it on another thread.
pub type Garbage = Arc<dyn Any + Send + Sync>;

/// A node that keeps nothing over a crash.
impl Durable for () {
    type Record = Never;
    fn apply(&mut self, record: &Never) {
        match *record {}
    }
}

/// The node's own copy of its durable state.
///
/// It can be read freely, and changed only by writing a record, so that memory and disk cannot drift
/// apart and nothing is stored twice.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Stable<D>(pub(crate) D);

impl<D: Durable> Stable<D> {
    /// Wraps the state that [`Node::boot`](crate::Node::boot) received from the disk.
    pub fn recovered(durable: D) -> Self {
        Stable(durable)
    }

    /// What the records come to, from a node that is no more.
    pub fn into_durable(self) -> D {
        self.0
    }

    /// Changes memory now, and asks the harness for the same change on disk. Sends and replies after
    /// this one wait until the record is durable (rule 1 of the contract).
    pub fn write<N>(&mut self, record: D::Record, out: &mut Effects<N>)
    where
        N: Node<Durable = D, Record = D::Record>,
    {
        if let Some(replaced) = self.0.apply_without_freeing(&record) {
            out.discard(replaced);
        }
        out.persist(record);
    }
}

impl<D> Deref for Stable<D> {
    type Target = D;
    fn deref(&self) -> &D {
        &self.0
    }
}
