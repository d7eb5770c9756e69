//! The settings of nodes on the command line: `--set node.window=8` sets `window` in the configuration of each node.
//!
//! A knob is a setting, and to turn it is to override it. An `Override` is a name and a value, both as text.
use serde_json::Value as Json;
use synod_simulator::{Config, KnobError, Override, Scenario};

use crate::{
    load::WorkloadParams,
    node_fields::{format_value, set_field},
    subject::Subject,
};

/// The prefix of node settings. The rest names a field of the node's configuration as the header of a trace has it under `node_config`:
/// `quorums.phase_2`.
pub const PREFIX: &str = "node.";

/// Returns whether a setting belongs to the nodes and not to the simulator.
pub fn is_of_nodes((name, _): &Override) -> bool {
    name.starts_with(PREFIX)
}

/// Returns the settings of the nodes in a scenario and on the command line, in the order in which they apply.
pub(crate) fn node_overrides(scenario: Option<&Scenario>, set: &[Override]) -> Vec<Override> {
    scenario.into_iter().flat_map(|it| &it.knobs).chain(set).filter(|it| is_of_nodes(it)).cloned().collect()
}

/// Corrects the names of settings that belong to the load: `node.type=tags` becomes `load.type=tags` if the nodes have no `type`
/// and the load has one.
pub fn named(subject: &Subject, set: impl IntoIterator<Item = Override>) -> Vec<Override> {
    let node = (subject.node)(&Config { nodes: subject.least_nodes.max(3), ..Config::new(0) });
    let corrected = |(name, value): Override| {
        let Some(word) = name.strip_prefix(PREFIX).filter(|path| !path.contains('.')) else {
            return (name, value);
        };
        let load = WorkloadParams::from([(word.to_owned(), value.clone())]);
        // `KnobError::Load` means that the workload has no such parameter. Any other result shows that it knows the name.
        let is_of_load = !matches!((subject.check_load)(&load), Err(KnobError::Load { .. }));
        match node.get(word) {
            None if is_of_load => (format!("load.{word}"), value),
            _ => (name, value),
        }
    };
    set.into_iter().map(corrected).collect()
}

/// Returns the default node settings of this run, with `set` applied.
///
/// # Errors
/// Fails if a setting is unknown, has an invalid value, or conflicts with the others.
pub fn turned(subject: &Subject, run: &Config, set: &[Override]) -> Result<Json, String> {
    turned_from(subject, (subject.node)(run), run.nodes, set)
}

/// Changes the settings `node` as `set` says.
///
/// # Errors
/// Fails as [`turned`] does.
pub fn turned_from(subject: &Subject, node: Json, nodes: u32, set: &[Override]) -> Result<Json, String> {
    apply(subject, node, nodes, set).map_err(|error| error.describe(&format!("--set {PREFIX}")))
}

/// Works like [`turned_from`], and leaves the wording of an error to the caller.
#[doc(hidden)]
pub fn apply(
    subject: &Subject,
    mut node: Json,
    nodes: u32,
    set: &[Override],
) -> Result<Json, InvalidSettings> {
    let mut applied = Vec::new();
    for (name, value) in set {
        let Some(path) = name.strip_prefix(PREFIX) else { continue };
        let setting = (path.to_owned(), value.clone());
        if let Err(reason) = set_field(subject.read_node, &mut node, path, value.trim()) {
            return Err(InvalidSettings { blamed: vec![setting], reason });
        }
        applied.push(setting);
    }
    (subject.validate)(&node, nodes).map_err(|reason| InvalidSettings { blamed: applied, reason })?;
    Ok(node)
}

/// Why settings of the nodes were refused.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct InvalidSettings {
    /// The settings that may be at fault, without [`PREFIX`].
    pub blamed: Vec<Override>,
    pub reason: String,
}

impl InvalidSettings {
    /// Formats the error, with `prefix` before the name of each setting.
    pub fn describe(self, prefix: &str) -> String {
        let blamed =
            Vec::from_iter(self.blamed.iter().map(|(name, value)| format!("{prefix}{name}={value}")));
        if blamed.is_empty() { self.reason } else { format!("{}: {}", blamed.join(" "), self.reason) }
    }
}

/// Lists the settings of a node, one per line, as `--set` takes them: `node.window = 8`.
pub fn listed(node: &Json) -> String {
    let fields = node.as_object().into_iter().flatten();
    fields.map(|(name, value)| format!("{PREFIX}{name} = {}\n", format_value(value))).collect()
}
