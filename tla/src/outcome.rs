//! The result of a model check.
use std::fmt;

/// A verdict, and the size of the search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// One verdict for the whole cfg. A [`Report`](crate::Report) has one for each property.
    pub verdict: Verdict,
    /// The number of distinct states found. If all properties hold, these are all reachable states.
    pub distinct: u64,
    /// The number of states on the longest of the shortest paths to each state; after a violation, the number
    /// of states in the counterexample.
    pub depth: u64,
}

/// The answer of a finished check. A search that stops at a limit gives an error instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// No property fails anywhere in the model.
    Holds,
    /// This property fails. Others may fail too.
    Violated(Violation),
}

/// A violated property and its counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The invariant or property. `None` if an older TLC found a temporal property violated, and the model
    /// has several.
    pub property: Option<String>,
    /// The counterexample, from an initial state to the violating one. For a liveness property, its end
    /// repeats forever.
    pub story: Vec<TraceState>,
}

/// A state, and the action that led to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TraceState {
    /// `None` for the initial state.
    pub action: Option<String>,
    /// Each variable with its value, in TLA+ syntax.
    pub state: Vec<(String, String)>,
}

impl Violation {
    /// The name of the property that a deadlock violates.
    pub const DEADLOCK: &str = "deadlock freedom";

    /// Returns whether this can be a violation of `property`. That is assumed if the engine names no
    /// property.
    pub(crate) fn may_be(&self, property: &str) -> bool {
        self.property.as_deref().is_none_or(|name| name == property)
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.property.as_deref().unwrap_or("a property of whole behaviours"))
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.verdict {
            Verdict::Holds => write!(f, "{} distinct states, depth {}", self.distinct, self.depth),
            Verdict::Violated(_) => {
                write!(f, "a counterexample of {} states, found among {}", self.depth, self.distinct)
            }
        }
    }
}
