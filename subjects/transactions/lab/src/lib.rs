//! Transactions across groups of servers in the lab. This crate lets the harnesses simulate, model-check,
//! validate and draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod sharded;
pub mod spanner;
mod raft_phrases;
pub mod saga;

use saga::Saga;
use sharded::Sharded;
use spanner::Spanner;

/// The algorithm that `synod run sharded` runs.
pub const SHARDED: Entry =
    Entry::of::<Sharded>("a key-value store whose shards move between Raft groups (MIT 6.5840, lab 5)")
        .with_trace_validation::<Sharded>()
        .with_model_checking::<Sharded>();

/// The algorithm that `synod run spanner` runs.
pub const SPANNER: Entry = Entry {
    other_names: &["Spanner"],
    ..Entry::of::<Spanner>("transactions across groups, ordered by TrueTime (Corbett et al. 2012)")
        .with_trace_validation::<Spanner>()
        .with_model_checking::<Spanner>()
};

/// The algorithm that `synod run saga` runs.
pub const SAGA: Entry =
    Entry::of::<Saga>("sagas: local transactions with compensations (Garcia-Molina & Salem 1987)")
        .with_trace_validation::<Saga>()
        .with_model_checking::<Saga>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Sharded>, hot::explored::<Spanner>, hot::explored::<Saga>];
