//! Atomic commit across your own databases, files or services.
//!
//! Implement [`Resource`], and choose how to run it:
//!
//! | to | use |
//! |---|---|
//! | commit across several resources from one process, with a log on disk | `Coordinator` of the crate `synod-atomic-commit-coordinator` |
//! | give each resource a node of its own, under two-phase commit or Paxos Commit | [`Manager`], with your network and your log |
//! | inject faults and model-check | the module `own_resource` of the crate `synod-atomic-commit-lab` |
//!
//! This account takes one transaction at a time, and refuses an overdraft. A real one would keep both fields
//! on disk.
//!
//! ```
//! use synod_atomic_commit::{TxnId, resource::{Resource, Vote}};
//!
//! struct Account { balance: u64, prepared: Option<(TxnId, u64)> }
//!
//! impl Resource for Account {
//!     type Work = i64;
//!     type Output = u64;
//!     type Refusal = String;
//!     type Error = std::convert::Infallible;
//!
//!     fn prepare(&mut self, txn: TxnId, change: &i64) -> Result<Vote<u64, String>, Self::Error> {
//!         if self.prepared.is_some() {
//!             return Ok(Vote::No("locked".into()));
//!         }
//!         let Some(balance) = self.balance.checked_add_signed(*change) else {
//!             return Ok(Vote::No("overdraft".into()));
//!         };
//!         self.prepared = Some((txn, balance));
//!         Ok(Vote::Yes(balance))
//!     }
//!     fn commit(&mut self, _: TxnId) -> Result<(), Self::Error> {
//!         (_, self.balance) = self.prepared.take().expect("only a prepared transaction commits");
//!         Ok(())
//!     }
//!     fn abort(&mut self, _: TxnId) -> Result<(), Self::Error> {
//!         self.prepared = None;
//!         Ok(())
//!     }
//!     fn in_doubt(&mut self) -> Result<Vec<TxnId>, Self::Error> {
//!         Ok(self.prepared.iter().map(|(txn, _)| *txn).collect())
//!     }
//! }
//! ```
//!
//! A [`Manager`] presumes an abort for what its log has forgotten, so its resource must always be the same
//! database. The specs cover its protocol, and only tests cover the recovery of a resource.
use alloc::{boxed::Box, collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Data, NodeId};

use crate::TxnId;

mod lists;
pub use lists::Lists;

mod manager;
pub use manager::Manager;

mod effect;
pub use effect::{Effect, Message, MessageOf, Timer};

mod record;
pub use record::{Persistent, PersistentOf, Record, RecordOf};

mod votes;

mod protocols;
pub use protocols::ResourceProtocol;

/// A store that can promise to do some work, and later commit or abort it. X/Open XA calls this a resource
/// manager.
///
/// A resource must make each call durable before it returns `Ok`. In return, the caller keeps these rules:
///
/// 1. [`in_doubt`](Self::in_doubt) is the first call after a restart, and after any error. So a failed call
///    may or may not have taken effect, and `in_doubt` is the place to connect again.
/// 2. `commit` and `abort` get only a transaction that is prepared, so they need not be idempotent.
/// 3. `prepare` never gets a transaction that is prepared or committed. After a crash, it may get one again
///    that was refused or aborted.
///
/// Isolation is the resource's job: several transactions may be prepared at once, and may end in any order.
pub trait Resource {
    /// This resource's part of a transaction.
    type Work: Data;
    /// The result of the work, such as the values that it read. The client gets it if the transaction
    /// commits.
    type Output: Data;
    /// The reason for a no, such as an overdraft.
    type Refusal: Data;
    /// A failure that leaves the effect of a call unknown, such as a broken connection.
    type Error;

    /// Does the work without making it visible, or refuses and changes nothing. After a yes, the resource
    /// must be able to commit and to abort, also after a crash.
    ///
    /// Do not wait for a lock without a timeout, because the call that would release it cannot come before
    /// this one returns.
    ///
    /// # Errors
    /// The resource has failed. The transaction aborts.
    fn prepare(
        &mut self,
        txn: TxnId,
        work: &Self::Work,
    ) -> Result<Vote<Self::Output, Self::Refusal>, Self::Error>;

    /// Makes prepared work visible, and releases its locks.
    ///
    /// # Errors
    /// The resource has failed. The call is repeated for as long as the transaction is in doubt.
    fn commit(&mut self, txn: TxnId) -> Result<(), Self::Error>;

    /// Undoes prepared work, and releases its locks.
    ///
    /// # Errors
    /// The resource has failed. The call is repeated for as long as the transaction is in doubt.
    fn abort(&mut self, txn: TxnId) -> Result<(), Self::Error>;

    /// Lists all transactions that are prepared, and neither committed nor aborted. [`TxnId::to_name`] gives
    /// an id a form to store.
    ///
    /// The list must be final, so first wait for any earlier call that a server is still executing. A
    /// `Coordinator` ignores the transactions of other logs. For a [`Manager`], the list must leave out those
    /// of other clusters, which would be aborted.
    ///
    /// # Errors
    /// The resource has failed. The call is repeated later.
    fn in_doubt(&mut self) -> Result<Vec<TxnId>, Self::Error>;

    /// Returns whether the data has the work of this transaction, or `None` if the resource cannot tell,
    /// which is the default.
    ///
    /// [`in_doubt`](Self::in_doubt) lists neither a finished commit nor a lost one. With this method, a
    /// `Coordinator` tells them apart. Without it, a commit whose answer was lost needs an operator. To
    /// implement it, store the transaction's name as part of its work. Only the latest commit of each log
    /// must be kept. A [`Manager`] does not call this method.
    ///
    /// # Errors
    /// The resource has failed. The call is repeated later.
    fn has_committed(&mut self, _txn: TxnId) -> Result<Option<bool>, Self::Error> {
        Ok(None)
    }
}

/// A resource's answer to [`prepare`](Resource::prepare).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Vote<Output, Refusal> {
    /// The work is prepared, and has this result.
    Yes(Output),
    /// The work is refused, for this reason.
    No(Refusal),
}

/// The votes of the resource `R`.
pub type VoteOf<R> = Vote<<R as Resource>::Output, <R as Resource>::Refusal>;

/// The response to a transaction. `Name` identifies a participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[must_use = "the transaction may have aborted"]
#[non_exhaustive]
pub enum Outcome<Output, Refusal, Name: Ord = NodeId> {
    /// The transaction takes effect at every participant. The map has the output of each.
    Committed(BTreeMap<Name, Output>),
    /// The transaction takes effect nowhere. The map has the refusals that were heard, and is empty after a
    /// timeout or a failure.
    Aborted(BTreeMap<Name, Refusal>),
    /// The transaction did not begin, because this participant does not exist.
    UnknownParticipant(Name),
}

/// The outcomes of transactions over the resource `R`.
pub type OutcomeOf<R, Name = NodeId> = Outcome<<R as Resource>::Output, <R as Resource>::Refusal, Name>;

/// With `Box<dyn Resource<…>>`, one transaction can span resources of different types.
impl<R: Resource + ?Sized> Resource for Box<R> {
    type Work = R::Work;
    type Output = R::Output;
    type Refusal = R::Refusal;
    type Error = R::Error;

    fn prepare(&mut self, txn: TxnId, work: &R::Work) -> Result<VoteOf<R>, R::Error> {
        (**self).prepare(txn, work)
    }

    fn commit(&mut self, txn: TxnId) -> Result<(), R::Error> {
        (**self).commit(txn)
    }

    fn abort(&mut self, txn: TxnId) -> Result<(), R::Error> {
        (**self).abort(txn)
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>, R::Error> {
        (**self).in_doubt()
    }

    fn has_committed(&mut self, txn: TxnId) -> Result<Option<bool>, R::Error> {
        (**self).has_committed(txn)
    }
}
