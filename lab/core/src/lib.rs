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
mod simulated;
pub use simulated::{Invariants, Simulated, Usual, in_words, scenario, simulate, simulation, simulation_of};
mod confirmed_reads;
pub use confirmed_reads::ConfirmedReads;
mod differing;
mod endless;
pub use differing::differing;
pub mod load;
pub mod promise;
pub use promise::Promise;
pub mod summary;
#[doc(hidden)]
pub use summary as chronicle;

pub mod subject;
pub use subject::Subject;
mod monitor;
pub mod verdict;

pub mod draw;
pub mod node_knobs;
pub mod sweep;
pub mod counterexample;
pub use counterexample::{Counterexample, replay::holds};
pub mod diagram;
pub mod run;
pub mod state;
pub mod causality;
pub mod record;
mod excerpt;
mod walk;
pub use walk::walk;
pub mod stage;
pub mod film;
pub mod lecture;
mod moves;
pub mod again;

pub mod explore;
pub mod conform;
#[cfg(feature = "nodes")]
pub mod real;
#[cfg(feature = "nodes")]
pub mod restore;

#[doc(hidden)]
pub mod testing;
pub use testing::{explore, sweep};

mod registry;
pub use registry::{Check, Entry, Listing, Spec};
pub mod hot;

pub mod styles;

pub use synod_linearizability::{DataType, Op, Operation, Output, transactions};
pub use synod_protocol::{self as protocol, *};
pub use synod_simulator::{
    self as simulator, ClientCall, Disagreement, Draws, Fault, Repeat, Sometimes, Tally, Tolerance,
};

pub mod comparison;
pub mod key_value;
