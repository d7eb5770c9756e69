//! Why a coordinator cannot open, execute or recover.
use std::path::PathBuf;

use crate::TxnId;

/// An error of a [`Coordinator`](crate::Coordinator), whose resources fail with `E`.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error<E> {
    /// A resource has failed. The coordinator can go on, and a retry may help.
    #[error("the resource {name:?} has failed: {error:#}")]
    #[non_exhaustive]
    Resource {
        /// The name of the resource.
        name: String,
        /// The error that the resource returned.
        error: E,
    },
    /// The caller has named the wrong resources. Nothing was done.
    #[error("{0}")]
    Names(String),
    /// The log cannot be read or written. A transaction under way may have committed: drop the coordinator,
    /// open it again, and ask [`latest`](crate::Coordinator::latest).
    #[error("{}: {why}", path.display())]
    #[non_exhaustive]
    Log {
        /// The log's folder, or a file in it.
        path: PathBuf,
        /// The cause and its remedy.
        why: String,
    },
    /// An earlier call ended with a panic or with an error of the log.
    #[error("the coordinator stopped in the middle of a transaction; drop it, and open it again")]
    Stopped,
    /// A resource has prepared transactions whose outcome the log cannot prove. It gets no new ones until
    /// these have ended.
    #[error(
        "the resource {name:?} keeps {} prepared, because this log cannot prove the outcome; check the resource's address, and open \
         the newest copy of the log that began the transaction. If that does not help, end it by hand: commit it if another \
         resource has committed it, and otherwise roll it back everywhere",
        Vec::from_iter(txns.iter().map(|txn| txn.to_name())).join(" and ")
    )]
    #[non_exhaustive]
    InDoubt {
        /// The name of the resource.
        name: String,
        /// The transactions that stay prepared, with their locks.
        txns: Vec<TxnId>,
    },
    /// A resource denies a commit, in [`has_committed`](crate::Resource::has_committed). It gets no new
    /// transactions until it has the commit, or until [`accept_loss`](crate::Coordinator::accept_loss).
    #[error(
        "the resource {name:?} lacks the committed transaction {}, and perhaps earlier ones; check the resource's address. If a \
         failover, a restore or a rollback by hand has lost the work, repair the data, and then call `accept_loss`",
        txn.to_name()
    )]
    #[non_exhaustive]
    LostCommit {
        /// The name of the resource.
        name: String,
        /// The latest transaction that the log has committed at this resource.
        txn: TxnId,
    },
    /// A resource may lack a commit, and does not answer [`has_committed`](crate::Resource::has_committed).
    /// The resource gets no new transactions until [`accept_loss`](crate::Coordinator::accept_loss).
    #[error(
        "the resource {name:?} may lack the committed transaction {}; check the resource's address and its data, repair what \
         is missing, and then call `accept_loss`. With `has_committed`, the coordinator checks this itself",
        txn.to_name()
    )]
    #[non_exhaustive]
    UnconfirmedCommit {
        /// The name of the resource.
        name: String,
        /// The latest transaction that the log has committed at this resource.
        txn: TxnId,
    },
}
