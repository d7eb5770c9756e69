//! Runs a program that reads lines on stdin and prints lines on stdout, such as a node for `synod maelstrom`.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! | driver | programs | time | where |
//! |---|---|---|---|
//! | [`real`] | any | real | every system |
//! | [`traced`] | any | virtual | Linux on x86-64 |
//! | [`stepped`] | those that opt in | virtual | every system |
//!
//! Dropping a driver ends its program, and the processes that the program started.
#![warn(missing_docs)]

mod program;
pub mod real;
pub mod stepped;
pub mod traced;

pub use program::{Launch, MAX_BYTES, MAX_LINES, Output, Program, Stopped};

/// Begins the reason why a program stopped, if it exited by itself. The grader of the open labs looks for it
/// in the judge's feedback.
pub(crate) const EXITED_WITH_CODE: &str = "exited with code";
