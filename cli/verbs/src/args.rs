//! Defines the subcommands, the options of `sweep`, `doctor` and `check`, and the parsers that options share.
//! An `Entry` is a registered algorithm, and `LiarArgs` has the options for Byzantine nodes.
use std::{ops::RangeInclusive, path::PathBuf, time::Duration};

use clap::{
    Args, Parser, Subcommand, ValueEnum,
    builder::{PossibleValuesParser, TypedValueParser},
};
use synod_lab_core::explore::split_wipes;
use synod_lab_core::{
    Entry, node_knobs,
    sweep::plan::{Seeds, Shard},
};
use synod_model_check::Budget;
use synod_protocol::NodeId;
use synod_simulator::Config;
use synod_telemetry::Detail;

use crate::{
    algorithms,
    commands::{
        man::{CompletionsArgs, ManArgs},
        new::NewArgs,
        trace::TraceArgs,
    },
    conform, exit,
    film::TimelineArgs,
    spec,
    suggestions::nearest,
};
#[cfg(feature = "algorithms")]
use crate::{commands::mapreduce::MapReduceArgs, compare::CompareArgs};

/// Deterministic simulation testing, fault injection and model checking for distributed algorithms.
#[derive(Debug, Parser)]
#[command(name = "synod", version, after_help = exit::HELP, max_term_width = synod_cli_shell::help_width())]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub verb: Option<CliCommand>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum CliCommand {
    /// Create a Rust project with an example algorithm and its simulation tests
    New(NewArgs),
    /// Simulate one cluster with fault injection, and check safety and liveness
    Run(RunArgs),
    /// Check client histories for linearizability or another consistency model
    Lin(LinArgs),
    /// Simulate many seeds with random clusters, workloads and faults, and shrink the first failure
    Sweep(SweepArgs),
    /// Measure latency, messages and an algorithm's own numbers over the values of one setting
    Measure(MeasureArgs),
    /// Replay a saved counterexample, and inspect the nodes at any step
    Replay(crate::commands::replay::ReplayArgs),

    /// Step through a simulated cluster in a browser (an interactive debugger)
    Play(crate::commands::play::PlayArgs),
    /// Minimise a counterexample, or the trace of a failing run
    Shrink(crate::commands::shrink::ShrinkArgs),
    /// List or visualise a recorded run or a program's logs, or query their happens-before order
    Trace(TraceArgs),
    /// Check that simulated runs are deterministic
    Doctor(DoctorArgs),
    /// Model-check an algorithm's Rust code: explore every behaviour of a small cluster
    Check(CheckArgs),
    /// Compare the replicated key–value stores under one simulated workload
    #[cfg(feature = "algorithms")]
    Compare(CompareArgs),
    /// Run a MapReduce job on local files: word count, index, grep, sort or Hadoop Streaming
    #[cfg(feature = "algorithms")]
    #[command(name = "mapreduce")]
    MapReduce(MapReduceArgs),
    /// Test nodes in any language by Maelstrom's protocol, in virtual time
    #[cfg(feature = "algorithms")]
    Maelstrom(synod_lab_maelstrom::command::MaelstromArgs),
    /// Analyse a Petri net: deadlocks, reachability, bounds, liveness and invariants
    #[cfg(feature = "formal")]
    Net(crate::commands::formal::net::NetArgs),
    /// Step processes of the π-calculus, find deadlocks, and decide bisimilarity
    #[cfg(feature = "formal")]
    Pi(crate::commands::formal::pi::PiArgs),
    /// Read the course in a browser, and run its experiments
    #[cfg(feature = "algorithms")]
    Learn(crate::commands::learn::LearnArgs),
    /// Start, test and grade the course labs (programming exercises)
    #[cfg(feature = "algorithms")]
    Lab(crate::commands::lab::LabArgs),
    #[cfg(feature = "nodes")]
    #[command(flatten)]
    Nodes(crate::nodes::CliCommand),
    // Without the TLA+ engine, these two only name the build that has it, so the help leaves them out.
    /// Model-check TLA+ specs: Synod's or your own
    #[command(hide = cfg!(not(feature = "spec")))]
    Spec(spec::SpecArgs),
    /// Validate a recorded trace against its TLA+ spec
    #[command(hide = cfg!(not(feature = "spec")))]
    Conform(conform::ConformArgs),
    /// Print a shell completion script
    Completions(CompletionsArgs),
    /// Print or install the man pages
    Man(ManArgs),
}

mod faults;
pub(crate) use faults::Faults;
mod measure;
pub(crate) use measure::{MeasureArgs, TableFormat};
mod liars;
mod lin;
use liars::LiarArgs;
pub(crate) use lin::LinArgs;
mod run;
pub(crate) use run::RunArgs;

const SWEEP_EXAMPLES: &str = "\
Examples:
  # Stop at the first failing seed, and print its counterexample
  synod sweep raft --seeds 0..1000

  # Run all seeds, with one counterexample per property
  synod sweep raft --seeds 0..1000 --keep-going

  # Add a guided search from rare states to every seed
  synod sweep raft --seeds 0..20 --set search.steps=5000000

  # Run shard 3 of 64 (docs/sweeps.md)
  synod sweep raft --seeds 0..1000000 --shard 3/64 --keep-going --out part

  # Merge the reports of all shards
  synod sweep --merge part/sweep-*.json

Files for each counterexample:
  ALGORITHM-seed-N.replay.jsonl  for `synod replay`
  ALGORITHM-seed-N.rs            a regression test
  ALGORITHM-seed-N.html          an HTML timeline
  ALGORITHM-seed-N.knobs.txt     the settings that the seed chose

With --out, sweep.json is the report of the sweep.";

#[derive(Debug, Args)]
#[command(after_help = format!("{SWEEP_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct SweepArgs {
    /// The algorithm to test
    #[arg(value_parser = algorithm(), required_unless_present = "merge")]
    pub algorithm: Option<&'static Entry>,

    /// The seeds from A to B, excluding B; a single number N means 0..N
    #[arg(long, value_name = "A..B", default_value = "0..1000", value_parser = seeds)]
    pub seeds: Seeds,

    /// Run only shard I of N, counted from 0
    #[arg(long, value_name = "I/N")]
    pub shard: Option<Shard>,

    /// Fault classes to choose from, as in `synod run` [default: all that the algorithm tolerates]
    #[arg(long, value_name = "LIST", value_parser = Faults::parse)]
    pub faults: Option<Faults>,

    /// Script the fault injection of every run with a scenario file (docs/scenarios.md)
    #[arg(long, value_name = "FILE", conflicts_with = "merge")]
    pub scenario: Option<PathBuf>,

    /// Override a setting of the simulator or the nodes in every run, as in `synod run`
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_run_setting, conflicts_with = "merge")]
    pub set: Vec<Setting>,

    #[command(flatten)]
    pub liars: LiarArgs,

    /// Number of threads [default: one per core]
    #[arg(long, value_name = "N", value_parser = integer_in::<u16>(1..=1024), allow_negative_numbers = true)]
    pub jobs: Option<u16>,

    /// Continue after a violation, count the failures by property and place, and shrink one of each
    #[arg(long)]
    pub keep_going: bool,

    /// Stop shrinking a counterexample after this many seconds
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = integer_in::<u32>(0..=86_400), allow_negative_numbers = true)]
    pub shrink_seconds: u32,

    /// Directory for the counterexamples and the report [default: synod-out/sweep-ALGORITHM, without a
    /// report]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,

    #[command(flatten)]
    pub film: TimelineArgs,

    /// Merge the reports of all shards instead of running seeds
    #[arg(long, value_name = "FILE", num_args = 1.., conflicts_with_all = ["algorithm", "seeds", "shard", "faults", "jobs", "keep_going", "out", "html", "twins", "mutations"])]
    pub merge: Vec<PathBuf>,

    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

const DOCTOR_EXAMPLES: &str = "\
Examples:
  # Check that each of 20 seeds always gives the same run
  synod doctor --determinism --algorithm raft --seeds 20";

#[derive(Debug, Args)]
#[command(after_help = format!("{DOCTOR_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct DoctorArgs {
    /// Run each seed four times and compare the runs: twice in this process, once in a new process, and once
    /// with another implementation of the simulator's event queue
    #[arg(long, required = true)]
    pub determinism: bool,

    /// Check only this algorithm [default: all]
    #[arg(long, value_name = "ALGORITHM", value_parser = algorithm())]
    pub algorithm: Option<&'static Entry>,

    /// The seeds from A to B, excluding B; a single number N means 0..N
    #[arg(long, value_name = "A..B", default_value = "0..200", value_parser = seeds)]
    pub seeds: Seeds,

    /// Print the hash of each run (for the child process)
    #[arg(long, hide = true, requires = "algorithm")]
    pub hashes: bool,

    /// Print every event of the first run (for the child process)
    #[arg(long, hide = true, requires = "algorithm", conflicts_with = "hashes")]
    pub journal: bool,

    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

const CHECK_EXAMPLES: &str = "\
Examples:
  # Check the first scope; add --timeout 60s for a time limit
  synod check raft

  # List the scopes and their budgets
  synod check raft --scopes

  # Check another scope
  synod check raft --scope medium --threads 2

  # Allow more faults than the scope does
  synod check raft --budget crashes=2,timers=3

  # Show the shortest path to an event
  synod check raft --show a-node-came-back

  # Take random walks, for depths that no exhaustive search reaches
  synod check raft --engine simulation --timeout 60s

  # Also sample deep runs beyond the budget, as a sweep does
  synod check raft --scope large --look-further

  # Also look for a state in which the cluster is stuck
  synod check raft --can-recover --budget drops=1

  # Show that 2PC blocks while its coordinator is down
  synod check 2pc --scope three --non-blocking

  # Browse the state space in stateright's Explorer
  synod check raft --explore 127.0.0.1:3000

A scope is a model-checking configuration: a cluster, a start state and a budget. The budget limits the \
crashes, drops, duplicates, timers, requests and retries of a behaviour. Counterexamples are saved for \
`synod replay`.";

#[derive(Debug, Args)]
#[command(after_help = format!("{CHECK_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct CheckArgs {
    /// The algorithm to model-check
    #[arg(value_parser = algorithm_if(|entry| entry.check.is_some()))]
    pub algorithm: &'static Entry,

    /// The model-checking configuration; see --scopes [default: the first]
    #[arg(long, value_name = "NAME")]
    pub scope: Option<String>,

    /// List the scopes
    #[arg(long)]
    pub scopes: bool,

    /// Number of nodes [default: that of the scope]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(1..=9), allow_negative_numbers = true)]
    pub nodes: Option<u32>,

    /// Override the scope's limits on crashes, drops, duplicates, timers, requests and retries, as in
    /// crashes=1,timers=4. `timers` counts the timers that fire. Even with drops=0, a message may stay
    /// undelivered. With wipes=1, one crash may lose the whole disk
    #[arg(long, value_name = "LIST", value_parser = budget)]
    pub budget: Option<String>,

    #[command(flatten)]
    pub liars: LiarArgs,

    /// Search strategy: bfs finds the shortest counterexample, dfs uses stateright, simulation takes random
    /// walks [default: bfs]
    #[arg(long, value_name = "ENGINE", value_parser = ["bfs", "dfs", "simulation"])]
    pub engine: Option<String>,

    /// Also make the asynchronous runs of a sweep, under the algorithm's fault model instead of the budget
    /// [default: only for an algorithm without scopes, without --budget]
    #[arg(long, conflicts_with_all = ["engine", "explore", "show"])]
    pub look_further: bool,

    /// Check that the healed cluster answers its calls, finishes its work and converges, from every quiescent
    /// state
    #[arg(long, conflicts_with_all = ["explore", "symmetry"])]
    pub can_recover: bool,

    /// Check --can-recover, and the same progress while a crashed minority stays down
    #[arg(long, conflicts_with_all = ["explore", "symmetry"])]
    pub non_blocking: bool,

    /// Use symmetry reduction over node ids with --engine dfs; bfs does so by itself
    #[arg(long, conflicts_with = "explore")]
    pub symmetry: bool,

    /// Visit every state: do not skip drops and ignored deliveries, and do not use symmetry
    #[arg(long, conflicts_with = "symmetry")]
    pub unreduced: bool,

    /// The seed of the random walks, and of the rule that --mutations draws
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = seed, allow_negative_numbers = true)]
    pub seed: u64,

    /// Number of threads
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = integer_in::<u16>(1..=1024), allow_negative_numbers = true)]
    pub threads: u16,

    /// Stop after about N states
    #[arg(long, value_name = "N", value_parser = integer_in::<u64>(0..=u64::MAX), allow_negative_numbers = true)]
    pub max_states: Option<u64>,

    /// Explore at most N actions from the start state
    #[arg(long, value_name = "N", value_parser = integer_in::<u64>(0..=u64::MAX), allow_negative_numbers = true)]
    pub max_depth: Option<u64>,

    /// Time limit [default: none; 10s for --engine simulation]
    #[arg(long, value_name = "D", value_parser = time_limit, allow_hyphen_values = true)]
    pub timeout: Option<Duration>,

    /// Stop when the process uses this much memory, such as 512MB [default: 8GiB, but on Linux at most a
    /// third of what the machine, the container and ulimit allow]
    #[arg(long, value_name = "B", value_parser = bytes)]
    pub memory: Option<usize>,

    /// Show the shortest path to an event that the report lists under "sometimes" (a coverage goal), such as
    /// a-node-came-back
    #[arg(long, value_name = "EVENT", conflicts_with_all = ["scopes", "explore"])]
    pub show: Option<String>,

    /// Serve stateright's Explorer at this address, such as 127.0.0.1:3000
    #[arg(long, value_name = "ADDR", value_parser = listen_address, conflicts_with_all = ["scopes", "json", "max_states", "max_depth", "timeout"])]
    pub explore: Option<std::net::SocketAddr>,

    /// Directory for the counterexample [default: synod-out/check-ALGORITHM]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,

    #[command(flatten)]
    pub film: TimelineArgs,

    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

pub(crate) fn node(text: &str) -> Result<NodeId, String> {
    let number = text.strip_prefix('n').unwrap_or(text);
    number.parse().map(NodeId).map_err(|_| "write 1 or n1".into())
}

/// Parses a whole number in this range. clap's own parser would say "invalid digit found in string" of
/// anything else.
pub(crate) fn integer_in<T: TryFrom<u64> + Clone + Send + Sync + 'static>(
    range: RangeInclusive<u64>,
) -> impl TypedValueParser<Value = T> {
    move |text: &str| {
        let min = range.start();
        let max = range.end();
        let how = match *max {
            u64::MAX => format!("write a whole number from {min} on"),
            max => format!("write a whole number from {min} to {max}"),
        };
        let number: u64 = text.parse().map_err(|_| how.clone())?;
        if !range.contains(&number) {
            return Err(format!("{number} is not in {min}..={max}"));
        }
        T::try_from(number).map_err(|_| how)
    }
}

fn seed(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| "a seed is a whole number from 0 on".into())
}

/// Parses a range of seeds, or the number of seeds from 0 on.
fn seeds(text: &str) -> Result<Seeds, String> {
    match text.parse() {
        Ok(0) => Err("that is 0 seeds; write 100 for the first hundred, or A..B".into()),
        Ok(many) => Ok(Seeds { from: 0, to: many }),
        Err(_) => text.parse(),
    }
}

/// Checks the parts of a budget that replace those of the scope. It stays text, because only the algorithm
/// knows the scope.
fn budget(text: &str) -> Result<String, String> {
    let why = match split_wipes(text).and_then(|(others, _)| Budget::default().with(&others)) {
        Ok(_) => return Ok(text.to_owned()),
        Err(why) => why,
    };
    let names = [&Budget::default().parts().map(|(name, _)| name)[..], &["wipes"]].concat();
    let parts = text.split(',').map(|part| part.split('=').next().unwrap_or(part).trim());
    let unknown = parts
        .filter(|part| !names.contains(part))
        .find_map(|part| Some((part, nearest(part, names.iter().copied())?)));
    Err(match unknown {
        Some((part, meant)) => format!("there is no part `{part}`; did you mean `{meant}`?"),
        None => why.to_string(),
    })
}

pub(crate) fn bytes(text: &str) -> Result<usize, String> {
    let size: bytesize::ByteSize = text.parse().map_err(|error| format!("{error}; write 512MB or 4GiB"))?;
    usize::try_from(size.as_u64()).map_err(|_| "more than this machine can address".into())
}

/// Parses an address to listen at, which may have a host's name.
fn listen_address(text: &str) -> Result<std::net::SocketAddr, String> {
    let first = std::net::ToSocketAddrs::to_socket_addrs(text).ok().and_then(|mut all| all.next());
    first.ok_or_else(|| "write a host and a port, such as localhost:3000".to_owned())
}

/// Parses a wall-clock time limit.
pub(crate) fn time_limit(text: &str) -> Result<Duration, String> {
    humantime::parse_duration(text).map_err(|error| format!("{error}; write 10s or 5m"))
}

/// A file that a run writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileKind {
    /// `trace.jsonl`: every step.
    Trace,
    /// `history.jsonl`: what clients saw.
    History,
    /// `trace.otlp.jsonl`: the steps as spans.
    Otlp,
    /// `trace.jaeger.json`: the same, for Jaeger's page.
    Jaeger,
}

impl FileKind {
    pub(crate) const ALL: [FileKind; 4] =
        [FileKind::Trace, FileKind::History, FileKind::Otlp, FileKind::Jaeger];
}

/// A list of files. It is not a plain `Vec`, because clap would take that for a flag that may be repeated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Files(pub Vec<FileKind>);

fn files(list: &str) -> Result<Files, String> {
    let kind = |name: &str| match name.trim() {
        "trace" => Ok(FileKind::Trace),
        "history" => Ok(FileKind::History),
        "otlp" => Ok(FileKind::Otlp),
        "jaeger" => Ok(FileKind::Jaeger),
        other => Err(format!(
            "unknown file kind {other:?}: write trace,history,otlp,jaeger, or some of them, or none"
        )),
    };
    match list {
        "none" => Ok(Files(Vec::new())),
        "all" => Ok(Files(FileKind::ALL.to_vec())),
        _ => list.split(',').map(kind).collect::<Result<_, _>>().map(Files),
    }
}

/// The spans that `--otlp-detail` asks for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum SpanDetail {
    /// Only the main events of the run, such as elections and client calls
    Stories,
    /// Also the messages behind those events
    Messages,
    /// Also heartbeats and timers
    #[default]
    All,
}

impl From<SpanDetail> for Detail {
    fn from(detail: SpanDetail) -> Detail {
        match detail {
            SpanDetail::Stories => Detail::Stories,
            SpanDetail::Messages => Detail::Messages,
            SpanDetail::All => Detail::Everything,
        }
    }
}

/// A setting and its new value, from `NAME=VALUE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Setting(pub synod_simulator::Override);

fn parse_simulator_setting(text: &str) -> Result<Setting, String> {
    let (name, value) = text.split_once('=').ok_or("write NAME=VALUE: network.loss=10%")?;
    let name = name.trim();
    let value = value.trim();
    Config::new(0).set_knob(name, value).map_err(|error| error.to_string())?;
    Ok(Setting((name.to_owned(), value.to_owned())))
}

/// Parses a setting of the simulator or of the nodes. Those of the nodes are checked later, because only the
/// algorithm knows them.
fn parse_run_setting(text: &str) -> Result<Setting, String> {
    match text.split_once('=') {
        Some((name, value)) if name.trim().starts_with(node_knobs::PREFIX) => {
            Ok(Setting((name.trim().to_owned(), value.trim().to_owned())))
        }
        Some(("ops", value)) => Err(format!("the setting of --ops is operations={value}")),
        Some(("sim-time" | "sim_time", value)) => Err(format!("the setting of --sim-time is safety={value}")),
        Some((name, _))
            if !name.contains('.') && !Config::knobs().iter().any(|known| known == name.trim()) =>
        {
            parse_simulator_setting(text)
                .map_err(|why| format!("{why}\nA setting of the nodes is written node.{}", name.trim()))
        }
        _ => parse_simulator_setting(text),
    }
}

pub(crate) fn algorithm() -> impl TypedValueParser<Value = &'static Entry> {
    algorithm_if(|_| true)
}

/// Parses the name of an algorithm that fulfils a condition, such as having a spec.
pub(crate) fn algorithm_if(can: fn(&Entry) -> bool) -> impl TypedValueParser<Value = &'static Entry> {
    let all = algorithms::all();
    // An empty list of names would give a useless error.
    let has_any = all.iter().any(can);
    let able = all.iter().filter(|entry| can(entry) || !has_any);
    let names = able.map(|entry| {
        let name = clap::builder::PossibleValue::new(entry.name()).help(entry.about);
        name.aliases(entry.other_names.iter().copied())
    });
    PossibleValuesParser::new(names.collect::<Vec<_>>()).try_map(move |name| {
        let able = algorithms::find_by_any_name(&name).filter(|entry| can(entry));
        able.ok_or(
            "no algorithm of this program supports this command: see `Entry` in the documentation of `synod`",
        )
    })
}

/// Parses a duration of virtual time.
fn virtual_duration(text: &str) -> Result<Duration, String> {
    let span =
        humantime::parse_duration(text).map_err(|error| format!("{error}; write 60s, 5m or 1500ms"))?;
    if (Duration::from_millis(1)..=Duration::from_secs(7 * 24 * 3600)).contains(&span) {
        Ok(span)
    } else {
        Err("it must be between a millisecond and a week of virtual time".into())
    }
}
