//! `--html` and `--svg`: the film of a run, and a picture of it, which `docs/film.md` describes.
use std::{
    fs::{self, File},
    io::{self, BufRead, BufWriter, Read, Write},
    path::{Path, PathBuf},
};

use anstream::{eprintln, println};
use clap::Args;
use serde_json::Value as Json;
use synod_film::{Camera, Film, Shown};
use synod_lab_core::{
    Counterexample, Entry, Subject,
    counterexample::{Course, nothing},
    promise::Judged,
    record::{Limit, Wanted},
    run::Run,
    verdict::LIVENESS,
};
use synod_protocol::Violation;
use synod_simulator::Config;
use synod_telemetry::trace_file::{Header, TraceFileError};

use crate::{algorithms, exit::Exit, failure::Failure};

/// A film has every step of a run whose trace is no larger than this, in bytes: some hundred thousand steps. Of a longer one it has
/// stretches, unless all are asked for.
const WHOLE: usize = 40_000_000;

/// Films a run, which is made once more for that.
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
    let limit = Limit { bytes: WHOLE, steps: run.counts.steps, moments: run.story.moments() };
    let mut camera = Camera::interpreted(entry.subject.interpreter);
    let wanted = Wanted {
        trace: Some(&mut camera),
        spans: false,
        limit: (!whole).then_some(limit),
        is_violated: run.violation.is_some(),
    };
    (entry.record)(config, node, &header, wanted).map_err(Failure::internal)?;
    let film = camera.film().map_err(Failure::internal)?;
    let film = film.with_origin(origin(&entry.subject, config, node));
    Ok(judged(film, run))
}

/// A replay file from which `synod play` can make a run again.
fn origin(subject: &Subject, config: &Config, node: &Json) -> String {
    let (seed, nodes, node) = (Some(config.seed), config.nodes, node.clone());
    let course = Course::Timed(Box::new(config.clone()));
    Counterexample { seed, nodes, node, violation: nothing("a simulated run"), course }.recording(subject)
}

/// Reads a recorded run. If this program knows the algorithm, the film also shows what only that can tell, such as the roles of the
/// nodes.
pub(crate) fn read(trace: impl BufRead) -> Result<Film, TraceFileError> {
    Film::interpreted(trace, |header| (algorithms::find(&header.algorithm)?.subject.interpreter)(header))
}

/// Films a recorded run, and says what was written.
pub(crate) fn of_trace(film: Film, page: &Path) -> Result<Exit, Failure> {
    let shown = write(&with_verdict(film), page)?;
    wrote(page, shown);
    Ok(Exit::Holds)
}

/// Finds out what a recorded run violates, which a trace does not say.
///
/// The header of a simulated run has its whole configuration, so the run can be made again and judged. If the new run has another number
/// of steps, the trace was written by another version, and the film gets no verdict.
fn with_verdict(film: Film) -> Film {
    let header = film.header();
    let run = algorithms::find(&header.algorithm).and_then(|entry| {
        (entry.subject.read_node)(&header.node_config).ok()?;
        let config = serde_json::from_value::<Config>(header.config.clone()).ok()?;
        let run = (entry.run)(&config, &header.node_config, false, &mut |_| {}).ok()?;
        let origin = origin(&entry.subject, &config, &header.node_config);
        Some((origin, run))
    });
    let is_the_same = |(_, run): &(_, Run)| film.last_step().map(|step| step + 1) == Some(run.counts.steps);
    match run.filter(is_the_same) {
        Some((origin, run)) => judged(film.with_origin(origin), &run),
        None => film,
    }
}

/// `--svg`: a stretch of a recorded run as a picture.
pub(crate) fn draw(film: Film, steps: Option<&[u64]>, picture: &Path) -> Result<Exit, Failure> {
    let steps = steps.and_then(|steps| Some((*steps.first()?, *steps.last()?)));
    // A picture of chosen steps goes without the verdict, which is about the whole run.
    let film = if steps.is_some() { film } else { with_verdict(film) };
    let (text, shown) = film.drawn(steps).map_err(Failure::usage)?;
    save_picture(picture, &text)?;
    wrote(picture, shown);
    Ok(Exit::Holds)
}

/// # Errors
/// As of [`save_picture`].
pub(crate) fn write_picture(picture: &Path, text: &str) -> Result<(), Failure> {
    save_picture(picture, text)?;
    println!("wrote {}", picture.display());
    Ok(())
}

/// # Errors
/// The file cannot be written, or there is one that is no picture.
pub(crate) fn save_picture(picture: &Path, text: &str) -> Result<(), Failure> {
    if is_something_else(picture) {
        let picture = picture.display();
        return Err(Failure::usage(anyhow::anyhow!(
            "--svg {picture}: there is a file that is no picture; name a new one"
        )));
    }
    fs::write(picture, text).map_err(|error| unwritable("--svg", picture, &error))
}

/// Adds what only the whole run tells: its counts for each second, and its verdict.
fn judged(film: Film, run: &Run) -> Film {
    let (mut film, series) = (film.with_verdicts(run.verdicts()), run.story.series());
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
        (_, Judged::Broken(story)) => {
            film.violated_somewhere(Violation::new(run.property, story.lines().next().unwrap_or_default()))
        }
        _ => film,
    }
}

/// Tries whether the page can be written, so that an error comes before a long run and not after it.
///
/// # Errors
/// The place cannot be written, or there is a file that is no page.
pub(crate) fn check(page: &Path) -> Result<(), Failure> {
    // A file that is no page was named by mistake, and may be somebody's only copy.
    if is_something_else(page) {
        let page = page.display();
        return Err(Failure::usage(anyhow::anyhow!(
            "--html {page}: there is a file that is no page; name a new one"
        )));
    }
    let partial = partial(page);
    let tried = match page.is_dir() {
        true => Err(io::ErrorKind::IsADirectory.into()),
        false => File::create(&partial).and_then(|_| fs::remove_file(&partial)),
    };
    tried.map_err(|error| unwritable("--html", page, &error))
}

/// Is there a file that is neither a page nor a picture?
pub(crate) fn is_something_else(page: &Path) -> bool {
    let mut first = [0];
    let read = File::open(page).and_then(|mut file| file.read(&mut first));
    page.is_file() && read.is_ok_and(|length| length == 1 && first != *b"<")
}

/// Writes the page.
pub(crate) fn write(film: &Film, page: &Path) -> Result<Shown, Failure> {
    written(page, |out| film.write(out))
}

/// Writes a file under a temporary name, and renames it when it is finished, so that there is never half a file.
fn written<T>(page: &Path, write: impl Fn(&mut BufWriter<File>) -> io::Result<T>) -> Result<T, Failure> {
    check(page)?;
    let partial = partial(page);
    let write = || {
        let mut out = BufWriter::new(File::create(&partial)?);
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

/// `--html` of those verbs that look for a violation.
#[derive(Debug, Args)]
pub(crate) struct FilmOfFound {
    /// Also write a film of the counterexample: a self-contained HTML timeline (docs/film.md)
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

impl FilmOfFound {
    /// # Errors
    /// The page cannot be written. That is better known before the work.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        self.html.as_deref().map_or(Ok(()), check)
    }

    /// Films the first counterexample.
    ///
    /// # Errors
    /// The page cannot be written.
    pub(crate) fn write(&self, subject: &Subject, found: Option<&Counterexample>) -> Result<(), Failure> {
        let Some(page) = &self.html else { return Ok(()) };
        let Some(found) = found else {
            eprintln!(
                "--html: nothing is violated, so there is no film; `synod run --html` makes one of any run"
            );
            return Ok(());
        };
        let text = found.film(subject);
        written(page, |out| out.write_all(text.as_bytes()))?;
        eprintln!("wrote {}", page.display());
        Ok(())
    }
}

fn partial(page: &Path) -> PathBuf {
    let mut name = page.file_name().unwrap_or_default().to_owned();
    name.push(".partial");
    page.with_file_name(name)
}

fn unwritable(option: &str, page: &Path, error: &io::Error) -> Failure {
    let page = page.display();
    Failure::environment(anyhow::anyhow!(
        "{option} {page}: the file cannot be written: {error}; name another place"
    ))
}

/// Names the file, and says what a long run lacks in it.
fn wrote(file: &Path, shown: Shown) {
    println!("wrote {}", file.display());
    if let Some(left_out) = shown.left_out() {
        println!("  {left_out}");
    }
}
