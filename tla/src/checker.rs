//! Runs the crate `tla-checker`, in this process.
use std::{
    sync::{Arc, mpsc},
    thread,
    time::Duration,
};

use tla_checker::{
    ast::{Env, Expr, Spec, State, Value},
    checker::{self, CheckResult, CheckStats, CheckerConfig, format_eval_error, format_value},
    eval::{EvalError, eval, make_primed_names, next_states},
    load::prepare_from_path,
};

use crate::{
    Engine, Model, Module, Moment, Outcome, Refusal, Report, Shelf, TlaError, Verdict, Violation,
    translate::{Place, Purpose, Translated, head_of, translate, with_a_deep_stack},
};

/// The largest models that this engine takes. Larger ones are for TLC.
const MOST_STATES: usize = 5_000_000;
const DEEPEST: usize = 1_000_000;

/// TLC is faster on larger models. If it is there, it takes over after so many seconds.
const SECONDS_BEFORE_TLC: u64 = 10;

/// Why the engine has no verdict.
enum Stopped {
    Limit(&'static str, u64),
    /// An error, with the invariant or property that it is in.
    Error(Option<Arc<str>>, String),
}

/// Checks a model on a shelf.
pub(crate) fn run(shelf: &Shelf, model: &Model) -> Result<Outcome, TlaError> {
    if shelf.is_unvetted() || shelf.is_built_in(&model.cfg) {
        return run_unvetted(shelf, model);
    }
    let report = check(&shelf.module(model), shelf.checks_deadlock(model), false);
    report.map(|report| report.outcome).map_err(|refusal| TlaError::Refused { refusal, no_tlc: None })
}

/// Checks a model as the engine's own reader reads it. That is only for the specs of this crate, whose state counts TLC confirms.
fn run_unvetted(shelf: &Shelf, model: &Model) -> Result<Outcome, TlaError> {
    let (engine, cfg, module) = (Engine::TlaChecker, || model.cfg.clone(), shelf.module(model));
    let bad = |why: String| TlaError::BadSpec { engine, cfg: cfg(), why };
    let prepared =
        prepare_from_path(&module.tla, Some(&module.cfg), &[]).map_err(|error| bad(error.to_string()))?;
    if let Some(warning) = prepared.warnings.first() {
        return Err(bad(format!("it warns: {}", warning.value)));
    }
    match explore(&prepared.spec, &prepared.domains, prepared.checker_config, shelf.checks_deadlock(model)) {
        Ok(report) => Ok(report.outcome),
        Err(Stopped::Limit(limit, distinct)) => {
            Err(TlaError::LimitReached { engine, cfg: cfg(), limit, distinct })
        }
        Err(Stopped::Error(name, why)) => Err(bad(name.map_or(why.clone(), |name| format!("{name}: {why}")))),
    }
}

/// Checks any module, or refuses it.
pub(crate) fn check(module: &Module, checks_deadlock: bool, has_tlc: bool) -> Result<Report, Refusal> {
    if !has_tlc {
        return check_within(module, checks_deadlock, None);
    }
    // The engine looks at the clock only between states. If one formula takes too long, its thread is left to run out.
    let ((sender, receiver), copy) = (mpsc::channel(), module.clone());
    thread::spawn(move || drop(sender.send(check_within(&copy, checks_deadlock, Some(SECONDS_BEFORE_TLC)))));
    let too_slow = |_| Err(head_of(&module.tla).refuse("a formula that takes this long to evaluate"));
    receiver.recv_timeout(Duration::from_secs(SECONDS_BEFORE_TLC + 2)).unwrap_or_else(too_slow)
}

fn check_within(module: &Module, checks_deadlock: bool, max_seconds: Option<u64>) -> Result<Report, Refusal> {
    with_a_deep_stack(&module.tla, || {
        let Translated { spec, assumptions, constraints, places, at } =
            translate(&module.tla, &module.cfg, Purpose::Model)?;
        let without_states =
            |verdict| Report::new(Engine::TlaChecker, Outcome { verdict, distinct: 0, depth: 0 });
        for (at, assumption) in assumptions {
            match eval(&assumption, &mut Env::new(), &spec.definitions) {
                Ok(Value::Bool(true)) => {}
                Ok(Value::Bool(false)) => {
                    let name =
                        std::path::Path::new(&*at.file).file_stem().unwrap_or_default().to_string_lossy();
                    let property = Some(format!("the ASSUME in line {} of {name}", at.line));
                    return Ok(without_states(Verdict::Violated(Violation { property, story: Vec::new() })));
                }
                Ok(_) => return Err(at.refuse("an assumption that is no Boolean")),
                Err(error) => return Err(failed(&at, &format_eval_error(&error))),
            }
        }
        if spec.next.is_none() {
            return Ok(without_states(Verdict::Holds));
        }
        let config = CheckerConfig {
            quiet: true,
            check_liveness: !spec.liveness_properties.is_empty(),
            state_constraints: constraints,
            max_seconds,
            ..CheckerConfig::default()
        };
        explore(&spec, &Env::new(), config, checks_deadlock).map_err(|stopped| match stopped {
            Stopped::Limit(_, states) => {
                at.refuse(format!("a model this large: it stopped after {states} states"))
            }
            Stopped::Error(name, why) => failed(name.and_then(|name| places.get(&name)).unwrap_or(&at), &why),
        })
    })
}

/// An error of the engine is no verdict either: TLC may have a value for the expression.
fn failed(at: &Place, error: &str) -> Refusal {
    let first_line = error.lines().next().unwrap_or(error);
    let what = first_line.split(" (pass --").next().unwrap_or(first_line);
    Refusal::in_error(error)
        .unwrap_or_else(|| at.refuse(format!("a formula that it cannot evaluate: {what}")))
}

fn explore(
    spec: &Spec,
    constants: &Env,
    config: CheckerConfig,
    checks_deadlock: bool,
) -> Result<Report, Stopped> {
    let config = CheckerConfig {
        allow_deadlock: !checks_deadlock,
        // Otherwise `Nat` would end at 100.
        symbolic_integers: true,
        max_states: MOST_STATES,
        max_depth: DEEPEST,
        ..config
    };
    let limit = |limit, stats: CheckStats| Err(Stopped::Limit(limit, stats.states_explored as u64));
    let error = |name, error: &EvalError| Err(Stopped::Error(name, format_eval_error(error)));
    let mut repeats_from = None;
    let outcome = match checker::check(spec, constants, &config) {
        CheckResult::Ok(stats) => Outcome {
            verdict: Verdict::Holds,
            distinct: stats.states_explored as u64,
            depth: stats.max_depth_reached as u64,
        },
        CheckResult::InvariantViolation(story, stats) => {
            let property = spec.invariant_names.get(story.violated_invariant).cloned().flatten();
            violated(spec, property, &story.trace, &story.actions, &stats)
        }
        CheckResult::PropertyViolation(story, stats) => {
            violated(spec, Some(story.property), &story.trace, &story.actions, &stats)
        }
        CheckResult::LivenessViolation(story, stats) => {
            repeats_from = Some(story.prefix.len().max(1));
            violated(spec, Some(story.property.into()), &[story.prefix, story.cycle].concat(), &[], &stats)
        }
        CheckResult::Deadlock(trace, actions, stats) => {
            violated(spec, Some(Violation::DEADLOCK.into()), &trace, &actions, &stats)
        }
        CheckResult::MaxStatesExceeded(stats) => return limit("states", stats),
        CheckResult::MaxDepthExceeded(stats) => return limit("depth", stats),
        CheckResult::MaxTimeExceeded(stats) => return limit("time", stats),
        CheckResult::InitError(why) => return error(None, &why),
        CheckResult::NextError(why, trace, _) => {
            return error(failing_action(spec, constants, trace.last()), &why);
        }
        CheckResult::InvariantError(why, trace, _) => {
            return error(failing_invariant(spec, constants, trace.last()), &why);
        }
        CheckResult::LivenessError(why, _) => return error(why.property, &why.error),
        CheckResult::NoInitialStates => return Err(Stopped::Error(None, "no state satisfies Init".into())),
        other @ (CheckResult::PrepareError(_) | CheckResult::RefinementViolation(..)) => {
            return Err(Stopped::Error(None, format!("{other:?}")));
        }
    };
    Ok(Report { repeats_from, ..Report::new(Engine::TlaChecker, outcome) })
}

/// The first invariant that has no value in this state.
fn failing_invariant(spec: &Spec, constants: &Env, state: Option<&State>) -> Option<Arc<str>> {
    let mut env = constants.clone();
    for (name, value) in spec.vars.iter().zip(&state?.values) {
        env.insert(name.clone(), value.clone());
    }
    let place = spec.invariants.iter().position(|it| eval(it, &mut env, &spec.definitions).is_err())?;
    spec.invariant_names.get(place)?.clone()
}

/// The first action whose successors of this state cannot be computed.
fn failing_action(spec: &Spec, constants: &Env, state: Option<&State>) -> Option<Arc<str>> {
    let (state, primed) = (state?, make_primed_names(&spec.vars));
    let fails = |action| {
        next_states(action, state, &spec.vars, &primed, &mut constants.clone(), &spec.definitions).is_err()
    };
    let actions = actions(spec.next.as_ref()?);
    actions.iter().find(|(_, action)| fails(action)).map(|(name, _)| name.clone())
}

/// The labelled alternatives of a relation, each within the quantifiers around it.
fn actions(next: &Expr) -> Vec<(Arc<str>, Expr)> {
    match next {
        Expr::Or(one, other) => [actions(one), actions(other)].concat(),
        Expr::Exists(bound, set, body) => {
            let within =
                |(name, action): (_, Expr)| (name, Expr::Exists(bound.clone(), set.clone(), action.into()));
            actions(body).into_iter().map(within).collect()
        }
        Expr::LabeledAction(name, _) => vec![(name.clone(), next.clone())],
        _ => Vec::new(),
    }
}

fn violated(
    spec: &Spec,
    property: Option<Arc<str>>,
    trace: &[State],
    actions: &[Option<Arc<str>>],
    stats: &CheckStats,
) -> Outcome {
    let moment = |(position, state): (usize, &State)| Moment {
        action: actions.get(position).cloned().flatten().map(|name| name.to_string()),
        state: spec
            .vars
            .iter()
            .zip(&state.values)
            .map(|(name, value)| (name.to_string(), format_value(value)))
            .collect(),
    };
    let story = trace.iter().enumerate().map(moment).collect::<Vec<_>>();
    Outcome {
        depth: story.len() as u64,
        distinct: stats.states_explored as u64,
        verdict: Verdict::Violated(Violation { property: property.map(|name| name.to_string()), story }),
    }
}
