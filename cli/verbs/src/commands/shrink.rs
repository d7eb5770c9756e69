//! `synod shrink`: shortens a counterexample, or the trace of a run that failed.
//!
//! A counterexample is a list of untimed actions or, if it needs timing, a simulated run whose size is
//! counted in deviations, the random choices that differ from a fault-free run.
use std::{
    io::BufRead,
    path::{Path, PathBuf},
};

use clap::Args;
use serde_json::json;
use synod_lab_core::{
    Counterexample, Entry,
    counterexample::{
        MAX_ROWS, Schedule,
        file::ReplayFileError,
        replay::Until,
        search::{Found, investigate},
    },
};
use synod_simulator::Config;
use synod_telemetry::trace_file::{Reader, SCHEMA, TraceFileError};

use super::{algorithm_in, clean_up_on_interrupt, open};
use crate::{
    exit::{self, Exit},
    failure::Failure,
    files::Folder,
    film::TimelineArgs,
    memory::Watch,
};

const EXAMPLES: &str = "\
Examples:
  # Reduce a failed run to a short counterexample
  synod shrink synod-out/raft-seed-7/trace.jsonl --out bug.replay.jsonl";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct ShrinkArgs {
    /// A counterexample, or the trace.jsonl of a run that failed
    pub file: PathBuf,

    /// The output file [default: next to FILE, with the ending `.shrunk.replay.jsonl`]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,

    #[command(flatten)]
    pub film: TimelineArgs,

    /// Accept a file that was edited by hand, and skip its impossible actions
    #[arg(long)]
    pub edited: bool,

    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

/// Shrinks the file, and writes the counterexample and a test made of it.
///
/// # Errors
/// The file is neither a counterexample nor a trace, or nothing can be written.
pub(crate) fn shrink(args: ShrinkArgs) -> Result<Exit, Failure> {
    let ShrinkArgs { file, out, film, edited, json } = args;
    let _watch = Watch::by_default();
    let entry = algorithm_in(&file)?;
    let out = out.unwrap_or_else(|| {
        let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let stem = name.trim_end_matches(".jsonl").trim_end_matches(".replay");
        file.with_file_name(format!("{stem}.shrunk.replay.jsonl"))
    });
    let parent = out.parent();
    let name = out.file_name();
    let parent = parent.filter(|parent| !parent.as_os_str().is_empty()).map_or("./".into(), PathBuf::from);
    let name = name.map_or_else(|| "story.replay.jsonl".into(), |name| name.to_string_lossy().into_owned());

    film.check()?;
    // The folder is opened before the work, so that an error comes at once.
    clean_up_on_interrupt("work");
    let folder = Folder::open(&parent).map_err(Failure::environment)?;

    let mut first = String::new();
    let unreadable = |source| Failure::of_file(&file)(ReplayFileError::Read { line: 1, source });
    open(&file)?.read_line(&mut first).map_err(unreadable)?;
    // Only the header of a trace names this schema.
    let found = if first.contains(SCHEMA) {
        of_trace(entry, &file)?
    } else {
        of_counterexample(entry, &file, edited)?
    };

    film.write(&entry.subject, found.as_ref().map(|found| &found.counterexample))?;
    let files = match &found {
        Some(found) => write(entry, found, folder, name)?,
        None => Vec::new(),
    };
    if json {
        println!("{:#}", document(found.as_ref(), &files));
    } else {
        print(entry, found.as_ref(), &files);
    }
    Ok(if found.is_some() { Exit::Violated } else { Exit::Holds })
}

fn of_counterexample(entry: &Entry, file: &Path, edited: bool) -> Result<Option<Found>, Failure> {
    let subject = &entry.subject;
    if !edited {
        // This refuses a file that another crate's code has recorded.
        super::origin::in_file(subject, file)?;
    }
    let found = Counterexample::read(subject, &mut open(file)?, edited).map_err(Failure::of_file(file))?;
    let shrunk = match &found.course {
        Schedule::Actions(_) => (subject.shrink_actions)(&found),
        Schedule::Timed(config) => investigate(subject, config, &found.node),
    };
    // A timed run is simulated again, and may be any other run.
    if shrunk.is_none() && found.is_violated() && matches!(found.course, Schedule::Timed(_)) {
        return Err(Failure::inconclusive(anyhow::anyhow!(
            "{}: not reproduced: the recorded run violated {}, and this program's does not; sweep again",
            file.display(),
            found.violation.property
        )));
    }
    if shrunk.is_none() && edited {
        let replayed = (subject.replay)(&found, Until { row: None, state: None }).map_err(Failure::usage)?;
        if let Some(why) = super::replay::fault_of_edit(&found, &replayed) {
            return Err(Failure::inconclusive(anyhow::anyhow!("{}: not reproduced: {why}", file.display())));
        }
    }
    Ok(shrunk)
}

/// Replays the actions of a trace to find the violation, which a trace does not record. If the untimed
/// actions violate nothing, the run is repeated from the header: a list of actions cannot express an
/// unavailable cluster or a damaged disk.
fn of_trace(entry: &Entry, file: &Path) -> Result<Option<Found>, Failure> {
    let subject = &entry.subject;
    let usage =
        |error: TraceFileError| Failure::usage(anyhow::Error::new(error).context(file.display().to_string()));
    let input: Box<dyn BufRead> = Box::new(open(file)?);
    let reader = Reader::new(input).map_err(usage)?;
    let header = reader.header().clone();
    (subject.parse_node_settings)(&header.node_config).map_err(|why| {
        let file = file.display();
        Failure::usage(anyhow::anyhow!(
            "{file}: the node configuration in the trace is missing or unknown to this program ({why}); record the run again"
        ))
    })?;
    match (entry.shrink_trace)(reader) {
        Ok(Some(found)) => return Ok(Some(found)),
        // The trace of a long run has only excerpts, so the run is repeated.
        Ok(None) | Err(TraceFileError::LeftOut { .. }) => {}
        Err(error) => return Err(usage(error)),
    }
    // A trace that no simulator has recorded has no configuration, and its run cannot be made again.
    let Ok(config) = serde_json::from_value::<Config>(header.config) else { return Ok(None) };
    Ok(investigate(subject, &config, &header.node_config))
}

fn write(entry: &Entry, found: &Found, folder: Folder, name: String) -> Result<Vec<PathBuf>, Failure> {
    let subject = &entry.subject;
    let found = &found.counterexample;
    let stem = name.trim_end_matches(".jsonl").trim_end_matches(".replay").to_owned();
    let files = [
        (name, found.recording(subject)),
        (format!("{stem}.rs"), found.rust_test(subject, None)),
        (format!("{stem}.html"), found.film(subject)),
    ];
    folder.finish_with(&files).map_err(Failure::environment)
}

fn print(entry: &Entry, found: Option<&Found>, files: &[PathBuf]) {
    let Some(Found { counterexample, before, effort }) = found else {
        return println!("nothing is violated: there is nothing to shrink");
    };
    let lines = counterexample
        .replayed_headline(&entry.subject, *before)
        .into_iter()
        .chain(effort.note())
        .chain([String::new()]);
    let diagram = counterexample.diagram(&entry.subject, MAX_ROWS).0;
    for line in lines.chain(diagram) {
        println!("{line}");
    }
    println!();
    for file in files {
        println!("  wrote    {}", file.display());
    }
}

/// Returns the report as JSON.
fn document(found: Option<&Found>, files: &[PathBuf]) -> serde_json::Value {
    let needs_timing = found.is_some_and(|found| found.counterexample.needs_timing());
    let before = found.and_then(|found| found.before).unwrap_or(0);
    let after = found.map_or(0, |found| found.counterexample.len());
    json!({
        "schema": "synod.shrunk/1",
        "property": found.map(|found| &found.counterexample.violation.property),
        "actions_before": if needs_timing { 0 } else { before },
        "actions": if needs_timing { 0 } else { after },
        "needs_timing": needs_timing,
        "deviations_before": if needs_timing { before } else { 0 },
        "deviations": if needs_timing { after } else { 0 },
        "tries": found.map_or(0, |found| found.effort.tries),
        "cut_short": found.is_some_and(|found| found.effort.is_cut_short),
        "files": files,
    })
}
