//! The result of a model check, and its verdict on each property.
//!
//! A scope is the named, bounded configuration that was checked. A coverage goal is a situation that some path should reach.
//! `Exploration` has no field for unchecked properties, so the conversions encode them in the text of `bounds`.
use synod_model_check::{CameAbout, Counts};
use synod_protocol::{
    compat,
    verdicts::{Verdict, Verdicts},
};

use super::Found;
use crate::counterexample::Counterexample;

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
    pub sometimes: Vec<CameAbout>,
    /// The violation that was found, if any.
    pub found: Option<Found>,
    /// The path to the goal of [`Options::show`](super::Options::show), if the search reached it.
    pub shown: Option<Counterexample>,
}

impl CheckReport {
    /// Moves a property from the checked ones to the unchecked ones.
    pub(super) fn exempt(&mut self, property: &str, reason: &str) {
        self.always.retain(|name| *name != property);
        self.unchecked.push((property.to_owned(), reason.to_owned()));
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
            verdicts.set(property, Verdict::unless(why_incomplete.clone()));
        }
        for (property, reason) in &self.unchecked {
            verdicts.set(property, Verdict::NotChecked(reason.clone()));
        }
        if let Some(violation) = violation {
            verdicts.violate(violation);
        }
        verdicts
    }
}

/// A view of a [`CheckReport`] with a fixed set of fields, which programs may construct.
#[derive(Clone, Debug)]
pub struct Exploration {
    /// The name of the scope.
    pub scope: &'static str,
    /// The scope's one-line description.
    pub about: &'static str,
    /// The size of the cluster.
    pub nodes: u32,
    /// How the scope is bounded, in a line. The line also names the properties that could not be checked.
    pub bounds: String,
    /// The limit on each kind of fault or input, by name.
    pub budget: Vec<(&'static str, u8)>,
    /// The statistics of the search, such as the number of states.
    pub counts: Counts,
    /// Whether the search visited every reachable state.
    pub is_exhausted: bool,
    /// The names of the invariants that were checked.
    pub always: Vec<&'static str>,
    /// The coverage goals, and whether the search reached them.
    pub sometimes: Vec<CameAbout>,
    /// The violation that was found, if any.
    pub found: Option<Found>,
    /// The path to the goal of [`Options::show`](super::Options::show), if the search reached it.
    pub shown: Option<Counterexample>,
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
            bounds: compat::bounds_text(&report.bounds, &report.unchecked),
            scope: report.scope,
            about: report.about,
            nodes: report.nodes,
            budget: report.budget,
            counts: report.counts,
            is_exhausted: report.is_exhausted,
            always: report.always,
            sometimes: report.sometimes,
            found: report.found,
            shown: report.shown,
        }
    }
}

impl From<Exploration> for CheckReport {
    fn from(view: Exploration) -> CheckReport {
        let (bounds, unchecked) = compat::parse_bounds(&view.bounds);
        CheckReport {
            bounds: bounds.to_owned(),
            unchecked,
            scope: view.scope,
            about: view.about,
            nodes: view.nodes,
            budget: view.budget,
            counts: view.counts,
            is_exhausted: view.is_exhausted,
            always: view.always,
            sometimes: view.sometimes,
            found: view.found,
            shown: view.shown,
        }
    }
}
