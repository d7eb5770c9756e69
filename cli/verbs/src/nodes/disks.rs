//! Lost disks of real nodes: the settings that they call for, which nodes can survive one, and the advice for
//! those that cannot.
//!
//! `--replaced-disk N` lets a node rejoin with its Nth replacement disk. Whether that is safe follows from
//! what the algorithm declares to the simulator: it must tolerate `Fault::Wipe` (an erased disk), and its
//! `tolerance` lists the nodes that must never fail (`spared`) or lose data (`keep_disks`).
use anyhow::anyhow;
use serde_json::Value as Json;
use synod_lab_core::Entry;
use synod_protocol::NodeId;
use synod_runtime::{Error, LogError};
use synod_simulator::Fault;

use super::{join, node_id, recovery};
use crate::failure::Failure;

const RESTORE_ADVICE: &str = ". If most nodes have lost their folders, or a master has, the cluster cannot recover: make a new one from the \
                       surviving folders or from a backup, with `synod admin restore`";

/// The value of `--replaced-disk`: `next`, `n2`, `1`, or `n2:1`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Replaced {
    /// `None`: whichever node gets the option.
    pub(super) node: Option<NodeId>,
    /// `None`: the node asks its peers for the number.
    pub(super) disk: Option<u64>,
}

/// The option has this value if it is given without one.
pub(super) const NEXT: &str = "next";

pub(super) fn replaced(text: &str) -> Result<Replaced, String> {
    let (node, disk) = match text.split_once(':') {
        Some((node, disk)) => (Some(node), disk),
        None if text != NEXT && text.starts_with('n') => (Some(text), NEXT),
        None => (None, text),
    };
    let number = disk.parse().ok().filter(|disk| (1..=1_000).contains(disk));
    if number.is_none() && disk != NEXT {
        return Err("write no value, a node such as n2, or a whole number from 1 to 1000, alone or after its node: n2:1".into());
    }
    Ok(Replaced { node: node.map(node_id).transpose()?.map(NodeId), disk: number })
}

/// Returns the settings that `Simulated::losing_disks` changes, by name and with their new values.
pub(super) fn settings(entry: &Entry, nodes: u32) -> Vec<(String, Json)> {
    let without_wipes = synod_simulator::Config { nodes, ..synod_simulator::Config::new(0) };
    let with_wipes = without_wipes.clone().with_faults(&[Fault::Wipe]);
    changes(
        "",
        &(entry.subject.default_node_settings)(&without_wipes),
        &(entry.subject.default_node_settings)(&with_wipes),
    )
}

fn changes(name: &str, before: &Json, after: &Json) -> Vec<(String, Json)> {
    match after {
        _ if before == after => Vec::new(),
        Json::Object(fields) => fields
            .iter()
            .flat_map(|(field, after)| changes(&format!("{name}.{field}"), &before[field], after))
            .collect(),
        _ => vec![(name.trim_start_matches('.').to_owned(), after.clone())],
    }
}

/// Says why this node cannot rejoin after the loss of its disk, if it cannot.
pub(super) fn obstacle(entry: &Entry, node_config: &Json, nodes: u32, id: NodeId) -> Option<String> {
    let algorithm = entry.name();
    let setting = |name: &str| name.split('.').fold(node_config, |json, field| &json[field]);
    if !entry.subject.faults.contains(&Fault::Wipe) {
        let replacement = if super::declared(entry).reconfigures() {
            ", and put a node with a new id in its place by `synod admin members`"
        } else {
            ""
        };
        return Some(format!(
            "a node of {algorithm} cannot rejoin after the loss of its disk; continue without {id}{replacement}"
        ));
    }

    // The settings may name other masters than those that the simulator spares.
    let keeps_its_disk = match (setting("master"), setting("masters.members")) {
        (Json::Number(master), _) => *master == id.0.into(),
        (_, Json::Array(masters)) => masters.contains(&id.0.into()),
        _ => {
            let tolerance = (entry.subject.fault_tolerance)(&Default::default(), nodes);
            tolerance.spared.contains(&id) || tolerance.keep_disks.contains(&id)
        }
    };
    if keeps_its_disk {
        return Some(format!(
            "{id} is a master of this {algorithm} cluster, and cannot rejoin after the loss of its disk: no server knows what it decided"
        ));
    }

    // A node rejoins with the help of the others, and the one survivor of two nodes is no majority. That
    // suffices only if the cluster has spares, or keeps each key on both nodes.
    let has_spares = setting("spares").as_array().is_some_and(|spares| !spares.is_empty());
    if nodes <= 2 && !has_spares && setting("replicas").as_u64() < Some(2) {
        let or_join = if join::is_possible(entry) {
            ". If the cluster has grown, put a running member into the config"
        } else {
            ""
        };
        return Some(format!(
            "{id} cannot rejoin after the loss of its disk: too few other nodes are left to let it in{or_join}"
        ));
    }

    let (name, value) = settings(entry, nodes).into_iter().find(|(name, value)| setting(name) != value)?;
    Some(format!(
        "a node of {algorithm} can rejoin after the loss of its disk only with the setting {name} = {value}"
    ))
}

/// The errors about lost data advise `--replaced-disk`. This replaces that advice with the obstacle, and adds
/// how to recover a cluster that has lost too many folders.
pub(super) fn advise(error: Error, entry: &Entry, obstacle: Option<String>) -> Failure {
    let text = error.to_string();
    let before = |advice| text.split_once(advice).map(|(facts, _)| facts);
    let facts = match &error {
        Error::Refused(_) => before(", or start the node with"),
        Error::Log(LogError::Damaged { .. }) => before(": start it with"),
        Error::Log(LogError::Foreign { .. }) => before(", or move the folder").or(before(", or replace the")),
        _ => None,
    };
    let Some(facts) = facts else { return error.into() };
    let advice = obstacle.map_or_else(|| text.clone(), |obstacle| format!("{facts}; {obstacle}"));
    let way_out = match recovery::find(entry.name()) {
        Some(_) => RESTORE_ADVICE,
        None => "",
    };
    Failure { error: anyhow!("{advice}{way_out}"), ..error.into() }
}
