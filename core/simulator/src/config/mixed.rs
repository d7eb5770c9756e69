//! The settings of a mixed run, in which each node boots with the old or the new values of some of its
//! settings, as in a rolling upgrade.
use std::collections::BTreeMap;

use synod_protocol::NodeId;

/// Which settings of the nodes change during a run, and when.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Mixed {
    /// `mixed.share` is the share of a sweep's seeds that add a mixed run.
    pub share: Option<f64>,
    /// `mixed.node.lease = 2s` gives a node setting its new value, which only the caller can interpret.
    pub new_values: BTreeMap<String, String>,
    /// `mixed.n2 = old new` says for each boot of n2 whether it has the new values. The last entry also holds
    /// for all later boots.
    pub(super) boots: BTreeMap<NodeId, Vec<bool>>,
}

impl Mixed {
    /// Returns whether some node may boot with new values.
    pub fn is_on(&self) -> bool {
        !self.new_values.is_empty() && !self.boots.is_empty()
    }

    /// Returns whether a node has the new values after this many restarts.
    pub fn has_new_values(&self, node: NodeId, restarts: u64) -> bool {
        let boots = self.boots(node);
        boots.get(restarts as usize).or(boots.last()) == Some(&true)
    }

    /// Says for each boot of a node whether it has the new values. The list is empty if the node never has
    /// them.
    pub fn boots(&self, node: NodeId) -> &[bool] {
        self.boots.get(&node).map_or(&[], Vec::as_slice)
    }

    /// Sets for each boot of a node whether it has the new values. The last item also applies to all later
    /// boots, so repetitions of it are not stored.
    pub fn set_boots(&mut self, node: NodeId, mut boots: &[bool]) {
        while matches!(boots, [.., before, last] if before == last) {
            boots = &boots[..boots.len() - 1];
        }
        if boots.contains(&true) {
            self.boots.insert(node, boots.to_vec());
        } else {
            self.boots.remove(&node);
        }
    }
}
