//! `synod sweep`: runs many seeds, each with a cluster and faults of its own, and shrinks the runs that fail.
use std::{
    fs,
    io::Write as _,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

use anstream::{eprintln, println};
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::{Value, json};
use synod_lab_core::{
    Entry,
    counterexample::limit::Limit,
    draw::{Overrides, draw},
    node_knobs,
    sweep::{
        self, Options, Progress, Report, Shrinking,
        tally::{SCHEMA, Tally, Violated},
        usual_folder,
    },
};
use synod_simulator::{Config, Fault};

use super::{
    beyond, grouped, interruptible, is_terminal, read_scenario,
    run::{has_enough_nodes, warn_of_idle_damage},
    unreadable,
};
use crate::{
    args::SweepArgs,
    exit::Exit,
    failure::{Failure, told},
    files::Folder,
};

/// The result of a sweep, with the files and the speed of this machine.
struct Outcome {
    tally: Tally,
    reports: Vec<Report>,
    files: Vec<PathBuf>,
    /// Why some files could not be written. The result is printed all the same.
    unwritten: Option<anyhow::Error>,
    was_interrupted: bool,
    /// Measured in real time, so only people see it: JSON has nothing that differs between machines.
    seeds_per_second: f64,
}

/// # Errors
/// What is wrong with the command line, or with the machine.
pub(crate) fn sweep(args: SweepArgs) -> Result<Exit, Failure> {
    let Some(entry) = args.algorithm else { return merge(&args) };
    let scenario = match args.scenario {
        Some(file) => Some((file.clone(), read_scenario(entry, &file)?)),
        None => None,
    };
    // Without a list of faults, a scenario strikes alone, beside the classes that it names.
    let faults = match (args.faults, &scenario) {
        (Some(faults), _) => faults.0,
        (None, Some(_)) => Vec::new(),
        (None, None) => entry.subject.faults.to_vec(),
    };
    let set = node_knobs::named(
        &entry.subject,
        args.liars.knobs().chain(args.set.into_iter().map(|turned| turned.0)),
    );
    let options = Options {
        seeds: args.seeds,
        shard: args.shard,
        faults,
        overrides: Overrides { scenario, set },
        jobs: args.jobs.map(usize::from),
        keep_going: args.keep_going,
    };
    let shard = args.shard.map(|shard| format!(", part {shard}")).unwrap_or_default();
    let interrupted = interruptible("sweep");
    eprintln!("sweeping {} seeds {}{shard}", entry.name(), args.seeds);
    if args.seeds.count(args.shard) == 0 {
        eprintln!("warning: this part has no seeds, for there are fewer seeds than parts");
    }
    args.film.check()?;
    let shrinks_for = Duration::from_secs(args.shrink_seconds.into());
    let outcome = carry_out(entry, &options, args.out.as_deref(), shrinks_for, &interrupted)?;
    args.film.write(&entry.subject, outcome.reports.first().map(Report::counterexample))?;
    if let Some(error) = &outcome.unwritten {
        eprintln!("error: {}", told(error));
    }
    if args.json {
        println!("{:#}", outcome.json());
        return Ok(outcome.exit());
    }
    for report in &outcome.reports {
        report.lines.iter().for_each(|line| println!("{line}"));
        println!();
    }
    summary(&outcome.tally);
    if !outcome.tally.violated.is_empty() {
        let counts = serde_json::from_value(outcome.tally.counts.clone().into()).unwrap_or_default();
        if let Some(note) = beyond::its_promise(entry, options.faults.iter().copied(), &counts) {
            println!("{note}");
        }
    }
    eprintln!("{} seeds/s", grouped(outcome.seeds_per_second as u64));
    if outcome.was_interrupted && outcome.tally.left > 0 {
        eprintln!("interrupted: {} seeds were not run", grouped(outcome.tally.left));
    }
    Ok(outcome.exit())
}

/// Sweeps, shrinks what it found, and writes the files.
fn carry_out(
    entry: &Entry,
    options: &Options,
    out: Option<&Path>,
    shrinks_for: Duration,
    interrupted: &AtomicBool,
) -> Result<Outcome, Failure> {
    let subject = &entry.subject;
    let folder = match out {
        Some(out) => Some(Folder::open(out).map_err(Failure::environment)?),
        None => None,
    };
    check(entry, options)?;
    let mut bar = Bar(progress("sweeping", options.seeds.count(options.shard)));
    let began = Instant::now();
    let sweep::Swept { tally, refused } = sweep::sweep(subject, options, interrupted, &mut bar);
    let seeds_per_second = tally.runs as f64 / began.elapsed().as_secs_f64().max(1e-9);
    bar.0.finish_and_clear();
    if let Some((seed, error)) = refused {
        let error =
            anyhow::Error::new(error).context(format!("seed {seed} makes no run with what was asked for"));
        if tally.violated.is_empty() {
            return Err(Failure::usage(error));
        }
        eprintln!("warning: the sweep ends there: {}", told(&error));
    }
    // The tally is written before anything is shrunk, and each counterexample as soon as it is there, because shrinking may be
    // interrupted.
    let (mut files, mut unwritten) = (Vec::new(), None);
    let mut keep = |written: anyhow::Result<Vec<PathBuf>>| match written {
        Ok(more) => files.extend(more),
        Err(error) => {
            unwritten.get_or_insert(error);
        }
    };
    if let Some(folder) = folder {
        let text =
            serde_json::to_value(&tally).map(|tally| format!("{tally:#}\n")).map_err(Failure::internal)?;
        keep(write(folder, &[(tally.file_name(), text)]));
    }
    let out = out.map_or_else(|| usual_folder(subject), Path::to_path_buf);
    let (mut reports, mut limit) = (Vec::new(), None);
    sweep::reports(subject, options, &out, &tally.violated, interrupted, &mut |shrinking| match shrinking {
        Shrinking::Begins { seed } => {
            let story =
                tally.violated.iter().find(|violated| violated.seed == seed).map_or("", |it| &it.story);
            eprintln!("seed {seed}: shrinking its counterexample: {story}");
            // The old limit must end first, because it puts back the one that came before it.
            drop(limit.take());
            limit = Some(Limit::start(shrinks_for, |line| eprintln!("{line}")));
        }
        Shrinking::Done(mut report) => {
            if let Some(note) = limit.take().and_then(|limit| limit.note("--shrink-seconds")) {
                let effort = report.found.effort.note();
                report.lines.retain(|line| Some(line) != effort.as_ref());
                report.lines.push(note);
            }
            keep(Folder::open(&out).and_then(|folder| write(folder, &report.files)));
            reports.push(*report);
        }
        Shrinking::Unshrunk { seed } => {
            let again = options.again(subject, seed);
            eprintln!("seed {seed}: its counterexample was not shrunk; to have it: {again}");
        }
    });
    let was_interrupted = interrupted.load(Ordering::Relaxed);
    Ok(Outcome { tally, reports, files, unwritten, was_interrupted, seeds_per_second })
}

/// Checks the knobs before the sweep begins.
fn check(entry: &Entry, options: &Options) -> Result<(), Failure> {
    let subject = &entry.subject;
    let first = draw(subject, options.seeds.from, &options.faults, &options.overrides);
    has_enough_nodes(entry, &first)?;
    (subject.check_load)(&first.workload()).map_err(Failure::usage)?;
    options.overrides.node(subject, &first).map_err(Failure::usage)?;
    // The default faults contain some that can strike only larger clusters, and need no warning.
    if options.faults != subject.faults {
        let mut config = Config::new(0).with_faults(&options.faults);
        if let Some((_, scenario)) = &options.overrides.scenario {
            config = config.with_scenario(scenario.clone());
        }
        config.tolerance = (subject.tolerance)(&config.workload(), config.nodes);
        warn_of_idle_damage(entry.name(), &config, &|_: Fault| true);
    }
    Ok(())
}

fn write(mut folder: Folder, files: &[(String, String)]) -> anyhow::Result<Vec<PathBuf>> {
    for (name, text) in files {
        folder.write(name, |mut file| Ok(file.write_all(text.as_bytes())?))?;
    }
    folder.finish()
}

struct Bar(ProgressBar);

impl Progress for Bar {
    fn done(&mut self, runs: u64, first: Option<&Violated>) {
        if let Some(Violated { seed, property, .. }) = first {
            self.0.suspend(|| eprintln!("seed {seed}: {property} violated"));
        }
        self.0.set_position(runs);
    }
}

/// A progress bar behind the word `doing`. It is shown only on a terminal.
pub(super) fn progress(doing: &str, seeds: u64) -> ProgressBar {
    if !is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{prefix} {bar:30} {pos} of {len} seeds, {per_sec}, eta {eta}");
    let style = style.unwrap_or_else(|_| ProgressStyle::default_bar());
    ProgressBar::new(seeds).with_style(style).with_prefix(doing.to_owned())
}

impl Outcome {
    fn exit(&self) -> Exit {
        match (exit(&self.tally), self.was_interrupted) {
            (_, true) => Exit::Interrupted,
            (Exit::Holds, _) if self.unwritten.is_some() => Exit::Environment,
            (exit, _) => exit,
        }
    }

    /// The report for programs: the tally, and the files.
    fn json(&self) -> Value {
        let story = |report: &Report| {
            let (found, before) = (report.counterexample(), report.found.before);
            json!({
                "seed": report.seed,
                "property": found.violation.property,
                "actions": found.actions().len(),
                "actions_before": before.filter(|_| !found.needs_timing()),
                "cut_short": report.found.effort.is_cut_short,
                "needs_timing": found.needs_timing(),
                "deviations": found.deviations().map(<[_]>::len),
                "deviations_before": before.filter(|_| found.needs_timing()),
            })
        };
        json!({
            "tally": self.tally,
            "failures": self.tally.failures(),
            "stories": self.reports.iter().map(story).collect::<Vec<_>>(),
            "files": self.files,
            "unwritten": self.unwritten.as_ref().map(told),
            "interrupted": self.was_interrupted,
            "seeds_per_second": self.seeds_per_second,
        })
    }
}

/// The exit code of a tally.
fn exit(tally: &Tally) -> Exit {
    if !tally.violated.is_empty() {
        Exit::Violated
    } else if tally.left > 0 || !tally.undecided.is_empty() {
        Exit::Inconclusive
    } else {
        Exit::Holds
    }
}

/// Prints the totals of all seeds.
fn summary(tally: &Tally) {
    let count = |name: &str| grouped(tally.counts.get(name).and_then(|count| count.as_u64()).unwrap_or(0));
    println!(
        "seeds        {} of {}, {} violated, {} undecided",
        grouped(tally.runs),
        grouped(tally.runs + tally.left),
        tally.violated.len(),
        tally.undecided.len()
    );
    println!(
        "simulated    {} s; {} messages, {} calls, {} crashes, {} cuts",
        grouped((tally.virtual_ns / 1_000_000_000) as u64),
        count("delivered"),
        count("ok"),
        count("crashes"),
        count("partitions"),
    );
    sometimes(tally);
    let told = |seeds: &mut dyn ExactSizeIterator<Item = u64>| {
        let more = if seeds.len() > 12 { " …" } else { "" };
        seeds.take(12).map(|seed| seed.to_string()).collect::<Vec<_>>().join(" ") + more
    };
    if tally.violated.len() > 1 {
        println!("violated by  {}", told(&mut tally.violated.iter().map(|violated| violated.seed)));
        tally.failures().iter().for_each(|failure| println!("failures     {failure}"));
    }
    if !tally.undecided.is_empty() {
        println!("undecided    {}", told(&mut tally.undecided.iter().copied()));
    }
}

/// Prints which situations the seeds reached, and which are untested.
fn sometimes(tally: &Tally) {
    for (name, count) in tally.sometimes.reached() {
        let first = tally.first_seeds.get(name).map(|seed| format!(", first in seed {seed}"));
        let (count, name) = (grouped(count), name.replace('_', " "));
        println!("sometimes    {count:>9} × {name}{}", first.unwrap_or_default());
    }
    for name in tally.sometimes.unreached() {
        println!("untested     {}", name.replace('_', " "));
    }
}

fn merge(args: &SweepArgs) -> Result<Exit, Failure> {
    let mut parts = Vec::new();
    for path in &args.merge {
        parts.push(tally_of(path).map_err(Failure::usage)?);
    }
    let tally = Tally::merge(parts).map_err(|why| Failure::usage(anyhow::anyhow!("--merge: {why}")))?;
    if args.json {
        println!("{:#}", json!(tally));
    } else {
        for violated in &tally.violated {
            println!("✗ seed {}: {} violated: {}", violated.seed, violated.property, violated.story);
        }
        summary(&tally);
    }
    Ok(exit(&tally))
}

fn tally_of(path: &Path) -> anyhow::Result<Tally> {
    let refuse = |why: String| anyhow::anyhow!("{}: {why}", path.display());
    let text = fs::read_to_string(path).map_err(|error| refuse(unreadable(&error)))?;
    let value: serde_json::Value = serde_json::from_str(&text)
        .map_err(|error| refuse(format!("it is not a sweep report, or it was cut short ({error})")))?;
    match value["schema"].as_str() {
        Some(SCHEMA) => {}
        other => {
            let other = other.unwrap_or("no form at all");
            return Err(refuse(format!("it has {other}, and this program reads {SCHEMA}: sweep again")));
        }
    }
    let tally: Tally = serde_json::from_value(value)
        .map_err(|error| refuse(format!("it is an incomplete sweep report ({error})")))?;
    tally.check().map_err(|why| refuse(format!("{why}; was it edited? Sweep this part again")))?;
    Ok(tally)
}
