//! Backward compatibility for the results of replays and model checks.
//!
//! These public types cannot gain a field or a variant without breaking their users. Newer values are
//! therefore stored in existing fields, and the functions here write and read them. `Exploration` is the
//! older form of a model check's `CheckReport`.
//!
//! | value | where the released type keeps it |
//! |---|---|
//! | the description of a run that violates nothing | a placeholder in `Counterexample::violation` |
//! | the verdicts on a replay | a private field of `Replayed::rows` |
//! | the properties that a model check left out | the text of `Exploration::bounds` |
//! | the reason why a model check cannot lose disks | `OptionError::Liars` |
use serde_json::Value as Json;
use synod_protocol::{Violation, compat, verdicts::Verdicts};

use super::{
    Counterexample, Replayed, Schedule,
    model_check::{CheckReport, Exploration, OptionError},
};

/// The placeholder property in the replay file of a run without a violation.
const NO_PROPERTY: &str = "Nothing";

/// Returns the entry that replay files have instead of a violation if the run violated nothing. `origin` says
/// how the run was made, such as `directed by hand`.
pub fn no_violation(origin: impl Into<String>) -> Violation {
    Violation::new(NO_PROPERTY, origin)
}

impl Counterexample {
    /// Creates a replayable run that violates nothing. `origin` says how it was made.
    #[doc(hidden)]
    pub fn without_violation(
        origin: &str,
        nodes: u32,
        node_config: Json,
        schedule: Schedule,
    ) -> Counterexample {
        let seed = match &schedule {
            Schedule::Timed(config) => Some(config.seed),
            Schedule::Actions(_) => None,
        };
        Counterexample { seed, nodes, node: node_config, violation: no_violation(origin), course: schedule }
    }

    /// Returns this run as a session of the debugger, which may have ended in a violation.
    #[doc(hidden)]
    #[must_use]
    pub fn to_session(&self, violation: Option<Violation>) -> Counterexample {
        Counterexample { violation: violation.unwrap_or_else(|| no_violation(Self::BY_HAND)), ..self.clone() }
    }

    /// The origin of a session of the debugger.
    #[doc(hidden)]
    pub const BY_HAND: &str = "directed by hand";

    /// Returns whether the run ended in a violation when it was recorded.
    pub fn is_violated(&self) -> bool {
        self.violation.property != NO_PROPERTY
    }

    /// Says how the run was made, if it violates nothing.
    pub(crate) fn origin(&self) -> Option<&str> {
        (!self.is_violated()).then_some(self.violation.message())
    }
}

impl Replayed {
    /// Returns the verdict on each property, over the steps that were played.
    pub fn verdicts(&self) -> &Verdicts {
        &self.rows.replay_verdicts
    }

    pub(crate) fn with_verdicts(mut self, verdicts: Verdicts) -> Replayed {
        self.rows.replay_verdicts = verdicts;
        self
    }
}

impl OptionError {
    /// Creates the error for an option that the algorithm or the scope does not support, such as lost disks.
    pub(crate) fn unsupported(message: String) -> OptionError {
        // This variant is meant for errors about Byzantine nodes, and is reused because it takes any message.
        OptionError::Liars(message)
    }
}

impl Exploration {
    /// Returns the verdict on each property of the scope.
    pub fn verdicts(&self) -> Verdicts {
        CheckReport::from(self.clone()).verdicts()
    }
}

impl From<CheckReport> for Exploration {
    fn from(report: CheckReport) -> Exploration {
        Exploration {
            // This one text holds both the bounds and the unchecked properties. All other fields are copied
            // unchanged.
            bounds: compat::bounds_text(&report.bounds, &report.unchecked),
            scope: report.scope,
            about: report.about,
            nodes: report.nodes,
            budget: report.budget,
            counts: report.counts,
            is_exhausted: report.is_exhausted && !report.has_undecided_history,
            always: report.always,
            sometimes: report.sometimes,
            found: report.found,
            shown: report.shown,
        }
    }
}

impl From<Exploration> for CheckReport {
    fn from(exploration: Exploration) -> CheckReport {
        let (bounds, unchecked) = compat::parse_bounds(&exploration.bounds);
        CheckReport {
            walk_steps: 0,
            further: None,
            has_undecided_history: false,
            calls_never_made: Vec::new(),
            bounds: bounds.to_owned(),
            unchecked,
            scope: exploration.scope,
            about: exploration.about,
            nodes: exploration.nodes,
            budget: exploration.budget,
            counts: exploration.counts,
            is_exhausted: exploration.is_exhausted,
            always: exploration.always,
            sometimes: exploration.sometimes,
            found: exploration.found,
            shown: exploration.shown,
        }
    }
}
