//! Delta debugging (Zeller & Hildebrandt 2002): the passes with which a shrinker removes actions from a
//! failing run.
//!
//! Each pass takes the indices of a run's actions, and returns a subset with which the run still fails.

/// Replays a subset of a failing run's actions, which is given by their indices.
pub trait Trial {
    /// Runs these actions. If the run fails, returns those that were executed, so that skipped ones are
    /// removed too.
    fn fails(&mut self, list: &[u32]) -> Option<Vec<u32>>;

    /// Returns whether shrinking has reached its limit, after which no list is tried.
    fn is_budget_spent(&self) -> bool {
        false
    }
}

impl<F: FnMut(&[u32]) -> Option<Vec<u32>>> Trial for F {
    fn fails(&mut self, list: &[u32]) -> Option<Vec<u32>> {
        self(list)
    }
}

/// Returns the shortest suffix of the list that fails by itself, among those of 16, 32, 64, … actions. Trying
/// them all costs as much as two whole runs, and often removes a long healthy beginning.
pub fn shortest_suffix(list: Vec<u32>, trial: &mut dyn Trial) -> Vec<u32> {
    let mut length = 16;
    while length < list.len() {
        if let Some(executed) = trial.fails(&list[list.len() - length..]) {
            return executed;
        }
        length *= 2;
    }
    list
}

/// Returns the shortest prefix that fails, by bisection. This is for violations of the clients' history,
/// which a longer list cannot repair.
pub fn shortest_prefix(list: Vec<u32>, trial: &mut dyn Trial) -> Vec<u32> {
    let mut passing_length = 0;
    let mut failing_length = list.len();
    let mut best = list.clone();
    while failing_length - passing_length > 1 {
        let middle = passing_length.midpoint(failing_length);
        match trial.fails(&list[..middle]) {
            Some(executed) => (failing_length, best) = (middle, executed),
            None => passing_length = middle,
        }
    }
    best
}

/// Removes pieces, halves first, until no single action can be removed.
pub fn remove_chunks(mut list: Vec<u32>, trial: &mut dyn Trial) -> Vec<u32> {
    let mut size = (list.len() / 2).max(1);
    loop {
        let before = list.len();
        let mut at = 0;
        while at < list.len() && !trial.is_budget_spent() {
            let end = (at + size).min(list.len());
            let without = [&list[..at], &list[end..]].concat();
            match trial.fails(&without) {
                // The list still fails without the piece, and the next piece has moved to `at`.
                Some(executed) => list = executed,
                None => at = end,
            }
        }

        // Removing one action can make another removable, so the last size repeats until nothing changes.
        if size > 1 {
            size /= 2;
        } else if list.len() == before {
            return list;
        }
    }
}

/// Removes two actions at a time: a crash and its boot, say.
pub fn remove_pairs(mut list: Vec<u32>, trial: &mut dyn Trial) -> Vec<u32> {
    'again: loop {
        for first in 0..list.len() {
            if trial.is_budget_spent() {
                break;
            }
            for second in first + 1..list.len() {
                let mut without = list.clone();
                without.remove(second);
                without.remove(first);
                if let Some(executed) = trial.fails(&without) {
                    list = executed;
                    continue 'again;
                }
            }
        }
        return list;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a trial that fails if the list contains `needed` as a subsequence.
    fn fails_if_it_contains(needed: &'static [u32]) -> impl FnMut(&[u32]) -> Option<Vec<u32>> {
        move |list| {
            let mut rest = list.iter();
            needed.iter().all(|wanted| rest.any(|one| one == wanted)).then(|| list.to_vec())
        }
    }

    #[test]
    fn what_is_needed_stays_and_nothing_else() {
        let needed: &[u32] = &[3, 500, 501, 997];
        assert_eq!(remove_chunks((0..1000).collect(), &mut fails_if_it_contains(needed)), needed);
        assert_eq!(shortest_suffix((0..1000).collect(), &mut fails_if_it_contains(&[997])).len(), 16);
        assert_eq!(shortest_suffix((0..1000).collect(), &mut fails_if_it_contains(needed)).len(), 1000);
        assert_eq!(shortest_prefix((0..1000).collect(), &mut fails_if_it_contains(needed)).len(), 998);
    }

    /// Allows this many tries, and counts those that come too late.
    struct BudgetedTrial {
        budget: usize,
        tries_over_budget: usize,
    }

    impl Trial for BudgetedTrial {
        fn fails(&mut self, _: &[u32]) -> Option<Vec<u32>> {
            self.tries_over_budget += usize::from(self.is_budget_spent());
            self.budget = self.budget.saturating_sub(1);
            None
        }
        fn is_budget_spent(&self) -> bool {
            self.budget == 0
        }
    }

    #[test]
    fn nothing_is_tried_after_the_budget_is_spent() {
        for removal in [remove_chunks, remove_pairs] {
            let mut trial = BudgetedTrial { budget: 200, tries_over_budget: 0 };
            assert_eq!(removal((0..100).collect(), &mut trial).len(), 100);
            assert!(trial.tries_over_budget < 100, "{} late tries", trial.tries_over_budget);
        }
    }

    /// The trial fails only if the list has both 1 and 2 or neither, so removing one at a time makes no
    /// progress.
    #[test]
    fn actions_are_removed_in_pairs_that_cannot_be_removed_alone() {
        let mut trial = |list: &[u32]| {
            let both = list.contains(&1) == list.contains(&2);
            (both && list.contains(&5)).then(|| list.to_vec())
        };
        assert_eq!(remove_chunks(vec![1, 2, 5], &mut trial), [1, 2, 5]);
        assert_eq!(remove_pairs(vec![1, 2, 5], &mut trial), [5]);
    }
}
