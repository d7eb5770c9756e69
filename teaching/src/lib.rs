//! Cuts course labs out of Synod's algorithms, and grades them: the subcommand `synod lab`.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! A [`Lab`] is a folder of `teaching/courses/` in a [`Checkout`]. [`Project`] cuts it: it copies the crates
//! that the lab names, replaces the bodies of the student's functions by calls through a pointer, and writes
//! those functions to `src/solution.rs`. A [`Desk`] builds a [`Submission`] in a fresh project and gives it a
//! [`Grade`]. [`check()`] tests a lab with its own solution and mistakes.
//!
//! This crate reads source text and starts Cargo. It links no algorithm and no simulator, so it builds in
//! seconds.
mod error;
pub use error::{Error, Result};

mod lab;
pub use lab::{Lab, Mistake, Part};
mod checkout;
pub use checkout::Checkout;

mod source;
mod cut;
pub use cut::Bodies;
mod whole_node;
mod spec;
mod open;
mod plant;
mod giveaways;
mod manifests;
mod handout;
mod hints;
mod project;
pub use project::Project;

mod rules;
mod hand_in;
mod choice;
mod submission;
pub use submission::Submission;
mod kills;
mod limits;
pub use limits::Limits;
mod grader;
pub use grader::{Desk, DeskOptions};
mod grade;
pub use grade::{Grade, Scored, Story};
mod marking;
mod formats;
pub use formats::Format;
mod check;
pub use check::check;

mod record;

mod open_labs;
mod plan;
mod archive;
mod export;
mod gradebook;

mod mutants;
mod schema;
mod mutate;
pub use mutate::{Mutation, mutate};

mod commands;
pub use commands::LabArgs;
#[doc(hidden)]
pub use commands::standalone::{exit_code, standalone};
