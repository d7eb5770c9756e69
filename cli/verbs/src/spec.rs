//! `synod spec`: the TLA+ specs, checked.
use std::path::PathBuf;

use clap::Args;
#[cfg(not(feature = "spec"))]
use synod_lab_core::again::word;

use crate::exit::{self, Exit};

#[cfg(feature = "spec")]
mod actions;
#[cfg(feature = "spec")]
mod check;
#[cfg(feature = "spec")]
mod film;
#[cfg(feature = "spec")]
mod module;
#[cfg(feature = "spec")]
mod value;
#[cfg(feature = "spec")]
pub(crate) use check::complain;

const EXAMPLES: &str = "\
Examples:
  synod spec Queue.tla                        a module of your own with Queue.cfg, as TLC would check it (docs/specs.md)
  synod spec Queue.tla --cfg large.cfg        the same with another cfg
  synod spec                                  every model that takes a second or so
  synod spec raft                             those of Raft
  synod spec raft --cfg small --engine tlc    one of them, with Lamport's TLC (Java; scripts/tlc fetches it)
  synod spec paxos --cfg wit_overruled --story
                                              how a second ballot overrules the first, state by state
  synod spec raft --cfg wit_two_leaders --html two-leaders.html
                                              how two servers lead at once, as a film
  synod spec raft --specs my-tla              those of Raft in an edited copy of tla/

A model named wit_… or bug_… must break: a witness that something can happen, or a spec with a mistake put in.
What must come out stands in tla/*/expected.toml.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct SpecArgs {
    /// A file that ends in .tla, or whose specs: an algorithm's, or all of a folder's (raft, paxos,
    /// atomic-commit, chain-replication) [default: all]
    #[arg(value_name = "ALGORITHM|FILE")]
    pub algorithm: Option<String>,

    /// Only the models of this name: small, live, wit_two_leaders. With a .tla file, also the path of a cfg
    #[arg(long, value_name = "NAME")]
    pub cfg: Vec<String>,

    /// Who explores: tla-checker is built in; tlc needs Java, and tla2tools.jar in TLA2TOOLS_JAR
    /// [default: tla-checker, and tlc for a spec that it cannot be trusted with]
    #[arg(long, value_name = "ENGINE", value_parser = ["tla-checker", "tlc"])]
    pub engine: Option<String>,

    /// How long a model may take: test (about a second), ci (a minute or two), asked (longer)
    #[arg(long, value_name = "HOW", default_value = "test", value_parser = ["test", "ci", "asked"])]
    pub up_to: String,

    /// The folder with the specs, so that edited ones need no new build [default: tla, in the root
    /// of a checkout; elsewhere the specs that this program was built with]
    #[arg(long, value_name = "FOLDER")]
    pub specs: Option<PathBuf>,

    /// Tell how what breaks breaks, state by state
    #[arg(long)]
    pub story: bool,

    /// Also write a film of how a model breaks: a page by itself, for any browser (docs/film.md)
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,

    /// Also draw how a model breaks, as an SVG picture
    #[arg(long, value_name = "FILE")]
    pub svg: Option<PathBuf>,

    /// One JSON document on stdout
    #[arg(long)]
    pub json: bool,
}

/// Checks the specs, and prints what came of it.
pub(crate) fn spec(args: &SpecArgs) -> Exit {
    checked(args)
}

#[cfg(feature = "spec")]
fn checked(args: &SpecArgs) -> Exit {
    match args.algorithm.as_deref().map(std::path::Path::new) {
        Some(file) if file.extension().is_some_and(|end| end == "tla") => module::check(args, file),
        _ => check::check(args),
    }
}

/// The engine is heavy, so it is built only where it is asked for.
#[cfg(not(feature = "spec"))]
fn checked(_: &SpecArgs) -> Exit {
    without_engine()
}

/// Says how to start a program that has the engine, with the words that were typed.
#[cfg(not(feature = "spec"))]
pub(crate) fn without_engine() -> Exit {
    let typed: Vec<String> = std::env::args().skip(1).map(|text| word(&text).into_owned()).collect();
    anstream::eprintln!(
        "error: this program was built without a TLA+ engine; in a checkout of synod:\n  cargo run --release --features spec -- {}",
        typed.join(" ")
    );
    Exit::Environment
}
