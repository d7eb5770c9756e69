//! Refuses `--cuttable`, `cut` and `heal` on a system without Unix sockets, over which they reach the running
//! cluster.
use std::path::Path;

use anyhow::anyhow;
use clap::Subcommand;
use synod_runtime::Launch;

use crate::{exit::Exit, failure::Failure};

#[derive(Debug, Subcommand)]
pub(super) enum Change {
    /// Cut links between nodes (Unix only)
    #[command(alias = "heal", hide = true)]
    Cut {
        #[arg(allow_hyphen_values = true)]
        _arguments: Vec<String>,
    },
}

pub(super) fn ask(_: &Change) -> Result<Exit, Failure> {
    Err(needs_unix())
}

pub(super) enum Links {}

impl Links {
    pub(super) fn start(_: &Path, _: &mut Launch) -> Result<Links, Failure> {
        Err(needs_unix())
    }

    pub(super) fn take_change(&mut self) -> Option<String> {
        match *self {}
    }
}

fn needs_unix() -> Failure {
    Failure::environment(anyhow!(
        "links can be cut only on Unix; use WSL, or cut simulated links in `synod play`"
    ))
}
