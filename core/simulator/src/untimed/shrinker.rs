//! Runs the trials with which a failing list of actions (deliveries, timers, crashes, calls) is shrunk.
//!
//! Each pass of the shrinker proposes candidate lists. `Shrinker` replays one in a fresh cluster of `nodes`
//! nodes, and keeps it if it still ends in the same violation. A replay skips actions that are no longer
//! possible.
use std::collections::BTreeSet;
use std::mem::discriminant;

use synod_protocol::Violation;

use super::Action;
use super::interning::InternedAction;
use super::runner::{Run, Runner};
use crate::shrinking::{Progress, report_progress};
use synod_protocol_harness::removal;

pub(super) struct Shrinker<'a> {
    /// Replays a list, and checks the invariants.
    pub(super) runner: &'a dyn Runner,
    /// The violation that a list must end in.
    target_failure: Violation,
    /// Whether the violation shows only in the final checks, such as that of the clients' history. Each trial
    /// then makes them.
    needs_final_checks: bool,
    /// The limit on the actions that all trials execute.
    budget: u64,
    /// The length of the last list that failed.
    length: Option<usize>,
    /// The number of trials so far.
    pub(super) tries: u64,
    /// The number of actions that all trials have executed so far.
    pub(super) carried_out: u64,
}

/// A list that ended in the target violation.
pub(super) struct Failed {
    /// The indices of the actions that were executed before the violation.
    pub(super) executed: Vec<u32>,
    pub(super) failure: Violation,
}

impl<'a> Shrinker<'a> {
    pub(super) fn new(runner: &'a dyn Runner, target_failure: Violation, budget: u64) -> Self {
        Shrinker {
            runner,
            target_failure,
            needs_final_checks: false,
            budget,
            length: None,
            tries: 0,
            carried_out: 0,
        }
    }

    pub(super) fn is_budget_spent(&self) -> bool {
        self.carried_out >= self.budget
    }

    /// Replays the original list, and returns the actions that were executed, or `None` if it does not fail.
    /// The final checks are turned on only if the violation does not show without them.
    pub(super) fn reproduce(
        &mut self,
        nodes: u32,
        actions: &[InternedAction],
    ) -> Option<Vec<InternedAction>> {
        let executed = match self.run(nodes, actions) {
            Some(failed) => failed.executed,
            None => {
                self.needs_final_checks = true;
                self.run(nodes, actions)?.executed
            }
        };
        Some(actions_at(actions, &executed))
    }

    /// Makes the final run, even if the budget is spent.
    pub(super) fn final_failure(&mut self, nodes: u32, actions: &[InternedAction]) -> Option<Violation> {
        self.budget = u64::MAX;
        self.run(nodes, actions).map(|failed| failed.failure)
    }

    /// Replays `candidate`, and returns whether it still fails. If so, its executed actions replace `list`.
    pub(super) fn keep_if_failing(
        &mut self,
        nodes: u32,
        list: &mut Vec<InternedAction>,
        candidate: Vec<InternedAction>,
    ) -> bool {
        let Some(Failed { executed, .. }) = self.run(nodes, &candidate) else { return false };
        *list = actions_at(&candidate, &executed);
        true
    }

    /// Works like `keep_if_failing`, but rejects a candidate with a skipped action, because that would shift
    /// the indices of the later ones.
    pub(super) fn keep_if_failing_unskipped(
        &mut self,
        nodes: u32,
        list: &mut Vec<InternedAction>,
        candidate: Vec<InternedAction>,
    ) -> bool {
        let fails =
            self.run(nodes, &candidate).is_some_and(|failed| failed.executed.len() == candidate.len());
        if fails {
            *list = candidate;
        }
        fails
    }

    fn run(&mut self, nodes: u32, actions: &[InternedAction]) -> Option<Failed> {
        self.run_subset(nodes, actions, &mut (0..actions.len() as u32))
    }

    fn run_subset(
        &mut self,
        nodes: u32,
        actions: &[InternedAction],
        indices: &mut dyn Iterator<Item = u32>,
    ) -> Option<Failed> {
        if self.is_budget_spent() {
            return None;
        }

        self.tries += 1;
        let Run { executed, failure } = self.runner.run(nodes, actions, indices, self.needs_final_checks);
        self.carried_out += executed.len() as u64;
        let failure = failure.filter(|failure| failure.is_same(&self.target_failure));
        if failure.is_some() {
            self.length = Some(executed.len());
        }

        // The caller's progress monitor may stop the search.
        if self.length.is_some_and(|length| !report_progress(Progress { tries: self.tries, length })) {
            self.budget = 0;
        }
        Some(Failed { executed, failure: failure? })
    }

    /// Removes actions by an algorithm that works on lists of indices.
    pub(super) fn shorten(
        &mut self,
        nodes: u32,
        actions: &mut Vec<InternedAction>,
        algorithm: &dyn Fn(Vec<u32>, &mut Trial<'_, '_>) -> Vec<u32>,
    ) {
        let all = (0..actions.len() as u32).collect();
        let kept = algorithm(all, &mut Trial { shrinker: self, nodes, actions });
        *actions = actions_at(actions, &kept);
    }

    /// Tries to remove whole groups of actions at once: those of several clients, of one node, of one timer,
    /// and of one kind.
    pub(super) fn remove_groups(&mut self, nodes: u32, actions: &mut Vec<InternedAction>) {
        let clients: BTreeSet<_> = actions.iter().filter_map(Action::client).collect();
        // There are too many clients to try one by one. Delta debugging removes the rest.
        for count in [clients.len(), clients.len() / 2, clients.len() / 4] {
            let removed: BTreeSet<_> = clients.iter().copied().take(count.max(1)).collect();
            self.remove_all(nodes, actions, &|action| {
                action.client().is_some_and(|client| removed.contains(&client))
            });
        }

        for id in (1..=nodes).map(synod_protocol::NodeId) {
            self.remove_all(nodes, actions, &|action| action.nodes().any(|node| node == id));
        }

        let timer_of = |action: &InternedAction| match action {
            Action::Fire { timer, .. } => Some(*timer),
            _ => None,
        };
        let timers: BTreeSet<u32> = actions.iter().filter_map(timer_of).collect();
        for timer in timers {
            self.remove_all(nodes, actions, &|action| timer_of(action) == Some(timer));
        }

        let mut kinds = Vec::new();
        for kind in actions.iter().map(discriminant) {
            if !kinds.contains(&kind) {
                kinds.push(kind);
            }
        }
        for kind in kinds {
            self.remove_all(nodes, actions, &|action| discriminant(action) == kind);
        }
    }

    fn remove_all(
        &mut self,
        nodes: u32,
        actions: &mut Vec<InternedAction>,
        is_removed: &dyn Fn(&InternedAction) -> bool,
    ) {
        let kept = actions.iter().filter(|action| !is_removed(action)).cloned().collect();
        self.keep_if_failing(nodes, actions, kept);
    }
}

fn actions_at(actions: &[InternedAction], indices: &[u32]) -> Vec<InternedAction> {
    indices.iter().map(|&index| actions[index as usize].clone()).collect()
}

/// Lets a removal algorithm, such as delta debugging, replay subsets of `actions` by their indices.
pub(super) struct Trial<'s, 'r> {
    shrinker: &'s mut Shrinker<'r>,
    nodes: u32,
    pub(super) actions: &'s [InternedAction],
}

impl Trial<'_, '_> {
    pub(super) fn needs_final_checks(&self) -> bool {
        self.shrinker.needs_final_checks
    }
}

impl removal::Trial for Trial<'_, '_> {
    fn fails(&mut self, list: &[u32]) -> Option<Vec<u32>> {
        let indices = &mut list.iter().copied();
        self.shrinker.run_subset(self.nodes, self.actions, indices).map(|failed| failed.executed)
    }
    fn is_budget_spent(&self) -> bool {
        self.shrinker.is_budget_spent()
    }
}
