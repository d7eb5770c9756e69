//! `synod doctor --determinism`: checks that a seed always means the same run. Each run is made twice in this
//! process, once in a fresh one, and once over another event queue.
//!
//! Runs are compared by their hashes. After a mismatch they are repeated with a `Journal`, which lists every
//! event, to find the first difference.
use std::{
    fmt,
    io::{self, Write as _},
    path::Path,
    process::{Command, Output, Stdio},
    thread::{self, JoinHandle},
};

use anyhow::{Context, anyhow, bail};
use serde_json::{Value, json};
use synod_lab_core::{
    Entry,
    draw::{Overrides, draw},
    sweep::plan::Seeds,
};
use synod_simulator::{Config, Divergence, Journal, QueueKind};

use super::{grouped, sweep::progress};
use crate::{algorithms, args::DoctorArgs, exit::Exit, failure::Failure};

pub(crate) fn doctor(args: DoctorArgs) -> Result<Exit, Failure> {
    // The hidden flags `--hashes` and `--journal` mean that this is the fresh process, which prints its runs
    // for the parent to compare.
    if args.hashes
        && let Some(entry) = args.algorithm
    {
        // Printing fails if the process that asked is gone. Then there is nothing left to do.
        let mut out = io::stdout().lock();
        let hash = |seed| hash(entry, seed, QueueKind::default()).unwrap_or(0);
        for seed in args.seeds.range() {
            if writeln!(out, "{:016x}", hash(seed)).and_then(|()| out.flush()).is_err() {
                return Ok(Exit::Environment);
            }
        }
        return Ok(Exit::Holds);
    }
    if args.journal
        && let Some(entry) = args.algorithm
    {
        print!("{}", journal(entry, args.seeds.from, QueueKind::default()).map_err(Failure::internal)?);
        return Ok(Exit::Holds);
    }

    let all: Vec<&Entry> = match args.algorithm {
        Some(entry) => vec![entry],
        None => algorithms::all().iter().collect(),
    };
    let program = std::env::current_exe()
        .context("cannot find this program's executable to start a second process")
        .map_err(Failure::environment)?;

    let mut exit = Exit::Holds;
    let mut documents = Vec::new();
    for entry in all {
        eprintln!("{}: seeds {}, each four times", entry.name(), args.seeds);
        let diagnosis = determinism(entry, args.seeds, &program).map_err(Failure::environment)?;
        exit = exit.max(diagnosis.exit());
        if args.json {
            documents.push(diagnosis.json());
        } else {
            for line in diagnosis.lines() {
                println!("{line}");
            }
        }
    }

    if args.json {
        println!("{:#}", json!(documents));
    }
    Ok(exit)
}

/// How a run was repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Repetition {
    Again,
    OtherQueue,
    FreshProcess,
}

impl fmt::Display for Repetition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Repetition::Again => "a second time in this process",
            Repetition::OtherQueue => "over the other queue",
            Repetition::FreshProcess => "in a fresh process",
        })
    }
}

/// A seed with which two runs differ.
#[derive(Clone, Debug)]
struct Mismatch {
    seed: u64,
    way: Repetition,
    /// The first difference. `None`: when the runs were made once more to find it, they were equal.
    divergence: Option<Divergence>,
}

/// What the doctor found.
#[derive(Debug)]
struct Diagnosis {
    algorithm: &'static str,
    seeds: Seeds,
    /// Runs that were compared with the first one of their seed.
    compared: u64,
    mismatches: Vec<Mismatch>,
}

/// The doctor stops after this many mismatches, because further ones say nothing new.
const MAX_MISMATCHES: usize = 3;

/// Makes each run of these seeds four times, and compares. `program` is `synod`, for the fresh process.
fn determinism(entry: &Entry, seeds: Seeds, program: &Path) -> anyhow::Result<Diagnosis> {
    let fresh = start(entry, program, "--hashes", seeds)?;
    let bar = progress("checking", seeds.range().end - seeds.range().start);
    let local_hashes: Vec<[Option<u64>; 3]> = seeds
        .range()
        .map(|seed| {
            bar.inc(1);
            let first = hash(entry, seed, QueueKind::default());
            [first, hash(entry, seed, QueueKind::default()), hash(entry, seed, QueueKind::Tree)]
        })
        .collect();
    bar.finish_and_clear();

    let fresh = output_of(fresh)?;
    let mut fresh = fresh.lines().map(|line| u64::from_str_radix(line, 16).ok());

    let mut diagnosis = Diagnosis { algorithm: entry.name(), seeds, compared: 0, mismatches: Vec::new() };
    for (seed, [first, again, tree]) in seeds.range().zip(local_hashes) {
        let fresh = fresh.next().flatten();
        for (way, hash) in
            [(Repetition::Again, again), (Repetition::OtherQueue, tree), (Repetition::FreshProcess, fresh)]
        {
            diagnosis.compared += 1;
            if hash != first && diagnosis.mismatches.len() < MAX_MISMATCHES {
                let divergence = divergence(entry, seed, way, program)?;
                diagnosis.mismatches.push(Mismatch { seed, way, divergence });
            }
        }
    }
    Ok(diagnosis)
}

/// Returns the configuration that a sweep draws for this seed.
fn config_for_seed(entry: &Entry, seed: u64) -> Config {
    draw(&entry.subject, seed, entry.subject.faults, &Overrides::default())
}

fn hash(entry: &Entry, seed: u64, kind: QueueKind) -> Option<u64> {
    (entry.hash)(&config_for_seed(entry, seed), kind)
}

fn journal(entry: &Entry, seed: u64, kind: QueueKind) -> anyhow::Result<Journal> {
    Ok((entry.journal)(&config_for_seed(entry, seed), kind)?)
}

/// Finds the first event at which two runs differ.
fn divergence(
    entry: &Entry,
    seed: u64,
    way: Repetition,
    program: &Path,
) -> anyhow::Result<Option<Divergence>> {
    let first = journal(entry, seed, QueueKind::default())?;
    let other = match way {
        Repetition::Again => journal(entry, seed, QueueKind::default())?,
        Repetition::OtherQueue => journal(entry, seed, QueueKind::Tree)?,
        Repetition::FreshProcess => {
            let this = Seeds { from: seed, to: seed + 1 };
            Journal::read(&output_of(start(entry, program, "--journal", this)?)?)
        }
    };
    Ok(first.divergence(&other))
}

/// Starts a fresh process that makes the same runs.
fn start(entry: &Entry, program: &Path, what: &str, seeds: Seeds) -> anyhow::Result<Fresh> {
    let mut command = Command::new(program);
    command.args([
        "doctor",
        "--determinism",
        "--algorithm",
        entry.name(),
        "--seeds",
        &seeds.to_string(),
        what,
    ]);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = command.spawn().with_context(|| format!("{} cannot be started again", program.display()))?;
    // The output is read all the time. Otherwise the process would wait as soon as the pipe is full.
    Ok(thread::spawn(|| child.wait_with_output()))
}

/// A thread that waits for the fresh process and collects its output.
type Fresh = JoinHandle<io::Result<Output>>;

fn output_of(fresh: Fresh) -> anyhow::Result<String> {
    let output = fresh.join().map_err(|_| anyhow!("the thread that reads the child process panicked"))?;
    let output = output.context("the fresh process cannot be read")?;
    if !output.status.success() {
        bail!("the child process exited with {}: {}", output.status, String::from_utf8_lossy(&output.stderr));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

impl Diagnosis {
    fn exit(&self) -> Exit {
        if self.mismatches.is_empty() { Exit::Holds } else { Exit::Violated }
    }

    /// Returns the report as lines of text.
    fn lines(&self) -> Vec<String> {
        let Diagnosis { algorithm, seeds, compared, mismatches } = self;
        let runs = grouped(*compared);
        if mismatches.is_empty() {
            return vec![format!(
                "✓ {algorithm}, seeds {seeds}: {runs} further runs, in this process, in a fresh one and with another event queue, are identical"
            )];
        }

        let mut lines = Vec::new();
        for Mismatch { seed, way, divergence } in mismatches {
            lines.push(format!("✗ {algorithm}, seed {seed}: the run differs when repeated {way}"));
            match divergence {
                Some(Divergence { event, one, other }) => {
                    let describe = |side: &Option<String>| match side {
                        Some(text) => text.chars().take(400).collect(),
                        None => "the run is over".to_owned(),
                    };
                    lines.push(format!("  the runs diverge at event {event}:"));
                    lines.push(format!("  first: {}", describe(one)));
                    if one == other {
                        lines.push("  then:  the same steps, but the state of a node differs".to_owned());
                    } else {
                        lines.push(format!("  then:  {}", describe(other)));
                    }
                }
                None => {
                    lines.push("  a further repetition matched, so the difference is intermittent".into())
                }
            }
        }
        lines.push("  look for code that depends on a real clock, a random number, an address or the order of a hash map".into());
        lines
    }

    /// Returns the report as JSON.
    fn json(&self) -> Value {
        let mismatches: Vec<Value> = self
            .mismatches
            .iter()
            .map(|Mismatch { seed, way, divergence }| {
                json!({
                    "seed": seed,
                    "way": way.to_string(),
                    "event": divergence.as_ref().map(|divergence| divergence.event),
                    "one": divergence.as_ref().and_then(|divergence| divergence.one.clone()),
                    "other": divergence.as_ref().and_then(|divergence| divergence.other.clone()),
                })
            })
            .collect();
        json!({
            "schema": "synod.doctor/1",
            "algorithm": self.algorithm,
            "seeds": self.seeds,
            "compared": self.compared,
            "mismatches": mismatches,
        })
    }
}
