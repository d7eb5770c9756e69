//! The Byzantine faults of a run: the settings that ask for Byzantine nodes, and the plan that the caller
//! draws from them.
//!
//! A Byzantine node runs the correct code, but either its messages are mutated, or it
//! has a twin: a second copy with the same identity and its own state, so that the pair can equivocate.
use serde::{Deserialize, Serialize};
use synod_protocol::liars::Liars;

use super::{Config, ConfigError};

/// The Byzantine nodes of a run. The simulator follows only the plan. The caller knows which nodes may lie,
/// so it turns the settings into a plan and clears them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Lying {
    /// How many nodes get a twin.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub twins: Option<u32>,
    /// How many nodes mutate their messages. Nodes with twins come first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mutations: Option<u32>,
    /// The number of the first Byzantine node; `None`: the seed chooses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first: Option<u32>,
    /// The numbers of the nodes that talk to the twins for the whole run; `None`: the seed chooses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub side: Option<Vec<u32>>,
    /// The plan that the run follows.
    pub plan: Liars,
}

impl Lying {
    /// Returns whether there is neither a plan nor a setting that is set.
    pub fn is_empty(&self) -> bool {
        self.plan.is_empty() && !self.is_asked_for()
    }

    /// Returns whether a setting is set.
    pub fn is_asked_for(&self) -> bool {
        self.twins.is_some() || self.mutations.is_some() || self.first.is_some() || self.side.is_some()
    }
}

impl Config {
    /// Returns the number of nodes and twins.
    pub fn nodes_and_twins(&self) -> u32 {
        self.liars.plan.nodes_and_twins(self.nodes)
    }

    pub(super) fn check_liars(&self) -> Result<(), ConfigError> {
        let plan = &self.liars.plan;
        let nodes = self.nodes;
        // A setting that is still set is one that the caller has not turned into a plan.
        if self.liars.is_asked_for() {
            return Err(ConfigError::Liars(format!(
                "a cluster of {nodes} cannot have these liars: ask for twins or mutations, name only nodes that may lie, and leave \
                 one node correct"
            )));
        }
        // A plan that mutates messages needs a mutator, the function that rewrites them.
        plan.check_mutator().and_then(|()| plan.check(nodes)).map_err(ConfigError::Liars)
    }
}

/// Reads `n3 n4`, or `3 4`.
pub(super) fn node_numbers(text: &str) -> Option<Vec<u32>> {
    text.split_whitespace().map(|name| name.strip_prefix('n').unwrap_or(name).parse().ok()).collect()
}
