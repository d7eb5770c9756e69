//! Reads a program's logs, and merges them by their vector clocks, for `synod trace`.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! This is a crate of its own because a release build does not optimise the subcommands.
#![doc(hidden)]
pub mod logs;
mod formats;
mod two_lines;
mod json_lines;
mod pattern;
pub mod executions;
pub mod merge;

pub use formats::{Options, Reader};
pub use json_lines::Chosen;
pub use pattern::Pattern;
pub use two_lines::Layout;
