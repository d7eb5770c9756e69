//! The trait that connects storage code to the tester.
use std::fmt::Debug;

use crate::{Rng, SimFolder};

/// Storage code, its workload, and a model of its contents. All methods must be deterministic.
pub trait Subject {
    /// The open storage code. The tester drops it at each crash.
    type Store;
    /// One call of a workload, such as a put or a compaction. A crash must leave it whole or absent.
    type Op: Clone + Debug;
    /// The contents of the store as plain data. The default is an empty store.
    type Model: Clone + Debug + Default + PartialEq;

    /// Whether [`open`](Subject::open) makes all that it has recovered durable. After a killed process,
    /// recovery may read data that is only in the cache of the operating system.
    const SYNCS_ON_OPEN: bool = true;

    /// Draws one call, from `rng` alone. Shrinking removes calls, so each must be valid in any state.
    fn generate(&self, rng: &mut Rng) -> Self::Op;

    /// Applies an operation to the model.
    fn update(&self, model: &mut Self::Model, op: &Self::Op);

    /// Creates the store in an empty folder, or recovers it.
    ///
    /// # Errors
    /// The store has reported an error.
    fn open(&self, folder: SimFolder) -> Result<Self::Store, Error>;

    /// Applies an operation to the store. `model` already includes the operation, so that answers can be
    /// compared with it.
    ///
    /// # Errors
    /// The store has reported an error, or has given a wrong answer.
    fn run(&self, store: &mut Self::Store, op: &Self::Op, model: &Self::Model) -> Result<Durability, Error>;

    /// Reads all contents. The tester injects no fault into this method.
    ///
    /// # Errors
    /// The store has reported an error, or has given a wrong answer.
    fn read(&self, store: &mut Self::Store) -> Result<Self::Model, Error>;
}

/// The guarantee that a store gives when an operation returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// This operation and all earlier ones survive a power failure.
    Synced,
    /// A crash may lose this operation, but then it loses all later ones too.
    Unsynced,
}

/// `?` turns any error into [`Error::Store`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// The store has reported an error. That is correct only after an injected fault.
    Store(String),
    /// The store has given a wrong answer. That is never correct, and neither is a panic.
    Wrong(String),
}

impl<E: std::error::Error> From<E> for Error {
    fn from(error: E) -> Error {
        Error::Store(error.to_string())
    }
}
