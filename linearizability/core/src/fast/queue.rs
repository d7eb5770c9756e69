//! Checks a queue without duplicate values for bad patterns (Henzinger, Sezgin & Vafeiadis 2013; Bouajjani,
//! Emmi, Enea & Hamza 2015).
//!
//! Apart from values that come from nowhere, come out twice, or come out before they went in, there are two
//! ways to be wrong. *Order*: x went in before y, and y came out before x. *Empty*: a dequeue found nothing
//! although at each moment of it some value was certainly inside.
//!
//! A *gap* is a moment at which the queue can be empty, paired with the dequeue that found it so.
use super::{
    Operations, Shortcut,
    lifetimes::{Lifetime, Lifetimes, NEVER, refuted},
    unanswered::{self, Deadline, earliest_since},
};
use crate::function::Function;

pub(super) fn try_decide(operations: Operations<'_>) -> Shortcut {
    match Lifetimes::new(operations, Function::Enq, Function::Deq) {
        Ok(lifetimes) => unanswered::try_decide(lifetimes, deadlines, check_lifetimes),
        Err(finding) => finding,
    }
}

/// Returns the deadline of each value: it must be out before any value that certainly went in later.
fn deadlines(lifetimes: &[Lifetime]) -> Vec<Deadline> {
    // For each call of a put, in ascending order: the earliest deadline set by the values that were put from
    // then on.
    let later = earliest_since(
        lifetimes.iter().map(|lifetime| (lifetime.put_call, Deadline::before(lifetime))).collect(),
    );
    let after = |lifetime: &Lifetime| {
        let first_later = later.partition_point(|&(call, _)| call <= lifetime.put_return);
        let (_, deadline) = later[first_later.min(lifetimes.len())];
        deadline
    };
    lifetimes.iter().map(after).collect()
}

fn check_lifetimes(lifetimes: &Lifetimes) -> Shortcut {
    if let Some(core) = out_of_order(&lifetimes.values) {
        return refuted(core);
    }
    let gaps = match lifetimes.empty_moments() {
        Ok(moments) => moments,
        Err(core) => return refuted(core),
    };
    // A history without a bad pattern has an order. If this code still fails to build one, the general search
    // decides.
    in_parts(lifetimes.values.clone(), gaps).map_or(Shortcut::DoesNotApply, Shortcut::Order)
}

/// Returns an order in which the queue is empty at every gap: values that can be dequeued by then come before
/// the gap, and the others after it.
fn in_parts(mut lifetimes: Vec<Lifetime>, mut gaps: Vec<(u64, u32)>) -> Option<Vec<u32>> {
    gaps.sort_unstable();
    lifetimes.sort_unstable_by_key(|lifetime| (lifetime.take_call, lifetime.put));
    let mut order = Vec::with_capacity(2 * lifetimes.len() + gaps.len());
    let mut rest = &lifetimes[..];
    for (gap, take) in gaps {
        let (before, behind) = rest.split_at(rest.partition_point(|lifetime| lifetime.take_call <= gap));
        append_part(before, &mut order)?;
        order.push(take);
        rest = behind;
    }
    append_part(rest, &mut order)?;
    Some(order)
}

fn append_part(lifetimes: &[Lifetime], order: &mut Vec<u32>) -> Option<()> {
    if !lifetimes.is_empty() {
        merge(&in_queue_order(lifetimes)?, order)?;
    }
    Some(())
}

/// Returns two values of which one certainly went in first, and the other came out first.
fn out_of_order(lifetimes: &[Lifetime]) -> Option<Vec<u32>> {
    let mut by_return = lifetimes.iter().collect::<Vec<_>>();
    by_return.sort_unstable_by_key(|lifetime| lifetime.put_return);
    let mut by_call = lifetimes.iter().collect::<Vec<_>>();
    by_call.sort_unstable_by_key(|lifetime| lifetime.put_call);

    let mut earlier = by_return.into_iter().peekable();
    let mut latest: Option<&Lifetime> = None;
    for lifetime in by_call {
        while let Some(before) = earlier.next_if(|before| before.put_return < lifetime.put_call) {
            if latest.is_none_or(|latest| latest.take_call < before.take_call) {
                latest = Some(before);
            }
        }
        if let Some(before) = latest.filter(|before| lifetime.take_return < before.take_call) {
            return Some(before.operations().chain(lifetime.operations()).collect());
        }
    }
    None
}

/// Returns the values in an order in which they can have gone in and come out.
///
/// A value may be next when no other one that is left went in, or came out, entirely before it.
fn in_queue_order(lifetimes: &[Lifetime]) -> Option<Vec<Lifetime>> {
    let mut puts = Front::new(lifetimes, |lifetime| (lifetime.put_call, lifetime.put_return));
    let mut takes = Front::new(lifetimes, |lifetime| (lifetime.take_call, lifetime.take_return));
    // Counts the fronts that have reached each value. A value is ready once both have.
    let mut reached = vec![0_u8; lifetimes.len()];
    let mut is_done = vec![false; lifetimes.len()];
    let mut ready = Vec::new();
    let mut order = Vec::with_capacity(lifetimes.len());

    while order.len() < lifetimes.len() {
        for front in [&mut puts, &mut takes] {
            front.advance(&is_done, |number| {
                reached[number] += 1;
                if reached[number] == 2 {
                    ready.push(number);
                }
            });
        }
        let next = ready.pop()?;
        is_done[next] = true;
        order.push(lifetimes[next]);
    }
    Some(order)
}

/// Tracks which of the remaining intervals may be next: those that begin no later than the earliest end among
/// them.
struct Front {
    by_call: std::vec::IntoIter<(u64, usize)>,
    by_return: Vec<(u64, usize)>,
    first: usize,
}

impl Front {
    fn new(lifetimes: &[Lifetime], interval: impl Fn(&Lifetime) -> (u64, u64)) -> Self {
        let mut by_call = lifetimes.iter().map(|lifetime| interval(lifetime).0).zip(0..).collect::<Vec<_>>();
        let mut by_return =
            lifetimes.iter().map(|lifetime| interval(lifetime).1).zip(0..).collect::<Vec<_>>();
        by_call.sort_unstable();
        by_return.sort_unstable();
        Front { by_call: by_call.into_iter(), by_return, first: 0 }
    }

    fn advance(&mut self, is_done: &[bool], mut reach: impl FnMut(usize)) {
        while self.by_return.get(self.first).is_some_and(|&(_, number)| is_done[number]) {
            self.first += 1;
        }
        let end = self.by_return.get(self.first).map_or(NEVER, |&(end, _)| end);
        while let Some(&(call, number)) = self.by_call.as_slice().first()
            && call <= end
        {
            self.by_call.next();
            reach(number);
        }
    }
}

/// Appends the puts and takes of these values, which are in queue order. Each value comes out as early as it
/// can, and goes in as late as it can. Returns `None` if some operation cannot take effect by its return.
fn merge(lifetimes: &[Lifetime], order: &mut Vec<u32>) -> Option<()> {
    // All operations, sorted by return. The put of value `i` is encoded as `2 * i`, and its take as
    // `2 * i + 1`.
    let takes = (0..).zip(lifetimes).filter(|(_, lifetime)| lifetime.take.is_some());
    let puts =
        (0..).zip(lifetimes).map(|(index, lifetime): (usize, &Lifetime)| (lifetime.put_return, 2 * index));
    let mut returns =
        puts.chain(takes.map(|(index, lifetime)| (lifetime.take_return, 2 * index + 1))).collect::<Vec<_>>();
    returns.sort_unstable();

    let mut put = 0;
    let mut taken = 0;
    for (deadline, operation) in returns {
        let is_done = |put: usize, taken: usize| {
            if operation % 2 == 0 { operation / 2 < put } else { operation / 2 < taken }
        };
        while !is_done(put, taken) {
            if taken < put && lifetimes[taken].take_call <= deadline {
                order.push(lifetimes[taken].take?);
                taken += 1;
            } else {
                let next = lifetimes.get(put).filter(|lifetime| lifetime.put_call <= deadline)?;
                order.push(next.put);
                put += 1;
            }
        }
    }
    Some(())
}
