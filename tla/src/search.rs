//! Explores the states of a translated model breadth first, within a limit of memory.
//!
//! The checks run in TLC's order: first the invariants of a newly generated state, and then the action properties of the step to it. A
//! state outside a `CONSTRAINT` is checked too, but has no successors.
//!
//! The model's formulas are compiled to closures (`Code`) that run on a `Machine`, which holds the values of the variables.
//! `machine.load(false, ..)` sets the current state, and `load(true, ..)` the next. The `Store` interns values, so a state is a `Row` of
//! their indices. A site is one occurrence of an action in `Next`. Work is a deterministic count of evaluation steps.
use std::{sync::Arc, time::Duration};

use tla_checker::{
    ast::{Expr, SafetyProperty, Value},
    checker::format_value,
};

use crate::{
    Engine, Moment, Outcome, Report, Verdict, Violation,
    module::Progress,
    report::not_checked,
    translate::{Action, Location, SpecError, Translated},
};
use compile::Compiler;
use machine::{Code, EvalResult, Machine, Stop};
use relation::{Position, Relation};
use store::{Edge, Row, Store};

mod meter;
mod machine;
mod values;
mod order;
mod compile;
mod collections;
mod relation;
mod actions;
mod store;
mod liveness;

/// The limit that is reached when all states are known and safe, and the check of liveness does not fit.
pub(crate) const LIVENESS_MEMORY: &str = "memory for liveness";

/// The work for each variable of a successor, apart from that for the parts of a new value.
const VARIABLE_WORK: usize = 2;

pub(crate) struct Limits {
    pub(crate) memory: usize,
    pub(crate) work: u64,
    pub(crate) time: Duration,
    /// The delay before the first progress line, the callback, and the model's name.
    pub(crate) progress: Option<(Duration, Progress, String)>,
}

/// Why the search has no verdict.
pub(crate) enum Unfinished {
    SpecError(SpecError),
    /// The resource that ran out, the number of states by then, and the place of the specification.
    Limit(&'static str, u64, Location),
}

impl From<SpecError> for Unfinished {
    fn from(fault: SpecError) -> Self {
        Unfinished::SpecError(fault)
    }
}

/// Formulas with the names under which the cfg lists them.
type Checks = Vec<(Option<Arc<str>>, Code<bool>)>;

/// The compiled formulas of a model.
struct Formulas {
    init: Relation,
    next: Relation,
    constraints: Checks,
    action_constraints: Checks,
    invariants: Checks,
    of_initial_states: Checks,
    of_steps: Checks,
}

struct Search {
    actions: Vec<Action>,
    compiler: Compiler,
    machine: Machine,
    store: Store,
    /// The edges from each state to other states. Only liveness needs them.
    edges: Vec<Vec<Edge>>,
    steps: usize,
    /// The constraints that have excluded an initial state.
    excluding: Vec<Arc<str>>,
    /// The state whose successors are being generated, and the successor that is being checked. They end a counterexample.
    current: Option<usize>,
    successor: Option<(Row, Option<u32>)>,
    /// The invariant or property that is being evaluated.
    within: Option<Arc<str>>,
}

pub(crate) fn search(
    model: &Translated,
    checks_deadlock: bool,
    limits: Limits,
) -> Result<Report, Unfinished> {
    let variables = &model.spec.vars;
    let (store, edges, excluding, current, successor, within) = Default::default();
    let compiler = Compiler::new(variables);
    let machine = Machine::new(model, limits);
    let actions = model.actions.clone();
    let mut search =
        Search { actions, compiler, machine, store, edges, steps: 0, excluding, current, successor, within };
    let mut at = &model.at;
    let violated = match search.assume(model, &mut at).transpose() {
        None => search.explore(model, checks_deadlock).transpose(),
        other => other,
    };
    let mut report = match violated {
        None => search.finished(model).map_err(|stop| search.unfinished(*stop, model, at))?,
        Some(Ok(property)) => search.report(Some(property), search.counterexample()),
        Some(Err(stop)) => match *stop {
            Stop::Assertion(message) => {
                search.report(Some(format!("the Assert {message}")), search.counterexample())
            }
            stop => return Err(search.unfinished(stop, model, at)),
        },
    };
    report.steps = search.steps;
    report.work = search.machine.meter.work;
    report.printed = search.machine.printed;
    Ok(report)
}

impl Search {
    /// Returns the name of the first false assumption. After an error, `at` is the place of its assumption.
    fn assume<'a>(&mut self, model: &'a Translated, at: &mut &'a Location) -> EvalResult<Option<String>> {
        for (place, assumption) in &model.assumptions {
            *at = place;
            let test = self.compiler.test(assumption);
            self.compiler.prepare(&mut self.machine);
            if !test(&mut self.machine)? {
                let module = std::path::Path::new(&*place.file).file_stem().unwrap_or_default();
                return Ok(Some(format!(
                    "the ASSUME in line {} of {}",
                    place.line,
                    module.to_string_lossy()
                )));
            }
        }
        *at = &model.at;
        Ok(None)
    }

    fn compile(&mut self, model: &Translated) -> Option<Formulas> {
        let spec = &model.spec;
        let compiler = &mut self.compiler;
        let init = compiler.relation(spec.init.as_ref()?, Position::Init);
        let next = compiler.relation(spec.next.as_ref()?, Position::Top);
        let mut check = |name: Option<&Arc<str>>, expr: &Expr| (name.cloned(), compiler.test(expr));
        let mut of_initial_states = Vec::new();
        let mut of_steps = Vec::new();
        for property in &spec.safety_properties {
            match property {
                SafetyProperty::Init { name, predicate } => {
                    of_initial_states.push(check(Some(name), predicate))
                }
                SafetyProperty::Action { name, formula } => of_steps.push(check(Some(name), formula)),
            }
        }
        let invariants = spec.invariant_names.iter().zip(&spec.invariants);
        let invariants = invariants.map(|(name, it)| check(name.as_ref(), it)).collect();
        let constraints = model.constraints.iter().map(|(name, it)| check(Some(name), it)).collect();
        let action_constraints =
            model.action_constraints.iter().map(|(name, it)| check(Some(name), it)).collect();
        compiler.prepare(&mut self.machine);
        Some(Formulas {
            init,
            next,
            constraints,
            action_constraints,
            invariants,
            of_initial_states,
            of_steps,
        })
    }

    /// Returns the name of the first safety property that is violated.
    fn explore(&mut self, model: &Translated, checks_deadlock: bool) -> EvalResult<Option<String>> {
        let Some(formulas) = self.compile(model) else { return Ok(None) };
        let keeps_edges = !model.spec.liveness_properties.is_empty();
        loop {
            let successors =
                self.generate(if self.current.is_some() { &formulas.next } else { &formulas.init })?;
            if successors.is_empty() && self.current.is_some() && checks_deadlock {
                return Ok(Some(Violation::DEADLOCK.into()));
            }
            let mut edges = Vec::new();
            for (row, action) in successors {
                self.successor = Some((row.clone(), action));
                match self.admit(&formulas, row, action)? {
                    Err(property) => return Ok(Some(property.to_string())),
                    Ok(Some(to)) if Some(to) != self.current => edges.push((to, action)),
                    Ok(_) => {}
                }
            }
            edges.sort_by_key(|(to, _)| *to);
            edges.dedup_by_key(|(to, _)| *to);
            self.steps += edges.len();
            if keeps_edges && self.current.is_some() {
                self.take_memory(size_of::<Edge>() * (4 + edges.capacity()))?;
                self.compare_successors(&edges)?;
                self.edges.push(edges);
            }
            // The Toolbox evaluates expressions with a model that has neither a state nor a property. With a property, it is a mistake.
            let has_properties =
                keeps_edges || !model.spec.invariants.is_empty() || !model.spec.safety_properties.is_empty();
            if self.store.states.is_empty() && has_properties {
                let why = self.exclusion().unwrap_or("no state satisfies the initial predicate".into());
                return machine::mistake(format!("{why}, so no property can be checked"));
            }
            // States are numbered in the order of discovery, so the store is also the queue of the search.
            let next = self.current.map_or(0, |current| current + 1);
            let states = self.store.states.len();
            self.machine.meter.states = states;
            self.machine.meter.open = Some(states - next);
            if next == states {
                return Ok(None);
            }
            self.current = Some(next);
            self.successor = None;
        }
    }

    /// Fails if a variable has values of incomparable types in the current state and its successors. For liveness, TLC puts these states
    /// into a hash table, where any two may collide and be compared.
    fn compare_successors(&mut self, edges: &[Edge]) -> EvalResult<()> {
        let states =
            edges.iter().map(|(to, _)| *to).chain(self.current).map(|state| &self.store.states[state].0);
        (0..self.machine.variables).try_for_each(|variable| {
            self.machine.comparable(states.clone().map(|row| self.store.value(row[variable])))
        })
    }

    /// Says why a model has no state, if `Init` is not the cause.
    fn exclusion(&self) -> Option<String> {
        let is_cause = self.store.states.is_empty() && !self.excluding.is_empty();
        is_cause
            .then(|| format!("the CONSTRAINT {} excludes every initial state", self.excluding.join(" or ")))
    }

    /// Returns the successors of the current state, or the initial states if there is none.
    fn generate(&mut self, relation: &Relation) -> EvalResult<Vec<(Row, Option<u32>)>> {
        let Search { machine, store, actions, compiler, .. } = self;
        let from = self.current.map(|current| store.states[current].0.clone());
        machine.forget_next();
        machine.load(false, store.values(from.as_deref().unwrap_or_default()));
        // `Init` assigns the slots of the variables. `Next` assigns those of the primed variables, which follow them.
        let first = if from.is_some() { machine.variables } else { 0 };
        let mut all = Vec::new();
        machine.target = Some(first);
        relation.run(machine, &mut |m| {
            let mut row = Vec::with_capacity(m.variables);
            let mut work = VARIABLE_WORK * m.variables;
            for (index, value) in m.slots[first..first + m.variables].iter().enumerate() {
                row.push(match (value, &from) {
                    (Some(value), Some(from)) if store.value(from[index]) == value => from[index],
                    (Some(value), _) => {
                        work += store::parts(value);
                        store.number_of_value(value)
                    }
                    (None, _) => return Err(unassigned(&compiler.variables[index], from.is_some())),
                });
            }
            m.actions.iter().for_each(|site| compiler.sites[*site].has_fired = true);
            all.push((
                row.into(),
                actions::of_step(&m.actions, &compiler.sites, actions).map(|it| it as u32),
            ));
            m.meter.spend(work)?;
            m.fits(store.bytes + all.len() * (100 + 4 * m.variables))
        })?;
        machine.target = None;
        Ok(all)
    }

    /// Checks a generated state and the step to it. Returns its number if it is within the constraints, or a property that it violates.
    fn admit(
        &mut self,
        formulas: &Formulas,
        row: Row,
        action: Option<u32>,
    ) -> EvalResult<Result<Option<usize>, Arc<str>>> {
        let mut number = self.store.find(&row);
        let mut violated = None;
        let mut outside = None;
        if number.is_none() {
            self.machine.load(false, self.store.values(&row));
            outside = self.first_false(&formulas.constraints)?;
        }
        // TLC evaluates the constraints on a step only if its state is within the others.
        let is_allowed = outside.is_none() && self.step_breaks(&formulas.action_constraints, &row)?.is_none();
        self.excluding.extend(outside.filter(|it| self.current.is_none() && !self.excluding.contains(it)));
        if number.is_none() {
            // Checking the step has loaded the previous state, but the invariants are about the new one.
            if !formulas.action_constraints.is_empty() {
                self.machine.load(false, self.store.values(&row));
            }
            if is_allowed {
                number = Some(self.store.add(row.clone(), self.current.map(|current| (current, action))));
                // The store has counted the new state itself, so this only checks the limit.
                self.take_memory(0)?;
            }
            violated = self.first_false(&formulas.invariants)?;
            if violated.is_none() && self.current.is_none() {
                violated = self.first_false(&formulas.of_initial_states)?;
            }
        }
        if violated.is_none() {
            violated = self.step_breaks(&formulas.of_steps, &row)?;
        }
        Ok(violated.map_or(Ok(number.filter(|_| is_allowed)), Err))
    }

    /// Returns the name of the first check that is false for the step from the current state to `to`.
    fn step_breaks(&mut self, checks: &Checks, to: &[u32]) -> EvalResult<Option<Arc<str>>> {
        let Some(current) = self.current.filter(|_| !checks.is_empty()) else { return Ok(None) };
        self.machine.load(false, self.store.values(&self.store.states[current].0));
        self.machine.load(true, self.store.values(to));
        self.first_false(checks)
    }

    fn first_false(&mut self, checks: &Checks) -> EvalResult<Option<Arc<str>>> {
        for (name, test) in checks {
            let holds = test(&mut self.machine).inspect_err(|_| self.within.clone_from(name))?;
            if !holds {
                return Ok(Some(name.clone().unwrap_or_default()));
            }
        }
        Ok(None)
    }

    fn take_memory(&mut self, bytes: usize) -> EvalResult<()> {
        self.store.bytes += bytes;
        self.machine.taken = self.store.bytes;
        self.machine.fits(self.store.bytes)
    }

    /// Checks liveness when all states are known and safe.
    fn finished(&mut self, model: &Translated) -> EvalResult<Report> {
        let mut violated = Vec::new();
        let mut open = Vec::new();
        let result = if self.edges.is_empty() { Ok(()) } else { self.liveness(&model.spec, &mut violated) };
        match result.map_err(|stop| *stop) {
            Err(Stop::Limit(limit)) if !violated.is_empty() => {
                let names = model.spec.liveness_properties.iter().map(|it| &*it.name);
                let undecided = names.skip_while(|name| Some(*name) != self.within.as_deref());
                open = not_checked(undecided, &format!("the check of liveness reached its {limit} limit"));
            }
            Err(Stop::Limit("memory")) => return Err(Stop::Limit(LIVENESS_MEMORY).into()),
            other => other?,
        }
        let mut report = match violated.first() {
            None => self.report(None, Vec::new()),
            Some((property, lasso)) => {
                let states: Vec<usize> =
                    lasso.prefix.iter().chain(lasso.cycle.iter().skip(1)).copied().collect();
                let moment = |(index, state): (usize, &usize)| {
                    let edges = index.checked_sub(1).map_or(&[][..], |before| &self.edges[states[before]]);
                    let action = edges.iter().find(|(to, _)| to == state).and_then(|(_, action)| *action);
                    self.moment(&self.store.states[*state].0, action)
                };
                let report =
                    self.report(Some(property.to_string()), states.iter().enumerate().map(moment).collect());
                Report { repeats_from: Some(lasso.prefix.len()), ..report }
            }
        };
        report.all_violated = Some(violated.iter().map(|(name, _)| name.to_string()).collect());
        report.verdicts = open;
        report.warnings.extend(self.exclusion());
        let has_states = !self.store.states.is_empty();
        report.never_fired = has_states.then(|| actions::never_fired(&self.compiler.sites, &self.actions));
        Ok(report)
    }

    fn report(&self, property: Option<String>, states: Vec<Moment>) -> Report {
        let distinct = self.store.states.len();
        let (depth, verdict) = match property {
            None => (self.path(distinct.checked_sub(1)).count(), Verdict::Holds),
            property => (states.len(), Verdict::Violated(Violation { property, story: states })),
        };
        Report::new(Engine::TlaChecker, Outcome { verdict, distinct: distinct as u64, depth: depth as u64 })
    }

    /// Returns the states from this one back to an initial one.
    fn path(&self, last: Option<usize>) -> impl Iterator<Item = &(Row, Option<Edge>)> {
        let state = |number: usize| &self.store.states[number];
        std::iter::successors(last.map(state), move |(_, from)| from.map(|(parent, _)| state(parent)))
    }

    /// Returns the counterexample: the path from an initial state to the one that is being checked.
    fn counterexample(&self) -> Vec<Moment> {
        let path = self.path(self.current).map(|(row, from)| (row, from.and_then(|(_, action)| action)));
        let last = self.successor.iter().map(|(row, action)| (row, *action));
        let mut states: Vec<_> = last.chain(path).map(|(row, action)| self.moment(row, action)).collect();
        states.reverse();
        states
    }

    fn moment(&self, row: &[u32], action: Option<u32>) -> Moment {
        let variable = |(name, value): (&Arc<str>, &Value)| (name.to_string(), format_value(value));
        Moment {
            action: action.and_then(|number| self.actions[number as usize].name.clone()),
            state: self.compiler.variables.iter().zip(self.store.values(row)).map(variable).collect(),
        }
    }

    /// Converts an early stop to its error, which names the property or action being evaluated. An evaluation error gives no verdict,
    /// since TLC may be able to evaluate the expression.
    fn unfinished(&self, stop: Stop, model: &Translated, at: &Location) -> Unfinished {
        let action = actions::of_step(&self.machine.actions, &self.compiler.sites, &self.actions);
        let (name, at) = match (&self.within, action.map(|number| &self.actions[number])) {
            (Some(name), _) => (Some(name.to_string()), model.places.get(name).unwrap_or(at)),
            (None, Some(action)) => (action.title(), &action.at),
            (None, None) => (None, at),
        };
        let within = name.map_or(String::new(), |name| format!("in {name}, "));
        Unfinished::SpecError(match stop {
            Stop::Limit(limit) => {
                return Unfinished::Limit(limit, self.store.states.len() as u64, model.at.clone());
            }
            Stop::Refused(fault) => fault,
            Stop::Mistake(why) => at.mistake(format!("{within}{why}")),
            Stop::Undefined(why) | Stop::Assertion(why) => {
                at.refuse(format!("a formula that it cannot evaluate: {within}{why}"))
            }
            Stop::Enabled => unreachable!("`ENABLED` catches it"),
        })
    }
}

fn unassigned(variable: &str, is_step: bool) -> Box<Stop> {
    Stop::Mistake(match is_step {
        true => {
            format!("a step gives {variable}' no value; write `{variable}' = …` or `UNCHANGED {variable}`")
        }
        false => format!("the initial predicate gives {variable} no value; write `{variable} = …`"),
    })
    .into()
}
