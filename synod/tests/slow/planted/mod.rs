//! Algorithms that are written with the prelude alone, as a user's are, with a switch for each planted bug.
//!
//! They measure how well a sweep finds bugs in code for which it has no special schedules.
//! `benches/planted_algorithms.rs` sweeps them for `scripts/bench-detection`.
pub(crate) mod variant;

#[cfg(test)]
mod script;

pub(crate) mod caspaxos;
pub(crate) mod epaxos;
pub(crate) mod vr;
pub(crate) mod zab;
