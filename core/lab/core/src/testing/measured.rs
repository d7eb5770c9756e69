//! Implements `testing::measure`, with which a test measures an algorithm while one setting varies, such as
//! the size of the cluster.
//!
//! The numbers are returned only if every property holds in every run.
use std::{ops::Range, sync::atomic::AtomicBool};

use synod_simulator::Override;

use crate::{
    RunDefaults, Subject,
    measure::{Over, Plan, Table, table},
    node_knobs,
    settings::Settings,
    sweep::plan::Seeds,
};

/// Runs the seeds without faults for each value of `varied`, such as `nodes=3,5,7`, and returns a row for
/// each value. `fixed` has `NAME=VALUE` settings for all runs. Fails if a setting is invalid, or a run
/// violates a property or cannot be checked.
pub(super) fn try_measure(
    subject: &Subject,
    varied: &str,
    seeds: Range<u64>,
    fixed: &[&str],
) -> Result<Table, String> {
    let varied: Over = varied.parse().map_err(|why| format!("{varied:?}: {why}"))?;
    let parse_setting = |text: &&str| {
        let (name, value) = text.split_once('=').ok_or(format!("{text:?}: write NAME=VALUE"))?;
        Ok((name.trim().to_owned(), value.trim().to_owned()))
    };
    let fixed: Vec<Override> = fixed.iter().map(parse_setting).collect::<Result<_, String>>()?;

    let seeds = Seeds { from: seeds.start, to: seeds.end };
    // The runs also count the bytes of messages, and use all cores. A run with a violation is left out of the
    // averages.
    let plan = Plan { over: varied, seeds, bytes: true, keeps_violated: false, jobs: None };
    let setting = &plan.over.setting;

    let configure_run = |value: &str, seed| {
        let mut settings = Settings::new(RunDefaults::default());
        settings.faults = Some(Vec::new());
        // A setting given as `node.NAME` becomes `load.NAME` if only the workload has that name.
        settings.set = node_knobs::with_corrected_names(
            subject,
            fixed.iter().cloned().chain([(setting.clone(), value.to_owned())]),
        );
        settings.resolve(subject, seed)
    };

    let interrupted = AtomicBool::new(false);
    let mut on_progress = || {};
    let table = table(subject, &plan, &configure_run, &interrupted, &mut on_progress)?;
    for row in &table.rows {
        if let Some((seed, violation)) = row.violated.first() {
            return Err(format!("with {setting}={}, seed {seed}: {violation}\n{table}", row.value));
        }
        if let Some(seed) = row.undecided.first() {
            return Err(format!(
                "with {setting}={}, seed {seed} could not be checked; make fewer calls",
                row.value
            ));
        }
    }
    Ok(table)
}
