//! `synod conform`: is a recorded run a behaviour of its TLA+ spec?
use std::path::PathBuf;

use clap::Args;
use synod_lab_core::Entry;

use crate::{
    args,
    exit::{self, Exit},
};

#[cfg(feature = "spec")]
mod check;

const EXAMPLES: &str = "\
Examples:
  synod run raft --seed 7 --ops 100 --faults none     records synod-out/raft-seed-7/trace.jsonl
  synod conform synod-out/raft-seed-7/trace.jsonl

Each action that the code says it took must be enabled in the spec, handle a message that the spec has sent, and leave
its node as it was seen. What is handled must have been sent, the records must add up to what was seen, and clients must
be told what follows from them.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP), allow_missing_positional = true)]
pub(crate) struct ConformArgs {
    /// Whose spec [default: the trace says whose run it is]
    #[arg(value_parser = args::algorithm_if(|entry| entry.spec.is_some()))]
    pub algorithm: Option<&'static Entry>,

    /// The recorded run
    #[arg(value_name = "TRACE")]
    pub trace: PathBuf,

    /// Only the first so many steps of the run [default: all]
    #[arg(long, value_name = "N")]
    pub steps: Option<u64>,

    /// Take the specs from this folder, such as tla/ of a checkout [default: those that were built in]
    #[arg(long, value_name = "FOLDER")]
    pub specs: Option<PathBuf>,

    /// Also write the run and its trace spec into this folder, for TLC
    #[arg(long, value_name = "FOLDER")]
    pub export: Option<PathBuf>,
}

/// Follows the trace, and prints what came of it.
#[cfg(feature = "spec")]
pub(crate) fn conform(args: &ConformArgs) -> Exit {
    check::conform(args)
}

/// The engine that follows a trace is built only where it is asked for.
#[cfg(not(feature = "spec"))]
pub(crate) fn conform(_: &ConformArgs) -> Exit {
    crate::spec::without_engine()
}
