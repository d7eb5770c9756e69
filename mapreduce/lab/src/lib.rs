//! MapReduce in the lab. This crate lets the harnesses simulate, model-check, validate and draw it.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod mapreduce;

use mapreduce::MapReduce;

/// The algorithm that `synod run mapreduce` runs.
pub const MAPREDUCE: Entry = Entry {
    other_names: &["map-reduce", "MapReduce"],
    ..Entry::of::<MapReduce>("jobs of many tasks, on workers that may fail (Dean & Ghemawat 2004)")
        .with_trace_validation::<MapReduce>()
        .with_model_checking::<MapReduce>()
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<MapReduce>];
