//! Checks a priority queue without duplicate values, by removing the greatest value (Lee & Mathur 2025).
//!
//! The greatest value never blocks another. So a history is linearizable if and only if it is without that value, and its removal has a
//! moment at which no smaller value is certainly inside: there, all of them can be outside at once, since what happens before that moment
//! and what happens after it do not depend on each other. Hence each value, and each removal that found nothing, can be checked by itself.
use super::{
    Operations, Shortcut,
    lives::{Covered, Life, Lives, NEVER, cover_of, refuted},
    unanswered::{self, Deadline, First},
};
use crate::{function::Function, sort};

pub(super) fn judge(operations: Operations<'_>) -> Shortcut {
    let mut incarnations = match Lives::new(operations, Function::Insert, Function::DeleteMin) {
        Ok(incarnations) => incarnations,
        Err(finding) => return finding,
    };
    let interner = operations.history.interner();
    if incarnations.lives.iter().all(|incarnation| incarnation.value.is_small()) {
        incarnations.lives.sort_unstable_by_key(|incarnation| incarnation.value);
    } else {
        sort::by_key(&mut incarnations.lives, |incarnation| interner.value(incarnation.value));
    }
    unanswered::judge(incarnations, deadlines, judge_lives)
}

/// Returns the deadline of each value: it must be out before a greater one is taken. The lives are sorted by value.
fn deadlines(incarnations: &[Life]) -> Vec<Deadline> {
    let mut first = First::new(incarnations.iter().map(|incarnation| incarnation.take_call));
    let mut deadlines = vec![Deadline::NEVER; incarnations.len()];
    for (number, incarnation) in incarnations.iter().enumerate().rev() {
        deadlines[number] = first.behind(incarnation.put_return);
        first.add(incarnation.take_call, Deadline::before(incarnation));
    }
    deadlines
}

fn judge_lives(incarnations: &Lives) -> Shortcut {
    let mut covered = Covered::default();
    let mut moments = Vec::with_capacity(2 * incarnations.lives.len() + incarnations.empties.len());
    for (rank, incarnation) in incarnations.lives.iter().enumerate() {
        let taken = covered.first_gap(incarnation.take_call);
        if taken > incarnation.take_return {
            let mut core = cover_of(
                incarnations.lives[..rank].iter().copied(),
                incarnation.take_call,
                incarnation.take_return,
            );
            core.extend(incarnation.operations());
            return refuted(core);
        }
        let put = incarnation.put_return.min(taken);
        // The order within one moment is: removals, smaller values first; then removals that find nothing; then insertions of values that
        // stay.
        let phase = if put == taken { Phase::Take } else { Phase::Put };
        moments.push((put, phase, rank, incarnation.put));
        if let Some(take) = incarnation.take {
            moments.push((taken, Phase::Take, rank, take));
        }
        if let Some(span) = incarnation.presence() {
            covered.add(span);
        }
    }
    for empty in &incarnations.empties {
        let moment = covered.first_gap(empty.call);
        if moment > empty.returned {
            let mut core = cover_of(incarnations.lives.iter().copied(), empty.call, empty.returned);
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
