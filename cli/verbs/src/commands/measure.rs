//! `synod measure`: runs a list of seeds for each value of one setting, and prints or draws the numbers.
//!
//! Each value is one row of the table, and has its own `Options`, the resolved command line of `synod run`.
//! `--over time` has no values, and makes a row for each second instead.
use std::{fs, path::Path, sync::atomic::Ordering};

use anyhow::anyhow;
use clap::ValueEnum;
use synod_lab_core::{
    measure::{self, Plan, Table},
    settings,
};
use synod_protocol::Violation;

use crate::{
    args::{Faults, Files, MeasureArgs, RunArgs, Setting, SpanDetail, TableFormat},
    commands::{interruptible, run::Options, sweep::progress},
    exit::Exit,
    failure::{Failure, error_chain},
};

#[cfg(feature = "charts")]
mod chart;
mod time;

/// Measures, and writes the table.
pub(crate) fn measure(args: &MeasureArgs) -> Result<Exit, Failure> {
    refuse_twice_set(args)?;
    let by_name = || TableFormat::from_str(args.out.as_ref()?.extension()?.to_str()?, true).ok();
    let format = args.format.or_else(by_name).unwrap_or(TableFormat::Table);
    let plan = Plan {
        over: args.over.clone(),
        seeds: args.seeds,
        bytes: args.columns.iter().any(|name| name == "bytes"),
        keeps_violated: args.allow_violations,
        jobs: args.jobs.map(usize::from),
    };
    if let Some(out) = &args.out {
        check_output_path(out)?;
    }
    if args.over.values.is_empty() {
        return time::measure(args, &plan, format);
    }

    let format = formatter(format).ok_or_else(|| {
        Failure::usage(anyhow!(
            "this build draws no SVG: build it with `--features charts`, or use --format csv"
        ))
    })?;
    let values = &args.over.values;
    // A pipe can be read only once.
    let scenario =
        args.scenario.as_ref().map(|file| super::read_scenario(args.algorithm, file)).transpose()?;
    let options = values.iter().map(|value| {
        Options::with_scenario(&run_args_for_value(args, value), args.seeds.from, scenario.clone())
    });
    let options: Vec<Options> = options.collect::<Result<_, _>>()?;
    let options_of = |value: &str, seed| {
        options[values.iter().position(|known| known == value).unwrap_or(0)].with_seed(seed)
    };
    warn(args, &options);

    let configure =
        |value: &str, seed| options_of(value, seed).configured().map_err(|it| error_chain(&it.error));
    let interrupted = interruptible("measurement");
    let bar = progress("measuring", args.seeds.count(None).saturating_mul(values.len() as u64));
    let table = measure::table(&args.algorithm.subject, &plan, &configure, &interrupted, &mut || bar.inc(1));
    bar.finish_and_clear();
    let mut table = table.map_err(|why| Failure::usage(anyhow!(why)))?;

    let mut verdict = Exit::Holds;
    for row in &table.rows {
        let which = format!("{}={}: ", table.setting, row.value);
        let command = |seed| options_of(&row.value, seed).command();
        let exit = report_failures(args, &which, &row.violated, &row.undecided, &command);
        if verdict != Exit::Violated && exit != Exit::Holds {
            verdict = exit;
        }
    }
    let is_interrupted = interrupted.load(Ordering::Relaxed) && table.rows.len() < values.len();
    if is_interrupted {
        eprintln!("interrupted after {} of {} values", table.rows.len(), values.len());
    }
    let exit = if is_interrupted { Exit::Interrupted } else { verdict };

    keep_columns(args, exit, &mut |names| table.keep(names))?;
    write(args, &format(&table).map_err(Failure::internal)?)?;
    Ok(exit)
}

/// Applies `--columns`. The algorithm's own columns are known only after the runs, and runs that failed may
/// have kept them from appearing.
fn keep_columns(
    args: &MeasureArgs,
    exit: Exit,
    keep: &mut dyn FnMut(&[String]) -> Result<(), String>,
) -> Result<(), Failure> {
    if !args.columns.is_empty()
        && let Err(why) = keep(&args.columns)
    {
        if exit == Exit::Holds {
            return Err(Failure::usage(anyhow!("--columns: {why}")));
        }
        eprintln!("warning: --columns: {why}");
    }
    Ok(())
}

fn write(args: &MeasureArgs, text: &str) -> Result<(), Failure> {
    let Some(file) = &args.out else {
        print!("{text}");
        return Ok(());
    };
    fs::write(file, text).map_err(|error| Failure::environment(anyhow!("--out {}: {error}", file.display())))
}

/// Refuses an option that the varied setting would override.
fn refuse_twice_set(args: &MeasureArgs) -> Result<(), Failure> {
    let setting = &args.over.setting;
    let flags = [
        ("nodes", args.nodes.map(|_| "--nodes")),
        ("clients", args.clients.map(|_| "--clients")),
        ("operations", args.ops.map(|_| "--ops")),
        ("safety", args.sim_time.map(|_| "--sim-time")),
    ];
    let set = args.set.iter().map(|Setting((name, _))| (name.as_str(), Some("--set")));
    for (name, flag) in flags.into_iter().chain(set) {
        if name == setting
            && let Some(flag) = flag
        {
            return Err(Failure::usage(anyhow!("--over and {flag} both set {setting}; leave one out")));
        }
    }
    Ok(())
}

/// Refuses a file that cannot be written before the runs take their time.
fn check_output_path(file: &Path) -> Result<(), Failure> {
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    let why = match folder {
        _ if file.is_dir() => "it is a folder; name a file in it".to_owned(),
        Some(folder) if !folder.is_dir() => format!("there is no folder {}", folder.display()),
        _ => return Ok(()),
    };
    Err(Failure::environment(anyhow!("--out {}: {why}", file.display())))
}

/// Returns the command line of `synod run` with the options that all runs share.
fn run_args(args: &MeasureArgs) -> RunArgs {
    RunArgs {
        algorithm: args.algorithm,
        nodes: args.nodes,
        seed: None,
        faults: args.faults.clone(),
        scenario: args.scenario.clone(),
        set: args.set.clone(),
        swarm: args.swarm,
        liars: Default::default(),
        clients: args.clients,
        ops: args.ops,
        sim_time: args.sim_time,
        out: None,
        files: Some(Files(Vec::new())),
        whole: false,
        html: None,
        lecture: false,
        otlp: None,
        otlp_detail: SpanDetail::default(),
        json: false,
        verbose: false,
    }
}

/// Returns the command line of `synod run` for one value of the setting.
fn run_args_for_value(args: &MeasureArgs, value: &str) -> RunArgs {
    let mut run = run_args(args);
    run.set.push(Setting((args.over.setting.clone(), value.to_owned())));
    // An algorithm's own defaults apply to one number of nodes only. Naming the faults gives all rows the
    // common defaults.
    if args.over.setting == "nodes"
        && args.over.values.len() > 1
        && run.faults.is_none()
        && run.scenario.is_none()
    {
        run.faults = Some(Faults(args.algorithm.subject.faults.to_vec()));
    }
    run
}

/// Returns the seeds in which a setting has to show an effect.
fn first_seeds(args: &MeasureArgs) -> Vec<u64> {
    args.seeds.range().take(3).collect()
}

/// Warns of settings without an effect. The varied setting has none if all its values make the same runs.
fn warn(args: &MeasureArgs, rows: &[Options]) {
    let Ok((config, _)) = rows[0].configured() else { return };
    // A setting may matter in some rows only.
    let ineffective_in = |row: &Options| row.without_effect(&first_seeds(args));
    let mut ineffective = ineffective_in(&rows[0]);
    ineffective.retain(|setting| {
        setting.0 != args.over.setting
            && rows[1..].iter().rev().all(|row| ineffective_in(row).contains(setting))
    });
    rows[0].warn(&config, &ineffective, first_seeds(args).len());
    let run = |row: &Options, seed| row.with_seed(seed).configured().ok();
    let is_like_the_first = |row: &Options| {
        first_seeds(args).into_iter().all(|seed| {
            let both = run(&rows[0], seed).zip(run(row, seed));
            both.is_some_and(|(first, other)| settings::are_alike(&args.algorithm.subject, &first, &other))
        })
    };
    if rows.len() > 1 && rows[1..].iter().rev().all(is_like_the_first) {
        eprintln!(
            "warning: --over {} has no effect: all its values make the same first runs",
            args.over.setting
        );
    }
}

/// Names the first run of a list of seeds that failed, and the first that could not be checked. Returns the
/// exit code for them.
fn report_failures(
    args: &MeasureArgs,
    which: &str,
    violated: &[(u64, Violation)],
    undecided: &[u64],
    command: &dyn Fn(u64) -> String,
) -> Exit {
    let runs = args.seeds.count(None);
    let fate = if args.allow_violations {
        "the averages include them"
    } else {
        "the averages leave them out (--allow-violations includes them)"
    };

    if let Some((seed, violation)) = violated.first() {
        eprintln!("{which}{} of {runs} runs violate a property, and {fate}", violated.len());
        eprintln!("  seed {seed}: {violation}\n  {}", command(*seed));
    }
    if let Some(seed) = undecided.first() {
        eprintln!(
            "{which}{} of {runs} runs could not be checked, and the averages include them",
            undecided.len()
        );
        eprintln!("  {}", command(*seed));
    }

    match (violated, undecided) {
        _ if args.allow_violations => Exit::Holds,
        ([_, ..], _) => Exit::Violated,
        (_, [_, ..]) => Exit::Inconclusive,
        _ => Exit::Holds,
    }
}

/// Returns the function that writes this format; `None` if the build leaves it out.
fn formatter(format: TableFormat) -> Option<fn(&Table) -> anyhow::Result<String>> {
    match format {
        TableFormat::Table => Some(|table| Ok(table.to_string())),
        TableFormat::Csv => Some(|table| Ok(table.csv())),
        TableFormat::Json => Some(|table| Ok(format!("{:#}\n", table.json()))),
        #[cfg(feature = "charts")]
        TableFormat::Svg => Some(chart::svg),
        #[cfg(not(feature = "charts"))]
        TableFormat::Svg => None,
    }
}
