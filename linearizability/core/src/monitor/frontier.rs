//! Computes the frontier of an object: every state to which some order of the operations before a moment
//! leads.
use super::watch::{End, Entry, Task};
use crate::{
    Model, Op, Output, Value,
    model::{AnyObject, AnyState, Object},
    search::Outcome,
};

/// A possible position of an object: its state, and which operations of the window have taken effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) state: AnyState,
    /// The operations that have taken effect, by the numbers of their calls, in ascending order.
    pub(super) taken: Vec<u64>,
}

/// The model of an object that starts in the state `initial`.
pub(super) struct Since<'a> {
    pub(super) object: &'a AnyObject,
    pub(super) initial: AnyState,
}

impl Model for Since<'_> {
    type Op = Op;
    type Output = Output;
    type State = AnyState;

    fn initial(&self) -> AnyState {
        self.initial.clone()
    }

    fn step(&self, state: &AnyState, op: &Op, output: Option<&Output>, next: &mut Vec<AnyState>) {
        next.extend(self.object.answered(state, op, output));
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        Object::is_read_only(self.object, op, output)
    }

    fn describe(&self, state: &AnyState) -> String {
        Object::describe(self.object, state)
    }
}

/// With more possible positions than this, `advanced` gives up.
const MAX_ENDS: usize = 400;
const STEPS: u64 = 50_000;

/// Returns the object's possible positions at `until`; `None` if that would take too long to find out. No
/// operation that was called before `until` may still be open. Of those that were given up, only the ones in
/// `matters` are tried: the others can as well take effect afterwards. The steps of the searches are added to
/// `work`.
pub(super) fn advanced(
    object: &AnyObject,
    window: &[Entry],
    positions: &[Position],
    until: u64,
    matters: &[u64],
    work: &mut u64,
) -> Option<Vec<Position>> {
    let mut ends = Vec::<Position>::new();
    let mut left = STEPS;

    for position in positions {
        let since = Since { object, initial: position.state.clone() };
        let task = Task::new(window, position, (until, matters));
        let mut search = task.search_until(&since, until);
        loop {
            let before = search.steps();
            let outcome = search.run(left.saturating_sub(before));
            *work += search.steps() - before;
            match outcome {
                Outcome::Exhausted => break,
                Outcome::OutOfSteps => return None,
                Outcome::Found => {
                    let end = replayed(object, window, position, &task, &search.order())?;
                    if !ends.iter().any(|known| is_as_good(window, known, &end)) {
                        ends.retain(|known| !is_as_good(window, &end, known));
                        ends.push(end);
                    }
                    if ends.len() > MAX_ENDS {
                        return None;
                    }
                }
            }
        }
        left = left.saturating_sub(search.steps());
    }

    Some(ends)
}

/// Returns the position to which an order leads from another position.
fn replayed(
    object: &AnyObject,
    window: &[Entry],
    position: &Position,
    task: &Task,
    order: &[u32],
) -> Option<Position> {
    let mut end = position.clone();
    for &local in order {
        let call = task.calls[local as usize];
        let index = window.binary_search_by_key(&call, |entry| entry.call).ok()?;
        end.state = object.answered(&end.state, &window[index].op, window[index].output())?;
        end.taken.push(call);
    }
    end.taken.sort_unstable();
    Some(end)
}

/// Returns whether `better` explains everything that `other` does, because it differs only in having used
/// fewer of the operations that need not take effect.
fn is_as_good(window: &[Entry], better: &Position, other: &Position) -> bool {
    let is_optional = |call: &u64| {
        let index = window.binary_search_by_key(call, |entry| entry.call);
        index.is_ok_and(|index| matches!(window[index].end, End::GivenUp))
    };
    let missing = |from: &[u64], other: &[u64]| {
        from.iter().filter(|call| other.binary_search(call).is_err()).copied().collect::<Vec<_>>()
    };
    better.state == other.state
        && missing(&better.taken, &other.taken).is_empty()
        && missing(&other.taken, &better.taken).iter().all(is_optional)
}

/// The purpose for which `may_matter` selects unanswered operations: the results that they could change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Difference {
    /// Only the responses in the window.
    ToAnswers,
    /// Also the positions at this call.
    ToPositionsAt(u64),
}

/// Returns the unanswered calls whose effect may be observable: in a register or key, those whose value was
/// read, swapped or appended to. The others need not be tried.
pub(super) fn may_matter(
    object: &AnyObject,
    window: &[Entry],
    positions: &[Position],
    to: Difference,
) -> Vec<u64> {
    let until = match to {
        Difference::ToAnswers => u64::MAX,
        Difference::ToPositionsAt(until) => until,
    };
    let before = || window.iter().filter(|entry| entry.call < until);
    let is_unanswered = |entry: &&Entry| {
        !matches!(entry.end, End::Returned(..)) && !Object::is_read_only(object, &entry.op, None)
    };
    let unanswered = before().filter(is_unanswered);

    // Values can show which calls matter only where writes overwrite the state. In these cases, every
    // unanswered call is kept.
    let counts = |entry: &Entry| matches!(entry.op, Op::Inc(_) | Op::FetchAdd(_));
    let is_any_needed = !object.is_overwritten()
        || before().any(counts)
        || before().any(|entry| deleted(entry, 1))
        || to != Difference::ToAnswers && may_end_with_append(window, until)
        || before().any(|entry| failed_despite_possible_match(object, window, positions, entry));
    if is_any_needed {
        return unanswered.map(|entry| entry.call).collect();
    }

    let observed = before().filter_map(observed).collect::<Vec<_>>();
    let appends = || before().any(|entry| matches!(entry.op, Op::Append(_)));
    let matters = |entry: &&Entry| match &entry.op {
        Op::Delete => before().any(found_nothing) || appends(),
        Op::Write(value) | Op::Put(value) | Op::Cas { to: value, .. } => {
            observed.iter().any(|observed| is_grown_from(observed, value))
        }
        Op::Append(value) => observed.iter().any(|observed| contains(observed, value)),
        _ => true,
    };
    unanswered.filter(matters).map(|entry| entry.call).collect()
}

/// Returns whether the state at `until` may come from an answered append that no read has shown. That append
/// may have extended the value of any unanswered write.
pub(super) fn may_end_with_append(window: &[Entry], until: u64) -> bool {
    let appends = window.iter().filter(|entry| entry.call < until && matches!(entry.op, Op::Append(_)));
    let Some(last) = appends.filter_map(Entry::returned).max() else { return false };
    let settles =
        |entry: &Entry| matches!(entry.op, Op::Read | Op::Get | Op::Write(_) | Op::Put(_) | Op::Delete);
    !between(window, last, until).any(settles)
}

/// Returns the operations that were called after `start` and returned before `end`.
fn between(window: &[Entry], start: u64, end: u64) -> impl Iterator<Item = &Entry> {
    window.iter().filter(move |entry| start < entry.call && entry.returned().is_some_and(|at| at < end))
}

/// Returns whether a swap failed although the key may have held the expected value. Some write must then have
/// replaced that value, and it may be an unanswered write that no response shows.
fn failed_despite_possible_match(
    object: &AnyObject,
    window: &[Entry],
    positions: &[Position],
    swap: &Entry,
) -> bool {
    let (Op::Cas { from, .. }, Some(Output::Bool(false))) = (&swap.op, swap.output()) else { return false };

    let finds = |state: &AnyState| {
        object.apply(state, &swap.op).is_some_and(|(_, answer)| answer == Output::Bool(true))
    };
    let written_by = window
        .iter()
        .filter(|entry| may_write(entry, from))
        .map(|entry| entry.returned().unwrap_or(u64::MAX))
        .max();
    let shows_another_value = |entry: &Entry| match entry.op {
        Op::Write(_) | Op::Put(_) | Op::Append(_) | Op::Delete => true,
        Op::Read | Op::Get => observed(entry) != Some(from),
        _ => false,
    };

    // The expected value is certainly gone if another one shows after its last write and after the position,
    // but before the swap.
    let is_gone = |position: &Position| {
        between(window, written_by.unwrap_or(0), swap.call)
            .any(|entry| shows_another_value(entry) && !position.taken.contains(&entry.call))
    };
    positions.iter().any(|position| (written_by.is_some() || finds(&position.state)) && !is_gone(position))
}

/// Returns whether an operation may have written this value, or a part of it.
fn may_write(entry: &Entry, wanted: &Value) -> bool {
    match &entry.op {
        Op::Cas { .. } if entry.output() == Some(&Output::Bool(false)) => false,
        Op::Write(value) | Op::Put(value) | Op::GetAndSet(value) | Op::Cas { to: value, .. } => {
            is_grown_from(wanted, value)
        }
        Op::Append(value) => contains(wanted, value),
        _ => false,
    }
}

/// Returns whether a response shows that the key had no value.
fn found_nothing(entry: &Entry) -> bool {
    match entry.op {
        Op::Read | Op::Get | Op::GetAndSet(_) => entry.output() == Some(&Output::Null),
        _ => deleted(entry, 0),
    }
}

/// Returns whether a delete answered that it removed this number of keys. A count of 1 shows that there was a
/// value, but not which.
fn deleted(entry: &Entry, count: i64) -> bool {
    entry.op == Op::Delete && entry.output() == Some(&Output::Value(count.into()))
}

/// Returns the value that a response shows the key to have held, or that a successful swap requires.
fn observed(entry: &Entry) -> Option<&Value> {
    match (&entry.op, &entry.end) {
        (_, End::Returned(_, Output::Value(value))) => Some(value),
        (_, End::Returned(_, Output::Bool(false))) => None,
        (Op::Cas { from, .. }, _) => Some(from),
        _ => None,
    }
}

/// Returns whether a value is the written one, or a string that extends it.
fn is_grown_from(observed: &Value, written: &Value) -> bool {
    match observed {
        Value::Number(_) => observed == written,
        Value::Text(text) => text.starts_with(&written.characters()),
    }
}

/// Returns whether a value is a string that contains the appended one.
fn contains(observed: &Value, appended: &Value) -> bool {
    match observed {
        Value::Number(_) => false,
        Value::Text(text) => text.contains(&appended.characters()),
    }
}
