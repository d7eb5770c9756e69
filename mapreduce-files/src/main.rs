//! An example of a user-defined job: it counts the lines of each length. `synod-mapreduce-lengths OUT INPUT…`
use std::{env, io::Write, process::ExitCode};

use synod_mapreduce_files::{
    Buffer, Combiner, Error, Group, JOBS, Options, Program, Record, Report, jobs, run, work_if_asked,
};

struct Lengths;

impl Program for Lengths {
    fn name(&self) -> &'static str {
        "lengths"
    }

    /// `map` may panic. The job then fails, and names the line.
    fn map(&self, record: &Record<'_>, out: &mut Buffer<'_>) {
        let length = u16::try_from(record.line.len()).expect("no line is longer than 65,535 bytes");
        out.emit(format!("{length:5}").as_bytes(), &1u64.to_le_bytes());
    }

    fn reduce(&self, group: &mut Group<'_>, out: &mut dyn Write) -> Result<(), Error> {
        jobs::WordCount.reduce(group, out)
    }

    fn combiner(&self) -> Option<Combiner> {
        Some(jobs::add)
    }
}

fn main() -> ExitCode {
    // The workers are processes of this program.
    work_if_asked(&[JOBS, &[&Lengths]].concat());
    let mut words = env::args_os().skip(1);
    let Some(out) = words.next() else {
        eprintln!("usage: synod-mapreduce-lengths OUT INPUT…");
        return ExitCode::from(2);
    };
    match run(&Lengths, &Options::new(words, out), &mut |_| ()) {
        Ok(Report { finished, .. }) => println!("{} lines", finished.counters["lines"]),
        Err(error) => {
            eprintln!("error: {error}");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}
