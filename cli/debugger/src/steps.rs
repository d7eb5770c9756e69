//! Turns the number of a step in a timeline into the actions that lead to it, so that the debugger can go on
//! from there.
//!
//! An action causes a few steps. A list of actions is cut after the one that causes the step. A timed run has
//! no actions, so its first steps are converted.
//!
//! A timeline has digests of the first 20,000 steps of a simulated run, which show whether the code has
//! changed. One from `synod trace --html` can be continued only if a new run repeats the trace's first 4 MB.
use synod_lab_core::{Counterexample, Subject, counterexample::Schedule, stage::AutoSteps};

use crate::MAX_ACTIONS;

/// A run takes a few steps for each action, so no later step can be reached with the actions that the
/// debugger allows.
const MAX_STEPS: u64 = 5 * MAX_ACTIONS as u64;

/// Returns the actions of a run up to a step, and a warning if the debugger cannot show the same state as the
/// timeline.
///
/// # Errors
/// The run has no such step, or it lies too far into the run.
pub fn until(subject: &Subject, run: &Counterexample, step: u64) -> Result<(Counterexample, String), String> {
    let session = run.to_session(None);
    let length = length(subject, run)?;
    if step >= length {
        return Err(format!(
            "the last step of this run is {}; choose an earlier step",
            length.saturating_sub(1)
        ));
    }

    let Schedule::Timed(config) = run.schedule() else {
        return Ok((truncated(&session, actions_until(subject, run, step)), String::new()));
    };
    if config.mixed.is_on() {
        return Err("the nodes of this run differ in their settings, which the debugger cannot do; use `replay --walk`".to_owned());
    }

    let too_far = || {
        format!(
            "the debugger takes at most {MAX_ACTIONS} actions, and this step needs more; choose an earlier step, or record a run with fewer --ops"
        )
    };
    if step > MAX_STEPS {
        return Err(too_far());
    }
    let converted = (subject.convert_steps)(config, &run.node, step + 1);
    if converted.actions.len() > MAX_ACTIONS {
        return Err(too_far());
    }

    let warning = converted.diverged.map(|node| {
        format!(
            "{node} is not in the state that it has in the timeline: the run relied on its clocks or on damaged disks, and the debugger has neither"
        )
    });
    Ok((session.with_actions(converted.actions), warning.unwrap_or_default()))
}

/// Returns how many steps a run has.
///
/// # Errors
/// The run's configuration is invalid.
pub fn length(subject: &Subject, run: &Counterexample) -> Result<u64, String> {
    match &run.course {
        Schedule::Timed(config) => {
            Ok((subject.simulate)(config, &run.node).map_err(|error| error.to_string())?.counts.steps)
        }
        Schedule::Actions(_) => Ok(count_steps(subject, run)),
    }
}

/// Returns the smallest number of actions in which this step happens; all of them if there is no such step.
fn actions_until(subject: &Subject, run: &Counterexample, step: u64) -> usize {
    let mut low = 0;
    let mut high = run.actions().len();
    while low < high {
        let middle = low.midpoint(high);
        if count_steps(subject, &truncated(run, middle)) > step {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    low
}

fn truncated(run: &Counterexample, actions: usize) -> Counterexample {
    run.clone().with_actions(run.actions()[..actions].to_vec())
}

/// Plays a list of actions, and counts the lines of its trace after the header.
fn count_steps(subject: &Subject, run: &Counterexample) -> u64 {
    let mut trace = Vec::new();
    (subject.play)(run, &AutoSteps::default(), &mut trace);
    (trace.iter().filter(|byte| **byte == b'\n').count() as u64).saturating_sub(1)
}
