//! Scales a sweep's random timeouts when the user's settings (`Overrides`) make the network slower.
//!
//! A sweep draws timeouts that suit a data centre. On a slower network, a correct algorithm could make no
//! progress with them. So all drawn times are multiplied by one factor, while those that the user chose stay
//! as they are. For example, `network.delay=50ms..100ms` gives round trips of up to 200 ms, and so a factor
//! of 10.
use std::{ops::Range, time::Duration};

use serde_json::Value as Json;
use synod_simulator::Config;

use super::Overrides;
use crate::{durations, node_fields::is_within, subject::Subject};

/// Drawn timeouts must allow progress on round trips of up to this length.
const MAX_ROUND_TRIP: Duration = Duration::from_millis(20);

/// The limit on the factor, which keeps all times far below the simulator's limit of a year.
const MAX_FACTOR: u128 = 10_000;

/// The settings of this many seeds are compared to learn whether an algorithm draws its timeouts.
const SAMPLES: u64 = 16;

impl Overrides {
    /// Returns the factor for all drawn times. It is 1 unless the user has set a long `network.delay`.
    pub(crate) fn slowdown(&self) -> u32 {
        let mut config = Config::new(0);
        for (name, value) in self.settings().filter(|(name, _)| name == "network.delay") {
            // The value was validated when it was parsed.
            let _ = config.set_knob(name, value);
        }
        let longest = config.network.delay.round_trip().end;
        longest.as_nanos().div_ceil(MAX_ROUND_TRIP.as_nanos()).clamp(1, MAX_FACTOR) as u32
    }

    /// Returns whether the factor also applies to the durations in the nodes' settings. It does not if the
    /// algorithm draws none of them or the user sets one, because those are then what the user wants to test.
    pub(crate) fn slows_nodes(&self, algorithm: &Subject) -> bool {
        if self.slowdown() == 1 {
            return false;
        }
        let nodes = algorithm.min_nodes.max(5);
        let durations_of_seed = |seed| {
            durations::in_settings(&(algorithm.random_node_settings)(&Config { nodes, ..Config::new(seed) }))
        };
        let samples: Vec<_> = (0..SAMPLES).map(durations_of_seed).collect();

        // A setting may name a duration, a part of it, or a structure that contains it.
        let is_given =
            |name: &str| self.settings().any(|(given, _)| is_within(name, given) || is_within(given, name));
        samples.iter().any(|sample| *sample != samples[0])
            && !samples.iter().flatten().any(|(name, _)| is_given(name))
    }

    /// Returns the node settings that the seed draws, fitted to the network.
    pub(super) fn random_node_settings(&self, algorithm: &Subject, config: &Config) -> Json {
        let mut node_settings = (algorithm.random_node_settings)(config);
        if self.slows_nodes(algorithm) {
            durations::multiply(&mut node_settings, self.slowdown());
        }
        node_settings
    }
}

/// Multiplies the clients' times. The phases and the faults get longer too, or they would be over before a
/// timeout has noticed them.
pub(super) fn slow_down(config: &mut Config, factor: u32) {
    let Config { safety: fault_phase_length, liveness, client, nemesis, .. } = config;
    // The fault injector (nemesis) has a schedule for each kind of fault: the pause between two faults, and
    // the length of one.
    let fault_schedules = nemesis.strikes.values_mut();
    let fault_times = fault_schedules.flat_map(|schedule| [&mut schedule.pause, &mut schedule.lasts]);
    let ranges = fault_times.chain([&mut client.think, &mut client.back_off]);
    // The last three are the deadline for progress after the faults, the timeout of one attempt, and the
    // timeout of a whole call.
    let times = [fault_phase_length, &mut liveness.within, &mut client.try_for, &mut client.give_up_after];
    for time in ranges.flat_map(|Range { start, end }| [start, end]).chain(times) {
        *time = time.saturating_mul(factor);
    }
}
