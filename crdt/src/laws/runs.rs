//! Draws runs of three replicas, plays them, and shrinks the first one that breaks a law.
use alloc::{format, string::String, vec::Vec};
use core::fmt::Debug;

use synod_protocol::mix64;

use super::{BrokenLaw, Named, Subject, joined};
use crate::{Lattice, ProcessId};

const REPLICAS: [&str; 3] = ["r1", "r2", "r3"];
const MIN_RUNS: usize = 300;
const MAX_STEPS: usize = 24;

#[derive(Clone, Copy)]
struct Step {
    /// The index of the step in the run as it was drawn. Shrinking does not change it.
    id: usize,
    replica: usize,
    action: Action,
}

#[derive(Clone, Copy)]
enum Action {
    /// Makes the change with this index.
    Change(usize),
    /// Joins the delta of the step with this ID.
    JoinDelta(usize),
    /// Joins the state that a replica had after the step with this ID.
    JoinState { of: usize, after: usize },
}

/// A step that was played, with the state of its replica afterwards.
struct Played<T> {
    step: Step,
    state: T,
    delta: Option<T>,
}

pub(super) fn search<T: Lattice + Debug, C: Debug>(
    subject: &Subject<'_, T, C>,
    changes: &[C],
) -> Result<(), BrokenLaw> {
    assert!(!changes.is_empty(), "the laws cannot be checked without any change");

    let mut has_changed = false;
    for number in 0..MIN_RUNS.max(4 * changes.len()) {
        let steps = draw(number, changes.len());
        match play(subject, changes, &steps) {
            Ok(run) => has_changed |= run.iter().any(|played| played.state != T::default()),
            Err(broken) => return Err(shrink(steps, broken, |steps| play(subject, changes, steps).err())),
        }
    }
    assert!(has_changed, "the laws cannot be checked, because no change has an effect");
    Ok(())
}

/// Returns the steps of the run with this number.
fn draw(number: usize, changes: usize) -> Vec<Step> {
    let mut seed = mix64(number as u64);
    let mut below = |limit: usize| {
        seed = mix64(seed);
        (seed % limit as u64) as usize
    };

    // Most runs repeat a few changes, so that these conflict. Each change gets its turn among the few.
    let mut chosen = alloc::vec![number % changes];
    for _ in 0..[1, 2, 4, MAX_STEPS][below(4)] {
        chosen.push(below(changes));
    }

    let mut steps: Vec<Step> = Vec::new();
    let mut updates = Vec::new();
    for id in 0..=below(MAX_STEPS) {
        let replica = below(REPLICAS.len());
        let other = (replica + 1 + below(REPLICAS.len() - 1)) % REPLICAS.len();
        let action = match below(8) {
            0 | 1 if id > 0 => Action::JoinDelta(updates[below(updates.len())]),
            2 if id > 0 => Action::JoinState { of: other, after: id },
            3 if id > 0 => Action::JoinState { of: other, after: below(id) },
            _ => {
                updates.push(id);
                Action::Change(chosen[below(chosen.len())])
            }
        };
        steps.push(Step { id, replica, action });
    }
    steps
}

/// Plays the steps, and checks the laws after each. A step that would join something that does not exist is
/// skipped.
fn play<T: Lattice + Debug, C: Debug>(
    subject: &Subject<'_, T, C>,
    changes: &[C],
    steps: &[Step],
) -> Result<Vec<Played<T>>, BrokenLaw> {
    let empty = T::default();
    let mut run: Vec<Played<T>> = Vec::new();
    for &step in steps {
        let states = [0, 1, 2].map(|offset| {
            let replica = (step.replica + offset) % REPLICAS.len();
            let latest = run.iter().rfind(|played| played.step.replica == replica);
            (REPLICAS[replica], latest.map_or(&empty, |played| &played.state))
        });

        let outcome = if let Action::Change(index) = step.action {
            check_change(subject, states, ProcessId(step.replica as u64 + 1), &changes[index])
        } else {
            let Some((_, message)) = message_of(step, &run) else { continue };
            check_join(subject, states, message).map(|state| (state, None))
        };

        match outcome {
            Ok((state, delta)) => run.push(Played { step, state, delta }),
            Err(broken) => {
                let played = run.iter().map(|played| played.step).chain([step]);
                return Err(BrokenLaw {
                    steps: played.map(|step| describe(step, &run, changes)).collect(),
                    ..broken
                });
            }
        }
    }
    Ok(run)
}

/// Changes the first state. Returns the result, and the delta unless the change is refused.
fn check_change<T: Lattice + Debug, C>(
    subject: &Subject<'_, T, C>,
    states: [Named<'_, T>; 3],
    replica: ProcessId,
    change: &C,
) -> Result<(T, Option<T>), BrokenLaw> {
    let [(_, before), ..] = states;
    let Some((after, delta)) = subject.check_update(before, replica, change)? else {
        return Ok((before.clone(), None));
    };
    subject.check_outcome(states, &delta, &after)?;
    Ok((after, Some(delta)))
}

/// Joins a message into the first state, and returns the result if it keeps the laws.
fn check_join<T: Lattice + Debug, C>(
    subject: &Subject<'_, T, C>,
    [(name, before), b, c]: [Named<'_, T>; 3],
    message: &T,
) -> Result<T, BrokenLaw> {
    let after = joined(before, message);
    subject.check_states([(name, &after), b, c])?;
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

/// Leaves out steps for as long as the same law stays broken.
fn shrink(
    mut steps: Vec<Step>,
    mut broken: BrokenLaw,
    play: impl Fn(&[Step]) -> Option<BrokenLaw>,
) -> BrokenLaw {
    let mut index = 0;
    while index < steps.len() {
        let mut fewer = steps.clone();
        fewer.remove(index);
        match play(&fewer) {
            // Without this step, an earlier one may be needless too.
            Some(again) if again.law == broken.law => (steps, broken, index) = (fewer, again, 0),
            _ => index += 1,
        }
    }
    broken
}
