//! Decides whether some behaviour has the lines of all logs, by running the `Search` with one strategy after
//! another.
//!
//! No strategy suits every spec, so each first gets a little work, and then ten times as much. Between the
//! two rounds, relaxed specs are tried. One of those may reject the logs without the variables that make the
//! search large.
use std::{collections::BTreeSet, rc::Rc};

use super::{
    LogError,
    line::LogLine,
    members::merge,
    search::{Breach, Ending, Frontier, Pruning, Run, Search, Strategy},
    stepper::{PossibleState, Stepper},
};
use crate::eval::State;

/// The effort of each round, in units of `WORK_PER_STATE` and `WORK_PER_LINE`.
const QUICK: usize = 1;
const THOROUGH: usize = 10;
/// A search may do this much work for each state of `max_states`, and for each line that fits.
const WORK_PER_STATE: usize = 3;
const WORK_PER_LINE: usize = 150;
/// A short detour soon gives way to one before an earlier line, where an endless action such as a tick may be
/// needed.
const SHORT_DETOUR: usize = 32;

pub(super) struct Attempts<'a> {
    pub(super) run: Run,
    pub(super) stepper: Stepper<'a>,
    /// The `Init` lines of the logs.
    initial_lines: Vec<Rc<LogLine>>,
    pub(super) initial_states: Vec<PossibleState>,
    /// The furthest that the deciding search has got, or else any search.
    pub(super) frontier: Frontier,
    pub(super) breach: Option<Breach>,
    /// The indices of the properties that some state or step has violated.
    pub(super) violated: BTreeSet<usize>,
    /// The variables that unlogged actions change, and those that make lines depend on each other.
    unlogged_variables: BTreeSet<usize>,
    contended: BTreeSet<usize>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Finding {
    Fits,
    DoesNotFit,
    /// Each behaviour that may fit violates a property.
    Violates,
    /// A search has reached its limit.
    Unknown,
}

impl<'a> Attempts<'a> {
    pub(super) fn new(
        run: Run,
        initial_lines: Vec<Rc<LogLine>>,
        mut stepper: Stepper<'a>,
    ) -> Result<Self, LogError> {
        stepper.records_changes = true;
        let mut initial_states = stepper.states_after(&joined(&initial_lines), &[])?;
        initial_states.retain(|initial| initial_lines.iter().all(|line| line.fits_state(&initial.state)));

        Ok(Attempts {
            run,
            stepper,
            initial_lines,
            violated: initial_states.iter().flat_map(|initial| initial.violations.keys().copied()).collect(),
            initial_states,
            frontier: Frontier::default(),
            breach: None,
            unlogged_variables: BTreeSet::new(),
            contended: BTreeSet::new(),
        })
    }

    pub(super) fn decide(&mut self) -> Result<Finding, LogError> {
        let checks_properties = true;
        match self.all_rounds(checks_properties)? {
            Ending::Found => return Ok(Finding::Fits),
            Ending::Exhausted if self.violated.is_empty() => return Ok(Finding::DoesNotFit),
            Ending::GaveUp if self.violated.is_empty() => return Ok(Finding::Unknown),
            _ => {}
        }

        // Lines that commute pass through other states in another order. So only a search without pruning
        // proves a violation.
        if self.all_rounds(!checks_properties)? == Ending::Exhausted {
            return Ok(Finding::DoesNotFit);
        }
        Ok(
            match self
                .search(Strategy { pruning: Pruning::Never, ..self.strategy(THOROUGH, checks_properties) })?
            {
                Ending::Found => Finding::Fits,
                Ending::Exhausted => Finding::Violates,
                Ending::GaveUp => Finding::Unknown,
            },
        )
    }

    /// Checks the properties in every behaviour that fits, and returns whether there were few enough of them.
    pub(super) fn visit_all(&mut self) -> Result<bool, LogError> {
        let checks_properties = true;
        let strategy = Strategy {
            pruning: Pruning::Never,
            finds_all: true,
            work_per_line: 0,
            ..self.strategy(QUICK, checks_properties)
        };
        Ok(self.search(strategy)? == Ending::Exhausted)
    }

    /// Returns whether the logs are rejected whatever each `CHOOSE` with several candidates returns.
    pub(super) fn is_rejected_for_any_choice(&mut self) -> Result<bool, LogError> {
        let mut choices = self.stepper.queries.open_names.take();
        loop {
            let mut stepper = self.stepper.fresh()?;
            stepper.relaxation.choices.clone_from(&choices);
            let mut relaxed = self.relaxed(self.run.clone(), stepper)?;
            if matches!(relaxed.decide()?, Finding::Fits | Finding::Unknown)
                || relaxed.stepper.evaluation_error.is_some()
            {
                return Ok(false);
            }
            if !relaxed.stepper.relax_open_choices() {
                return Ok(true);
            }
            choices = relaxed.stepper.relaxation.choices;
        }
    }

    fn all_rounds(&mut self, checks_properties: bool) -> Result<Ending, LogError> {
        let ending = self.round(QUICK, checks_properties)?;
        if ending != Ending::GaveUp {
            return Ok(ending);
        }
        if let Some(relaxed) = self.rejecting_relaxation()? {
            *self = relaxed;
            self.violated.clear();
            return Ok(Ending::Exhausted);
        }
        self.round(THOROUGH, checks_properties)
    }

    fn round(&mut self, effort: usize, checks_properties: bool) -> Result<Ending, LogError> {
        let first = self.strategy(effort, checks_properties);
        let mut strategies = vec![first];
        if !self.run.unlogged.is_empty() {
            strategies.insert(0, Strategy { detour_states: SHORT_DETOUR, ..first });
        }
        if self.run.logs.len() > 1 {
            let looking_ahead = Strategy { pruning: Pruning::InAdvance, ..strategies[0] };
            strategies.extend([
                Strategy { follows_times: !self.run.times.is_empty(), ..looking_ahead },
                looking_ahead,
            ]);
            strategies.dedup();
        }

        for strategy in strategies {
            let ending = self.search(strategy)?;
            if ending != Ending::GaveUp {
                return Ok(ending);
            }
        }
        Ok(Ending::GaveUp)
    }

    fn strategy(&self, effort: usize, checks_properties: bool) -> Strategy {
        Strategy {
            pruning: Pruning::OnBacktracking,
            follows_times: self.run.clock_skew.is_some(),
            checks_properties,
            finds_all: false,
            detour_states: self.stepper.max_states,
            work: self.stepper.max_states.saturating_mul(effort * WORK_PER_STATE),
            work_per_line: effort * WORK_PER_LINE,
        }
    }

    fn search(&mut self, strategy: Strategy) -> Result<Ending, LogError> {
        let is_allowed = |initial: &&PossibleState| {
            initial.violations.is_empty() || !strategy.checks_properties || strategy.finds_all
        };
        let initial_states: Vec<State> =
            self.initial_states.iter().filter(is_allowed).map(|initial| initial.state.clone()).collect();
        let mut search = Search::new(&self.run, &mut self.stepper, strategy);
        let ending = search.run(&initial_states)?;
        if ending == Ending::Exhausted && strategy.pruning == Pruning::InAdvance && search.violated.is_empty()
        {
            search.push_frontier()?;
        }

        if ending == Ending::GaveUp && strategy.pruning != Pruning::Never {
            self.unlogged_variables = search.reduction().changed_without_lines();
            self.contended.append(&mut search.reduction().contended);
        }
        // A search that gave up may have got further, but only through an order that was bound to fail.
        if self.frontier.states.is_empty()
            || ending == Ending::Exhausted
            || search.frontier.steps() > self.frontier.steps()
        {
            self.frontier = search.frontier;
        }
        self.breach = search.breach.or(self.breach.take());
        self.violated.extend(search.violated);
        Ok(ending)
    }

    /// Looks for a rejection that needs no variable that unlogged actions change, and then for one that needs
    /// no contended one either.
    fn rejecting_relaxation(&self) -> Result<Option<Self>, LogError> {
        let names = &self.stepper.evaluator.model.spec.vars;
        let mut candidates =
            vec![self.unlogged_variables.clone(), &self.unlogged_variables | &self.contended];
        candidates.retain(|variables| !variables.is_empty());
        candidates.dedup();

        for variables in candidates {
            let mut stepper = self.stepper.fresh()?;
            stepper.relaxation.variables.extend(variables.iter().map(|index| names[*index].clone()));
            let mut relaxed = self.relaxed(Run { unlogged: Vec::new(), ..self.run.clone() }, stepper)?;
            let checks_properties = false;
            if matches!(relaxed.round(QUICK, checks_properties), Ok(Ending::Exhausted))
                && relaxed.stepper.evaluation_error.is_none()
            {
                return Ok(Some(relaxed));
            }
        }
        Ok(None)
    }

    /// Prepares the attempts under a stepper's relaxation, to which it adds each variable that depends on
    /// something unknown.
    fn relaxed(&self, run: Run, mut stepper: Stepper<'a>) -> Result<Self, LogError> {
        loop {
            let actions = run.actions().into_iter().chain([&None]);
            let unknown: BTreeSet<_> =
                actions.flat_map(|name| stepper.action(name).unknown.clone()).collect();
            if unknown.is_subset(&stepper.relaxation.variables) {
                return Attempts::new(run, self.initial_lines.clone(), stepper);
            }
            stepper.relaxation.variables.extend(unknown);
        }
    }
}

/// Joins the `Init` lines of several logs. Where they disagree, the first one counts.
pub(super) fn joined(lines: &[Rc<LogLine>]) -> Rc<LogLine> {
    let Some((first, others)) = lines.split_first() else { return LogLine::unconstrained(1, None) };
    let mut joined = LogLine::clone(first);
    for (variable, json) in others.iter().flat_map(|line| &line.state) {
        merge(joined.state.entry(*variable).or_insert_with(|| json.clone()), json.clone());
    }
    joined.into()
}
