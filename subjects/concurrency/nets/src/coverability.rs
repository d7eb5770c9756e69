//! The coverability graph of Karp and Miller (1969), for unbounded nets.
//!
//! When a marking covers one of its ancestors, the places that grew get ω: arbitrarily many tokens. Equal
//! markings are merged, and no other marking is pruned. The graph decides bounds, dead transitions and
//! conditions that ask for at least some tokens. It decides neither reachability nor liveness.
use crate::{Analysis, Bound, Condition, End, GoesOn, Net, Reachability, markings::Markings};

const OMEGA: u64 = u64::MAX;

/// Adds the graph's verdicts to the analysis. If the caller stops the work, the part that was built still
/// shows what is coverable.
pub(crate) fn decide(
    net: &Net,
    conditions: &[Condition],
    analysis: &mut Analysis,
    should_continue: GoesOn<'_>,
) {
    let effects: Vec<_> = net.transitions.iter().map(|transition| transition.effect()).collect();
    // With 64 bits for a place, a marking is its own packed form.
    let mut markings = Markings::new(net.places.len(), 64);
    let mut max = net.initial_marking();
    markings.insert(&max);
    let mut parents = vec![None];
    let mut unexplored = vec![0];
    let mut has_fired = vec![false; net.transitions.len()];
    let mut is_covered = vec![false; conditions.len()];

    let mut must_stop = |markings: &Markings| {
        let all = markings.len();
        !should_continue(all, markings.bytes() + 24 * all) || all >= Markings::MAX
    };
    'graph: while let Some(current) = unexplored.pop() {
        if must_stop(&markings) {
            analysis.end = End::Stopped;
            break;
        }

        let marking = markings.get(current).to_vec();
        max.iter_mut().zip(&marking).for_each(|(max, tokens)| *max = (*max).max(*tokens));
        is_covered.iter_mut().zip(conditions).for_each(|(is, condition)| *is |= condition.holds(&marking));

        for t in (0..effects.len()).filter(|t| net.transitions[*t].is_enabled(&marking)) {
            has_fired[t] = true;
            let mut next = marking.clone();
            for &(place, change) in effects[t].iter().filter(|(place, _)| marking[*place] != OMEGA) {
                next[place] = next[place].wrapping_add_signed(change);
            }
            for ancestor in std::iter::successors(Some(current), |at| parents[*at]) {
                accelerate(&mut next, markings.get(ancestor));
            }
            if markings.insert(&next).1 {
                unexplored.push(parents.len());
                parents.push(Some(current));
                if must_stop(&markings) {
                    analysis.end = End::Stopped;
                    break 'graph;
                }
            }
        }
    }

    let is_whole = analysis.end == End::Covered;
    for (bound, max) in analysis.bounds.iter_mut().zip(max) {
        match max {
            OMEGA => *bound = Bound::Unbounded,
            max if is_whole => *bound = Bound::Exactly(max),
            _ => {}
        }
    }

    let unfired: Vec<_> = (0..effects.len()).filter(|t| !has_fired[*t]).collect();
    if is_whole || unfired.is_empty() {
        analysis.dead_transitions = Some(unfired);
    }

    for ((answer, condition), is_covered) in analysis.conditions.iter_mut().zip(conditions).zip(is_covered) {
        if *answer == Reachability::Unknown && condition.is_upward_closed() && (is_covered || is_whole) {
            *answer = if is_covered { Reachability::Reachable(None) } else { Reachability::Unreachable };
        }
    }

    // A marking of the graph stands for markings that agree with it on the places without ω. If those places
    // alone always enable a transition, no such marking is a deadlock.
    let is_never_stuck = |number: usize| {
        let min: Vec<_> = markings.get(number).iter().map(|it| if *it == OMEGA { 0 } else { *it }).collect();
        net.transitions.iter().any(|transition| transition.is_enabled(&min))
    };
    if is_whole && analysis.deadlock == Reachability::Unknown && (0..parents.len()).all(is_never_stuck) {
        analysis.deadlock = Reachability::Unreachable;
    }
}

fn accelerate(marking: &mut [u64], ancestor: &[u64]) {
    if marking.iter().zip(ancestor).all(|(later, earlier)| later >= earlier) {
        for (later, earlier) in marking.iter_mut().zip(ancestor) {
            if *later > *earlier {
                *later = OMEGA;
            }
        }
    }
}
