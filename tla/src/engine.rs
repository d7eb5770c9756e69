//! The two model checkers that can check a spec.
use std::fmt;

use serde::Deserialize;

use crate::{Model, Options, Outcome, SpecDir, TlaError};

/// A model checker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Engine {
    /// The built-in, in-process engine. On the command line, its name is `tla-checker`.
    TlaChecker,
    /// TLC, Lamport's own model checker, from `tla2tools.jar`.
    Tlc,
}

impl Engine {
    /// Both engines, the built-in one first. TLC is listed even if it is not installed.
    pub const ALL: [Engine; 2] = [Engine::TlaChecker, Engine::Tlc];

    /// Returns the name on the command line and in `expected.toml`: `tla-checker` or `tlc`.
    pub fn name(self) -> &'static str {
        match self {
            Engine::TlaChecker => "tla-checker",
            Engine::Tlc => "tlc",
        }
    }

    /// Explores the model to its end, or to the first violation. A bounded model ends somewhere, so a
    /// deadlock is a violation only if the cfg has `CHECK_DEADLOCK TRUE`.
    ///
    /// # Errors
    /// There is no verdict: the spec is wrong, the engine warned or gave up, or it is not installed.
    pub fn run(self, specs: &SpecDir, model: &Model) -> Result<Outcome, TlaError> {
        specs.check(model, &Options::default().engine(Some(self))).map(|report| report.outcome)
    }
}

impl fmt::Display for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
