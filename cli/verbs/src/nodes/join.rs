//! The settings of a Raft node whose cluster exists already.
//!
//! Raft goes by its *first members* until its log names others, so all nodes must agree on them for ever.
//! Only a new cluster takes them from the nodes of the config file. Later they come from the data folder or
//! from a peer, so that nodes can enter and leave the file.
use std::{thread, time::Duration};

use anyhow::anyhow;
use serde_json::{Value as Json, json};
use synod_lab_core::{Entry, node_knobs, subject::Subject};
use synod_protocol::NodeId;
use synod_runtime::{Client, Config, Discovery, is_unused, stored_first_members, warn};

use crate::failure::Failure;

const PAUSE: Duration = Duration::from_millis(300);

/// Says whether nodes can join a running cluster of this algorithm.
pub(super) fn is_possible(entry: &Entry) -> bool {
    super::declared(entry).replicates_members()
}

/// The facts that a node has about its cluster before it starts.
#[derive(Default)]
pub(super) struct Known {
    /// `None`: the config decides them.
    pub(super) first_members: Option<Vec<u32>>,
    /// How many members a peer has named. The config may have fewer.
    pub(super) size: usize,
    /// The node takes the id of a first member that was removed, so its disk is not the first of that id.
    pub(super) reuses_id: bool,
}

/// Reads the first members from the node's folder, or else asks its peers once. A node that `joins` or has
/// lost its disk asks until one answers, because its config may list other nodes than the cluster began with.
pub(super) fn find_cluster(
    entry: &Entry,
    (config, id): (&Config, NodeId),
    joins: bool,
    has_replaced_disk: bool,
    is_embedded: bool,
) -> Result<Known, Failure> {
    let option = if joins { "--join" } else { "--replaced-disk" };
    let refused = |why: String| Err(Failure::usage(anyhow!("{option}: {why}")));
    if !is_possible(entry) {
        return if joins {
            refused(format!("{} takes its nodes from the config file", entry.name()))
        } else {
            Ok(Known::default())
        };
    }

    // A folder without records may have guessed its first members, so a running peer knows better.
    let stored = stored_first_members(config, id);
    if stored.is_some() && !config.member(id).is_some_and(|own| is_unused(&own.data)) {
        return Ok(Known { first_members: stored, ..Known::default() });
    }

    let mut routed = config.clone();
    for peer in &mut routed.nodes {
        if let Some(route) = config.member(id).and_then(|own| own.routes.get(&peer.id)) {
            peer.address.clone_from(route);
        }
    }
    loop {
        let Discovery { members, is_unsupported, mut failures, not_begun, .. } =
            Discovery::by_node(&routed, id)?;
        let keeps_stored = match &members {
            Some(list) => list.term == 0 || stored.as_ref() == Some(&list.first_members),
            None => !has_replaced_disk,
        };
        if stored.is_some() && keeps_stored {
            return Ok(Known { first_members: stored, ..Known::default() });
        }
        if let Some(list) = members {
            let present = list.present.map_or_else(Vec::new, |roles| [roles.voters, roles.learners].concat());
            let was_first = list.first_members.contains(&id.0) && !has_replaced_disk;
            return match (was_first && present.contains(&id.0), joins) {
                // This may be the first start of a first member. If it is not, its peers refuse it.
                (true, false) => Ok(Known::default()),
                (true, true) => refused(format!(
                    "{id} was a first member, and its data folder is empty; give the node a new id. Only if {id} runs nowhere else \
                     and has lost its folder, pass --replaced-disk"
                )),
                (false, _) => Ok(Known {
                    first_members: Some(list.first_members),
                    size: present.len(),
                    reuses_id: was_first,
                }),
            };
        }

        failures.retain(|(peer, _)| *peer != id);
        if !joins && !has_replaced_disk {
            return Ok(Known::default());
        }
        if !joins {
            // No answer is needed if a peer's folder is on this machine. None will come from an earlier
            // release, or from a new cluster. A program that embeds the node may start the peers only after
            // it. A config of two nodes is refused later, with its remedy.
            let may_wait = !is_embedded && config.nodes.len() > 2;
            let mut peers = config.nodes.iter().filter(|peer| !is_unused(&peer.data));
            let first_members = peers.find_map(|peer| stored_first_members(config, peer.id));
            if first_members.is_some() || is_unsupported || not_begun == failures.len() || !may_wait {
                return Ok(Known { first_members: first_members.or(stored), ..Known::default() });
            }
        }

        if is_unsupported {
            return refused(
                "the cluster runs an earlier release or another algorithm; upgrade all nodes first".into(),
            );
        }
        if failures.is_empty() {
            return refused(
                "the config must also have a [[node]] for a member of the running cluster".into(),
            );
        }
        let heard = Vec::from_iter(failures.iter().map(|(peer, why)| format!("{peer}: {why}"))).join("; ");
        if failures.iter().all(|(_, why)| Client::is_of_another_cluster(why)) {
            return refused(heard);
        }
        warn(&format!("{id} waits for a running member, in order to join {}. {heard}", config.name));
        thread::sleep(PAUSE);
    }
}

/// Applies the config's settings to the defaults. If they name other `members`, the runtime refuses them.
pub(super) fn settings(
    entry: &Entry,
    mut defaults: Json,
    config: &Config,
    first_members: &[u32],
    set: &[(String, String)],
) -> Result<Json, String> {
    defaults["members"] = json!(first_members);
    let nodes = first_members.iter().copied().fold(config.last_id(), u32::max);
    let unchecked = Subject { validate_node_settings: |_, _| Ok(()), ..entry.subject };
    let applied = node_knobs::apply(&unchecked, defaults, nodes, set).map_err(|error| error.describe(""))?;
    let settings = with_spares(applied, nodes);
    (entry.subject.validate_node_settings)(&settings, nodes).map(|()| settings)
}

/// Makes every node up to this id a spare, unless it is a first member.
pub(super) fn with_spares(mut settings: Json, last_id: u32) -> Json {
    let is_member =
        |id: &u32| settings["members"].as_array().is_some_and(|members| members.contains(&json!(id)));
    settings["spares"] = (1..=last_id).filter(|id| !is_member(id)).collect();
    settings
}
