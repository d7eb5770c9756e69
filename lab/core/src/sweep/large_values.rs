//! Draws the run with large values on slow links, which some seeds of a sweep add to their timed run.
//!
//! Only an algorithm that [promises](crate::LargeValues) progress there gets one. The run has the default
//! settings of the nodes, because a drawn limit or timeout may rightly be too tight for the link.
use std::time::Duration;

use serde_json::Value as Json;
use synod_simulator::{
    Client, Config, ConfigError, Draws, Fault, LivenessGoal, LivenessPromise, Override, Site, Strikes,
};

use super::Options;
use crate::{configure::configure, load::LARGE_VALUES_PREFIX, promise::Scale, subject::Subject};

/// The share of the seeds that add the run, unless the user sets `large_values.share`.
const DEFAULT_SHARE: f64 = 0.125;

/// The key of this module's random stream, among those that draw a seed's configuration (`Site::Swarm`).
const LARGE_VALUES_KEY: u64 = 1_012;

/// This many values are written while faults are injected, and as many must be written after the heal.
const WRITES: u32 = 24;

/// The deadline allows a value to cross a link this many times: in an entry, in a snapshot, and once more
/// after a change of leader.
const CROSSINGS: u32 = 3;

impl Options {
    /// Returns the configuration and the nodes' settings of a seed's run with large values, given the
    /// configuration of its timed run. Returns `None` if the seed has no such run.
    pub(crate) fn large_values_run(
        &self,
        subject: &Subject,
        timed: &Config,
    ) -> Result<Option<(Config, Json)>, ConfigError> {
        let Some(scale) = (subject.large_values)() else { return Ok(None) };

        // A user who chooses faults, a scenario or settings gets this run only by asking for it.
        let is_default_sweep = self.overrides.scenario.is_none()
            && self.overrides.set.is_empty()
            && subject.faults.iter().all(|fault| self.faults.contains(fault));
        let default_share = if is_default_sweep { DEFAULT_SHARE } else { 0.0 };
        if !is_in_share(timed.seed, timed.sweep.large_values_share.unwrap_or(default_share)) {
            return Ok(None);
        }

        let draws = &mut Draws::new(timed.seed, Site::Swarm, LARGE_VALUES_KEY, 0);
        let (mut config, mut settings) = draw_run(subject, timed.seed, &self.faults, scale, draws);
        settings.extend(self.overrides.set.iter().cloned());
        let node_settings = configure(subject, &mut config, &settings).map_err(ConfigError::Nodes)?;
        Ok(Some((config, node_settings)))
    }

    /// Tells a user who has set `large_values.share` that the algorithm has no such runs.
    pub(super) fn large_values_note(&self, subject: &Subject) -> Option<String> {
        let is_asked_for = self.overrides.set.iter().any(|(name, _)| name.starts_with(LARGE_VALUES_PREFIX));
        let note = "no run has large values, because the algorithm has no `Promise::with_large_values`";
        (is_asked_for && (subject.large_values)().is_none()).then(|| note.to_owned())
    }
}

/// Picks seeds at even distances, so that a short sweep has its share too.
fn is_in_share(seed: u64, share: f64) -> bool {
    let picked_below = |count: u64| (count as f64 * share).floor();
    let position = seed % 1_000_000;
    picked_below(position + 1) > picked_below(position)
}

/// Draws a configuration, and the settings that complete it.
fn draw_run(
    subject: &Subject,
    seed: u64,
    faults: &[Fault],
    scale: Scale,
    draws: &mut Draws,
) -> (Config, Vec<Override>) {
    // Half of the runs have no fault, so that their deadline can be tight.
    let mut chosen_faults = Vec::new();
    if draws.chance(0.5) {
        let sets: [&[Fault]; 3] = [&[Fault::Crash], &[Fault::Partition], &[Fault::Crash, Fault::Partition]];
        let set = draws.pick(&sets).copied().unwrap_or_default();
        chosen_faults.extend(set.iter().filter(|fault| faults.contains(fault)));
    }

    // The largest value takes `transfer` on a slow link. Smaller ones share a message, and the smallest are
    // shorter than a piece. It takes more clients to fill a link with those.
    let mut pick = |among: &[u32]| draws.pick(among).copied().unwrap_or(1);
    let nodes = pick(&[3, 3, 4, 5]).max(subject.min_nodes);
    let fraction = pick(&[1, 1, 1, 1, 4, 20]);
    let clients = if fraction > 4 { 40 } else { pick(&[4, 12, 12]) };
    let transfer = scale.slowest / pick(&[1, 1, 2, 4]);
    let bytes_per_second = (scale.bytes as f64 / transfer.as_secs_f64()).ceil() as u64;
    let time_per_value = transfer / fraction;
    let slow_links = match pick(&[0, 0, 1, 2, 3]).min(nodes) {
        0 => bytes_per_second.to_string(),
        node => format!("{bytes_per_second} to n{node}"),
    };

    // After faults, a node may lack all earlier values, and a client may first ask each node that is cut off.
    // Without faults, the first phase lasts until its values are written, and only open calls are left over.
    let try_for = (4 * transfer).max(Duration::from_millis(400));
    let mut safety = Duration::from_secs(1) + time_per_value * WRITES;
    let mut within = try_for * nodes + time_per_value * (WRITES + clients) * CROSSINGS;
    if chosen_faults.is_empty() {
        safety += subject.serves_within;
    } else {
        within += subject.serves_within / 2 + time_per_value * WRITES * CROSSINGS;
    }

    let base = Config::new(seed);
    let think = Duration::ZERO..Duration::from_millis(2);
    let mut config = Config {
        nodes,
        clients,
        operations: WRITES.into(),
        safety,
        liveness: LivenessGoal::new(WRITES.into(), within),
        client: Client { think, try_for, give_up_after: within, ..base.client.clone() },
        ..base
    };
    config.liveness.promise = Some(LivenessPromise::UnderLoad);

    // A fault may last for most of the phase, so that a node misses many values.
    for fault in chosen_faults {
        let strikes = Strikes { pause: safety / 16..safety / 2, lasts: safety / 8..safety };
        config.nemesis.strikes.insert(fault, strikes);
    }

    let mut settings = vec![
        ("client.value_bytes".to_owned(), (scale.bytes / fraction as usize).max(1).to_string()),
        ("network.slow_links".to_owned(), slow_links),
    ];
    for &(name, value) in scale.settings {
        settings.push((name.to_owned(), value.to_owned()));
    }
    (config, settings)
}
