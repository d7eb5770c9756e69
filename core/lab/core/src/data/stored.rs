//! A replay file always has a violation, so a run that violates nothing has a placeholder there.
use serde_json::Value as Json;
use synod_protocol::Violation;

use super::{Counterexample, Schedule};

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
