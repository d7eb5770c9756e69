//! Reports the path on which a search or a simulation has met a violation or an error.
//!
//! For speed, the search keeps neither actions nor source text. So each step is generated again to find its
//! action, and an error is provoked again in a second translation, whose expressions know their places.
use std::{iter, path::Path};

use super::{
    Unfinished,
    worker::{Cause, Formulas, load_last_state, load_last_step},
};
use crate::{
    Behaviour, Engine, Outcome, Partial, Report, TraceState, Verdict, Violation,
    eval::{Budget, Evaluator, FailedExpression, Limits, State, Step, Stop},
    expr::Expr,
    report::ActionCall,
    translate::{Location, Purpose, is_temporal, temporal_parts, translate},
};

/// The limit on the work of a diagnosis amounts to some seconds. The error is known already, and the
/// diagnosis only explains it.
const MAX_DIAGNOSIS_WORK: u64 = 100_000_000;

pub(crate) struct Failed<'f, 'a> {
    pub(crate) evaluator: &'f mut Evaluator<'a>,
    pub(crate) formulas: &'f Formulas,
    /// The states from an initial one to that of the failure. An assumption or the initial predicate fails
    /// without any.
    pub(crate) path: Vec<State>,
    pub(crate) distinct: u64,
    pub(crate) printed: &'f [String],
}

/// Evaluates each `ASSUME`, up to the first that fails.
pub(crate) fn check_assumptions<'a>(evaluator: &mut Evaluator<'a>) -> Result<(), (Cause, &'a Location)> {
    for (at, assumption) in &evaluator.model.assumptions {
        if !evaluator.holds(assumption).map_err(|stop| (stop.into(), at))? {
            let module = Path::new(&*at.file).file_stem().unwrap_or_default().display();
            return Err((Cause::Violated(format!("the ASSUME in line {} of {module}", at.line).into()), at));
        }
    }
    Ok(())
}

impl Failed<'_, '_> {
    /// Reports a violation, or returns the error with the name of the property or action in which it arose.
    pub(crate) fn report(mut self, cause: Cause, at: &Location) -> Result<Report, Unfinished> {
        let model = self.evaluator.model;
        let (stop, name, at) = match cause {
            Cause::Violated(property) => return Ok(self.report_violation(&property)),
            Cause::InCheck(name, stop) => {
                (stop, Some(name.to_string()), model.places.get(&name).unwrap_or(at))
            }
            Cause::Stopped(Some(action), stop) => {
                (stop, model.actions[action].qualified_name(), &model.actions[action].at)
            }
            Cause::Stopped(None, stop) => (stop, None, at),
        };
        if let Stop::Assertion(message) = *stop {
            return Ok(self.report_violation(&format!("the Assert {message}")));
        }
        let mut error = match stop.clone().into_spec_error(name.as_deref(), at) {
            Ok(error) => error,
            Err(limit) => return Err(Unfinished::Limit(limit, self.distinct, model.at.clone())),
        };

        let mut known = Partial {
            path: self.behaviour(),
            printed: self.printed.into(),
            warnings: crate::checker::warnings(model),
            ..Partial::default()
        };
        if let Some(failed) = self.diagnose(&stop, name.as_deref()) {
            if !matches!(*stop, Stop::Failed(_)) {
                error.at = failed.at;
            }
            known.expression = Some(failed.text);
            known.values = failed.values;
        }
        Err(Unfinished::SpecError(error, known.into()))
    }

    /// Reports a violation of liveness, whose path goes on with the state at the index `repeats_from`.
    pub(super) fn report_lasso(mut self, property: &str, repeats_from: usize) -> Report {
        let mut report = Report { repeats_from: Some(repeats_from + 1), ..self.report_violation(property) };
        let last = self.path.len() - 1;
        if repeats_from < last
            && let Some(step) = self.step(last, repeats_from)
        {
            report.closing_step = step.call().map(|call| ActionCall::new(self.evaluator.model, call));
            report.closing_calls = ActionCall::all(self.evaluator.model, &step);
        }
        report
    }

    fn report_violation(&mut self, property: &str) -> Report {
        let Behaviour { states, arguments, calls } = self.behaviour();
        let verdict = Verdict::Violated(Violation { property: Some(property.into()), story: states });
        let outcome = Outcome { verdict, distinct: self.distinct, depth: self.path.len() as u64 };
        Report { arguments, calls, printed: self.printed.into(), ..Report::new(Engine::TlaChecker, outcome) }
    }

    fn behaviour(&mut self) -> Behaviour {
        let model = self.evaluator.model;
        let mut behaviour = Behaviour::default();
        for index in 0..self.path.len() {
            // A step may pass through nested actions, and TLC names it after one of them.
            let step = index.checked_sub(1).and_then(|before| self.step(before, index));
            let call = step.as_ref().and_then(Step::call).map(|call| ActionCall::new(model, call));
            let (action, arguments) = call.map(|call| (call.name, call.arguments)).unzip();

            let variables = iter::zip(&model.spec.vars, &self.path[index]);
            let state = variables.map(|(name, value)| (name.to_string(), value.to_string())).collect();
            behaviour.states.push(TraceState { action, state });
            behaviour.arguments.push(arguments.flatten());
            behaviour.calls.push(step.map(|step| ActionCall::all(model, &step)).unwrap_or_default());
        }
        behaviour
    }

    /// Finds a step between the states of the path at these indices.
    fn step(&mut self, from: usize, to: usize) -> Option<Step> {
        self.evaluator.machine.level = Some(from as u32 + 1);
        let steps = self.evaluator.steps(&self.formulas.next, &self.path[from]).ok()?;
        steps.into_iter().find(|step| step.state == self.path[to])
    }

    /// Evaluates the formula of this name again at the end of the path, or else the steps from there, and
    /// returns where `stop` arises.
    fn diagnose(&self, stop: &Stop, name: Option<&str>) -> Option<FailedExpression> {
        let files = self.evaluator.model.files.as_ref()?;
        let model = translate(&files.tla, &files.cfg, Purpose::Diagnosis).ok()?;
        let limits = Limits {
            work: MAX_DIAGNOSIS_WORK,
            ..Limits::of_memory(self.evaluator.machine.meter.budget.limits.memory)
        };
        let mut evaluator = Evaluator::new(&model, Budget::new(limits));
        evaluator.machine.walk_seed = self.evaluator.machine.walk_seed;
        let found = |evaluator: &mut Evaluator<'_>| {
            evaluator.machine.failed_expression.take().filter(|failed| failed.stop == *stop)
        };

        let spec = &model.spec;
        let of_states = [&spec.invariants, &spec.initial_properties, &model.constraints, &spec.liveness];
        let of_states = of_states.into_iter().flatten().chain(&model.view).map(|named| (named, false));
        let of_steps =
            spec.action_properties.iter().chain(&model.action_constraints).map(|named| (named, true));
        for ((_, formula), is_of_step) in
            of_states.chain(of_steps).filter(|((other, _), _)| name == Some(other))
        {
            if is_of_step {
                load_last_step(&self.path, &mut evaluator.machine);
                evaluator.value(formula).ok();
            } else {
                load_last_state(&self.path, &mut evaluator.machine);
                evaluator.value(&all_predicates_of(formula)).ok();
            }
            if let Some(failed) = found(&mut evaluator) {
                return Some(failed);
            }
        }

        if !self.path.is_empty() || check_assumptions(&mut evaluator).is_ok() {
            let formulas = Formulas::new(&mut evaluator);
            let relation = if self.path.is_empty() { &formulas.init } else { &formulas.next };
            load_last_state(&self.path, &mut evaluator.machine);
            evaluator.machine.generate(relation, self.path.last().map(Vec::as_slice), &mut |_| Ok(())).ok();
        }
        found(&mut evaluator)
    }
}

/// Builds an expression that evaluates each state predicate of a temporal formula.
fn all_predicates_of(formula: &Expr) -> Expr {
    match formula {
        _ if !is_temporal(formula) => Expr::Defined(vec![formula.clone()]),
        Expr::Forall(name, set, body) | Expr::Exists(name, set, body) => {
            Expr::Forall(name.clone(), set.clone(), all_predicates_of(body).into())
        }
        _ => Expr::Defined(temporal_parts(formula).into_iter().map(all_predicates_of).collect()),
    }
}
