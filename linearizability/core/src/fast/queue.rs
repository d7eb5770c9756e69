//! Checks a queue without duplicate values for bad patterns (Henzinger, Sezgin & Vafeiadis 2013; Bouajjani, Emmi, Enea & Hamza 2015).
//!
//! Apart from values that come from nowhere, come out twice, or come out before they went in, there are two
//! ways to be wrong. *Order*: x went in before y, and y came out before x. *Empty*: a dequeue found nothing
//! although at each moment of it some value was certainly inside.
use super::{
    Operations, Shortcut,
    lives::{Life, Lives, NEVER, refuted},
    unanswered::{self, Deadline, earliest_since},
};
use crate::function::Function;

pub(super) fn judge(operations: Operations<'_>) -> Shortcut {
    match Lives::new(operations, Function::Enq, Function::Deq) {
        Ok(incarnations) => unanswered::judge(incarnations, deadlines, judge_lives),
        Err(finding) => finding,
    }
}

/// Returns the deadline of each value: it must be out before any value that certainly went in later.
fn deadlines(incarnations: &[Life]) -> Vec<Deadline> {
    let later = earliest_since(
        incarnations
            .iter()
            .map(|incarnation| (incarnation.put_call, Deadline::before(incarnation)))
            .collect(),
    );
    let after = |incarnation: &Life| {
        later[later.partition_point(|&(call, _)| call <= incarnation.put_return).min(incarnations.len())].1
    };
    incarnations.iter().map(after).collect()
}

fn judge_lives(incarnations: &Lives) -> Shortcut {
    if let Some(core) = out_of_order(&incarnations.lives) {
        return refuted(core);
    }
    let gaps = match incarnations.empty_moments() {
        Ok(moments) => moments,
        Err(core) => return refuted(core),
    };
    // In theory, there is an order now. Should this code find none all the same, the search decides.
    in_parts(incarnations.lives.clone(), gaps).map_or(Shortcut::DoesNotApply, Shortcut::Order)
}

/// Returns an order in which the queue is empty at every gap: values that can be dequeued by then come before the gap, and the others after
/// it.
fn in_parts(mut incarnations: Vec<Life>, mut gaps: Vec<(u64, u32)>) -> Option<Vec<u32>> {
    gaps.sort_unstable();
    incarnations.sort_unstable_by_key(|incarnation| (incarnation.take_call, incarnation.put));
    let mut order = Vec::with_capacity(2 * incarnations.len() + gaps.len());
    let mut rest = &incarnations[..];
    for (gap, take) in gaps {
        let (before, behind) =
            rest.split_at(rest.partition_point(|incarnation| incarnation.take_call <= gap));
        append_part(before, &mut order)?;
        order.push(take);
        rest = behind;
    }
    append_part(rest, &mut order)?;
    Some(order)
}

fn append_part(incarnations: &[Life], order: &mut Vec<u32>) -> Option<()> {
    if !incarnations.is_empty() {
        merge(&in_queue_order(incarnations)?, order)?;
    }
    Some(())
}

/// Returns two values of which one certainly went in first, and the other came out first.
fn out_of_order(incarnations: &[Life]) -> Option<Vec<u32>> {
    let mut by_return = incarnations.iter().collect::<Vec<_>>();
    by_return.sort_unstable_by_key(|incarnation| incarnation.put_return);
    let mut by_call = incarnations.iter().collect::<Vec<_>>();
    by_call.sort_unstable_by_key(|incarnation| incarnation.put_call);
    let mut earlier = by_return.into_iter().peekable();
    let mut latest: Option<&Life> = None;
    for incarnation in by_call {
        while let Some(before) = earlier.next_if(|before| before.put_return < incarnation.put_call) {
            if latest.is_none_or(|latest| latest.take_call < before.take_call) {
                latest = Some(before);
            }
        }
        if let Some(before) = latest.filter(|before| incarnation.take_return < before.take_call) {
            return Some(before.operations().chain(incarnation.operations()).collect());
        }
    }
    None
}

/// Returns the values in an order in which they can have gone in and come out.
///
/// A value may be next when no other one that is left went in, or came out, entirely before it.
fn in_queue_order(incarnations: &[Life]) -> Option<Vec<Life>> {
    let mut puts = Front::new(incarnations, |incarnation| (incarnation.put_call, incarnation.put_return));
    let mut takes = Front::new(incarnations, |incarnation| (incarnation.take_call, incarnation.take_return));
    let mut reached = vec![0_u8; incarnations.len()];
    let mut is_done = vec![false; incarnations.len()];
    let mut ready = Vec::new();
    let mut order = Vec::with_capacity(incarnations.len());
    while order.len() < incarnations.len() {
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
        order.push(incarnations[next]);
    }
    Some(order)
}

/// The intervals that begin before the first end of those that are left.
struct Front {
    by_call: std::vec::IntoIter<(u64, usize)>,
    by_return: Vec<(u64, usize)>,
    first: usize,
}

impl Front {
    fn new(incarnations: &[Life], interval: impl Fn(&Life) -> (u64, u64)) -> Self {
        let mut by_call =
            incarnations.iter().map(|incarnation| interval(incarnation).0).zip(0..).collect::<Vec<_>>();
        let mut by_return =
            incarnations.iter().map(|incarnation| interval(incarnation).1).zip(0..).collect::<Vec<_>>();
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

/// Adds all operations on these values: they come out as soon as they can, and go in as late as they must.
fn merge(incarnations: &[Life], order: &mut Vec<u32>) -> Option<()> {
    // By their returns, the operations that are not in the order yet; a put as `2 i`, a take as `2 i + 1`.
    let takes = (0..).zip(incarnations).filter(|(_, incarnation)| incarnation.take.is_some());
    let puts = (0..)
        .zip(incarnations)
        .map(|(place, incarnation): (usize, &Life)| (incarnation.put_return, 2 * place));
    let mut returns = puts
        .chain(takes.map(|(place, incarnation)| (incarnation.take_return, 2 * place + 1)))
        .collect::<Vec<_>>();
    returns.sort_unstable();
    let mut put = 0;
    let mut taken = 0;
    for (deadline, operation) in returns {
        let is_done = |put: usize, taken: usize| {
            if operation % 2 == 0 { operation / 2 < put } else { operation / 2 < taken }
        };
        while !is_done(put, taken) {
            if taken < put && incarnations[taken].take_call <= deadline {
                order.push(incarnations[taken].take?);
                taken += 1;
            } else {
                let next = incarnations.get(put).filter(|incarnation| incarnation.put_call <= deadline)?;
                order.push(next.put);
                put += 1;
            }
        }
    }
    Some(())
}
