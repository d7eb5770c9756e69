#![doc = include_str!("../README.md")]
//!
//! Internal to Synod: what the manual does not show may change in any release.
#![warn(missing_docs)]
// The builder shares some modules with the readers. Their unused functions get no machine code.
#![cfg_attr(not(feature = "read"), allow(dead_code, unused_imports))]
mod value;
mod operation;
mod data_type;
#[cfg(feature = "read")]
mod recording;
mod format;
pub mod transactions;
mod error;
mod verdict;

// The checkers work on the packed form of a history. Hidden items are for them, and may change with any
// version.
#[doc(hidden)]
pub mod history;
#[doc(hidden)]
pub mod function;
#[doc(hidden)]
pub mod etcd;
#[doc(hidden)]
pub mod symbol;
#[doc(hidden)]
pub mod hash;
#[doc(hidden)]
pub mod sort;

#[doc(hidden)]
pub use data_type::DataTypes;
pub use data_type::{DataType, UnknownDataType};
pub use error::HistoryError;
#[doc(hidden)]
pub use format::keys::{Columns, KeyColumns, Suspicion};
pub use format::legend::{Legend, LegendError};
#[doc(hidden)]
pub use format::outcomes;
#[cfg(feature = "read")]
pub use format::read::{Format, ReadOptions, UnknownFormat};
#[doc(hidden)]
pub use format::times::Ticks;
#[doc(inline)]
pub use history::{History, HistoryBuilder};
pub use operation::{Op, Operation, Output, Return};
#[cfg(feature = "read")]
pub use recording::Recording;
pub use value::Value;
pub use verdict::{Verdict, Violation, Why};
