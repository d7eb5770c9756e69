//! `synod mapreduce`: a job on real files. The coordinator is the node that `synod run mapreduce` simulates.
use std::path::PathBuf;

use clap::{
    Args,
    builder::{PossibleValuesParser, TypedValueParser},
};
use synod_mapreduce_files::{Error, JOBS, Options, Runner, Summary};

use super::{interruptible, is_terminal};
use crate::{
    args::{bytes, integer_in},
    exit::{self, Exit},
    failure::Failure,
};

mod paths;
mod programs;
mod properties;
mod report;
mod hadoop_options;
pub(crate) use hadoop_options::translate_options;
use programs::ProgramArgs;

const EXAMPLES: &str = "\
Examples:
  # Count the words in all files of a directory
  synod mapreduce wordcount texts/ --out counts

  # Find the lines that have a pattern
  synod mapreduce grep --pattern error a.log b.log --out errors

  # Sort a text; the eight parts, in order, are the result
  synod mapreduce sort big.txt --out sorted --reducers 8

  # Kill nine workers during the job
  synod mapreduce index texts/ --out index --kill-workers 9

  # Run your own programs
  synod mapreduce streaming texts/ --mapper ./map.py --reducer ./reduce.py \\
    --out out

  # Run a Hadoop job: `synod mapreduce streaming` replaces
  # `hadoop jar hadoop-streaming.jar` or `mapred streaming`
  synod mapreduce streaming -files map.py,reduce.py -mapper map.py \\
    -reducer reduce.py -input texts -output out

Each reduce task writes one file: part-00000, part-00001 and so on. docs/mapreduce.md describes the jobs.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct MapReduceArgs {
    /// The job to run
    #[arg(value_parser = job())]
    pub job: &'static str,

    /// Files, directories, or `-` for standard input; plain, or compressed with gzip, deflate or zstd
    #[arg(value_name = "INPUT", required_unless_present = "input")]
    pub inputs: Vec<PathBuf>,

    /// The output directory, which must be new or empty
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,

    /// The literal text that `grep` searches for
    #[arg(long, value_name = "TEXT", required_if_eq("job", "grep"), allow_hyphen_values = true)]
    pub pattern: Option<String>,

    /// Number of worker processes [default: one per core]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(1..=256), allow_negative_numbers = true)]
    pub workers: Option<u32>,

    /// Number of reduce tasks and output files; `grep` has one, and 0 makes `streaming` a map-only job
    /// [default: 2, or 1 for `streaming`]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(0..=10_000), allow_negative_numbers = true)]
    pub reducers: Option<u32>,

    /// Sort memory of each worker, such as 64MiB or 1GB
    #[arg(long, value_name = "SIZE", value_parser = bytes, default_value = "64MiB")]
    pub memory: usize,

    /// Kill N worker processes during the job, to show that the output stays the same
    #[arg(long, value_name = "N", value_parser = integer_in::<u64>(0..=1_000), default_value = "0", allow_negative_numbers = true)]
    pub kill_workers: u64,

    /// Read input that does not look like lines of text, instead of refusing it
    #[arg(long)]
    pub allow_binary: bool,

    /// Print the report as JSON
    #[arg(long)]
    pub json: bool,

    #[command(flatten)]
    pub programs: ProgramArgs,
}

/// The job whose functions are programs.
const STREAMING: &str = "streaming";

fn job() -> impl TypedValueParser<Value = &'static str> {
    let names = || JOBS.iter().map(|job| job.name()).chain([STREAMING]);
    PossibleValuesParser::new(names()).map(move |name| names().find(|job| *job == name).unwrap_or_default())
}

pub(crate) fn mapreduce(args: &MapReduceArgs) -> Result<Exit, Failure> {
    refuse_ignored_options(args)?;
    let cores = std::thread::available_parallelism().map_or(1, |cores| cores.get().min(256) as u32);
    let mut runner = Runner::new(Options {
        argument: args.pattern.clone().unwrap_or_default().into_bytes(),
        workers: args.workers.unwrap_or(cores),
        reducers: args.reducers,
        memory: args.memory,
        // Each number is a count of messages after which a worker is killed. They are seven apart, so that a
        // replacement has time to begin working.
        kill_at: (0..args.kill_workers).map(|kill| 3 + 7 * kill).collect(),
        stop: interruptible("job"),
        ..Options::new(&args.inputs, &args.out)
    });
    runner.allows_binary = args.allow_binary;

    let shows_progress = is_terminal() && !args.json;
    let progress = &mut |progress| {
        if shows_progress {
            report::show(progress)
        }
    };
    let mut extension = "";
    let done = match JOBS.iter().find(|job| job.name() == args.job) {
        Some(program) => runner.run(*program, progress),
        None => args.programs.job(&mut runner.options).and_then(|job| {
            extension = if job.output.gzip { ".gz" } else { "" };
            runner.run_streaming(&job, progress)
        }),
    };
    if shows_progress {
        std::eprint!("\r\x1b[K");
    }

    match done {
        Ok(Summary { report, .. }) => {
            let options = &runner.options;
            // Without reduce tasks, the parts are those of map tasks.
            let reduces = if options.reducers == Some(0) { 0 } else { report.finished.outputs.len() };
            if args.json {
                println!("{:#}", report::as_json(reduces, &report));
            } else {
                report::print(args.job, &options.out, extension, reduces, &report);
            }
            report::warn_of_temporary_files(&options.out);
        }
        Err(Error::Interrupted) => {
            eprintln!("{}", Error::Interrupted);
            return Ok(Exit::Interrupted);
        }
        Err(error @ Error::Usage(_)) => return Err(Failure::usage(error)),
        Err(error) => return Err(Failure::environment(error)),
    }
    Ok(Exit::Holds)
}

/// Refuses options that would change nothing, because a user who gives them expects something else of the
/// job.
fn refuse_ignored_options(args: &MapReduceArgs) -> Result<(), Failure> {
    let is_grep = args.job == "grep";
    let is_streaming = args.job == STREAMING;
    let ignored = [
        (args.pattern.is_some() && !is_grep, "--pattern", "`grep`"),
        (args.reducers == Some(0) && !is_streaming, "--reducers 0", "`streaming`"),
        (
            args.reducers.is_some_and(|reducers| reducers > 1) && is_grep,
            "--reducers",
            "jobs other than `grep`, which has one reduce task",
        ),
    ];
    let ignored =
        ignored.into_iter().chain(args.programs.given().map(|option| (!is_streaming, option, "`streaming`")));
    if let Some((_, option, jobs)) = ignored.into_iter().find(|(is_ignored, ..)| *is_ignored) {
        let job = args.job;
        return Err(Failure::usage(anyhow::anyhow!(
            "{option} is for {jobs}: `{job}` would ignore it, so leave it out"
        )));
    }

    if args.pattern.as_ref().is_some_and(|pattern| pattern.contains('\n')) {
        return Err(Failure::usage(anyhow::anyhow!(
            "--pattern: no line has a line break in it; look for a part of one line"
        )));
    }
    Ok(())
}
