//! Simulated Byzantine faults, as plain data: which nodes lie, and how.
//!
//! No attack is written by hand. A *twin* is a second copy of a node, with the same identity and its own
//! state (Bano et al. 2021). A *mutation* makes a small change to a node's messages (Winter et al. 2023).
//! Byzantine nodes run the algorithm's own code.
//!
//! A cluster of n nodes with t twins has n + t *places*. Harnesses and steps name places, and nodes see only
//! identities: [`Effects`](crate::Effects) translates between the two.
use alloc::{boxed::Box, format, string::String, vec::Vec};
use core::{any::Any, fmt};

use serde::{Deserialize, Serialize};

use crate::{NodeId, Time, fault::ByzantineFault};

/// The maximum number of places in a cluster with Byzantine nodes, because a set of Byzantine nodes is a
/// 32-bit mask.
pub(crate) const MAX_PLACES: u32 = 32;

/// The Byzantine faults of a run. By default, all nodes are correct.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Liars {
    /// The size of the cluster without twins.
    pub nodes: u32,
    /// The nodes that have a twin. The twin of the first runs at place `nodes + 1`, and so on.
    pub twins: Vec<NodeId>,
    /// Which nodes talk to which copy, period by period. After the last period, every node talks to both.
    pub splits: Vec<Split>,
    /// These nodes talk to both copies in every period, as a gateway for clients should.
    pub both: Vec<NodeId>,
    /// The rules that change messages. The first rule that applies to a message decides.
    pub mutations: Vec<Mutation>,
    /// The code that changes a message. The lab sets it, because it needs JSON and the type of the messages.
    #[serde(skip)]
    pub mutator: Mutator,
}

/// A period in which each node talks to only one copy of each twinned node. Links between other nodes are not
/// affected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Split {
    /// The end of the period on the sender's clock; `None`: the period lasts for ever.
    pub until: Option<Time>,
    /// These nodes talk to the twins, and all other nodes talk to the originals.
    pub side: Vec<NodeId>,
}

/// A rule that changes some messages of one node, and of its twin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mutation {
    /// The sender.
    pub liar: NodeId,
    /// The [kind](crate::Message::kind) of the messages; `None`: every kind.
    pub kind: Option<String>,
    /// The receivers of the changed messages. Other nodes get the original.
    pub to: Vec<NodeId>,
    /// The rule applies to one in this many messages, chosen by their content.
    pub one_in: u32,
    /// What happens to a message.
    pub change: Change,
    /// Chooses the messages, and the part that is changed.
    pub seed: u64,
}

/// A small change to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Change {
    /// The message is not sent.
    Silence,
    /// A number grows by one.
    Increment,
    /// A number shrinks by one.
    Decrement,
    /// A flag is inverted.
    Flip,
    /// An element of a list or an entry of a map is removed.
    Drop,
    /// An element of a list takes the place of another one, or is added a second time.
    Repeat,
    /// A field gets the value that it had in another message.
    Earlier {
        /// How many messages of earlier steps count, beside those of this step. The model checker remembers
        /// none. The highest value is [`Change::COMPOSE`].
        remembers: u8,
    },
}

impl Change {
    /// The Byzantine node keeps every message, and builds new ones from their signed parts. Only an algorithm
    /// that says how can have this change.
    pub const COMPOSE: Change = Change::Earlier { remembers: u8::MAX };
}

/// Changes a message as a rule says. The arguments are the rule, the message, and a `Vec` of earlier
/// messages. It returns `None` if the message has no part that the rule can change.
pub type Mutate = fn(&Mutation, &dyn Any, &dyn Any) -> Option<Box<dyn Any>>;

/// Holds a [`Mutate`] function, and takes no part in comparisons of plans.
#[derive(Clone, Copy, Debug, Default)]
pub struct Mutator(pub Option<Mutate>);

impl PartialEq for Mutator {
    fn eq(&self, _: &Mutator) -> bool {
        true
    }
}
impl Eq for Mutator {}

impl Liars {
    /// Gives each of these nodes a twin, in a cluster of `nodes` nodes. Every node talks to both copies.
    pub fn with_twins(nodes: u32, twins: &[NodeId]) -> Liars {
        Liars { nodes, twins: twins.to_vec(), ..Liars::default() }
    }

    /// Lets these nodes talk to the twins, and all others to the originals, for the whole run.
    #[must_use]
    pub fn split(self, side: &[NodeId]) -> Liars {
        Liars { splits: alloc::vec![Split { until: None, side: side.to_vec() }], ..self }
    }

    /// Returns whether all nodes are correct.
    pub fn is_empty(&self) -> bool {
        self.twins.is_empty() && self.mutations.is_empty()
    }

    /// Returns the number of nodes and twins in a cluster of `nodes` nodes.
    pub fn nodes_and_twins(&self, nodes: u32) -> u32 {
        if self.twins.is_empty() { nodes } else { self.nodes + self.twins.len() as u32 }
    }

    /// Returns the identity of the node at a place.
    pub fn identity(&self, place: NodeId) -> NodeId {
        let twin = place.0.checked_sub(self.nodes + 1).and_then(|nth| self.twins.get(nth as usize));
        twin.copied().unwrap_or(place)
    }

    /// Returns whether the node at this place lies.
    pub fn is_liar(&self, place: NodeId) -> bool {
        let id = self.identity(place);
        self.twins.contains(&id) || self.mutations.iter().any(|mutation| mutation.liar == id)
    }

    /// Returns the identities of the Byzantine nodes, in ascending order.
    pub fn identities(&self) -> Vec<NodeId> {
        (1..=self.nodes).map(NodeId).filter(|id| self.is_liar(*id)).collect()
    }

    /// Returns the places of the Byzantine nodes, for [`Nodes::with_liars`](crate::Nodes::with_liars). Bit 0
    /// stands for place 1.
    pub fn bits(&self) -> u32 {
        let places = 0..self.nodes_and_twins(self.nodes).min(MAX_PLACES);
        places.filter(|bit| self.is_liar(NodeId(bit + 1))).fold(0, |bits, bit| bits | 1 << bit)
    }

    /// Returns the plan for a run without times. Such a run needs no periods, because it may leave any
    /// message undelivered.
    #[must_use]
    pub fn untimed(&self) -> Liars {
        let permanent_split = self.splits.first().filter(|split| split.until.is_none());
        Liars { splits: permanent_split.cloned().into_iter().collect(), ..self.clone() }
    }

    /// Checks the plan against a cluster of `nodes` nodes.
    ///
    /// # Errors
    /// The plan is for another cluster, or contradicts itself.
    pub fn check(&self, nodes: u32) -> Result<(), String> {
        if self.is_empty() {
            return Ok(());
        }

        if self.nodes != nodes {
            return Err(format!(
                "the Byzantine faults are planned for {} nodes, and there are {nodes}",
                self.nodes
            ));
        }
        if nodes.saturating_add(self.twins.len() as u32) > MAX_PLACES {
            return Err(format!(
                "a cluster with Byzantine nodes has {MAX_PLACES} nodes and twins at most; use fewer nodes"
            ));
        }

        // Every node that the plan names, in any role, must exist.
        let sides = self.splits.iter().flat_map(|split| &split.side);
        let of_rules = self.mutations.iter().flat_map(|rule| rule.to.iter().chain([&rule.liar]));
        let mut named = self.twins.iter().chain(&self.both).chain(sides).chain(of_rules);
        if let Some(id) = named.find(|id| !(1..=nodes).contains(&id.0)) {
            return Err(format!("the plan of Byzantine faults names {id}, and the nodes are n1 to n{nodes}"));
        }

        match self.twins.iter().enumerate().find(|(nth, id)| self.twins[..*nth].contains(id)) {
            Some((_, id)) => Err(format!("{id} has two twins, and a node can have only one")),
            None => Ok(()),
        }
    }

    /// Checks that the rules can be executed.
    ///
    /// # Errors
    /// The plan has mutations but no mutator, so its Byzantine nodes would behave correctly.
    pub fn check_mutator(&self) -> Result<(), String> {
        if self.mutator.0.is_none() && self.mutations.iter().any(|rule| rule.change != Change::Silence) {
            return Err("the plan has mutations, and no mutator carries them out".into());
        }
        Ok(())
    }

    /// Returns the places that get a message which the node at place `from` sends to the identity `to`.
    pub(crate) fn receivers(&self, from: NodeId, to: NodeId, now: Time) -> [Option<NodeId>; 2] {
        // A message of a node to itself stays in its place, so twins never hear each other.
        if to == self.identity(from) {
            return [Some(from), None];
        }

        let twin = self.twins.iter().position(|id| *id == to).map(|nth| NodeId(self.nodes + 1 + nth as u32));
        let split = self.splits.iter().find(|split| split.until.is_none_or(|until| now < until));
        let is_heard = |to: &NodeId| split.is_none_or(|split| self.are_connected(from, *to, split));
        // A twin's place is not an identity, so no message can be addressed to it.
        [Some(to).filter(|to| to.0 <= self.nodes).filter(is_heard), twin.filter(is_heard)]
    }

    /// Returns whether the nodes at two places hear each other during this period.
    fn are_connected(&self, from: NodeId, to: NodeId, split: &Split) -> bool {
        let is_twinned = |place| self.twins.contains(&self.identity(place));
        if !is_twinned(from) && !is_twinned(to) {
            return true;
        }

        // The places of the twins come after those of the ordinary nodes.
        let is_with_twins = |place: NodeId| {
            if is_twinned(place) { place.0 > self.nodes } else { split.side.contains(&place) }
        };
        self.both.contains(&from) || self.both.contains(&to) || is_with_twins(from) == is_with_twins(to)
    }

    /// Lists the parts of the plan: each twin, period and rule.
    pub fn faults(&self) -> Vec<ByzantineFault> {
        let twins = self.twins.iter().zip(self.nodes + 1..);
        let twins = twins.map(|(&original, twin)| ByzantineFault::Twin { twin: NodeId(twin), original });
        let splits = self.splits.iter().cloned().map(ByzantineFault::Split);
        let mutations = self.mutations.iter().cloned().map(ByzantineFault::Mutation);
        twins.chain(splits).chain(mutations).collect()
    }

    /// Describes the plan, with one sentence for each part.
    pub fn sentences(&self) -> Vec<String> {
        self.faults().iter().map(|fault| format!("{fault}")).collect()
    }
}

impl fmt::Display for Mutation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        ByzantineFault::Mutation(self.clone()).fmt(f)
    }
}

impl Liars {}
