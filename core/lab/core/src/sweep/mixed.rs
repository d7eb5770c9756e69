//! Decides which seeds of a sweep also test a rolling change of the configuration.
//!
//! Each seed has one ordinary simulation, its timed run. A share of the seeds add a mixed run, in which nodes
//! restart with new values of some settings while the others keep the old ones. Only settings that the
//! algorithm declares free to change are varied.
use std::{collections::BTreeSet, ops::Range};

use synod_simulator::Config;
use synod_simulator::Mixed;

use super::Options;
use crate::{
    draw::{mixed_run, try_draw},
    load::MIXED_PREFIX,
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
    /// Returns the configuration of a seed's mixed run, given that of its timed run. Returns `None` if the
    /// seed has none.
    #[doc(hidden)]
    pub fn mixed_config(&self, subject: &Subject, timed: &Config) -> Option<Config> {
        // A user who restricts the faults or gives a scenario gets no mixed runs unless a setting asks for
        // them.
        let has_all_faults = self.overrides.scenario.is_none()
            && subject.faults.iter().all(|fault| self.faults.contains(fault));
        let default_share =
            if has_all_faults || timed.mixed != Mixed::default() { DEFAULT_SHARE } else { 0.0 };
        let share = timed.mixed.share.unwrap_or(default_share);
        mixed_run(subject, timed, &self.faults, &self.overrides, share)
    }

    /// Draws the mixed runs of this sweep, without running them.
    ///
    /// # Errors
    /// Nodes may differ in a setting that none of these runs changes.
    #[doc(hidden)]
    pub fn check_all_settings_vary(&self, subject: &Subject) -> Result<(), String> {
        let seeds = self.seeds.from..self.seeds.to;
        let mut unchanged = self.unchanged(subject, seeds, &|timed| self.mixed_config(subject, timed));
        unchanged.retain(|setting| subject.mixing.may_differ(setting));
        if unchanged.is_empty() {
            return Ok(());
        }
        Err(format!(
            "no run changes these free settings node by node: {}. Sweep more seeds, offer new values by `Deployment::alternatives`, or \
             declare them fixed",
            unchanged.join(", ")
        ))
    }

    /// Tells a user who has set `mixed.share` which free settings the mixed runs leave alone.
    pub(super) fn mixed_note(&self, subject: &Subject) -> Option<String> {
        if !self.overrides.set.iter().any(|(name, _)| name.starts_with(MIXED_PREFIX)) {
            return None;
        }

        // No note is needed if mixed runs are off, or if the settings already give the new values.
        let (timed, _) = try_draw(subject, 0, &self.faults, &self.overrides).ok()?;
        let mixing_is_on = timed.mixed.share.is_some_and(|share| share > 0.0);
        if !mixing_is_on || !timed.mixed.new_values.is_empty() {
            return None;
        }

        if (subject.mixing.declared)().free().next().is_none() {
            return Some(
                "there are no mixed runs, because `Simulated::deployment` declares no free setting"
                    .to_owned(),
            );
        }

        let mixed = |timed: &Config| mixed_run(subject, timed, &self.faults, &self.overrides, EVERY_SEED);
        let names = self.unchanged(subject, 0..SAMPLED_SEEDS, &mixed).join(", ");
        (!names.is_empty())
            .then(|| format!("in a sample of {SAMPLED_SEEDS} seeds, no mixed run changes {names}"))
    }

    /// Returns the free settings that none of these seeds changes. `mixed` draws the mixed run of a timed
    /// one.
    fn unchanged(
        &self,
        subject: &Subject,
        seeds: Range<u64>,
        mixed: &dyn Fn(&Config) -> Option<Config>,
    ) -> Vec<String> {
        let mut all = BTreeSet::new();
        let mut changed = BTreeSet::new();
        for seed in seeds {
            let Ok((timed, node_settings)) = try_draw(subject, seed, &self.faults, &self.overrides) else {
                continue;
            };
            all.extend(leaves(&node_settings).into_iter().map(|(setting, _)| setting));
            let run = mixed(&timed).unwrap_or(timed);
            if run.mixed.is_on() {
                changed.extend(run.mixed.new_values.keys().cloned());
            }
        }

        // A setting also counts as changed if a structure that contains it has changed.
        let declared = (subject.mixing.declared)();
        all.retain(|setting| {
            declared.may_change(setting) == Some(true)
                && !changed.iter().any(|outer| is_within(setting, outer))
        });
        all.into_iter().collect()
    }
}
