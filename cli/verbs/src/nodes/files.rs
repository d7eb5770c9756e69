//! `synod certs` and `synod merge`, which work on a cluster's files and need no node.
use std::{
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use clap::Args;
use synod_lab_core::commands::{program, shell_quote};
use synod_runtime::{
    certs,
    driver::{self, MergeError},
    signing,
};

use super::{ConfigArg, duration};
use crate::{
    algorithms,
    commands::grouped,
    exit::{self, Exit},
    failure::Failure,
};

const CERTS_EXAMPLES: &str = "\
Examples:
  # Write into the directory that the config names as `certs`
  synod certs --config cluster.toml

A second run keeps the CA and renews the other certificates. Running nodes read the new files within a \
second. If the config names an algorithm that signs, the nodes also get Ed25519 keys, which a second run \
keeps.";

#[derive(Debug, Args)]
#[command(after_help = format!("{CERTS_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct CertsArgs {
    #[command(flatten)]
    config: ConfigArg,

    /// Validity period of the node and client certificates
    #[arg(long, value_name = "TIME", default_value = "365d", value_parser = duration)]
    valid_for: Duration,
}

pub(super) fn certs(args: &CertsArgs) -> Result<Exit, Failure> {
    let expires = SystemTime::now() + args.valid_for;
    let config = args.config.read()?;

    if config
        .algorithm
        .as_deref()
        .and_then(algorithms::find_by_any_name)
        .is_some_and(|entry| entry.real.signs)
    {
        let folder = signing::folder(&config, &args.config.path());
        signing::write(&folder, config.nodes.len() as u32)?;
        println!(
            "{}: Ed25519 keys for signatures\n  node N needs nN.sign.key, and every *.sign.pub",
            folder.display()
        );
        if config.certs.is_none() {
            return Ok(Exit::Holds);
        }
    }

    let folder = certs::write(&config, expires)?;
    println!(
        "{}: certificates that are valid until {}\n  \
         node N needs ca.pem, nN.pem and nN.key\n  \
         a client needs ca.pem, client.pem and client.key\n  \
         an operator needs ca.pem, admin.pem and admin.key\n  \
         ca.key makes further certificates; keep it off the nodes",
        folder.display(),
        humantime::format_rfc3339_seconds(expires)
    );
    Ok(Exit::Holds)
}

const MERGE_EXAMPLES: &str = "\
Examples:
  # Write run/trace.jsonl, and an HTML timeline of it
  synod merge run
  synod trace run/trace.jsonl --html timeline.html

`synod cluster` and `synod torture` merge automatically. For nodes on several machines, copy their files \
into one directory.";

#[derive(Debug, Args)]
#[command(after_help = format!("{MERGE_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct MergeArgs {
    /// The directory that the nodes were given as --record
    #[arg(value_name = "DIR")]
    pub(super) folder: PathBuf,
}

pub(super) fn merge_folder(folder: &Path) -> Result<Exit, Failure> {
    let trace = folder.join("trace.jsonl");
    eprintln!("merging the recordings in {} …", folder.display());
    let merged = driver::merge(folder, &trace).map_err(|error| match error {
        MergeError::Files { .. } => Failure::environment(error),
        MergeError::Recordings { .. } => Failure::usage(error),
    })?;
    let trace = shell_quote(&trace.display().to_string()).into_owned();
    println!(
        "{trace} has {} steps; for an HTML timeline: {} trace {trace} --html timeline.html",
        grouped(merged.steps),
        program()
    );
    if let Some(node) = merged.began_earlier.first() {
        eprintln!(
            "warning: n{node} had data before the recording began, so `conform` cannot validate this run"
        );
    }
    Ok(Exit::Holds)
}
