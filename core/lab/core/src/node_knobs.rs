//! The settings of nodes on the command line: `--set node.window=8` sets `window` in the configuration of
//! each node.
use serde_json::Value as Json;
use synod_simulator::{Config, KnobError, Override, Scenario};

use crate::{
    load::WorkloadParams,
    node_fields::{format_value, set_field},
    subject::Subject,
};

/// The prefix of node settings. The rest names a field of the node's configuration as the header of a trace
/// has it under `node_config`: `quorums.phase_2`.
pub const PREFIX: &str = "node.";

/// Returns whether a setting belongs to the nodes and not to the simulator.
pub(crate) fn is_node_setting((name, _): &Override) -> bool {
    name.starts_with(PREFIX)
}

/// Returns the settings of the nodes in a scenario and on the command line, in the order in which they apply.
pub(crate) fn node_overrides(scenario: Option<&Scenario>, overrides: &[Override]) -> Vec<Override> {
    scenario
        .into_iter()
        .flat_map(|scenario| &scenario.knobs)
        .chain(overrides)
        .filter(|setting| is_node_setting(setting))
        .cloned()
        .collect()
}

/// Corrects the names of settings that belong to the workload: `node.type=tags` becomes `load.type=tags` if
/// the nodes have no `type` and the workload has one.
pub fn with_corrected_names(
    subject: &Subject,
    overrides: impl IntoIterator<Item = Override>,
) -> Vec<Override> {
    let node_config =
        (subject.default_node_settings)(&Config { nodes: subject.min_nodes.max(3), ..Config::new(0) });
    let corrected = |(name, value): Override| {
        let Some(field) = name.strip_prefix(PREFIX).filter(|path| !path.contains('.')) else {
            return (name, value);
        };
        let load = WorkloadParams::from([(field.to_owned(), value.clone())]);
        // `KnobError::Load` means that the workload has no such parameter. Any other result shows that it
        // knows the name.
        let is_workload_param = !matches!((subject.validate_workload)(&load), Err(KnobError::Load { .. }));
        match node_config.get(field) {
            None if is_workload_param => (format!("load.{field}"), value),
            _ => (name, value),
        }
    };
    overrides.into_iter().map(corrected).collect()
}

/// Returns the default node settings of this run, with `overrides` applied.
///
/// # Errors
/// Fails if a setting is unknown, has an invalid value, or conflicts with the others.
pub fn defaults_with_overrides(
    subject: &Subject,
    run: &Config,
    overrides: &[Override],
) -> Result<Json, String> {
    with_overrides(subject, (subject.default_node_settings)(run), run.nodes, overrides)
}

/// Applies the `node.*` settings among `overrides` to `node_config`, and validates the result for a cluster
/// of this size.
///
/// # Errors
/// Fails as [`defaults_with_overrides`] does.
pub fn with_overrides(
    subject: &Subject,
    node_config: Json,
    nodes: u32,
    overrides: &[Override],
) -> Result<Json, String> {
    apply(subject, node_config, nodes, overrides).map_err(|error| error.describe(&format!("--set {PREFIX}")))
}

/// Works like [`with_overrides`], and leaves the wording of an error to the caller.
#[doc(hidden)]
pub fn apply(
    subject: &Subject,
    mut node_config: Json,
    nodes: u32,
    overrides: &[Override],
) -> Result<Json, InvalidSettings> {
    let mut applied = Vec::new();
    for (name, value) in overrides {
        let Some(path) = name.strip_prefix(PREFIX) else { continue };
        let setting = (path.to_owned(), value.clone());
        // Each edit must leave the JSON readable as the algorithm's configuration. Conflicts are checked
        // after the loop.
        if let Err(reason) = set_field(subject.parse_node_settings, &mut node_config, path, value.trim()) {
            return Err(InvalidSettings { blamed: vec![setting], reason });
        }
        applied.push(setting);
    }

    (subject.validate_node_settings)(&node_config, nodes)
        .map_err(|reason| InvalidSettings { blamed: applied, reason })?;
    Ok(node_config)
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
pub fn listed(node_config: &Json) -> String {
    let fields = node_config.as_object().into_iter().flatten();
    fields.map(|(name, value)| format!("{PREFIX}{name} = {}\n", format_value(value))).collect()
}
