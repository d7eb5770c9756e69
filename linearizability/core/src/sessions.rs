//! Finds orders that respect each client's session order, regardless of the timestamps.
//!
//! With real time as well, such an order is a linearization of a history with ties. Without it, it shows
//! sequential consistency.
//!
//! A *tie* is a call with the same timestamp as that client's previous response.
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

/// Whether a history satisfies a consistency model. Operations are named by their number in the history.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Judgement {
    /// The history satisfies the model.
    Holds {
        /// Linearizable: see [`Verdict::Linearizable`](crate::Verdict::Linearizable). Sequential: an order
        /// that explains all responses, which `verify_sequential` checks. For weaker models, a total commit
        /// order that satisfies the model. Operations without a response may be missing.
        order: Vec<usize>,
    },
    /// The history violates the model.
    Violated(Box<Contradiction>),
    /// The check was not finished; this bound was reached.
    Unknown(Why),
    /// The history has too little information for this model. The string says why.
    NotApplicable(String),
}

impl Judgement {
    /// Returns whether the model is known to hold.
    pub fn holds(&self) -> bool {
        matches!(self, Judgement::Holds { .. })
    }

    #[doc(hidden)]
    pub fn violated(reason: String, operations: Vec<usize>) -> Self {
        Judgement::Violated(Box::new(Contradiction { reason, operations }))
    }
}

/// A violation of a consistency model.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Contradiction {
    /// The explanation, in a sentence or two.
    pub reason: String,
    /// A few operations that violate the model by themselves, whatever else happened. Unless an exhaustive
    /// search found them, they are minimal: removing one, with the reads of its value, removes the violation.
    pub operations: Vec<usize>,
}

impl fmt::Display for Contradiction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason)
    }
}
