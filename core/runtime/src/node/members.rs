//! Refuses a data folder or a peer whose unchangeable settings differ from this node's. These settings are
//! the cluster's initial membership (its *first members*), and those that the algorithm declares as fixed.
//!
//! By default the first members are all nodes of the config. A config with more nodes therefore describes a
//! different cluster, and its quorums may not intersect those of the original. Each data folder keeps the
//! settings, and peers compare them.
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use ring::digest::{SHA256, digest};
use serde_json::Value as Json;
use synod_protocol::{NodeId, deployment::Settings};
use tonic::{Status, metadata::MetadataMap};

use super::{meta::Meta, peer_table::identity};
use crate::{
    Config, backup::Source, config::MAX_NODES, error::printable, markers::MEMBERS_DIFFER, proto::Origin,
};

/// The key of the gRPC metadata in which a node sends its fixed settings to a peer.
pub(super) const FIXED_SETTINGS: &str = "synod-fixed-bin";

/// The settings in which the algorithms list their first members. These and [`LAYOUT`] are fixed whatever the
/// algorithm declares, because data folders store them and peers compare them. The settings `spares` and
/// `workers` also list nodes, but may grow.
const MEMBER_SETTINGS: [&str; 6] =
    ["members", "servers", "master", "coordinator", "masters.members", "chain.servers"];

/// The settings that divide nodes into groups and keys among the groups. They must not change either, but
/// their numbers name no nodes.
pub const LAYOUT: [&str; 3] = ["group_sizes", "shards", "joined"];

/// The initial members of the cluster and its other fixed settings, as this node's config gives them.
#[derive(Clone)]
pub(super) struct FirstMembers {
    /// Data folders hold this text, and peers compare it, so its form must never change: `members = [1,2,3]`.
    pub(super) text: String,
    pub(super) ids: Vec<NodeId>,
    /// Advice on how to add nodes, for error messages.
    pub(super) growth_advice: String,
    /// Which settings the algorithm declares as fixed, and which as free to change.
    declared: Settings,
    /// All settings of this boot.
    pub(super) settings: Json,
    /// The ones that peers must share, as text, with a digest in place of a long value.
    pub(super) fixed: BTreeMap<String, String>,
}

/// Finds a setting by a name such as `chain.servers`.
pub(super) fn setting<'a>(node_config: &'a Json, name: &str) -> Option<&'a Json> {
    name.split('.').try_fold(node_config, |json, field| json.get(field))
}

/// Returns the first members that are stored in a Raft node's data folder. Returns `None` if the folder is
/// not on this machine, or has not stored them yet.
#[doc(hidden)]
pub fn stored_first_members(config: &Config, id: NodeId) -> Option<Vec<u32>> {
    let data_folder = &config.member(id)?.data;
    let identity = identity(data_folder).filter(|it| it.cluster == config.name)?;
    let meta = Meta::read(data_folder, &identity).ok()?;
    let first_members_text = meta.bound_to()?;
    serde_json::from_str(first_members_text.strip_prefix("members = ")?).ok()
}

/// Returns whether no node has ever written a record to this data folder. Its first members may then be a
/// mere guess.
#[doc(hidden)]
pub fn is_unused(data: &Path) -> bool {
    identity(data).is_some_and(|identity| {
        Meta::read(data, &identity).is_ok_and(|meta| meta.restored.is_none())
            && Source::is_empty_folder(data, identity)
    })
}

impl FirstMembers {
    /// Returns whether the algorithm replicates membership changes, with the nodes' addresses, in its own
    /// log.
    pub(super) fn changes_are_in_log(&self) -> bool {
        self.declared.replicates_members()
    }

    /// Returns whether the algorithm is Multi-Paxos, whose log picks the voters among the nodes of the
    /// config.
    pub(super) fn reconfigures(&self) -> bool {
        self.declared.reconfigures()
    }

    /// Extracts the unchangeable settings. `config` is the cluster's config file, and `node_config` has the
    /// algorithm's settings.
    pub(super) fn new(
        config: &Config,
        algorithm: &str,
        node_config: &Json,
        declared: Settings,
        same_on_all_nodes: &'static str,
    ) -> FirstMembers {
        let format_setting = |name| Some(format!("{name} = {}", setting(node_config, name)?));
        let member_settings: Vec<_> = MEMBER_SETTINGS.into_iter().filter_map(format_setting).collect();
        let members = if member_settings.is_empty() {
            format!("nodes = {}", config.nodes.len())
        } else {
            member_settings.join(", ")
        };
        let text = LAYOUT
            .into_iter()
            .filter_map(format_setting)
            .fold(members, |text, more| format!("{text}, {more}"));

        let is_first_member = |id: &NodeId| {
            let mut values = MEMBER_SETTINGS.into_iter().filter_map(|name| setting(node_config, name));
            values.any(|it| *it == id.0 || it.as_array().is_some_and(|ids| ids.contains(&id.0.into())))
        };
        // A first member may have left the config.
        let ids = if member_settings.is_empty() {
            config.nodes.iter().map(|node| node.id).collect()
        } else {
            (1..=MAX_NODES).map(NodeId).filter(is_first_member).collect()
        };

        let growth_advice = match node_config.get("spares") {
            _ if declared.replicates_members() => "To grow a cluster, leave `members` out of [settings], start each new node with an \
                empty folder and --join, and add it with `synod admin members add`. A member that has lost its folder needs \
                --replaced-disk".into(),
            _ if declared.reconfigures() => "To grow a cluster, write its first `members` and `quorums` under [settings], list the new \
                nodes there as `spares`, restart each node, and run `synod admin members add`".into(),
            Some(_) => "To grow a cluster, write its first `members` under [settings], list the new nodes there as `spares`, and add \
                them with `synod call`".into(),
            None => {
                format!("A cluster of {algorithm} cannot change its nodes: use the config that it began with")
            }
        };

        let digest_if_long = |text: String| match text.len() {
            ..=64 => text,
            _ => digest(&SHA256, text.as_bytes()).as_ref()[..8]
                .iter()
                .fold("#".into(), |it, byte| format!("{it}{byte:02x}")),
        };
        let fixed = declared
            .fixed()
            .chain(same_on_all_nodes.split_whitespace())
            .filter_map(|name| Some((name.into(), digest_if_long(setting(node_config, name)?.to_string()))));

        FirstMembers {
            text,
            ids,
            growth_advice,
            declared,
            settings: node_config.clone(),
            fixed: fixed.collect(),
        }
    }

    /// Compares the settings with those of a data folder's last boot, and fails if one has changed that is
    /// not declared as free. A setting that only one side has is ignored, because releases differ.
    pub(super) fn check_stored(&self, folder: &str, stored: &Json) -> Result<(), String> {
        let changed = changed_settings("", stored, &self.settings);
        let unclassified =
            changed.iter().map(String::as_str).filter(|it| self.declared.may_change(it).is_none());

        for name in self.declared.fixed().map(|name| -> &str { name }).chain(unclassified) {
            let Some((old, new)) = setting(stored, name).zip(setting(&self.settings, name)) else { continue };
            if old != new {
                let why = match self.declared.may_change(name) {
                    Some(_) => "The stored data depends on this setting",
                    None => "`Simulated::deployment` does not declare this setting as `free`",
                };
                return Err(format!(
                    "{folder} was written with `{name} = {old}`, and the config has `{name} = {new}`. {why}, so a change could hide \
                     acknowledged writes: set it back, or make a new cluster. A default may follow the number of nodes; then write \
                     the old value into `[settings]`. If only the last start had the wrong value, set `settings` to null in the \
                     folder's file `meta`"
                ));
            }
        }
        Ok(())
    }

    /// Refuses a peer that has other first members or other fixed settings. The peer sends the former in
    /// `origin`, and the latter in `metadata`. A setting that it leaves out is not compared. `id` is this
    /// node.
    pub(super) fn check_peer(
        &self,
        (id, peer): (NodeId, NodeId),
        origin: &Origin,
        metadata: &MetadataMap,
    ) -> Result<(), Status> {
        if origin.first_members != self.text {
            let theirs = printable(&origin.first_members);
            return Err(Status::aborted(
                self.mismatch_message((&id.to_string(), &self.text), (&peer.to_string(), &theirs)),
            ));
        }
        let theirs =
            metadata.get_bin(FIXED_SETTINGS).and_then(|it| serde_json::from_slice(&it.to_bytes().ok()?).ok());
        let theirs: BTreeMap<String, String> = theirs.unwrap_or_default();
        match self.fixed.iter().find(|(name, ours)| theirs.get(*name).is_some_and(|it| it != *ours)) {
            Some((name, ours)) => Err(Status::aborted(format!(
                "the setting `{name}` must be the same on all nodes: {id} has {ours}, and {peer} has {}",
                printable(&theirs[name])
            ))),
            None => Ok(()),
        }
    }

    /// Formats the error for two sources that disagree on the first members.
    pub(super) fn mismatch_message(
        &self,
        (one, members): (&str, &str),
        (other, other_members): (&str, &str),
    ) -> String {
        format!(
            "{MEMBERS_DIFFER}: {one} has `{members}`, and {other} has `{other_members}`. {}",
            self.growth_advice
        )
    }
}

/// Returns the names of the settings that both have, with different values. A duration or a range is one
/// setting.
fn changed_settings(name: &str, old: &Json, new: &Json) -> BTreeSet<String> {
    let is_duration_or_range = old.get("nanos").is_some() || old.get("start").is_some();
    let mut changed = BTreeSet::new();
    if !is_duration_or_range && let (Some(old), Some(new)) = (old.as_object(), new.as_object()) {
        for (field, old) in old {
            if let Some(new) = new.get(field) {
                changed.extend(changed_settings(&format!("{name}.{field}"), old, new));
            }
        }
    } else if old != new {
        changed.insert(name.trim_start_matches('.').to_owned());
    }
    changed
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Config, FirstMembers};

    fn config() -> Config {
        Config::parse("name = 'a'\n[[node]]\nid = 1\naddress = 'localhost:1'", "".as_ref())
            .expect("it is valid")
    }

    #[test]
    fn the_layout_of_groups_counts_among_the_first_members() {
        let text = |settings| FirstMembers::new(&config(), "any", &settings, Default::default(), "").text;
        assert_eq!(text(json!({ "members": [1, 2, 3] })), "members = [1,2,3]");
        assert_eq!(
            text(json!({ "group_sizes": [3, 1, 1], "shards": 12, "joined": null })),
            "nodes = 1, group_sizes = [3,1,1], shards = 12, joined = null"
        );
    }

    #[test]
    fn a_change_of_a_setting_that_is_not_classified_is_refused() {
        let settings = json!({ "link": { "window": 1 }, "retry": { "secs": 1, "nanos": 0 }, "new": 1 });
        let members = FirstMembers::new(&config(), "any", &settings, Default::default(), "");
        let refusal = |stored| members.check_stored("n1", &stored).err().unwrap_or_default();
        assert_eq!(refusal(json!({ "link": { "window": 1 }, "gone": 1 })), "");
        assert!(refusal(json!({ "link": { "window": 2 } })).contains("`link.window = 2`"));
        assert!(refusal(json!({ "retry": { "secs": 2, "nanos": 0 } })).contains("`retry = "));
    }
}
