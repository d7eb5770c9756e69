//! The options of `synod run`.
use std::{path::PathBuf, time::Duration};

use clap::Args;
use synod_lab_core::Entry;

use super::{Faults, Files, Knob, SpanDetail, algorithm, faults, files, knob_of_a_run, seed, span, whole};
use crate::exit;

const RUN_EXAMPLES: &str = "\
Examples:
  synod run raft                                  five nodes, all faults, a random seed
  synod run raft --seed 7 --faults all            the same run again, byte for byte
  synod run raft --faults crash,partition -v      only these faults; tell every candidacy
  synod run raft --faults none --nodes 3 --ops 50  a quiet and small one, for reading its trace
  synod run raft --swarm                          the seed draws faults, sizes and load; they are printed
  synod run raft --scenario scenarios/leader-hunt.toml  strikes as a file says
  synod run chain --scenario scenarios/chain-places.toml  each place of a chain is lost once
  synod run raft --otlp http://127.0.0.1:4317     and show it in Jaeger
  synod run raft --seed 7 --html film.html        and see it: lanes, messages, states, in any browser
  synod run raft --lecture                        a small run for a class, with a film that has captions

Files: trace.jsonl (every step), history.jsonl (what clients saw), trace.otlp.jsonl and
trace.jaeger.json (every message as a span; Jaeger's page loads the latter by itself). Of a run
whose trace would be larger than 4 MB, they have the stretches around what happened: see --whole.";

#[derive(Debug, Args)]
#[command(after_help = format!("{RUN_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct RunArgs {
    /// Which algorithm
    #[arg(value_parser = algorithm())]
    pub algorithm: &'static Entry,

    /// Servers in the cluster; an odd number, as a rule [default: 5]
    #[arg(long, value_name = "N", value_parser = whole::<u32>(1..=99), allow_negative_numbers = true)]
    pub nodes: Option<u32>,

    /// The seed decides everything that is left to chance [default: a random one, which is printed]
    #[arg(long, value_name = "N", value_parser = seed, allow_negative_numbers = true)]
    pub seed: Option<u64>,

    /// Fault classes with commas between them, `none`, or `all` but for wipe, which only some algorithms bear:
    /// loss, duplication, delay, partition, one-way, crash, disk, clock, torn, failed-sync, full-disk,
    /// bit-rot, latent-error, misdirection, crash-loop, pause, slow-node, clock-jump, clock-strobe,
    /// bandwidth, clog, filter, flapping, wipe
    /// [default: all that the algorithm is made for, or with --scenario those that it names; some algorithms follow a
    /// scenario of their own: docs/scenarios.md]
    #[arg(long, value_name = "LIST", value_parser = faults)]
    pub faults: Option<Faults>,

    /// A file that says which faults strike which nodes, and when; like those in scenarios/ (docs/scenarios.md)
    #[arg(long, value_name = "FILE")]
    pub scenario: Option<PathBuf>,

    /// Turn a knob of the simulator after all else: network.loss=10%, disk.checksums=false, client.think=0ms..5ms
    /// (docs/scenarios.md; --verbose prints them all), or one of the nodes: node.window=8, node.quorums.phase_1=4
    #[arg(long, value_name = "KNOB=VALUE", value_parser = knob_of_a_run)]
    pub set: Vec<Knob>,

    /// Let the seed draw which of the faults there are and how hard, how many nodes and clients, and the load
    #[arg(long, conflicts_with_all = ["scenario", "nodes", "clients"])]
    pub swarm: bool,

    /// Clients, each with one call open at a time [default: 8]
    #[arg(long, value_name = "N", value_parser = whole::<u32>(1..=10_000), allow_negative_numbers = true)]
    pub clients: Option<u32>,

    /// Calls until the faults end [default: 3000, and fewer in an algorithm's own scenario]
    #[arg(long, value_name = "N", value_parser = whole::<u64>(1..=10_000_000), allow_negative_numbers = true)]
    pub ops: Option<u64>,

    /// Virtual time until the faults end, if the calls are not done before: 60s, 5m, 1500ms
    /// [default: 60s, and less in an algorithm's own scenario]
    #[arg(long, value_name = "D", value_parser = span, allow_hyphen_values = true)]
    pub sim_time: Option<Duration>,

    /// Where the files go [default: synod-out/ALGORITHM-seed-SEED]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,

    /// Which files are written: trace, history, otlp and jaeger, with commas between them, or none [default: all]
    #[arg(long, value_name = "LIST", value_parser = files)]
    pub files: Option<Files>,

    /// Write every step into the files, however long the run is
    #[arg(long)]
    pub whole: bool,

    /// Also write a film of the run: a page by itself, for any browser (docs/film.md)
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,

    /// A small run for a class: few clients, one fault, seed 1. Its film opens at the fault, and is lecture.html in --out unless --html says
    #[arg(long, conflicts_with_all = ["scenario", "swarm", "faults"])]
    pub lecture: bool,

    /// Also send every message as a span to this OTLP endpoint: http://127.0.0.1:4317 for gRPC, http://127.0.0.1:4318 for HTTP
    /// [default: as OTEL_EXPORTER_OTLP_ENDPOINT says, or http://localhost:4317]
    #[arg(long, value_name = "ENDPOINT")]
    pub otlp: Option<Option<String>>,

    /// How much the spans tell, in the files and at the endpoint
    #[arg(long, value_name = "DETAIL", value_enum, default_value_t)]
    pub otlp_detail: SpanDetail,

    /// One JSON document on stdout instead of the story
    #[arg(long)]
    pub json: bool,

    /// Tell everything: all knobs, every candidacy and vote, the whole story
    #[arg(short, long)]
    pub verbose: bool,
}
