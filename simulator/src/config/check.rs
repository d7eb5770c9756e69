//! Validates the `Config` of a simulated run before the run begins: its sizes, times, probabilities and
//! faults.
//!
//! The newer settings are stored in `Config` as text, so the checks take their decoded form beside it.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::{NodeId, Time};

use super::{Config, ConfigError, Delay, ExtraSettings, ScriptedCall, Strikes};
use crate::deviations::Deviation;
use crate::{Fault, When};

impl Config {
    /// Validates the settings together, as every run does before it begins.
    ///
    /// # Errors
    /// Returns the first invalid setting, with the values that it accepts.
    pub fn check(&self) -> Result<(), ConfigError> {
        self.check_with(&self.extra())
    }

    /// Works like [`check`](Config::check), for a caller that has decoded the extra settings.
    pub(crate) fn check_with(&self, extra: &ExtraSettings) -> Result<(), ConfigError> {
        self.check_sizes()?;
        if let Some((knob, _)) = self.longest_times(extra).into_iter().find(|(_, time)| *time > A_YEAR) {
            return Err(ConfigError::TooLong { knob });
        }
        if let Some(call_rate) = &extra.rate {
            call_rate.check(self.fault_phase())?;
        }

        // Each setting that is stored as text must parse.
        self.check_extra_syntax()?;
        for call in &extra.scripted_calls {
            self.check_scripted_call(call)?;
        }
        self.check_reconfigured_nodes(extra)?;
        self.check_probabilities()?;
        self.check_time_advances()?;
        self.check_faults(extra)
    }

    fn check_sizes(&self) -> Result<(), ConfigError> {
        // Accepts values from 1 to the limit. Settings that may be 0 are passed through `max(1)`.
        let check_range = |knob, value, max| match value {
            0 => Err(ConfigError::Zero { knob }),
            value if value > max => Err(ConfigError::TooMany { knob, value, most: max }),
            _ => Ok(()),
        };

        check_range("nodes", self.nodes, 1_000)?;
        self.check_liars()?;
        if self.liveness.operations > 0 || self.clients > 0 {
            check_range("clients", self.clients, 1_000_000)?;
        }

        if self.network.bandwidth == Some(0) {
            return Err(ConfigError::Zero { knob: "network.bandwidth" });
        }
        check_range("clock.drift_ppm", self.clock.drift_ppm.max(1), 500_000)?;
        if let Some(priorities) = &self.network.priorities {
            // Delivery by priority (PCT) draws all its changes of priority when the run begins, so their
            // number is limited.
            check_range("network.priorities (changes)", priorities.change_points.max(1), 1_000_000)?;
        }

        // A scenario's rules are numbered in 16 bits, and so are the faults that a shrunk run lists among its
        // `deviations`.
        let rules = self.scenario.as_ref().map_or(0, |scenario| scenario.rules.len());
        let deviations = self.deviations.iter().flatten();
        let listed_faults = deviations.filter(|deviation| matches!(deviation, Deviation::Strike(_))).count();
        for (knob, number) in [("the number of rules", rules), ("the number of listed faults", listed_faults)]
        {
            check_range(knob, number.max(1).try_into().unwrap_or(u32::MAX), u16::MAX.into())?;
        }
        Ok(())
    }

    /// Checks that a scripted call goes to an existing node, and is made before the faults end.
    fn check_scripted_call(&self, call: &ScriptedCall) -> Result<(), ConfigError> {
        let Config { nodes, safety, .. } = *self;
        let why = if call.via.0 > nodes {
            format!("goes to {}, and the nodes are n1 to n{nodes}", call.via)
        } else if call.at >= Time::ZERO.after(safety) {
            format!("comes too late, because the faults end after {safety:?}; raise --sim-time")
        } else {
            return Ok(());
        };
        Err(ConfigError::other(format!("the call \"{}\" {why}", call.request)))
    }

    /// Checks that each node exists that is to boot with new settings, as in a rolling restart.
    fn check_reconfigured_nodes(&self, extra: &ExtraSettings) -> Result<(), ConfigError> {
        let nodes = self.nodes;
        // Like other errors, this one names the first setting in alphabetical order.
        match extra.mixed.boots.keys().filter(|node| node.0 > nodes).map(NodeId::to_string).min() {
            Some(node) => {
                Err(ConfigError::Nodes(format!("mixed.{node} is set, and the nodes are n1 to n{nodes}")))
            }
            None => Ok(()),
        }
    }

    fn check_probabilities(&self) -> Result<(), ConfigError> {
        for (knob, value) in [
            ("network.loss", self.network.loss),
            ("network.duplication", self.network.duplication),
            ("network.delay.far_probability", self.network.delay.far_probability()),
            ("disk.torn", self.disk.torn),
            // This setting is the probability that a fault aims at a preferred node, such as the leader.
            ("nemesis.at_favourite", self.nemesis.at_favourite),
        ] {
            if !(0.0..=1.0).contains(&value) {
                return Err(ConfigError::NoProbability { knob, value });
            }
        }
        Ok(())
    }

    /// Refuses the times that could make virtual time stand still for ever if they were zero.
    fn check_time_advances(&self) -> Result<(), ConfigError> {
        for (knob, min) in [
            ("network.delay", self.network.delay.min()),
            ("network.to_self", self.network.to_self),
            ("network.flap", self.network.flap.start),
            ("process.loop_up", self.process.loop_up.start + self.process.loop_down.start),
            ("clock.strobe", self.clock.strobe.start),
            ("client.try_for", self.client.try_for),
            ("client.give_up_after", self.client.give_up_after),
        ] {
            if min < Duration::from_micros(1) {
                return Err(ConfigError::TooShort { knob });
            }
        }
        Ok(())
    }

    /// Checks the faults, and what the algorithm tolerates: how many nodes are `needed` to serve, and which
    /// are `spared` from failing.
    fn check_faults(&self, extra: &ExtraSettings) -> Result<(), ConfigError> {
        if let Some(needed) = self.tolerance.needed.filter(|needed| !(1..=self.nodes).contains(needed)) {
            return Err(ConfigError::Needed { needed, nodes: self.nodes });
        }
        if let Some(&NodeId(node)) = self.tolerance.spared.iter().find(|id| !(1..=self.nodes).contains(&id.0))
        {
            return Err(ConfigError::NoSpared { node, nodes: self.nodes });
        }

        if let Some(scenario) = &self.scenario {
            scenario.check(self, extra)?;
        }
        // Deviations may name nodes that a smaller cluster does not have, and then do nothing. But there is
        // never a node 0.
        if self.deviations.iter().flatten().any(|deviation| deviation.mentions_node(NodeId(0))) {
            return Err(ConfigError::NodeZero);
        }

        let rejoins_after_disk_loss = self.process.may_wipe;
        if self.uses_fault(Fault::Wipe) && !rejoins_after_disk_loss {
            return Err(ConfigError::NobodyJoins);
        }

        // A continuous fault, such as loss, cannot have a schedule.
        for &fault in self.nemesis.strikes.keys() {
            if !Fault::striking().any(|striking| striking == fault) {
                return Err(ConfigError::NoStrike { fault });
            }
        }

        for Strikes { pause, lasts } in extra.schedules.values() {
            let shortest_fault_cycle = pause.start + lasts.start;
            if shortest_fault_cycle < Duration::from_micros(1) {
                return Err(ConfigError::TooShort { knob: "nemesis.strikes" });
            }
        }
        Ok(())
    }

    /// Returns the longest value of each setting that is a time.
    fn longest_times(&self, extra: &ExtraSettings) -> Vec<(&'static str, Duration)> {
        let Config { client, network, disk, clock, process, .. } = self;
        let upper_bound = |range: &Range<Duration>| range.start.max(range.end);
        let mut longest = vec![
            ("safety", self.fault_phase()),
            ("liveness.within", self.liveness.within),
            ("client.think", upper_bound(&client.think)),
            ("client.try_for", client.try_for),
            ("client.back_off", upper_bound(&client.back_off)),
            ("client.give_up_after", client.give_up_after),
            ("network.delay", network.delay.max()),
            ("network.to_self", network.to_self),
            ("network.flap", upper_bound(&network.flap)),
            ("disk.sync", upper_bound(&disk.sync)),
            ("disk.slow_sync", upper_bound(&disk.slow_sync)),
            ("clock.offset", clock.offset),
            ("clock.jump", clock.jump),
            ("clock.strobe", upper_bound(&clock.strobe)),
            ("process.slow_step", upper_bound(&process.slow_step)),
            ("process.loop_up", upper_bound(&process.loop_up)),
            ("process.loop_down", upper_bound(&process.loop_down)),
        ];

        if let Some(priorities) = &network.priorities {
            longest.push(("network.priorities", upper_bound(&priorities.slot)));
        }
        let fault_times = extra.schedules.values().flat_map(|schedule| [&schedule.pause, &schedule.lasts]);
        longest.extend(fault_times.map(|range| ("nemesis.strikes", upper_bound(range))));

        // A rule injects one of the faults in `pick`. If it repeats, periodically or whenever a predicate
        // holds, it pauses in between.
        for rule in self.scenario.iter().flat_map(|scenario| &scenario.rules) {
            longest.extend(
                rule.pick.iter().map(|action| ("the length of a rule's fault", upper_bound(&action.lasts))),
            );
            if let When::Every(pause) | When::Holds { pause, .. } = &rule.when {
                longest.push(("the pause of a rule", upper_bound(pause)));
            }
        }
        longest
    }
}

impl ExtraSettings {
    /// Refuses a setting `threshold.NAME` unless the algorithm has a threshold of that name to override.
    pub(crate) fn check_thresholds(&self, known: &[(&str, usize)]) -> Result<(), ConfigError> {
        let names: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
        let Some((name, _)) = self.thresholds.iter().find(|(name, _)| !names.contains(&name.as_str())) else {
            return Ok(());
        };
        let names = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        Err(ConfigError::Nodes(format!("there is no threshold.{name}; this algorithm has {names}")))
    }
}

/// Times are 64-bit nanoseconds. A limit of one year prevents overflow even if several settings add up and a
/// clock runs eight times too fast.
pub(crate) const A_YEAR: Duration = Duration::from_secs(366 * 24 * 60 * 60);

impl Delay {
    fn max(&self) -> Duration {
        match self {
            Delay::Uniform(range) => range.start.max(range.end),
            Delay::Exponential { least, mean, most } => *least.max(mean).max(most),
            Delay::Bimodal { near, far, .. } => near.start.max(near.end).max(far.start).max(far.end),
        }
    }

    fn min(&self) -> Duration {
        match self {
            Delay::Uniform(range) => range.start,
            Delay::Exponential { least, .. } => *least,
            Delay::Bimodal { near, far, .. } => near.start.min(far.start),
        }
    }

    fn far_probability(&self) -> f64 {
        match self {
            Delay::Bimodal { far_probability, .. } => *far_probability,
            _ => 0.0,
        }
    }
}
