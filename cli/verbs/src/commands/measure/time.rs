//! `synod measure --over time`: the counts of each second, averaged over the seeds.
use std::sync::atomic::Ordering;

use anyhow::anyhow;
use synod_lab_core::measure::{Plan, over_time};

use super::{first_seeds, keep_columns, report_failures, run_args, write};
use crate::{
    args::{MeasureArgs, TableFormat},
    commands::{interruptible, run::Options, sweep::progress},
    exit::Exit,
    failure::{Failure, error_chain},
};

/// Simulates every seed with the same options, and writes one row for each virtual second. It first warns of
/// settings that change nothing in the first few seeds. The exit code reports runs that violated a property
/// or could not be checked.
pub(super) fn measure(args: &MeasureArgs, plan: &Plan, format: TableFormat) -> Result<Exit, Failure> {
    let entry = args.algorithm;
    let first = Options::new(&run_args(args), args.seeds.from)?;
    let seeds = first_seeds(args);
    first.warn(&first.configured()?.0, &first.without_effect(&seeds), seeds.len());

    let options = |seed| first.with_seed(seed);
    let run = |seed| {
        let (config, node) = options(seed).configured().map_err(|it| error_chain(&it.error))?;
        // The run needs neither a verbose summary nor a progress callback.
        (entry.run)(&config, &node, false, 0, &mut |_| {}).map_err(|error| error.to_string())
    };
    let interrupted = interruptible("measurement");
    let bar = progress("measuring", args.seeds.count(None));
    let timeline = over_time(entry.name(), plan, &run, &interrupted, &mut || bar.inc(1));
    bar.finish_and_clear();
    let mut timeline = timeline.map_err(|why| Failure::usage(anyhow!(why)))?;

    let mut exit =
        report_failures(args, "", &timeline.violated, &timeline.undecided, &|seed| options(seed).command());
    if interrupted.load(Ordering::Relaxed) && timeline.seeds != args.seeds {
        eprintln!("interrupted after the seeds {}", timeline.seeds);
        exit = Exit::Interrupted;
    } else if timeline.series.rows() == 0 && timeline.violated.is_empty() {
        eprintln!("warning: no run lasts a whole second; make the runs longer with --sim-time and --ops");
    }

    keep_columns(args, exit, &mut |names| timeline.keep(names))?;
    let text = match format {
        TableFormat::Table => timeline.to_string(),
        TableFormat::Csv => timeline.csv(),
        TableFormat::Json => format!("{:#}\n", timeline.json()),
        TableFormat::Svg => timeline.svg(),
    };
    write(args, &text).map(|()| exit)
}
