//! Validates the `Config` of a simulated run before the run begins: its sizes, times, probabilities and
//! faults.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::{NodeId, Time};

use super::{Config, ConfigError, Delay, KnobError, ScriptedCall, Strikes};
use crate::deviations::Deviation;
use crate::stored::POWER_FAILURE;
use crate::{Fault, When};

impl Config {
    /// Validates the settings together, as every run does before it begins.
    ///
    /// # Errors
    /// Returns the first invalid setting, with the values that it accepts.
    pub fn check(&self) -> Result<(), ConfigError> {
        self.check_sizes()?;
        if let Some((knob, _)) = self.longest_times().into_iter().find(|(_, time)| *time > A_YEAR) {
            return Err(ConfigError::TooLong { knob });
        }
        if let Some(call_rate) = &self.client.rate {
            call_rate.check(self.fault_phase())?;
        }

        self.check_load()?;
        self.check_scripted_calls()?;
        self.check_reconfigured_nodes()?;
        if let Some(node) =
            self.network.slow_links.and_then(|speed| speed.to).filter(|node| node.0 > self.nodes)
        {
            let why = format!("network.slow_links names {node}, and the nodes are n1 to n{}", self.nodes);
            return Err(ConfigError::Nodes(why));
        }
        self.check_probabilities()?;
        self.check_time_advances()?;
        self.check_ranges()?;
        self.check_faults()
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
        if self.network.slow_links.is_some_and(|speed| speed.bytes_per_second == 0) {
            return Err(ConfigError::Zero { knob: "network.slow_links" });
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

    /// Refuses a setting among the parameters of the workload, where it would have no effect.
    fn check_load(&self) -> Result<(), ConfigError> {
        let mut scratch = Config::new(0);
        for (name, value) in &self.load {
            if name == POWER_FAILURE {
                scratch.set_knob(name, value)?;
                return Err(ConfigError::NoParameter { name: name.clone() });
            }

            match scratch.set_optional(name, value) {
                Some(Ok(())) => return Err(ConfigError::NoParameter { name: name.clone() }),
                Some(Err(due)) => {
                    return Err(KnobError::Value { name: name.clone(), value: value.clone(), due }.into());
                }
                None => {}
            }
        }
        Ok(())
    }

    /// Checks that each scripted call goes to an existing node, and is made before the faults end.
    fn check_scripted_calls(&self) -> Result<(), ConfigError> {
        for (_, at, ScriptedCall { via, request, .. }) in self.scripted_calls() {
            if via.0 > self.nodes {
                return Err(ConfigError::CallsNobody {
                    request: request.clone(),
                    via: *via,
                    nodes: self.nodes,
                });
            }
            if at >= Time::ZERO.after(self.safety) {
                return Err(ConfigError::CallsTooLate { request: request.clone(), end: self.safety });
            }
        }
        Ok(())
    }

    /// Checks that each node exists that is to boot with new settings, as in a rolling restart.
    fn check_reconfigured_nodes(&self) -> Result<(), ConfigError> {
        let nodes = self.nodes;
        // Like other errors, this one names the first setting in alphabetical order.
        match self.mixed.boots.keys().filter(|node| node.0 > nodes).map(NodeId::to_string).min() {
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

    /// Refuses a range that ends before it starts, as the parser of settings does.
    fn check_ranges(&self) -> Result<(), ConfigError> {
        match self.time_ranges().into_iter().find(|(_, range)| range.end < range.start) {
            Some((knob, range)) => Err(ConfigError::Backwards { knob, range }),
            None => Ok(()),
        }
    }

    /// Checks the faults, and what the algorithm tolerates: how many nodes are `needed` to serve, and which
    /// are `spared` from failing.
    fn check_faults(&self) -> Result<(), ConfigError> {
        if let Some(needed) = self.tolerance.needed.filter(|needed| !(1..=self.nodes).contains(needed)) {
            return Err(ConfigError::Needed { needed, nodes: self.nodes });
        }
        if let Some(&NodeId(node)) = self.tolerance.spared.iter().find(|id| !(1..=self.nodes).contains(&id.0))
        {
            return Err(ConfigError::NoSpared { node, nodes: self.nodes });
        }

        if let Some(scenario) = &self.scenario {
            scenario.check(self)?;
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
            if !Fault::scheduled().any(|scheduled| scheduled == fault) {
                return Err(ConfigError::NoStrike { fault });
            }
        }

        for Strikes { pause, lasts } in self.nemesis.strikes.values() {
            let shortest_fault_cycle = pause.start + lasts.start;
            if shortest_fault_cycle < Duration::from_micros(1) {
                return Err(ConfigError::TooShort { knob: "nemesis.strikes" });
            }
        }
        Ok(())
    }

    /// Returns the longest value of each setting that is a time.
    fn longest_times(&self) -> Vec<(&'static str, Duration)> {
        let Config { client, network, clock, .. } = self;
        let mut longest = vec![
            ("safety", self.fault_phase()),
            ("liveness.within", self.liveness.within),
            ("client.try_for", client.try_for),
            ("client.give_up_after", client.give_up_after),
            ("network.to_self", network.to_self),
            ("clock.offset", clock.offset),
            ("clock.jump", clock.jump),
            ("liveness.overtime", self.liveness.overtime.unwrap_or_default()),
            ("require.max_outage", self.require.max_outage.unwrap_or_default()),
        ];
        if let Delay::Exponential { mean, .. } = network.delay {
            longest.push(("network.delay", mean));
        }

        for (knob, range) in self.time_ranges() {
            longest.push((knob, range.start.max(range.end)));
        }
        longest
    }

    /// Returns each setting that is a range of times.
    fn time_ranges(&self) -> Vec<(&'static str, Range<Duration>)> {
        let Config { client, network, disk, clock, process, .. } = self;
        let mut ranges = vec![
            ("client.think", client.think.clone()),
            ("client.back_off", client.back_off.clone()),
            ("network.flap", network.flap.clone()),
            ("disk.sync", disk.sync.clone()),
            ("disk.slow_sync", disk.slow_sync.clone()),
            ("clock.strobe", clock.strobe.clone()),
            ("process.slow_step", process.slow_step.clone()),
            ("process.loop_up", process.loop_up.clone()),
            ("process.loop_down", process.loop_down.clone()),
        ];
        ranges.extend(network.delay.ranges().into_iter().map(|range| ("network.delay", range)));

        if let Some(priorities) = &network.priorities {
            ranges.push(("network.priorities", priorities.slot.clone()));
        }
        for Strikes { pause, lasts } in self.nemesis.strikes.values() {
            ranges.extend([("nemesis.strikes", pause.clone()), ("nemesis.strikes", lasts.clone())]);
        }

        // A rule injects one of the faults in `pick`. If it repeats, periodically or whenever a predicate
        // holds, it pauses in between.
        for rule in self.scenario.iter().flat_map(|scenario| &scenario.rules) {
            ranges.extend(
                rule.pick.iter().map(|action| ("the length of a rule's fault", action.lasts.clone())),
            );
            if let When::Every(pause) | When::Holds { pause, .. } = &rule.when {
                ranges.push(("the pause of a rule", pause.clone()));
            }
        }
        ranges
    }
}

impl Config {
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
    fn ranges(&self) -> Vec<Range<Duration>> {
        match self {
            Delay::Uniform(range) => vec![range.clone()],
            Delay::Exponential { least, most, .. } => vec![Range { start: *least, end: *most }],
            Delay::Bimodal { near, far, .. } => vec![near.clone(), far.clone()],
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
