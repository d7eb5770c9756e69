//! `synod conform`: is a recorded run a behaviour of its TLA+ spec?
use std::{num::NonZeroUsize, path::PathBuf, time::Duration};

use clap::Args;

use crate::{args, exit};

#[cfg(feature = "spec")]
mod check;
#[cfg(feature = "spec")]
mod log;
#[cfg(feature = "spec")]
pub(crate) use check::conform;

const EXAMPLES: &str = "\
Examples:
  # Record a run, and validate its trace
  synod run raft --seed 7 --ops 100
  synod conform synod-out/raft-seed-7/trace.jsonl

  # Validate any program's log against your own spec
  synod conform --spec Lock.tla run.jsonl

  # Read one log for each process, in any interleaving
  synod conform --spec My.tla n1.log n2.log n3.log

  # Read a logger's JSON, in which a node has only its own term
  synod conform --spec My.tla n1.log n2.log --member msg=action --own term

Trace validation replays each recorded action in the spec. The action must be enabled, handle a message \
that the spec has sent, and lead to the node's recorded state. Messages, disk records and replies to \
clients are checked too (docs/conform.md).

With --spec, each line names an action, and optionally its arguments and variables after it:
  {\"action\": \"Acquire\", \"args\": [\"ann\"], \"state\": {\"token\": 4}}

The cfg's invariants and action properties are checked too (docs/conform.md).";

/// These arguments apply only to Synod's own traces.
const OF_TRACES: [&str; 3] = ["steps", "specs", "export"];

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct ConformArgs {
    /// The recorded run: a trace.jsonl from `synod run` or `synod merge`, optionally after the ALGORITHM
    /// whose spec to use. With --spec, one log in JSON Lines for each process, or - for stdin
    #[arg(value_name = "TRACE", required = true)]
    pub operands: Vec<PathBuf>,

    /// Validate only the first N steps [default: all]
    #[arg(long, value_name = "N")]
    pub steps: Option<u64>,

    /// Read the specs from this directory, such as tla/ of a checkout [default: the built-in specs]
    #[arg(long, value_name = "FOLDER")]
    pub specs: Option<PathBuf>,

    /// Also export the trace and its trace spec to this directory, for TLC
    #[arg(long, value_name = "FOLDER")]
    pub export: Option<PathBuf>,

    /// Stop when the process uses this much memory, such as 512MB [default: 8GiB, but on Linux at most a
    /// third of what the machine, the container and ulimit allow]
    #[arg(long, value_name = "B", value_parser = args::bytes)]
    pub memory: Option<usize>,

    /// Validate any program's log against this TLA+ module
    #[arg(long, value_name = "FILE", conflicts_with_all = OF_TRACES)]
    pub spec: Option<PathBuf>,

    /// With --spec: the cfg with the constants and properties [default: the one beside the module]
    #[arg(long, value_name = "CFG", requires = "spec", conflicts_with_all = OF_TRACES)]
    pub cfg: Option<String>,

    /// With --spec: actions that may happen between lines without being logged, such as Lose,Tick
    #[arg(long, value_name = "ACTIONS", value_delimiter = ',', requires = "spec", conflicts_with_all = OF_TRACES)]
    pub unlogged: Vec<String>,

    /// With --spec: give up when more than N states of the spec fit the log at one line. The limit of a
    /// search through several logs grows with N [default: 10000]
    #[arg(long, value_name = "N", requires = "spec", conflicts_with_all = OF_TRACES)]
    pub max_states: Option<NonZeroUsize>,

    /// With --spec: let objects leave out fields, and skip plain text.
    /// --member, --own and --nodes imply it
    #[arg(long, requires = "spec", conflicts_with_all = OF_TRACES)]
    pub partial: bool,

    /// With --spec: the role of a member: action, node, time, args, state, arg:NAME, var:NAME, json or
    /// ignore. Both sides may be nested, as in fields.from=arg:m.from. Vote:term=ignore applies to one action
    #[arg(long, value_name = "PATH=ROLE", requires = "spec", conflicts_with_all = OF_TRACES)]
    pub member: Vec<String>,

    /// With --spec: the action that a message stands for, such as "became leader=Lead", or TEXT=ignore
    #[arg(long, value_name = "TEXT=ACTION", requires = "spec", conflicts_with_all = OF_TRACES)]
    pub action: Vec<String>,

    /// With --spec: the value that a string or a key stands for, such as StateLeader=leader
    #[arg(long, value_name = "TEXT=VALUE", requires = "spec", conflicts_with_all = OF_TRACES)]
    pub value: Vec<String>,

    /// With --spec: variables of which a line has only its node's entry, such as term,role
    #[arg(long, value_name = "VARIABLES", value_delimiter = ',', requires = "spec", conflicts_with_all = OF_TRACES)]
    pub own: Vec<String>,

    /// With --spec: the member `node` for the lines of each log, such as n1,n2,n3
    #[arg(long, value_name = "NAMES", value_delimiter = ',', requires = "spec", conflicts_with_all = OF_TRACES)]
    pub nodes: Vec<String>,

    /// With --spec: trust that the logs' clocks differ by at most this, such as 50ms [default: no clock is
    /// trusted]
    #[arg(long, value_name = "D", value_parser = args::time_limit, requires = "spec", conflicts_with_all = OF_TRACES)]
    pub clock_skew: Option<Duration>,

    /// With --spec: print the result as JSON
    #[arg(long, requires = "spec", conflicts_with_all = OF_TRACES)]
    pub json: bool,
}

/// Reports that this build lacks the optional TLA+ engine.
#[cfg(not(feature = "spec"))]
pub(crate) fn conform(_: &ConformArgs) -> Result<exit::Exit, crate::failure::Failure> {
    Err(crate::spec::without_engine())
}
