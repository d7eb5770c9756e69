//! Implements `Display` for the simulator's `Config`, as one `name = value` line for each setting.
use std::fmt;

use crate::scenario::{Moment, Rule, Scenario};

use super::{Clock, Config, Delay, Disk, Network, Priorities, Process, Strikes};

/// Prints one setting per line.
impl fmt::Display for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Config {
            seed,
            nodes,
            clients,
            operations,
            safety,
            liveness,
            client,
            network,
            disk,
            clock,
            process,
            nemesis,
            tolerance,
            liars,
            scenario,
            load,
            deviations,
            ..
        } = self;

        // Some optional settings have a line even if they are not set.
        let mut optional = self.optional_settings();
        let mut line =
            |name, unset| format!("{name} = {}", optional.remove(name).as_deref().unwrap_or(unset));
        let keeps_id = line("client.keeps_id", "false");

        writeln!(f, "seed = {seed}")?;
        writeln!(f, "nodes = {nodes}")?;
        writeln!(f, "clients = {clients}")?;
        writeln!(f, "operations = {operations}")?;
        writeln!(f, "safety = {safety:?}")?;
        writeln!(f, "{}", line("max_steps", "default"))?;
        writeln!(f, "liveness.operations = {}", liveness.operations)?;
        writeln!(f, "liveness.within = {:?}", liveness.within)?;
        writeln!(f, "{}", line("liveness.overtime", "default"))?;
        writeln!(f, "{}", line("liveness.promise", "default"))?;
        writeln!(f, "{}", line("require.max_outage", "none"))?;
        writeln!(f, "{}", line("require.stable_leader", "false"))?;
        for (name, value) in optional {
            writeln!(f, "{name} = {value}")?;
        }

        writeln!(f, "client.think = {:?}", client.think)?;
        writeln!(f, "client.try_for = {:?}", client.try_for)?;
        writeln!(f, "client.back_off = {:?}", client.back_off)?;
        writeln!(f, "client.give_up_after = {:?}", client.give_up_after)?;
        writeln!(f, "{keeps_id}")?;

        write_network(f, network)?;
        write_disk(f, disk)?;
        write_clock(f, clock)?;
        write_process(f, process)?;

        writeln!(f, "nemesis.at_favourite = {}", nemesis.at_favourite)?;
        // The nemesis injects each kind of fault on a schedule: the pause between two injections, and the
        // duration of one.
        for (fault, Strikes { pause, lasts }) in &nemesis.strikes {
            writeln!(f, "nemesis.{fault} = pause {pause:?}, lasts {lasts:?}")?;
        }
        if nemesis.strikes.is_empty() {
            writeln!(f, "nemesis.strikes = none")?;
        }

        match tolerance.needed {
            Some(nodes) => writeln!(f, "tolerance.needed = {nodes}")?,
            None => writeln!(f, "tolerance.needed = a majority")?,
        }
        if !tolerance.spared.is_empty() {
            let spared: Vec<String> = tolerance.spared.iter().map(ToString::to_string).collect();
            writeln!(f, "tolerance.spared = {}", spared.join(" "))?;
        }
        for (byzantine_behaviour, number) in liars.plan.sentences().iter().zip(1..) {
            writeln!(f, "liars.{number} = {byzantine_behaviour}")?;
        }

        if let Some(scenario) = scenario {
            self.write_scenario(f, scenario)?;
        }

        for (name, value) in load {
            writeln!(f, "load.{name} = {value}")?;
        }

        // A shrunk run is described by how it deviates from a fault-free (nominal) run.
        if let Some(deviations) = deviations {
            writeln!(f, "deviations = {}, and all else is nominal", deviations.len())?;
            for (deviation, number) in deviations.iter().zip(1..) {
                writeln!(f, "deviation.{number} = {deviation}")?;
            }
        }
        Ok(())
    }
}

impl Config {
    fn write_scenario(&self, f: &mut fmt::Formatter<'_>, scenario: &Scenario) -> fmt::Result {
        let Scenario { name, rules, heal_at, .. } = scenario;
        let noun = if rules.len() == 1 { "rule" } else { "rules" };
        writeln!(f, "scenario = {name:?}, {} {noun}", rules.len())?;

        for (Rule { when, pick: alternatives }, number) in rules.iter().zip(1..) {
            // A setting may replace the action's own victims.
            let actions: Vec<String> = alternatives
                .iter()
                .zip(1..)
                .map(|(action, nth)| action.describe(self.nemesis.targets.get(&(number, nth))))
                .collect();
            writeln!(f, "scenario.rule.{number} = {when:?}: {}", actions.join(" | "))?;
        }

        match heal_at {
            Some(Moment::After(time)) => writeln!(f, "scenario.heal_at = {time:?}"),
            Some(Moment::Share(share)) => writeln!(f, "scenario.heal_at = {:.0}% of the time", share * 100.0),
            None => Ok(()),
        }
    }
}

fn write_network(f: &mut fmt::Formatter<'_>, network: &Network) -> fmt::Result {
    match &network.delay {
        Delay::Uniform(range) => writeln!(f, "network.delay = uniform {range:?}")?,
        Delay::Exponential { least, mean, most } => {
            writeln!(f, "network.delay = exponential {least:?}..{most:?}, mean {mean:?} over {least:?}")?;
        }
        Delay::Bimodal { near, far, far_probability } => {
            writeln!(f, "network.delay = {near:?}, but {far:?} with probability {far_probability}")?;
        }
    }

    writeln!(f, "network.to_self = {:?}", network.to_self)?;
    writeln!(f, "network.loss = {}", network.loss)?;
    writeln!(f, "network.duplication = {}", network.duplication)?;
    match network.bandwidth {
        Some(bytes) => writeln!(f, "network.bandwidth = {bytes} B/s")?,
        None => writeln!(f, "network.bandwidth = unlimited")?,
    }
    writeln!(f, "network.flap = {:?}", network.flap)?;

    if let Some(Priorities { change_points, among, slot }) = &network.priorities {
        writeln!(
            f,
            "network.priorities = every {slot:?}, {change_points} changes in the first {among} deliveries"
        )?;
    }
    Ok(())
}

fn write_disk(f: &mut fmt::Formatter<'_>, disk: &Disk) -> fmt::Result {
    writeln!(f, "disk.sync = {:?}", disk.sync)?;
    writeln!(f, "disk.slow_sync = {:?}", disk.slow_sync)?;
    writeln!(f, "disk.torn = {}", disk.torn)?;
    writeln!(f, "disk.checksums = {}", disk.checksums)?;
    match disk.damaged_at_most {
        Some(nodes) => writeln!(f, "disk.damaged_at_most = {nodes}")?,
        None => writeln!(f, "disk.damaged_at_most = those that are not needed")?,
    }
    Ok(())
}

fn write_clock(f: &mut fmt::Formatter<'_>, clock: &Clock) -> fmt::Result {
    writeln!(f, "clock.drift_ppm = {}", clock.drift_ppm)?;
    writeln!(f, "clock.offset = {:?}", clock.offset)?;
    writeln!(f, "clock.jump = {:?}", clock.jump)?;
    writeln!(f, "clock.strobe = {:?}", clock.strobe)?;
    Ok(())
}

fn write_process(f: &mut fmt::Formatter<'_>, process: &Process) -> fmt::Result {
    writeln!(f, "process.slow_step = {:?}", process.slow_step)?;
    writeln!(f, "process.loop_up = {:?}", process.loop_up)?;
    writeln!(f, "process.loop_down = {:?}", process.loop_down)?;
    writeln!(f, "process.may_wipe = {}", process.may_wipe)?;
    Ok(())
}
