//! Checks a priority queue without duplicate values, by removing the greatest value (Lee & Mathur 2025).
//!
//! The greatest value never blocks the removal of another. So a history is linearizable if and only if two
//! conditions hold: the history without that value is linearizable, and the removal of that value has a
//! moment at which no smaller value is certainly inside. All smaller values can then be outside at once,
//! since the parts before and after that moment do not depend on each other. Hence each value, and each
//! removal that found nothing, can be checked by itself.
use super::{
    Operations, Shortcut,
    lifetimes::{Covered, Lifetime, Lifetimes, NEVER, cover_of, refuted},
    unanswered::{self, Deadline, DeadlineTree},
};
use crate::{function::Function, sort};

pub(super) fn try_decide(operations: Operations<'_>) -> Shortcut {
    let mut lifetimes = match Lifetimes::new(operations, Function::Insert, Function::DeleteMin) {
        Ok(lifetimes) => lifetimes,
        Err(finding) => return finding,
    };

    let interner = operations.history.interner();
    if lifetimes.values.iter().all(|lifetime| lifetime.value.is_small()) {
        lifetimes.values.sort_unstable_by_key(|lifetime| lifetime.value);
    } else {
        sort::by_key(&mut lifetimes.values, |lifetime| interner.value(lifetime.value));
    }
    unanswered::try_decide(lifetimes, deadlines, check_lifetimes)
}

/// Returns the deadline of each value: it must be out before a greater one is taken. The lifetimes are sorted
/// by value.
fn deadlines(lifetimes: &[Lifetime]) -> Vec<Deadline> {
    let mut first = DeadlineTree::new(lifetimes.iter().map(|lifetime| lifetime.take_call));
    let mut deadlines = vec![Deadline::NEVER; lifetimes.len()];
    for (number, lifetime) in lifetimes.iter().enumerate().rev() {
        deadlines[number] = first.earliest_after(lifetime.put_return);
        first.add(lifetime.take_call, Deadline::before(lifetime));
    }
    deadlines
}

fn check_lifetimes(lifetimes: &Lifetimes) -> Shortcut {
    let mut covered = Covered::default();
    let mut moments = Vec::with_capacity(2 * lifetimes.values.len() + lifetimes.empties.len());
    for (rank, lifetime) in lifetimes.values.iter().enumerate() {
        // `covered` holds only the smaller values. This one can be removed at the first moment, from the call
        // of its removal on, at which none of them is certainly inside.
        let taken = covered.first_gap(lifetime.take_call);
        if taken > lifetime.take_return {
            let mut core =
                cover_of(lifetimes.values[..rank].iter().copied(), lifetime.take_call, lifetime.take_return);
            core.extend(lifetime.operations());
            return refuted(core);
        }

        let put = lifetime.put_return.min(taken);
        // The order within one moment is: removals, smaller values first; then removals that find nothing;
        // then insertions of values that stay.
        let phase = if put == taken { Phase::Take } else { Phase::Put };
        moments.push((put, phase, rank, lifetime.put));
        if let Some(take) = lifetime.take {
            moments.push((taken, Phase::Take, rank, take));
        }
        if let Some(span) = lifetime.presence() {
            covered.add(span);
        }
    }

    for empty in &lifetimes.empties {
        let moment = covered.first_gap(empty.call);
        if moment > empty.returned {
            let mut core = cover_of(lifetimes.values.iter().copied(), empty.call, empty.returned);
            core.push(empty.take);
            return refuted(core);
        }
        moments.push((moment, Phase::Empty, 0, empty.take));
    }

    debug_assert!(
        moments.iter().all(|(moment, ..)| *moment < NEVER),
        "only what never happens is at the end"
    );
    // A stable sort: the insertion of a value comes before its removal.
    moments.sort_by_key(|&(moment, phase, rank, _)| (moment, phase, rank));
    Shortcut::Order(moments.into_iter().map(|(.., operation)| operation).collect())
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Take,
    Empty,
    Put,
}
