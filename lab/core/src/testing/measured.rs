//! A measurement as a test. It returns numbers only of runs in which every property holds.
use std::{ops::Range, sync::atomic::AtomicBool};

use synod_simulator::Override;

use crate::{
    RunDefaults, Subject,
    measure::{Over, Plan, Table, table},
    node_knobs,
    settings::Settings,
    sweep::plan::Seeds,
};

/// Runs the seeds without faults for each value of `over`, such as `nodes=3,5,7`, and returns a row for each value. `set` has
/// `NAME=VALUE` settings for all runs. Fails if a setting is invalid, or a run violates a property or cannot be checked.
pub(super) fn measured(
    subject: &Subject,
    over: &str,
    seeds: Range<u64>,
    set: &[&str],
) -> Result<Table, String> {
    let over: Over = over.parse().map_err(|why| format!("{over:?}: {why}"))?;
    let split = |text: &&str| {
        let (name, value) = text.split_once('=').ok_or(format!("{text:?}: write NAME=VALUE"))?;
        Ok((name.trim().to_owned(), value.trim().to_owned()))
    };
    let set: Vec<Override> = set.iter().map(split).collect::<Result<_, String>>()?;
    let seeds = Seeds { from: seeds.start, to: seeds.end };
    let plan = Plan { over, seeds, bytes: true, keeps_violated: false, jobs: None };
    let setting = &plan.over.setting;
    let configured = |value: &str, seed| {
        let mut settings = Settings::new(RunDefaults::default());
        settings.faults = Some(Vec::new());
        settings.set =
            node_knobs::named(subject, set.iter().cloned().chain([(setting.clone(), value.to_owned())]));
        settings.resolve(subject, seed)
    };
    let table = table(subject, &plan, &configured, &AtomicBool::new(false), &mut || {})?;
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
