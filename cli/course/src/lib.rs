//! The course as `synod learn` serves, checks and generates it. It has no stable interface.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! The [`Site`] shows the Markdown pages of the source tree, and has the debugger for their experiments.
//! [`check`] plays a lesson, and compares the run with the facts that the lesson expects. A [`Course`]
//! generates what the pages have from the lessons and the sources.
mod check;
mod commands;
mod course;
mod facts;
mod figure;
mod listing;
mod markdown;
mod never;
mod questions;
mod recording;
mod search;
mod site;

pub use check::{Report, check};
pub use course::{Course, Generated};
pub use figure::figures;
pub use site::Site;

/// The folder of the chapters in the source tree.
pub const CHAPTERS: &str = "docs/course";

const ANSWERS: &str = "docs/course/answers.md";
