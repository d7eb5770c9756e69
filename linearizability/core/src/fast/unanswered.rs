//! Handles unanswered takes, each of which may have removed any value, or none.
//!
//! A value that was put in and never came out is still there, or such a take removed it. Two bounds decide most histories:
//!
//! - If there is no order even when any number of values can be taken from the first of these calls on, there is none.
//! - Some values *must* be out by some time, or others could not have come out. The most urgent ones get the takes that were called first.
//!   If there are too few of them, that is a contradiction; if the history then has an order, it is linearizable.
//!
//! Between the two a search has to decide.
use super::{
    Shortcut,
    lives::{Life, Lives, NEVER, refuted},
};
use crate::distinct;

/// The time by which a value must be removed, and the evidence: the put and the take of another value, or a take that found nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Deadline {
    at: u64,
    because_of: [u32; 2],
}

impl Deadline {
    pub(super) const NEVER: Deadline = Deadline { at: NEVER, because_of: [u32::MAX; 2] };

    /// Returns the deadline for a value that must be out before this one is; `NEVER` if this one was never taken.
    pub(super) fn before(incarnation: &Life) -> Self {
        incarnation.take.map_or(Self::NEVER, |take| Deadline {
            at: incarnation.take_return,
            because_of: [incarnation.put, take],
        })
    }
}

/// Sorts deadlines by their moments, and returns the earliest deadline of each suffix. The last entry is for the empty suffix.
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

/// Checks lifetimes when unanswered takes may have removed some values. `judge` checks lifetimes for which that is settled.
pub(super) fn judge(
    incarnations: Lives,
    deadlines: impl Fn(&[Life]) -> Vec<Deadline>,
    judge: impl Fn(&Lives) -> Shortcut,
) -> Shortcut {
    let Some(&(first_call, _)) = incarnations.unanswered.first() else { return judge(&incarnations) };
    let mut relaxed = incarnations.clone();
    for incarnation in relaxed.lives.iter_mut().filter(|incarnation| incarnation.take.is_none()) {
        incarnation.take_call = incarnation.put_call.max(first_call);
    }
    if let Shortcut::Core(core) = judge(&relaxed) {
        return Shortcut::Core(core);
    }
    // A value must also be out when some operation finds the container empty.
    let empties = incarnations.empties.iter();
    let empties =
        empties.map(|empty| (empty.call, Deadline { at: empty.returned, because_of: [empty.take; 2] }));
    let empties = earliest_since(empties.collect());
    let mut deadlines = deadlines(&incarnations.lives);
    for (deadline, incarnation) in deadlines.iter_mut().zip(&incarnations.lives) {
        let later = empties.partition_point(|&(call, _)| call <= incarnation.put_return);
        *deadline = empties.get(later).map_or(*deadline, |&(_, empty)| empty.min(*deadline));
    }
    let is_urgent =
        |&number: &usize| incarnations.lives[number].take.is_none() && deadlines[number].at < NEVER;
    let mut urgent = (0..incarnations.lives.len()).filter(is_urgent).collect::<Vec<_>>();
    urgent.sort_unstable_by_key(|&number| (deadlines[number], number));
    let mut settled = incarnations;
    for (place, &number) in urgent.iter().enumerate() {
        let taking = settled.unanswered.get(place).filter(|(call, _)| *call <= deadlines[number].at);
        let Some(&(call, take)) = taking else {
            let too_many = urgent[..=place].iter().flat_map(|&number| {
                let Deadline { because_of: [one, other], .. } = deadlines[number];
                [settled.lives[number].put, one, other]
            });
            return refuted(
                too_many.chain(settled.unanswered[..place].iter().map(|&(_, take)| take)).collect(),
            );
        };
        let incarnation = &mut settled.lives[number];
        (incarnation.take, incarnation.take_call) = (Some(take), incarnation.put_call.max(call));
    }
    match judge(&settled) {
        Shortcut::Order(order) => Shortcut::Order(order),
        _ => Shortcut::DoesNotApply,
    }
}

/// The earliest deadline behind a given moment, of those added so far (Fenwick 1994).
pub(super) struct First {
    moments: Vec<u64>,
    tree: Vec<Deadline>,
}

impl First {
    pub(super) fn new(moments: impl Iterator<Item = u64>) -> Self {
        let moments = distinct(moments);
        First { tree: vec![Deadline::NEVER; moments.len() + 1], moments }
    }

    pub(super) fn add(&mut self, moment: u64, deadline: Deadline) {
        // Places count backwards, so that the deadlines after a moment form a prefix of the tree.
        let mut index = self.moments.len() - self.moments.partition_point(|&other| other < moment);
        while index < self.tree.len() {
            self.tree[index] = self.tree[index].min(deadline);
            index += index & index.wrapping_neg();
        }
    }

    pub(super) fn behind(&self, moment: u64) -> Deadline {
        let mut index = self.moments.len() - self.moments.partition_point(|&other| other <= moment);
        let mut first = Deadline::NEVER;
        while index > 0 {
            first = first.min(self.tree[index]);
            index -= index & index.wrapping_neg();
        }
        first
    }
}
