//! The state that survives a crash, and the only means of changing it.
use alloc::{sync::Arc, vec::Vec};
use core::{any::Any, ops::Deref};

use crate::{Data, Effects, Never, Node};

/// The state of a node that survives a crash ("updated on stable storage before responding", Raft Figure 2).
///
/// The state is built from a write-ahead log: `default()` is an empty disk, and [`apply`](Durable::apply)
/// makes one atomic change. `apply` must accept any record in any state. A store may checkpoint the state and
/// truncate its log at any time. Keep large parts, such as snapshots, behind an `Arc`. A node holds this
/// state in a [`Stable`], or uses `()` if it has none.
///
/// ```
/// # use synod_protocol::Durable;
/// // With `synod::prelude`, write `#[data(Default)]` in place of the next line.
/// #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
/// struct Total(u64);
///
/// impl Durable for Total {
///     type Record = u64;
///     fn apply(&mut self, amount: &u64) {
///         self.0 += amount;
///     }
/// }
/// ```
pub trait Durable: Data + Default {
    /// One atomic change. A crash keeps it whole or not at all.
    type Record: Data;
    /// Applies one record of the write-ahead log to the state.
    fn apply(&mut self, record: &Self::Record);

    /// Works like [`apply`](Durable::apply), and returns the data that the record has replaced if freeing it
    /// may take long.
    fn apply_without_freeing(&mut self, record: &Self::Record) -> Option<Garbage> {
        self.apply(record);
        None
    }

    /// Splits a large state into a small base and the records that rebuild the rest, so that a store can
    /// write and read its checkpoint record by record. The default, `None`, writes the state in one piece.
    fn split(&self) -> Option<(Self, Vec<Self::Record>)> {
        None
    }
}

/// A value that is no longer needed. A harness may free it on another thread.
pub type Garbage = Arc<dyn Any + Send + Sync>;

/// The durable state of a node that persists nothing.
impl Durable for () {
    type Record = Never;
    fn apply(&mut self, record: &Never) {
        match *record {}
    }
}

/// A node's in-memory copy of its [`Durable`] state.
///
/// The node reads it through `Deref`, and can change it only by [writing](Stable::write) a record. Memory and
/// disk therefore cannot diverge, and nothing is stored twice.
///
/// ```
/// # use synod_protocol::{Caller, Durable, Effects, Node, Stable};
/// # #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
/// # struct Total(u64);
/// # impl Durable for Total { type Record = u64; fn apply(&mut self, amount: &u64) { self.0 += amount } }
/// # fn example<N: Node<Durable = Total, Record = u64, Response = u64>>(
/// #     durable: Total, caller: Caller, out: &mut Effects<N>,
/// # ) {
/// // In `boot`:
/// let mut total = Stable::recovered(durable);
/// // In `on_request`. The reply is sent only after the record's fsync.
/// total.write(5, out);
/// out.reply(caller, total.0);
/// # }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Stable<D>(pub(crate) D);

impl<D: Durable> Stable<D> {
    /// Wraps the state that [`Node::boot`](crate::Node::boot) received from the disk.
    pub fn recovered(durable: D) -> Self {
        Stable(durable)
    }

    /// Consumes the wrapper, and returns the state with all written records applied.
    pub fn into_durable(self) -> D {
        self.0
    }

    /// Applies a record in memory at once, and appends it to the write-ahead log. Later sends and replies
    /// wait for its fsync (rule 1 of the contract).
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
