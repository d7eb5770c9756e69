//! The tree, with OTP's child specifications and supervisor flags.
use alloc::{collections::BTreeMap, format, string::String};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// The children that a supervisor restarts when one of them needs a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Strategy {
    /// Only that child.
    OneForOne,
    /// All children, because they depend on each other.
    OneForAll,
    /// The failed child and the later ones restart, because each depends on those before it.
    RestForOne,
}

/// The exits after which a child needs a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Restart {
    /// Every exit.
    Permanent,
    /// Every exit whose reason is neither `normal` nor `shutdown`.
    Transient,
    /// None. The restart of a sibling stops such a child permanently.
    Temporary,
}

/// One place of the tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spec {
    /// The supervisor; `None` for the root. A supervisor starts its children in the order of their numbers.
    pub parent: Option<NodeId>,
    /// The exits after which the supervisor starts this process again.
    pub restart: Restart,
    /// How long the parent waits for this process to stop before it kills it. `None` is OTP's `infinity`, and
    /// zero is `brutal_kill`.
    pub shutdown: Option<Duration>,
    /// How long a worker takes to stop, as in its callback `terminate`.
    pub cleanup: Duration,
    /// A supervisor's strategy.
    pub strategy: Strategy,
    /// A supervisor makes at most this many restarts within any `period`.
    pub intensity: u32,
    /// How long a restart counts towards the `intensity`. It must be above zero.
    ///
    /// OTP counts whole seconds, so there a restart may count for up to a second longer.
    pub period: Duration,
}

/// OTP's defaults for a worker, and for a supervisor's flags.
impl Default for Spec {
    fn default() -> Spec {
        Spec {
            parent: None,
            restart: Restart::Permanent,
            shutdown: Some(Duration::from_secs(5)),
            cleanup: Duration::ZERO,
            strategy: Strategy::OneForOne,
            intensity: 1,
            period: Duration::from_secs(5),
        }
    }
}

/// The settings of all nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// One place for each node. n1 is the root, and a parent has a lower number than its children.
    pub tree: BTreeMap<NodeId, Spec>,
}

impl Config {
    /// Builds a tree from the parents of n2, n3 and so on, with OTP's defaults: a supervisor may take any
    /// time to stop.
    pub fn with_parents(parents: &[u32]) -> Config {
        let mut tree = BTreeMap::new();
        for (id, parent) in (1..).zip([None].into_iter().chain(parents.iter().copied().map(Some))) {
            let shutdown = if parents.contains(&id) { None } else { Spec::default().shutdown };
            tree.insert(NodeId(id), Spec { parent: parent.map(NodeId), shutdown, ..Spec::default() });
        }
        Config { tree }
    }

    /// Returns a place of the tree, to change its settings.
    ///
    /// # Panics
    /// The tree has no such place.
    pub fn place(&mut self, id: u32) -> &mut Spec {
        self.tree.get_mut(&NodeId(id)).expect("the tree has this place")
    }

    /// # Errors
    /// Explains why these settings are not a tree of this many nodes.
    pub fn validate(&self, nodes: u32) -> Result<(), String> {
        if !self.tree.keys().copied().eq((1..=nodes).map(NodeId)) {
            return Err(format!("the tree must have exactly the places 1 to {nodes}, one for each node"));
        }
        for (&id, spec) in &self.tree {
            match spec.parent {
                Some(_) if id.0 == 1 => return Err("n1 is the root, so its parent must be null".into()),
                parent if id.0 > 1 && !parent.is_some_and(|parent| (1..id.0).contains(&parent.0)) => {
                    return Err(format!("the parent of {id} must be a number from 1 to {}", id.0 - 1));
                }
                _ if spec.period.is_zero() => return Err(format!("the period of {id} must be above 0")),
                _ => {}
            }
        }
        Ok(())
    }
}
