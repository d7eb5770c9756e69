//! Handles unanswered takes, each of which may have removed any value, or none.
//!
//! A value that was put in and never came out is either still there, or such a take removed it. Two
//! approximations decide most histories:
//!
//! - Let any number of values be taken, from the first unanswered call on. If there is no order even then,
//!   the history has none.
//! - Some values *must* be out by a deadline, or others could not have come out. Assign the unanswered takes,
//!   in call order, to the values with the earliest deadlines. If there are too few takes, the history is
//!   refuted. If it has an order with this assignment, it is linearizable.
//!
//! If neither decides, a search has to.
//!
//! A *put* adds a value to a queue, stack or priority queue, and a *take* removes one.
use super::{
    Shortcut,
    lifetimes::{Lifetime, Lifetimes, NEVER, refuted},
};
use crate::distinct;

/// The time by which a value must be removed, and the evidence: the put and the take of another value, or a
/// take that found nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Deadline {
    at: u64,
    because_of: [u32; 2],
}

impl Deadline {
    pub(super) const NEVER: Deadline = Deadline { at: NEVER, because_of: [u32::MAX; 2] };

    /// Returns the deadline for a value that must be out before this one is; `NEVER` if this one was never
    /// taken.
    pub(super) fn before(lifetime: &Lifetime) -> Self {
        lifetime.take.map_or(Self::NEVER, |take| Deadline {
            at: lifetime.take_return,
            because_of: [lifetime.put, take],
        })
    }
}

/// Sorts deadlines by their moments, and returns the earliest deadline of each suffix. The last entry is for
/// the empty suffix.
pub(super) fn earliest_since(mut deadlines: Vec<(u64, Deadline)>) -> Vec<(u64, Deadline)> {
    deadlines.sort_unstable();
    let mut earliest = Deadline::NEVER;
    for (_, deadline) in deadlines.iter_mut().rev() {
        earliest = earliest.min(*deadline);
        *deadline = earliest;
    }
    deadlines.push((NEVER, Deadline::NEVER));
    deadlines
}

/// Checks lifetimes when unanswered takes may have removed some values. `check_settled` is the check of the
/// data type, for lifetimes in which the removed values are already chosen.
pub(super) fn try_decide(
    lifetimes: Lifetimes,
    deadlines: impl Fn(&[Lifetime]) -> Vec<Deadline>,
    check_settled: impl Fn(&Lifetimes) -> Shortcut,
) -> Shortcut {
    let Some(&(first_call, _)) = lifetimes.unanswered.first() else { return check_settled(&lifetimes) };

    // The first approximation: every value that never came out may be taken, from the first unanswered call
    // on.
    let mut relaxed = lifetimes.clone();
    for lifetime in relaxed.values.iter_mut().filter(|lifetime| lifetime.take.is_none()) {
        lifetime.take_call = lifetime.put_call.max(first_call);
    }
    if let Shortcut::Core(core) = check_settled(&relaxed) {
        return Shortcut::Core(core);
    }

    // A value must also be out when some operation finds the container empty.
    let empties = lifetimes.empties.iter();
    let empties =
        empties.map(|empty| (empty.call, Deadline { at: empty.returned, because_of: [empty.take; 2] }));
    let empties = earliest_since(empties.collect());
    let mut deadlines = deadlines(&lifetimes.values);
    for (deadline, lifetime) in deadlines.iter_mut().zip(&lifetimes.values) {
        let later = empties.partition_point(|&(call, _)| call <= lifetime.put_return);
        *deadline = empties.get(later).map_or(*deadline, |&(_, empty)| empty.min(*deadline));
    }

    let is_urgent = |&number: &usize| lifetimes.values[number].take.is_none() && deadlines[number].at < NEVER;
    let mut urgent = (0..lifetimes.values.len()).filter(is_urgent).collect::<Vec<_>>();
    urgent.sort_unstable_by_key(|&number| (deadlines[number], number));

    // The second approximation: pair the urgent values, by deadline, with the unanswered takes, by call.
    let mut settled = lifetimes;
    for (rank, &number) in urgent.iter().enumerate() {
        let taking = settled.unanswered.get(rank).filter(|(call, _)| *call <= deadlines[number].at);
        let Some(&(call, take)) = taking else {
            let too_many = urgent[..=rank].iter().flat_map(|&number| {
                let Deadline { because_of: [one, other], .. } = deadlines[number];
                [settled.values[number].put, one, other]
            });
            return refuted(
                too_many.chain(settled.unanswered[..rank].iter().map(|&(_, take)| take)).collect(),
            );
        };
        let lifetime = &mut settled.values[number];
        (lifetime.take, lifetime.take_call) = (Some(take), lifetime.put_call.max(call));
    }

    // This was only one of the possible assignments, so its failure refutes nothing.
    match check_settled(&settled) {
        Shortcut::Order(order) => Shortcut::Order(order),
        _ => Shortcut::DoesNotApply,
    }
}

/// The earliest deadline after a given moment, of those added so far (Fenwick 1994).
pub(super) struct DeadlineTree {
    moments: Vec<u64>,
    tree: Vec<Deadline>,
}

impl DeadlineTree {
    pub(super) fn new(moments: impl Iterator<Item = u64>) -> Self {
        let moments = distinct(moments);
        DeadlineTree { tree: vec![Deadline::NEVER; moments.len() + 1], moments }
    }

    pub(super) fn add(&mut self, moment: u64, deadline: Deadline) {
        // Indices count backwards, so that the deadlines after a moment form a prefix of the tree.
        let mut index = self.moments.len() - self.moments.partition_point(|&other| other < moment);
        while index < self.tree.len() {
            self.tree[index] = self.tree[index].min(deadline);
            index += index & index.wrapping_neg();
        }
    }

    pub(super) fn earliest_after(&self, moment: u64) -> Deadline {
        let mut index = self.moments.len() - self.moments.partition_point(|&other| other <= moment);
        let mut first = Deadline::NEVER;
        while index > 0 {
            first = first.min(self.tree[index]);
            index -= index & index.wrapping_neg();
        }
        first
    }
}
