//! Orders that keep the order in which each client called, whatever the times say.
//!
//! With real time as well, such an order is a linearization of a history with ties. Without it, it shows sequential consistency.
pub mod bounds;
pub mod clocks;
pub mod contradiction;
pub mod facts;
pub mod order;
pub mod relation;
mod saturate;
pub mod sequential;

use std::fmt;

use crate::Why;

pub(crate) use order::keeps_sessions;
pub(crate) use sequential::{CustomOp, judge_in_time, search_in_time};

/// Whether a history keeps a model. Operations are named by their number in the history.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Judgement {
    /// The history keeps the model.
    Holds {
        /// Linearizable: see [`Verdict::Linearizable`](crate::Verdict::Linearizable). Sequential: an order that explains all answers, which
        /// `verify_sequential` checks. Otherwise the order `co` of the module `consistency`. Operations without an
        /// answer may be missing.
        order: Vec<usize>,
    },
    /// The history does not keep the model.
    Violated(Box<Contradiction>),
    /// The check was not finished; this bound was met.
    Unknown(Why),
    /// The history does not say enough, for this reason.
    NotApplicable(String),
}

impl Judgement {
    /// Whether the model is known to hold.
    pub fn holds(&self) -> bool {
        matches!(self, Judgement::Holds { .. })
    }

    #[doc(hidden)]
    pub fn violated(reason: String, operations: Vec<usize>) -> Self {
        Judgement::Violated(Box::new(Contradiction { reason, operations }))
    }
}

/// Why a history does not keep a model.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Contradiction {
    /// Why, in a sentence or two.
    pub reason: String,
    /// A few operations that violate the model by themselves, whatever else was done. Unless a search had to be
    /// exhausted, none can be spared: without one of them, and what read its value, the rest is no violation.
    pub operations: Vec<usize>,
}

impl fmt::Display for Contradiction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason)
    }
}
