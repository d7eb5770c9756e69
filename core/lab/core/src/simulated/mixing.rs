//! Decides which settings the nodes of one run may differ in.
//!
//! In a mixed run, each node boots with the `old` or the `new` settings. The old ones are those of the whole
//! run, from which the lab derives the fault model and the properties. The simulator's `Config` holds the
//! values that the new ones change.
use serde_json::Value as Json;
use synod_protocol::{ConfigOf, Node, NodeId, deployment::Settings};
use synod_simulator::{Config, from_json};

use super::{Simulated, adapted_to_faults, to_json};
use crate::node_fields::{differences, is_within, set_field};

/// The type-erased functions of an algorithm that mixed runs need.
#[derive(Clone, Copy, Debug)]
pub struct Mixing {
    /// Returns which settings the algorithm declares as fixed, and which as free to change at a restart.
    pub(crate) declared: fn() -> Settings,
    pub has_leader: bool,
    /// The names of the free settings that may change only while all nodes are stopped, separated by spaces.
    same_on_all_nodes: &'static str,
    /// Checks that settings can be read as the algorithm's own type.
    read: fn(&Json) -> Result<(), String>,
    /// Validates the new settings for a cluster of this size, and says whether they have the fault model and
    /// properties of the old ones.
    pub(crate) has_same_model: fn(&Json, &Json, u32) -> Result<bool, String>,
    /// Adapts valid settings to the faults of a run.
    pub(crate) adapted_to_faults: fn(&Config, &Json) -> Option<Json>,
    /// Returns the new settings that the algorithm itself offers for these old ones.
    pub(crate) alternatives: fn(&Json) -> Vec<Json>,
}

impl Mixing {
    pub(crate) const fn of<A: Simulated>() -> Mixing {
        Mixing {
            declared: || A::deployment().settings,
            has_leader: A::HAS_LEADER,
            same_on_all_nodes: A::SAME_ON_ALL_NODES,
            read: |settings| parse_settings::<A>(settings).map(drop),
            has_same_model: has_same_model::<A>,
            alternatives: |old| {
                let alternatives = parse_settings::<A>(old).map(|old| (A::deployment().alternatives)(&old));
                alternatives.unwrap_or_default().iter().filter_map(|new| to_json(new).ok()).collect()
            },
            adapted_to_faults: |config, settings| {
                to_json(&adapted_to_faults::<A>(config, parse_settings::<A>(settings).ok()?)).ok()
            },
        }
    }

    /// Returns whether nodes may differ in this setting, and in all of its parts: `link.window` is a part of
    /// `link`.
    pub(crate) fn may_differ(&self, setting: &str) -> bool {
        let declared = (self.declared)();
        let mut must_be_equal = declared.fixed().chain(self.same_on_all_nodes.split_whitespace());
        // A setting that the algorithm has not declared gives `None`, and must be equal too.
        declared.may_change(setting) == Some(true)
            && !must_be_equal.any(|name| is_within(name, setting) || is_within(setting, name))
    }

    /// Returns the new settings of a run, or `None` if it changes no value.
    pub(crate) fn new_settings(&self, config: &Config, old: &Json) -> Result<Option<Json>, String> {
        let mut new = None;
        for (setting, value) in &config.mixed.new_values {
            let invalid = |why: &str| format!("mixed.node.{setting}={value}: {why}");
            set_field(self.read, new.get_or_insert_with(|| old.clone()), setting, value)
                .map_err(|why| invalid(&why))?;
            if !self.may_differ(setting) {
                return Err(invalid(
                    "nodes may differ only in settings that are `free` and not in `SAME_ON_ALL_NODES`",
                ));
            }
        }

        let Some(new) = new else { return Ok(None) };
        // Settings that the algorithm itself offers need not keep the fault model. But a node that they leave
        // out cannot boot with them.
        if (self.alternatives)(old).contains(&new) {
            let is_new = |node: &NodeId| config.mixed.boots(*node).contains(&true);
            return match dropped_nodes(old, &new).into_iter().find(is_new) {
                Some(node) => Err(format!("mixed.node.* leaves {node} out, so mixed.{node} must be old")),
                None => Ok(Some(new)),
            };
        }

        // Any other settings must keep the fault model and the properties, since the run derives both from
        // the old settings.
        match (self.has_same_model)(old, &new, config.nodes) {
            Ok(true) => Ok(Some(new)),
            Ok(false) => {
                Err("mixed.node.* changes the fault model or the properties, which all nodes of a run share"
                    .to_owned())
            }
            Err(why) => Err(format!("with mixed.node.*, {why}")),
        }
    }
}

/// Returns the nodes that a list of the old settings has, and the same list of the new ones lacks. They
/// cannot boot with the new ones.
pub(crate) fn dropped_nodes(old: &Json, new: &Json) -> Vec<NodeId> {
    let nodes_in = |list| from_json::<Vec<NodeId>>(list).unwrap_or_default();
    let mut dropped = Vec::new();
    for difference in differences(old, new) {
        let kept = nodes_in(difference.new);
        dropped.extend(nodes_in(difference.old).into_iter().filter(|node| !kept.contains(node)));
    }
    dropped
}

/// Returns the new settings of a run in the algorithm's own type, or `None` if it changes no value.
pub(crate) fn new_config<A: Simulated>(
    config: &Config,
    old: &ConfigOf<A>,
) -> Result<Option<ConfigOf<A>>, String> {
    if config.mixed.new_values.is_empty() {
        return Ok(None);
    }
    let old = to_json(old).map_err(|error| error.to_string())?;
    Mixing::of::<A>().new_settings(config, &old)?.as_ref().map(parse_settings::<A>).transpose()
}

fn parse_settings<A: Simulated>(settings: &Json) -> Result<ConfigOf<A>, String> {
    from_json(settings).map_err(|error| error.to_string())
}

/// Validates the new settings. Returns whether both settings promise the same properties, need the same nodes
/// for progress, and make the same assumptions about crashes, clocks and connections.
fn has_same_model<A: Simulated>(old: &Json, new: &Json, nodes: u32) -> Result<bool, String> {
    let old = &parse_settings::<A>(old)?;
    let new = &parse_settings::<A>(new)?;
    A::validate(new, nodes)?;
    Ok(A::properties(old) == A::properties(new)
        && A::needed(old) == A::needed(new)
        && A::groups(old) == A::groups(new)
        && A::max_down(old) == A::max_down(new)
        && A::Node::clock_bound(old) == A::Node::clock_bound(new)
        && A::Node::reconnected(old) == A::Node::reconnected(new))
}
