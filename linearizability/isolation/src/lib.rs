#![doc = include_str!("../README.md")]
//!
//! Internal to Synod: what the manual does not show may change in any release.
#![warn(missing_docs)]
pub mod consistency;
pub mod transactions;

pub use consistency::{Consistency, check_consistency};
use synod_linearizability_core::{Call, Model, Verdict, check, check_model, generate, sessions};
pub use synod_linearizability_core::{
    History, HistoryError, Op, Operation, Options, OrderError, Output, Value, Why,
};
#[cfg(feature = "read")]
pub use synod_linearizability_histories::ReadOptions;
use synod_linearizability_histories::{hash, sort};
