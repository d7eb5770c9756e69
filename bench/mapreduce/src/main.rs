//! `words FILE MEGABYTES`, `records FILE COUNT` and `files FOLDER COUNT` write texts, always the same.
//! `JOB INPUT OUT` runs a job with two workers, and with `kill` after it kills one of them when half of the
//! map tasks are done and it is in the middle of the next one.
use std::{
    env, fs, io,
    path::Path,
    process::{Command, ExitCode},
    thread,
    time::Instant,
};

use synod_bench_mapreduce::{write_files, write_records, write_words};
use synod_mapreduce_files::{
    Error, JOBS, Options, Progress, Report, Streaming, run, run_streaming, work_if_asked,
};

const USAGE: &str = "usage: synod-bench-mapreduce words FILE MEGABYTES | records FILE COUNT | files FOLDER COUNT | JOB INPUT OUT [kill]";

const WORDS: &str = r#"mawk '{ for (i = 1; i <= NF; i++) print $i "\t1" }'"#;
const COUNT: &str = r#"mawk -F '\t' '$1 != key && NR > 1 { print key "\t" n; n = 0 } { key = $1; n += $2 } END { if (NR) print key "\t" n }'"#;

fn main() -> ExitCode {
    work_if_asked(JOBS);
    let words: Vec<String> = env::args().skip(1).collect();
    let (Some([what, from, to]), kills) = (words.first_chunk(), words.get(3).is_some_and(|it| it == "kill"))
    else {
        eprintln!("{USAGE}");
        return ExitCode::from(2);
    };
    let done = match (&what[..], to.parse()) {
        ("words", Ok(megabytes)) => write_words(Path::new(from), megabytes).map_err(Error::from),
        ("records", Ok(count)) => write_records(Path::new(from), count).map_err(Error::from),
        ("files", Ok(count)) => write_files(Path::new(from), count).map_err(Error::from),
        _ => job(what, &Options::new([from], to), kills).map(|report| {
            let Report { took, attempts, lost_workers, finished, .. } = report;
            let seconds = took.as_secs_f64();
            println!(
                "{seconds:.2} s, {attempts} attempts, {lost_workers} workers lost, {:?}",
                finished.counters
            );
        }),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

/// `streaming` has programs that only copy their input, and `streaming-words` has programs that count words.
fn job(name: &str, options: &Options, mut kills: bool) -> Result<Report, Error> {
    let began = Instant::now();
    let progress = &mut |Progress { completed, of, .. }| {
        if kills && completed >= of / 2 {
            kills = false;
            // Two workers finished `completed` tasks in this time, so this is half the time of one task.
            let half_a_task = began.elapsed() / completed.max(1);
            thread::spawn(move || {
                thread::sleep(half_a_task);
                kill_a_worker()
            });
        }
    };
    let commands = match name {
        "streaming" => Some(("cat", "cat")),
        "streaming-words" => Some((WORDS, COUNT)),
        _ => None,
    };
    if let Some((mapper, reducer)) = commands {
        // Both workers get map tasks and a reduce task.
        let mut job = Streaming::new(mapper)?.reducer(reducer)?;
        job.splits.pieces = 32;
        return run_streaming(&job, &Options { reducers: Some(2), ..options.clone() }, progress);
    }
    match JOBS.iter().find(|job| job.name() == name) {
        Some(job) => run(*job, options, progress),
        None => Err(Error::Usage(USAGE.into())),
    }
}

/// Kills the first process that this one has started, as an operator would. Only Linux says which these are.
fn kill_a_worker() -> io::Result<()> {
    for thread in fs::read_dir("/proc/self/task")? {
        let children = fs::read_to_string(thread?.path().join("children"))?;
        if let Some(child) = children.split_whitespace().next() {
            Command::new("kill").args(["-9", child]).status()?;
            return Ok(());
        }
    }
    Ok(())
}
