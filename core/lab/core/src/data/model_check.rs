//! The options, errors and result of `synod check`, which the module `explore` re-exports.
//!
//! The command explores one of an algorithm's named scopes: a small cluster with a budget of faults, and
//! perhaps some fixed opening steps.
use std::fmt;

use synod_model_check::{BudgetError, CheckError, Counts, Engine, GoalResult, Limits};
use synod_protocol::{
    Violation,
    verdicts::{Verdict, Verdicts},
};
use thiserror::Error;

use super::{Counterexample, RunKind};
use crate::{
    styles::grouped,
    verdict::{CAN_RECOVER, NON_BLOCKING, is_liveness_failure},
};

/// The options of `synod check`.
#[derive(Clone, Debug)]
pub struct Options {
    /// The name of the scope; `None` selects the first.
    pub scope: Option<String>,
    /// The size of the cluster; `None` keeps that of the scope.
    pub nodes: Option<u32>,
    /// Changes of the scope's budget, such as `crashes=1,timers=3`. Parts such as `liars.twins=1` replace the
    /// scope's Byzantine nodes, and `wipes=1` lets one crash lose its disk.
    pub budget: Option<String>,
    /// The search strategy.
    pub engine: Engine,
    /// How many threads search.
    pub threads: usize,
    /// The limits at which the search stops early.
    pub limits: Limits,
    /// The coverage goal to which a path is wanted. Only a breadth-first search finds one.
    pub show: Option<String>,
    /// Whether the search visits every state, without skipping actions and without symmetry.
    pub is_unreduced: bool,
    /// Whether the user has left the choice of the search to the command.
    pub has_default_search: bool,
    /// Whether the check also samples behaviours beyond the budget.
    pub looks_further: bool,
    /// The progress that is required from each quiescent state.
    pub recovery: Option<Recovery>,
}

/// Searches the first scope as it is, breadth first and on one thread.
impl Default for Options {
    fn default() -> Options {
        Options {
            scope: None,
            nodes: None,
            budget: None,
            engine: Engine::Bfs,
            threads: 1,
            limits: Limits::default(),
            show: None,
            is_unreduced: false,
            has_default_search: false,
            looks_further: false,
            recovery: None,
        }
    }
}

/// The progress that a check requires after the faults end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Recovery {
    /// The cluster makes progress when all nodes are up again.
    Healed,
    /// The cluster also makes progress while a minority stays down.
    NonBlocking,
}

/// An invalid option of a model check.
#[derive(Debug, Error)]
pub enum OptionError {
    /// The algorithm has no scope of this name.
    #[error("there is no scope {asked}: the scopes of {algorithm} are {known}")]
    NoSuchScope {
        /// The requested name.
        asked: String,
        /// The name of the algorithm.
        algorithm: &'static str,
        /// The names of its scopes.
        known: String,
    },
    /// The scope has no coverage goal of the name that `--show` gives.
    #[error("--show {asked}: the scope {scope} has no such event: its events are {known}")]
    NoSuchEvent {
        /// The requested name.
        asked: String,
        /// The name of the scope.
        scope: &'static str,
        /// The names of its coverage goals.
        known: String,
    },
    /// The fault budget cannot be parsed.
    #[error("--budget: {0}")]
    Budget(#[from] BudgetError),
    /// The cluster is too small for the algorithm.
    #[error("--nodes {nodes}: {algorithm} needs {least} at least")]
    TooFew {
        /// The requested size.
        nodes: u32,
        /// The name of the algorithm.
        algorithm: &'static str,
        /// The smallest size that works.
        least: u32,
    },
    /// The scope's opening steps name a node outside the cluster.
    #[error(
        "--nodes {nodes}: the scope {scope} begins with something that n{named} does; give --nodes {named} or more"
    )]
    Opening {
        /// The requested size.
        nodes: u32,
        /// The name of the scope.
        scope: &'static str,
        /// The highest node that the opening names.
        named: u32,
    },
    /// The cluster cannot have the requested Byzantine nodes.
    #[error("{0}")]
    Liars(String),
    /// The algorithm or the scope does not support an option, such as lost disks.
    #[error("{0}")]
    Unsupported(String),
    /// The model checker returned an error.
    #[error(transparent)]
    Check(#[from] CheckError),
}

/// A violation, as a list of actions.
#[derive(Clone, Debug)]
pub struct Found {
    /// The violation and the actions that lead to it.
    pub counterexample: Counterexample,
    /// How long the checker's own path to it is.
    pub depth: usize,
    /// Whether a replay of the actions reproduces the violation.
    pub can_be_replayed: bool,
    /// The kind of sampled run that has found the violation, or `None` if it is within the budget.
    pub sampled_by: Option<RunKind>,
}

/// The result of a model check.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct CheckReport {
    /// The name of the scope.
    pub scope: &'static str,
    /// The scope's one-line description.
    pub about: &'static str,
    /// The size of the cluster.
    pub nodes: u32,
    /// How the scope is bounded, in a line.
    pub bounds: String,
    /// The limit on each kind of fault or input, by name.
    pub budget: Vec<(&'static str, u8)>,
    /// The statistics of the search, such as the number of states.
    pub counts: Counts,
    /// Whether the search visited every reachable state.
    pub is_exhausted: bool,
    /// The names of the invariants that were checked.
    pub always: Vec<&'static str>,
    /// The properties that the search could not check, each with the reason.
    pub unchecked: Vec<(String, String)>,
    /// The coverage goals, and whether the search reached them.
    pub sometimes: Vec<GoalResult>,
    /// The violation that was found, if any.
    pub found: Option<Found>,
    /// The path to the goal of [`Options::show`], if the search reached it.
    pub shown: Option<Counterexample>,
    /// The steps that the check took besides its search. `counts` does not include them.
    pub sampled: Sampled,
    /// The first property that the scope includes and that the search failed to check, with the reason. The
    /// other entries of `unchecked` may merely be outside the scope.
    pub gap: Option<(String, String)>,
    /// The calls of the scope's clients that no explored path has made.
    pub calls_never_made: Vec<String>,
}

/// The behaviours that a check has sampled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sampled {
    /// The steps of a sweep's asynchronous runs.
    pub untimed_steps: u64,
    /// The steps of the model checker's own random walks.
    pub walk_steps: u64,
}

impl fmt::Display for Sampled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let untimed =
            format!("{} steps of asynchronous runs under the fault model", grouped(self.untimed_steps));
        let walks = format!("{} steps of random walks within the budget", grouped(self.walk_steps));
        match (self.untimed_steps, self.walk_steps) {
            (0, 0) => f.write_str("nothing"),
            (_, 0) => f.write_str(&untimed),
            (0, _) => f.write_str(&walks),
            _ => write!(f, "{untimed}, and {walks}"),
        }
    }
}

impl CheckReport {
    /// Moves a property from the checked ones to the unchecked ones.
    pub(crate) fn mark_unchecked(&mut self, property: &str, reason: &str) {
        self.always.retain(|name| *name != property);
        self.unchecked.push((property.to_owned(), reason.to_owned()));
    }

    /// Marks a property as unchecked although the scope includes it, which makes the check inconclusive.
    pub(crate) fn mark_gap(&mut self, property: &str, reason: &str) {
        self.mark_unchecked(property, reason);
        self.gap.get_or_insert_with(|| (property.to_owned(), reason.to_owned()));
    }

    /// Returns whether the search visited every state, and checked all that the scope includes.
    pub fn is_conclusive(&self) -> bool {
        self.is_exhausted && self.gap.is_none()
    }

    /// Returns the verdict on the whole check.
    pub fn verdict(&self) -> Verdict {
        if let Some(found) = &self.found {
            Verdict::Violated(format!("{} is violated", found.counterexample.violation.property))
        } else if !self.is_exhausted {
            Verdict::NotChecked(
                "the search did not visit every state; raise its limit, or lower the budget".into(),
            )
        } else {
            let describe = |(name, why): &(String, String)| format!("{name} was not checked, because {why}");
            Verdict::holds_unless_unchecked(self.gap.as_ref().map(describe))
        }
    }

    /// Returns the verdict on each property of the scope.
    pub fn verdicts(&self) -> Verdicts {
        let violation = self.found.as_ref().map(|found| &found.counterexample.violation);
        let why_incomplete = match violation {
            Some(violation) => Some(format!("the search ended when {} was violated", violation.property)),
            None => (!self.is_exhausted).then(|| "the search did not visit every state".to_owned()),
        };

        let mut verdicts = Verdicts::default();
        for property in &self.always {
            verdicts.set(property, Verdict::holds_unless_unchecked(why_incomplete.clone()));
        }
        for (property, reason) in &self.unchecked {
            verdicts.set(property, Verdict::NotChecked(reason.clone()));
        }

        if let Some(violation) = violation {
            verdicts.violate(violation);
            // The replay in the simulator reports a failed recovery under a specific property, such as
            // liveness or convergence. `CAN_RECOVER` must then be shown as violated too.
            if self.always.contains(&CAN_RECOVER)
                && is_liveness_failure(violation)
                && violation.property != NON_BLOCKING
            {
                verdicts.violate(&Violation::new(CAN_RECOVER, violation.message()));
            }
        }
        verdicts
    }
}
