//! `synod run`: simulates one run, summarises it and checks it.
//!
//! The first simulation only checks and summarises. Since it is deterministic, it is repeated to record the
//! trace, when the times of the main events (`moments`) are known and a long run can be excerpted around
//! them.
use std::{
    fs,
    hash::{BuildHasher, RandomState},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use serde_json::Value as Json;
use synod_lab_core::{
    Entry,
    record::{Limit, RecordOptions},
    verdict::faults,
};
use synod_protocol::verdicts::Verdict;
use synod_simulator::{Config, Fault};
use synod_telemetry::{Detail, Spans, jaeger_json, otlp_json, trace_file::Header};

use crate::{
    args::{FileKind, RunArgs},
    commands::{clean_up_on_interrupt, grouped, progress_bar, ticking},
    exit::Exit,
    failure::Failure,
    files::Folder,
    film,
};

#[cfg(feature = "otlp")]
mod export;
#[cfg(not(feature = "otlp"))]
mod no_export;
mod options;
mod report;
mod rules;
mod verdicts;
mod violation;
use export::{Exported, Target};
#[cfg(not(feature = "otlp"))]
use no_export as export;
pub(crate) use options::{Options, warn_of_settings};
use report::{Report, Written};

/// The largest trace, in bytes, that the files keep in full. A longer run is excerpted.
const MAX_TRACE_BYTES: usize = 4_000_000;

/// The same limit when the spans go to a server, which can search them.
const MAX_EXPORTED_TRACE_BYTES: usize = 40_000_000;

/// A run with fewer events prints no progress without a terminal, however slow the machine is.
const QUIET_EVENTS: u64 = 1_000_000;

/// A lecture has a fixed seed, so that the class sees the run that was prepared for it.
const LECTURE_SEED: u64 = 1;

/// Simulates and checks the run, writes the files, and prints the report.
///
/// # Errors
/// The command line is invalid, or the files cannot be written. An unreachable endpoint appears in the report
/// instead.
pub(crate) fn run(mut args: RunArgs) -> Result<Exit, Failure> {
    let entry = args.algorithm;
    // The seed comes from the randomness of hash maps, and is short so that it is easy to type.
    let seed = args.seed.or(args.lecture.then_some(LECTURE_SEED));
    let seed = seed.unwrap_or_else(|| RandomState::new().hash_one("seed") % 1_000_000_000);
    let target = export::target(&args.otlp)?;
    let options = Options::new(&args, seed)?;

    let kinds = args.files.clone().map_or_else(|| FileKind::ALL.to_vec(), |kinds| kinds.0);
    let out =
        args.out.clone().unwrap_or_else(|| PathBuf::from(format!("synod-out/{}-seed-{seed}", entry.name())));
    let folder = if kinds.is_empty() {
        None
    } else {
        clean_up_on_interrupt("run");
        Some(Folder::open(&out).map_err(Failure::environment)?)
    };

    let (config, node) = options.configured()?;
    options.warn(&config, &options.without_effect(&[seed]), 1);
    if args.lecture && args.html.is_none() {
        // With `--files none`, the timeline is the only file in the folder.
        Folder::open(&out).and_then(Folder::finish).map_err(Failure::environment)?;
        args.html = Some(out.join("lecture.html"));
    }
    if let Some(page) = &args.html {
        film::check(page)?;
    }

    let mut measured_bytes = 0;
    if folder.is_some() || target.is_some() {
        measured_bytes = max_trace_bytes(target.as_ref());
    }
    if args.html.is_some() {
        measured_bytes = measured_bytes.max(film::MAX_TRACE_BYTES);
    }
    if args.whole {
        measured_bytes = 0;
    }
    let run = simulate(entry, &config, &node, args.verbose || args.lecture, measured_bytes)?;
    let verdict = match run.verdict {
        Verdict::Holds => Verdict::holds_unless_unchecked(missing_fault(&args, &options, &config, &run)),
        _ => run.verdict.clone(),
    };

    let mut report = Report {
        entry,
        options,
        config,
        run,
        verdict,
        written: None,
        recorded: None,
        exported: None,
        violation_trace: None,
    };
    // Writing the files takes longer than the run, which is made a second time for it.
    let bar = progress_bar(None, "{spinner} {msg}");
    let bar = ticking(bar.with_message("the run is over; writing its files"));
    let recorded = record(&mut report, &node, folder, &kinds, target.as_ref(), &args);
    let filmed = recorded.and_then(|()| match &args.html {
        Some(page) => write_timeline(&mut report, &node, page, args.whole),
        None => Ok(()),
    });
    bar.finish_and_clear();
    filmed?;

    if args.json {
        println!("{:#}", report.json(args.verbose));
    } else {
        print!("{}", report.text(args.verbose));
    }
    if let Some(exported) = &report.exported {
        exported.complain();
    }
    Ok(report.exit())
}

fn max_trace_bytes(target: Option<&Target>) -> usize {
    if target.is_some() { MAX_EXPORTED_TRACE_BYTES } else { MAX_TRACE_BYTES }
}

fn simulate(
    entry: &Entry,
    config: &Config,
    node: &Json,
    verbose: bool,
    measured_bytes: usize,
) -> Result<synod_lab_core::run::Run, Failure> {
    // The bar counts virtual milliseconds. Without a terminal, a long run prints a line now and then.
    let template = "simulating {bar:30} {pos} of {len} virtual ms{msg}, eta {eta}";
    let bar = progress_bar(Some(config.safety.as_millis() as u64), template);
    let mut events = 0;
    let mut last_line = Instant::now();
    let run = (entry.run)(config, node, verbose, measured_bytes, &mut |now| {
        events += synod_lab_core::run::EVENTS_PER_PROGRESS;
        bar.set_message(format!(", {} events", grouped(events)));
        bar.set_position(now.0 / 1_000_000);
        if bar.is_hidden() && events >= QUIET_EVENTS && last_line.elapsed() >= Duration::from_secs(5) {
            last_line = Instant::now();
            eprintln!("simulating: {} events, {now} of virtual time", grouped(events));
        }
    });
    bar.finish_and_clear();
    run.map_err(Failure::usage)
}

/// Makes the run a second time, writes its steps to the files, and sends them to the endpoint.
fn record(
    report: &mut Report,
    node: &Json,
    folder: Option<Folder>,
    kinds: &[FileKind],
    target: Option<&Target>,
    args: &RunArgs,
) -> Result<(), Failure> {
    let wants = |kind| kinds.contains(&kind);
    let wants_spans = wants(FileKind::Otlp) || wants(FileKind::Jaeger) || target.is_some();
    let config = serde_json::to_value(&report.config).map_err(Failure::internal)?;
    let header = Header::new(report.entry.name(), report.config.seed, report.config.nodes, config)
        .with_node_config(node.clone())
        .with_liars(&report.config.liars.plan);
    let is_violated = report.run.violation.is_some();
    let moments = report.run.story.moments().to_vec();
    let limit = (!args.whole).then_some(Limit {
        bytes: max_trace_bytes(target),
        measured_bytes: report.run.trace_bytes,
        steps: report.run.counts.steps,
        moments: &moments,
    });
    let detail = args.otlp_detail.into();

    let mut spans = None;
    // One repetition yields both the trace and the spans, so it is made here only if no trace is written
    // below.
    if wants_spans && !wants(FileKind::Trace) {
        let wanted = RecordOptions { trace: None, spans: true, limit, is_violated };
        spans = rerun_and_record(report, node, &header, wanted, detail).map_err(Failure::internal)?;
    }

    if let Some(mut folder) = folder {
        if wants(FileKind::Trace) {
            folder
                .write("trace.jsonl", |mut file| {
                    let wanted =
                        RecordOptions { trace: Some(&mut file), spans: wants_spans, limit, is_violated };
                    spans = rerun_and_record(report, node, &header, wanted, detail)?;
                    Ok(())
                })
                .map_err(Failure::environment)?;
        }
        if wants(FileKind::History) {
            let write = |mut file| Ok(report.run.history.write(&mut file)?);
            folder.write("history.jsonl", write).map_err(Failure::environment)?;
        }
        if let Some(spans) = &spans {
            if wants(FileKind::Otlp) {
                let write = |mut file| Ok(otlp_json::write(&mut file, spans)?);
                folder.write("trace.otlp.jsonl", write).map_err(Failure::environment)?;
            }
            if wants(FileKind::Jaeger) {
                let write = |mut file| Ok(jaeger_json::write(&mut file, spans)?);
                folder.write("trace.jaeger.json", write).map_err(Failure::environment)?;
            }
        }
        let files = folder.finish().map_err(Failure::environment)?;
        let size = |path: &PathBuf| fs::metadata(path).map_or(0, |data| data.len());
        report.written = Some(files.into_iter().map(|path| Written { bytes: size(&path), path }).collect());
    }

    let summary = &report.run.summary_line;
    let violation = report.violation_trace;
    report.exported =
        target.zip(spans).map(|(target, spans)| Exported::new(target, &spans, summary, violation));
    Ok(())
}

/// Writes the timeline of the run, as one of its files.
fn write_timeline(report: &mut Report, node: &Json, page: &Path, whole: bool) -> Result<(), Failure> {
    let film = film::of_run(report.entry, &report.config, node, &report.run, whole)?;
    film::write(&if report.options.lecture.is_some() { film.for_a_lecture() } else { film }, page)?;
    let bytes = fs::metadata(page).map_or(0, |data| data.len());
    report.written.get_or_insert_default().push(Written { path: page.to_owned(), bytes });
    Ok(())
}

fn rerun_and_record(
    report: &mut Report,
    node: &Json,
    header: &Header,
    wanted: RecordOptions<'_>,
    detail: Detail,
) -> anyhow::Result<Option<Spans>> {
    let seed = report.config.seed;
    let first = report.run.trace_hash;
    let mut recorded = (report.entry.record)(&report.config, node, header, wanted)?;
    let hash = recorded.trace_hash;
    anyhow::ensure!(
        hash == first,
        "seed {seed} gave a different run when it was repeated for recording: its trace hash was {first:016x} and is \
         {hash:016x}; `synod doctor --determinism` looks for the first step that differs"
    );
    if let Some(spans) = &mut recorded.spans {
        report.violation_trace = violation::add_to(spans, &report.run);
    }
    let spans = recorded.spans.take().map(|spans| spans.with_detail(detail));
    report.recorded = Some((recorded.steps, recorded.of));
    Ok(spans)
}

/// Names a fault or a node that the user has asked for, and that the run did not have.
fn missing_fault(
    args: &RunArgs,
    options: &Options,
    config: &Config,
    run: &synod_lab_core::run::Run,
) -> Option<String> {
    // The algorithm's own default scenario is no request of the user.
    if let Some(rule) = run.idle_rules.first()
        && args.scenario.is_some()
    {
        return Some(format!(
            "rule {rule} of the scenario injected no fault: its trigger never occurred, or no node matched it"
        ));
    }
    if let Some(why) = faults::unknown_node(config) {
        return Some(why);
    }
    // As in a sweep, the seed then draws only some of the listed faults.
    if args.swarm {
        return None;
    }

    let required =
        faults::required(options.faults.as_deref().unwrap_or_default(), options.scenario(), &options.set);
    let missing = required.into_iter().find(|fault| !faults::happened(*fault, &run.counts))?;
    Some(format!("the fault {} was never injected; make the run longer, or try another seed", missing.name()))
}

/// Explains before a run why a requested fault cannot be injected.
pub(crate) fn warn_of_skipped_disk_faults(name: &str, config: &Config, is_asked_for: &dyn Fn(Fault) -> bool) {
    let nodes = config.nodes;
    let idle = config.idle_damage().into_iter().filter(|fault| is_asked_for(*fault));
    let idle: Vec<&str> = idle.map(Fault::name).collect();
    if !idle.is_empty() {
        eprintln!(
            "warning: {} will damage no disk: {name} cannot tolerate the loss of any of its {nodes} nodes. --set disk.damaged_at_most=1 injects the fault anyway",
            idle.join(", "),
        );
    }
    if config.wipes_nobody() && is_asked_for(Fault::Wipe) {
        eprintln!(
            "warning: wipe will erase no disk: {name} needs the data of all its {nodes} nodes; use more nodes",
        );
    }
}
