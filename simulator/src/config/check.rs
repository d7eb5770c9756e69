//! Validates a configuration.
//!
//! A knob is a setting, named as on the command line. `safety` is the length of the phase with faults, and `Strikes` is the schedule of
//! one class of faults. Deviations are the faults, calls and random values that a shrunk run lists explicitly. Liars are Byzantine nodes.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::NodeId;

use super::{Config, Delay, Strikes};
use crate::keyed::Deviation;
use crate::{Fault, Scenario, When};

impl Config {
    /// # Errors
    /// Returns the first invalid setting, with the values that it accepts.
    pub fn check(&self) -> Result<(), ConfigError> {
        // Accepts values from 1 to the limit. Settings that may be 0 are passed through `max(1)`.
        let within = |knob, value, max| match value {
            0 => Err(ConfigError::Zero { knob }),
            value if value > max => Err(ConfigError::TooMany { knob, value, most: max }),
            _ => Ok(()),
        };
        within("nodes", self.nodes, 1_000)?;
        self.check_liars()?;
        if self.liveness.operations > 0 || self.clients > 0 {
            within("clients", self.clients, 1_000_000)?;
        }
        if self.network.bandwidth == Some(0) {
            return Err(ConfigError::Zero { knob: "network.bandwidth" });
        }
        within("clock.drift_ppm", self.clock.drift_ppm.max(1), 500_000)?;
        if let Some(priorities) = &self.network.priorities {
            // All change points are drawn when the run begins.
            within("network.priorities (changes)", priorities.change_points.max(1), 1_000_000)?;
        }
        // Rules and scripted faults are numbered in 16 bits.
        let rules = self.scenario.as_ref().map_or(0, |scenario| scenario.rules.len());
        let deviations = self.deviations.iter().flatten();
        let deviations = deviations.filter(|deviation| matches!(deviation, Deviation::Strike(_))).count();
        for (knob, number) in [("the number of rules", rules), ("the number of listed faults", deviations)] {
            within(knob, number.max(1).try_into().unwrap_or(u32::MAX), u16::MAX.into())?;
        }
        if let Some((knob, _)) = self.longest().into_iter().find(|(_, longest)| *longest > A_YEAR) {
            return Err(ConfigError::TooLong { knob });
        }
        self.check_rate()?;
        self.check_stored()?;
        for (knob, value) in [
            ("network.loss", self.network.loss),
            ("network.duplication", self.network.duplication),
            ("network.delay.far_probability", self.network.delay.far_probability()),
            ("disk.torn", self.disk.torn),
            ("nemesis.at_favourite", self.nemesis.at_favourite),
        ] {
            if !(0.0..=1.0).contains(&value) {
                return Err(ConfigError::NoProbability { knob, value });
            }
        }
        // If one of these is zero, virtual time may stand still for ever.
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
        if let Some(needed) = self.tolerance.needed.filter(|needed| !(1..=self.nodes).contains(needed)) {
            return Err(ConfigError::Needed { needed, nodes: self.nodes });
        }
        if let Some(&NodeId(node)) = self.tolerance.spared.iter().find(|id| !(1..=self.nodes).contains(&id.0))
        {
            return Err(ConfigError::NoSpared { node, nodes: self.nodes });
        }
        self.scenario.as_ref().map_or(Ok(()), |scenario| Scenario::check(scenario, self))?;
        // Deviations may name nodes that a smaller cluster does not have, and then do nothing. But there is never a node 0.
        if self.deviations.iter().flatten().any(|deviation| deviation.names(NodeId(0))) {
            return Err(ConfigError::NodeZero);
        }
        if self.uses_fault(Fault::Wipe) && !self.process.may_wipe {
            return Err(ConfigError::NobodyJoins);
        }
        for &fault in self.nemesis.strikes.keys() {
            if !Fault::striking().any(|striking| striking == fault) {
                return Err(ConfigError::NoStrike { fault });
            }
        }
        for Strikes { pause, lasts } in self.schedules() {
            if pause.start + lasts.start < Duration::from_micros(1) {
                return Err(ConfigError::TooShort { knob: "nemesis.strikes" });
            }
        }
        Ok(())
    }

    /// Returns the schedules of all enabled faults. The `newer_kinds` have no variant in `Fault`, so `nemesis.strikes` lacks them.
    pub(super) fn schedules(&self) -> impl Iterator<Item = Strikes> {
        let newer = crate::fault::newer_kinds().filter_map(|kind| self.schedule(kind));
        self.nemesis.strikes.values().cloned().chain(newer)
    }

    /// Returns the longest value of each setting that is a time.
    fn longest(&self) -> Vec<(&'static str, Duration)> {
        let Config { client, network, disk, clock, process, .. } = self;
        let of = |range: &Range<Duration>| range.start.max(range.end);
        let mut longest = vec![
            ("safety", self.safety),
            ("liveness.within", self.liveness.within),
            ("client.think", of(&client.think)),
            ("client.try_for", client.try_for),
            ("client.back_off", of(&client.back_off)),
            ("client.give_up_after", client.give_up_after),
            ("network.delay", network.delay.max()),
            ("network.to_self", network.to_self),
            ("network.flap", of(&network.flap)),
            ("disk.sync", of(&disk.sync)),
            ("disk.slow_sync", of(&disk.slow_sync)),
            ("clock.offset", clock.offset),
            ("clock.jump", clock.jump),
            ("clock.strobe", of(&clock.strobe)),
            ("process.slow_step", of(&process.slow_step)),
            ("process.loop_up", of(&process.loop_up)),
            ("process.loop_down", of(&process.loop_down)),
        ];
        longest.extend(network.priorities.iter().map(|found| ("network.priorities", of(&found.slot))));
        let strikes = self.schedules().flat_map(|strikes| [strikes.pause, strikes.lasts]);
        longest.extend(strikes.map(|range| ("nemesis.strikes", of(&range))));
        for rule in self.scenario.iter().flat_map(|scenario| &scenario.rules) {
            longest
                .extend(rule.pick.iter().map(|action| ("the length of a rule's fault", of(&action.lasts))));
            if let When::Every(pause) | When::Holds { pause, .. } = &rule.when {
                longest.push(("the pause of a rule", of(pause)));
            }
        }
        longest
    }
}

/// Times are 64-bit nanoseconds. A limit of one year prevents overflow even if several settings add up and a clock runs eight times too
/// fast.
pub(super) const A_YEAR: Duration = Duration::from_secs(366 * 24 * 60 * 60);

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

/// An invalid setting.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum ConfigError {
    #[error("{knob} is 0; it must be at least 1")]
    Zero { knob: &'static str },
    #[error("{knob} is {value}; it may be at most {most}")]
    TooMany { knob: &'static str, value: u32, most: u32 },
    #[error("{knob} is {value}; a probability lies between 0 and 1")]
    NoProbability { knob: &'static str, value: f64 },
    #[error("{knob} can be shorter than a microsecond, so that time might stand still; make it longer")]
    TooShort { knob: &'static str },
    #[error("{knob} can be longer than a year; make it shorter")]
    TooLong { knob: &'static str },
    #[error("nemesis.strikes has {fault}, which is a continuous fault and cannot be scheduled")]
    NoStrike { fault: Fault },
    #[error("tolerance.needed is {needed}; it must be between 1 and the number of nodes, {nodes}")]
    Needed { needed: u32, nodes: u32 },
    #[error("tolerance.spared names n{node}; the nodes are n1 to n{nodes}")]
    NoSpared { node: u32, nodes: u32 },
    #[error("a deviation names n0; nodes are counted from n1")]
    NodeZero,
    #[error(
        "rule {rule} of the scenario targets n{node}, and the nodes are n1 to n{nodes}; name one of them, or have more nodes (nodes)"
    )]
    NoNode { rule: usize, node: u32, nodes: u32 },
    #[error(
        "wipe erases the disk of a node, and the nodes of this algorithm do not rejoin by themselves; leave it out"
    )]
    NobodyJoins,
    #[error("the scenario has an invalid setting: {0}")]
    Knob(#[from] super::KnobError),
    /// An error in the algorithm's own settings.
    #[error("the settings of the nodes are invalid: {0}")]
    Nodes(String),
    #[error(
        "rule {rule} of the scenario targets {node} with {fault}, and {node} never fails in this cluster; name another node, or target its links (partition, one-way, flapping, clog, filter)"
    )]
    NeverFails { rule: usize, fault: Fault, node: NodeId },
    #[error(
        "rule {rule} of the scenario fires at {at:?}, and no fault is injected after {end:?}; write a share of the time (at = \"50%\"), or make the run longer (safety)"
    )]
    StrikesTooLate { rule: usize, at: Duration, end: Duration },
    #[error(
        "rule {rule} of the scenario fires at {at:?}, and heal_at ends all faults at {healed:?}; inject it earlier, or heal later"
    )]
    StrikesAfterHeal { rule: usize, at: Duration, healed: Duration },
    #[error(
        "heal_at of the scenario is {at:?}, and the faults end by themselves after {end:?}; write a share of the time (heal_at = \"80%\"), leave it out, or make the run longer (safety)"
    )]
    HealsTooLate { at: Duration, end: Duration },
    #[error(
        "rule {rule} of the scenario targets \"it\", but has no predicate that selects a node; write when = \"…\", or name a node"
    )]
    Nobody { rule: usize },
    /// An error of the liars or of a scenario's calls or targets. The text says which.
    #[error("{0}")]
    Liars(String),
}
