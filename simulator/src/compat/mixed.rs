//! Reads and writes the settings of a mixed run, in which each node boots with old or new values of some
//! settings, as in a rolling upgrade.
//!
//! The released `Config` cannot get a field for [`MixedSettings`], so they are entries of its map of
//! strings, [`Config::load`]:
//!
//! ```text
//! mixed.node.lease = 2s    the new value of the node setting `lease`
//! mixed.n2 = old new       n2 first boots with the old values, and ever after with the new ones
//! ```
use synod_protocol::NodeId;

use crate::config::names::{MIXED_SHARE, MIXED_VALUE};
use crate::config::{Config, MixedSettings, parse_share};

/// The prefix of the keys that list a node's boots. The node's number follows it.
pub(super) const BOOTS: &str = "mixed.n";

/// Returns the node that a name such as `mixed.n2` concerns.
pub(super) fn node_of(name: &str) -> Option<NodeId> {
    let number = name.strip_prefix(BOOTS).filter(|digits| !digits.starts_with(['0', '+']))?;
    number.parse().ok().map(NodeId)
}

/// Reads a list such as `old new`, in which `new` becomes `true`.
pub(super) fn parse_boots(text: &str) -> Option<Vec<bool>> {
    let is_new = |word| matches!(word, "old" | "new").then_some(word == "new");
    text.split_whitespace().map(is_new).collect::<Option<Vec<_>>>().filter(|boots| !boots.is_empty())
}

#[doc(hidden)]
impl Config {
    /// Parses all entries about the mixed run.
    pub(super) fn mixed(&self) -> MixedSettings {
        let nodes = self.load.keys().filter_map(|name| node_of(name));
        MixedSettings {
            share: self.mixed_share(),
            new_values: self.new_values().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            boots: nodes.map(|node| (node, self.mixed_boots(node))).collect(),
        }
    }

    /// Returns the share of a sweep's seeds that add a mixed run, if it is set.
    pub fn mixed_share(&self) -> Option<f64> {
        parse_share(self.load.get(MIXED_SHARE)?)
    }

    /// Returns whether some node may boot with new values.
    pub fn is_mixed(&self) -> bool {
        self.mixed().is_mixed()
    }

    /// Lists the node settings that change, each with its new value.
    pub fn new_values(&self) -> impl Iterator<Item = (&str, &str)> {
        self.settings_with_prefix(MIXED_VALUE)
    }

    /// Sets or removes the new value of a node setting.
    pub fn set_new_value(&mut self, setting: &str, value: Option<String>) {
        self.set_or_remove_entry(format!("{MIXED_VALUE}{setting}"), value);
    }

    /// Says for each boot of a node whether it has the new values. The list is empty if the node never has
    /// them.
    pub fn mixed_boots(&self, node: NodeId) -> Vec<bool> {
        self.load.get(&format!("{BOOTS}{}", node.0)).and_then(|text| parse_boots(text)).unwrap_or_default()
    }

    /// Sets for each boot of a node whether it has the new values. The last item also applies to all later
    /// boots, so repetitions of it are not stored.
    pub fn set_mixed_boots(&mut self, node: NodeId, mut boots: &[bool]) {
        while matches!(boots, [.., before, last] if before == last) {
            boots = &boots[..boots.len() - 1];
        }
        let words: Vec<_> = boots.iter().map(|is_new| if *is_new { "new" } else { "old" }).collect();
        self.set_or_remove_entry(
            format!("{BOOTS}{}", node.0),
            boots.contains(&true).then(|| words.join(" ")),
        );
    }

    /// Returns whether a node has the new values after this many restarts.
    pub fn has_new_values(&self, node: NodeId, restarts: u64) -> bool {
        self.mixed().has_new_values(node, restarts)
    }

    fn set_or_remove_entry(&mut self, name: String, value: Option<String>) {
        match value {
            Some(value) => self.load.insert(name, value),
            None => self.load.remove(&name),
        };
    }
}
