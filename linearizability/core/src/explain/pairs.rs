//! Pairs of operations that undo each other: an `add` and a `remove` of one element, or an `acquire` and a
//! `release` by one owner.
//!
//! If both succeeded and no other answered operation overlaps them or lies between them, then a linearization
//! has only unanswered operations between the two. The state is the same before the first and after the
//! second, so a linearization remains valid without the pair and the operations between them.
use crate::{
    function::Function::{Acquire, Add, Release, Remove},
    history::{Answer, Packed},
};

/// Finds such pairs among the operations on one lock or one element, which are given in call order.
///
/// The last two changes are never in a pair. An earlier change could stand in for them, but the reader wants
/// to see the one that was lost.
pub(super) fn undoing<'a>(kept: impl Iterator<Item = (u32, &'a Packed)>) -> Vec<Vec<u32>> {
    let answered = kept.filter(|(_, operation)| !operation.is_open()).collect::<Vec<_>>();
    let last_but_one =
        (0..answered.len()).rev().filter(|&index| !answered[index].1.class.only_reads()).nth(1).unwrap_or(0);

    let mut pairs = Vec::new();
    let mut index = 0;
    let mut last_return = None;
    while let Some(&[(first, one), (second, other)]) = answered[..last_but_one].get(index..index + 2) {
        let end = one.returned.max(other.returned);
        let is_alone =
            last_return < Some(one.call) && answered.get(index + 2).is_none_or(|(_, next)| end < next.call);
        if is_alone && undoes(one, other) {
            pairs.push(vec![first, second]);
            index += 2;
            last_return = Some(end);
        } else {
            index += 1;
            last_return = last_return.max(Some(one.returned));
        }
    }
    pairs
}

fn undoes(one: &Packed, other: &Packed) -> bool {
    let one = one.class;
    let other = other.class;
    let are_opposites = matches!(
        (one.function, other.function),
        (Add, Remove) | (Remove, Add) | (Acquire, Release) | (Release, Acquire)
    );
    let both_succeeded = [one.answer, other.answer] == [Answer::Bool(true); 2];
    are_opposites && both_succeeded && one.arguments[0] == other.arguments[0]
}
