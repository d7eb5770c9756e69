//! The command line.
use std::{ops::RangeInclusive, path::PathBuf, time::Duration};

use clap::{
    Args, Parser, Subcommand, ValueEnum,
    builder::{PossibleValuesParser, TypedValueParser},
};
use synod_lab_core::{
    Entry, node_knobs,
    sweep::plan::{Seeds, Shard},
};
use synod_linearizability::{DataType, Format};
use synod_model_check::Budget;
use synod_protocol::NodeId;
use synod_simulator::{Config, Fault};
use synod_telemetry::Detail;

use crate::{
    algorithms, conform, exit,
    film::FilmOfFound,
    lin::consistency::RequestedModel,
    meant::nearest,
    spec,
    verbs::{
        man::{CompletionsArgs, ManArgs},
        new::NewArgs,
        trace::TraceArgs,
    },
};
#[cfg(feature = "algorithms")]
use crate::{compare::CompareArgs, verbs::mapreduce::MapReduceArgs};

/// Run, watch and judge distributed algorithms under faults.
#[derive(Debug, Parser)]
#[command(name = "synod", version, after_help = exit::HELP)]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub verb: Option<Verb>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Verb {
    /// Write a small project with an algorithm of its own, and its tests
    New(NewArgs),
    /// Simulate a cluster under faults, tell what happened, and judge it
    Run(RunArgs),
    /// Judge recorded histories: is there an order that explains what clients saw?
    Lin(LinArgs),
    /// Run many seeds, each with a cluster, a load and faults of its own, and shrink the first violation
    Sweep(SweepArgs),
    /// Play a counterexample again that a sweep found, up to any of its steps
    Replay(crate::verbs::replay::ReplayArgs),

    /// Direct a cluster by hand, in a browser: crash, cut, deliver, take back
    Play(crate::verbs::play::PlayArgs),
    /// Shorten a counterexample, or make one of the trace of a failing run
    Shrink(crate::verbs::shrink::ShrinkArgs),
    /// List the steps of a recorded run, and say which of two happened before the other
    Trace(TraceArgs),
    /// Prove that a seed is one run
    Doctor(DoctorArgs),
    /// Explore every behaviour of a small cluster within a budget of faults
    Check(CheckArgs),
    /// Set the algorithms side by side that replicate the key–value store
    #[cfg(feature = "algorithms")]
    Compare(CompareArgs),
    /// Count, find, search or sort what is in files, with worker processes that may fail
    #[cfg(feature = "algorithms")]
    #[command(name = "mapreduce")]
    MapReduce(MapReduceArgs),
    /// Start, test and grade the course labs
    #[cfg(feature = "algorithms")]
    Lab(crate::verbs::lab::LabArgs),
    #[cfg(feature = "nodes")]
    #[command(flatten)]
    Nodes(crate::nodes::Verb),
    /// Check the TLA+ specs
    Spec(spec::SpecArgs),
    /// Hold a recorded run to its TLA+ spec, action by action
    Conform(conform::ConformArgs),
    /// Print a script that has a shell complete the words of this program
    Completions(CompletionsArgs),
    /// Print this manual as a page for `man`
    Man(ManArgs),
}

mod run;
pub(crate) use run::RunArgs;

const SWEEP_EXAMPLES: &str = "\
Examples:
  synod sweep raft --seeds 0..1000                  stops at the first seed that fails, and shows how
  synod sweep raft --seeds 0..1000 --keep-going     all of them; one counterexample per property
  synod sweep raft --seeds 0..1000000 --shard 3/64 --keep-going --out part   part 3 of 64: docs/sweeps.md
  synod sweep --merge part/sweep-*.json             the report of all parts

Files: ALGORITHM-seed-N.replay.jsonl for each counterexample, ALGORITHM-seed-N.rs with a test made of it,
ALGORITHM-seed-N.html with a film of it, ALGORITHM-seed-N.knobs.txt with all that the seed drew, and with --out
sweep.json, the tally.";

#[derive(Debug, Args)]
#[command(after_help = format!("{SWEEP_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct SweepArgs {
    /// Which algorithm
    #[arg(value_parser = algorithm(), required_unless_present = "merge")]
    pub algorithm: Option<&'static Entry>,

    /// The seeds from A up to, and without, B; a single number is how many, from 0 on
    #[arg(long, value_name = "A..B", default_value = "0..1000", value_parser = seeds)]
    pub seeds: Seeds,

    /// Only part I of N of the seeds, counted from 0
    #[arg(long, value_name = "I/N")]
    pub shard: Option<Shard>,

    /// Fault classes that the seeds draw from, as of `synod run` [default: all that the algorithm is made for]
    #[arg(long, value_name = "LIST", value_parser = faults)]
    pub faults: Option<Faults>,

    /// What strikes when, and whom, in each of the runs: docs/scenarios.md [default faults: those that it names]
    #[arg(long, value_name = "FILE", conflicts_with = "merge")]
    pub scenario: Option<PathBuf>,

    /// Turn a knob of the simulator or of the nodes in each of the runs, as of `synod run`
    #[arg(long, value_name = "KNOB=VALUE", value_parser = knob_of_a_run, conflicts_with = "merge")]
    pub set: Vec<Knob>,

    /// Threads [default: one per core]
    #[arg(long, value_name = "N", value_parser = whole::<u16>(1..=1024), allow_negative_numbers = true)]
    pub jobs: Option<u16>,

    /// Go on after a violation, and shrink one counterexample per property
    #[arg(long)]
    pub keep_going: bool,

    /// Where counterexamples and the tally go [default: synod-out/sweep-ALGORITHM, and no tally]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,

    #[command(flatten)]
    pub film: FilmOfFound,

    /// Instead of sweeping, merge the tallies of all shards into one
    #[arg(long, value_name = "FILE", num_args = 1.., conflicts_with_all = ["algorithm", "seeds", "shard", "faults", "jobs", "keep_going", "out", "html"])]
    pub merge: Vec<PathBuf>,

    /// One JSON document on stdout
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
#[command(after_help = exit::HELP)]
pub(crate) struct DoctorArgs {
    /// Make each run four times (again, in a fresh process, over another queue) and compare
    #[arg(long, required = true)]
    pub determinism: bool,

    /// Only the runs of this algorithm [default: of all]
    #[arg(long, value_name = "ALGORITHM", value_parser = algorithm())]
    pub algorithm: Option<&'static Entry>,

    /// The seeds from A up to, and without, B; a single number is how many, from 0 on
    #[arg(long, value_name = "A..B", default_value = "0..200", value_parser = seeds)]
    pub seeds: Seeds,

    /// Print the hash of each run: the fresh process is started with this
    #[arg(long, hide = true, requires = "algorithm")]
    pub hashes: bool,

    /// Print all that happened in the first of these runs: the fresh process is started with this
    #[arg(long, hide = true, requires = "algorithm", conflicts_with = "hashes")]
    pub journal: bool,

    /// One JSON document on stdout
    #[arg(long)]
    pub json: bool,
}

const CHECK_EXAMPLES: &str = "\
Examples:
  synod check raft                                    the first scope; --timeout 60s ends it by then
  synod check raft --scopes                           which scopes there are, and their budgets
  synod check raft --scope medium --threads 2         another one
  synod check raft --budget crashes=2,timers=3        with more faults than the scope has
  synod check raft --show a-node-came-back            the shortest way to something that came about
  synod check raft --engine simulation --timeout 60s  random walks, deeper than one can exhaust
  synod check raft --explore 127.0.0.1:3000           click through the states in a browser

A budget says how often things may happen: crashes, drops, duplicates, timers, requests, retries.
A counterexample is a file for `synod replay`.";

#[derive(Debug, Args)]
#[command(after_help = format!("{CHECK_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct CheckArgs {
    /// Which algorithm
    #[arg(value_parser = algorithm_if(|entry| entry.check.is_some()))]
    pub algorithm: &'static Entry,

    /// What is explored: see --scopes [default: the first]
    #[arg(long, value_name = "NAME")]
    pub scope: Option<String>,

    /// List the scopes
    #[arg(long)]
    pub scopes: bool,

    /// Servers in the cluster [default: as the scope says]
    #[arg(long, value_name = "N", value_parser = whole::<u32>(1..=9), allow_negative_numbers = true)]
    pub nodes: Option<u32>,

    /// Parts of the scope's budget that are to be others: crashes=1,drops=1,duplicates=1,timers=4,requests=2,retries=1
    #[arg(long, value_name = "LIST", value_parser = budget)]
    pub budget: Option<String>,

    /// bfs finds the shortest counterexample; dfs is stateright's; simulation walks at random
    #[arg(long, value_name = "ENGINE", default_value = "bfs", value_parser = ["bfs", "dfs", "simulation"])]
    pub engine: String,

    /// Count states that differ by the names of nodes once; with --engine dfs
    #[arg(long, conflicts_with = "explore")]
    pub symmetry: bool,

    /// The seed of the random walks
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = seed, allow_negative_numbers = true)]
    pub seed: u64,

    /// Threads
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = whole::<u16>(1..=1024), allow_negative_numbers = true)]
    pub threads: u16,

    /// Stop after about so many states
    #[arg(long, value_name = "N", value_parser = whole::<u64>(0..=u64::MAX), allow_negative_numbers = true)]
    pub max_states: Option<u64>,

    /// Look no further than so many actions from the first state
    #[arg(long, value_name = "N", value_parser = whole::<u64>(0..=u64::MAX), allow_negative_numbers = true)]
    pub max_depth: Option<u64>,

    /// Stop after so long [default: never; simulation: 10s]
    #[arg(long, value_name = "D", value_parser = patience, allow_hyphen_values = true)]
    pub timeout: Option<Duration>,

    /// Draw the shortest way to one of the events that the report lists under "sometimes": a-node-came-back
    #[arg(long, value_name = "EVENT", conflicts_with_all = ["scopes", "explore"])]
    pub show: Option<String>,

    /// Serve stateright's Explorer there: 127.0.0.1:3000
    #[arg(long, value_name = "ADDR", conflicts_with_all = ["scopes", "json", "max_states", "max_depth", "timeout"])]
    pub explore: Option<std::net::SocketAddr>,

    /// Where a counterexample goes [default: synod-out/check-ALGORITHM]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,

    #[command(flatten)]
    pub film: FilmOfFound,

    /// One JSON document on stdout
    #[arg(long)]
    pub json: bool,
}

pub(crate) fn node(text: &str) -> Result<NodeId, String> {
    let number = text.strip_prefix('n').unwrap_or(text);
    number.parse().map(NodeId).map_err(|_| "write 1 or n1".into())
}

const LIN_EXAMPLES: &str = "\
Examples:
  synod lin synod-out/raft-seed-7/history.jsonl   what `synod run` wrote
  synod lin history.edn jepsen.log h.json.gz      Jepsen's histories and logs, and Porcupine's, as they are, gzipped or not
  synod lin --model queue --timeout 10s h.jsonl   say what the objects are, and how long it may take
  synod lin --consistency causal h.jsonl          judge a weaker model
  synod lin --consistency read-committed t.jsonl  transactions on lists or registers, as Elle has them
  synod lin --initial 0 history.edn               registers that start with 0, and not with nothing
  synod lin --json *.jsonl                        one JSON document
  synod lin h.jsonl --html h.html                 see it: lanes, intervals, where it got stuck

A history is one JSON object a line, times in any unit, `return` null if no answer was ever seen:
  {\"client\":2,\"call\":79,\"return\":2067,\"op\":{\"f\":\"cas\",\"key\":1,\"from\":3,\"to\":4},\"output\":false}
or a table with the header client,op,key,value,start,end;
or of transactions, `ok` true for committed, false for aborted, null if that is unknown; Jepsen's are read, too:
  {\"client\":1,\"call\":0,\"return\":5,\"txn\":[[\"append\",\"x\",1],[\"r\",\"y\",[2,3]]],\"ok\":true}";

#[derive(Debug, Args)]
#[command(after_help = format!("{LIN_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct LinArgs {
    /// Histories; `-` is standard input
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,

    /// What the objects are [default: what the operations say]: register, cas-register, kv, queue, stack, set,
    /// priority-queue, counter, bank, append-log, lock, reentrant-lock, fenced-lock, versioned-kv, etcd
    #[arg(long, value_name = "MODEL")]
    pub model: Option<DataType>,

    /// Judge this model alone [default: linearizable, and what a history that is not keeps all the same]:
    /// linearizable, sequential, causal, read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads;
    /// and of transactions [default: serializable]: read-uncommitted, read-committed, snapshot-isolation,
    /// serializable, strict-serializable, and with strong-session- or strong- before each of the first four
    #[arg(long, value_name = "C")]
    pub consistency: Option<RequestedModel>,

    /// How the files are written [default: what they look like]: jsonl, jepsen, etcd, porcupine-kv
    #[arg(long, value_name = "FORMAT")]
    pub format: Option<Format>,

    /// What an object holds at first: a register or a key (nothing unless given); a counter (0); an account of a bank, or all of them as
    /// '{0 100, 1 0}' (of Jepsen's histories whatever explains the reads, otherwise 10 each)
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub initial: Option<String>,

    /// How long a file may take; a verdict that is not reached by then is unknown
    #[arg(long, value_name = "D", value_parser = patience, allow_hyphen_values = true)]
    pub timeout: Option<Duration>,

    /// How much memory a search may take: 512MB, 4GiB
    #[arg(long, value_name = "B", default_value = "8GiB", value_parser = bytes)]
    pub memory: usize,

    /// One JSON document on stdout
    #[arg(long)]
    pub json: bool,

    /// Also write a page that shows the history, for one FILE: a page by itself, for any browser
    #[arg(long, value_name = "OUT")]
    pub html: Option<PathBuf>,
}

/// Parses a whole number in this range. clap's own parser would say "invalid digit found in string" of anything else.
pub(crate) fn whole<T: TryFrom<u64> + Clone + Send + Sync + 'static>(
    range: RangeInclusive<u64>,
) -> impl TypedValueParser<Value = T> {
    move |text: &str| {
        let (least, most) = (range.start(), range.end());
        let how = match *most {
            u64::MAX => format!("write a whole number from {least} on"),
            most => format!("write a whole number from {least} to {most}"),
        };
        let number: u64 = text.parse().map_err(|_| how.clone())?;
        if !range.contains(&number) {
            return Err(format!("{number} is not in {least}..={most}"));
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
        Ok(0) => Err("there would be none; write 100 for the first hundred, or A..B".into()),
        Ok(many) => Ok(Seeds { from: 0, to: many }),
        Err(_) => text.parse(),
    }
}

/// Checks the parts of a budget that replace those of the scope. It stays text, because only the algorithm knows the scope.
fn budget(text: &str) -> Result<String, String> {
    let why = match Budget::default().with(text) {
        Ok(_) => return Ok(text.to_owned()),
        Err(why) => why,
    };
    let names = Budget::default().parts().map(|(name, _)| name);
    let parts = text.split(',').map(|part| part.split('=').next().unwrap_or(part).trim());
    let unknown =
        parts.filter(|part| !names.contains(part)).find_map(|part| Some((part, nearest(part, names)?)));
    Err(match unknown {
        Some((part, meant)) => format!("there is no part `{part}`; did you mean `{meant}`?"),
        None => why.to_string(),
    })
}

pub(crate) fn bytes(text: &str) -> Result<usize, String> {
    let size: bytesize::ByteSize = text.parse().map_err(|error| format!("{error}; write 512MB or 4GiB"))?;
    usize::try_from(size.as_u64()).map_err(|_| "more than this machine can address".into())
}

fn patience(text: &str) -> Result<Duration, String> {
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

/// A list of files. It is no plain `Vec`, because clap would take that for a flag that may be repeated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Files(pub Vec<FileKind>);

fn files(list: &str) -> Result<Files, String> {
    let kind = |name: &str| match name.trim() {
        "trace" => Ok(FileKind::Trace),
        "history" => Ok(FileKind::History),
        "otlp" => Ok(FileKind::Otlp),
        "jaeger" => Ok(FileKind::Jaeger),
        other => Err(format!(
            "there is no file {other:?}: write trace,history,otlp,jaeger, or some of them, or none"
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
    /// What happened
    Stories,
    /// Also the messages by which it happened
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

/// A list of fault classes. It is no plain `Vec`, for the same reason as [`Files`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Faults(pub Vec<Fault>);

fn faults(list: &str) -> Result<Faults, String> {
    Fault::list(list).map(Faults).map_err(|error| error.to_string())
}

/// A knob and its new value, from `NAME=VALUE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Knob(pub synod_simulator::Override);

fn knob(text: &str) -> Result<Knob, String> {
    let (name, value) = text.split_once('=').ok_or("write KNOB=VALUE: network.loss=10%")?;
    let (name, value) = (name.trim(), value.trim());
    Config::new(0).set_knob(name, value).map_err(|error| error.to_string())?;
    Ok(Knob((name.to_owned(), value.to_owned())))
}

/// Parses a knob of the simulator or of the nodes. Those of the nodes are checked later, because only the algorithm knows them.
fn knob_of_a_run(text: &str) -> Result<Knob, String> {
    match text.split_once('=') {
        Some((name, value)) if name.trim().starts_with(node_knobs::PREFIX) => {
            Ok(Knob((name.trim().to_owned(), value.trim().to_owned())))
        }
        Some((name, _)) if !name.contains('.') && !Config::knobs().iter().any(|knob| knob == name.trim()) => {
            knob(text).map_err(|why| format!("{why}\nA setting of the nodes is written node.{}", name.trim()))
        }
        _ => knob(text),
    }
}

pub(crate) fn algorithm() -> impl TypedValueParser<Value = &'static Entry> {
    algorithm_if(|_| true)
}

/// Parses the name of an algorithm that fulfils a condition, such as having a spec.
pub(crate) fn algorithm_if(can: fn(&Entry) -> bool) -> impl TypedValueParser<Value = &'static Entry> {
    let all = algorithms::all();
    // A list of no names would be an error that says nothing.
    let has_any = all.iter().any(can);
    let able = all.iter().filter(|entry| can(entry) || !has_any);
    let names = able.map(|entry| {
        let name = clap::builder::PossibleValue::new(entry.name()).help(entry.about);
        name.aliases(algorithms::other_names(entry.name()).iter().copied())
    });
    PossibleValuesParser::new(names.collect::<Vec<_>>()).try_map(move |name| {
        let able = algorithms::find_by_any_name(&name).filter(|entry| can(entry));
        able.ok_or("no algorithm of this program has what this verb needs: see `Entry` in the documentation of `synod`")
    })
}

fn span(text: &str) -> Result<Duration, String> {
    let span =
        humantime::parse_duration(text).map_err(|error| format!("{error}; write 60s, 5m or 1500ms"))?;
    if (Duration::from_millis(1)..=Duration::from_secs(7 * 24 * 3600)).contains(&span) {
        Ok(span)
    } else {
        Err("it must lie between a millisecond and a week of virtual time".into())
    }
}
