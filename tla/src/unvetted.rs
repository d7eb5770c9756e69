//! Lets the `tla-checker` crate parse and check a model itself.
//!
//! Its parser silently differs from TLC's, so this is only for the specs of this crate and for edits of them, whose results are known.
use std::sync::Arc;

use tla_checker::{
    ast::{Spec, State},
    checker::{self, CheckResult, CheckStats, CheckerConfig, format_eval_error, format_value},
    load::prepare_from_path,
};

use crate::{Engine, Model, Moment, Outcome, SpecDir, TlaError, Verdict, Violation};

const MAX_STATES: usize = 5_000_000;
const MAX_DEPTH: usize = 1_000_000;

pub(crate) fn run(specs: &SpecDir, model: &Model) -> Result<Outcome, TlaError> {
    let engine = Engine::TlaChecker;
    let cfg = || model.cfg.clone();
    let module = specs.module(model);
    let bad = |why: String| TlaError::BadSpec { engine, cfg: cfg(), why };
    let prepared =
        prepare_from_path(&module.tla, Some(&module.cfg), &[]).map_err(|error| bad(error.to_string()))?;
    if let Some(warning) = prepared.warnings.first() {
        return Err(bad(format!("it warns: {}", warning.value)));
    }
    let config = CheckerConfig {
        allow_deadlock: !specs.checks_deadlock(model),
        // Otherwise `Nat` would end at 100.
        symbolic_integers: true,
        max_states: MAX_STATES,
        max_depth: MAX_DEPTH,
        ..prepared.checker_config
    };
    let limit = |limit, stats: CheckStats| {
        Err(TlaError::LimitReached { engine, cfg: cfg(), limit, distinct: stats.states_explored as u64 })
    };
    let spec = &prepared.spec;
    Ok(match checker::check(spec, &prepared.domains, &config) {
        CheckResult::Ok(stats) => Outcome {
            verdict: Verdict::Holds,
            distinct: stats.states_explored as u64,
            depth: stats.max_depth_reached as u64,
        },
        CheckResult::InvariantViolation(violation, stats) => {
            let property = spec.invariant_names.get(violation.violated_invariant).cloned().flatten();
            violated(spec, property, &violation.trace, &violation.actions, &stats)
        }
        CheckResult::PropertyViolation(violation, stats) => {
            violated(spec, Some(violation.property), &violation.trace, &violation.actions, &stats)
        }
        CheckResult::LivenessViolation(violation, stats) => violated(
            spec,
            Some(violation.property.into()),
            &[violation.prefix, violation.cycle].concat(),
            &[],
            &stats,
        ),
        CheckResult::Deadlock(trace, actions, stats) => {
            violated(spec, Some(Violation::DEADLOCK.into()), &trace, &actions, &stats)
        }
        CheckResult::MaxStatesExceeded(stats) => return limit("states", stats),
        CheckResult::MaxDepthExceeded(stats) => return limit("depth", stats),
        CheckResult::MaxTimeExceeded(stats) => return limit("time", stats),
        CheckResult::InitError(why)
        | CheckResult::NextError(why, ..)
        | CheckResult::InvariantError(why, ..) => {
            return Err(bad(format_eval_error(&why)));
        }
        CheckResult::LivenessError(why, _) => return Err(bad(format_eval_error(&why.error))),
        CheckResult::NoInitialStates => return Err(bad("no state satisfies Init".into())),
        other @ (CheckResult::PrepareError(_) | CheckResult::RefinementViolation(..)) => {
            return Err(bad(format!("{other:?}")));
        }
    })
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
    let states = trace.iter().enumerate().map(moment).collect::<Vec<_>>();
    Outcome {
        depth: states.len() as u64,
        distinct: stats.states_explored as u64,
        verdict: Verdict::Violated(Violation {
            property: property.map(|name| name.to_string()),
            story: states,
        }),
    }
}
