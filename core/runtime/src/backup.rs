//! Backups. A node sends its log after it has answered a linearizable read, and the receiver keeps only the
//! data that the log adds up to. docs/formats.md has the format.
//!
//! | file | job |
//! |---|---|
//! | `backup/archive.rs` | the file of a backup: how a running node's folder becomes one, and how one is checked |
//! | `backup/source.rs` | reads the log in a backup or in a surviving data folder, and changes neither |
//! | `node/backups.rs` | the service of a node |
//! | `node/restore.rs` | writes the data folders of a new cluster |
use std::{
    fs::{self, File},
    io::Write,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_runtime_driver::{Restorable, private_file};
use synod_runtime_log::{Identity, Log, OsFolder, Owner, Replay};
use tokio::time::{Instant, sleep, timeout};
use tonic::{Code, Status, Streaming};

use crate::{
    Config, Error, Member,
    error::reason,
    node::{SEGMENT_BYTES, restore::seed},
    proto::{Piece, TakeRequest, backup_client::BackupClient},
    tls::{self, Tls},
};

pub(crate) mod archive;
mod source;

pub use crate::node::restore::restore;
use archive::{Original, Pieces};
pub use source::Source;

/// Either side aborts a backup when the other is silent for this long.
pub(crate) const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// A node has this long to answer its read. Then the next node is asked.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Takes any content, so that only the files and their checksums are checked.
pub(crate) struct DiscardRecords;

impl Replay for DiscardRecords {
    fn snapshot(&mut self, _: &[u8]) -> Result<(), String> {
        Ok(())
    }

    fn record(&mut self, _: &[u8]) -> Result<(), String> {
        Ok(())
    }
}

/// Writes a backup of a running cluster, and returns the node that it is from and its length. `settings` are
/// those of [`Restorable::server`]. The file is either complete and verified, or unchanged.
///
/// # Errors
/// No node begins a backup within `time_limit`, the transfer breaks, or the file cannot be written or is
/// another cluster's backup.
pub fn take(
    config: &Config,
    algorithm: &Restorable,
    settings: &Json,
    path: &Path,
    time_limit: Duration,
) -> Result<(NodeId, u64), Error> {
    if path.exists() && !archive::is_backup(path) {
        return Err(Error::Setup(format!(
            "{} exists, and is not a backup; name another file",
            path.display()
        )));
    }
    let temp = TempFolder::beside(path)?;
    let condensed = temp.0.join("backup");
    // The node's log has deleted values. Without a name, its copy ends with this process, even after a kill.
    let received = unnamed_file(&temp.0.join("received")).map_err(Error::file(path))?;
    let id = crate::block_on::BlockingRuntime::new()?.block_on(receive(
        config,
        &(algorithm.read)(),
        (&received, path),
        time_limit,
    ))?;
    let backup =
        condense(received, algorithm, settings, &temp.0.join("data"), &condensed).map_err(|error| {
            Error::Machine(format!("the backup from {id} failed verification, and is discarded: {error}"))
        })?;

    check_replaceable(path, &backup)?;
    replace(&condensed, path).map(|bytes| (id, bytes)).map_err(Error::file(path))
}

fn unnamed_file(path: &Path) -> std::io::Result<File> {
    let file = private_file().read(true).create_new(true).open(path)?;
    fs::remove_file(path)?;
    Ok(file)
}

async fn receive(
    config: &Config,
    read: &str,
    (mut file, path): (&File, &Path),
    time_limit: Duration,
) -> Result<NodeId, Error> {
    let (id, mut pieces) = open_stream(config, read, time_limit).await?;
    let transfer_error = |why| Error::Machine(format!("the backup from {id} broke off: {why}; try again"));
    loop {
        let piece = timeout(IDLE_TIMEOUT, pieces.message()).await;
        let piece = piece.map_err(|_| transfer_error("it is silent".into()))?;
        let Some(Piece { bytes }) = piece.map_err(|status| transfer_error(reason(&status)))? else {
            return Ok(id);
        };
        file.write_all(&bytes).map_err(Error::file(path))?;
    }
}

/// Writes a backup with only the present data, and reads it back. The received log also has deleted and
/// overwritten values, and the outputs in its sessions.
fn condense(
    received: File,
    algorithm: &Restorable,
    settings: &Json,
    folder: &Path,
    path: &Path,
) -> Result<Source, Error> {
    let source = Source::of_backup(received, Path::new("its log"))?;
    let (data, recency) = source.salvage((algorithm.salvage)())?;

    let Identity { cluster, algorithm: name, node, disk, .. } = source.identity;
    let owner = Owner { cluster, algorithm: name, node, replaced_disk: Some(disk) };
    let files = Arc::new(OsFolder::open(folder).map_err(Error::file(folder))?);
    let log = Log::open(files, &owner, SEGMENT_BYTES, &mut DiscardRecords)?.log;
    seed(log, &data, settings, algorithm.server, data.term)?;
    drop(data.seed);

    let mut manifest = source.manifest;
    manifest.original = Some(Original { position: data.position, recency });
    let write = || {
        let mut file = private_file().create_new(true).open(path)?;
        let mut pieces = Pieces::of(folder, manifest)?;
        while let Some(piece) = pieces.read()? {
            file.write_all(&piece)?;
        }
        file.sync_all()
    };
    write().map_err(Error::file(path))?;

    let backup = Source::open(path)?;
    if backup.salvage((algorithm.salvage)())?.0.keys != data.keys {
        return Err(Error::Machine("it does not read back with all its keys".into()));
    }
    Ok(backup)
}

/// Refuses to overwrite a file that may be a backup of another cluster, or a newer one.
fn check_replaceable(path: &Path, backup: &Source) -> Result<(), Error> {
    let what = match Source::open(path) {
        Err(why) if path.exists() => format!("may be a backup of another cluster, and cannot be read: {why}"),
        Ok(earlier) if earlier.identity.cluster != backup.identity.cluster => {
            format!("is a backup of another cluster, {}", earlier.identity.cluster.escape_debug())
        }
        Ok(earlier) if earlier.is_foreign_to(backup) => {
            "is a backup of another cluster of the same name. If nodes \
            have started with empty folders, it may be the only copy of the data"
                .to_owned()
        }
        Ok(earlier) if is_newer(&earlier, backup) => {
            "has writes that the cluster lacks, as after a start from old copies of its folders".to_owned()
        }
        _ => return Ok(()),
    };
    Err(Error::Setup(format!(
        "{} {what}. It is unchanged; move it away, or name another file",
        path.display()
    )))
}

fn is_newer(one: &Source, other: &Source) -> bool {
    let (Some(one), Some(other)) = (&one.manifest.original, &other.manifest.original) else { return false };
    other.recency.lacks_commits_of(&one.recency)
}

/// Renames a file durably, and returns its length.
fn replace(new: &Path, target: &Path) -> std::io::Result<u64> {
    fs::rename(new, target)?;
    let folder = target.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if cfg!(unix) {
        File::open(folder)?.sync_all()?;
    }
    Ok(fs::metadata(target)?.len())
}

/// Asks the nodes in turn, until one begins to send.
async fn open_stream(
    config: &Config,
    read: &str,
    time_limit: Duration,
) -> Result<(NodeId, Streaming<Piece>), Error> {
    let tls = Tls::of_client(config)?;
    let deadline = Instant::now() + time_limit;
    loop {
        let mut failures = String::new();
        let mut are_all_permanent = true;
        for Member { id, address, .. } in &config.nodes {
            let endpoint =
                tls::endpoint(config, tls.as_ref(), *id, address)?.keep_alive_timeout(IDLE_TIMEOUT);
            let request = TakeRequest { cluster: config.name.clone(), read: read.to_owned() };
            let answer =
                timeout(ATTEMPT_TIMEOUT, BackupClient::new(endpoint.connect_lazy()).take(request)).await;
            let status = match answer.unwrap_or_else(|_| Err(Status::unavailable("it does not answer"))) {
                Ok(pieces) => return Ok((*id, pieces.into_inner())),
                Err(status) => status,
            };

            failures += &format!("\n  {address}: {}", reason(&status));
            are_all_permanent &=
                [Code::Unimplemented, Code::PermissionDenied, Code::InvalidArgument].contains(&status.code());
        }

        if are_all_permanent {
            return Err(Error::Setup(format!("the nodes refuse a backup:{failures}")));
        }
        if Instant::now() > deadline {
            return Err(Error::Machine(format!(
                "no node can vouch for all acknowledged writes. If the cluster will not serve again, `synod admin restore` takes the \
                 data folder of a stopped node.{failures}"
            )));
        }
        sleep(RETRY_PAUSE).await;
    }
}

/// A folder next to the backup's path, which is removed when this is dropped.
struct TempFolder(PathBuf);

impl TempFolder {
    fn beside(target: &Path) -> Result<TempFolder, Error> {
        let mut path = target.as_os_str().to_owned();
        path.push(format!(".{}.partial", std::process::id()));
        TempFolder::remove_leftovers(target);
        fs::create_dir(&path).map_err(Error::file(target))?;
        Ok(TempFolder(path.into()))
    }

    /// Removes the folders of killed commands. A command that still runs fails.
    fn remove_leftovers(target: &Path) {
        let folder = target.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let start = format!("{}.", target.file_name().unwrap_or_default().to_string_lossy());
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            let process = name.strip_prefix(&start).and_then(|rest| rest.strip_suffix(".partial"));
            if process.is_some_and(|id| id.parse::<u32>().is_ok()) {
                let _ = fs::remove_dir_all(entry.path());
            }
        }
    }
}

impl Drop for TempFolder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
