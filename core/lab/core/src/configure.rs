//! Completes a run's configuration with the settings that a user or a sweep gives.
use serde_json::Value;
use synod_simulator::{Config, Fault, Override};

use crate::{draw::check_size, node_knobs, subject::Subject};

/// Changes a configuration as `--set` does, adapts it to the algorithm's fault model, and returns the
/// settings of its nodes.
///
/// # Errors
/// Fails if a setting is invalid, or the algorithm needs more nodes.
pub fn configure(subject: &Subject, config: &mut Config, overrides: &[Override]) -> Result<Value, String> {
    for (name, value) in overrides.iter().filter(|setting| !node_knobs::is_node_setting(setting)) {
        config.set_knob(name, value).map_err(|error| format!("--set {name}={value}: {error}"))?;
    }

    check_size(subject, config)?;
    (subject.validate_workload)(&config.load).map_err(|error| error.to_string())?;
    config.tolerance = (subject.fault_tolerance)(&config.load, config.nodes);
    config.process.may_wipe = subject.faults.contains(&Fault::Wipe);

    // This applies the `node.` settings. They can raise the number of nodes that progress needs, for example
    // through a larger quorum.
    let node_settings = node_knobs::defaults_with_overrides(subject, config, overrides)?;
    // A run may restart nodes with changed settings. This validates those.
    subject.mixing.new_settings(config, &node_settings)?;
    config.tolerance.needed = config.tolerance.needed.max((subject.nodes_needed_to_serve)(&node_settings));
    Ok(node_settings)
}
