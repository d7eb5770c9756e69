//! TLA+ specs of Synod's algorithms, and the verdict and the number of states of each of their models, as
//! data.
//!
//! Two engines check the same files: [`Engine::TlaChecker`] in this process, with nothing but Rust, and
//! [`Engine::Tlc`], the reference, from a `tla2tools.jar`. `expected.toml` lists the expected results.
//!
//! ```
//! use synod_tla::{Engine, SpecDir};
//!
//! let specs = SpecDir::unpack()?;
//! let model = specs.model("atomic-commit/MCTwoPhase.small")?;
//! let outcome = Engine::TlaChecker.run(&specs, model)?;
//! assert_eq!(outcome.distinct, 288); // the well-known count for Gray & Lamport's spec
//! assert_eq!(model.compare(&outcome), Ok(()));
//! # Ok::<(), synod_tla::TlaError>(())
//! ```
//!
//! [`Module`] checks your own spec, which needs no `expected.toml`. The built-in engine gives TLC's verdict
//! on it, or a [`Refusal`].
//!
//! # What the expected results guarantee
//!
//! 1. A model that *holds* was explored to its end: a limit, or any other gap in the check, is an error.
//! 2. Its exact number of distinct states is pinned, and the depth of its graph. A spec that is changed by
//!    accident, in its guards or in its bounds, has another number.
//! 3. A witness (`wit_*`) must be violated: it says that something interesting never happens. A bug (`bug_*`)
//!    must be violated too: it is a spec with a known mistake put in. Both name the property that must break,
//!    and the length of the shortest counterexample.
//! 4. Each wrong [`Edit`] of a spec breaks a model that holds, and the models take every action and disjunct
//!    of their spec, except those in a table ([`Reach`]).
#![warn(missing_docs)]
// The cells in a `Value` are caches, which take no part in its hash or its order.
#![allow(clippy::mutable_key_type)]

mod error;
pub use error::TlaError;

mod spec_dir;
pub use spec_dir::SpecDir;

mod model;
pub(crate) use model::Expected;
pub use model::{Model, When};

mod outcome;
pub use outcome::{Outcome, TraceState, Verdict, Violation};

mod edit;
pub use edit::Edit;

mod mutation;
#[doc(hidden)]
pub use {
    mutation::{Fate, Mutation},
    translate::Mutant,
};

mod reach;
pub use reach::Reach;

mod module;
pub use module::{Module, Options};
mod pluscal;
mod toolbox;

mod report;
pub use report::{ActionCall, Behaviour, NoVerdict, Partial, PropertyVerdict, Report, Status};

mod translate;
pub use translate::Refusal;

mod spec_test;
pub use spec_test::{
    Coverage, Difference, Driver, DriverError, Mismatch, Simulation, SpecTest, Step, TestError,
};

mod cfg;

mod engine;
pub use engine::Engine;
mod checker;
mod stack;
mod expr;
mod value;
mod json;
mod eval;
pub use eval::Limit;
mod store;
mod search;
mod liveness;
mod follow;
pub use follow::{Followed, Original, Rejected, export_for_tlc, follow};
mod explain;
mod log;
pub use log::{LogError, LogOptions, LogProgress, LogReport, RejectedLine, validate_log, validate_logs};
mod tlc;

#[cfg(test)]
mod constants;
