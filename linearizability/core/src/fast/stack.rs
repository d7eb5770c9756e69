//! Checks a stack without duplicate values, by removing values (after Lee & Mathur 2025 and Abdulla et al.
//! 2025).
//!
//! 1. If a push and its pop overlap, the two can stand side by side, whatever the stack holds: the value can
//!    be removed. From here on every value has an open interval, from the return of its push to the call of
//!    its pop, throughout which it is inside.
//! 2. At a moment within no such interval the stack can be empty: every value that is left was popped before
//!    it or pushed after it, and the two parts do not depend on each other.
//! 3. A part without such a moment is never empty, so some value lies at the bottom throughout: its push can
//!    come before everything else in the part, and its pop after. If several values can, any of them will do:
//!    moving its push to the front of a linearization and its pop to the end gives another linearization. If
//!    none can, the part is not linearizable.
//!
//! A segment tree over the values, sorted by the returns of their pushes, finds both the splits and the
//! bottom. Each part is a range of its leaves.
use super::{
    Operations, Shortcut,
    lifetimes::{Lifetime, Lifetimes, refuted},
    unanswered::{self, Deadline, DeadlineTree},
};
use crate::function::Function;

mod tree;
use tree::Tree;

pub(super) fn try_decide(operations: Operations<'_>) -> Shortcut {
    match Lifetimes::new(operations, Function::Push, Function::Pop) {
        Ok(lifetimes) => {
            unanswered::try_decide(lifetimes, deadlines, |lifetimes| check_lifetimes(operations, lifetimes))
        }
        Err(finding) => finding,
    }
}

/// Returns the deadline of each value: it must be out before any value that certainly lies below it.
fn deadlines(lifetimes: &[Lifetime]) -> Vec<Deadline> {
    let mut below = (0..lifetimes.len()).collect::<Vec<_>>();
    below.sort_unstable_by_key(|&number| lifetimes[number].put_return);
    let mut by_call = (0..lifetimes.len()).collect::<Vec<_>>();
    by_call.sort_unstable_by_key(|&number| lifetimes[number].put_call);

    let mut first = DeadlineTree::new(lifetimes.iter().map(|lifetime| lifetime.take_call));
    let mut deadlines = vec![Deadline::NEVER; lifetimes.len()];
    let mut below = below.into_iter().peekable();
    for number in by_call {
        while let Some(other) =
            below.next_if(|&other| lifetimes[other].put_return < lifetimes[number].put_call)
        {
            first.add(lifetimes[other].take_call, Deadline::before(&lifetimes[other]));
        }
        deadlines[number] = first.earliest_after(lifetimes[number].put_return);
    }
    deadlines
}

fn check_lifetimes(operations: Operations<'_>, lifetimes: &Lifetimes) -> Shortcut {
    let mut empties = match lifetimes.empty_moments() {
        Ok(moments) => moments,
        Err(core) => return refuted(core),
    };
    empties.sort_unstable();

    // Rule 1: values whose push and pop overlap are set aside, and `with_pairs` inserts them afterwards.
    let (mut inside, beside): (Vec<Lifetime>, Vec<Lifetime>) =
        lifetimes.values.iter().copied().partition(|lifetime| lifetime.presence().is_some());
    inside.sort_unstable_by_key(|lifetime| (lifetime.put_return, lifetime.put));
    match nested(&inside, &empties) {
        Ok(order) => Shortcut::Order(with_pairs(operations, &order, &beside)),
        Err(core) => refuted(core),
    }
}

/// An item of the work stack.
enum Todo {
    Emit(u32),
    /// Find an order for this range of values.
    Order {
        start: usize,
        end: usize,
    },
}

/// Applies rules 2 and 3 to values that are certainly inside for some time, and places the pops that found
/// nothing. Returns their order, or a core.
fn nested(lifetimes: &[Lifetime], empties: &[(u64, u32)]) -> Result<Vec<u32>, Vec<u32>> {
    let mut tree = Tree::new(lifetimes);
    let mut order = Vec::with_capacity(2 * lifetimes.len() + empties.len());
    let mut empties = empties.iter().peekable();
    let mut todo = vec![Todo::Order { start: 0, end: lifetimes.len() }];
    // The stack is empty when this depth is 0.
    let mut depth = 0_usize;

    while let Some(next) = todo.pop() {
        match next {
            Todo::Emit(operation) => {
                order.push(operation);
                depth -= 1;
            }
            Todo::Order { start, end } => {
                let Some(first) = tree.first(start, end) else { continue };
                // Rule 2: split the range where the stack can be empty, and order each part by itself.
                if let Some(split) = tree.first_uncovered(first + 1, end) {
                    todo.push(Todo::Order { start: split, end });
                    todo.push(Todo::Order { start: first, end: split });
                    continue;
                }

                if depth == 0 {
                    // The stack is empty here, so emit the empty pops whose moment is not after the start of
                    // this part.
                    let begin = lifetimes[first].put_return;
                    while let Some((_, pop)) = empties.next_if(|(moment, _)| *moment <= begin) {
                        order.push(*pop);
                    }
                }

                // Rule 3: push the bottom value, order the rest of the part, and then pop the bottom value.
                let Some(bottom) = tree.bottom(start, end) else { return Err(tree.core(start, end)) };
                tree.remove(bottom);
                order.push(lifetimes[bottom].put);
                depth += 1;
                todo.push(lifetimes[bottom].take.map_or(Todo::Emit(NOTHING), Todo::Emit));
                todo.push(Todo::Order { start, end });
            }
        }
    }

    order.extend(empties.map(|(_, pop)| *pop));
    order.retain(|&operation| operation != NOTHING);
    Ok(order)
}

/// Stands for the pop of a value that stays.
const NOTHING: u32 = u32::MAX;

/// Inserts each push and pop that overlap (rule 1) next to each other, at a moment when both are open.
fn with_pairs(operations: Operations<'_>, order: &[u32], beside: &[Lifetime]) -> Vec<u32> {
    let mut moments = Vec::with_capacity(order.len() + 2 * beside.len());
    let mut moment = 0;
    for &operation in order {
        moment = moment.max(operations.get(operation).call);
        moments.push((moment, 0, operation));
    }
    for (number, lifetime) in (1_u32..).zip(beside) {
        moments.extend(lifetime.operations().map(|operation| (lifetime.take_call, number, operation)));
    }
    moments.sort_by_key(|&(moment, number, _)| (moment, number));
    moments.into_iter().map(|(.., operation)| operation).collect()
}
