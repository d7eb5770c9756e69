//! MapReduce in the lab: what the harnesses need to simulate, model-check, validate and draw it.
// The modules below name the generic lab as `crate::…`.
use synod_lab_core::*;

pub mod mapreduce;

use mapreduce::MapReduce;

/// `synod run mapreduce`
pub const MAPREDUCE: Listing = Listing {
    other_names: &["map-reduce", "MapReduce"],
    ..Listing::of(
        Entry::of::<MapReduce>("jobs of many tasks, on workers who may fail (Dean & Ghemawat 2004)")
            .held_to_spec::<MapReduce>()
            .explored::<MapReduce>(),
    )
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<MapReduce>];
