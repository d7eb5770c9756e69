//! Runs the checks that the tests leave to TLC. `scripts/tlc` starts this program in the root of the
//! checkout, and explains its options. It reads the specs from `tla/`, so an edited spec needs no new build.
use std::{
    env,
    path::Path,
    process::ExitCode,
    sync::atomic::{AtomicUsize, Ordering},
    thread,
    time::Instant,
};

use synod_tla::{Edit, Model, SpecDir, TlaError, When};

use check::Check;

mod check;
mod generated;

/// The exit codes for an unexpected result, a usage error, and a missing tool or file.
const EXIT_DIFFERS: u8 = 1;
const EXIT_USAGE: u8 = 2;
const EXIT_MISSING: u8 = 10;

/// A run without options also compares the engines on this number of generated specs.
const GENERATED_SPECS: u64 = 20;

/// `--small` takes no model with more states than this.
const SMALL_STATES: u64 = 10_000;

fn main() -> ExitCode {
    ExitCode::from(run().unwrap_or_else(|error| report_error("", &error)))
}

fn run() -> Result<u8, TlaError> {
    let arguments: Vec<_> = env::args().skip(1).collect();
    // This closure checks that TLC and the built-in engine agree on this many randomly generated specs.
    let compare = |seeds| generated::compare(seeds).map(|is_same| if is_same { 0 } else { EXIT_DIFFERS });
    if let [option, seeds] = &arguments[..]
        && option == "--generated"
        && let Ok(seeds @ 1..) = seeds.parse()
    {
        return compare(seeds);
    }

    let specs = SpecDir::open(Path::new("tla"))?;
    let edits = Edit::all(&specs)?;
    let mut all: Vec<_> = specs.algorithms().into_iter().map(Check::Reach).collect();
    all.extend(specs.algorithms().into_iter().map(Check::Readme));
    all.extend(["Choices", "Lazy", "Mixed"].map(Check::Fixture));
    all.extend(specs.models().iter().map(Check::Model));
    for edit in &edits {
        all.push(Check::Edit(specs.model(&edit.model)?, edit));
    }

    match select(&all, arguments.iter().cloned()) {
        Ok(checks) if arguments.is_empty() => Ok(check_all(&specs, &checks).max(compare(GENERATED_SPECS)?)),
        Ok(checks) => Ok(check_all(&specs, &checks)),
        Err(why) => {
            eprintln!("error: {why}");
            Ok(EXIT_USAGE)
        }
    }
}

/// Prints the error, and returns its exit code.
fn report_error(prefix: &str, error: &TlaError) -> u8 {
    eprintln!("error: {prefix}{error}");
    if matches!(error, TlaError::NoTlc { .. } | TlaError::Files { .. }) { EXIT_MISSING } else { EXIT_DIFFERS }
}

/// Returns the checks that the command line names. There is at least one.
fn select<'a>(
    all: &[Check<'a>],
    mut arguments: impl Iterator<Item = String>,
) -> Result<Vec<Check<'a>>, String> {
    let mut folders = Vec::new();
    let mut names = Vec::new();
    let mut reach = false;
    let mut small = false;
    let mut longest = false;

    while let Some(argument) = arguments.next() {
        match &*argument {
            "--cfg" => names.push(arguments.next().ok_or("--cfg needs the name of a model")?),
            "--generated" => return Err("--generated takes a number of specs, and no other option".into()),
            "--reach" => reach = true,
            "--small" => small = true,
            "--longest" => longest = true,
            option if option.starts_with('-') => {
                return Err(format!("there is no option {option}; see `scripts/tlc --help`"));
            }
            _ if all.iter().any(|check| check.folder() == argument) => folders.push(argument),
            _ => return Err(format!("there is no folder of specs called {argument}")),
        }
    }

    let is_default = names.is_empty() && !reach && !small && !longest;
    let is_asked_for = |check: &Check<'_>| match check {
        _ if !folders.is_empty() && !folders.iter().any(|it| it == check.folder()) => false,
        Check::Model(model) if names.iter().any(|name| name == model.name()) => true,
        Check::Model(model) if small && is_smallest_of_its_module(model, all) => true,
        Check::Model(model) if longest && model.when == When::Asked => true,
        Check::Model(model) | Check::Edit(model, _) => is_default && model.when == When::Ci,
        Check::Reach(_) => is_default || reach,
        Check::Readme(_) | Check::Fixture(_) => is_default || small,
    };

    let checks: Vec<_> = all.iter().copied().filter(is_asked_for).collect();
    if checks.is_empty() {
        return Err("there is no such model".into());
    }
    Ok(checks)
}

/// Returns whether this model has the fewest states among the small `Ci` models of its module that must hold.
fn is_smallest_of_its_module(model: &Model, all: &[Check<'_>]) -> bool {
    let models = all.iter().filter_map(|check| match check {
        Check::Model(other) if other.algorithm() == model.algorithm() => Some(other),
        _ => None,
    });
    models
        .filter(|other| other.module() == model.module() && other.when == When::Ci)
        // A model that must fail has no expected number of states.
        .filter(|other| other.distinct.is_some_and(|states| states <= SMALL_STATES))
        .min_by_key(|other| other.distinct)
        .is_some_and(|smallest| smallest.cfg == model.cfg)
}

/// Runs one check per core at a time, and returns the highest exit code.
fn check_all(specs: &SpecDir, checks: &[Check<'_>]) -> u8 {
    let next = AtomicUsize::new(0);
    let work = || {
        let mut worst = 0;
        while let Some(check) = checks.get(next.fetch_add(1, Ordering::Relaxed)) {
            let code = run_check(specs, check);
            worst = worst.max(code);
            if code == EXIT_MISSING {
                // Without TLC, no other check can be made either.
                next.store(checks.len(), Ordering::Relaxed);
            }
        }
        worst
    };
    let workers = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        let workers: Vec<_> = (0..workers).map(|_| scope.spawn(work)).collect();
        workers.into_iter().map(|worker| worker.join().expect("a worker does not panic")).max().unwrap_or(0)
    })
}

/// Runs one check, prints its result, and returns its exit code.
fn run_check(specs: &SpecDir, check: &Check<'_>) -> u8 {
    let began = Instant::now();
    let name = check.name();
    match check.run(specs) {
        Ok(Ok(found)) => {
            println!("{name}: as expected, {found} ({:.1} s)", began.elapsed().as_secs_f32());
            0
        }
        Ok(Err(difference)) => {
            println!("{name}: NOT AS EXPECTED: {difference}");
            EXIT_DIFFERS
        }
        Err(error) => report_error(&format!("{name}: "), &error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selected(specs: &SpecDir, line: &str) -> Vec<String> {
        let all: Vec<_> = specs.models().iter().map(Check::Model).collect();
        let checks = select(&all, line.split_whitespace().map(str::to_owned));
        checks.unwrap_or_else(|why| panic!("{line}: {why}")).iter().map(Check::name).collect()
    }

    #[test]
    fn every_folder_has_a_small_model_and_the_full_run_leaves_none_out() {
        let specs = SpecDir::unpack().unwrap();
        let full = [selected(&specs, ""), selected(&specs, "--longest")].concat();
        assert_eq!(full.len(), specs.models().iter().filter(|model| model.when != When::Test).count());
        for folder in specs.algorithms() {
            assert!(selected(&specs, &format!("{folder} --small")).iter().all(|name| full.contains(name)));
        }
        assert_eq!(selected(&specs, "mapreduce --small"), ["mapreduce/MCMapReduce.small"]);
    }
}
