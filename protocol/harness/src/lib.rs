//! The logic that Synod's harnesses share, because none of them may depend on another.
pub mod panics;
pub mod removal;
