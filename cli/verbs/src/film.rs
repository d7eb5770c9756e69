//! `--html` and `--svg`: the HTML timeline (film) and the sequence diagram of a run. See `docs/stage.md`.
//!
//! A timeline embeds a replay file, from which `synod play` repeats the run.
use std::{
    fs::{self, File},
    io::{self, BufRead, BufWriter, Read, Write},
    path::{Path, PathBuf},
};

use clap::Args;
use serde_json::Value as Json;
use synod_film::{Film, FilmBuilder, Shown};
use synod_lab_core::{
    Counterexample, Entry, Subject,
    counterexample::Schedule,
    promise::Judged,
    record::{Limit, RecordOptions},
    run::Run,
    verdict::LIVENESS,
};
use synod_protocol::Violation;
use synod_simulator::Config;
use synod_telemetry::trace_file::{Header, TraceFileError};

use crate::{algorithms, exit::Exit, failure::Failure};

/// The largest trace, in bytes, that a timeline shows in full: some hundred thousand steps. A longer run is
/// excerpted, unless the user asks for all steps.
pub(crate) const MAX_TRACE_BYTES: usize = 40_000_000;

/// This many bytes of a trace are compared with a new run. `synod run` writes a shorter trace in full.
const COMPARED_BYTES: usize = 4_100_000;

/// The permissions of an ordinary file, before the umask.
pub(crate) const SHARED: u32 = 0o666;

/// Repeats a run to build its timeline.
pub(crate) fn of_run(
    entry: &Entry,
    config: &Config,
    node: &Json,
    run: &Run,
    whole: bool,
) -> Result<Film, Failure> {
    let settings = serde_json::to_value(config).map_err(Failure::internal)?;
    let header = Header::new(entry.name(), config.seed, config.nodes, settings)
        .with_node_config(node.clone())
        .with_liars(&config.liars.plan);
    let limit = Limit {
        bytes: MAX_TRACE_BYTES,
        measured_bytes: run.trace_bytes,
        steps: run.counts.steps,
        moments: run.story.moments(),
    };
    let mut film_builder = FilmBuilder::interpreted(entry.subject.interpreter);
    let wanted = RecordOptions {
        trace: Some(&mut film_builder),
        spans: false,
        limit: (!whole).then_some(limit),
        is_violated: run.violation.is_some(),
    };
    (entry.record)(config, node, &header, wanted).map_err(Failure::internal)?;
    let film = film_builder.film().map_err(Failure::internal)?;
    let film = film.with_origin(replayable(config, node).recording(&entry.subject));
    Ok(with_run_results(film, &entry.subject, run))
}

/// Describes a run so that `synod play` can make it again.
fn replayable(config: &Config, node: &Json) -> Counterexample {
    let schedule = Schedule::Timed(Box::new(config.clone()));
    Counterexample::without_violation("a simulated run", config.nodes, node.clone(), schedule)
}

/// Reads a recorded run. If this program knows the algorithm, the timeline also shows algorithm-specific
/// data, such as the roles of the nodes.
pub(crate) fn read(trace: impl BufRead) -> Result<Film, TraceFileError> {
    Film::interpreted(trace, |header| (algorithms::find(&header.algorithm)?.subject.interpreter)(header))
}

/// Writes the timeline of a recorded run, and prints the file's name.
pub(crate) fn of_trace(film: Film, trace: impl BufRead, page: &Path, mode: u32) -> Result<Exit, Failure> {
    let film = with_verdict(film, trace);
    let shown = written(page, mode, |out| film.write(out))?;
    print_file_name(page, shown);
    Ok(Exit::Holds)
}

/// Finds out what a recorded run violates, which a trace does not say.
///
/// The header of a simulated run has its whole configuration, so the run can be repeated and checked. If the
/// new run has other steps, the trace was written by other code, and the timeline gets neither a verdict nor
/// a link to the debugger.
fn with_verdict(film: Film, trace: impl BufRead) -> Film {
    let header = film.header();
    let run = algorithms::find(&header.algorithm).and_then(|entry| {
        (entry.subject.parse_node_settings)(&header.node_config).ok()?;
        let config = serde_json::from_value::<Config>(header.config.clone()).ok()?;
        // The run needs no verbose summary, no length of its trace, and no progress reports.
        let run = (entry.run)(&config, &header.node_config, false, 0, &mut |_| {}).ok()?;
        let replayable = replayable(&config, &header.node_config);
        let is_the_same = film.last_step().map(|step| step + 1) == Some(run.counts.steps)
            && begins_alike(&entry.subject, &replayable, trace);
        is_the_same.then(|| (&entry.subject, replayable.recording(&entry.subject), run))
    });
    match run {
        Some((subject, origin, run)) => with_run_results(film.with_origin(origin), subject, &run),
        None => film,
    }
}

/// Returns whether the first megabytes of a run have the steps that the trace has under the same numbers. A
/// trace may leave steps out.
fn begins_alike(subject: &Subject, run: &Counterexample, trace: impl BufRead) -> bool {
    let mut buffer = vec![0; COMPARED_BYTES];
    let mut rest = &mut buffer[..];
    // The replay stops when the buffer is full.
    (subject.play)(run, &Default::default(), &mut rest);
    let written = COMPARED_BYTES - rest.len();
    let text = String::from_utf8_lossy(&buffer[..written]);
    let lines = text.split_inclusive('\n').skip(1).filter(|line| line.ends_with('\n'));
    let steps: Vec<&[u8]> = lines.map(str::as_bytes).collect();
    let parsed = |line: &[u8]| serde_json::from_slice::<Json>(line).ok();
    for (index, line) in trace.split(b'\n').skip(1).map_while(Result::ok).enumerate() {
        // Up to the first gap, equal lines are at the same index, and need no parsing.
        if steps.get(index).is_some_and(|ours| ours.trim_ascii() == line.trim_ascii()) {
            continue;
        }
        let Some(step) = parsed(&line) else { continue };
        match step["number"].as_u64().map(|number| steps.get(number as usize)) {
            // This step lies beyond the replayed part.
            Some(None) => break,
            Some(Some(ours)) if ours.trim_ascii() != line.trim_ascii() && parsed(ours) != Some(step) => {
                return false;
            }
            _ => {}
        }
    }
    true
}

/// Draws part of a recorded run, for `--svg`.
pub(crate) fn draw(
    film: Film,
    trace: impl BufRead,
    steps: Option<&[u64]>,
    picture: &Path,
    mode: u32,
) -> Result<Exit, Failure> {
    let steps = steps.and_then(|steps| Some((*steps.first()?, *steps.last()?)));
    // A picture of chosen steps goes without the verdict, which is about the whole run.
    let film = if steps.is_some() { film } else { with_verdict(film, trace) };
    let (text, shown) = film.drawn(steps).map_err(Failure::usage)?;
    save_picture(picture, &text, mode)?;
    print_file_name(picture, shown);
    Ok(Exit::Holds)
}

pub(crate) fn write_picture(picture: &Path, text: &str) -> Result<(), Failure> {
    save_picture(picture, text, SHARED)?;
    println!("wrote {}", picture.display());
    Ok(())
}

/// # Errors
/// The file cannot be written, or it exists and is not an SVG.
pub(crate) fn save_picture(picture: &Path, text: &str, mode: u32) -> Result<(), Failure> {
    if is_neither_html_nor_svg(picture) {
        let picture = picture.display();
        return Err(Failure::usage(anyhow::anyhow!(
            "--svg {picture}: the file exists and is not an SVG; name a new one"
        )));
    }
    create(picture, mode)
        .and_then(|mut file| file.write_all(text.as_bytes()))
        .map_err(|error| unwritable("--svg", picture, &error))
}

/// Adds the data that needs the whole run: its counts for each second, and its verdict.
fn with_run_results(film: Film, subject: &Subject, run: &Run) -> Film {
    let mut film = film.with_verdicts(&run.verdicts).tolerating(subject.faults);
    let series = run.story.series();
    if series.has_chart() {
        film = film.with_chart(series.svg("counts for each second"), series.is_of_load());
    }
    if let Some(violation) = &run.violation {
        return film.violated(violation.clone());
    }
    if run.liveness.is_stuck() {
        return film.violated(Violation::new(LIVENESS, run.after_the_heal.clone()));
    }
    match &run.promise {
        // The first line says what is wrong. The others draw it for a terminal.
        (_, Judged::Broken(message)) => {
            film.violated_somewhere(Violation::new(run.property, message.lines().next().unwrap_or_default()))
        }
        _ => film,
    }
}

/// Checks whether the page can be written, so that an error comes before a long run and not after it.
///
/// # Errors
/// The file cannot be written, or it exists and is not an HTML page.
pub(crate) fn check(page: &Path) -> Result<(), Failure> {
    refuse_other_file(page)?;
    if page.is_dir() {
        return Err(unwritable("--html", page, &io::ErrorKind::IsADirectory.into()));
    }

    let partial = partial(page);
    File::create(&partial).map_err(|error| unwritable("--html", page, &error))?;
    // If the empty file stays, the page is written over it.
    let _ = fs::remove_file(&partial);
    Ok(())
}

pub(crate) fn refuse_other_file(page: &Path) -> Result<(), Failure> {
    // Any other file was named by mistake, and may be the user's only copy.
    if is_neither_html_nor_svg(page) {
        let page = page.display();
        return Err(Failure::usage(anyhow::anyhow!(
            "--html {page}: the file exists and is not an HTML page; name a new one"
        )));
    }
    Ok(())
}

/// Returns whether the file exists and is neither HTML nor SVG.
fn is_neither_html_nor_svg(page: &Path) -> bool {
    let mut first = [0];
    let read = File::open(page).and_then(|mut file| file.read(&mut first));
    page.is_file() && read.is_ok_and(|length| length == 1 && first != *b"<")
}

/// Writes the page.
pub(crate) fn write(film: &Film, page: &Path) -> Result<Shown, Failure> {
    written(page, SHARED, |out| film.write(out))
}

/// Writes a file under a temporary name, and renames it when it is finished, so that there is never half a
/// file.
fn written<T>(
    page: &Path,
    mode: u32,
    write: impl Fn(&mut BufWriter<File>) -> io::Result<T>,
) -> Result<T, Failure> {
    check(page)?;
    let partial = partial(page);
    let write = || {
        let mut out = BufWriter::new(create(&partial, mode)?);
        let done = write(&mut out)?;
        out.flush()?;
        fs::rename(&partial, page)?;
        Ok(done)
    };
    write().map_err(|error| {
        let _ = fs::remove_file(&partial);
        unwritable("--html", page, &error)
    })
}

/// `--html` of those subcommands that look for a violation.
#[derive(Debug, Args)]
pub(crate) struct TimelineArgs {
    /// Also write the counterexample as a self-contained HTML timeline (docs/stage.md)
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

impl TimelineArgs {
    /// # Errors
    /// The page cannot be written. Call this before the search, to fail early.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        self.html.as_deref().map_or(Ok(()), check)
    }

    /// Writes the timeline of the first counterexample.
    pub(crate) fn write(&self, subject: &Subject, found: Option<&Counterexample>) -> Result<(), Failure> {
        let Some(page) = &self.html else { return Ok(()) };
        let Some(found) = found else {
            eprintln!(
                "--html: nothing is violated, so no timeline was written; `synod run --html` makes one of any run"
            );
            return Ok(());
        };
        let text = found.film(subject);
        written(page, SHARED, |out| out.write_all(text.as_bytes()))?;
        eprintln!("wrote {}", page.display());
        Ok(())
    }
}

/// Returns the permissions for a view of this trace. A real recording has stored values, and is private.
pub(crate) fn mode_like(trace: &Path) -> u32 {
    #[cfg(unix)]
    if let Ok(metadata) = fs::metadata(trace) {
        return std::os::unix::fs::MetadataExt::mode(&metadata) & SHARED | 0o600;
    }
    let _ = trace;
    SHARED
}

fn create(path: &Path, mode: u32) -> io::Result<File> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, mode);
    let _ = mode;
    options.write(true).create(true).truncate(true).open(path)
}

fn partial(page: &Path) -> PathBuf {
    let mut name = page.file_name().unwrap_or_default().to_owned();
    name.push(".partial");
    page.with_file_name(name)
}

fn unwritable(option: &str, page: &Path, error: &io::Error) -> Failure {
    let page = page.display();
    Failure::environment(anyhow::anyhow!(
        "{option} {page}: the file cannot be written: {error}; name another path"
    ))
}

/// Prints the file's name, and what it omits of a long run.
fn print_file_name(file: &Path, shown: Shown) {
    println!("wrote {}", file.display());
    if let Some(left_out) = shown.left_out() {
        println!("  {left_out}");
    }
}
