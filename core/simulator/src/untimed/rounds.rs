//! A pass of the shrinker that removes a call together with the messages that replicate it.
//!
//! A log goes to a follower entry by entry, in rounds of a message and its reply. A burst is two or more
//! consecutive rounds of the same message kinds between the same two ends. A call can only be removed
//! together with one round of every burst that carried its entry.
//!
//! ```text
//! before:  call x, call y    n1 – n2: Append, Reply, Append, Reply    n1 – n3: Append, Reply, Append, Reply
//! after:   call y            n1 – n2: Append, Reply                   n1 – n3: Append, Reply
//! ```
use std::collections::BTreeMap;

use super::Address;
use synod_protocol_harness::removal::Trial;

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
    // The final iteration, at `list.len()`, has no call, and removes only rounds.
    while at <= list.len() && !trial.is_budget_spent() {
        let call = list.get(at).copied();
        if call.is_some_and(|call| !matches!(role_of(call), ActionRole::Call)) {
            at += 1;
            continue;
        }

        let rounds = first_round_of_each_burst(&list, role_of, call);
        let mut shorter_run = None;
        for chosen in burst_subsets(rounds.len()) {
            // There may be a million choices, so check the shrinking limit here too.
            if shorter_run.is_some() || trial.is_budget_spent() {
                break;
            }
            let mut removed: Vec<u32> =
                chosen.into_iter().flat_map(|burst| rounds[burst]).chain(call).collect();
            removed.sort_unstable();
            let is_kept = |index: &u32| removed.binary_search(index).is_err();
            let candidate: Vec<u32> = list.iter().copied().filter(is_kept).collect();
            // If the run still fails, the trial returns the actions that it executed.
            shorter_run = trial.fails(&candidate);
        }

        match shorter_run {
            Some(executed) => list = executed,
            None => at += 1,
        }
    }
    list
}

/// Returns one round of each burst, as the indices of its two deliveries, in ascending order. That is the
/// burst's first round after `call`, or its very first if `call` is `None`.
fn first_round_of_each_burst<'a>(
    list: &[u32],
    role_of: &dyn Fn(u32) -> ActionRole<'a>,
    call: Option<u32>,
) -> Vec<[u32; 2]> {
    // Group the deliveries by their two ends, regardless of direction.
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
        // A burst has at least four deliveries. The two at `at` are the pattern that its rounds must repeat.
        while at + 3 < deliveries.len() {
            let (_, request) = deliveries[at];
            let (_, reply) = deliveries[at + 1];
            let mut burst = Vec::new();
            let (rounds, _) = deliveries[at..].as_chunks();
            for &[(first_index, first), (second_index, second)] in rounds {
                if !is_same(first, request) || !is_same(second, reply) {
                    break;
                }
                burst.push([first_index, second_index]);
            }
            // Two messages in one direction are no round, and a single round is no burst.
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

/// Returns the subsets of bursts to try, because it is unknown which of them carried the entry: all
/// contiguous ranges, longest first, and then those that leave out one burst.
fn burst_subsets(bursts: usize) -> impl Iterator<Item = Vec<usize>> {
    let contiguous = (1..=bursts)
        .rev()
        .flat_map(move |count| (0..=bursts - count).map(move |from| (from..from + count).collect()));
    let all_but_one = (1..bursts.saturating_sub(1))
        .map(move |spared| (0..bursts).filter(|burst| *burst != spared).collect());
    contiguous.chain(all_but_one)
}

#[cfg(test)]
mod tests {
    use synod_protocol::{NodeId, Place};

    use super::*;
    use synod_protocol_harness::removal::{remove_chunks, remove_pairs};

    #[test]
    fn contiguous_subsets_come_first_and_longest_first() {
        let all: Vec<_> = burst_subsets(3).collect();
        assert_eq!(all[..3], [vec![0, 1, 2], vec![0, 1], vec![1, 2]]);
        assert_eq!(all[3..], [vec![0], vec![1], vec![2], vec![0, 2]]);
        assert_eq!(burst_subsets(0).count(), 0);
    }

    /// Each of four calls has a round n1 – n2, and later a round n2 – n3. The run fails only while it has as
    /// many deliveries of each kind as calls, so the passes that remove chunks or pairs cannot shorten it.
    #[test]
    fn a_call_is_removed_with_its_rounds() {
        let address = |from, to, kind| Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), kind);
        let [append_to_n2, reply_of_n2] = [address(1, 2, "Append"), address(2, 1, "Reply")];
        let [append_to_n3, reply_of_n3] = [address(2, 3, "Append"), address(3, 2, "Reply")];

        // 0 to 11: call, there, back, four times over; 12 to 19: there and back.
        let role_of = |index: u32| match (index, index % 3, index % 2) {
            (..12, 0, _) => ActionRole::Call,
            (..12, 1, _) => ActionRole::Delivery(&append_to_n2),
            (..12, _, _) => ActionRole::Delivery(&reply_of_n2),
            (_, _, 0) => ActionRole::Delivery(&append_to_n3),
            _ => ActionRole::Delivery(&reply_of_n3),
        };

        let mut trial = |list: &[u32]| {
            let count = |is: &dyn Fn(u32) -> bool| list.iter().filter(|index| is(**index)).count();
            let calls = count(&|index| index < 12 && index % 3 == 0);
            let deliveries = [
                count(&|index| index < 12 && index % 3 == 1),
                count(&|index| index < 12 && index % 3 == 2),
                count(&|index| index >= 12 && index % 2 == 0),
                count(&|index| index >= 12 && index % 2 == 1),
            ];
            (calls > 0 && deliveries == [calls; 4]).then(|| list.to_vec())
        };

        let all: Vec<u32> = (0..20).collect();
        assert_eq!(remove_pairs(remove_chunks(all.clone(), &mut trial), &mut trial).len(), 20);
        assert_eq!(remove_rounds(all, &role_of, &mut trial).len(), 5);
    }

    /// 200 bursts between 400 nodes have 20,000 contiguous subsets.
    #[test]
    fn no_choice_is_made_after_the_budget_is_spent() {
        let address = |from, to| Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), "Append");
        let addresses: Vec<Address> = (1..=200)
            .flat_map(|pair| [address(2 * pair - 1, 2 * pair), address(2 * pair, 2 * pair - 1)])
            .collect();
        // Two rounds make a burst.
        let role_of = |index: u32| ActionRole::Delivery(&addresses[(index / 4 * 2 + index % 2) as usize]);
        let mut trial = FiftyTries(0);
        assert_eq!(remove_rounds((0..800).collect(), &role_of, &mut trial).len(), 800);
        assert_eq!(trial.0, 50);
    }

    /// Counts the tries, of which none fails.
    struct FiftyTries(usize);

    impl Trial for FiftyTries {
        fn fails(&mut self, _: &[u32]) -> Option<Vec<u32>> {
            self.0 += 1;
            None
        }

        fn is_budget_spent(&self) -> bool {
            self.0 >= 50
        }
    }
}
