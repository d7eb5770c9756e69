//! Measures an algorithm over time: the counts of each second, averaged over a list of seeds.
use std::{fmt, ops::ControlFlow, sync::atomic::AtomicBool};

use serde_json::{Map, Value as Json, json};
use synod_protocol::Violation;
use synod_simulator::Liveness;

use super::{
    Plan, seed_count,
    table::{csv, rounded, write_aligned},
    thread_count,
};
use crate::{
    promise::Judged,
    run::Run,
    series::Series,
    sweep::{hunt::run_in_parallel, plan::Seeds},
    verdict::LIVENESS,
};

/// The column with the share of each second in which a fault was in effect.
const FAULTS: &str = "faults";

/// The result of `synod measure --over time`. `Display` prints it as a table.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Timeline {
    /// The name of the algorithm.
    pub algorithm: &'static str,
    /// The seeds that were run. After an interruption, they are fewer than the plan has.
    pub seeds: Seeds,
    /// The counts of the runs that take part in the averages.
    pub series: Series,
    /// The seeds that violated a property.
    pub violated: Vec<(u64, Violation)>,
    /// The seeds that could not be checked: their history was too hard, or too few nodes were left.
    pub undecided: Vec<u64>,
}

/// Makes the run of each seed of a plan, and calls `progress` after each. The setting that the plan would
/// vary is ignored.
///
/// # Errors
/// Fails if there are no seeds or too many, a seed's configuration is invalid, or the runs differ too much in
/// length to share rows.
pub fn over_time(
    algorithm: &'static str,
    plan: &Plan,
    run: &(dyn Fn(u64) -> Result<Run, String> + Sync),
    interrupted: &AtomicBool,
    progress: &mut dyn FnMut(),
) -> Result<Timeline, String> {
    let count = seed_count(plan)?;
    let from = plan.seeds.from;
    let seeds = Seeds { to: from, ..plan.seeds };
    let mut timeline =
        Timeline { algorithm, seeds, series: Series::default(), violated: Vec::new(), undecided: Vec::new() };

    let mut error = None;
    let sample = |number| run(from + number).map(sample_of);
    run_in_parallel(0..count, thread_count(plan), interrupted, &sample, &mut |number, sample| {
        error = sample.and_then(|sample| timeline.add(from + number, sample, plan.keeps_violated)).err();
        progress();
        if error.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    error.map_or(Ok(timeline), Err)
}

/// The counts and the verdict of one run.
struct Sample {
    series: Series,
    violation: Option<Violation>,
    is_undecided: bool,
}

/// Reduces a run to its sample. A violated invariant takes precedence over a broken consistency guarantee
/// (`promise`), and that over a lack of progress after the faults.
fn sample_of(run: Run) -> Sample {
    let liveness_message = &run.after_the_heal;
    let stalled = run.liveness.is_stuck().then(|| Violation::new(LIVENESS, liveness_message));
    let (_guarantee_name, consistency) = &run.promise;
    let broken = match consistency {
        Judged::Broken(message) => {
            let consistency_property = run.property;
            Some(Violation::new(consistency_property, message.lines().next().unwrap_or_default()))
        }
        _ => None,
    };

    // Liveness has no verdict if so many nodes have failed permanently that the rest cannot serve.
    let is_undecided = matches!(consistency, Judged::Undecided(_))
        || matches!(run.liveness, Liveness::TooFewLeft { .. })
        || run.reached_step_limit;
    let counts_over_time = run.story.series().clone();
    Sample { series: counts_over_time, violation: run.violation.or(broken).or(stalled), is_undecided }
}

impl Timeline {
    /// Records the verdict of a run, and adds its counts to the averages. A run with a violation adds them
    /// only if `keeps_violated`.
    fn add(&mut self, seed: u64, sample: Sample, keeps_violated: bool) -> Result<(), String> {
        let Sample { series, violation, is_undecided } = sample;
        // All runs need rows of the same length. The length is 0 until the first run is merged.
        if ![0, series.seconds_per_row()].contains(&self.series.seconds_per_row()) {
            return Err(
                "the seeds draw runs of different lengths above an hour; set one with --sim-time".to_owned()
            );
        }

        if violation.is_none() || keeps_violated {
            self.series.merge(&series);
        }
        match violation {
            Some(violation) => self.violated.push((seed, violation)),
            None if is_undecided => self.undecided.push(seed),
            None => {}
        }
        self.seeds.to = seed + 1;
        Ok(())
    }

    /// Keeps only these counts, in this order. The column `faults` always stays.
    ///
    /// # Errors
    /// Fails if one of them does not exist.
    pub fn keep(&mut self, names: &[String]) -> Result<(), String> {
        let counters = self.series.names();
        let find = |name: &String| {
            let found = counters.iter().copied().find(|counter| counter == name);
            found.ok_or_else(|| format!("no run counted `{name}`; there are {}", counters.join(", ")))
        };
        let names: Vec<_> =
            names.iter().filter(|name| *name != FAULTS).map(find).collect::<Result<_, _>>()?;
        self.series.keep(&names);
        Ok(())
    }

    /// Returns the table as CSV.
    pub fn csv(&self) -> String {
        csv(&self.cells(&|number| number.to_string()))
    }

    /// Returns the table as JSON.
    pub fn json(&self) -> Json {
        let columns = self.columns();
        let row = |row: usize| {
            let numbers = columns.iter().map(|(name, numbers)| ((*name).to_owned(), json!(numbers[row])));
            json!({ "second": self.second(row), "numbers": numbers.collect::<Map<_, _>>() })
        };
        let violated = self
            .violated
            .iter()
            .map(|(seed, violation)| json!({ "seed": seed, "property": violation.property }));
        json!({
            "schema": "synod.timeline/1",
            "algorithm": self.algorithm,
            "seeds": self.seeds,
            "columns": columns.iter().map(|(name, _)| *name).collect::<Vec<_>>(),
            "rows": (0..self.series.rows()).map(row).collect::<Vec<_>>(),
            "violated": violated.collect::<Vec<_>>(),
            "undecided": self.undecided,
        })
    }

    /// Returns the chart as SVG.
    pub fn svg(&self) -> String {
        self.series.svg(&format!("{}, seeds {}", self.algorithm, self.seeds))
    }

    fn second(&self, row: usize) -> u64 {
        row as u64 * self.series.seconds_per_row()
    }

    fn columns(&self) -> Vec<(&'static str, Vec<f64>)> {
        let counts = self.series.names().into_iter().map(|name| (name, self.series.per_second(name)));
        counts.chain([(FAULTS, self.series.faults())]).collect()
    }

    /// Formats the header and the rows.
    fn cells(&self, format_number: &dyn Fn(f64) -> String) -> Vec<Vec<String>> {
        let mut lines = vec![vec!["second".to_owned()]];
        lines.extend((0..self.series.rows()).map(|row| vec![self.second(row).to_string()]));
        for (name, numbers) in self.columns() {
            let cells = [name.to_owned()].into_iter().chain(numbers.into_iter().map(format_number));
            for (line, cell) in lines.iter_mut().zip(cells) {
                line.push(cell);
            }
        }
        lines
    }
}

impl fmt::Display for Timeline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_aligned(&self.cells(&rounded), f)
    }
}
