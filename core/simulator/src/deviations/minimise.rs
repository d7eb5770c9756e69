//! Shrinks a failing run whose violation depends on timing: to fewer deviations, a smaller cluster, and
//! rounder values.
//!
//! A deviation is one difference from a fault-free run without calls: an injected fault (`Strike`), a
//! client's call, or a random value (`Draw`), such as the delay of one packet.
use std::time::Duration;

use synod_protocol::{ClientId, Time};

use super::{Call, Deviation, Draw, Strike, StrikeKind};
use crate::Config;
use crate::draw::Site;
use crate::shrinking::{Progress, report_progress};
use synod_protocol_harness::removal::{Trial, remove_chunks, remove_pairs};

/// The caller's verdict on one trial run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrialResult {
    /// Whether the run ends in the target violation.
    pub fails: bool,
    /// The number of steps in the run, which count towards the shrinking budget.
    pub steps: u64,
}

/// The smallest run that was found.
#[derive(Clone, Debug, PartialEq)]
pub struct Minimised {
    /// The configuration that replays the run, with the remaining [deviations](Config::deviations).
    pub config: Config,
    /// The number of deviations before shrinking.
    pub before: usize,
    /// How many runs were made.
    pub tries: u64,
    /// Whether shrinking stopped at its limit before it reached a minimum.
    pub is_cut_short: bool,
}

/// Removing pairs is also tried for up to this many deviations.
const PAIRS_UP_TO: usize = 24;

/// Minimises the deviations of a configuration that [`record_deviations`](super::record_deviations) made. The
/// same run gives the same result, to the byte.
///
/// `smaller` removes a node from a cluster, if the cluster may be smaller.
/// `step_budget` is how many steps may be made in all runs; some millions take a second.
///
/// Returns `None` if the run that the deviations describe does not fail.
pub fn minimise(
    config: Config,
    step_budget: u64,
    smaller: impl Fn(&Config) -> Option<Config>,
    mut run_trial: impl FnMut(&Config) -> TrialResult,
) -> Option<Minimised> {
    run_passes(config, step_budget, &smaller, &mut run_trial)
}

type RemoveNode<'a> = &'a dyn Fn(&Config) -> Option<Config>;

fn run_passes(
    config: Config,
    step_budget: u64,
    smaller: RemoveNode<'_>,
    run_trial: &mut dyn FnMut(&Config) -> TrialResult,
) -> Option<Minimised> {
    let before = config.deviations.as_ref().map_or(0, Vec::len);
    let mut shrinker = Shrinker { config, run_trial, step_budget, steps: 0, tries: 0 };
    if !shrinker.fails(&shrinker.config.clone()) {
        return None;
    }

    // The run may fail without any deviation, so try that first.
    shrinker.try_without(&|_| true);

    loop {
        let last = shrinker.config.clone();
        shrinker.shrink_config(smaller);
        shrinker.remove_whole_kinds();
        shrinker.remove(remove_chunks);
        if shrinker.deviations().len() <= PAIRS_UP_TO {
            shrinker.remove(remove_pairs);
        }

        // The next two steps copy the list for each candidate, which is slow even if none is tried.
        if shrinker.is_budget_spent() {
            break;
        }
        shrinker.round_values();
        shrinker.renumber_calls();
        if shrinker.config == last || shrinker.is_budget_spent() {
            break;
        }
    }

    let is_cut_short = shrinker.is_budget_spent();
    Some(Minimised { config: shrinker.config, before, tries: shrinker.tries, is_cut_short })
}

struct Shrinker<'a> {
    /// The simplest configuration so far whose run fails.
    config: Config,
    run_trial: &'a mut dyn FnMut(&Config) -> TrialResult,
    step_budget: u64,
    steps: u64,
    tries: u64,
}

impl Shrinker<'_> {
    fn is_budget_spent(&self) -> bool {
        self.steps >= self.step_budget
    }

    fn fails(&mut self, config: &Config) -> bool {
        if self.is_budget_spent() {
            return false;
        }

        let TrialResult { fails, steps } = (self.run_trial)(config);
        self.tries += 1;
        // Count one extra step, so that even trials without steps exhaust the budget.
        self.steps += steps + 1;

        // The caller's progress monitor may stop the search, but only after the violation was reproduced.
        if (fails || self.tries > 1)
            && !report_progress(Progress { tries: self.tries, length: self.deviations().len() })
        {
            self.step_budget = 0;
        }
        fails
    }

    /// Adopts the candidate if its run fails.
    fn keep_if_failing(&mut self, candidate: Config) -> bool {
        let fails = candidate != self.config && self.fails(&candidate);
        if fails {
            self.config = candidate;
        }
        fails
    }

    fn deviations(&self) -> &[Deviation] {
        self.config.deviations.as_deref().unwrap_or_default()
    }

    fn config_with(&self, deviations: Vec<Deviation>) -> Config {
        Config { deviations: Some(deviations), ..self.config.clone() }
    }

    fn try_without(&mut self, is_removed: &dyn Fn(&Deviation) -> bool) -> bool {
        let left = self.deviations().iter().filter(|deviation| !is_removed(deviation)).cloned().collect();
        self.keep_if_failing(self.config_with(left))
    }

    /// Tries to remove all deviations of one kind at once. Most failures depend neither on any packet's delay
    /// nor on the times of the calls.
    fn remove_whole_kinds(&mut self) {
        let mut groups: Vec<u64> = self.deviations().iter().map(removal_rank).collect();
        groups.sort_unstable();
        groups.dedup();
        for wanted in groups {
            self.try_without(&|deviation| removal_rank(deviation) == wanted);
        }
    }

    /// Removes deviations by a pass of delta debugging, which takes their indices and returns those that the
    /// failure needs.
    fn remove(&mut self, algorithm: fn(Vec<u32>, &mut dyn Trial) -> Vec<u32>) {
        let base = self.config.clone();
        let all = self.deviations().to_vec();
        let indices = (0..all.len() as u32).collect();
        let mut removal = Removal { shrinker: self, base, all };
        let left = algorithm(indices, &mut removal);
        let config = removal.config_with(&left);
        self.config = config;
    }

    /// Tries fewer nodes, clients and calls, and a shorter phase of fault injection (`safety`). The first two
    /// reductions cut the calls that must succeed after that phase.
    fn shrink_config(&mut self, smaller: RemoveNode<'_>) {
        let reductions: [fn(&mut Config); 8] = [
            |config| config.liveness.operations = 0,
            |config| config.liveness.operations = config.liveness.operations.min(1),
            |config| config.operations = (config.operations / 2).max(1),
            |config| config.clients = (config.clients / 2).max(1),
            |config| config.clients = (config.clients - 1).max(1),
            |config| config.safety = round_down_to_tenths(config.fault_phase() / 2),
            |config| config.scenario = None,
            // The simplest disk never keeps a partly written record, and is verified at each boot.
            |config| (config.disk.torn, config.disk.checksums) = (0.0, true),
        ];

        'again: loop {
            for reduce in reductions {
                let mut candidate = self.config.clone();
                reduce(&mut candidate);
                if !candidate.fault_phase().is_zero() && self.keep_if_failing(candidate) {
                    continue 'again;
                }
            }
            if smaller(&self.config).is_some_and(|smaller| self.try_smaller_cluster(smaller)) {
                continue 'again;
            }
            return;
        }
    }

    /// Adopts a smaller cluster if it still fails, but passes without deviations. Some clusters are too small
    /// to work at all, and would fail for that unrelated reason.
    fn try_smaller_cluster(&mut self, candidate: Config) -> bool {
        // With no deviations left, there is no passing run to compare with, so keep at least three nodes.
        if self.deviations().is_empty() {
            return candidate.nodes >= 3 && self.keep_if_failing(candidate);
        }
        let without_deviations = Config { deviations: Some(Vec::new()), ..candidate.clone() };
        !self.fails(&without_deviations) && self.keep_if_failing(candidate)
    }

    /// Rounds each value as far as the run still fails.
    fn round_values(&mut self) {
        for at in 0..self.deviations().len() {
            while self.simplify_value(at) {}
        }
    }

    /// Renumbers the remaining calls and clients from 1, unless the failure depends on their requests.
    fn renumber_calls(&mut self) {
        let calls = self.deviations().iter().filter_map(|deviation| match deviation {
            Deviation::Call(Call { client, number, .. }) => Some((*client, *number)),
            _ => None,
        });
        let mut calls: Vec<_> = calls.collect();
        calls.sort_unstable();

        let mut free_id = 1;
        for of_client in calls.chunk_by(|(one, _), (other, _)| one == other) {
            let (client, _) = of_client[0];
            // Try the lowest free client id first. Failing that, keep the id, and renumber only the calls.
            for new_id in [ClientId(free_id), client] {
                // Rename in ascending order, so that no new number is one that is still in use.
                let mut renamed = self.deviations().to_vec();
                for (call, number) in of_client.iter().zip(1..) {
                    for deviation in &mut renamed {
                        *deviation = deviation.with_call_renamed(*call, (new_id, number));
                    }
                }
                if self.keep_if_failing(self.config_with(renamed)) {
                    break;
                }
            }

            let uses_free_id = |deviation: &Deviation| matches!(deviation, Deviation::Call(call) if call.client.0 == free_id);
            // If this client has kept a higher id, the next one is numbered after it.
            free_id = if self.deviations().iter().any(uses_free_id) { free_id + 1 } else { client.0 + 1 };
        }
    }

    fn simplify_value(&mut self, at: usize) -> bool {
        for candidate in simpler_deviations(&self.deviations()[at]) {
            let mut deviations = self.deviations().to_vec();
            deviations[at] = candidate;
            if self.keep_if_failing(self.config_with(deviations)) {
                return true;
            }
        }
        false
    }
}

/// Adapts the shrinker to delta debugging, which names a subset of the deviations by their indices in `all`.
struct Removal<'s, 'a> {
    shrinker: &'s mut Shrinker<'a>,
    base: Config,
    all: Vec<Deviation>,
}

impl Removal<'_, '_> {
    fn config_with(&self, indices: &[u32]) -> Config {
        let deviations = indices.iter().map(|&index| self.all[index as usize].clone()).collect();
        Config { deviations: Some(deviations), ..self.base.clone() }
    }
}

impl Trial for Removal<'_, '_> {
    /// Returns the indices to keep if the run still fails with only these deviations.
    fn fails(&mut self, indices: &[u32]) -> Option<Vec<u32>> {
        let config = self.config_with(indices);
        self.shrinker.fails(&config).then(|| indices.to_vec())
    }
    fn is_budget_spent(&self) -> bool {
        self.shrinker.is_budget_spent()
    }
}

/// Returns the number of a deviation's kind. Kinds that hardly ever matter come first.
fn removal_rank(deviation: &Deviation) -> u64 {
    match deviation {
        Deviation::Call(_) => 6,
        Deviation::Draw(Draw { site, .. }) => match site {
            // The first two sites are a client's pause and the duration of an fsync.
            Site::Client => 0,
            Site::Sync => 1,
            Site::Duplication => 2,
            Site::Delay => 3,
            Site::Timer => 4,
            Site::Loss => 5,
            Site::Clock => 7,
            _ => 8,
        },
        Deviation::Strike(Strike { kind: StrikeKind::Crash { .. } | StrikeKind::Wipe, .. }) => 9,
        Deviation::Strike(Strike { kind: StrikeKind::Fault { action, .. }, .. }) => 10 + action.kind() as u64,
    }
}

/// Returns simpler variants, the most promising first. Each is rounder, shorter or smaller, so that shrinking
/// terminates.
fn simpler_deviations(deviation: &Deviation) -> Vec<Deviation> {
    match deviation {
        Deviation::Draw(draw) => simpler_draws(draw).into_iter().map(Deviation::Draw).collect(),
        Deviation::Call(call) => {
            let at = rounded_candidates(call.at.0 as i64, &UNITS).into_iter();
            at.map(|at| Deviation::Call(Call { at: Time(at.max(0) as u64), ..*call })).collect()
        }
        Deviation::Strike(strike) => simpler_strikes(strike).into_iter().map(Deviation::Strike).collect(),
    }
}

fn simpler_draws(draw: &Draw) -> Vec<Draw> {
    let values = match draw.site {
        // The value is a count, such as that of the unsynced records that survive the crash.
        Site::Crash => (0..draw.value).collect(),
        // A drift is in parts per million.
        Site::Clock if draw.is_drift() => rounded_candidates(draw.value, &[100_000, 10_000, 1_000]),
        Site::Loss => Vec::new(),
        _ => rounded_candidates(draw.value, &UNITS),
    };
    let values = values.into_iter().map(|value| Draw { value, ..*draw });

    // Moving the deviation to an earlier packet or timer may allow a shorter run.
    let earlier = match draw.site {
        Site::Crash | Site::Clock => Vec::new(),
        _ => vec![0, draw.k / 4, draw.k / 2, draw.k.saturating_sub(1)],
    };
    let earlier = earlier.into_iter().filter(|k| *k < draw.k).map(|k| Draw { k, ..*draw });
    earlier.chain(values).collect()
}

fn simpler_strikes(strike: &Strike) -> Vec<Strike> {
    let mut simpler = Vec::new();
    // An immediate crash is simpler than one that waits for a point such as a write.
    if let StrikeKind::Crash { point: Some(_) } = strike.kind {
        simpler.push(Strike { kind: StrikeKind::Crash { point: None }, ..strike.clone() });
    }

    if strike.victims.len() > 1 {
        for at in 0..strike.victims.len() {
            let mut fewer = strike.clone();
            fewer.victims.remove(at);
            simpler.push(fewer);
        }
    }

    for lasts in rounded_candidates(strike.lasts.as_nanos() as i64, &UNITS) {
        simpler.push(Strike { lasts: Duration::from_nanos(lasts.max(0) as u64), ..strike.clone() });
    }
    for at in rounded_candidates(strike.at.0 as i64, &UNITS) {
        simpler.push(Strike { at: Time(at.max(0) as u64), ..strike.clone() });
    }
    simpler
}

/// The units that values are rounded to, in nanoseconds.
const UNITS: [i64; 4] = [1_000_000_000, 100_000_000, 10_000_000, 1_000_000];

/// Returns the multiples of each unit next to the value, up to the unit of which the value is a multiple.
/// Never 0.
fn rounded_candidates(value: i64, units: &[i64]) -> Vec<i64> {
    let mut rounder = Vec::new();
    for &unit in units {
        if value % unit == 0 {
            break;
        }
        let below = value / unit * unit;
        rounder.extend([below, below + unit * value.signum()].into_iter().filter(|&other| other != 0));
    }
    rounder
}

/// Rounds down to tenths of a second, but not to 0.
fn round_down_to_tenths(time: Duration) -> Duration {
    let tenths = time.as_millis() as u64 / 100;
    if tenths > 0 { Duration::from_millis(100 * tenths) } else { time }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_rounded_until_they_are_round() {
        assert_eq!(
            rounded_candidates(412_345_678, &UNITS)[..4],
            [1_000_000_000, 400_000_000, 500_000_000, 410_000_000]
        );
        assert!(rounded_candidates(2_000_000_000, &UNITS).is_empty());
        assert_eq!(rounded_candidates(-31_234, &[100_000, 10_000]), [-100_000, -30_000, -40_000]);
    }
}
