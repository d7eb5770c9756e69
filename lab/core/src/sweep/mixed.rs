//! Decides which seeds of a sweep add a mixed run, in which nodes differ in the settings that may change at a restart.
use std::collections::BTreeSet;

use synod_simulator::Config;

use super::Options;
use crate::{
    draw::{mixed_run, try_draw},
    load::{MIXED, compat::asks_for_mixing},
    node_fields::{is_within, leaves},
    subject::Subject,
};

/// The default of `mixed.share`.
const DEFAULT_SHARE: f64 = 0.25;

/// The note on settings that never differ looks at this many seeds.
const SAMPLES: u64 = 100;

impl Options {
    /// Returns the configuration of a seed's mixed run, given that of its timed run. Returns `None` if the seed has none.
    #[doc(hidden)]
    pub fn mixed_config(&self, subject: &Subject, timed: &Config) -> Option<Config> {
        // A user who chooses the faults does not expect this further one.
        let has_all_faults =
            self.overrides.scenario.is_none() && subject.faults.iter().all(|it| self.faults.contains(it));
        let default = if has_all_faults || asks_for_mixing(timed) { DEFAULT_SHARE } else { 0.0 };
        mixed_run(subject, timed, &self.faults, &self.overrides, timed.extra().mixed.share.unwrap_or(default))
    }

    /// Tells a user who has set `mixed.share` which free settings the mixed runs leave alone.
    pub(super) fn mixed_note(&self, subject: &Subject) -> Option<String> {
        self.overrides.set.iter().find(|(name, _)| name.starts_with(MIXED))?;
        let declared = (subject.table().mixing.declared)();
        let mut unchanged = BTreeSet::new();
        let mut changed = BTreeSet::new();
        for seed in 0..SAMPLES {
            let (timed, node_settings) = try_draw(subject, seed, &self.faults, &self.overrides).ok()?;
            // No note is needed if mixed runs are off, or if the settings already give the new values.
            timed.extra().mixed.share.filter(|share| *share > 0.0 && timed.new_values().next().is_none())?;
            unchanged.extend(leaves(&node_settings).into_iter().map(|(setting, _)| setting));
            if let Some(mixed) = mixed_run(subject, &timed, &self.faults, &self.overrides, 1.0) {
                changed.extend(mixed.new_values().map(|(setting, _)| setting.to_owned()));
            }
        }
        if declared.free().next().is_none() {
            return Some(
                "there are no mixed runs, because `Simulated::deployment` declares no free setting"
                    .to_owned(),
            );
        }
        unchanged.retain(|it| {
            declared.may_change(it) == Some(true) && !changed.iter().any(|other| is_within(it, other))
        });
        let names = Vec::from_iter(unchanged).join(", ");
        (!names.is_empty()).then(|| format!("in a sample of {SAMPLES} seeds, no mixed run changes {names}"))
    }
}
