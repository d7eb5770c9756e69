//! Decides whether a sweep makes asynchronous runs, and writes the notes that tell the user what the options
//! skip or change.
//!
//! Each seed simulates the algorithm once in virtual time. Normally it adds asynchronous runs,
//! which order deliveries and timers freely. Only those can boot an old disk: one that was replaced, and
//! comes back beside its replacement.
use synod_simulator::{Config, Fault, SweepSettings};

use super::Options;
use crate::{
    byzantine,
    draw::OLD_DISK_SHARE,
    load::{LARGE_VALUES_PREFIX, MIXED_PREFIX, OLD_DISK_PREFIX, SEARCH_PREFIX},
    node_knobs,
    subject::Subject,
};

impl Options {
    /// Returns notes on asynchronous runs that are skipped, on times that were fitted to a slow network, and
    /// on settings that are never mixed.
    pub fn notes(&self, subject: &Subject) -> Vec<String> {
        let mut notes = Vec::new();
        if let Some(why) = self.why_untimed_runs_are_skipped(subject) {
            let search = if self.has_search_settings() { ", and with them the guided search" } else { "" };
            notes.push(format!("the asynchronous runs are skipped{search}, because {why}"));
        }
        notes.extend(self.old_disk_note(subject));

        if let factor @ 2.. = self.overrides.slowdown() {
            let nodes = if self.overrides.slows_nodes(subject) {
                "and so are the nodes' timeouts"
            } else {
                "but the nodes' timeouts are not drawn; if they are too short, raise them with the settings node.*"
            };
            notes.push(format!(
                "the drawn times of clients and faults are multiplied by {factor} to fit network.delay, {nodes}"
            ));
        }
        // In a mixed run, nodes differ in some settings. This note lists the settings that may change, but
        // that those runs leave alone.
        notes.extend(self.mixed_note(subject));
        notes.extend(self.large_values_note(subject));
        notes
    }

    /// Returns whether the user has asked for runs with an old disk.
    pub(super) fn asks_for_old_disks(&self) -> bool {
        let Some((name, value)) = self.overrides.set.iter().rfind(|(name, _)| name == OLD_DISK_SHARE) else {
            return false;
        };

        // A scratch configuration parses the value, which is the share of the seeds that add such a run.
        let mut parsed = Config::new(0);
        parsed.set_knob(name, value).is_ok() && parsed.sweep.old_disk_share.is_some_and(|share| share > 0.0)
    }

    /// Returns a note for a user who has asked for runs with an old disk: why none boots, or that they are
    /// made although the other asynchronous runs are skipped.
    fn old_disk_note(&self, subject: &Subject) -> Option<String> {
        if !self.asks_for_old_disks() {
            return None;
        }
        if let Some(why) = why_no_old_disk_boots(subject) {
            return Some(format!("no old disk boots, because {why}"));
        }

        // A note is needed only if the other asynchronous runs are skipped.
        let are_others_skipped = self.why_untimed_runs_are_skipped(subject).is_some();
        are_others_skipped.then(|| {
            "the asynchronous runs with an old disk are still made; they draw their own settings, crashes and delays".to_owned()
        })
    }

    /// Returns whether the user has given a `search.*` setting, which configures the guided search.
    pub(crate) fn has_search_settings(&self) -> bool {
        self.overrides.set.iter().any(|(name, _)| name.starts_with(SEARCH_PREFIX))
    }

    /// Asynchronous runs delay messages, crash nodes and fire timers at will. They are skipped if the
    /// algorithm need not survive that, or if they would ignore what the user has asked for.
    fn why_untimed_runs_are_skipped(&self, subject: &Subject) -> Option<String> {
        // The prefixes select the settings for the nodes, Byzantine nodes, the guided search, nodes with different
        // settings, old disks, and large values.
        let applies_to_untimed_runs = |name: &str| {
            name.starts_with(node_knobs::PREFIX)
                || name.starts_with(byzantine::PREFIX)
                || name.starts_with(SEARCH_PREFIX)
                || name.starts_with(MIXED_PREFIX)
                || name.starts_with(OLD_DISK_PREFIX)
                || name.starts_with(LARGE_VALUES_PREFIX)
                || ["nodes", "liveness.operations"].contains(&name)
        };
        // The algorithm itself may rule asynchronous runs out, for example because its safety depends on its
        // timers.
        if let Some(why) = subject.why_only_timed {
            Some(why.to_owned())
        } else if self.overrides.scenario.is_some() {
            Some("they cannot follow a scenario".to_owned())
        } else if subject.faults.iter().any(|fault| !self.faults.contains(fault)) {
            Some("they cannot be limited to the chosen faults".to_owned())
        } else {
            let (name, _) = self.overrides.set.iter().find(|(name, _)| !applies_to_untimed_runs(name))?;
            Some(format!("they would ignore the setting {name}"))
        }
    }

    /// Returns the configuration for the asynchronous runs of a seed, given that of its timed run. Returns
    /// `None` if they are skipped.
    #[doc(hidden)]
    pub fn untimed_config(&self, subject: &Subject, timed: &Config) -> Option<Config> {
        let only_old_disk = self.why_untimed_runs_are_skipped(subject).is_some();
        // Only an asynchronous run can boot an old disk, so that run is still made if the user has asked for
        // it.
        if only_old_disk && timed.sweep.old_disk_share.is_none() {
            return None;
        }

        // Each asynchronous run draws its own number of nodes, unless the user has set one. The configuration
        // carries all restrictions.
        let keeps_size = self.overrides.set.iter().any(|(name, _)| name == "nodes");
        let node_overrides = node_knobs::node_overrides(None, &self.overrides.set);
        let sweep = SweepSettings { only_old_disk, keeps_size, node_overrides, ..timed.sweep.clone() };
        Some(Config { sweep, ..timed.clone() })
    }
}

pub(super) fn why_no_old_disk_boots(subject: &Subject) -> Option<&'static str> {
    if subject.faults.contains(&Fault::Wipe) {
        subject.why_only_timed
    } else {
        Some("the algorithm tolerates no lost disk")
    }
}
