//! The two model checkers that can check a spec.
use std::fmt;

use serde::Deserialize;

use crate::{Model, Options, Outcome, SpecDir, TlaError};

/// A model checker.
///
/// # Where the engines differ
///
/// The built-in engine ignores `ALIAS`, and accepts `x' \subseteq S` as versions of TLC after 2.15 do. It
/// gives a verdict despite these errors that TLC reports:
///
/// - an error in a part that does not decide the value, such as the message of a true `Assert`;
/// - a mistake in a proof, a label or an unused definition;
/// - a comparison of a typed model value, such as `n_1`, with a value of another type;
/// - membership in a `UNION` of several infinite sets of functions, which TLC tries to enumerate;
/// - limits of TLC 2.15, which cannot compare a sequence or record with a function of model values, bind
///   `<<a, b>>` to a function, parse `[][x \in S => P]_v`, or check a tautology.
///
/// For `CHOOSE`, it orders model values, field names and strings as TLC 2.15 does, by their first occurrence:
/// in the cfg, as a name in any module, or else as a string. Records compare field by field in that order, so
/// a tag must appear before the fields whose types it determines.
///
/// It trusts the lines of Synod's own specs, which TLC checks too. In an edited copy, only a changed line can
/// be refused for comparing different types, or for an error inside a quantifier.
///
/// # When TLC takes over
///
/// If no engine is named and TLC is installed, it takes over a module that the built-in engine refuses, and a
/// model that reaches the memory limit. With a liveness property, TLC may need far fewer states, so it takes
/// over at a million. But if such a cfg also has a `SYMMETRY` or a `VIEW`, TLC does not take over because of
/// size. The switch never depends on elapsed time, so each run uses the same engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Engine {
    /// The built-in, in-process engine. On the command line, its name is `tla-checker`.
    TlaChecker,
    /// TLC, Lamport's own model checker, from `tla2tools.jar`.
    ///
    /// It needs a second run to tell whether any behaviour is fair. That run is skipped for a spec that does
    /// I/O, and for a model of over 100,000 states without constraints.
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
