//! The subcommands. Results go to stdout, and progress and warnings to stderr.
use std::{
    fs::File,
    io::{self, BufRead, BufReader, IsTerminal, stderr},
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use indicatif::{ProgressBar, ProgressStyle};
use synod_cli_encoding::Reader;
use synod_lab_core::{Entry, counterexample::file::algorithm_of};
use synod_simulator::Scenario;

pub(crate) use synod_lab_core::styles::grouped;

use crate::{algorithms, failure::Failure, files, signals};

mod fault_model;
pub(crate) mod check;
pub(crate) mod doctor;
#[cfg(feature = "formal")]
pub(crate) mod formal;
#[cfg(feature = "algorithms")]
pub(crate) mod lab;
#[cfg(feature = "algorithms")]
pub(crate) mod learn;
pub(crate) mod man;
#[cfg(feature = "algorithms")]
pub(crate) mod mapreduce;
pub(crate) mod measure;
pub(crate) mod new;
mod origin;
pub(crate) mod play;
pub(crate) mod replay;
pub(crate) mod run;
pub(crate) mod shrink;
pub(crate) mod sweep;
pub(crate) mod trace;
#[cfg(any(feature = "spec", feature = "formal"))]
pub(crate) mod whole_run;
pub(crate) mod verdict;

/// Returns whether progress can be shown on a terminal.
fn is_terminal() -> bool {
    stderr().is_terminal()
}

/// Returns a progress bar, which is shown only on a terminal. Without a length, it is a spinner.
pub(crate) fn progress_bar(length: Option<u64>, template: &str) -> ProgressBar {
    if !is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    length.map_or_else(ProgressBar::new_spinner, ProgressBar::new).with_style(style)
}

/// Redraws a bar even while the work reports nothing.
pub(crate) fn ticking(bar: ProgressBar) -> ProgressBar {
    if is_terminal() {
        bar.enable_steady_tick(Duration::from_millis(200));
    }
    bar
}

/// Reads a scenario with the predicates and messages of this algorithm.
fn read_scenario(entry: &Entry, file: &Path) -> Result<Scenario, Failure> {
    let text = synod_cli_encoding::read(file).map_err(|error| {
        Failure::usage(anyhow::anyhow!("--scenario {}: {}", file.display(), unreadable(file, &error)))
    })?;
    (entry.scenario)(&text)
        .map_err(|error| Failure::usage(anyhow::anyhow!("--scenario {}, {error}", file.display())))
}

/// Returns why a file cannot be read.
fn unreadable(path: &Path, error: &io::Error) -> String {
    // For a folder, Windows reports that access is denied.
    let kind = if cfg!(windows) && path.is_dir() { io::ErrorKind::IsADirectory } else { error.kind() };
    match kind {
        io::ErrorKind::IsADirectory => "it is a folder; name a file in it".to_owned(),
        io::ErrorKind::NotFound => "there is no such file".to_owned(),
        _ => error.to_string(),
    }
}

/// Opens a text file.
fn open(path: &Path) -> Result<Reader<BufReader<File>>, Failure> {
    open_bytes(path).map(Reader::new)
}

fn open_bytes(path: &Path) -> Result<BufReader<File>, Failure> {
    let open = || {
        let mut file = BufReader::new(File::open(path)?);
        // A folder can be opened, so only reading from it shows that it is not a file.
        file.fill_buf()?;
        Ok(file)
    };
    open().map_err(|error: io::Error| {
        Failure::environment(anyhow::anyhow!(
            "{} cannot be read: {}",
            path.display(),
            unreadable(path, &error)
        ))
    })
}

/// Returns the algorithm that a counterexample or trace names.
pub(crate) fn algorithm_in(path: &Path) -> Result<&'static Entry, Failure> {
    let mut first = String::new();
    let usage = |why: String| Failure::usage(anyhow::anyhow!("{}: {why}", path.display()));
    open(path)?.read_line(&mut first).map_err(|error| usage(error.to_string()))?;
    let name = algorithm_of(&first).map_err(|error| usage(error.to_string()))?;
    algorithms::find(&name)
        .ok_or_else(|| usage(format!("it is a run of {name}, which this program does not know")))
}

/// Signals within this time count as one: `timeout` signals its child, and then the group that the child is
/// in.
const ONE_SIGNAL: Duration = Duration::from_secs(1);

/// Makes Ctrl-C remove unfinished files and exit.
fn clean_up_on_interrupt(verb: &str) {
    let handler = || {
        if is_terminal() {
            // The newline ends the progress line.
            eprintln!("\ninterrupted; no files were written");
        }
        files::abandon()
    };
    if let Err(error) = signals::on_each(handler) {
        eprintln!("warning: Ctrl-C will end the {verb} and may leave an unfinished folder: {error}");
    }
}

/// Returns a flag that Ctrl-C sets. A second Ctrl-C ends the process at once.
pub(crate) fn interruptible(verb: &str) -> Arc<AtomicBool> {
    let interrupted = Arc::new(AtomicBool::new(false));
    let flag = interrupted.clone();
    let mut first = None;
    let handler = move || {
        flag.store(true, Ordering::Relaxed);
        if first.get_or_insert_with(Instant::now).elapsed() > ONE_SIGNAL {
            files::abandon();
        }
    };
    if let Err(error) = signals::on_each(handler) {
        eprintln!("warning: Ctrl-C will end the {verb} without a report: {error}");
    }
    interrupted
}
