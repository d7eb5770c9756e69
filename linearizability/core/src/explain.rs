//! Reduces a refuted history to a small counterexample and a one-sentence reason.
//!
//! [`first`] finds the first wrong response. [`shrink`](mod@shrink) removes the operations that the
//! contradiction does not need, unless [`narrow`] knows from the data type where to look. [`found`] says what
//! is wrong with the response.
pub(crate) mod first;
pub(crate) mod found;
mod narrow;
mod pairs;
mod set;
mod shrink;

use self::{
    narrow::Narrowed,
    shrink::{Stuck, shrink},
};
use crate::{
    DataType, History, Op, Options, Output, Violation,
    model::AnyObject,
    objects::{Object, Task},
    refutation::Refutation,
    search::{
        Outcome, Sequence,
        pace::run_within,
        window::{Event, Window},
    },
    sort,
};

/// Turns a refutation of this object into a small counterexample and a sentence. `wrong` is the first wrong
/// response, if it is known.
pub(crate) fn explain(
    history: &History,
    object: &Object,
    refutation: Refutation,
    wrong: Option<u32>,
    options: &Options,
) -> Violation {
    let stuck = wrong.unwrap_or(refutation.stuck);
    if (refutation.core.len() > FEW || history.data_type() == DataType::EtcdStore)
        && let Some(Narrowed { core, remark }) =
            narrow::narrow(history, object, stuck, refutation.core.len(), options)
    {
        let mut violation = unexplained(history, object, Refutation { core, stuck, states: Vec::new() });
        violation.reason = no_order(history, violation.stuck, violation.counterexample.len());
        violation.reason.extend(remark.map(|remark| format!(": {remark}")));
        return violation;
    }

    let cut = shrink(history, object, refutation.core, options);
    let found = cut.stuck().unwrap_or_else(|| {
        // The search of the kept operations took too long. So blame the operation that stopped the first
        // search, or else the last return.
        let returned = |&&local: &&u32| Some(cut.get(local).returned).filter(|&at| at < u64::MAX);
        let last = *cut.kept.iter().max_by_key(returned).expect("nothing at all is linearizable");
        let operation = if cut.kept.contains(&refutation.stuck) { refutation.stuck } else { last };
        Stuck { operation, states: refutation.states }
    });

    // A search knows the responses of operations that are still open, and so it may get stuck before the
    // first wrong one.
    let Stuck { operation, states } = match wrong.filter(|wrong| cut.kept.contains(wrong)) {
        Some(wrong) if wrong != found.operation => Stuck { operation: wrong, states: Vec::new() },
        _ => found,
    };

    let number = |local: u32| object.operations[local as usize] as usize;
    let stuck = number(operation);
    let counterexample = cut.kept.iter().map(|&local| number(local)).collect::<Vec<_>>();
    let reason = match counterexample.len() {
        count @ 2.. if let Some(states) = listed(history, &states) => format!(
            "{}, but every valid order of these {count} operations gives {states}{}{}",
            history.blamed(stuck),
            before_it(&history.operation(stuck).op),
            if cut.since == 0 { "" } else { ", whatever the value was at their start" },
        ),
        count => no_order(history, stuck, count),
    };

    let index = cut.kept.iter().position(|&local| local == operation).expect("the stuck operation is kept");
    let mut violation = Violation::new(stuck, object.key(history), reason, counterexample);
    violation.prefix = prefix_before(history, &object.only(&cut.kept), index as u32, options);
    violation
}

/// Returns the reason for a counterexample of `count` operations, without the expected state.
fn no_order(history: &History, stuck: usize, count: usize) -> String {
    let blamed = history.blamed(stuck);
    match count {
        1 => format!("{blamed}, but no operation called by then explains that result"),
        _ => format!("{blamed}, but no valid order of these {count} operations gives that result"),
    }
}

/// Returns the suffix for a reason, which names the state before the operation. Only a read returns that
/// state, so the reason says "before it" for the others.
pub(crate) fn before_it(op: &Op) -> &'static str {
    if matches!(op, Op::Read | Op::Get | Op::GetVersioned) { "" } else { " before it" }
}

/// Returns the violation without shrinking it.
pub(crate) fn unexplained(history: &History, object: &Object, refutation: Refutation) -> Violation {
    let number = |local: u32| object.operations[local as usize] as usize;
    let stuck = number(refutation.stuck);
    let reason = format!("{}, but no valid order gives that result", history.blamed(stuck));
    Violation::new(stuck, object.key(history), reason, refutation.core.into_iter().map(number).collect())
}

/// Returns the operations that the blamed one conflicts with: without any one of them, the counterexample has
/// an order. The others only offer ways out that fail. If no single operation is decisive, all that have a
/// response count.
pub(crate) fn conflicting(history: &History, violation: &Violation) -> Vec<usize> {
    let mut all = violation.counterexample.clone();
    sort::by_key(&mut all, |&number| history.operation(number).call);
    let is_answered =
        |number: &usize| *number != violation.stuck && history.operation(*number).returned.is_some();
    let answered: Vec<usize> = all.iter().copied().filter(is_answered).collect();
    if all.len() > MAX_TRIED {
        return answered;
    }

    let search_without = |left_out: &[usize]| {
        let kept: Vec<u32> = all.iter().filter(|it| !left_out.contains(it)).map(|&it| it as u32).collect();
        let rest = Object { key: history.packed()[violation.stuck].key, operations: kept };
        match attempt(&AnyObject::of(history), rest.task(history), STEPS, &Options::default()).0 {
            Attempted::Order(_) => Ok(()),
            Attempted::Refuted { stuck, .. } => Err(Some(rest.operations[stuck as usize] as usize)),
            Attempted::TooLong => Err(None),
        }
    };

    // A counterexample without the history's beginning may lack the writes that explain its first responses.
    let mut unexplained = Vec::new();
    while let Err(Some(stuck)) = search_without(&[&unexplained[..], &[violation.stuck]].concat()) {
        unexplained.push(stuck);
    }
    if search_without(&unexplained).is_ok() {
        return answered;
    }

    let is_decisive = |number: &usize| search_without(&[&unexplained[..], &[*number]].concat()).is_ok();
    let decisive: Vec<usize> = answered.iter().copied().filter(is_decisive).collect();
    if decisive.is_empty() { answered } else { decisive }
}

/// In a longer counterexample, a search without each operation would take too long.
const MAX_TRIED: usize = 40;

/// Formats a few states for a reason. Returns `None` if there are none, or too many to tell a reader anything.
fn listed(history: &History, states: &[String]) -> Option<String> {
    let known = states.iter().filter(|state| !state.contains(SOMETHING_ELSE));
    let known = known.map(|state| shortened(&history.state_in_words(state)));
    let mut known = known.collect::<Vec<_>>();
    sort::by(&mut known, Ord::cmp);
    known.dedup();
    match known.len() {
        0 if !states.is_empty() => Some("a different value".to_owned()),
        1..=4 => Some(known.join(" or ")),
        _ => None,
    }
}

/// Returns the beginning and the end of a long value.
fn shortened(state: &str) -> String {
    let characters = state.chars().collect::<Vec<_>>();
    match characters.len() {
        0..=48 => state.to_owned(),
        length => characters[..24].iter().chain(&['…']).chain(&characters[length - 23..]).collect(),
    }
}

/// A value that no history holds.
const SOMETHING_ELSE: &str = "neither null nor anything that an operation mentions";

/// Returns an order of an object's operations up to the return of `stuck`: those that return later may return
/// at any time. Empty if it would take too long to find.
pub(crate) fn prefix_before(history: &History, object: &Object, stuck: u32, options: &Options) -> Vec<usize> {
    if !options.has_time() {
        return Vec::new();
    }

    let Task { mut intervals, classes } = object.task(history);
    let events = Window::new(&intervals).events;
    let end = events.iter().position(|event| *event == Event::Return(stuck)).expect("it returned");
    let called = events[..end].iter().filter(|event| matches!(event, Event::Call(_))).count();
    for event in &events[end..] {
        if let Event::Return(operation) = event {
            intervals[*operation as usize].returned = None;
        }
    }
    intervals.truncate(called);

    let steps = steps(history, object.operations.len());
    match attempt(&AnyObject::of(history), Task { intervals, classes }, steps, options).0 {
        Attempted::Order(order) => {
            order.iter().map(|&local| object.operations[local as usize] as usize).collect()
        }
        _ => Vec::new(),
    }
}

/// The maximum number of steps for checking one removal of operations. If the check takes longer, the
/// operations stay.
const STEPS: u64 = 100_000;

/// Returns the step limit for checking this many operations. Each step copies the contents of a set or queue,
/// so their limit falls as the operations grow.
fn steps(history: &History, operations: usize) -> u64 {
    let is_copied =
        history.is_read_whole() || matches!(history.data_type(), DataType::Queue | DataType::PriorityQueue);
    if is_copied { STEPS * 100 / operations.max(100) as u64 } else { STEPS }
}

/// With more operations than this, shrinking first removes a prefix of the history, because that removes the
/// most.
const MANY: usize = 1_000;
/// Up to this many operations are easy to read, even if their prefix is not removed.
const FEW: usize = 6;

enum Attempted {
    Order(Vec<u32>),
    Refuted { stuck: u32, states: Vec<String> },
    TooLong,
}

/// Searches for an order within this number of steps. Also returns how many steps it took.
fn attempt(model: &AnyObject, task: Task<Op, Output>, steps: u64, options: &Options) -> (Attempted, u64) {
    // Only the exhaustive sequence tells exactly where the operations get stuck, and it is cheap if they are
    // few.
    let sequence = if task.intervals.len() <= 64 { Sequence::Exhaustive } else { Sequence::EarliestReturn };
    let mut search = task.problem(model).search(sequence);
    let attempted = match run_within(&mut *search, steps, options) {
        Outcome::Found => Attempted::Order(search.order()),
        Outcome::Exhausted => {
            let stuck = search.stuck().expect("an exhausted search stopped at a return");
            Attempted::Refuted { stuck, states: search.states_when_stuck() }
        }
        Outcome::OutOfSteps => Attempted::TooLong,
    };
    (attempted, search.steps())
}
