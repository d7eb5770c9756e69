//! Runs an algorithm under faults, shrinks what fails, explores it, and tells what happened.
//!
//! The crate `synod` is this one under the name that tests use; its documentation has an example.
//!
//! # Where things are
//!
//! An algorithm is described by [`Algorithm`] (how its nodes are configured) and [`Simulated`] (what clients ask, what must
//! hold). [`Subject`] is the same without the types, and everything that follows is written over it: [`draw`] makes a run of a
//! seed, [`mod@sweep`] runs many, [`counterexample`] shrinks what fails. [`run`] tells a single run, and [`record`] writes it
//! down. [`mod@explore`] hands small clusters to the model checker, [`conform`] turns steps into actions of a TLA+ spec.

// Each module uses only those above it; `tests/it/layers.rs` checks that.

// These modules print text.
pub mod styles;
pub mod commands;
pub use commands as again;
mod excerpt;

// An algorithm describes itself with these modules.
pub mod load;
pub mod promise;
mod monitor;
mod confirmed_reads;
mod differing;
mod endless;
pub mod summary;
#[doc(hidden)]
pub use summary as chronicle;
mod presentation;
pub mod lecture;
pub mod key_value;
mod simulated;

// These modules check and draw one run, and erase the algorithm's type.
pub mod verdict;
pub mod diagram;
pub mod state;
pub mod causality;
mod data;
pub mod subject;

// These modules search for violations and shrink them.
pub mod node_knobs;
pub mod draw;
pub mod counterexample;
mod moves;
pub mod sweep;
pub mod explore;
pub mod conform;

// These modules show runs to people.
pub mod run;
pub mod record;
mod walk;
pub mod stage;
pub mod film;
pub mod comparison;

// These modules run an algorithm on real nodes.
#[cfg(feature = "nodes")]
pub mod real;
#[cfg(feature = "nodes")]
pub mod restore;

// The program and users' tests enter here.
mod registry;
#[doc(hidden)]
pub mod testing;
pub mod hot;

pub use confirmed_reads::ConfirmedReads;
pub use counterexample::{Counterexample, replay::holds};
pub use differing::differing;
pub use explore::check::Check;
pub use promise::Promise;
pub use registry::{Entry, Listing, Spec};
pub use simulated::{Invariants, Simulated, Usual, in_words, scenario, simulate, simulation, simulation_of};
pub use subject::Subject;
pub use synod_linearizability::{DataType, Op, Operation, Output, transactions};
pub use synod_protocol::{self as protocol, *};
pub use synod_simulator::{
    self as simulator, ClientCall, Disagreement, Draws, Fault, Repeat, Sometimes, Tally, Tolerance,
};
pub use testing::{explore, sweep};
pub use walk::walk;
