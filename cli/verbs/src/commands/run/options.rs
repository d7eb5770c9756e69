//! Turns the command line into the configuration of a run.
use std::path::PathBuf;

use anyhow::anyhow;
use serde_json::Value as Json;
use synod_lab_core::{
    Entry, RunDefaults, commands,
    draw::OLD_DISK_SHARE,
    draw::{Overrides, try_draw},
    node_knobs,
    settings::{self, Settings},
};
use synod_simulator::{Config, Fault, Override, Scenario};

use super::warn_of_skipped_disk_faults;
use crate::{args::RunArgs, commands::read_scenario, failure::Failure};

/// The settings that also have a flag.
const FLAGS: [(&str, &str); 4] =
    [("nodes", "--nodes"), ("clients", "--clients"), ("operations", "--ops"), ("safety", "--sim-time")];

/// The options of a run.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(super) entry: &'static Entry,
    pub(super) seed: u64,
    /// `None`: all faults that the algorithm is made for, or those of the scenario.
    pub(super) faults: Option<Vec<Fault>>,
    /// The seed draws the whole run, as in a sweep.
    swarm: bool,
    /// The defaults of the algorithm's lecture, if the run is one.
    pub(super) lecture: Option<RunDefaults>,
    /// The path of the scenario, and the scenario.
    scenario: Option<(PathBuf, Scenario)>,
    /// All settings of the command line. A flag is only another way to write one.
    pub(super) set: Vec<Override>,
    /// How many of them, from the first one on, were written as [`FLAGS`].
    flags: usize,
}

impl Options {
    pub(crate) fn new(args: &RunArgs, seed: u64) -> Result<Options, Failure> {
        let scenario = args.scenario.as_ref().map(|file| read_scenario(args.algorithm, file)).transpose()?;
        Options::with_scenario(args, seed, scenario)
    }

    /// Takes the scenario that `--scenario` names, for a caller that has read it.
    pub(crate) fn with_scenario(
        args: &RunArgs,
        seed: u64,
        scenario: Option<Scenario>,
    ) -> Result<Options, Failure> {
        let entry = args.algorithm;
        let lecture = args.lecture.then(|| entry.lecture()).transpose().map_err(|error| {
            Failure::usage(anyhow!("--lecture: `Simulated::LECTURE` of {}: {error}", entry.name()))
        })?;
        let scenario = args.scenario.clone().zip(scenario);

        let values = [
            args.nodes.map(|nodes| nodes.to_string()),
            args.clients.map(|clients| clients.to_string()),
            args.ops.map(|operations| operations.to_string()),
            args.sim_time.map(commands::format_duration),
        ];
        let flags = values.iter().flatten().count();
        let set =
            FLAGS.iter().zip(values).filter_map(|((name, _), value)| Some(((*name).to_owned(), value?)));
        let explicit = args.set.iter().map(|setting| setting.0.clone());
        let set =
            node_knobs::with_corrected_names(&entry.subject, set.chain(args.liars.knobs()).chain(explicit));

        let faults = args.faults.clone().map(|faults| faults.0);
        let lists_old_disks = faults.iter().flatten().any(|fault| *fault == Fault::OldDisk);
        if lists_old_disks || set.iter().any(|(name, _)| name == OLD_DISK_SHARE) {
            let name = entry.name();
            return Err(Failure::usage(anyhow!(
                "a timed run has no old disks; use `sweep {name} --faults old-disk`"
            )));
        }

        Ok(Options { entry, seed, faults, swarm: args.swarm, lecture, scenario, set, flags })
    }

    /// Returns the configuration of the simulator and of each node.
    ///
    /// # Errors
    /// A setting is invalid, or the algorithm needs more nodes.
    pub(crate) fn configured(&self) -> Result<(Config, Json), Failure> {
        self.resolve(self.scenario(), &self.set, self.seed).map_err(|why| Failure::usage(anyhow!(why)))
    }

    pub(crate) fn with_seed(&self, seed: u64) -> Options {
        Options { seed, ..self.clone() }
    }

    pub(super) fn scenario(&self) -> Option<&Scenario> {
        self.scenario.as_ref().map(|(_, scenario)| scenario)
    }

    fn resolve(
        &self,
        scenario: Option<&Scenario>,
        set: &[Override],
        seed: u64,
    ) -> Result<(Config, Json), String> {
        let subject = &self.entry.subject;
        if self.swarm {
            let faults = self.faults.as_deref().unwrap_or(subject.faults);
            return try_draw(subject, seed, faults, &Overrides { scenario: None, set: set.to_vec() });
        }
        let mut settings = Settings::new(self.lecture.clone().unwrap_or_else(|| self.defaults(set)));
        settings.faults = self.faults.clone();
        settings.scenario = scenario.cloned();
        settings.set = set.to_vec();
        settings.is_lecture = self.lecture.is_some();
        settings.resolve(subject, seed)
    }

    /// Returns the defaults of a run. An algorithm's own defaults are made for its own faults and its own
    /// number of nodes. With others, the defaults are the common ones, a minute of faults, but the cluster
    /// does not shrink.
    fn defaults(&self, set: &[Override]) -> RunDefaults {
        let own = (self.entry.run_defaults)();
        let common = RunDefaults::default();
        let nodes = set.iter().rfind(|(name, _)| name == "nodes").map(|(_, nodes)| nodes.trim().parse());
        let is_own =
            self.faults.is_none() && self.scenario.is_none() && nodes.is_none_or(|it| it == Ok(own.nodes));
        if is_own { own } else { RunDefaults { nodes: own.nodes.max(common.nodes), ..common } }
    }

    /// Returns the settings that change nothing in any of these seeds.
    pub(crate) fn without_effect(&self, seeds: &[u64]) -> Vec<Override> {
        let configure = |scenario: Option<&_>, set: &[_], seed| self.resolve(scenario, set, seed).ok();
        settings::without_effect(&self.entry.subject, (self.scenario(), &self.set), seeds, &configure)
    }

    /// Warns of settings that have another effect than one may expect. `ineffective` has those that have none
    /// in this number of seeds.
    pub(crate) fn warn(&self, config: &Config, ineffective: &[Override], seeds: usize) {
        let subject = &self.entry.subject;
        let name = self.entry.name();
        let nodes = config.nodes;
        let is_given = |wanted: &str| self.set.iter().any(|(name, _)| name == wanted);
        let tolerance = (subject.fault_tolerance)(&config.load, nodes);

        // Without `needed`, the algorithm needs a majority, and an even number of nodes tolerates no more
        // crashes than one node fewer.
        if is_given("nodes") && nodes.is_multiple_of(2) && tolerance.needed.is_none() && !self.swarm {
            eprintln!(
                "warning: --nodes {nodes}: with an even number, {} crashes stop the cluster, the same as with {} nodes",
                nodes / 2,
                nodes - 1
            );
        }

        let liars = config.liars.plan.identities().len();
        // With no calls required after the faults heal, liveness is not checked.
        if liars > 0 && config.liveness.operations == 0 {
            eprintln!(
                "warning: {name} may not tolerate this many Byzantine nodes ({liars}), so this run checks only safety"
            );
        }

        warn_of_skipped_disk_faults(name, config, &|fault| {
            self.faults.is_some() || self.scenario.is_some() || is_given(&format!("nemesis.{}", fault.name()))
        });
        warn_of_settings(config, &self.set, ineffective, seeds);
    }

    /// Returns the command that repeats this run. It leaves out the flags without which the run is the same.
    pub(crate) fn command(&self) -> String {
        let mut short = self.clone();
        let run = self.configured().ok();
        let is_the_same = |shorter: &Options| shorter.configured().ok() == run;
        for index in (0..self.flags).rev() {
            let mut shorter = Options { flags: short.flags - 1, ..short.clone() };
            shorter.set.remove(index);
            if is_the_same(&shorter) {
                short = shorter;
            }
        }
        let shorter = Options { faults: None, ..short.clone() };
        let Options { faults, set, flags, .. } = if is_the_same(&shorter) { shorter } else { short };

        let mut command = format!("{} run {} --seed {}", commands::program(), self.entry.name(), self.seed);
        if let Some((file, _)) = &self.scenario {
            command += &format!(" --scenario {}", commands::shell_quote(&file.display().to_string()));
        }
        if self.swarm {
            command += " --swarm";
        }
        if self.lecture.is_some() {
            command += " --lecture";
        }
        if let Some(faults) = faults {
            command += &commands::faults(&faults);
        }
        for (name, value) in &set[..flags] {
            if let Some((_, flag)) = FLAGS.iter().find(|(known, _)| known == name) {
                command += &format!(" {flag} {value}");
            }
        }
        command + &commands::knobs(&set[flags..])
    }
}

/// Prints the warnings that all subcommands share. `ineffective` has the settings that changed nothing in
/// this number of seeds.
pub(crate) fn warn_of_settings(config: &Config, set: &[Override], ineffective: &[Override], seeds: usize) {
    for warning in settings::warnings(config, set) {
        eprintln!("warning: {warning}");
    }
    let runs = match seeds {
        1 => "the run is".to_owned(),
        seeds => format!("the first {seeds} seeds are"),
    };
    for (name, value) in ineffective {
        eprintln!(
            "warning: {name}={value} has no effect: {runs} the same without it; it may need a fault, another setting or a longer run"
        );
    }
}
