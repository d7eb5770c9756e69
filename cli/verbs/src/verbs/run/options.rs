//! Turns the command line into the configuration of a run.
use std::{path::PathBuf, time::Duration};

use anstream::eprintln;
use serde_json::Value as Json;
use synod_lab_core::{
    Entry, Usual, again,
    draw::{Overrides, draw},
    node_knobs, run,
};
use synod_simulator::{Config, Fault, Override, Scenario};

use super::warn_of_idle_damage;
use crate::{args::RunArgs, failure::Failure, verbs::read_scenario};

/// The options of a run, with defaults for those that were not given.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(super) entry: &'static Entry,
    pub(crate) seed: u64,
    /// `None`: all faults that the algorithm is made for, or those of the scenario.
    pub(super) faults: Option<Vec<Fault>>,
    /// The seed draws the whole run, as in a sweep.
    pub(super) swarm: bool,
    /// The defaults are those of the algorithm's lecture.
    pub(super) lecture: bool,
    /// The path of the scenario, and the scenario.
    pub(super) scenario: Option<(PathBuf, Scenario)>,
    /// Knobs that are set after all others.
    pub(super) set: Vec<Override>,
    pub(super) nodes: u32,
    pub(super) clients: u32,
    pub(super) operations: u64,
    pub(super) sim_time: Duration,
    /// Defaults for everything that is not given on the command line.
    pub(super) usual: Usual,
}

impl Options {
    pub(crate) fn new(args: &RunArgs, seed: u64) -> Result<Options, Failure> {
        let entry = args.algorithm;
        let usual = match args.lecture {
            true => entry.lecture().map_err(|error| {
                Failure::usage(anyhow::anyhow!(
                    "--lecture: `Simulated::LECTURE` of {}: {error}",
                    entry.name()
                ))
            })?,
            false => usual(args),
        };
        let nodes = args.nodes.unwrap_or(usual.nodes);
        let scenario = match &args.scenario {
            Some(file) => Some((file.clone(), read_scenario(entry, file)?)),
            None => None,
        };
        // A scenario sets knobs of its own, and a swarm draws them. Options of the command line replace those.
        let has_others = scenario.is_some() || args.swarm || args.lecture;
        let over = |name: &str, value: Option<String>| {
            value.filter(|_| has_others).map(|value| (name.to_owned(), value))
        };
        let said = [
            over("nodes", args.nodes.map(|nodes| nodes.to_string())),
            over("clients", args.clients.map(|clients| clients.to_string())),
            over("operations", args.ops.map(|operations| operations.to_string())),
            over("safety", args.sim_time.map(again::span)),
        ];
        let set = said
            .into_iter()
            .flatten()
            .chain(args.liars.knobs())
            .chain(args.set.iter().map(|turned| turned.0.clone()));
        Ok(Options {
            entry,
            seed,
            faults: args.faults.clone().map(|faults| faults.0),
            swarm: args.swarm,
            lecture: args.lecture,
            scenario,
            set: node_knobs::named(&entry.subject, set),
            nodes,
            clients: args.clients.unwrap_or(usual.clients),
            operations: args.ops.unwrap_or(usual.operations),
            sim_time: args.sim_time.unwrap_or(usual.sim_time),
            usual,
        })
    }

    /// The scenario of a file. Without one, and without a list of faults, it is the algorithm's usual one.
    fn scenario(&self) -> Option<&Scenario> {
        let usual = self.usual.scenario.as_ref().filter(|_| self.faults.is_none());
        self.scenario.as_ref().map(|(_, scenario)| scenario).or(usual)
    }

    /// The configuration of the simulator and of each node.
    ///
    /// # Errors
    /// A knob makes no sense, or the algorithm needs more nodes.
    pub(crate) fn configured(&self) -> Result<(Config, Json), Failure> {
        let subject = &self.entry.subject;
        if self.swarm {
            let of_simulator: Vec<Override> =
                self.set.iter().filter(|turned| !node_knobs::is_of_nodes(turned)).cloned().collect();
            let faults = self.faults.as_deref().unwrap_or(subject.faults);
            let config = draw(subject, self.seed, faults, &Overrides { scenario: None, set: of_simulator });
            has_enough_nodes(self.entry, &config)?;
            (subject.check_load)(&config.workload()).map_err(Failure::usage)?;
            let node = (subject.drawn_node)(&config);
            let node = node_knobs::turned_from(subject, node, config.nodes, &self.set);
            return Ok((config, node.map_err(|why| Failure::usage(anyhow::anyhow!(why)))?));
        }
        let mut config = self.plain();
        let node = run::configure(subject, &mut config, &self.set)
            .map_err(|why| Failure::usage(anyhow::anyhow!(why)))?;
        if self.lecture {
            // At the end, a run heals only the nodes that are needed, and cuts off the others. A lecture is about one fault.
            config.tolerance.needed = Some(config.nodes);
        }
        subject.liars.plan(&mut config, false);
        Ok((config, node))
    }

    fn plain(&self) -> Config {
        let faults = match (&self.faults, self.scenario()) {
            (Some(faults), _) => &faults[..],
            (None, Some(_)) => &[],
            (None, None) => self.entry.subject.faults,
        };
        let mut config = Config::new(self.seed).with_faults(faults);
        (config.operations, config.safety) = (self.operations, self.sim_time);
        (config.nodes, config.clients) = (self.nodes, self.clients);
        if self.lecture {
            config.liveness.operations = 2;
        }
        run::spread_calls(&mut config);
        let Some(scenario) = self.scenario() else { return config };
        if self.scenario.is_some() {
            // The moments of a scenario are shares of the time. So the faults end with the time and not with the calls, unless the
            // number of calls was given.
            config.operations = u64::MAX;
        }
        // The scenario's knobs replace those that were computed above.
        config.with_scenario(scenario.clone())
    }

    /// Warns of settings that have another effect than one may expect.
    pub(crate) fn warn(&self, config: &Config) {
        let (name, nodes) = (self.entry.name(), self.nodes);
        let tolerance = (self.entry.subject.tolerance)(&config.workload(), nodes);
        if !self.swarm && nodes.is_multiple_of(2) && tolerance.needed.is_none() {
            eprintln!(
                "warning: --nodes {nodes}: with an even number, {} crashes stop the cluster, no more than {} nodes would stand",
                nodes / 2,
                nodes - 1
            );
        }
        let liars = config.liars.plan.identities().len();
        if liars > 0 && config.liveness.operations == 0 {
            eprintln!(
                "warning: {name} may not tolerate so many liars ({liars}), so this run checks only safety"
            );
        }
        warn_of_idle_damage(name, config, &|fault| {
            let knob = format!("nemesis.{}", fault.name());
            self.faults.is_some() || self.scenario.is_some() || self.set.iter().any(|(set, _)| *set == knob)
        });
    }

    /// The command that repeats this run.
    pub(crate) fn command(&self) -> String {
        let mut command = format!("{} run {} --seed {}", again::program(), self.entry.name(), self.seed);
        if let Some((file, _)) = &self.scenario {
            command += &format!(" --scenario {}", again::word(&file.display().to_string()));
        }
        if self.swarm {
            command += " --swarm";
        }
        if self.lecture {
            command += " --lecture";
        }
        // Without a list of faults, the algorithm's own run may follow a scenario.
        let own = (self.entry.usual)();
        let size = |usual: &Usual| (usual.nodes, usual.clients, usual.operations, usual.sim_time);
        // `--faults` and `--nodes` also choose between the algorithm's own defaults and the common ones.
        let has_own_size = self.lecture || self.swarm || size(&own) == size(&self.usual);
        let is_default = self.scenario.is_none() && own.scenario.is_none() && has_own_size;
        if let Some(faults) = &self.faults
            && !(is_default && self.entry.subject.faults == &faults[..])
        {
            command += &again::faults(faults);
        }
        let Usual { nodes, clients, operations, sim_time, .. } = &self.usual;
        let is_by_nodes = !has_own_size && self.faults.is_none() && self.scenario.is_none();
        let nodes =
            if is_by_nodes && self.set.iter().all(|(name, _)| name != "nodes") { &own.nodes } else { nodes };
        let flags = [
            ("--nodes", "nodes", self.nodes.to_string(), nodes.to_string()),
            ("--clients", "clients", self.clients.to_string(), clients.to_string()),
            ("--ops", "operations", self.operations.to_string(), operations.to_string()),
            ("--sim-time", "safety", again::span(self.sim_time), again::span(*sim_time)),
        ];
        let mut set = self.set.clone();
        for (flag, knob, value, _) in flags.into_iter().filter(|(_, _, value, usual)| value != usual) {
            command += &format!(" {flag} {value}");
            // With a scenario or a swarm, a flag replaces a knob that those have set.
            let has_others = self.scenario.is_some() || self.swarm || self.lecture;
            set.retain(|turned| !has_others || *turned != (knob.to_owned(), value.clone()));
        }
        command + &again::knobs(&set)
    }
}

/// The defaults of a run. An algorithm may have a scenario of its own, for a cluster of one size. With `--faults` or `--nodes` the
/// defaults are those of all other algorithms: a minute of faults.
fn usual(args: &RunArgs) -> Usual {
    let own = (args.algorithm.usual)();
    let asks_for_faults = args.faults.is_some() || args.scenario.is_some() || args.swarm;
    let asks_for_size = args.nodes.is_some_and(|nodes| nodes != own.nodes)
        || args.set.iter().any(|turned| turned.0.0 == "nodes");
    if asks_for_faults || asks_for_size { Usual::default() } else { own }
}

/// Refuses a cluster that is too small for the algorithm, which knobs and scenarios can ask for.
pub(crate) fn has_enough_nodes(entry: &Entry, config: &Config) -> Result<(), Failure> {
    run::has_enough_nodes(&entry.subject, config).map_err(|why| Failure::usage(anyhow::anyhow!(why)))
}
