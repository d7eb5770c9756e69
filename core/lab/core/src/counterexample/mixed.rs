//! Describes and shrinks the settings of a mixed run, in which each node boots with the old or the new values
//! of some settings.
//!
//! A mixed run imitates a rolling change of the configuration. `Mixed::boots` says for each boot of a
//! node whether it has the new values. The last item also applies to all later boots, and an empty list means
//! that the node always has the old values.
use synod_protocol::NodeId;
use synod_simulator::Config;
use synod_simulator::Mixed;

use super::{Counterexample, Schedule};
use crate::node_fields::{field, format_value};

impl Counterexample {
    /// Returns the simulator's configuration, if the counterexample's schedule is a timed run with mixed
    /// settings.
    fn mixed_config(&self) -> Option<&Config> {
        let Schedule::Timed(config) = self.schedule() else { return None };
        config.mixed.is_on().then_some(config)
    }

    /// Returns the lines of a report that say which settings change, and when each node gets the new values.
    pub(super) fn mixed_settings(&self) -> Vec<String> {
        let Some(config) = self.mixed_config() else { return Vec::new() };
        let mut old_settings = self.node.clone();
        let mut lines = Vec::new();
        for (setting, new) in &config.mixed.new_values {
            let old = field(&mut old_settings, setting).map(|old| format_value(old)).unwrap_or_default();
            lines.push(format!("    · node.{setting} changes from {old} to {new}"));
        }

        let old_or_new = |is_new: bool| if is_new { "new" } else { "old" };
        for id in (1..=config.nodes).map(NodeId) {
            let restarts = 0;
            let mut line = format!(
                "    · {id} starts with the {} values",
                old_or_new(config.mixed.has_new_values(id, restarts))
            );
            for (boots, restart) in config.mixed.boots(id).windows(2).zip(1..) {
                if boots[0] != boots[1] {
                    line += &format!(", gets the {} ones at restart {restart}", old_or_new(boots[1]));
                }
            }
            lines.push(line);
        }
        lines
    }

    /// Says how to declare that a setting must not be changed in this way.
    pub(super) fn mixed_note(&self) -> Vec<String> {
        if self.mixed_config().is_none() || !self.is_violated() {
            return Vec::new();
        }
        vec![
            "  note: a free setting may be changed node by node. If nodes must agree on it, name it in".to_owned(),
            "        `Simulated::SAME_ON_ALL_NODES`. If the new value is wrong, refuse it in `Algorithm::validate`.".to_owned(),
        ]
    }
}

/// Lists the shrinker's candidates: the configurations that have fewer new values, or fewer boots with them.
pub(super) fn simpler_mixes(config: &Config) -> Vec<Config> {
    if !config.mixed.is_on() {
        return Vec::new();
    }
    let mut candidates = Vec::new();
    let mut add_candidate = |edit: &dyn Fn(&mut Config)| {
        let mut candidate = config.clone();
        edit(&mut candidate);
        candidates.push(candidate);
    };

    // The simplest candidate changes no setting on any node.
    add_candidate(&|candidate| candidate.mixed = Mixed::default());
    // Each of these candidates leaves one setting at its old value.
    for setting in config.mixed.new_values.keys() {
        add_candidate(&|candidate| _ = candidate.mixed.new_values.remove(setting));
    }

    for id in (1..=config.nodes).map(NodeId) {
        let boots = config.mixed.boots(id);
        // A node with a shorter list keeps its values through the later restarts.
        for length in 0..boots.len() {
            add_candidate(&|candidate| candidate.mixed.set_boots(id, &boots[..length]));
        }
        // A node that starts with its later values may not need its restart.
        for skipped in 1..boots.len() {
            add_candidate(&|candidate| candidate.mixed.set_boots(id, &boots[skipped..]));
        }
    }
    candidates
}
