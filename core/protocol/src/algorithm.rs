//! The name and configuration of an algorithm.
use alloc::{format, string::String};

use crate::{Node, NodeId};

/// The configuration of an algorithm's nodes.
pub type ConfigOf<A> = <<A as Algorithm>::Node as Node>::Config;

/// The description of an algorithm that every harness needs: the simulator, the model checker and real
/// servers.
///
/// ```
/// # use synod_protocol::*;
/// # struct Ring<Server>(Server);
/// # impl<Server: Node<Config = Vec<NodeId>>> Algorithm for Ring<Server> {
/// type Node = Server;
/// const NAME: &'static str = "ring";
///
/// fn config(nodes: u32) -> Vec<NodeId> {
///     (1..=nodes).map(NodeId).collect()
/// }
/// # }
/// ```
pub trait Algorithm: Sized + 'static {
    /// The state machine that each node of the cluster runs.
    type Node: Node;

    /// The name in command lines, traces and services, such as `raft`.
    const NAME: &'static str;

    /// The smallest cluster that works.
    const MIN_NODES: u32 = 1;

    /// Whether nodes [sign](crate::Effects::sign) statements. Real nodes then start only with keys.
    ///
    /// Keep signatures out of `Node::View`, because a timeline reruns a real trace without the keys.
    const SIGNS: bool = false;

    /// Whether this is one of Synod's own algorithms with Synod's own types. Their fields and variants keep
    /// their positions in every release, so real nodes encode them without names.
    #[doc(hidden)]
    const IS_BUILT_IN: bool = false;

    /// Returns the default configuration for a cluster of `nodes` nodes, which are numbered from 1.
    fn config(nodes: u32) -> ConfigOf<Self>;

    /// Adapts settings to a cluster of another size. By default, that cluster gets the default settings, so a
    /// failure that comes from other settings is not shrunk to fewer nodes.
    fn resized(config: &ConfigOf<Self>, nodes: u32) -> ConfigOf<Self> {
        let _ = config;
        Self::config(nodes)
    }

    /// Validates user-supplied settings.
    ///
    /// # Errors
    /// Returns the reason why such a cluster cannot work or is unsafe.
    fn validate(config: &ConfigOf<Self>, nodes: u32) -> Result<(), String> {
        let _ = (config, nodes);
        Ok(())
    }
}

/// Checks that a configuration includes every node from 1 to `nodes`. This is a helper for
/// [`Algorithm::validate`].
///
/// # Errors
/// Names the first missing node.
pub fn has_place(nodes: u32, is_known: impl Fn(NodeId) -> bool) -> Result<(), String> {
    match (1..=nodes).map(NodeId).find(|node| !is_known(*node)) {
        Some(node) => Err(format!("{node} is one of {nodes} nodes but is missing from this configuration")),
        None => Ok(()),
    }
}
