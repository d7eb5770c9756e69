//! Adds to each step of TLC's counterexample its calls: the definitions that the step went through, with their arguments.
//!
//! TLC itself prints the arguments of some actions or of none.
use super::parse_state;
use crate::{
    Module, Options, Report, Verdict,
    eval::{Budget, Evaluator, Limits, Position},
    report::Called,
    translate::{Purpose, SpecError, translate, with_a_deep_stack},
};

/// The verdict is known already, so the names of its steps get only a few seconds of work.
const MAX_WORK: u64 = 100_000_000;

/// Generates each step again with the built-in engine. A step that this engine cannot evaluate keeps what TLC printed.
pub(super) fn with_calls(module: &Module, mut report: Report) -> Report {
    let Verdict::Violated(violation) = &report.outcome.verdict else { return report };
    let trace = &violation.story;
    report.arguments.resize(trace.len(), None);
    let calls = with_a_deep_stack(&module.tla, || {
        let model = translate(&module.tla, &module.cfg, Purpose::Model)?;
        let limits = Limits { work: MAX_WORK, ..Limits::of_memory(Options::default().memory) };
        let mut evaluator = Evaluator::new(&model, Budget::new(limits));
        let next =
            model.spec.next.as_ref().map(|next| evaluator.compile(|it| it.relation(next, Position::Top)));
        let mut calls_of = |index: usize| {
            let [from, to] =
                [index.checked_sub(1)?, index].map(|it| parse_state(&model.spec.vars, &trace[it]));
            let steps = evaluator.steps(next.as_ref()?, &from?).ok()?;
            let has_tlc_name = |it: &&Called| Some(&it.name) == trace[index].action.as_ref();
            let fitting = steps.iter().filter(|it| Some(&it.state) == to.as_ref());
            // Several steps may lead to the same state, so one through the action that TLC names is preferred.
            let calls = fitting
                .map(|it| Called::all(&model, it))
                .min_by_key(|all| !all.iter().any(|it| has_tlc_name(&it)))?;
            if let Some(call) = calls.iter().find(has_tlc_name).filter(|it| it.arguments.is_some()) {
                report.arguments[index].clone_from(&call.arguments);
            }
            Some(calls)
        };
        Ok::<_, SpecError>((0..trace.len()).map(|index| calls_of(index).unwrap_or_default()).collect())
    });
    Report { calls: calls.unwrap_or_default(), ..report }
}
