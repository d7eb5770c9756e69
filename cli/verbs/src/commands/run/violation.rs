//! Adds the violation of a failed run to its spans.
use synod_lab_core::{promise::Judged, run::Run, verdict::LIVENESS};
use synod_protocol::{Time, Violation, verdicts::Verdict};
use synod_simulator::{AVAILABILITY, BOUNDED_MEMORY, CONVERGENCE};
use synod_telemetry::{Spans, span::TraceId};

/// Returns the id of the new trace, or `None` if the run violates nothing.
pub(super) fn add_to(spans: &mut Spans, run: &Run) -> Option<TraceId> {
    let is_promise_broken = matches!(run.promise.1, Judged::Broken(_));
    let mut calls = if is_promise_broken { run.history.offending_calls() } else { Vec::new() };

    let violation = match (&run.violation, &run.promise.1) {
        (Some(violation), _) if violation.property == AVAILABILITY => {
            calls = last_unanswered_calls(spans);
            violation.clone()
        }
        (Some(violation), _) => violation.clone(),
        (None, Judged::Broken(message)) => Violation::new(run.property, message),
        (None, _) if run.liveness.is_stuck() => {
            calls = last_unanswered_calls(spans);
            let verdicts = &run.verdicts;
            let property = verdicts
                .iter()
                .find(|(_, verdict)| matches!(verdict, Verdict::Violated(_)))
                .map(|(name, _)| name);
            Violation::named(property.unwrap_or(LIVENESS).to_owned().into(), run.after_the_heal.clone())
        }
        (None, _) => return None,
    };

    // These are judged at a time, and whichever step came last has no part in them.
    let is_at_last_step = run.violation.is_some()
        && ![AVAILABILITY, BOUNDED_MEMORY, CONVERGENCE].contains(&&*violation.property);
    Some(spans.add_violation(&violation, is_at_last_step, &calls))
}

/// Returns the starts of the calls that are still open, or were given up, when the run ends.
fn last_unanswered_calls(spans: &Spans) -> Vec<Time> {
    const MAX_CALLS: usize = 8;
    let calls = spans.traces.iter().rev().filter(|trace| trace.is_summary() && trace.is_call());
    let unanswered = calls.filter(|trace| trace.spans.iter().all(|span| span.name != "answers"));
    unanswered.take(MAX_CALLS).map(|trace| trace.spans[0].start).collect()
}
