//! The generic lab: simulates any algorithm with fault injection, shrinks failures, model-checks, and reports
//! what happened.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! Tests use this crate through `synod`, whose documentation is the place to start. This page is for work on
//! the lab itself.
//!
//! An algorithm implements [`Algorithm`] (how its nodes are configured) and [`Simulated`] (what clients
//! request, and what must hold). [`Subject`] erases its type, so that most of the lab is compiled only once.
//! [`draw`] turns a seed into a run, [`mod@sweep`] runs many seeds, and [`counterexample`] shrinks a failure.
//! [`run`] checks and summarises a single run, and [`record`] writes its trace. [`mod@explore`] hands small
//! clusters to the model checker, and [`conform`] turns steps into actions of a TLA+ spec.
#![warn(missing_docs)]

// Each module uses only those above it; `tests/it/layers.rs` checks that.

#[doc(hidden)]
pub mod context;

// These modules print text.
pub mod styles;
pub mod commands;
mod excerpt;
mod trace_lines;
mod step_log;
mod durations;
mod node_fields;
mod round_trip;

// An algorithm describes its workload, properties and presentation with these modules.
pub mod load;
#[cfg(feature = "proptest")]
mod strategy;
pub mod meter;
pub mod series;
mod executions;
pub mod promise;
mod monitor;
mod confirmed_reads;
mod differing;
mod endless;
pub mod summary;
mod presentation;
pub mod spans;
pub mod lecture;
pub mod key_value;
mod simulated;
mod byzantine;

// These modules check and render one run, and erase the algorithm's type.
pub mod verdict;
pub mod diagram;
pub mod state;
pub mod causality;
mod data;
pub mod subject;

// These modules search for violations and shrink them.
pub mod node_knobs;
pub mod draw;
mod configure;
pub mod counterexample;
mod untimed_runs;
pub mod sweep;
pub mod explore;
#[doc(hidden)]
pub mod memory;
pub mod conform;

// These modules show runs to people: in a terminal, in the debugger, and as timelines.
pub mod run;
pub mod settings;
pub mod record;
mod walk;
pub mod stage;
pub mod film;
pub mod comparison;
pub mod measure;

// These modules run an algorithm on real nodes.
#[cfg(feature = "nodes")]
pub mod real;
#[cfg(feature = "nodes")]
pub mod restore;

// The program and users' tests enter here.
mod registry;
#[doc(hidden)]
pub mod testing;
pub mod machine;
pub mod hot;
mod forward;
pub mod prelude;

pub use confirmed_reads::ConfirmedReads;
pub use counterexample::{Counterexample, replay::check_replay};
pub use differing::differing;
pub use explore::check::Check;
pub use promise::{LargeValues, Promise};
pub use registry::{Entry, Spec};
pub use simulated::{
    Byzantine, Compose, Invariants, Parts, RunDefaults, Simulated, in_words, invariant, scenario, simulate,
    simulation, simulation_of,
};
#[cfg(feature = "proptest")]
pub use strategy::sample;
pub use subject::Subject;
pub use synod_linearizability::{self as linearizability, DataType, Op, Operation, Output, transactions};
pub use synod_protocol::{self as protocol, *};
pub use synod_simulator::{
    self as simulator, ClientCall, Disagreement, Draws, Fault, Group, LivenessPromise, ReuseResponse,
    Sometimes, Tally, Tolerance,
};
#[cfg(feature = "stateright")]
#[doc(inline)]
pub use testing::model;
#[doc(inline)]
pub use testing::{ModelCheck, Sweep};
pub use testing::{explore, measure, sweep};
pub use verdict::Exemption;
pub use walk::walk;

// The code that `#[data]` generates names serde by this path.
#[doc(hidden)]
pub use serde as __serde;
// These give a path in `synod` to every type in a public signature.
#[doc(hidden)]
pub use {
    synod_film as timeline, synod_kv as kv, synod_model_check as model_check, synod_telemetry as telemetry,
};
