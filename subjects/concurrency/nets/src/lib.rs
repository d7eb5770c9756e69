//! Place/transition Petri nets with weights.
//!
//! [`Net::from_pnml`] reads a net, and [`analyse`] explores its markings for deadlocks, bounds, liveness and
//! the [`Condition`]s that it is given. [`place_invariants`] and [`transition_invariants`] need no search.
//! [`replay`] fires the events of a recorded run of two-phase commit on [`models::two_phase_commit`].
//!
//! [`ExtendedNet`] reads and analyses nets that may also have inhibitor arcs, capacities and priorities.
//!
//! The search is explicit: it stores every reachable marking, and applies no reduction.
#![warn(missing_docs)]
use std::fmt;

mod net;
mod extended;
mod pnml;
mod condition;
mod analysis;
mod search;
mod markings;
mod liveness;
mod coverability;
mod invariants;
mod draw;
pub mod models;
mod replay;

pub use analysis::{Analysis, Bound, End, Pump, Reachability, Witness, analyse};
pub use condition::Condition;
pub use extended::ExtendedNet;
pub use invariants::{Invariant, NoInvariants, place_invariants, transition_invariants};
pub use net::{Arc, Net, Place, Transition};
pub use replay::{Misfit, Replay, replay};

/// Long work calls this often, with the number of states and of bytes that it holds. The work stops when the
/// answer is `false`.
pub type GoesOn<'a> = &'a mut dyn FnMut(usize, usize) -> bool;

/// A mistake in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadError {
    /// The first line is 1.
    pub line: usize,
    /// The mistake, without its line or the file's name.
    pub message: String,
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.message)
    }
}

impl std::error::Error for ReadError {}
