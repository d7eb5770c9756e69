//! The repository's development tasks: `cargo x ci` checks and never writes, `cargo x fix` writes.
use std::process::ExitCode;

use anyhow::Result;
use synod_xtask::{algorithms::Algorithms, command};

mod arguments;
mod ci;
mod determinism;
mod facade;
mod fix;
mod labs;
mod licences;
mod one_build;
mod projects;
mod schedule;
mod slow;

use arguments::Task;

const HELP: &str = "\
The repository's development tasks.

Usage: cargo x <task>

Chores:
  run NAME [ARGS]     `synod run NAME ARGS`, unoptimised; compiles only the family of this algorithm
  sweep NAME [ARGS]   the same for `synod sweep`, optimised
  check NAME [ARGS]   the same for `synod check`, optimised
  mutants [NAME...]   plants bugs in a copy, and fails unless each is caught; see `cargo x mutants --help`
  slow [WORD...]      the tests that `cargo test` leaves out, or those with a word in their names:
                      `cargo x slow paxos`. Some need Git or Bash
  ci                  everything that CI checks, up to the first failure, with the time of each step.
                      It writes nothing outside target/
    --all             also the steps that build Synod again: labs, mutants, docs, Windows and more (hours)
    --only a,b        these steps only
    --skip a,b        all but these steps
    --list            the steps, and what each of them asks
  fix                 formats, and applies what clippy can mend by itself
  comparison          measures the algorithms side by side, and writes docs/comparison.md with its plots
  --help              this page

Exit codes: 0 holds, 1 does not hold, 2 wrong usage, 10 the machine lacks something.
run, sweep and check end with the exit code of `synod`.
";

fn main() -> ExitCode {
    let task = match arguments::parse(std::env::args().skip(1)) {
        Ok(task) => task,
        Err(wrong) => {
            eprintln!("{wrong}\n\n{HELP}");
            return ExitCode::from(2);
        }
    };
    command::exit(run(task))
}

fn run(task: Task) -> Result<ExitCode> {
    match task {
        Task::Help => print!("{HELP}"),
        Task::List => {
            let print = |step: &ci::Step| println!("{:15} {}", step.name, step.asks);
            ci::STEPS.iter().for_each(print);
            println!("\nWith --all, or by name:");
            ci::SCHEDULED_STEPS.iter().for_each(print);
        }
        Task::Ci(steps) => schedule::run(&steps)?,
        Task::Slow(arguments) => slow::run(&arguments)?,
        Task::Synod { verb, algorithm, arguments } => {
            let mut synod = Algorithms::read(command::root())?.synod(&verb, &algorithm, &arguments)?;
            return command::hand_over(&mut synod);
        }
        Task::Mutants(arguments) => {
            let program = "--quiet --package synod-xtask --features mutants --bin synod-mutants";
            return command::hand_over(command::cargo_run(program).args(arguments));
        }
        Task::Fix => fix::run()?,
        Task::Comparison => {
            command::run_checked(&mut command::cargo("run --release -p synod-cli -- compare --page docs"))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
