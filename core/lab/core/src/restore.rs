//! The algorithms' part in `synod admin backup` and `restore`: each reads the store out of a node's log, and
//! writes it into new logs.
//!
//! A new log holds one put for each key, as if one client had made them. It has no snapshot, no members and
//! no other session, so nothing of the old cluster but its data reaches the new one.
pub use synod_runtime_driver::Restorable;

pub mod puts;
