//! Runs a job, from its settings to its output.
use std::{
    collections::BTreeSet,
    path::PathBuf,
    sync::{Arc, atomic::AtomicBool},
    time::{Duration, Instant},
};

use synod_mapreduce::{Finished, Phase};

use crate::{
    engine::Engine,
    error::Error,
    folder::{self, OutputFolder},
    input::files,
    lines::Ends,
    plan::{Code, InputFile, Part, Plan, Tasks, bounds, output_of},
    program::{Partition, Program},
    skipped::Skipped,
    splits::{self, MAX_TASKS},
    streaming::{Streaming, ship},
    unpack::unpack,
    worker::ensure_not_a_worker,
};

/// The settings of a job.
#[derive(Clone, Debug)]
pub struct Options {
    /// Files, folders, and `-` for standard input. Input in gzip, deflate or zstd format is decompressed.
    ///
    /// Up to eight of these formats may be nested. Zstd must have no dictionary, and a window of at most 128
    /// MiB. A format is known by its first bytes, or by its extension if it may have no signature.
    ///
    /// Input counts as binary if it has a NUL byte anywhere, or EBCDIC or many control characters in its
    /// first 4 KiB. Except in a streaming job, a file is also refused if its last line or most of its lines
    /// end with CR alone. A byte order mark is dropped at the start of any line, so that files may be joined
    /// with `cat`.
    ///
    /// Snappy, lz4, lzo, bzip2, xz, brotli, archives, office documents, PDF, Avro, Parquet, ORC,
    /// SequenceFile, UTF-32, and UTF-16 without a byte order mark are refused. Within one folder each file is
    /// read once, even if symbolic links or, on Unix, hard links lead to it.
    pub inputs: Vec<PathBuf>,
    /// The folder for the output. It must be empty.
    pub out: PathBuf,
    /// An argument for the program's functions, such as the pattern of `grep`.
    pub argument: Vec<u8>,
    /// The number of worker processes, from 1 to 256. The default is 2.
    pub workers: u32,
    /// How many parts the output has. `None` means two for a [`Program`], and one for a streaming job, whose
    /// reducer may look at all keys.
    pub reducers: Option<u32>,
    /// How many bytes each worker may use for the pairs that it sorts.
    pub memory: usize,
    /// The executable to start as workers. It must call [`work_if_asked`](crate::work_if_asked) first. `None`
    /// means the current executable.
    pub program: Option<PathBuf>,
    /// Fault injection for tests: for each n in this set, the worker that sends the job's n-th message is
    /// killed. If it is already dead, the next one to send a message is killed.
    pub kill_at: BTreeSet<u64>,
    /// Setting this to `true` interrupts the job.
    pub stop: Arc<AtomicBool>,
}

impl Options {
    /// Returns options for two workers with 64 MiB each.
    pub fn new(inputs: impl IntoIterator<Item = impl Into<PathBuf>>, out: impl Into<PathBuf>) -> Options {
        Options {
            inputs: inputs.into_iter().map(Into::into).collect(),
            out: out.into(),
            argument: Vec::new(),
            workers: 2,
            reducers: None,
            memory: 64 << 20,
            program: None,
            kill_at: BTreeSet::new(),
            stop: Arc::default(),
        }
    }
}

/// The result and statistics of a job.
#[derive(Clone, Debug)]
pub struct Report {
    /// The number of map tasks, however often each was attempted.
    pub maps: u32,
    /// The parts of the output, the counters, and the numbers of skipped records within their tasks.
    /// [`Summary::skipped`] has their files and lines.
    pub finished: Finished<Part>,
    /// How many attempts at tasks were begun.
    pub attempts: u64,
    /// How many worker processes ended before the job did.
    pub lost_workers: u64,
    /// The length of all inputs, after unpacking.
    pub input_bytes: u64,
    /// The wall-clock time of the job.
    pub took: Duration,
}

/// The progress of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The two counts are of this phase alone.
    pub phase: Phase,
    /// The number of finished tasks.
    pub completed: u32,
    /// The number of all tasks.
    pub of: u32,
}

/// Runs jobs as [`run`] and [`run_streaming`] do, with settings for bad input, and with a fuller result.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Runner {
    /// The inputs, the output and the workers.
    pub options: Options,
    /// How many lines and keys that make a function panic may be skipped in all. One more fails the job. The
    /// default is 0. A streaming job never skips.
    ///
    /// The job also fails if a line was skipped and `map` emitted no pair, or if a key was skipped and the
    /// output is empty.
    pub max_skipped: u64,
    /// Whether input that does not look like lines of text is read all the same, as with `--allow-binary`. By
    /// default it is refused.
    pub allows_binary: bool,
}

/// The result of a job, with the places of its bad records.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Summary {
    /// The output and the statistics.
    pub report: Report,
    /// The skipped lines in the order of the input, and then the skipped keys.
    pub skipped: Vec<Skipped>,
}

impl Runner {
    /// Returns a runner with the default settings.
    pub fn new(options: Options) -> Runner {
        Runner { options, max_skipped: 0, allows_binary: false }
    }

    /// Runs a job of Rust functions.
    ///
    /// # Errors
    /// Fails like [`run`].
    pub fn run(&self, program: &dyn Program, progress: &mut dyn FnMut(Progress)) -> Result<Summary, Error> {
        run_work(Work::Functions(program), self, progress)
    }

    /// Runs a job whose functions are programs.
    ///
    /// # Errors
    /// Fails like [`run_streaming`].
    pub fn run_streaming(
        &self,
        streaming: &Streaming,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<Summary, Error> {
        streaming.check()?;
        run_work(Work::Programs(streaming), self, progress)
    }
}

/// Runs a job. The folder `out` then has `part-00000`, `part-00001` and so on, or, after an error, nothing.
///
/// # Errors
/// Fails if the input cannot be read, the output cannot be written, a record makes a function panic twice, or
/// the program repeatedly crashes its workers.
pub fn run(
    program: &dyn Program,
    options: &Options,
    progress: &mut dyn FnMut(Progress),
) -> Result<Report, Error> {
    Ok(Runner::new(options.clone()).run(program, progress)?.report)
}

/// Runs a job whose functions are programs. Without reduce tasks, `reducers: Some(0)`, what the mappers print
/// is the output, with a part for each map task.
///
/// # Errors
/// Fails like [`run`], and also if a program fails.
pub fn run_streaming(
    streaming: &Streaming,
    options: &Options,
    progress: &mut dyn FnMut(Progress),
) -> Result<Report, Error> {
    Ok(Runner::new(options.clone()).run_streaming(streaming, progress)?.report)
}

/// The code that a job runs.
enum Work<'a> {
    Functions(&'a dyn Program),
    Programs(&'a Streaming),
}

fn run_work(work: Work<'_>, runner: &Runner, progress: &mut dyn FnMut(Progress)) -> Result<Summary, Error> {
    ensure_not_a_worker()?;
    let options = &runner.options;
    let began = Instant::now();
    check(options, matches!(work, Work::Programs(_)))?;
    let listing = files(&options.inputs)?;
    // Workers get the paths in JSON.
    let odd = |path: &&PathBuf| path.to_str().is_none();
    if let Some(path) = listing.files.iter().map(|file| &file.path).chain([&options.out]).find(odd) {
        return Err(Error::Usage(format!("{}: the names of files must be UTF-8", path.display())));
    }
    let mut folder = OutputFolder::create(&options.out)?;
    let result = run_in(&mut folder, &work, listing.files, runner, progress);
    folder.clean_up(result.is_ok());

    let mut summary = result?;
    let left_out = [("hidden_files", listing.hidden), ("duplicate_links", listing.duplicates)];
    let left_out = left_out.into_iter().filter(|(_, count)| *count > 0);
    summary.report.finished.counters.extend(left_out.map(|(name, count)| (name.to_owned(), count)));
    summary.report.took = began.elapsed();
    Ok(summary)
}

fn run_in(
    folder: &mut OutputFolder,
    work: &Work<'_>,
    mut files: Vec<InputFile>,
    runner: &Runner,
    progress: &mut dyn FnMut(Progress),
) -> Result<Summary, Error> {
    let options = &runner.options;
    let scratch = folder.scratch();
    let ends = if matches!(work, Work::Functions(_)) { Ends::Unix } else { Ends::Any };
    unpack(&mut files, &scratch, runner, ends)?;

    // The default ignores the number of workers, so that every machine writes the same files.
    let reducers = options.reducers.unwrap_or(if matches!(work, Work::Functions(_)) { 2 } else { 1 });
    let (code, order, pieces) = match work {
        Work::Functions(program) => {
            let code = Code::Functions { program: program.name().into(), argument: options.argument.clone() };
            // A combiner sees where a task ends, as when it rounds a sum, so its tasks are the same on every
            // machine. Other functions cannot tell.
            let tasks = if program.combiner().is_some() { 8 } else { 4 * options.workers };
            (code, program.partition(), splits::by_size(&files, tasks))
        }
        Work::Programs(streaming) => {
            let streaming = ship(streaming, &scratch)?;
            // Nothing is merged without reduce tasks, so there may be as many map tasks as there may be
            // parts.
            let max = if reducers == 0 { MAX_PARTS.into() } else { MAX_TASKS };
            let pieces = streaming.splits.by_file(&files, max, options.memory / 2)?;
            (Code::Programs(Box::new(streaming)), Partition::Hash, pieces)
        }
    };

    let partitions = if order == Partition::One { 1 } else { reducers };
    let bounds = bounds(&files, partitions, order)?;
    let maps = pieces.len() as u32;
    let mappers = match work {
        Work::Programs(streaming) if !streaming.splits.joins_files => pieces.iter().flatten().count() as u32,
        _ => maps,
    };
    let plan = Plan::new(code, (mappers, partitions), bounds, options.memory, scratch.clone());
    plan.write(&files, &pieces)?;
    let input_bytes = files.iter().map(|file| file.length).sum();
    drop((files, pieces));

    let tasks = match partitions {
        // The coordinator treats any task that writes output as a reduce task. Here these run mappers, and
        // wait for no other task.
        0 => Tasks { maps: 0, reduces: maps, scratch: scratch.clone() },
        _ => Tasks { maps, reduces: partitions, scratch: scratch.clone() },
    };
    // Only jobs of Rust functions get backup attempts for slow tasks.
    let mut engine = Engine::new(&tasks, matches!(work, Work::Functions(_)), runner, progress);
    let finished = engine.run()?;

    let skipped = engine.panics.finish(&finished)?;
    let attempts = engine.attempts;
    let lost_workers = engine.lost_workers;
    let parts = std::mem::take(&mut engine.parts);
    // The processes end here, so that none writes into a folder that is being deleted.
    drop(engine);

    let (extension, marks_success) = match work {
        Work::Programs(streaming) => {
            (if streaming.output.gzip { ".gz" } else { "" }, streaming.marks_success)
        }
        Work::Functions(_) => ("", false),
    };
    folder.commit(parts.values().map(|attempt| output_of(&scratch, attempt.0)), extension, marks_success)?;
    let report = Report { maps, finished, attempts, lost_workers, input_bytes, took: Duration::ZERO };
    Ok(Summary { report, skipped })
}

const MAX_PARTS: u32 = 10_000;

/// Checks the options, before anything is read or written.
fn check(options: &Options, may_map_only: bool) -> Result<(), Error> {
    let Options { inputs, out, workers, memory, .. } = options;
    let usage = |text: String| Err(Error::Usage(text));
    if !(1..=256).contains(workers) {
        return usage(format!("{workers} workers: the number must be from 1 to 256"));
    }
    if let Some(reducers) = options.reducers
        && !(u32::from(!may_map_only)..=MAX_PARTS).contains(&reducers)
    {
        return usage(format!("{reducers} parts of the output: the number must be from 1 to {MAX_PARTS}"));
    }
    if !(1 << 20..=2 << 30).contains(memory) {
        return usage(format!(
            "{memory} bytes of memory for each worker: the size must be from 1 MiB to 2 GiB"
        ));
    }
    if inputs.is_empty() {
        return usage("there is no input".into());
    }
    folder::check(out)
}
