//! Adds to each step of TLC's counterexample the definitions that the step went through, with their
//! arguments.
//!
//! TLC may label a step only as `Acquire`. The built-in engine finds the transition between the same two
//! states, and so recovers the whole chain of calls, such as `Next`, `Acquire(c1)`.
use super::parse_state;
use crate::{
    Module, Options, Report, Verdict,
    eval::{Budget, Evaluator, Limits, Position},
    report::ActionCall,
    translate::{Purpose, SpecError, translate, with_a_deep_stack},
};

/// The limit on evaluation steps, which amounts to a few seconds. The verdict is known already, and the calls
/// only explain it.
const MAX_WORK: u64 = 100_000_000;

/// Generates each step again with the built-in engine. A step that this engine cannot evaluate keeps what TLC
/// printed.
pub(super) fn with_calls(module: &Module, mut report: Report) -> Report {
    let Verdict::Violated(violation) = &report.outcome.verdict else { return report };
    let trace = &violation.story;
    report.arguments.resize(trace.len(), None);
    let calls = with_a_deep_stack(&module.tla, || {
        // The spec is translated as for a model check.
        let model = translate(&module.tla, &module.cfg, Purpose::Model)?;
        let limits = Limits { work: MAX_WORK, ..Limits::of_memory(Options::default().memory) };
        let mut evaluator = Evaluator::new(&model, Budget::new(limits));
        let next_state_relation = model
            .spec
            .next
            .as_ref()
            .map(|next| evaluator.compile(|compiler| compiler.relation(next, Position::Top)));

        if let Some(target) = report.repeats_from.filter(|number| (1..trace.len()).contains(number))
            && let Some(next) = &next_state_relation
            && let [Some(from), Some(to)] =
                [trace.len(), target].map(|number| parse_state(&model.spec.vars, &trace[number - 1]))
            && let Some(step) =
                evaluator.steps(next, &from).unwrap_or_default().iter().find(|step| step.state == to)
        {
            report.closing_step = step.call().map(|call| ActionCall::new(&model, call));
            report.closing_calls = ActionCall::all(&model, step);
        }

        let mut calls_of_step = |index: usize| {
            let [from, to] = [index.checked_sub(1)?, index]
                .map(|position| parse_state(&model.spec.vars, &trace[position]));
            let steps = evaluator.steps(next_state_relation.as_ref()?, &from?).ok()?;
            let has_tlc_name = |call: &&ActionCall| Some(&call.name) == trace[index].action.as_ref();
            let steps_to_target = steps.iter().filter(|step| Some(&step.state) == to.as_ref());
            // Several steps may lead to the same state, so one through the action that TLC names is
            // preferred.
            let calls = steps_to_target
                .map(|step| ActionCall::all(&model, step))
                .min_by_key(|calls| !calls.iter().any(|call| has_tlc_name(&call)))?;
            if let Some(call) = calls.iter().find(has_tlc_name).filter(|call| call.arguments.is_some()) {
                report.arguments[index].clone_from(&call.arguments);
            }
            Some(calls)
        };
        Ok::<_, SpecError>((0..trace.len()).map(|index| calls_of_step(index).unwrap_or_default()).collect())
    });
    Report { calls: calls.unwrap_or_default(), ..report }
}
