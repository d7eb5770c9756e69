//! `synod admin backup` and `synod admin restore`.
//!
//! A backup that fails exits with 10. One that the algorithm does not support is a usage error, with exit
//! code 2, like any other unsupported operation of `synod admin`.
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::anyhow;
use bytesize::ByteSize;
use clap::Subcommand;
use synod_lab_core::{
    Entry,
    commands::{program, shell_quote},
    restore::Restorable,
};
use synod_protocol::NodeId;
use synod_runtime::{
    Client, Config, Error,
    backup::{self, Source},
    driver::{Recency, SalvagedData},
};

use super::{ConfigArg, node_id, settings};
use crate::{algorithms, commands::grouped, exit::Exit, failure::Failure};

const RESTORE_EXAMPLES: &str = "\
Examples:
  # Verify the backup, and write nothing
  synod admin restore monday.backup --check

  # Restore all nodes on this machine
  synod admin restore monday.backup --config new.toml

  # Restore from the newest data folder of the old cluster
  synod admin restore old/n1 old/n2 old/n3 --config new.toml

  # Restore n2 from the only folder that has survived
  synod admin restore old/n3 --allow-data-loss --config new.toml --id 2

The config needs a name that no cluster has had, and may have other nodes. Restore all nodes from the same \
source before you start any.";

#[derive(Debug, Subcommand)]
pub(super) enum Task {
    /// Back up all data of a running cluster to a file
    Backup {
        /// The backup file; an earlier backup of this cluster is replaced when the new one is complete
        file: PathBuf,
    },
    /// Create the data folders of a new cluster from a backup, or from surviving data folders
    #[command(after_help = RESTORE_EXAMPLES)]
    Restore {
        /// The backup, or the data folder of a stopped node; it is only read. Of several, the newest is
        /// restored
        #[arg(required = true)]
        source: Vec<PathBuf>,
        /// Restore only these nodes [default: all nodes of the config]
        #[arg(long, value_name = "N", value_parser = node_id, value_delimiter = ',')]
        id: Vec<u32>,
        /// Only verify the source, and print a summary of it
        #[arg(long, conflicts_with = "id")]
        check: bool,
        /// Restore from data folders although those of other nodes are missing. Writes that only those
        /// have are lost
        #[arg(long)]
        allow_data_loss: bool,
    },
}

pub(super) fn execute(task: &Task, config: &ConfigArg, timeout: Duration) -> Result<Exit, Failure> {
    match task {
        Task::Backup { file } => take(&config.read()?, file, timeout)?,
        Task::Restore { source: paths, check: true, .. } => match &paths[..] {
            [path] => _ = salvage(&Source::open(path)?, path)?,
            _ => _ = newest(paths)?,
        },
        Task::Restore { source: paths, id, allow_data_loss, .. } => {
            if !allow_data_loss {
                refuse_missing_folders(paths)?;
            }
            restore(paths, config, id)?;
        }
    }
    Ok(Exit::Holds)
}

pub(super) fn find(algorithm: &str) -> Option<(&'static Entry, Restorable)> {
    let entries = algorithms::all().iter().chain(algorithms::built_in());
    entries.filter(|entry| entry.name() == algorithm).find_map(|entry| Some((entry, entry.restorable?)))
}

fn restorable(algorithm: &str) -> Result<(&'static Entry, Restorable), Failure> {
    find(algorithm).ok_or_else(|| {
        let names: Vec<_> = crate::algorithms::built_in().iter().filter_map(|it| it.restorable.and(Some(it.name()))).collect();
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
    let (entry, restorable) = restorable(&algorithm)?;
    if (restorable.read)().is_empty() {
        return Err(Failure::usage(anyhow!(
            "a backup begins with a read-only command, and `Workload::draw` of {algorithm} returns none. Let it draw one, or stop a \
             node and restore from its data folder"
        )));
    }
    let (id, bytes) = backup::take(config, &restorable, &(entry.real.node)(2), file, timeout)?;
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
fn salvage(source: &Source, path: &Path) -> Result<(SalvagedData, Recency), Error> {
    let (entry, algorithm) =
        restorable(&source.identity.algorithm).map_err(|failure| Error::Setup(failure.error.to_string()))?;
    if source.is_blank() {
        return Err(Error::Setup(format!(
            "{}: its node has never written to it, so it has none of the cluster's data",
            path.display()
        )));
    }
    let (salvaged, recency) = source.salvage((algorithm.salvage)())?;

    let node = source.identity.node;
    let cluster = source.identity.cluster.escape_debug();
    let kind = source.taken.map_or("the data folder of".to_owned(), |taken| {
        format!("a backup of {} from", humantime::format_rfc3339_seconds(taken))
    });
    println!("{} is {kind} n{node} of the {} cluster {cluster}", path.display(), source.identity.algorithm);
    let keys =
        if entry.has_own_machine { String::new() } else { format!("keys: {}; ", grouped(salvaged.keys)) };
    println!("{keys}up to {}; digest {:016x}", salvaged.position, salvaged.digest);

    if let Some(warning) = recency.warning {
        eprintln!("warning: {}: {warning}", path.display());
    }
    Ok((salvaged, recency))
}

/// Picks the source that has the latest writes. The choice does not depend on the order of the paths, so it
/// is the same on each machine.
fn newest(paths: &[PathBuf]) -> Result<&Path, Failure> {
    if let [only] = paths {
        return Ok(only);
    }

    let mut sources: Vec<(&Path, Source)> = Vec::new();
    for path in paths {
        let source = Source::open(path)?;
        // The folder of a node that was refused is foreign, and `salvage` leaves it out.
        let is_foreign =
            |other: &Source| other.is_foreign_to(&source) && !other.is_blank() && !source.is_blank();
        if let Some((other, _)) = sources.iter().find(|(_, other)| is_foreign(other)) {
            return Err(Failure::usage(anyhow!(
                "{} and {} belong to different clusters; look at each with --check, and name those of one cluster",
                other.display(),
                path.display()
            )));
        }
        sources.push((path, source));
    }

    // Only one store is in memory at a time.
    let mut candidates = Vec::new();
    for (path, source) in &sources {
        match salvage(source, path) {
            Ok((data, recency)) => candidates.push((*path, recency, data.digest)),
            Err(Error::Setup(why)) => {
                refuse_if_damaged(source)?;
                eprintln!("note: left out: {why}");
            }
            Err(error) => return Err(error.into()),
        }
    }

    let all = Vec::from_iter(candidates.iter().map(|(_, recency, _)| recency));
    let newest = candidates.iter().max_by_key(|(_, recency, digest)| (recency.order_among(&all), *digest));
    let (path, ..) =
        newest.ok_or_else(|| Failure::usage(anyhow!("none of these sources can be restored")))?;
    println!("{} is the newest", path.display());
    Ok(path)
}

/// A damaged log may have writes that no other source has, so only the operator may leave it out.
fn refuse_if_damaged(source: &Source) -> Result<(), Failure> {
    let (_, algorithm) = restorable(&source.identity.algorithm)?;
    source.replay(&mut *(algorithm.salvage)()).map_err(|error| {
        Failure::usage(anyhow!("{error}. Without this source, the restore lacks any write that only it has"))
    })
}

/// Any node may have been the last leader, and so be the only one that has an acknowledged write.
fn refuse_missing_folders(paths: &[PathBuf]) -> Result<(), Failure> {
    let mut named = BTreeSet::new();
    let mut known = BTreeSet::new();
    for path in paths {
        let source = Source::open(path)?;
        if source.taken.is_none() {
            named.insert(source.identity.node);
            known.extend(source.known_nodes());
        }
    }

    let missing = match known.difference(&named).next() {
        Some(node) => format!("n{node}"),
        // A folder of an early release lists no other nodes.
        None if named.len() == 1 => "another node".to_owned(),
        None => return Ok(()),
    };
    Err(Failure::usage(anyhow!(
        "the folder of {missing} may have acknowledged writes that these sources lack. Name the folders of all nodes, or pass \
         --allow-data-loss if the others are gone"
    )))
}

fn restore(paths: &[PathBuf], config_arg: &ConfigArg, ids: &[u32]) -> Result<(), Failure> {
    let config = config_arg.read()?;
    let path = newest(paths)?;
    let source = Source::open(path)?;
    let name = &source.identity.algorithm;
    restorable(name)?;
    let absent = || Failure::usage(anyhow!("this program runs no nodes of {name}"));
    let place = config_arg.path().display().to_string();
    let node_config = settings(algorithms::find(name).ok_or_else(absent)?, &config, &place)?;

    let mut ids: Vec<_> = match ids {
        [] => config.nodes.iter().map(|node| node.id).collect(),
        ids => ids.iter().copied().map(NodeId).collect(),
    };
    ids.sort();
    ids.dedup();
    backup::restore(&source.identity, (&config, &node_config), &ids, || {
        salvage(&source, path).map(|(data, _)| data)
    })?;

    for member in ids.iter().filter_map(|id| config.member(*id)) {
        println!("{} is the data folder of {} of {}", member.data.display(), member.id, config.name);
    }
    let start = format!("{} node {name} --id N --config {}", program(), shell_quote(&place));
    println!("When all nodes are restored from this source, start each: {start}");
    Ok(())
}
