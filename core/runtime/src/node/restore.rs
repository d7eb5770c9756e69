//! Writes the data folders of a new cluster from the data of an old one.
//!
//! Four rules keep the new cluster apart from everything else:
//!
//! 1. It has another name, so its nodes and clients and those of the old cluster refuse each other.
//! 2. Each folder keeps a digest of the data and the first term, and peers compare it. Two different logs
//!    would agree in all their terms and indexes.
//! 3. A folder is marked as unfinished until its last record is durable, and its node does not start before
//!    that. All folders are marked before any is filled, because nodes without a folder could begin an empty
//!    cluster.
//! 4. Its terms begin far above those of the source, because programs use them as fencing tokens.
use std::{fs, path::Path, sync::Arc};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_runtime_driver::{FirstRecords, SalvagedData};
use synod_runtime_log::{Identity, Log, LogError, Opened, OsFolder, Owner};

use super::{
    SEGMENT_BYTES,
    members::FirstMembers,
    meta::{Meta, Restored},
};
use crate::{Config, Error, Member, backup::DiscardRecords};

/// A restored cluster begins at the next multiple of this term. The old cluster may have gone on after its
/// backup, but would need three years of ten elections a second to get there.
const TERMS_PER_CLUSTER: u64 = 1_000_000_000;

/// Makes the data folders of these nodes of a new cluster, whose settings are `node_config`. `salvage` reads
/// the data of the `old` one, and is called only if the folders can be made.
///
/// # Errors
/// The cluster has the old name, a folder is not empty or cannot be written, or `salvage` fails.
pub fn restore(
    old: &Identity,
    (config, node_config): (&Config, &Json),
    ids: &[NodeId],
    salvage: impl FnOnce() -> Result<SalvagedData, Error>,
) -> Result<(), Error> {
    if config.name == old.cluster {
        return Err(Error::Setup(format!(
            "the config has the name of the old cluster, {}. Give the new cluster a `name` that no cluster has had, so that the \
             survivors of the old one cannot mix with it",
            old.cluster
        )));
    }

    let mut members = Vec::<&Member>::new();
    for id in ids {
        let member = config.member(*id).ok_or_else(|| Error::Setup(format!("the config has no {id}")))?;
        check_empty(&member.data)?;
        if let Some(other) = members.iter().find(|other| other.data == member.data) {
            return Err(Error::Setup(format!(
                "{} and {id} have the same data folder, {}. Run this on each node's machine, with that node's --id",
                other.id,
                member.data.display()
            )));
        }
        members.push(member);
    }

    let salvaged = salvage()?;
    // Each folder is bound to the cluster's initial members, as a text such as `members = [1,2,3]`.
    let no_declared_settings = Default::default();
    let first_members = FirstMembers::new(config, &old.algorithm, node_config, no_declared_settings, "").text;
    let term = (salvaged.term / TERMS_PER_CLUSTER + 1).saturating_mul(TERMS_PER_CLUSTER);

    let mut marked = Vec::new();
    for Member { id, data, .. } in members {
        let cluster = config.name.clone();
        let algorithm = old.algorithm.clone();
        let owner = Owner { cluster, algorithm, node: id.0, replaced_disk: None };
        let folder = Arc::new(OsFolder::open(data).map_err(Error::file(data))?);
        // The folder is empty, so this creates the log, and has no records to replay.
        let Opened { log, identity, .. } = Log::open(folder, &owner, SEGMENT_BYTES, &mut DiscardRecords)?;

        // The folder's file `meta` gets the digest of rule 2 and the mark of rule 3.
        let mut meta = Meta::read(data, &identity)?;
        let digest = format!("{:016x}", salvaged.digest ^ term);
        let first_members = first_members.clone();
        let restored = Restored { digest, first_members, is_finished: false };
        meta.restored = Some(restored.clone());
        // Opening the log counted as a boot, and each boot gets a random stamp by which peers recognize the
        // folder.
        meta.stamp_boot(identity.boots, 0);
        meta.write()?;
        marked.push((id, data, log, meta, restored));
    }

    for (id, data, log, mut meta, restored) in marked {
        seed(log, &salvaged, node_config, *id, term).map_err(|error| {
            let why = std::error::Error::source(&error).map_or(error.to_string(), ToString::to_string);
            Error::Machine(format!(
                "{}: {why}; empty the folders from {id} on, and restore those nodes again",
                data.display()
            ))
        })?;

        meta.restored = Some(Restored { is_finished: true, ..restored });
        meta.write()?;
    }
    Ok(())
}

/// Fills an empty log with the records into which the algorithm turns the data for this node.
pub(crate) fn seed(
    mut log: Log,
    data: &SalvagedData,
    settings: &Json,
    id: NodeId,
    term: u64,
) -> Result<(), LogError> {
    let mut written = Ok(());
    let commit = &mut |frames: &[u8], records| {
        if written.is_ok() {
            written = log.commit(frames, records);
        }
    };
    (data.seed)(settings, id, &mut FirstRecords::new(term, commit));
    written.and_then(|()| log.close())
}

fn check_empty(data: &Path) -> Result<(), Error> {
    // A new volume has `lost+found`.
    let is_used = |entry: fs::DirEntry| entry.file_name() != "lost+found" && entry.file_name() != "lock";
    if fs::read_dir(data).is_ok_and(|entries| entries.flatten().any(is_used)) {
        return Err(Error::Setup(format!(
            "{} is not empty, and a restore overwrites nothing. Move it away, or name another `data` in the config",
            data.display()
        )));
    }
    Ok(())
}
