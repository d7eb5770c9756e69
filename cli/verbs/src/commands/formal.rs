//! The parts that `synod net` and `synod pi` share: the limits of a search, its progress, and the reading of
//! a model.
use std::{
    fmt::Display,
    io::Read,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::anyhow;
use bytesize::ByteSize;
use clap::Args;
use indicatif::ProgressBar;
use serde_json::Value;
use synod_lab_core::memory::default_limit;

use super::{check::progress, grouped, interruptible, open_bytes, verdict};
use crate::{
    args::{bytes, integer_in},
    exit::Exit,
    failure::Failure,
};

pub(crate) mod net;
pub(crate) mod pi;

/// A model is read into memory as a whole, and takes several times its size there.
const MAX_FILE_BYTES: u64 = 128 << 20;

#[derive(Debug, Args)]
pub(crate) struct Limits {
    /// Stop after about N states
    #[arg(long, value_name = "N", default_value_t = 20_000_000, value_parser = integer_in::<usize>(1..=2_000_000_000), allow_negative_numbers = true)]
    max_states: usize,

    /// Time limit of the search
    #[arg(long, value_name = "D", default_value = "5m", value_parser = humantime::parse_duration, allow_hyphen_values = true)]
    timeout: Duration,

    /// Memory limit of the search, such as 512MB [default: 2GiB, but on Linux at most a third of what the
    /// machine, the container and ulimit allow]
    #[arg(long, value_name = "B", value_parser = bytes)]
    memory: Option<usize>,
}

/// Enforces the limits of a search, and shows its progress.
struct SearchLimiter<'a> {
    limits: &'a Limits,
    memory: usize,
    began: Instant,
    interrupted: Arc<AtomicBool>,
    bar: ProgressBar,
    next_redraw: Duration,
    /// The reason why the search was stopped.
    stop: Option<String>,
}

impl SearchLimiter<'_> {
    fn new(limits: &Limits) -> SearchLimiter<'_> {
        let interrupted = interruptible("search");
        let bar = progress();
        SearchLimiter {
            limits,
            memory: limits.memory.unwrap_or_else(|| default_limit(2)),
            began: Instant::now(),
            interrupted,
            bar,
            next_redraw: Duration::ZERO,
            stop: None,
        }
    }

    /// Updates the progress bar, and returns whether the search may continue. If not, `stop` has the reason.
    fn goes_on(&mut self, states: usize, bytes: usize) -> bool {
        let Limits { max_states, timeout, .. } = self.limits;
        let elapsed = self.began.elapsed();
        if elapsed > self.next_redraw {
            self.next_redraw = elapsed + Duration::from_millis(200);
            self.bar.set_message(format!("{} states, {}", grouped(states as u64), ByteSize(bytes as u64)));
        }
        self.stop = Some(if self.interrupted.load(Ordering::Relaxed) {
            "interrupted".to_owned()
        } else if states > *max_states {
            format!("the limit of {} states is reached; raise --max-states", grouped(*max_states as u64))
        } else if bytes > self.memory {
            format!("the memory limit of {} is reached; raise --memory", ByteSize(self.memory as u64))
        } else if elapsed >= *timeout {
            format!("the time limit of {} is reached; raise --timeout", humantime::format_duration(*timeout))
        } else {
            // An earlier stop is cleared: an unbounded net may exceed a limit, while the coverability graph
            // built next stays within it.
            self.stop = None;
            return true;
        });
        false
    }

    /// Prints the report, and returns the exit code. A violation counts even if the search was stopped after
    /// it.
    fn finish(self, mut report: Report, is_json: bool) -> Exit {
        self.bar.finish_and_clear();
        let stop = self.stop.or(report.stop.take());
        if let Some(stop) = &stop {
            report.row("stopped", stop);
            report.require(None);
        }
        let exit = match report.verdict {
            _ if self.interrupted.load(Ordering::Relaxed) => Exit::Interrupted,
            Some(true) => Exit::Holds,
            Some(false) => Exit::Violated,
            None => Exit::Inconclusive,
        };
        report.json["verdict"] = verdict::word(exit).into();
        if report.has_requirements {
            report.row("verdict", verdict::word(exit));
        }
        report.json["stopped"] = stop.into();
        print!("{}", if is_json { format!("{:#}\n", report.json) } else { report.text });
        exit
    }
}

/// A result as text and as JSON.
struct Report {
    text: String,
    json: Value,
    /// Whether all required properties hold, if that is known.
    verdict: Option<bool>,
    /// A report that only steps or describes a model ends without a verdict.
    has_requirements: bool,
    /// A limit of the library that ended the work.
    stop: Option<String>,
}

impl Report {
    fn new(title: &str) -> Report {
        Report {
            text: format!("{title}\n\n"),
            json: Value::Null,
            verdict: Some(true),
            has_requirements: false,
            stop: None,
        }
    }

    fn row(&mut self, name: &str, text: &str) {
        self.text += &format!("{name:<16} {text}\n");
    }

    /// A row for a property that decides the exit code.
    fn check(&mut self, name: &str, holds: Option<bool>, text: &str) {
        let mark = holds.map_or('?', |holds| if holds { '✓' } else { '✗' });
        self.row(&format!("{mark} {name}"), text);
        self.require(holds);
    }

    /// Combines a result with the verdict: a violation outranks unknown (`None`), which outranks success.
    fn require(&mut self, holds: Option<bool>) {
        self.has_requirements = true;
        if self.verdict != Some(false) && holds != Some(true) {
            self.verdict = holds;
        }
    }
}

/// "1 marking", "2,000 markings".
fn counted(number: u64, noun: &str) -> String {
    format!("{} {noun}{}", grouped(number), if number == 1 { "" } else { "s" })
}

fn mistake_in(path: &Path, error: &dyn Display) -> Failure {
    Failure::usage(anyhow!("{}, {error}", path.display()))
}

fn read_model(path: &Path) -> Result<String, Failure> {
    let mut bytes = Vec::new();
    let read = open_bytes(path)?.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes);
    read.map_err(|error| Failure::environment(anyhow!("{} cannot be read: {error}", path.display())))?;
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(Failure::usage(anyhow!(
            "{} is larger than {}",
            path.display(),
            ByteSize(MAX_FILE_BYTES)
        )));
    }
    synod_cli_encoding::decode(bytes).map_err(|error| mistake_in(path, &error))
}
