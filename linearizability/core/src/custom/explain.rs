//! Explains a violation of a user-defined model, at a small multiple of the cost of finding it.
//!
//! A counterexample can lose reads and whole objects, because they change nothing for the other operations.
//! Every other operation must stay: without it, a correct response could look wrong. So a counterexample may
//! be long, and the reason sums it up by the state that it leads to.
use super::Custom;
use crate::{
    Model, Options, Violation,
    hash::FastSet,
    refutation::Refutation,
    search::{Outcome, pace::run_within, start::searches},
    sort,
};

/// Shrinking may cost twice as much as the refutation, and this much more, so that short counterexamples
/// become minimal. A search costs one unit for each operation and each step.
const BASE_BUDGET: u64 = 20_000;
/// The most steps of a search that keeps each client's order across ties.
const STEPS_IN_TURN: u64 = 100_000;
/// The reads that a violation needs are usually among this many latest ones.
const RECENT: usize = 8;
/// A model's contracts are tested on this many operations.
const REPLAYED: usize = 20;
/// A reason names this many states at most. The search keeps more, so a list that is not cut here is
/// complete.
const MAX_STATES: usize = 4;
/// The most characters that an explanation prints of one state, request or response.
const MAX_CHARS: usize = 120;

impl<M: Model<Op: Send + Sync, Output: Send + Sync, State: Send> + Sync> Custom<'_, M> {
    /// Returns the violation that a search found in `steps` steps, without the reads that it does not need.
    pub(super) fn violation(
        &self,
        object: usize,
        refutation: &Refutation,
        steps: u64,
        options: &Options,
    ) -> Violation {
        let operations = &self.objects[object];
        let stuck = operations[refutation.stuck as usize];
        let mut kept = Vec::from_iter(refutation.core.iter().map(|&local| operations[local as usize]));
        let mut reads = self.reads(&kept);
        reads.retain(|read| *read != [stuck]);
        // An operation that returns after `stuck` may fail only because the later calls are missing, so the
        // blame must not move.
        let still_fails = |rest: &[u32], budget: &mut u64| self.refute(rest, budget, options) == Some(stuck);
        shrink(&mut kept, &reads, steps, options, &still_fails);

        let reason = match kept.len() {
            1 => format!("operation {stuck} returned a result that the model does not allow"),
            _ => format!(
                "operation {stuck} returned a wrong result: every valid order of the other operations up to its return \
                 gives the state {}",
                alternatives(&refutation.states)
            ),
        };
        let reason = match self.fault_of_model(operations) {
            Some(fault) => format!("{reason}; but the model may be at fault: {fault}"),
            None => reason,
        };

        let counterexample = kept.into_iter().map(|number| number as usize).collect();
        Violation::new(stuck as usize, None, reason, counterexample)
    }

    /// Replays the first operations, and names a method of the model that breaks its contract. The search
    /// relies on these contracts, so the violation may then be false.
    fn fault_of_model(&self, operations: &[u32]) -> Option<String> {
        let has_unanswered = operations.iter().any(|&number| self.calls[number as usize].returned.is_none());
        let mut state = self.model.initial();
        for &number in operations.iter().take(REPLAYED) {
            let call = &self.calls[number as usize];
            let output = call.returned.as_ref().map(|(_, output)| output);
            let after = |output| {
                let mut next = Vec::new();
                self.model.step(&state, &call.op, output, &mut next);
                next
            };
            let next = match after(output).pop() {
                Some(next) => next,
                None if output.is_none() => continue,
                None => return None,
            };

            if next != state && self.model.is_read_only(&call.op, output) {
                return Some(format!("operation {number} changes the state, but `is_read_only` is true"));
            }
            if next != state && has_unanswered && !after(None).contains(&next) {
                return Some(format!(
                    "`step` allows operation {number} with its response, but not with `None`"
                ));
            }
            state = next;
        }
        None
    }

    /// Returns the violation if `order_in_turn` finds no order, without the objects and reads that it does
    /// not need.
    pub(super) fn violation_in_turn(&self, options: &Options) -> Violation {
        let still_fails = |rest: &[u32], budget: &mut u64| {
            let rest = FastSet::from_iter(rest);
            let within =
                |object: &Vec<u32>| object.iter().copied().filter(|number| rest.contains(number)).collect();
            let shorter = Custom { objects: self.objects.iter().map(within).collect(), ..*self };
            let found = shorter.order_in_turn(&[], &options.clone().steps(STEPS_IN_TURN));
            if found.is_err() {
                *budget = budget.saturating_sub(STEPS_IN_TURN);
            }
            found == Ok(None)
        };

        let mut kept = self.objects.concat();
        sort::by_key(&mut kept, |&number| self.calls[number as usize].span().turn(number as usize));
        shrink(&mut kept, &self.objects, 0, options, &still_fails);
        let reads = self.reads(&kept);
        shrink(&mut kept, &reads, 0, options, &still_fails);

        let counterexample = Vec::from_iter(kept.into_iter().map(|number| number as usize));
        let end = |&&number: &&usize| self.calls[number].returned.as_ref().map(|(at, _)| (*at, number));
        let stuck = *counterexample.iter().max_by_key(end).expect("nothing at all is linearizable");
        let reason = format!(
            "no order of these {} operations, consistent with each client's order and with real time, explains the results",
            counterexample.len()
        );
        Violation::new(stuck, None, reason, counterexample)
    }

    /// Returns the operation that no order of these can get past, or `None` if they have an order, or the
    /// budget is too small to tell.
    fn refute(&self, operations: &[u32], budget: &mut u64, options: &Options) -> Option<u32> {
        let searches = searches(|| self.problem(operations));
        let share = *budget / searches.len() as u64;
        for mut search in searches {
            let outcome = run_within(&mut *search, share, options);
            *budget = budget.saturating_sub(search.steps());
            match outcome {
                Outcome::Exhausted => return search.stuck().map(|local| operations[local as usize]),
                Outcome::Found => return None,
                Outcome::OutOfSteps => {}
            }
        }
        None
    }

    /// Returns each read among these operations as a group of its own.
    fn reads(&self, operations: &[u32]) -> Vec<Vec<u32>> {
        let is_read = |number: &&u32| {
            let call = &self.calls[**number as usize];
            self.model.is_read_only(&call.op, call.returned.as_ref().map(|(_, output)| output))
        };
        operations.iter().filter(is_read).map(|&read| vec![read]).collect()
    }
}

/// Removes groups of operations from `kept` while the rest still fails: all groups at once, or else ever
/// smaller batches of them. The refutation took `steps`. `still_fails` subtracts its own steps from the
/// budget that it gets.
fn shrink(
    kept: &mut Vec<u32>,
    groups: &[Vec<u32>],
    steps: u64,
    options: &Options,
    still_fails: &dyn Fn(&[u32], &mut u64) -> bool,
) {
    if !options.explain || groups.is_empty() {
        return;
    }

    let mut budget = BASE_BUDGET + 2 * (kept.len() as u64 + steps);
    let mut batches = vec![groups];
    while let Some(batch) = batches.pop()
        && budget > 0
        && options.has_time()
    {
        let removed = FastSet::from_iter(batch.iter().flatten());
        let rest = Vec::from_iter(kept.iter().copied().filter(|number| !removed.contains(number)));
        budget = budget.saturating_sub(kept.len() as u64);
        if !rest.is_empty() && still_fails(&rest, &mut budget) {
            *kept = rest;
        } else if batch.len() > 1 {
            let half = batch.len() / 2;
            // The first split sets apart the `RECENT` latest groups, so that all earlier ones can go in one
            // check.
            let later = if batch.len() == groups.len() { half.min(RECENT) } else { half };
            let (earlier, later) = batch.split_at(batch.len() - later);
            batches.extend([later, earlier]);
        }
    }
}

/// Joins the first states with "or", and says so if there are more.
fn alternatives(states: &[String]) -> String {
    let mut named = Vec::from_iter(states.iter().take(MAX_STATES).map(|state| abridged(state)));
    if states.len() > MAX_STATES {
        named.push("another that does not allow it".into());
    }
    named.join(" or ")
}

/// Puts a text on one line, and cuts out its middle if it is long. Both ends stay, because queues and logs
/// change there.
pub(crate) fn abridged(text: &str) -> String {
    let line = Vec::from_iter(text.lines().map(str::trim)).join(" ");
    let mut chars = Vec::from_iter(line.chars());
    if chars.len() > MAX_CHARS {
        chars.splice(MAX_CHARS / 2..chars.len() - MAX_CHARS / 2, ['…']);
    }
    String::from_iter(chars)
}
