//! The options of `synod measure`.
use std::{path::PathBuf, time::Duration};

use clap::{Args, ValueEnum};
use synod_lab_core::{Entry, measure::Over, sweep::plan::Seeds};

use super::{Faults, Setting, algorithm, integer_in, parse_run_setting, seeds, virtual_duration};
use crate::exit;

const MEASURE_EXAMPLES: &str = "\
Examples:
  # Measure latency and messages by the size of the cluster
  synod measure raft --over nodes=3,5,7 --faults none

  # Try all values from 1 to 10, and print CSV
  synod measure raft --over clients=1..10 --faults none --format csv

  # Draw one chart for each column
  synod measure raft --over network.loss=0%,5%,10% --faults none --out loss.svg

  # Print only these columns, under all faults that the algorithm tolerates
  synod measure raft --over nodes=3,5 --columns p99_ms,bytes

  # Count the calls and answers in each second
  synod measure raft --over time --set client.rate=100 --faults crash

Columns: calls (answered, per run), calls_per_s (per virtual second of the main phase), p50_ms and p99_ms (latency), messages \
(between nodes, per run), bytes (only with --columns), the algorithm's own, and violated (runs).

With --over time: offered, attempts, answers and the algorithm's own (per second), and faults (a share of \
the second). See docs/measure.md.";

#[derive(Debug, Args)]
#[command(after_help = format!("{MEASURE_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct MeasureArgs {
    /// The algorithm to measure
    #[arg(value_parser = algorithm())]
    pub algorithm: &'static Entry,

    /// The setting to vary and its values: nodes, clients, or any name that --set takes. 1..10 includes 10.
    /// `time` gives a row for each second
    #[arg(long, value_name = "SETTING=VALUES", value_parser = over)]
    pub over: Over,

    /// The seeds for each value, from A to B, excluding B; a single number N means 0..N
    #[arg(long, value_name = "A..B", default_value = "0..20", value_parser = seeds)]
    pub seeds: Seeds,

    /// Number of nodes [default: 5]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(1..=1_000), allow_negative_numbers = true)]
    pub nodes: Option<u32>,

    /// Number of clients, each with one open call at a time [default: 8 for most algorithms]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(1..=10_000), allow_negative_numbers = true)]
    pub clients: Option<u32>,

    /// Fault classes to inject, as in `synod run`, or `none` [default: all that the algorithm tolerates]
    #[arg(long, value_name = "LIST", value_parser = Faults::parse)]
    pub faults: Option<Faults>,

    /// Script the fault injection of every run with a scenario file (docs/scenarios.md)
    #[arg(long, value_name = "FILE")]
    pub scenario: Option<PathBuf>,

    /// Override a setting of the simulator, the nodes or the load in every run, as in `synod run`
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_run_setting)]
    pub set: Vec<Setting>,

    /// Let each seed choose the faults, the sizes and the workload, as in `synod run`
    #[arg(long, conflicts_with_all = ["scenario", "nodes", "clients"])]
    pub swarm: bool,

    /// End the main phase of a run after N client calls [default: 3000]
    #[arg(long, value_name = "N", value_parser = integer_in::<u64>(1..=10_000_000), allow_negative_numbers = true)]
    pub ops: Option<u64>,

    /// End the main phase of a run after this much virtual time, unless --ops is reached first [default: 60s]
    #[arg(long, value_name = "D", value_parser = virtual_duration, allow_hyphen_values = true)]
    pub sim_time: Option<Duration>,

    /// The columns to show, separated by commas [default: all but bytes]
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    pub columns: Vec<String>,

    /// The output format [default: by the extension of --out, or table]
    #[arg(long, value_name = "FORMAT", value_enum)]
    pub format: Option<TableFormat>,

    /// Write the result to this file instead of standard output
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,

    /// Include runs that violate a property in the averages, and exit with 0. They are still counted and
    /// reported
    #[arg(long)]
    pub allow_violations: bool,

    /// Number of threads [default: one per core]
    #[arg(long, value_name = "N", value_parser = integer_in::<u16>(1..=1024), allow_negative_numbers = true)]
    pub jobs: Option<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum TableFormat {
    Table,
    Csv,
    Json,
    Svg,
}

/// Parses a setting with its values, each as `--set` would. Only `time` has no values.
fn over(text: &str) -> Result<Over, String> {
    if text == "time" {
        return Ok(Over { setting: text.to_owned(), values: Vec::new() });
    }
    let over: Over =
        text.parse().map_err(|why| if text.contains('=') { why } else { format!("{why}; or write time") })?;
    for value in &over.values {
        parse_run_setting(&format!("{}={value}", over.setting))?;
    }
    Ok(over)
}
