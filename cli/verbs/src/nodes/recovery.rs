//! `synod admin backup` and `synod admin restore`.
//!
//! A `Source` is a backup file or a stopped node's data folder. `Restorable` has an algorithm's hooks for both commands: `read` makes the
//! read request that a backup uses, and `salvage` rebuilds the key-value store from the source's records.
use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anstream::println;
use anyhow::anyhow;
use bytesize::ByteSize;
use clap::Subcommand;
use synod_lab_core::{
    commands::{program, shell_quote},
    restore::Restorable,
};
use synod_protocol::NodeId;
use synod_runtime::{
    Client, Config, Error,
    backup::{self, Source},
    driver::SalvagedData,
};

use super::{ConfigArg, node_id, settings};
use crate::{algorithms, commands::grouped, exit::Exit, failure::Failure};

const RESTORE_EXAMPLES: &str = "\
Examples:
  synod admin restore monday.backup --check                     verify the backup, and write nothing
  synod admin restore monday.backup --config new.toml           restore all nodes on this machine
  synod admin restore old/n3 --config new.toml --id 2           restore n2 from a surviving data folder

The config needs a name that no cluster has had, and may have other nodes. Restore all nodes from the same source before you start any.";

#[derive(Debug, Subcommand)]
pub(super) enum Task {
    /// Back up all data of a running cluster to a file
    Backup {
        /// The backup file; an earlier backup there is replaced when the new one is complete
        file: PathBuf,
    },
    /// Create the data folders of a new cluster from a backup, or from one surviving data folder
    #[command(after_help = RESTORE_EXAMPLES)]
    Restore {
        /// The backup, or the data folder of a stopped node; it is only read
        source: PathBuf,
        /// Restore only these nodes [default: all nodes of the config]
        #[arg(long, value_name = "N", value_parser = node_id, value_delimiter = ',')]
        id: Vec<u32>,
        /// Only verify the source, and print a summary of it
        #[arg(long, conflicts_with = "id")]
        check: bool,
    },
}

pub(super) fn execute(task: &Task, config: &ConfigArg, timeout: Duration) -> Result<Exit, Failure> {
    match task {
        Task::Backup { file } => take(&config.read()?, file, timeout)?,
        Task::Restore { source: path, check: true, .. } => {
            let source = Source::open(path)?;
            salvage(&source, path, restorable(&source.identity.algorithm)?)?;
        }
        Task::Restore { source, id, .. } => restore(source, config, id)?,
    }
    Ok(Exit::Holds)
}

pub(super) fn find(algorithm: &str) -> Option<&'static Restorable> {
    algorithms::own_listing(algorithm).or_else(|| algorithms::listing(algorithm))?.restorable.as_ref()
}

fn restorable(algorithm: &str) -> Result<&'static Restorable, Failure> {
    find(algorithm).ok_or_else(|| {
        let names: Vec<_> = crate::algorithms::listings().iter().filter_map(|it| it.restorable.and(Some(it.entry.name()))).collect();
        let names = if names.is_empty() { "no algorithm".to_owned() } else { names.join(", ") };
        Failure::usage(anyhow!(
            "a cluster of {} cannot be backed up or restored by this program. That needs the replicated key-value store, which it has for \
             {names}. A build with the feature `algorithms` has it for Multi-Paxos and chains too. For your own state machine, \
             use your own program, with `synod::machine::main` as its `main`",
            algorithm.escape_debug()
        ))
    })
}

fn take(config: &Config, file: &Path, timeout: Duration) -> Result<(), Failure> {
    let algorithm = config.algorithm.clone().map_or_else(|| ask_for_algorithm(config, timeout), Ok)?;
    let config = &synod_runtime::Discovery::by_client(config)?.config;
    let read = (restorable(&algorithm)?.read)();
    if read.is_empty() {
        return Err(Failure::usage(anyhow!(
            "a backup begins with a read-only command, and `Workload::draw` of {algorithm} returns none. Let it draw one, or stop a \
             node and restore from its data folder"
        )));
    }
    let (id, bytes) = backup::take(config, &read, file, timeout)?;
    println!("{} has a backup of {}: {} from {id}", file.display(), config.name, ByteSize(bytes));
    Ok(())
}

pub(super) fn ask_for_algorithm(config: &Config, timeout: Duration) -> Result<String, Failure> {
    let client = Client::new(config)?;
    let began = std::time::Instant::now();
    loop {
        let statuses = client.statuses();
        if let Some(status) = statuses.iter().flatten().next() {
            return Ok(status.algorithm.clone());
        }
        let whys: Vec<_> = statuses.into_iter().filter_map(Result::err).collect();
        let heard = config.nodes.iter().zip(&whys).map(|(node, why)| format!("\n  {}: {why}", node.address));
        let error = anyhow!(
            "no node is reachable; is the cluster up, and is this its config?{}",
            String::from_iter(heard)
        );
        if whys.iter().all(|why| Client::is_of_another_cluster(why)) {
            return Err(Failure::usage(error));
        }
        if began.elapsed() > timeout {
            return Err(Failure::environment(error));
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Reads the source, and prints what it holds.
fn salvage(source: &Source, path: &Path, algorithm: &Restorable) -> Result<SalvagedData, Error> {
    let mut log = (algorithm.salvage)();
    source.replay(&mut *log)?;
    let salvaged = log.finish().map_err(|why| Error::Setup(format!("{}: {why}", path.display())))?;
    let node = source.identity.node;
    let cluster = source.identity.cluster.escape_debug();
    let kind = source.taken.map_or("the data folder of".to_owned(), |taken| {
        format!("a backup of {} from", humantime::format_rfc3339_seconds(taken))
    });
    println!("{} is {kind} n{node} of the {} cluster {cluster}", path.display(), source.identity.algorithm);
    let has_keys = algorithms::own_listing(&source.identity.algorithm).is_none();
    let keys = if has_keys { format!("keys: {}; ", grouped(salvaged.keys)) } else { String::new() };
    println!("{keys}up to {}; digest {:016x}", salvaged.position, salvaged.digest);
    Ok(salvaged)
}

fn restore(path: &Path, config_arg: &ConfigArg, ids: &[u32]) -> Result<(), Failure> {
    let config = config_arg.read()?;
    let source = Source::open(path)?;
    let name = &source.identity.algorithm;
    let algorithm = restorable(name)?;
    let absent = || Failure::usage(anyhow!("this program runs no nodes of {name}"));
    let place = config_arg.path().display().to_string();
    let node_config = settings(algorithms::find(name).ok_or_else(absent)?, &config, &place)?;
    let mut ids: Vec<_> = match ids {
        [] => config.nodes.iter().map(|node| node.id).collect(),
        ids => ids.iter().copied().map(NodeId).collect(),
    };
    ids.sort();
    ids.dedup();
    backup::restore(&source.identity, (&config, &node_config), &ids, || salvage(&source, path, algorithm))?;
    for member in ids.iter().filter_map(|id| config.member(*id)) {
        println!("{} is the data folder of {} of {}", member.data.display(), member.id, config.name);
    }
    if source.taken.is_none() {
        println!("A single folder lacks the writes that were acknowledged without its node.");
    }
    let start = format!("{} node {name} --id N --config {}", program(), shell_quote(&place));
    println!("When all nodes are restored from this source, start each: {start}");
    Ok(())
}
