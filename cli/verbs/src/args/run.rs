//! The options of `synod run`.
use std::{path::PathBuf, time::Duration};

use clap::Args;
use synod_lab_core::Entry;

use super::{
    Faults, Files, LiarArgs, Setting, SpanDetail, algorithm, files, integer_in, parse_run_setting, seed,
    virtual_duration,
};
use crate::exit;

const RUN_EXAMPLES: &str = "\
Examples:
  # Use a random seed, and all faults that the algorithm tolerates
  synod run raft

  # Make the same run every time, byte for byte
  synod run raft --seed 7

  # Inject only these faults, and print every event
  synod run raft --faults crash,partition -v

  # Make a small run without faults
  synod run raft --faults none --nodes 3 --ops 50

  # Let the seed choose faults, sizes and workload (swarm testing)
  synod run raft --swarm

  # Inject the faults that a file scripts (this one is in Synod's checkout)
  synod run raft --scenario scenarios/leader-hunt.toml

  # Crash the head, the tail and a middle server of a chain
  synod run chain --scenario scenarios/chain-places.toml

  # Send the run to Jaeger
  synod run raft --otlp http://127.0.0.1:4317

  # Write an HTML timeline of messages and states
  synod run raft --seed 7 --html timeline.html

  # Make a small run for a class, with a captioned timeline
  synod run raft --lecture

Files:
  trace.jsonl        every step
  history.jsonl      the clients' operations
  trace.otlp.jsonl   every message as a span
  trace.jaeger.json  the same spans, in a file that Jaeger's UI can open

If the trace would exceed 4 MB, the files keep only the steps around the main events: see --whole.";

#[derive(Debug, Args)]
#[command(after_help = format!("{RUN_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct RunArgs {
    /// The algorithm to simulate
    #[arg(value_parser = algorithm())]
    pub algorithm: &'static Entry,

    /// Number of nodes, usually odd [default: the algorithm's own; at least 5 with --faults or --scenario]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(1..=1_000), allow_negative_numbers = true)]
    pub nodes: Option<u32>,

    /// The seed of all random choices; the same seed repeats the run [default: random, and printed]
    #[arg(long, value_name = "N", value_parser = seed, allow_negative_numbers = true)]
    pub seed: Option<u64>,

    #[arg(long, value_name = "LIST", value_parser = Faults::parse, help = Faults::help(), long_help = Faults::long_help())]
    pub faults: Option<Faults>,

    /// Script the fault injection (a nemesis schedule): which faults, when, on which nodes
    /// (docs/scenarios.md)
    #[arg(long, value_name = "FILE")]
    pub scenario: Option<PathBuf>,

    /// Override a setting of the simulator (network.loss=10%, disk.checksums=false, client.think=0ms..5ms) or
    /// of the nodes (node.window=8, node.quorums.phase_1=4). docs/settings.md lists them
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_run_setting)]
    pub set: Vec<Setting>,

    #[command(flatten)]
    pub liars: LiarArgs,

    /// Let the seed choose the faults and their rates, the numbers of nodes and clients, and the workload
    #[arg(long, conflicts_with = "scenario")]
    pub swarm: bool,

    /// Number of clients, each with one open call at a time [default: 8 for most algorithms]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(1..=10_000), allow_negative_numbers = true)]
    pub clients: Option<u32>,

    /// Stop injecting faults after N client calls [default: 3000, or fewer in an algorithm's default
    /// scenario]
    #[arg(long, value_name = "N", value_parser = integer_in::<u64>(1..=10_000_000), allow_negative_numbers = true)]
    pub ops: Option<u64>,

    /// Stop injecting faults after this much virtual time, unless --ops is reached first: 60s, 5m, 1500ms
    /// [default: 60s, or less in an algorithm's default scenario]
    #[arg(long, value_name = "D", value_parser = virtual_duration, allow_hyphen_values = true)]
    pub sim_time: Option<Duration>,

    /// Directory for the output files [default: synod-out/ALGORITHM-seed-SEED]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,

    /// The files to write, separated by commas: trace, history, otlp, jaeger; or none [default: all]
    #[arg(long, value_name = "LIST", value_parser = files)]
    pub files: Option<Files>,

    /// Keep every step in the files, even if the trace exceeds 4 MB
    #[arg(long)]
    pub whole: bool,

    /// Also write the run as a self-contained HTML timeline (docs/stage.md)
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,

    /// Make a small run for a class: few clients, one fault, seed 1. Writes its timeline to lecture.html in
    /// --out, or to --html
    #[arg(long, conflicts_with_all = ["scenario", "swarm", "faults"])]
    pub lecture: bool,

    /// Also export the run as OpenTelemetry spans: http://127.0.0.1:4317 for gRPC, http://127.0.0.1:4318 for
    /// HTTP [default: OTEL_EXPORTER_OTLP_ENDPOINT, or http://localhost:4317]
    #[arg(long, value_name = "ENDPOINT")]
    pub otlp: Option<Option<String>>,

    /// Which spans to write and export
    #[arg(long, value_name = "DETAIL", value_enum, default_value_t)]
    pub otlp_detail: SpanDetail,

    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,

    /// Print the simulator's settings, all counts, and minor events such as every candidacy and vote
    #[arg(short, long)]
    pub verbose: bool,
}
