//! Checks the parts of a course lab, and explains why one fails.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! A lab's `judge.rs` has one function for each of its parts, which takes a [`Trial`] and returns
//! a [`Verdict`]:
//!
//! | to check | use |
//! |---|---|
//! | one claim of the paper, by scripting a small cluster | [`script`] |
//! | a function in many states, against the reference's results | [`Recorded`] |
//! | many clusters under faults | [`Trial::sweep`] |
//! | every interleaving of a small cluster | [`explore`] |
//! | a limit in virtual time, or a count | [`timed`] |
//! | a plain function or a data type | [`check_claim`], [`Trial::cases`] |
//!
//! No verdict depends on the wall clock or on the number of cores. [`main`] is the program that `cargo test`
//! runs in a student's project.
//!
//! # Bounding a check
//!
//! Return `counted::<Self>(200_000, invariants)` from `Simulated::invariants`. That bounds messages and
//! shrinking, and lets the feedback show an endless exchange. `Opening::Settle` would never end in such an
//! exchange, so begin a search with a script that asks only for progress.
//!
//! `explore` fails past 400,000 states, and harmless extra messages multiply the states. Prefer
//! `explore_up_to_limit`, and name the limit in the part's `holds`.
mod feedback;
pub use feedback::{CLAIM, Story, Verdict, check_claim};

mod stall;
pub use stall::{Stall, describe_stall};
mod tried;
pub use tried::{TriedStep, with_tried_steps};

mod trial;
pub use trial::{Sweep, Trial, explore, explore_up_to_limit, timed};

mod flood;
pub use flood::{counted, spend_steps};
mod endless;

mod script;
pub use script::{Done, Script, script};

mod recorded;
pub use recorded::{Case, Recorded, Scenario, durable_at};

mod play;
mod harness;
pub use harness::{Part, main};

pub use synod_teaching_pointer::{install, plant, yours};

/// `synod-lab` as its own files name it. A judge that borrows a file of `core/lab/src` begins with
/// `use synod_teaching_judge::library::*`, and the file's `crate::…` paths resolve.
pub mod library {
    pub use synod_lab::*;

    /// The public items of the module of this name, which `synod-lab` itself keeps private.
    pub mod simulated {
        pub use synod_lab::{Invariants, RunDefaults, Simulated, in_words, scenario, simulate};
    }
}
