//! Reads the log in a backup or in a surviving data folder. That may be the last copy of the data, so nothing
//! here writes to it.
use std::{
    borrow::Cow,
    collections::BTreeMap,
    fs::{self, TryLockError},
    io::{self, Read, Seek, SeekFrom},
    ops::Range,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use synod_protocol::NodeId;
use synod_runtime_driver::{Recency, Salvage, SalvagedData};
use synod_runtime_log::{File, Folder, Identity, Log, LogError, Owner, Replay};

use super::archive::{self, Manifest, VerifiedBackup};
use crate::{Error, error::printable, node::lineage::Lineage};

/// A backup whose checksum is right, or the data folder of a node that is down.
pub struct Source {
    /// The identity of the node that wrote the log.
    pub identity: Identity,
    /// When the backup was taken. `None`: the source is a data folder.
    pub taken: Option<SystemTime>,
    pub(super) manifest: Manifest,
    files: Arc<ReadOnlyFolder>,
    /// The node cannot start while this file is open.
    _lock: Option<fs::File>,
}

impl Source {
    /// # Errors
    /// The path is neither a backup nor a data folder, the backup is damaged, or the folder's node is
    /// running.
    pub fn open(path: &Path) -> Result<Source, Error> {
        if !fs::metadata(path).map_err(failed(path))?.is_dir() {
            if !archive::is_backup(path) {
                return Err(refused(
                    path,
                    "this is neither a file of `synod admin backup` nor a data folder",
                ));
            }
            return Source::of_backup(fs::File::open(path).map_err(failed(path))?, path);
        }

        let lock = fs::File::open(path.join("lock")).ok();
        if let Some(Err(TryLockError::WouldBlock)) = lock.as_ref().map(fs::File::try_lock_shared) {
            return Err(refused(
                path,
                "this folder's node is running; stop it, or take a backup of its cluster",
            ));
        }
        let slices = whole_files(path).map_err(failed(path))?;
        // A damaged lineage must not keep the last copy of the data from being read.
        let manifest = Manifest::new(Lineage::read(path).unwrap_or_default());
        Ok(Source { _lock: lock, ..Source::new(path, slices, manifest)? })
    }

    /// Verifies a backup, which also yields the byte range of each log file inside. Errors name `path`.
    pub(super) fn of_backup(file: fs::File, path: &Path) -> Result<Source, Error> {
        let VerifiedBackup { manifest, files } = archive::check(&file).map_err(failed(path))?;
        let taken = Some(UNIX_EPOCH + Duration::from_secs(manifest.taken.min(u32::MAX.into())));
        let file = Arc::new(file);
        let slices =
            files.into_iter().map(|(name, extent)| (name, FileSlice::OfBackup(file.clone(), extent)));
        Ok(Source { taken, ..Source::new(path, slices.collect(), manifest)? })
    }

    fn new(
        path: &Path,
        slices: BTreeMap<String, FileSlice>,
        mut manifest: Manifest,
    ) -> Result<Source, Error> {
        let missing =
            || refused(path, "it has no file `identity`; name the data folder of one node, such as n3");
        let identity = slices.get("identity").ok_or_else(missing)?.read(0..1 << 20).map_err(failed(path))?;
        let identity: Identity = serde_json::from_slice(&identity)
            .map_err(|error| refused(path, &format!("its file `identity` is damaged: {error}")))?;
        manifest.lineage.add(identity.node, identity.disk, identity.folder);
        let files = Arc::new(ReadOnlyFolder { path: path.into(), slices });
        Ok(Source { manifest, identity, taken: None, files, _lock: None })
    }

    /// Returns whether the log of a data folder is sound and has no record. The caller may hold the folder's
    /// lock.
    pub(crate) fn is_empty_folder(data: &Path, identity: Identity) -> bool {
        // An empty folder has its identity and one segment, so a large log is never read.
        let Some(slices) = whole_files(data).ok().filter(|files| files.len() <= 2) else { return false };
        let files = Arc::new(ReadOnlyFolder { path: data.into(), slices });
        let source = Source { identity, taken: None, manifest: Manifest::default(), files, _lock: None };
        source.is_blank()
    }

    /// Returns whether the log has no record, like that of a node whose first start was refused.
    #[doc(hidden)]
    pub fn is_blank(&self) -> bool {
        self.replay(&mut RefuseRecords).is_ok()
    }

    /// Returns the nodes of the cluster that this one had heard of, and itself.
    #[doc(hidden)]
    pub fn known_nodes(&self) -> impl Iterator<Item = u32> {
        self.manifest.lineage.nodes()
    }

    /// Returns whether the two are known to be of different clusters, which may have the same name.
    #[doc(hidden)]
    pub fn is_foreign_to(&self, other: &Source) -> bool {
        self.identity.cluster != other.identity.cluster
            || self.identity.algorithm != other.identity.algorithm
            || self.manifest.lineage.is_foreign_to(&other.manifest.lineage)
    }

    /// Returns the clients' data, which the algorithm's `reader` finds in the log, and how new it is.
    ///
    /// # Errors
    /// The log cannot be read, or holds no such data.
    pub fn salvage(&self, mut reader: Box<dyn Salvage>) -> Result<(SalvagedData, Recency), Error> {
        self.replay(&mut *reader)?;
        let recency = reader.recency(NodeId(self.identity.node));
        let data =
            reader.finish().map_err(|why| Error::Setup(format!("{}: {why}", self.files.path.display())))?;

        Ok(match self.manifest.original.clone() {
            Some(original) => (SalvagedData { position: original.position, ..data }, original.recency),
            None => (data, recency),
        })
    }

    /// Reads the log as its node would at a boot.
    ///
    /// # Errors
    /// The log is damaged, or is from a later release.
    pub fn replay(&self, replay: &mut dyn Replay) -> Result<(), Error> {
        let Identity { cluster, algorithm, node, .. } = self.identity.clone();
        // A log opens only for the node that wrote it, so the reader takes that identity.
        let owner = Owner { cluster, algorithm, node, replaced_disk: None };
        let segment_bytes = usize::MAX;
        match Log::open(self.files.clone(), &owner, segment_bytes, replay) {
            Ok(_) => Ok(()),
            // The log's own advice is for a node that can catch up from others.
            Err(LogError::Damaged { path, offset, what }) => Err(Error::Setup(format!(
                "{}, offset {offset}: {}; take another folder or backup",
                path.display(),
                printable(&what)
            ))),
            Err(error) => Err(error.into()),
        }
    }
}

fn refused(path: &Path, why: &str) -> Error {
    Error::Setup(format!("{}: {why}", path.display()))
}

fn failed(path: &Path) -> impl Fn(io::Error) -> Error {
    move |error| match error.kind() {
        io::ErrorKind::InvalidData | io::ErrorKind::NotFound => refused(path, &error.to_string()),
        _ => Error::file(path)(error),
    }
}

fn whole_files(data: &Path) -> io::Result<BTreeMap<String, FileSlice>> {
    let whole = |name: String| (name.clone(), FileSlice::Whole(data.join(name)));
    Ok(archive::log_files(data)?.into_iter().map(whole).collect())
}

/// Ends a replay at the first content.
struct RefuseRecords;

impl Replay for RefuseRecords {
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String> {
        self.record(content)
    }

    fn record(&mut self, _: &[u8]) -> Result<(), String> {
        Err("the log is not empty".into())
    }
}

/// A folder that drops all writes. Opening a log counts a boot and cuts a torn end off, and needs to read
/// neither back.
struct ReadOnlyFolder {
    path: PathBuf,
    slices: BTreeMap<String, FileSlice>,
}

/// The place of one file of the log.
#[derive(Clone, Default)]
enum FileSlice {
    #[default]
    Empty,
    Whole(PathBuf),
    OfBackup(Arc<fs::File>, Range<u64>),
}

impl Folder for ReadOnlyFolder {
    fn path(&self) -> &Path {
        &self.path
    }

    fn names(&self) -> io::Result<Vec<String>> {
        Ok(self.slices.keys().cloned().collect())
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(self.slices.get(name).cloned().unwrap_or_default()))
    }

    fn rename(&self, _: &str, _: &str) -> io::Result<()> {
        Ok(())
    }

    fn remove(&self, _: &str) -> io::Result<()> {
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        Ok(())
    }
}

impl File for FileSlice {
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>> {
        let (file, extent) = match self {
            FileSlice::Empty => return Ok(Cow::default()),
            FileSlice::Whole(path) => (Arc::new(fs::File::open(path)?), 0..u64::MAX),
            FileSlice::OfBackup(file, extent) => (file.clone(), extent.clone()),
        };

        let at = |offset: usize| extent.start.saturating_add(offset as u64).min(extent.end);
        let mut bytes = Vec::new();
        (&*file).seek(SeekFrom::Start(at(range.start)))?;
        file.take(at(range.end).saturating_sub(at(range.start))).read_to_end(&mut bytes)?;
        Ok(bytes.into())
    }

    fn write(&mut self, _: usize, _: &[u8]) -> io::Result<()> {
        Ok(())
    }

    fn cut(&mut self, _: usize) -> io::Result<()> {
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}
