//! Records and replays the random choices that nodes make, such as the peer to gossip with, in a cluster that
//! executes a list of actions without a clock.
//!
//! An [`Action::Choose`] in the list fixes (pins) the results of the choices in the next action. Any other
//! choice comes from the node's own seeded random stream. So replaying a list is deterministic, and a list
//! with all its pins reproduces the recorded run.
use std::cell::RefCell;

use synod_protocol::{Choice, Node, NodeId, Observer};

use super::{Action, UntimedCluster};
use crate::{Draws, Site};

/// The source of the nodes' random choices in an [`UntimedCluster`].
#[derive(Clone, Debug, Default)]
pub struct RandomChoices {
    seed: u64,
    /// Every step of every node draws the same numbers.
    is_same_in_every_step: bool,
    /// The seed of the next choice of each node that has chosen.
    seeds: Vec<(NodeId, u64)>,
    /// The choices of the first boots: those that a list pins, and then those that were made.
    first_boots: Vec<(NodeId, Vec<u32>)>,
    /// The choices that are pinned for the next action.
    pinned: Option<(NodeId, Vec<u32>)>,
    /// The choices that were made in the last action.
    last_choices: Option<(NodeId, Vec<u32>)>,
}

impl RandomChoices {
    /// Draws all choices from this seed.
    pub fn seeded(seed: u64) -> RandomChoices {
        RandomChoices { seed, ..RandomChoices::default() }
    }

    /// Prepares for a list of actions, whose [`Action::ChooseAtStart`]s apply before any action.
    pub fn of<'a, N: Node>(actions: impl IntoIterator<Item = &'a Action<N>>) -> RandomChoices {
        let mut random_choices = RandomChoices::default();
        for action in actions {
            if let Action::ChooseAtStart { node, values } = action {
                random_choices.first_boots.push((*node, values.clone()));
            }
        }
        random_choices
    }

    /// Makes unpinned choices independent of earlier steps and of the node, so that the shrinker can remove
    /// actions and rename nodes without changing them.
    pub(super) fn same_in_every_step(self) -> RandomChoices {
        RandomChoices { is_same_in_every_step: true, ..self }
    }

    /// Pins the choices of the next action.
    pub(super) fn pin(&mut self, node: NodeId, values: &[u32]) {
        self.pinned = Some((node, values.to_vec()));
        self.last_choices = None;
    }

    /// Pins the choices of a first boot.
    pub(super) fn before_first_boot(&mut self, node: NodeId) {
        self.last_choices = None;
        self.pinned = self.first_boots.extract_if(.., |(id, _)| *id == node).last();
    }

    /// Records the choices that the first boot has made.
    pub(super) fn after_first_boot(&mut self) {
        self.first_boots.extend(self.last_choices.take());
        self.pinned = None;
    }

    #[inline]
    pub(super) fn before_action(&mut self) {
        self.last_choices = None;
    }

    #[inline]
    pub(super) fn after_action(&mut self) {
        self.pinned = None;
    }

    /// Returns the seed and the pinned values for a step of this node.
    pub(super) fn of_step(&self, node: NodeId) -> (u64, &[u32]) {
        let key = if self.is_same_in_every_step { 0 } else { node.0.into() };
        // The second key of the stream is unused.
        let initial_seed = || Draws::new(self.seed, Site::Choice, key, 0).bits();
        let seed = self.seeds.iter().find(|(id, _)| *id == node).map_or_else(initial_seed, |(_, seed)| *seed);
        let pinned: &[u32] = match &self.pinned {
            Some((id, values)) if *id == node => values,
            _ => &[],
        };
        (seed, pinned)
    }

    /// Records the choices of a step, and the seed that is left after them.
    pub(super) fn chose(&mut self, node: NodeId, choices: &[Choice], seed: u64) {
        self.last_choices = Some((node, values(choices)));
        if !self.is_same_in_every_step {
            self.seeds.retain(|(id, _)| *id != node);
            self.seeds.push((node, seed));
        }
    }
}

pub(super) fn values(choices: &[Choice]) -> Vec<u32> {
    choices.iter().map(|choice| choice.value).collect()
}

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    /// Executes an action, if it can happen, and adds it to a list behind the action that pins its choices.
    pub(super) fn act_and_record(&mut self, action: Action<N>, list: &mut Vec<Action<N>>) -> bool {
        // On an ordered connection, a delivery first delivers all older messages. Each becomes an action of
        // its own, so that it gets its own pin.
        while let Some(earlier) = self.delivered_before(&action) {
            let pinned = self.random_choices.pinned.clone();
            self.act_and_record(earlier, list);
            self.random_choices.pinned = pinned;
        }

        let was_executed = self.act(&action);
        if was_executed {
            if let Some((node, values)) = self.random_choices.last_choices.take() {
                list.push(Action::Choose { node, values });
            }
            list.push(action);
        }
        was_executed
    }

    /// Returns whether a node chose in the last action.
    pub(super) fn has_chosen(&self) -> bool {
        self.random_choices.last_choices.is_some()
    }

    /// Returns the actions that pin what the nodes chose in their first boots.
    pub(super) fn first_choices(&self) -> Vec<Action<N>> {
        let mut actions = Vec::new();
        for (node, values) in &self.random_choices.first_boots {
            actions.push(Action::ChooseAtStart { node: *node, values: values.clone() });
        }
        actions
    }
}

/// Replays the list in a fresh cluster of `nodes` nodes, which `judge.world` boots. Returns the list with
/// pins for exactly the choices that were made.
pub(super) fn with_choices_pinned<N: Node>(
    judge: &impl super::Judge<N>,
    nodes: u32,
    random_choices: RandomChoices,
    actions: Vec<Action<N>>,
) -> Vec<Action<N>> {
    let no_observer = RefCell::new(());
    let mut cluster = judge.world(nodes, &no_observer, random_choices);
    let mut list = cluster.first_choices();
    for action in actions {
        if let Action::Choose { .. } | Action::ChooseAtStart { .. } = action {
            cluster.act(&action);
        } else if !cluster.act_and_record(action.clone(), &mut list) {
            list.push(action);
        }
    }
    list
}
