//! A pass of the shrinker that removes a call together with the messages that replicate it.
//!
//! A log goes to a follower entry by entry, in rounds of a message and its reply. A burst is two or more consecutive rounds of the same
//! message kinds between the same two ends. A call can only be removed together with one round of every burst that carried its entry.
use std::collections::BTreeMap;

use super::Address;
use super::removal::Trial;

/// The role of an action in a round.
pub(super) enum ActionRole<'a> {
    Call,
    Delivery(&'a Address),
    Neither,
}

/// Removes calls with their rounds, and then rounds alone. `list` has the indices of a failing run's actions.
pub(super) fn remove_rounds<'a>(
    mut list: Vec<u32>,
    role_of: &dyn Fn(u32) -> ActionRole<'a>,
    trial: &mut dyn Trial,
) -> Vec<u32> {
    let mut at = 0;
    // The last index is behind all calls. There, rounds are removed alone.
    while at <= list.len() && !trial.is_budget_spent() {
        let call = list.get(at).copied();
        if call.is_some_and(|call| !matches!(role_of(call), ActionRole::Call)) {
            at += 1;
            continue;
        }
        let rounds = one_of_each_burst(&list, role_of, call);
        let mut fewer = None;
        for chosen in burst_subsets(rounds.len()) {
            // There may be a million choices, so check the shrinking limit here too.
            if fewer.is_some() || trial.is_budget_spent() {
                break;
            }
            let mut removed: Vec<u32> =
                chosen.into_iter().flat_map(|burst| rounds[burst]).chain(call).collect();
            removed.sort_unstable();
            let is_left = |index: &u32| removed.binary_search(index).is_err();
            let without: Vec<u32> = list.iter().copied().filter(is_left).collect();
            // If the run still fails, the trial returns the actions that it executed.
            fewer = trial.fails(&without);
        }
        match fewer {
            Some(executed) => list = executed,
            None => at += 1,
        }
    }
    list
}

/// Returns the first round of each burst that comes after the call, or the first of all. Bursts are in the order of these rounds.
fn one_of_each_burst<'a>(
    list: &[u32],
    role_of: &dyn Fn(u32) -> ActionRole<'a>,
    call: Option<u32>,
) -> Vec<[u32; 2]> {
    let mut deliveries_by_ends: BTreeMap<_, Vec<(u32, &Address)>> = BTreeMap::new();
    for &index in list {
        if let ActionRole::Delivery(address) = role_of(index) {
            let ends = (address.from.min(address.to), address.from.max(address.to));
            deliveries_by_ends.entry(ends).or_default().push((index, address));
        }
    }
    let is_same = |one: &Address, other: &Address| one.from == other.from && one.kind == other.kind;
    let mut found = Vec::new();
    for deliveries in deliveries_by_ends.values() {
        let mut at = 0;
        while at + 3 < deliveries.len() {
            let request = deliveries[at].1;
            let reply = deliveries[at + 1].1;
            let burst: Vec<[u32; 2]> = deliveries[at..]
                .chunks_exact(2)
                .take_while(|round| is_same(round[0].1, request) && is_same(round[1].1, reply))
                .map(|round| [round[0].0, round[1].0])
                .collect();
            if request.from == reply.from || burst.len() < 2 {
                at += 1;
                continue;
            }
            at += 2 * burst.len();
            found.extend(burst.into_iter().find(|round| call.is_none_or(|call| round[0] > call)));
        }
    }
    found.sort_unstable();
    found
}

/// Returns the sets of bursts of which a round is removed: neighbours, longest first, and then all but one.
fn burst_subsets(bursts: usize) -> impl Iterator<Item = Vec<usize>> {
    let neighbours = (1..=bursts)
        .rev()
        .flat_map(move |count| (0..=bursts - count).map(move |from| (from..from + count).collect()));
    let all_but_one = (1..bursts.saturating_sub(1))
        .map(move |spared| (0..bursts).filter(|burst| *burst != spared).collect());
    neighbours.chain(all_but_one)
}

#[cfg(test)]
mod tests {
    use synod_protocol::{NodeId, Place};

    use super::super::removal::tests::BudgetedTrial;
    use super::super::removal::{remove_chunks, remove_pairs};
    use super::*;

    #[test]
    fn neighbours_come_first_and_the_most_of_them() {
        let all: Vec<_> = burst_subsets(3).collect();
        assert_eq!(all[..3], [vec![0, 1, 2], vec![0, 1], vec![1, 2]]);
        assert_eq!(all[3..], [vec![0], vec![1], vec![2], vec![0, 2]]);
        assert_eq!(burst_subsets(0).count(), 0);
    }

    /// Four calls, each with a round n1 – n2; later each has a round n2 – n3: as many of each as of the others.
    #[test]
    fn a_call_is_removed_with_its_rounds() {
        let lane = |from, to, kind| Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), kind);
        let [a, b] = [lane(1, 2, "Append"), lane(2, 1, "Reply")];
        let [c, d] = [lane(2, 3, "Append"), lane(3, 2, "Reply")];
        // 0 to 11: call, there, back, four times over; 12 to 19: there and back.
        let role_of = |index: u32| match (index, index % 3, index % 2) {
            (..12, 0, _) => ActionRole::Call,
            (..12, 1, _) => ActionRole::Delivery(&a),
            (..12, _, _) => ActionRole::Delivery(&b),
            (_, _, 0) => ActionRole::Delivery(&c),
            _ => ActionRole::Delivery(&d),
        };
        let mut trial = |list: &[u32]| {
            let count = |is: &dyn Fn(u32) -> bool| list.iter().filter(|index| is(**index)).count();
            let calls = count(&|index| index < 12 && index % 3 == 0);
            let as_many = [
                count(&|index| index < 12 && index % 3 == 1),
                count(&|index| index < 12 && index % 3 == 2),
                count(&|index| index >= 12 && index % 2 == 0),
                count(&|index| index >= 12 && index % 2 == 1),
            ];
            (calls > 0 && as_many == [calls; 4]).then(|| list.to_vec())
        };
        let all: Vec<u32> = (0..20).collect();
        assert_eq!(remove_pairs(remove_chunks(all.clone(), &mut trial), &mut trial).len(), 20);
        assert_eq!(remove_rounds(all, &role_of, &mut trial).len(), 5);
    }

    /// 200 bursts between 400 nodes have 20,000 choices of neighbours.
    #[test]
    fn no_choice_is_made_after_the_budget_is_spent() {
        let lane = |from, to| Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), "Append");
        let lanes: Vec<Address> =
            (1..=200).flat_map(|pair| [lane(2 * pair - 1, 2 * pair), lane(2 * pair, 2 * pair - 1)]).collect();
        // Two rounds make a burst.
        let role_of = |index: u32| ActionRole::Delivery(&lanes[(index / 4 * 2 + index % 2) as usize]);
        let mut trial = BudgetedTrial { budget: 50, tries_over_budget: 0 };
        assert_eq!(remove_rounds((0..800).collect(), &role_of, &mut trial).len(), 800);
        assert_eq!((trial.budget, trial.tries_over_budget), (0, 0));
    }
}
