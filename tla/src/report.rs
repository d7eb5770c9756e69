//! The `Report` of a model check: a verdict for each property, the counterexample with its JSON form, and any
//! warnings.
use std::path::Path;

use serde_json::{Value as Json, json};

use crate::{
    Engine, Outcome, Refusal, TlaError, TraceState, Verdict, Violation, cfg,
    eval::{Call, Step},
    json::to_plain,
    tlc::parse_value,
    translate::TranslatedModel,
    value::Value,
};

/// A verdict, and how it was reached.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// The overall verdict with its counterexample, and the size of the search, such as the number of
    /// `distinct` states.
    pub outcome: Outcome,
    /// The engine that has given the verdict, which is TLC if that took over.
    pub engine: Engine,
    /// Why the built-in engine left the module to TLC.
    pub refusal: Option<Refusal>,
    /// Whether a state without a successor counts as a violation. The cfg turns that off with
    /// `CHECK_DEADLOCK FALSE`.
    pub checks_deadlock: bool,
    /// If a liveness property is violated, the counterexample repeats for ever from the state with this
    /// number. The first has 1.
    pub repeats_from: Option<usize>,
    /// The step from the last state back to that one. `None` if the behaviour ends in stuttering, or the step
    /// has no known name.
    pub closing_step: Option<ActionCall>,
    /// The definitions that this step passed through.
    #[doc(hidden)]
    pub closing_calls: Vec<ActionCall>,
    /// For each state of the counterexample, the arguments of the action that led to it, in TLA+ syntax. An
    /// entry is `None` or missing if the engine does not know them.
    pub arguments: Vec<Option<Vec<String>>>,
    /// For each state of the counterexample, the definitions that the step to it passed through, the
    /// outermost first.
    #[doc(hidden)]
    pub calls: Vec<Vec<ActionCall>>,
    /// Warnings about the model, such as TLC's. None of them puts the verdict in doubt.
    pub warnings: Vec<String>,
    /// Why a search that finds no violation proves nothing, with the remedy. [`Report::decide`] turns such a
    /// report into an error.
    pub(crate) gap: Option<String>,
    /// A verdict for each invariant and property of the cfg and for deadlock freedom, and for an `ASSUME` or
    /// `Assert` that failed.
    pub verdicts: Vec<PropertyVerdict>,
    /// The actions that are never enabled in a reachable state. `None` if TLC checked the model, or the
    /// search stopped early.
    pub never_fired: Option<Vec<String>>,
    /// Notes on what the built-in engine ignored without affecting the verdict, such as an `ALIAS`, or TLC's
    /// advice.
    pub notes: Vec<String>,
    /// The first hundred different values that `Print` and `PrintT` were given in the built-in engine.
    pub printed: Vec<String>,
    /// Names a formula that the search has found to contradict the `SYMMETRY`.
    pub(crate) asymmetry: Option<String>,
    /// All violated properties, if the engine decided each one.
    pub(crate) all_violated: Option<Vec<String>>,
    /// The edges between different states that the built-in engine found, and its work for them.
    pub(crate) steps: usize,
    pub(crate) work: u64,
}

/// A definition that a step satisfies, with its arguments in TLA+ syntax.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ActionCall {
    /// The operator's name, without arguments.
    pub name: String,
    /// `None` if the engine does not know them.
    pub arguments: Option<Vec<String>>,
}

impl ActionCall {
    /// Returns an object with the keys `action` and `args`.
    pub fn to_json(&self) -> Json {
        json!({ "action": self.name, "args": arguments_json(self.arguments.as_deref()) })
    }

    pub(crate) fn new(model: &TranslatedModel, call: &Call) -> ActionCall {
        ActionCall {
            name: model.actions[call.action].name.clone().unwrap_or_default(),
            arguments: call.arguments.as_ref().map(|all| all.iter().map(Value::to_string).collect()),
        }
    }

    pub(crate) fn all(model: &TranslatedModel, step: &Step) -> Vec<ActionCall> {
        step.calls.iter().map(|it| ActionCall::new(model, it)).collect()
    }
}

/// The partial results of a check that ended with an error.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Partial {
    /// No property is checked, unless only the check of liveness reached the memory limit.
    pub verdicts: Vec<PropertyVerdict>,
    /// After a limit, the [notes](Report::notes) that a report would have had.
    pub notes: Vec<String>,
    /// After a limit, the [warnings](Report::warnings) that a report would have had.
    pub warnings: Vec<String>,
    /// After an error of evaluation, the text of the innermost expression that failed.
    pub expression: Option<String>,
    /// The names in that expression, with their values in TLA+ syntax.
    pub values: Vec<(String, String)>,
    /// A path to the state in which it failed. That of a search is a shortest one.
    pub path: Behaviour,
    /// The values that the spec had [printed](Report::printed) until then.
    pub printed: Vec<String>,
}

/// The error that has ended a check, and what is known in spite of it.
#[derive(Debug, thiserror::Error)]
#[error("{error}")]
#[non_exhaustive]
pub struct NoVerdict {
    /// The reason why there is no verdict.
    pub error: TlaError,
    /// The partial results, such as the path to the error.
    pub known: Partial,
}

impl From<TlaError> for Box<NoVerdict> {
    fn from(error: TlaError) -> Self {
        NoVerdict { error, known: Partial::default() }.into()
    }
}

/// A path from an initial state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Behaviour {
    /// The states, each with the action that led to it.
    pub states: Vec<TraceState>,
    /// The arguments of those actions, as in [`Report::arguments`].
    pub arguments: Vec<Option<Vec<String>>>,
    pub(crate) calls: Vec<Vec<ActionCall>>,
}

impl Behaviour {
    /// Returns the path in the form of [`Report::counterexample_json`].
    pub fn to_json(&self) -> Json {
        let entry = |(index, TraceState { action, state }): (usize, &TraceState)| {
            json!({
                "action": action,
                "args": self.arguments.get(index).and_then(|all| arguments_json(all.as_deref())),
                "calls": self.calls.get(index).map(|all| all.iter().map(ActionCall::to_json).collect::<Json>()),
                "state": state.iter().cloned().collect::<Json>(),
                "values": state.iter().map(|(name, text)| (name, value_json(text))).collect::<Json>(),
            })
        };
        self.states.iter().enumerate().map(entry).collect()
    }
}

fn value_json(text: &str) -> Json {
    parse_value(text).map_or(Json::Null, |value| to_plain(&value))
}

fn arguments_json(arguments: Option<&[String]>) -> Option<Json> {
    Some(arguments?.iter().map(|text| value_json(text)).collect())
}

/// An invariant or a property, and what is known of it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PropertyVerdict {
    /// The name in the cfg, or that of a built-in check such as the one for deadlocks.
    pub property: String,
    /// A violation of another property may leave this one unchecked.
    pub status: Status,
}

/// What a check has established about one property.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Status {
    /// The property is true of the whole model or log.
    Holds,
    /// The check has found a counterexample.
    Violated,
    /// The property was not checked, for this reason.
    NotChecked(String),
}

/// Returns the distinct invariants and properties of a cfg, followed by deadlock freedom.
pub(crate) fn properties(cfg: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for name in cfg::checked_properties(cfg).map(|(_, name)| name).chain([Violation::DEADLOCK]) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

pub(crate) const ONE_DRAW: &str =
    r"only one random draw was checked; write `\E` or `\A` in place of RandomElement, which try all";

pub(crate) fn no_fair_behaviour(has_constraints: bool) -> &'static str {
    if has_constraints {
        "no fair behaviour stays within the constraints, so any liveness property would hold; bound the model in its actions"
    } else {
        "the spec has no fair behaviour, so any liveness property would hold; ask for fairness only of steps that it allows"
    }
}

pub(crate) const DEADLOCK_IS_OFF: &str = "CHECK_DEADLOCK is off";

pub(crate) fn not_checked<'a>(
    names: impl IntoIterator<Item = &'a str>,
    reason: &str,
) -> Vec<PropertyVerdict> {
    let verdict =
        |name: &str| PropertyVerdict { property: name.into(), status: Status::NotChecked(reason.into()) };
    names.into_iter().map(verdict).collect()
}

impl Report {
    /// Returns the counterexample as `synod spec --json` prints it, with an object for each state.
    ///
    /// `action` and `args` describe the step to the state, and `calls` lists all definitions that this step
    /// passed through. `state` has the variables in TLA+ syntax, and `values` has them as JSON. Whatever the
    /// engine does not know is `null`.
    pub fn counterexample_json(&self) -> Option<Json> {
        let Verdict::Violated(violation) = &self.outcome.verdict else { return None };
        let states = violation.story.clone();
        Some(Behaviour { states, arguments: self.arguments.clone(), calls: self.calls.clone() }.to_json())
    }

    pub(crate) fn new(engine: Engine, outcome: Outcome) -> Report {
        Report {
            outcome,
            engine,
            refusal: None,
            checks_deadlock: false,
            repeats_from: None,
            closing_step: None,
            closing_calls: Vec::new(),
            arguments: Vec::new(),
            calls: Vec::new(),
            warnings: Vec::new(),
            gap: None,
            verdicts: Vec::new(),
            never_fired: None,
            notes: Vec::new(),
            printed: Vec::new(),
            asymmetry: None,
            all_violated: None,
            steps: 0,
            work: 0,
        }
    }

    /// Gives a check its one result. A violation stands despite a gap, since its counterexample is real.
    pub(crate) fn decide(self, cfg: &Path) -> Result<Report, Box<NoVerdict>> {
        let (Verdict::Holds, Some(why)) = (&self.outcome.verdict, &self.gap) else { return Ok(self) };
        let error = TlaError::Inconclusive { path: cfg.into(), why: why.clone() };
        let known = Partial { warnings: self.warnings, printed: self.printed, ..Partial::default() };
        Err(NoVerdict { error, known }.into())
    }

    /// Assigns a verdict to each property of the cfg, and warns if it names none. On entry,
    /// `verdicts` has only the properties that the engine left undecided, or found violated besides the
    /// first.
    pub(crate) fn assign_verdicts(&mut self, cfg: &str) {
        let (violated, undecided) = match (&self.outcome.verdict, &self.all_violated) {
            (Verdict::Holds, _) if self.outcome.distinct == 0 => {
                (Vec::new(), Some("the model has no state".into()))
            }
            (Verdict::Holds, _) => (Vec::new(), None),
            (_, Some(all)) => (all.clone(), None),
            (Verdict::Violated(it), None) if it.property.is_none() => (
                vec![it.to_string()],
                Some("TLC stopped at a violation, and does not say of which property".into()),
            ),
            (Verdict::Violated(it), None) => {
                (vec![it.to_string()], Some(format!("the search stopped at the violation of {it}")))
            }
        };

        let mut names = properties(cfg);
        if violated.is_empty() && undecided.is_some() {
            self.warnings.push("the model has no state, so only its assumptions were checked".into());
        } else if names.len() == 1 && violated.is_empty() && self.checks_deadlock {
            // The one name is deadlock freedom, which `properties` always adds.
            self.warnings
                .push("the cfg names no INVARIANT and no PROPERTY, so only deadlocks were looked for".into());
        }

        names.extend(violated.iter().map(String::as_str).filter(|name| !properties(cfg).contains(name)));
        let engine_verdicts = std::mem::take(&mut self.verdicts);
        let status = |name: &str| match &undecided {
            _ if violated.iter().any(|it| it == name) => Status::Violated,
            _ if name == Violation::DEADLOCK && !self.checks_deadlock => {
                Status::NotChecked(DEADLOCK_IS_OFF.into())
            }
            _ if engine_verdicts.iter().any(|it| it.property == name && it.status == Status::Violated) => {
                Status::Violated
            }
            Some(reason) => Status::NotChecked(reason.clone()),
            None => engine_verdicts
                .iter()
                .find(|it| it.property == name)
                .map_or(Status::Holds, |it| it.status.clone()),
        };

        self.verdicts = names
            .iter()
            .map(|name| PropertyVerdict { property: (*name).into(), status: status(name) })
            .collect();
    }
}
