//! Handles clients whose next call has the same timestamp as their last response.
//!
//! A client has one operation at a time, so its response precedes its next call, even if a coarse clock gives
//! both the same time. Equal times of different clients imply no order, and every search treats them as
//! concurrent. To model both, a moment at which a client gets a response and calls again is *stretched*
//! ([`moments`]): the response comes first, then the call, and the events of other clients span the whole
//! moment.
//!
//! That is exact if only one client has such a tie at a moment. If several do, the order of their responses
//! and calls is unknown, and no timestamps can express that. But a history is linearizable if and only if it
//! is for some order of these responses. The checker looks for one:
//!
//! 1. All of these clients are answered, and then all of them call. Where little happens at one moment, this
//!    is enough.
//! 2. The ties are ignored. A history that has no order even then is not linearizable.
//! 3. The search for sequential consistency runs, with real time as a further constraint. It respects each
//!    client's order directly, and reaches a verdict where each value was written once, or where there are
//!    few operations.
//! 4. Otherwise the order from step 2, which has some operations of a client exchanged, is repaired. The
//!    responses at shared moments are ordered as closely to it as possible. If that is refuted, the ties at
//!    the moments in the counterexample are ignored again, and get another order in the next round.
use crate::{
    History, Options, Verdict, Violation,
    check::{Checked, check_as_timed},
    history::{Clock, Span},
    sessions::{Contradiction, Judgement, judge_in_time},
};

mod moments;

use moments::{Moments, Plan};

/// A history in which some client called at the time of its last response.
pub(crate) trait Tied: Sized {
    fn spans(&self) -> Vec<Span>;
    /// Returns the same history with another call and return for each operation.
    fn retimed(&self, times: &[(u64, u64)], clock: Clock) -> Self;
    /// Returns whether it is linearizable, if the times alone say which operations came before which.
    fn check_as_timed(&self, options: &Options) -> Verdict;
    /// Runs `check_as_timed`, and also reports how far an undecided search got.
    fn check_how_far(&self, options: &Options) -> Checked {
        self.check_as_timed(options).into()
    }
    /// Returns whether some order of all operations respects each client's order and real time. `near` is an
    /// order that may be close to it.
    fn check_in_turn(&self, near: &[usize], options: &Options) -> Verdict;
}

/// Checks whether this history is linearizable.
pub(crate) fn check<H: Tied>(history: &H, options: &Options) -> Checked {
    // The steps below are those of the module documentation.
    let attempt = Attempt { history, moments: Moments::new(history.spans()), options };
    let all = |plan: Plan| attempt.planned(&vec![plan; attempt.moments.len()]);
    // If this is `None`, the times are so large that there is no room for longer moments.
    let Some(in_step) = all(Plan::InStep) else { return history.check_in_turn(&[], options).into() };

    // Step 1. If no two clients have a tie at the same moment, this plan is exact, and so is its verdict.
    if !attempt.moments.is_any_shared() {
        return in_step.check_how_far(options);
    }

    if let found @ Verdict::Linearizable { .. } = attempt.check_bounded(&in_step) {
        return found.into();
    }
    drop(in_step);

    // Step 2. Ignoring the ties only drops constraints, so a refutation is final.
    let Some(ignored) = all(Plan::Ignored) else { return history.check_in_turn(&[], options).into() };
    let order = match ignored.check_how_far(options) {
        Checked { verdict: Verdict::Linearizable { order }, .. } => order,
        decided => return decided,
    };

    // The order that ignores the ties may happen to reverse no client's operations.
    if attempt.moments.exchanged(&moments::positions(&order, attempt.moments.operations())).is_empty() {
        return Verdict::Linearizable { order }.into();
    }

    // Step 3, with a small budget.
    match history.check_in_turn(&order, &attempt.within(STEPS, MEMORY)) {
        Verdict::Unknown { .. } => {}
        decided => return decided.into(),
    }
    // Step 4. If the repair fails too, step 3 runs again with the caller's full bounds.
    let found = attempt.repair(order.clone());
    found.unwrap_or_else(|| history.check_in_turn(&order, options)).into()
}

/// The bounds of attempts that may turn out inconclusive.
const STEPS: u64 = 300_000;
const MEMORY: usize = 256_000_000;
/// The maximum number of plans that are tried.
const PLANS: usize = 2_000;

struct Attempt<'a, H> {
    history: &'a H,
    moments: Moments,
    options: &'a Options,
}

impl<H: Tied> Attempt<'_, H> {
    /// Returns the history with each moment stretched by its plan, or `None` if the times leave no room for
    /// that.
    fn planned(&self, plans: &[Plan]) -> Option<H> {
        let (times, clock) = self.moments.stretched(plans)?;
        Some(self.history.retimed(&times, clock))
    }

    fn within(&self, steps: u64, memory: usize) -> Options {
        let Options { steps: max_steps, memory: max_memory, .. } = *self.options;
        let steps = max_steps.unwrap_or(u64::MAX).min(steps);
        self.options.clone().steps(steps).memory(max_memory.unwrap_or(usize::MAX).min(memory))
    }

    fn check_bounded(&self, planned: &H) -> Verdict {
        planned.check_as_timed(&self.within(STEPS, MEMORY).explain(false))
    }

    /// Looks for an order of the responses at shared moments, near an order of all operations that ignores
    /// the ties there. Returns `None` if the attempt is inconclusive.
    fn repair(&self, mut order: Vec<usize>) -> Option<Verdict> {
        let mut plans = vec![Plan::Ignored; self.moments.len()];
        let mut attempts = vec![0; self.moments.len()];
        let mut left = PLANS;

        loop {
            let positions = moments::positions(&order, self.moments.operations());
            let exchanged = self.moments.exchanged(&positions);
            if exchanged.is_empty() {
                return Some(Verdict::Linearizable { order });
            }

            for &moment in &exchanged {
                attempts[moment] += 1;
            }
            for (moment, plan) in plans.iter_mut().enumerate().filter(|(_, plan)| **plan == Plan::Ignored) {
                *plan = self.moments.near(moment, &positions, attempts[moment]);
            }

            // After a refutation, ignore the ties at the latest moment of its counterexample. If the history
            // is refuted again, do so for two more moments, then four, and so on.
            let mut ignored = 1;
            order = loop {
                left = left.checked_sub(1)?;
                let history = self.planned(&plans)?;
                let violation = match self.check_bounded(&history) {
                    Verdict::Linearizable { order } => break order,
                    Verdict::NotLinearizable(violation) => violation,
                    _ => return None,
                };
                let mut about = self.moments.shared_by(&violation.counterexample);
                about.retain(|&moment| plans[moment] != Plan::Ignored);
                if about.is_empty() {
                    // The refutation does not depend on any plan, so no other plan can avoid it.
                    return Some(history.check_as_timed(self.options));
                }
                for &moment in about.iter().rev().take(ignored) {
                    plans[moment] = Plan::Ignored;
                }
                ignored *= 2;
            }
        }
    }
}

impl Tied for History {
    fn spans(&self) -> Vec<Span> {
        let span = |number: usize| {
            let operation = &self.packed()[number];
            Span { client: operation.client.into(), call: operation.call, returned: operation.returned }
        };
        (0..self.len()).map(span).collect()
    }

    fn retimed(&self, times: &[(u64, u64)], clock: Clock) -> Self {
        self.with_times(times, clock)
    }

    fn check_as_timed(&self, options: &Options) -> Verdict {
        check_as_timed(self, options).verdict
    }

    fn check_how_far(&self, options: &Options) -> Checked {
        check_as_timed(self, options)
    }

    fn check_in_turn(&self, near: &[usize], options: &Options) -> Verdict {
        match judge_in_time(self, near, options) {
            Judgement::Holds { order } => Verdict::Linearizable { order },
            Judgement::Violated(contradiction) => {
                Verdict::NotLinearizable(Box::new(violation(self, *contradiction)))
            }
            Judgement::Unknown(why) => Verdict::Unknown { why, prefix: Vec::new() },
            Judgement::NotApplicable(why) => unreachable!("a history has such an order, or none: {why}"),
        }
    }
}

fn violation(history: &History, Contradiction { reason, operations }: Contradiction) -> Violation {
    let end = |&&number: &&usize| {
        let operation = &history.packed()[number];
        (!operation.is_open(), operation.returned, number)
    };
    let stuck = *operations.iter().max_by_key(end).expect("nothing at all is linearizable");
    let key = |&number: &usize| history.operation(number).key;
    let is_of_one_key = operations.iter().all(|number| key(number) == key(&stuck));
    let key = if is_of_one_key { key(&stuck) } else { None };
    Violation::new(stuck, key, reason, operations)
}
