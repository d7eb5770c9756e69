//! `synod spec`: model-checks TLA+ specs.
use std::{ffi::OsString, path::PathBuf, time::Duration};

use clap::Args;
#[cfg(not(feature = "spec"))]
use synod_lab_core::commands::shell_quote;

use crate::{
    args::integer_in,
    exit::{self, Exit},
    failure::Failure,
};

#[cfg(feature = "spec")]
mod actions;
#[cfg(feature = "spec")]
mod check;
#[cfg(feature = "spec")]
mod film;
#[cfg(feature = "spec")]
mod listing;
#[cfg(feature = "spec")]
mod module;
#[cfg(feature = "spec")]
mod mutate;
#[cfg(feature = "spec")]
mod simulate;
#[cfg(feature = "spec")]
mod traces;
#[cfg(feature = "spec")]
mod unused;
#[cfg(feature = "spec")]
mod value;
#[cfg(feature = "spec")]
pub(crate) mod verdicts;
#[cfg(feature = "spec")]
pub(crate) use check::{complain, exit as exit_of};

const EXAMPLES: &str = "\
Examples:
  # Check your own module with Queue.cfg, as TLC would (docs/specs.md)
  synod spec Queue.tla

  # Check it with another cfg
  synod spec Queue.tla --cfg large.cfg

  # Look for a violation in random walks, if the model is too large
  synod spec Queue.tla --simulate --seed 7

  # Check each of Synod's models that takes about a second
  synod spec

  # Check only those of Raft
  synod spec raft

  # Check one model with TLC, which needs Java; scripts/tlc --jar fetches TLC
  synod spec raft --cfg small --engine tlc

  # Print how a second ballot overrules the first, state by state
  synod spec paxos --cfg wit_overruled --counterexample

  # Show two leaders at once, as an HTML timeline
  synod spec raft --cfg wit_two_leaders --html two-leaders.html

  # Check Raft's models in an edited copy of tla/
  synod spec raft --specs my-tla

  # Write test cases that take every transition
  synod spec Queue.tla --traces paths

  # List the small wrong edits that break no property
  synod spec Queue.tla --mutate

  # Do the same for the spec of PBFT, with its quick models
  synod spec pbft --mutate --timeout 5s

Models named wit_… (a witness that a state is reachable) or bug_… (a spec with a planted bug) must have a \
counterexample. tla/*/expected.toml lists the expected results.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct SpecArgs {
    /// A .tla file, an algorithm, or the name of a directory in tla/, such as atomic-commit [default: all of
    /// Synod's specs]
    #[arg(value_name = "ALGORITHM|FILE", value_hint = clap::ValueHint::AnyPath)]
    pub algorithm: Option<String>,

    /// Check only the models of this name, such as small or wit_two_leaders. With a .tla file, also the path
    /// of a cfg
    #[arg(long, value_name = "NAME")]
    pub cfg: Vec<String>,

    /// The model checker: tla-checker is built in; tlc needs Java, and the path of tla2tools.jar in
    /// TLA2TOOLS_JAR [default: tla-checker, and tlc for a model that tla-checker does not support or that
    /// proves large]
    #[arg(long, value_name = "ENGINE", value_parser = ["tla-checker", "tlc"])]
    pub engine: Option<String>,

    /// Memory limit of the built-in engine for one model, such as 512MB or 4GiB [default: 1GiB, but on Linux
    /// at most a third of what the machine, the container and ulimit allow]
    #[arg(long, value_name = "B", value_parser = crate::args::bytes)]
    pub memory: Option<usize>,

    /// Time limit for one model, or with --mutate for one mutant; after it there is no verdict [default:
    /// none, but 30s for a mutant]
    #[arg(long, value_name = "D", value_parser = crate::args::time_limit)]
    pub timeout: Option<Duration>,

    /// Do not look for deadlocks, whatever the cfg says. TLC's -deadlock means the same
    #[arg(long)]
    pub no_deadlock: bool,

    /// Number of threads of the built-in engine [default: one per core]
    #[arg(long, alias = "workers", value_name = "N", value_parser = integer_in::<u16>(1..=1024), allow_negative_numbers = true)]
    pub jobs: Option<u16>,

    /// The slowest class of models to check: test (about a second each), ci (a minute or two), asked (longer)
    /// [default: test]
    #[arg(long, value_name = "HOW", value_parser = ["test", "ci", "asked"])]
    pub up_to: Option<String>,

    /// Read the specs from this directory, so that edits need no rebuild [default: tla/ at the root of a
    /// checkout, otherwise the built-in specs]
    #[arg(long, value_name = "FOLDER")]
    pub specs: Option<PathBuf>,

    /// Print the counterexamples of wit_… and bug_… models too, state by state
    #[arg(long = "counterexample", visible_alias = "story")]
    pub counterexample: bool,

    /// Also write the counterexample as a self-contained HTML timeline (docs/stage.md)
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,

    /// Also draw the counterexample as an SVG sequence diagram
    #[arg(long, value_name = "FILE")]
    pub svg: Option<PathBuf>,

    /// Make small wrong edits of the actions, one at a time, and list those that break no property. Exit code
    /// 1: there is such an edit, and no My.harmless.toml excuses it (docs/specs.md)
    #[arg(long, conflicts_with_all = ["engine", "counterexample", "html", "svg"])]
    pub mutate: bool,

    /// With --mutate: try only the mutants whose `FILE: NAME` contains this text, such as `Put:`. May be
    /// repeated
    #[arg(long, value_name = "TEXT", requires = "mutate")]
    pub only: Vec<String>,

    /// Write paths that take every transition as *.itf.json, and check no property. With --counterexample,
    /// check the model and write only that path (docs/conform.md)
    #[arg(long, value_name = "FOLDER", group = "walks", conflicts_with_all = ["mutate", "engine", "specs", "html", "svg"])]
    pub traces: Option<PathBuf>,

    /// Check the safety properties along random walks, and not in all states. Exit code 3: they found no
    /// violation
    #[arg(long, group = "walks", conflicts_with_all = ["mutate", "engine", "specs", "action", "only"])]
    pub simulate: bool,

    /// With --traces or --simulate: limit on the steps of all paths together. A model that needs more is
    /// sampled
    #[arg(long, value_name = "N", default_value = "200000", requires = "walks", value_parser = integer_in::<usize>(2..=1_000_000_000), allow_negative_numbers = true)]
    pub max_steps: usize,

    /// With --traces or --simulate: length of the random walks through a sampled model
    #[arg(long, value_name = "N", default_value = "100", requires = "walks", value_parser = integer_in::<usize>(1..=1_000_000), allow_negative_numbers = true)]
    pub depth: usize,

    /// With --traces or --simulate: seed for the order of the transitions, and for the random walks
    #[arg(long, value_name = "N", default_value = "0", requires = "walks", value_parser = integer_in::<u64>(0..=u64::MAX), allow_negative_numbers = true)]
    pub seed: u64,

    /// With --traces: name the steps of the traces after this definition, and not after one that wraps it.
    /// May be repeated
    #[arg(long, value_name = "NAME", requires = "traces")]
    pub action: Vec<String>,

    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

/// Gives the usual flags of TLC their names here, since a flag with one dash has only one letter.
pub(crate) fn translate_options(mut arguments: Vec<OsString>) -> Vec<OsString> {
    const NAMES: [(&str, &str); 3] =
        [("-deadlock", "--no-deadlock"), ("-config", "--cfg"), ("-workers", "--jobs")];
    if arguments.get(1).is_none_or(|verb| verb != "spec") {
        return arguments;
    }

    for word in &mut arguments {
        if let Some((_, own)) = NAMES.iter().find(|(of_tlc, _)| word == of_tlc) {
            *word = own.into();
        }
    }

    // TLC's `-workers auto` means one for each core, which is the default here.
    let is_auto = |pair: &[OsString]| (pair[0] == "--jobs" || pair[0] == "--workers") && pair[1] == "auto";
    if let Some(index) = arguments.windows(2).position(is_auto) {
        arguments.drain(index..index + 2);
    }
    arguments
}

/// Checks the specs, and prints the result.
#[cfg(feature = "spec")]
pub(crate) fn spec(args: &SpecArgs) -> Result<Exit, Failure> {
    let file = args.algorithm.as_deref().map(std::path::Path::new);
    let file = file.filter(|file| file.extension().is_some_and(|end| end == "tla" || end == "launch"));
    unused::warn(args, file.is_some());

    if let Some(folder) = &args.traces {
        return traces::write(args, file, folder);
    }
    if args.simulate {
        return simulate::run(args, file);
    }
    match file {
        Some(file) if args.mutate && args.specs.is_none() => Ok(mutate::of_module(args, file)),
        Some(file) => module::check(args, file),
        None => check::check(args),
    }
}

/// Reports that this build lacks the engine, which is optional because it is slow to compile.
#[cfg(not(feature = "spec"))]
pub(crate) fn spec(_: &SpecArgs) -> Result<Exit, Failure> {
    Err(without_engine())
}

/// Names the command that runs the same arguments in a build with the engine.
#[cfg(not(feature = "spec"))]
pub(crate) fn without_engine() -> Failure {
    let arguments: Vec<String> =
        std::env::args().skip(1).map(|text| shell_quote(&text).into_owned()).collect();
    Failure::environment(anyhow::anyhow!(
        "this program was built without a TLA+ engine; in a checkout of synod:\n  cargo run -- {}",
        arguments.join(" ")
    ))
}
