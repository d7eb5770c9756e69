//! `synod sweep`: runs many seeds, each with a cluster and faults of its own, and shrinks the runs that fail.
use std::{
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use indicatif::ProgressBar;
use serde_json::{Value, json};
use synod_lab_core::{
    Entry,
    counterexample::limit::Limit,
    draw::split_faults,
    draw::{Overrides, try_draw},
    node_knobs, settings,
    sweep::{
        self, Options, Progress, ProgressLog, Report, SearchMonitor, Shrinking,
        coverage::Coverage,
        tally::{SCHEMA, Tally, Violated},
        usual_folder,
    },
    verdict::OVERLOADED,
};
use synod_protocol::verdicts::Verdict;
use synod_simulator::{Config, Fault, Scenario};

use super::{
    fault_model, grouped, interruptible, progress_bar, read_scenario,
    run::{warn_of_settings, warn_of_skipped_disk_faults},
    unreadable, verdict,
};
use crate::{
    args::SweepArgs,
    exit::Exit,
    failure::{Failure, error_chain},
    files::Folder,
};

/// The result of a sweep, with the files and the speed of this machine.
struct Outcome {
    tally: Tally,
    coverage: Coverage,
    reports: Vec<Report>,
    files: Vec<PathBuf>,
    /// Why some files could not be written. The result is printed all the same.
    unwritten: Option<anyhow::Error>,
    was_interrupted: bool,
    /// The speed in wall-clock time. It is kept out of the tally, which is the same on every machine.
    seeds_per_second: f64,
}

pub(crate) fn sweep(args: SweepArgs) -> Result<Exit, Failure> {
    let Some(entry) = args.algorithm else { return merge(&args) };
    let scenario = match args.scenario {
        Some(file) => Some((file.clone(), read_scenario(entry, &file)?)),
        None => None,
    };
    // Without a list of faults, only the scenario and the classes that it names inject faults.
    let (faults, fault_settings) = match (&args.faults, &scenario) {
        (Some(listed), _) => split_faults(&listed.0),
        (None, Some(_)) => Default::default(),
        (None, None) => (entry.subject.faults.to_vec(), Vec::new()),
    };
    let explicit = args.set.into_iter().map(|setting| setting.0);
    let set = node_knobs::with_corrected_names(
        &entry.subject,
        args.liars.knobs().chain(fault_settings).chain(explicit),
    );
    let options = Options {
        seeds: args.seeds,
        shard: args.shard,
        faults,
        overrides: Overrides { scenario, set },
        jobs: args.jobs.map(usize::from),
        keep_going: args.keep_going,
    };

    let shard = args.shard.map(|shard| format!(", shard {shard}")).unwrap_or_default();
    let interrupted = interruptible("sweep");
    eprintln!("sweeping {} seeds {}{shard}", entry.name(), args.seeds);
    if args.seeds.count(args.shard) == 0 {
        eprintln!("warning: this shard has no seeds, because there are fewer seeds than shards");
    }
    args.film.check()?;
    let shrink_timeout = Duration::from_secs(args.shrink_seconds.into());
    let outcome = execute(entry, &options, args.out.as_deref(), shrink_timeout, &interrupted)?;
    args.film.write(&entry.subject, outcome.reports.first().map(Report::counterexample))?;

    if let Some(error) = &outcome.unwritten {
        eprintln!("error: {}", error_chain(error));
    }
    if args.json {
        println!("{:#}", outcome.json());
        return Ok(outcome.exit());
    }

    for report in &outcome.reports {
        for line in &report.lines {
            println!("{line}");
        }
        println!();
    }
    summary(&outcome.tally, &outcome.coverage);
    if !outcome.tally.violated.is_empty() {
        let counts = outcome.tally.summed_counts();
        // A setting or a scenario may enable further faults in every seed. Drawing any seed with an empty
        // list of faults leaves exactly those.
        let overridden = synod_lab_core::draw::draw(&entry.subject, 0, &[], &options.overrides);
        let further = Fault::striking()
            .filter(|fault| overridden.uses_fault(*fault) && !options.faults.contains(fault));
        let faults = options.faults.iter().copied().chain(further);
        if let Some(note) = fault_model::broken_assumptions(entry, faults, &counts) {
            println!("{note}");
        }
    }

    eprintln!("{} seeds/s", grouped(outcome.seeds_per_second as u64));
    if outcome.was_interrupted && outcome.tally.left > 0 {
        eprintln!("interrupted: {} seeds were not run", grouped(outcome.tally.left));
    }
    println!("{}", verdict::line(&outcome.verdict()));
    Ok(outcome.exit())
}

/// Sweeps, shrinks what it found, and writes the files.
fn execute(
    entry: &Entry,
    options: &Options,
    out: Option<&Path>,
    shrink_timeout: Duration,
    interrupted: &Arc<AtomicBool>,
) -> Result<Outcome, Failure> {
    let subject = &entry.subject;
    let folder = out.map(Folder::open).transpose().map_err(Failure::environment)?;
    check(entry, options)?;
    for note in options.notes(subject) {
        eprintln!("note: {note}");
    }

    let seeds = options.seeds.count(options.shard);
    let mut display = SweepProgress { bar: progress("sweeping", seeds), interrupted: interrupted.clone() };
    let progress: &mut dyn Progress = if display.bar.is_hidden() {
        &mut ProgressLog::new(&mut display, seeds, |line| eprintln!("progress: {line}"))
    } else {
        &mut display
    };
    let began = Instant::now();
    let sweep::Swept { tally, coverage, refused } = sweep::sweep(subject, options, interrupted, progress);
    let seeds_per_second = tally.runs as f64 / began.elapsed().as_secs_f64().max(1e-9);
    display.bar.finish_and_clear();
    if let Some((seed, error)) = refused {
        let error = anyhow::Error::new(error).context(format!("seed {seed} cannot run with these options"));
        if tally.violated.is_empty() {
            return Err(Failure::usage(error));
        }
        eprintln!("warning: the sweep ends there: {}", error_chain(&error));
    }

    // The report is written before anything is shrunk, and each counterexample as soon as it is there,
    // because shrinking may be interrupted.
    let mut files = Vec::new();
    let mut unwritten = None;
    let mut keep = |written: anyhow::Result<Vec<PathBuf>>| match written {
        Ok(more) => files.extend(more),
        Err(error) => {
            unwritten.get_or_insert(error);
        }
    };
    if let Some(folder) = folder {
        let text = format!("{:#}\n", document(&tally, &coverage));
        keep(folder.finish_with(&[(tally.file_name(), text)]));
    }

    let out = out.map_or_else(|| usual_folder(subject), Path::to_path_buf);
    let mut reports = Vec::new();
    let mut limit = None;
    sweep::reports(subject, options, &out, &tally.violated, interrupted, &mut |shrinking| match shrinking {
        Shrinking::Begins { seed } => {
            let message = tally
                .violated
                .iter()
                .find(|violated| violated.seed == seed)
                .map_or("", |it| it.violation.message());
            eprintln!("seed {seed}: shrinking its counterexample: {message}");
            // Dropping the guard restores the earlier time limit, so the old one must go before the new one
            // starts.
            drop(limit.take());
            limit = Some(Limit::start(shrink_timeout, |line| eprintln!("{line}")));
        }
        Shrinking::Done(mut report) => {
            if let Some(note) = limit.take().and_then(|limit| limit.note("--shrink-seconds")) {
                // Replace the report's general note on the shrinking effort with one that names the flag.
                let effort = report.found.effort.note();
                report.lines.retain(|line| Some(line) != effort.as_ref());
                report.lines.push(note);
            }
            keep(Folder::open(&out).and_then(|folder| folder.finish_with(&report.files)));
            reports.push(*report);
        }
        Shrinking::Unshrunk { seed } => {
            let again = options.again(subject, seed);
            eprintln!("seed {seed}: its counterexample was not shrunk; to shrink it: {again}");
        }
    });

    let was_interrupted = interrupted.load(Ordering::Relaxed);
    Ok(Outcome { tally, coverage, reports, files, unwritten, was_interrupted, seeds_per_second })
}

/// A setting gets a warning if it changes none of this many seeds. Each seed injects only some of the faults.
const SEEDS_FOR_AN_EFFECT: usize = 30;

/// Checks the settings before the sweep begins.
fn check(entry: &Entry, options: &Options) -> Result<(), Failure> {
    let subject = &entry.subject;
    let Overrides { scenario, set } = &options.overrides;
    let configure = |scenario: Option<&Scenario>, set: &[_], seed| {
        let overrides =
            Overrides { scenario: scenario.map(|it| (PathBuf::new(), it.clone())), set: set.to_vec() };
        try_draw(subject, seed, &options.faults, &overrides)
    };
    let scenario = scenario.as_ref().map(|(_, scenario)| scenario);
    let (first, _) =
        configure(scenario, set, options.seeds.from).map_err(|why| Failure::usage(anyhow::anyhow!(why)))?;

    let seeds: Vec<u64> = options.seeds.of(options.shard).take(SEEDS_FOR_AN_EFFECT).collect();
    let valid = |scenario: Option<&_>, set: &[_], seed| configure(scenario, set, seed).ok();
    // Only the timed runs are compared. These settings control other runs.
    let is_of_timed_runs = |(name, _): &(String, String)| {
        !["search.", "mixed.", "old_disk.", "large_values."].iter().any(|it| name.starts_with(it))
    };
    let compared: Vec<_> = set.iter().filter(|it| is_of_timed_runs(it)).cloned().collect();
    let mut ineffective = settings::without_effect(subject, (scenario, &compared), &seeds, &valid);
    ineffective.retain(is_of_timed_runs);
    warn_of_settings(&first, set, &ineffective, seeds.len());

    // The default faults contain some that apply only to larger clusters, and need no warning.
    if options.faults != subject.faults {
        let mut config = Config::new(0).with_faults(&options.faults);
        if let Some((_, scenario)) = &options.overrides.scenario {
            config = config.with_scenario(scenario.clone());
        }
        config.tolerance = (subject.fault_tolerance)(&config.load, config.nodes);
        warn_of_skipped_disk_faults(entry.name(), &config, &|_: Fault| true);
    }
    Ok(())
}

/// A progress bar, and the flag that Ctrl-C sets.
struct SweepProgress {
    bar: ProgressBar,
    interrupted: Arc<AtomicBool>,
}

impl Progress for SweepProgress {
    fn done(&mut self, runs: u64, first: Option<&Violated>) {
        if let Some(Violated { seed, violation }) = first {
            self.bar.suspend(|| eprintln!("seed {seed}: {}", violation.heading()));
        }
        self.bar.set_position(runs);
        self.bar.set_message("");
    }

    fn search_monitor(&self) -> SearchMonitor {
        let bar = self.bar.clone();
        let interrupted = self.interrupted.clone();
        Arc::new(move |seed, steps| {
            bar.set_message(format!("; seed {seed} has searched {} steps", grouped(steps)));
            !interrupted.load(Ordering::Relaxed)
        })
    }
}

/// Returns a progress bar behind the word `doing`. It is shown only on a terminal.
pub(super) fn progress(doing: &str, seeds: u64) -> ProgressBar {
    let template = "{prefix} {bar:30} {pos} of {len} seeds, {per_sec}, eta {eta}{msg}";
    progress_bar(Some(seeds), template).with_prefix(doing.to_owned())
}

impl Outcome {
    fn verdict(&self) -> Verdict {
        self.tally.verdict(&self.coverage)
    }

    fn exit(&self) -> Exit {
        match (Exit::from(&self.verdict()), self.was_interrupted) {
            (_, true) => Exit::Interrupted,
            (Exit::Holds, _) if self.unwritten.is_some() => Exit::Environment,
            (exit, _) => exit,
        }
    }

    /// Returns the report as JSON: the tally, and the files.
    fn json(&self) -> Value {
        let report_json = |report: &Report| {
            let found = report.counterexample();
            let before = report.found.before;
            let (actions_before, deviations_before) =
                if found.needs_timing() { (None, before) } else { (before, None) };
            json!({
                "seed": report.seed,
                "property": found.violation.property,
                "actions": found.actions().len(),
                "actions_before": actions_before,
                "cut_short": report.found.effort.is_cut_short,
                "needs_timing": found.needs_timing(),
                "deviations": found.deviations().map(<[_]>::len),
                "deviations_before": deviations_before,
            })
        };

        let report = json!({
            "tally": document(&self.tally, &self.coverage),
            "failures": self.tally.failures(),
            "stories": self.reports.iter().map(report_json).collect::<Vec<_>>(),
            "files": self.files,
            "unwritten": self.unwritten.as_ref().map(error_chain),
            "interrupted": self.was_interrupted,
            "seeds_per_second": self.seeds_per_second,
        });
        verdict::added_to(report, &self.verdict())
    }
}

/// The key under which a sweep's report says in how many seeds each property was checked. Versions up to
/// 0.1.0 do not write it.
const PROPERTIES: &str = "properties";

fn document(tally: &Tally, coverage: &Coverage) -> Value {
    let mut document = json!(tally);
    if coverage.iter().next().is_some() {
        document[PROPERTIES] = json!(coverage);
    }
    verdict::added_to(document, &tally.verdict(coverage))
}

/// Prints the totals of all seeds.
fn summary(tally: &Tally, coverage: &Coverage) {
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

    checked(tally, coverage);
    if let Some(seeds) = tally.overloads() {
        println!("overloaded   {seeds}");
    }
    if let Some(searches) = tally.searches() {
        println!("guided       {searches}");
    }
    sometimes(tally);

    let describe = |seeds: &mut dyn ExactSizeIterator<Item = u64>| {
        let more = if seeds.len() > 12 { " …" } else { "" };
        seeds.take(12).map(|seed| seed.to_string()).collect::<Vec<_>>().join(" ") + more
    };
    if tally.violated.len() > 1 {
        println!("violated by  {}", describe(&mut tally.violated.iter().map(|violated| violated.seed)));
        for failure in tally.failures() {
            println!("failures     {failure}");
        }
    }
    if !tally.undecided.is_empty() {
        println!("undecided    {}", describe(&mut tally.undecided.iter().copied()));
    }
}

/// Prints in how many seeds each property was checked.
fn checked(tally: &Tally, coverage: &Coverage) {
    let (always, others): (Vec<_>, Vec<_>) =
        coverage.iter().partition(|checked| checked.seeds() == tally.runs);
    if !always.is_empty() {
        let names: Vec<&str> = always.iter().map(|checked| checked.property.as_str()).collect();
        println!("checked      in every seed: {}", names.join(", "));
    }
    // A failed assertion is a property only of the seeds in which it fails.
    for checked in
        others.iter().filter(|checked| checked.holds + checked.not_checked > 0 || checked.violated == 0)
    {
        let seeds = grouped(checked.seeds());
        let property = &checked.property;
        println!(
            "checked      in {seeds} of {} seeds: {property} ({})",
            grouped(tally.runs),
            checked.reason()
        );
    }
}

/// Prints which coverage goals the seeds reached, and which are untested.
fn sometimes(tally: &Tally) {
    for (name, count) in tally.sometimes.reached().filter(|(name, _)| *name != OVERLOADED) {
        let first = tally.first_seeds.get(name).map(|seed| format!(", first in seed {seed}"));
        let count = grouped(count);
        let name = name.replace('_', " ");
        println!("sometimes    {count:>9} × {name}{}", first.unwrap_or_default());
    }
    for name in tally.sometimes.unreached() {
        println!("untested     {}", name.replace('_', " "));
    }
}

fn merge(args: &SweepArgs) -> Result<Exit, Failure> {
    let mut parts = Vec::new();
    let mut coverage = Some(Coverage::default());
    for path in &args.merge {
        let (part, part_coverage) = tally_of(path).map_err(Failure::usage)?;
        // The counts of only some shards would say too little about the whole.
        match (&mut coverage, part_coverage) {
            (Some(coverage), Some(part_coverage)) => coverage.merge(&part_coverage),
            _ if part.runs == 0 => {}
            _ => coverage = None,
        }
        parts.push(part);
    }
    let coverage = coverage.unwrap_or_default();
    let tally = Tally::merge(parts).map_err(|why| Failure::usage(anyhow::anyhow!("--merge: {why}")))?;

    let verdict = tally.verdict(&coverage);
    if args.json {
        println!("{:#}", document(&tally, &coverage));
    } else {
        for violated in &tally.violated {
            println!("✗ seed {}: {}", violated.seed, violated.violation);
        }
        summary(&tally, &coverage);
        println!("{}", verdict::line(&verdict));
    }
    Ok(Exit::from(&verdict))
}

fn tally_of(path: &Path) -> anyhow::Result<(Tally, Option<Coverage>)> {
    let refuse = |why: String| anyhow::anyhow!("{}: {why}", path.display());
    let text = synod_cli_encoding::read(path).map_err(|error| refuse(unreadable(path, &error)))?;
    let value: serde_json::Value = serde_json::from_str(&text)
        .map_err(|error| refuse(format!("it is not a sweep report, or it was cut short ({error})")))?;
    match value["schema"].as_str() {
        Some(SCHEMA) => {}
        other => {
            let other = other.unwrap_or("no schema");
            return Err(refuse(format!("it has {other}, and this program reads {SCHEMA}: sweep again")));
        }
    }
    let coverage = serde_json::from_value(value[PROPERTIES].clone())
        .map_err(|error| refuse(format!("its \"{PROPERTIES}\" cannot be read ({error}); was it edited?")))?;
    let tally: Tally = serde_json::from_value(value)
        .map_err(|error| refuse(format!("it is an incomplete sweep report ({error})")))?;
    tally.check().map_err(|why| refuse(format!("{why}; was it edited? Sweep this shard again")))?;
    Ok((tally, coverage))
}
