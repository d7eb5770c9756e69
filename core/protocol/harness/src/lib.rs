//! The logic that Synod's harnesses share, because none of them may depend on another.
//!
//! Internal to Synod: what the manual does not show may change in any release.
pub mod panics;
pub mod removal;
