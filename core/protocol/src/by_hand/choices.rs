//! The random choices of the nodes in a cluster that a test drives.
use alloc::vec::Vec;

use super::Cluster;
use crate::{Effects, Node, NodeId, Observer, StepKind, mix64};

/// Where the choices of one node come from.
#[derive(Default)]
pub(super) struct Source {
    /// The results that the test has named and the node has not got yet, in order.
    named: Vec<u32>,
    /// `None`: the node has not chosen yet.
    seed: Option<u64>,
}

impl<N: Node, W: Observer<N> + Default> Cluster<N, W> {
    /// Says what the node's next calls of [`Effects::choose`] return, in whichever steps they come. Other
    /// choices are random, and the same in every run of the test. To name the choices of a boot,
    /// [`crash`](Cluster::crash) and [`restart`](Cluster::restart) the node.
    ///
    /// The step that gets a value panics if the value is not below its `among`.
    pub fn choose_next(&mut self, id: u32, values: &[u32]) {
        self.choices.entry(NodeId(id)).or_default().named.extend(values);
    }

    /// Returns an empty list of effects for the next step of this node.
    pub(super) fn effects_for(&self, id: NodeId) -> Effects<N> {
        let mut out = Effects::default();
        let source = self.choices.get(&id);
        out.seed_choices(source.and_then(|source| source.seed).unwrap_or(mix64(id.0.into())));
        out.dictate_choices(source.map_or(&[], |source| &source.named));
        out
    }

    /// Reports the choices of a step, if it made any.
    pub(super) fn chose(&mut self, id: NodeId, out: &Effects<N>) {
        let choices = out.choices();
        if choices.is_empty() {
            return;
        }

        let source = self.choices.entry(id).or_default();
        source.seed = Some(out.choice_seed());
        let used = choices.len().min(source.named.len());
        for (named, choice) in source.named.drain(..used).zip(choices) {
            assert!(
                named < choice.among,
                "{id} chooses among 0..{}, and the test named {named}",
                choice.among
            );
        }

        self.watch_step(id, StepKind::Chose { choices: choices.into() });
    }
}
