#![doc = include_str!("../README.md")]
//!
//! Internal to Synod: what the manual does not show may change in any release.
#![warn(missing_docs)]

// Throughout the crate, an *object* is an independent part of a history, such as one key. Operations have a
// *number* in the history, and a *local* index within their object. An *unanswered* operation (`is_open`)
// never got a response. In a search, an operation is *open* between its call and its return. A *class* is a
// distinct pair of request and response, a *swap* is a compare-and-set, and a *core* is a set of operations
// that has no linearization.
pub mod model;
mod options;
mod distinct;

// The plain algorithm, which the stages below make fast.
pub mod wgl;

// The stages of a check.
mod check;
mod constant;
mod ties;
mod objects;
mod fast;
mod blocks;
mod search;
mod specialized;
mod drain;

// Explaining, verifying and rendering a verdict.
mod refutation;
mod explain;
mod verify;
pub mod html;

mod custom;
mod monitor;
mod recorder;
pub mod generate;

// The weaker models build on this. Hidden items are for them, and may change with any version.
#[doc(hidden)]
pub mod sessions;

pub use check::{Checked, check, check_how_far};
pub use custom::{Call, check_model, verify_model};
use distinct::distinct;
pub use model::Model;
pub use monitor::{Alarm, Monitor};
pub use options::Options;
pub use recorder::{PendingCall, Recorder, Rejection};
pub use synod_linearizability_histories::{
    DataType, History, HistoryBuilder, HistoryError, Op, Operation, Output, Return, UnknownDataType, Value,
    Verdict, Violation, Why,
};
use synod_linearizability_histories::{DataTypes, Ticks, function, hash, history, sort, symbol};
pub use verify::{OrderError, verify};
