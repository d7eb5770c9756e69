//! Flags, which differ in how they resolve a concurrent enable and disable.
//!
//! A flag stores the dots (unique update IDs) of the winning operations that are still in force.
use serde::{Deserialize, Serialize};
use synod_vector_clock::Dot;

use crate::{Causal, DotSet, DotStore, dot_store};

/// A flag in which an enable wins over a concurrent disable. It is off at first.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct EnableWinsFlag(DotSet);
dot_store!(EnableWinsFlag { 0 });

impl EnableWinsFlag {
    /// Returns the delta that turns the flag on. It wins over a concurrent `disable`.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn enable(&self, dot: Dot) -> Causal<Self> {
        Causal::delta(EnableWinsFlag(DotSet::of(dot)), self.dots())
    }

    /// Returns the delta that undoes each `enable` that this replica has seen.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn disable(&self) -> Causal<Self> {
        Causal::delta(Self::default(), self.dots())
    }

    /// Returns whether some `enable` has not been undone. A new flag is off.
    pub fn is_enabled(&self) -> bool {
        !self.is_empty()
    }
}

/// A flag in which a disable wins over a concurrent enable. It is on at first.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DisableWinsFlag(DotSet);
dot_store!(DisableWinsFlag { 0 });

impl DisableWinsFlag {
    /// Returns the delta that undoes each `disable` that this replica has seen.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn enable(&self) -> Causal<Self> {
        Causal::delta(Self::default(), self.dots())
    }

    /// Returns the delta that turns the flag off. It wins over a concurrent `enable`.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn disable(&self, dot: Dot) -> Causal<Self> {
        Causal::delta(DisableWinsFlag(DotSet::of(dot)), self.dots())
    }

    /// Returns whether every `disable` has been undone. A new flag is on.
    pub fn is_enabled(&self) -> bool {
        self.is_empty()
    }
}
