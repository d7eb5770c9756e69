//! Plays runs of three replicas, and shrinks the first one that breaks a law.
use alloc::{format, string::String, vec::Vec};
use core::fmt::Debug;

use super::{
    BrokenLaw, Named, Subject, check_receive,
    draw::{Action, REPLICAS, Run, SMALL_IDS, Step},
    joined,
};
use crate::{Lattice, ProcessId};

/// Checking all laws copies the state many times. So a long run checks them after each of its first steps,
/// and then only at intervals.
const STEPS_FULLY_CHECKED: usize = 32;
const FULL_CHECK_INTERVAL: usize = 32;

/// The laws that are checked after a step.
#[derive(Clone, Copy, PartialEq)]
enum Checks {
    Nothing,
    /// Only the laws of an update are checked.
    Update,
    All,
}

/// A step that was played, with the state of its replica afterwards.
struct Played<T> {
    step: Step,
    state: T,
    delta: Option<T>,
}

/// A run up to the step that breaks a law.
struct Failure {
    run: Run,
    broken: BrokenLaw,
}

pub(super) fn search<T: Lattice + Debug, C: Debug>(
    subject: &Subject<'_, T, C>,
    changes: &[C],
    runs: impl Iterator<Item = Run>,
) -> Result<(), BrokenLaw> {
    assert!(!changes.is_empty(), "the laws cannot be checked without any change");

    let mut has_changed = false;
    for run in runs {
        match play(subject, changes, &run, checks_in_search) {
            Ok(played) => has_changed |= played.iter().any(|played| played.state != T::default()),
            Err(failure) => {
                return Err(shrink(failure, |run| play(subject, changes, run, checks_in_shrinking).err()));
            }
        }
    }
    assert!(has_changed, "the laws cannot be checked, because no change has an effect");
    Ok(())
}

fn checks_in_search(index: usize, step: Step, _: usize) -> Checks {
    let is_join = !matches!(step.action, Action::Change(_));
    if index < STEPS_FULLY_CHECKED || index.is_multiple_of(FULL_CHECK_INTERVAL) || is_join {
        return Checks::All;
    }
    Checks::Update
}

/// Shrinking plays a run hundreds of times, so a long one is checked only at its end.
fn checks_in_shrinking(index: usize, _: Step, steps: usize) -> Checks {
    if steps <= STEPS_FULLY_CHECKED || index + 1 == steps { Checks::All } else { Checks::Nothing }
}

/// Plays the steps. `checks_at` gets each with its index and the length of the run. A step that would join
/// something that does not exist is skipped.
fn play<T: Lattice + Debug, C: Debug>(
    subject: &Subject<'_, T, C>,
    changes: &[C],
    Run { ids, steps }: &Run,
    checks_at: fn(usize, Step, usize) -> Checks,
) -> Result<Vec<Played<T>>, Failure> {
    let empty = T::default();
    let mut run: Vec<Played<T>> = Vec::new();
    let mut latest: [Option<usize>; 3] = [None; 3];
    for (index, &step) in steps.iter().enumerate() {
        let states = [0, 1, 2].map(|offset| {
            let replica = (step.replica + offset) % REPLICAS.len();
            (REPLICAS[replica], latest[replica].map_or(&empty, |played| &run[played].state))
        });

        let (own, checks) = (ProcessId(ids[step.replica]), checks_at(index, step, steps.len()));
        let outcome = if let Action::Change(change) = step.action {
            play_change(subject, states, own, &changes[change], checks)
        } else {
            let Some((_, message)) = message_of(step, &run) else { continue };
            play_join(subject, states, own, message, checks).map(|state| (state, None))
        };

        match outcome {
            Ok((state, delta)) => {
                latest[step.replica] = Some(run.len());
                run.push(Played { step, state, delta });
            }
            Err(mut broken) => {
                let steps = Vec::from_iter(run.iter().map(|played| played.step).chain([step]));
                for (index, step) in steps.iter().enumerate() {
                    broken.steps.push(describe(*step, &run[..index], changes));
                }
                return Err(Failure { run: Run { ids: *ids, steps }, broken });
            }
        }
    }
    Ok(run)
}

/// Changes the first state. Returns the result, and the delta unless the change is refused.
fn play_change<T: Lattice + Debug, C>(
    subject: &Subject<'_, T, C>,
    states: [Named<'_, T>; 3],
    own: ProcessId,
    change: &C,
    checks: Checks,
) -> Result<(T, Option<T>), BrokenLaw> {
    let [(_, before), ..] = states;
    if checks == Checks::Nothing {
        let mut after = before.clone();
        let delta = (subject.update)(&mut after, own, change).ok();
        return Ok((after, delta));
    }

    let Some((after, delta)) = subject.check_update(before, own, change)? else {
        return Ok((before.clone(), None));
    };
    if checks == Checks::All {
        subject.check_outcome(states, &delta, &after)?;
        subject.check_resume(states[0], own, change)?;
    }
    Ok((after, Some(delta)))
}

/// Joins a message into the first state, and returns the result.
fn play_join<T: Lattice + Debug, C>(
    subject: &Subject<'_, T, C>,
    [(name, before), b, c]: [Named<'_, T>; 3],
    own: ProcessId,
    message: &T,
    checks: Checks,
) -> Result<T, BrokenLaw> {
    let after = joined(before, message);
    if checks == Checks::All {
        subject.check_states([(name, &after), b, c])?;
        check_receive((name, before), own, message, &after)?;
    }
    Ok(after)
}

/// Returns the state or delta that a step joins, with the index of the played step that produced it.
fn message_of<T>(step: Step, run: &[Played<T>]) -> Option<(usize, &T)> {
    run.iter().enumerate().rev().find_map(|(index, Played { step: source, state, delta })| {
        match step.action {
            Action::JoinDelta(id) if source.id == id => Some((index, delta.as_ref()?)),
            Action::JoinState { of, after } if source.replica == of && source.id <= after => {
                Some((index, state))
            }
            _ => None,
        }
    })
}

fn describe<T, C: Debug>(step: Step, run: &[Played<T>], changes: &[C]) -> String {
    let replica = REPLICAS[step.replica];
    let source = message_of(step, run).map_or(0, |(index, _)| index + 1);
    match step.action {
        Action::Change(index) => format!("{replica} makes {:?}", changes[index]),
        Action::JoinDelta(_) => format!("{replica} joins the delta of step {source}"),
        Action::JoinState { of, .. } => {
            format!("{replica} joins the state of {} after step {source}", REPLICAS[of])
        }
    }
}

/// Simplifies a run for as long as the same law stays broken.
fn shrink(mut failure: Failure, play: impl Fn(&Run) -> Option<Failure>) -> BrokenLaw {
    let law = failure.broken.law;
    let still_fails = |run: Run| play(&run).filter(|again| again.broken.law == law);

    // A long run first loses whole blocks of steps. Single steps are then tried until none can go, because
    // each removal may make an earlier step needless too.
    let mut block = (failure.run.steps.len() / 8).max(1);
    loop {
        let steps_before = failure.run.steps.len();
        let mut index = 0;
        while index + block <= failure.run.steps.len() {
            let mut shorter = failure.run.clone();
            shorter.steps.drain(index..index + block);
            match still_fails(shorter) {
                Some(again) => failure = again,
                None => index += block,
            }
        }
        if block == 1 && failure.run.steps.len() == steps_before {
            break;
        }
        block = block.div_ceil(2);
    }

    // The example names the IDs only if they matter.
    if failure.run.ids != SMALL_IDS {
        if let Some(again) = still_fails(Run { ids: SMALL_IDS, ..failure.run.clone() }) {
            return again.broken;
        }
        let [r1, r2, r3] = failure.run.ids;
        failure.broken.details += &format!("\n  with the IDs r1 = {r1:#x}, r2 = {r2:#x} and r3 = {r3:#x}");
    }
    failure.broken
}
