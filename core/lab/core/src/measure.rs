//! Measures an algorithm: a fixed list of seeds for each value of one setting, as `synod measure` does.
//!
//! For example, a plan over `nodes` with the values 3, 5 and 7 gives three rows of throughput, latency and
//! message counts.
//!
//! Runs are added up in the order of their seeds, so the [`Table`] is the same for any number of threads.
use std::{ops::ControlFlow, sync::atomic::AtomicBool, thread};

use serde_json::Value as Json;
use synod_protocol::Violation;
use synod_simulator::Config;

use crate::{
    meter::Readings,
    run::Waits,
    subject::Subject,
    sweep::{hunt::run_in_parallel, plan::Seeds},
};

mod over;
pub use over::Over;
mod table;
pub use crate::subject::Sample;
pub use table::{Row, Table};
mod timeline;
pub use timeline::{Timeline, over_time};

/// The maximum number of seeds for one value. The latencies of all their calls are kept until the row is
/// done.
pub(crate) const MAX_SEEDS: u64 = 10_000;

/// The columns of every algorithm. `bytes` is measured only if it is asked for, because it encodes every
/// message.
pub(crate) const COLUMNS: [&str; 6] = ["calls", "calls_per_s", "p50_ms", "p99_ms", "messages", "bytes"];

/// The description of a measurement.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The setting and its values.
    pub over: Over,
    /// The seeds that are run for each value.
    pub seeds: Seeds,
    /// Counts the bytes of messages.
    pub bytes: bool,
    /// Runs that violate a property take part in the averages.
    pub keeps_violated: bool,
    /// The number of threads; `None`: one for each core.
    pub jobs: Option<usize>,
}

/// Makes the configuration of the simulator and of the nodes for a value of the setting and a seed, or says
/// why there is none.
pub type Configure<'a> = dyn Fn(&str, u64) -> Result<(Config, Json), String> + Sync + 'a;

/// Makes all runs of a plan for the algorithm `subject`, and calls `progress` after each. After an
/// interruption, the table has the rows that were complete.
///
/// # Errors
/// Fails if there are no seeds or too many, or if a value is invalid. The first seed of each value is checked
/// before anything runs.
pub fn table(
    subject: &Subject,
    plan: &Plan,
    configure: &Configure<'_>,
    interrupted: &AtomicBool,
    progress: &mut dyn FnMut(),
) -> Result<Table, String> {
    let Over { setting, values } = &plan.over;
    let seeds = plan.seeds;
    let count = seed_count(plan)?;

    let checked_config = |value: &str, seed| {
        let (config, node_config) = configure(value, seed)?;
        config.check().map_err(|error| error.to_string()).map(|()| (config, node_config))
    };
    let error_for_value = |value: &str, why: String| format!("with {setting}={value}: {why}");
    for value in values {
        checked_config(value, seeds.from).map_err(|why| error_for_value(value, why))?;
    }

    // Runs are numbered value by value. This maps a run's number to its value and its seed.
    let value_and_seed = |number: u64| (&values[(number / count) as usize], seeds.from + number % count);
    let run = |number| {
        let (value, seed) = value_and_seed(number);
        let (config, node_config) = checked_config(value, seed)?;
        (subject.measure_run)(&config, &node_config, plan.bytes).map_err(|error| error.to_string())
    };

    let mut rows = Vec::new();
    let mut row = RowBuilder::default();
    let mut error = None;
    let mut add_run = |number, sample| {
        let (value, seed) = value_and_seed(number);
        match sample {
            Ok(sample) => row.add(seed, sample, plan),
            Err(why) => {
                error = Some(error_for_value(value, why));
                return ControlFlow::Break(());
            }
        }

        let is_last_seed = seed + 1 == seeds.to;
        if is_last_seed {
            rows.push(std::mem::take(&mut row).into_row(value));
        }
        progress();
        ControlFlow::Continue(())
    };
    let runs = count * values.len() as u64;
    run_in_parallel(0..runs, thread_count(plan), interrupted, &run, &mut add_run);

    match error {
        Some(error) => Err(error),
        None => Ok(Table::new(subject.name, plan, rows)),
    }
}

fn seed_count(Plan { seeds, .. }: &Plan) -> Result<u64, String> {
    let shard = None;
    match seeds.count(shard) {
        count @ 1..=MAX_SEEDS => Ok(count),
        count => Err(format!("{seeds} has {count} seeds; a measurement takes 1 to {MAX_SEEDS}")),
    }
}

fn thread_count(plan: &Plan) -> usize {
    plan.jobs.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from)).max(1)
}

/// The runs of one value so far.
#[derive(Default)]
struct RowBuilder {
    /// The samples of each column, from which the table takes its means.
    readings: Readings,
    /// The latencies of all answered calls, in nanoseconds.
    latencies_ns: Vec<u64>,
    violated: Vec<(u64, Violation)>,
    /// The seeds whose checks reached no verdict.
    undecided: Vec<u64>,
}

impl RowBuilder {
    fn add(&mut self, seed: u64, sample: Sample, plan: &Plan) {
        let Sample { ended: result, waits: latencies_ns, messages, bytes, readings } = sample;
        if let Some(violation) = result.violation {
            self.violated.push((seed, violation));
            if !plan.keeps_violated {
                return;
            }
        } else if result.why_undecided.is_some() {
            self.undecided.push(seed);
        }

        let answered_calls = latencies_ns.len();
        self.readings.sample("calls", answered_calls as f64);
        self.readings.sample("messages", messages as f64);
        if plan.bytes {
            self.readings.sample("bytes", bytes as f64);
        }
        // This adds a column for each kind of anomaly that the algorithm permits, per 1,000 answered calls.
        result.anomalies.report(answered_calls, &mut self.readings);
        self.readings.add(&readings);
        self.latencies_ns.extend(latencies_ns);
    }

    fn into_row(self, value: &str) -> Row {
        let RowBuilder { mut readings, latencies_ns, violated, undecided } = self;
        if let Some(waits) = Waits::of(latencies_ns) {
            readings.sample("p50_ms", waits.p50().as_nanos() as f64 / 1e6);
            readings.sample("p99_ms", waits.p99().as_nanos() as f64 / 1e6);
        }
        Row { value: value.to_owned(), readings, violated, undecided }
    }
}
