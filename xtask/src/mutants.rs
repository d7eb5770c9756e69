//! `cargo x mutants` plants each bug of `*/mutants/*.toml` in a copy of the source, and asks the bug's
//! detectors to catch it.
//!
//! A detector is a sweep of simulated seeds, a model check, or a named test. A mutant's detectors are tried
//! in order until one catches it. `Bench` owns the copy, and builds and runs them. A mutant that does not
//! compile is an error, and so is a detector that reaches its time limit.
//!
//! Planted bugs stay outside the code and the specs, where people read the algorithm. They are edits to a
//! copy, or definitions that a cfg replaces. The copy has its own target directory, so that a mutant never
//! passes for a fresh build of the real code.
use std::{io::Write, path::Path};

use anyhow::{Result, ensure};

mod options;
pub mod catalog;
mod selection;
pub mod scratch;
mod detect;
mod process;

use detect::{Bench, Verdict};
use options::{HELP, Options};

/// Shrinking has become worse if the median counterexample of all sweeps is longer than this.
const MAX_MEDIAN_ACTIONS: u64 = 25;

/// Runs the command on the repository at `root`, and builds in `target/mutants`. Results go to `out`, and
/// progress goes to stderr.
pub fn run(root: &Path, target: &Path, arguments: &[String], out: &mut dyn Write) -> Result<()> {
    let options = Options::parse(arguments)?;
    if options.help {
        return Ok(write!(out, "{HELP}")?);
    }
    let all = catalog::read(root)?;
    let mut chosen = selection::named(&all, &options)?;
    if let Some(size) = options.sample {
        let rotation = options.rotation.clone().unwrap_or_else(|| selection::commit(root));
        eprintln!("to repeat this sample: cargo x mutants --sample {size} --rotation {rotation}");
        chosen = selection::sample(chosen, size, &rotation);
    }
    if options.list {
        for selection::Chosen { mutant, detectors } in &chosen {
            let by = detectors.iter().map(|it| it.kind().name()).collect::<Vec<_>>().join(",");
            writeln!(out, "{:40} {:14} {by:12} {}", mutant.name, mutant.algorithm, mutant.what)?;
        }
        return Ok(());
    }
    // Mutants that need the same build follow each other, so that Cargo compiles little between them.
    chosen.sort_by_key(|it| it.detectors[0].build());

    let began = process::cpu_seconds();
    let mut bench = Bench::open(root, &target.join("mutants"), &options)?;
    let mut failed = Vec::new();
    let mut lengths = Vec::new();
    writeln!(out, "{:40} {:5} {:>7} {:>7}  result", "mutant", "by", "build", "detect")?;
    for (selection::Chosen { mutant, detectors }, number) in chosen.iter().zip(1..) {
        eprintln!("[{number}/{}] {}: {}", chosen.len(), mutant.name, mutant.what);
        let mut is_caught = false;
        for detector in detectors {
            let verdict = bench.detect(mutant, detector, &chosen);
            let (build, detect) = bench.take_seconds();
            let result = match &verdict {
                Ok(Verdict::Caught { how, .. }) => format!("caught: {how}"),
                Ok(Verdict::Missed(how)) => format!("MISSED: {how}"),
                Err(error) => format!("ERROR: {error:#}"),
            };
            let by = detector.kind().name();
            writeln!(out, "{:40} {by:5} {build:>6.1}s {detect:>6.1}s  {result}", mutant.name)?;
            match verdict {
                Ok(Verdict::Missed(_)) => continue,
                Ok(Verdict::Caught { shrunk_to, .. }) => {
                    is_caught = true;
                    lengths.extend(shrunk_to);
                }
                Err(_) => {}
            }
            break;
        }
        if !is_caught {
            failed.push(mutant.name.as_str());
        }
    }
    let caught = chosen.len() - failed.len();
    let seconds = process::cpu_seconds() - began;
    writeln!(out, "{caught} of {} caught, in {seconds:.0} s of CPU time", chosen.len())?;
    ensure!(failed.is_empty(), "not caught: {}", failed.join(", "));

    lengths.sort_unstable();
    if let Some(median) = lengths.get(lengths.len() / 2) {
        writeln!(out, "the median counterexample of the sweeps has {median} actions")?;
        // The median of a few mutants says more about these mutants than about shrinking.
        let is_all = options.names.is_empty();
        ensure!(!is_all || *median <= MAX_MEDIAN_ACTIONS, "the median may be {MAX_MEDIAN_ACTIONS} at most");
    }
    Ok(())
}
