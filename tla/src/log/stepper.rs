//! Validates a program's log against a TLA+ spec, one line at a time, for `synod conform`.
//!
//! A line names an action, and perhaps its arguments and some variables, so several states may fit it. `Stepper` computes the states that
//! are possible after a line from those before it, and keeps no earlier ones.
//!
//! A state that violates a property stays possible and remembers that, because a later line may show that the program went through it.
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    rc::Rc,
};

use super::{LogError, line::LogLine, narrow::narrowed_formula, queries::LogQueries};
use crate::{
    Options,
    eval::{Budget, Evaluator, Limit, Limits, Position, Predicate, Relation, State, Stop, never_fired},
    explain::shortened,
    expr::{Expr, Name},
    json::json_matches,
    translate::{Location, Spec, TranslatedModel},
    value::Value,
};

/// A state that fits the log so far, with the first violation of each property on the way to it.
#[derive(Clone)]
pub(super) struct PossibleState {
    pub(super) state: State,
    /// The keys are indices into [`properties`].
    pub(super) violations: BTreeMap<usize, Rc<PropertyViolation>>,
}

pub(super) struct PropertyViolation {
    pub(super) line: u64,
    /// The state before the step, if the property is about steps.
    pub(super) before: Option<State>,
    pub(super) state: State,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum PropertyKind {
    States,
    InitialStates,
    Steps,
}

/// Lists the conjuncts of the safety properties.
pub(super) fn properties(spec: &Spec) -> Vec<(&Name, &Expr, PropertyKind)> {
    let all = [
        (&spec.invariants, PropertyKind::States),
        (&spec.initial_properties, PropertyKind::InitialStates),
        (&spec.action_properties, PropertyKind::Steps),
    ];
    all.into_iter()
        .flat_map(|(named, property_kind)| named.iter().map(move |(name, it)| (name, it, property_kind)))
        .collect()
}

/// Distinct possible states in the order of their discovery, which makes reports repeatable.
#[derive(Default)]
struct StateSet {
    all: Vec<PossibleState>,
    seen: HashSet<(State, Vec<usize>)>,
    /// An estimate of the memory that the states do not share.
    bytes: usize,
}

impl StateSet {
    fn add(&mut self, new: PossibleState) {
        let bytes: usize = new.state.iter().map(Value::own_bytes).sum();
        if self.seen.insert((new.state.clone(), new.violations.keys().copied().collect())) {
            self.all.push(new);
            self.bytes += bytes;
        }
    }
}

pub(super) struct Stepper<'a> {
    pub(super) evaluator: Evaluator<'a>,
    /// The compiled relations read the current line through these queries.
    pub(super) queries: Rc<LogQueries>,
    /// The next-state relation, narrowed to each action. The key `None` has the initial predicate.
    relations: BTreeMap<Option<String>, Relation>,
    properties: Vec<(&'a Name, Predicate, PropertyKind)>,
    /// The limit on the states that are possible at once.
    max_states: usize,
    /// The highest number of possible states so far.
    pub(super) peak_states: usize,
    /// For each action of the translation, whether a step that fits a line went through it.
    is_taken: Vec<bool>,
    /// The line and text of the latest evaluation error in an action. Possible states may be missing after one.
    pub(super) evaluation_error: Option<(u64, String)>,
    /// The latest line whose action may have depended on a `CHOOSE`, and the place of that. Possible states may be missing after it too.
    pub(super) open_choice: Option<(u64, Location)>,
    /// The first such place in each action. A cached `CHOOSE` is not reported again, so it counts for all later steps of its action.
    first_choose_by_action: BTreeMap<Option<String>, Location>,
    /// The properties that could not be evaluated, each with the reason.
    pub(super) unchecked: BTreeMap<&'a Name, String>,
}

impl<'a> Stepper<'a> {
    pub(super) fn new(model: &'a TranslatedModel, max_states: usize) -> Result<Self, LogError> {
        if model.spec.next.is_none() {
            return Err(model.at.invalid("the cfg needs either SPECIFICATION, or INIT and NEXT").into());
        }
        let mut evaluator = Evaluator::new(model, Budget::new(Limits::of_memory(Options::default().memory)));
        let queries = Rc::new(LogQueries::new(&model.spec));
        // The host supplies compiled formulas with data from outside the spec.
        evaluator.compiler.host = Some(queries.clone());
        for (at, assumption) in &model.assumptions {
            match evaluator.holds(assumption).map_err(|stop| stop.into_spec_error(None, at)) {
                Ok(true) => {}
                Ok(false) => {
                    return Err(at.invalid("this ASSUME is false for the constants of the cfg").into());
                }
                Err(spec_error) => {
                    // The conversion above gives no spec error if the evaluation has reached a resource limit.
                    return Err(spec_error.unwrap_or(at.unsupported("an ASSUME this large")).into());
                }
            }
        }
        // A cached predicate is evaluated again only when a variable that it reads has changed.
        let compile = |(name, formula, property_kind)| {
            (name, evaluator.compile(|it| it.cached_predicate(formula)), property_kind)
        };
        Ok(Stepper {
            properties: properties(&model.spec).into_iter().map(compile).collect(),
            evaluator,
            queries,
            relations: BTreeMap::new(),
            max_states,
            peak_states: 0,
            is_taken: vec![false; model.actions.len()],
            evaluation_error: None,
            open_choice: None,
            first_choose_by_action: BTreeMap::new(),
            unchecked: BTreeMap::new(),
        })
    }

    /// Returns the states that are possible after a line. A line without an action describes the initial state.
    pub(super) fn states_after(
        &mut self,
        line: &Rc<LogLine>,
        before: &[PossibleState],
    ) -> Result<Vec<PossibleState>, LogError> {
        let mut found = StateSet::default();
        match line.action {
            None => self.step(line, None, &mut found)?,
            Some(_) => before.iter().try_for_each(|it| self.step(line, Some(it), &mut found))?,
        }
        Ok(found.all)
    }

    /// Adds the states that unlogged actions lead to before the line of this number.
    pub(super) fn close_under_unlogged(
        &mut self,
        actions: &[String],
        number: u64,
        states: Vec<PossibleState>,
    ) -> Result<Vec<PossibleState>, LogError> {
        if actions.is_empty() {
            return Ok(states);
        }
        let line =
            |action: &String| Rc::new(LogLine { number, action: Some(action.clone()), ..LogLine::default() });
        let lines: Vec<_> = actions.iter().map(line).collect();
        let mut found = StateSet::default();
        states.into_iter().for_each(|it| found.add(it));
        let mut expanded = 0;
        while let Some(from) = found.all.get(expanded).cloned() {
            lines.iter().try_for_each(|line| self.step(line, Some(&from), &mut found))?;
            expanded += 1;
        }
        Ok(found.all)
    }

    /// Returns the actions of the spec that no logged step can have taken.
    pub(super) fn never_taken(&self) -> Vec<String> {
        let model = self.evaluator.model;
        // The relations so far cover only the logged actions. Compiling the whole next-state relation lists every use of an action, in
        // `sites`.
        let mut full_compiler = Evaluator::new(model, self.evaluator.machine.meter.budget.clone()).compiler;
        if let Some(next) = &model.spec.next {
            full_compiler.relation(next, Position::Top);
        }
        let has_fired: Vec<_> = full_compiler.sites.iter().map(|it| self.is_taken[it.action]).collect();
        never_fired(&full_compiler.sites, &has_fired, &model.actions)
    }

    /// Adds the successors of `from` that fit the line to `found`, or the initial states if `from` is `None`. Fails if they are too many.
    fn step(
        &mut self,
        line: &Rc<LogLine>,
        from: Option<&PossibleState>,
        found: &mut StateSet,
    ) -> Result<(), LogError> {
        for state in self.successors(line, from.map(|it| &it.state))? {
            found.add(self.check_properties(state, from, line.number));
        }
        self.peak_states = self.peak_states.max(found.all.len());
        if found.all.len() > self.max_states || self.evaluator.machine.meter.budget.fits(found.bytes).is_err()
        {
            return Err(self.too_many_states_error(line, &found.all));
        }
        Ok(())
    }

    /// Returns the distinct states that fit a line, and stops at the first one beyond the limit.
    fn successors(&mut self, line: &Rc<LogLine>, from: Option<&State>) -> Result<Vec<State>, LogError> {
        let model = self.evaluator.model;
        if !self.relations.contains_key(&line.action) {
            let formula = self
                .evaluator
                .compile(|it| narrowed_formula(line.action.as_deref(), model, &self.queries, it));
            // The formula is compiled as a whole next-state relation (`Top`), or as an initial predicate.
            let position = if from.is_some() { Position::Top } else { Position::Init };
            self.relations
                .insert(line.action.clone(), self.evaluator.compile(|it| it.relation(&formula, position)));
        }
        self.queries.line.replace(line.clone());
        // A `CHOOSE` in a property or an assumption has no bearing on the steps that the spec allows.
        self.queries.open_choice.take();
        let Evaluator { compiler, machine, .. } = &mut self.evaluator;
        let mut all = BTreeSet::new();
        // `generate` calls the closure for each state that satisfies the relation.
        let result = machine.generate(&self.relations[&line.action], from.map(Vec::as_slice), &mut |m| {
            let state: State = m.generated().cloned().collect();
            // Each variable that the line logs must have the logged value.
            if line.state.iter().all(|(index, json)| json_matches(json, &state[*index])) {
                // `entered` lists the uses of actions that this step went through.
                m.entered.iter().for_each(|site| self.is_taken[compiler.sites[*site].action] = true);
                all.insert(state);
            }
            if all.len() > self.max_states { Err(Stop::Limit(Limit::States).into()) } else { Ok(()) }
        });
        // The queries have recorded the place of a `CHOOSE` that several values may satisfy, if the step evaluated one.
        if let Some(at) = self.queries.open_choice.take() {
            self.first_choose_by_action.entry(line.action.clone()).or_insert(at);
        }
        if let Some(at) = self.first_choose_by_action.get(&line.action) {
            self.open_choice = Some((line.number, at.clone()));
        }
        match result.map_err(|stop| *stop) {
            Ok(()) | Err(Stop::Limit(Limit::States)) => {}
            Err(Stop::Limit(limit)) => {
                let why = format!(
                    "{line} reaches the limit of {}; log its arguments, or more variables",
                    limit.name()
                );
                return Err(LogError::Limit { line: line.number, why });
            }
            Err(stop) => {
                // More detail in the log can help with a construct that the engine cannot evaluate, but not with a mistake in the spec.
                let remedy = match &stop {
                    Stop::Failed(spec_error) if !spec_error.is_invalid && from.is_none() => LOG_INIT_REMEDY,
                    Stop::Failed(spec_error) if !spec_error.is_invalid => {
                        ". If the step chooses a value, log it in `args` or `state`"
                    }
                    _ => "",
                };
                let at = self.evaluator.failed_action().map_or(&model.at, |it| &model.actions[it].at);
                self.evaluation_error = Some((
                    line.number,
                    format!("{line} cannot be evaluated: {}{remedy}", error_text(stop, at)),
                ));
            }
        }
        Ok(all.into_iter().collect())
    }

    /// Checks the properties in a new state, and on the step to it.
    fn check_properties(&mut self, state: State, from: Option<&PossibleState>, line: u64) -> PossibleState {
        let Evaluator { model, machine, .. } = &mut self.evaluator;
        let mut violations = from.map(|it| it.violations.clone()).unwrap_or_default();
        for (index, (name, predicate, property_kind)) in self.properties.iter().enumerate() {
            let before = match (property_kind, from) {
                (PropertyKind::Steps, Some(from)) => Some(&from.state),
                (PropertyKind::States, _) | (PropertyKind::InitialStates, None) => None,
                _ => continue,
            };
            // A property of steps reads the old state in its unprimed variables, and the new one in its primed variables.
            machine.load(before.unwrap_or(&state));
            machine.load_next(before.and(Some(&state)));
            match predicate(machine) {
                Ok(true) => {}
                Ok(false) => {
                    let violation =
                        || Rc::new(PropertyViolation { line, before: before.cloned(), state: state.clone() });
                    violations.entry(index).or_insert_with(violation);
                }
                Err(stop) => {
                    let at = model.places.get(*name).unwrap_or(&model.at);
                    let reason =
                        || format!("it cannot be evaluated at line {line}: {}", error_text(*stop, at));
                    self.unchecked.entry(name).or_insert_with(reason);
                }
            }
        }
        PossibleState { state, violations }
    }

    fn too_many_states_error(&self, line: &LogLine, all: &[PossibleState]) -> LogError {
        let differs = |index: &usize| all.iter().any(|it| it.state[*index] != all[0].state[*index]);
        let variables = &self.evaluator.model.spec.vars;
        let differing: Vec<_> = (0..variables.len()).filter(differs).map(|it| &*variables[it]).collect();
        let remedy = if line.action.is_some() {
            ". Log the variables, arguments or actions that decide this"
        } else {
            LOG_INIT_REMEDY
        };
        let (count, flag) = match all.len() > self.max_states {
            true => (format!("more than {} states", self.max_states), ", or raise --max-states"),
            false => ("more states than fit in memory".into(), ""),
        };
        let why = format!(
            "{count} are possible after {line}, and they differ in {}{remedy}{flag}",
            differing.join(", ")
        );
        LogError::Limit { line: line.number, why }
    }
}

const LOG_INIT_REMEDY: &str = r#". Begin the log with {"action": "Init", "state": {…}}"#;

/// Writes an evaluation error with its own place, or else with this one.
fn error_text(stop: Stop, at: &Location) -> String {
    // An `Undefined` error would be worded as a limitation of the engine. As `Invalid`, it gives only its reason.
    let stop = if let Stop::Undefined(why) = stop { Stop::Invalid(why) } else { stop };
    match stop.into_spec_error(None, at) {
        Ok(spec_error) => {
            format!("{} ({}:{})", shortened(spec_error.what, 400), spec_error.at.file, spec_error.at.line)
        }
        Err(limit) => format!("it reaches the limit of {}", limit.name()),
    }
}
