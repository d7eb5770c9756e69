//! Decides which seeds of a sweep also test a rolling change of the configuration.
//!
//! Each seed has one ordinary simulation, its timed run. A share of the seeds add a mixed run, in which nodes restart with new values of
//! some settings while the others keep the old ones. Only settings that the algorithm declares free to change are varied.
//!
//! `subject` is the algorithm under test, and `overrides` has the user's scenario and settings. A configuration's `extra().mixed` holds its
//! settings `mixed.*`, and `new_values` lists the node settings that change in its run.
use std::collections::BTreeSet;

use synod_simulator::Config;

use super::Options;
use crate::{
    draw::{mixed_run, try_draw},
    load::{MIXED_PREFIX, compat::asks_for_mixing},
    node_fields::{is_within, leaves},
    subject::Subject,
};

/// The share of the seeds that add a mixed run, unless the user sets `mixed.share`.
const DEFAULT_SHARE: f64 = 0.25;
/// This share gives every seed a mixed run.
const EVERY_SEED: f64 = 1.0;

/// `mixed_note` looks at this many seeds.
const SAMPLED_SEEDS: u64 = 100;

impl Options {
    /// Returns the configuration of a seed's mixed run, given that of its timed run. Returns `None` if the seed has none.
    #[doc(hidden)]
    pub fn mixed_config(&self, subject: &Subject, timed: &Config) -> Option<Config> {
        // A user who chooses the faults does not expect this further one.
        let has_all_faults =
            self.overrides.scenario.is_none() && subject.faults.iter().all(|it| self.faults.contains(it));
        let default_share = if has_all_faults || asks_for_mixing(timed) { DEFAULT_SHARE } else { 0.0 };
        mixed_run(
            subject,
            timed,
            &self.faults,
            &self.overrides,
            timed.extra().mixed.share.unwrap_or(default_share),
        )
    }

    /// Tells a user who has set `mixed.share` which free settings the mixed runs leave alone.
    pub(super) fn mixed_note(&self, subject: &Subject) -> Option<String> {
        self.overrides.set.iter().find(|(name, _)| name.starts_with(MIXED_PREFIX))?;
        // The algorithm declares which of its settings may differ between nodes. Those are the free ones.
        let change_rules = (subject.table().mixing.declared)();
        let mut unchanged = BTreeSet::new();
        let mut changed = BTreeSet::new();
        for seed in 0..SAMPLED_SEEDS {
            // `try_draw` returns the configurations of the simulator and of the nodes that the sweep uses for this seed.
            let (timed, node_settings) = try_draw(subject, seed, &self.faults, &self.overrides).ok()?;
            // No note is needed if mixed runs are off, or if the settings already give the new values.
            timed.extra().mixed.share.filter(|share| *share > 0.0 && timed.new_values().next().is_none())?;
            // The settings form a JSON tree. Every leaf counts as unchanged, until the changed ones are removed below.
            unchanged.extend(leaves(&node_settings).into_iter().map(|(setting, _)| setting));
            if let Some(mixed) = mixed_run(subject, &timed, &self.faults, &self.overrides, EVERY_SEED) {
                changed.extend(mixed.new_values().map(|(setting, _)| setting.to_owned()));
            }
        }
        if change_rules.free().next().is_none() {
            return Some(
                "there are no mixed runs, because `Simulated::deployment` declares no free setting"
                    .to_owned(),
            );
        }
        // A leaf also changes if a setting that contains it does.
        unchanged.retain(|it| {
            change_rules.may_change(it) == Some(true) && !changed.iter().any(|other| is_within(it, other))
        });
        let names = Vec::from_iter(unchanged).join(", ");
        (!names.is_empty())
            .then(|| format!("in a sample of {SAMPLED_SEEDS} seeds, no mixed run changes {names}"))
    }
}
