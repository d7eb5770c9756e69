//! [`Log`], the write-ahead log of a real node: the segments and the snapshot of a data folder.
//!
//! Every file except the last segment is written under a temporary name, fsynced and renamed, so it is
//! complete or absent. Nothing is removed before the file that replaces it is durable.
//!
//! The segment `log-N` holds the records from number N on, and `snapshot-N` replaces those before N. A
//! segment begins with two copies of a *mark*, which counts the records that were *promised*, that is,
//! reported as durable. From the offset `HEADER_BYTES` on, each record follows in a checksummed *frame*.
use std::{io, path::PathBuf, sync::Arc};

use crate::{
    File, Folder, Identity, LogError, Owner,
    files::ErrorTrackingFile,
    segment::{self, Damage, HEADER_BYTES, Position},
    snapshot_file,
};

mod reading;
use reading::{Contents, RefusalTracker, read_all};

const IDENTITY: &str = "identity";
const SEGMENT: &str = "log-";
const SNAPSHOT: &str = "snapshot-";
const TEMP_SUFFIX: &str = ".new";

/// A segment with this mark has a successor. Without it, a deleted last segment would go unnoticed.
const SEALED: u64 = u64::MAX;

/// A segment preallocates this many zeros ahead of its frames. An fsync that does not change the file's
/// length writes no metadata.
const PREALLOCATED_BYTES: usize = 256 << 10;

/// Rebuilds a node's durable state from its log.
pub trait Replay {
    /// Takes the content of the snapshot, if there is one, before any record.
    ///
    /// # Errors
    /// It cannot be decoded.
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String>;

    /// # Errors
    /// It cannot be decoded.
    fn record(&mut self, content: &[u8]) -> Result<(), String>;

    /// Checks the state after the last record, before any file is changed.
    ///
    /// # Errors
    /// A part of it cannot be decoded.
    fn verify(&mut self) -> Result<(), String> {
        Ok(())
    }
}

/// A log that is open for appending. After an error it must be dropped: a failed fsync may have lost anything
/// since the last one.
pub struct Log {
    folder: Arc<dyn Folder>,
    /// The last segment, the number of its first record, and its end.
    file: Box<dyn File>,
    first: u64,
    end: Position,
    /// The length of the file, with the zeros behind the frames.
    allocated: usize,
    segment_bytes: usize,
    bytes_since_snapshot: u64,
}

/// The result of opening a data folder.
pub struct Opened {
    /// The log, which continues after its last intact record.
    pub log: Log,
    /// The identity, which already counts this boot.
    pub identity: Identity,
    /// The length of the snapshot that was replayed, or 0 without one.
    pub snapshot_bytes: u64,
    /// Whether recovery cut off a torn record.
    pub was_torn: bool,
}

/// A snapshot that is due. It may be written by another thread while the log goes on.
pub struct Snapshot {
    folder: Arc<dyn Folder>,
    records: u64,
}

impl Log {
    /// Opens a data folder, or makes one, and replays it. A segment ends when it has `segment_bytes`.
    ///
    /// # Errors
    /// The folder is another node's, is damaged, or cannot be written. If `replay` refuses its content, no
    /// file is changed.
    pub fn open(
        folder: Arc<dyn Folder>,
        owner: &Owner,
        segment_bytes: usize,
        replay: &mut dyn Replay,
    ) -> Result<Opened, LogError> {
        let dir = &*folder;
        // A process that was killed may have renamed a file without an fsync.
        dir.sync().map_err(disk_error(dir, ""))?;
        let mut identity = identify(dir, owner)?;
        let names = dir.names().map_err(disk_error(dir, ""))?;
        let snapshot = file_numbers(&names, SNAPSHOT).pop();
        // If `replay` refuses a frame whose checksum is right, the tracker reports the log as unreadable, and
        // not as damaged.
        let mut tracker = RefusalTracker { replay, has_refused: false };
        let contents =
            read_all(dir, &names, snapshot, &mut tracker).map_err(|error| tracker.reclassify(error))?;
        let Contents { snapshot_bytes, segments, sealed_bytes, end } = contents;
        tracker.verify().map_err(|what| LogError::Unreadable { path: dir.path().to_owned(), what })?;

        let (&first, earlier) = segments.split_last().expect("a log has a segment");
        for first in earlier {
            ensure_sealed(dir, *first)?;
        }
        let last = file_name(SEGMENT, first);
        let mut file = open_tracking_errors(dir, &last)?;
        // These are the intact frames beyond the mark, which may not be durable yet.
        let (offset, frames) =
            segment::unmarked_frames(&file, first).map_err(io_error_or_damage(dir, &last, &file))?;
        // After a failed fsync, Linux may keep showing bytes that it will never write. Only a new write makes
        // the next fsync include them.
        if !frames.is_empty() {
            file.write(offset, &frames).map_err(disk_error(dir, &last))?;
        }
        let verify_checksums = true;
        // All records are read, so this only cuts off a torn tail, and marks them as durable.
        let scanned =
            segment::recover(&mut file, end, verify_checksums, &mut |_| Err("the file has changed".into()));
        let scanned = scanned.map_err(io_error_or_damage(dir, &last, &file))?;
        let file = file.file;
        identity.boots += 1;
        write_identity(dir, &identity)?;
        remove_replaced(dir, snapshot.unwrap_or(0))?;
        let segment::Scanned { end, was_torn } = scanned;
        let bytes_since_snapshot = (sealed_bytes + end.offset - HEADER_BYTES) as u64;
        let log =
            Log { folder, file, first, end, allocated: end.offset, segment_bytes, bytes_since_snapshot };
        Ok(Opened { log, identity, snapshot_bytes, was_torn })
    }

    /// Returns how many records the node has ever written.
    pub fn records(&self) -> u64 {
        self.end.records
    }

    /// Returns the length of the frames, with their headers, since the last snapshot was begun.
    pub fn bytes_since_snapshot(&self) -> u64 {
        self.bytes_since_snapshot
    }

    /// Appends [frames](crate::frame::append) and makes them durable with one fsync. `records` is the log's
    /// new total.
    ///
    /// # Errors
    /// The disk is full, or has failed.
    pub fn commit(&mut self, frames: &[u8], records: u64) -> Result<(), LogError> {
        if self.end.offset >= self.segment_bytes {
            self.begin_segment()?;
        }
        self.write(frames, records)
            .map_err(|error| disk_error(&*self.folder, &file_name(SEGMENT, self.first))(error))?;
        self.end = Position { records, offset: self.end.offset + frames.len() };
        self.bytes_since_snapshot += frames.len() as u64;
        Ok(())
    }

    fn write(&mut self, frames: &[u8], records: u64) -> io::Result<()> {
        let end = self.end.offset + frames.len();
        if end > self.allocated {
            let zeros = PREALLOCATED_BYTES.min(self.segment_bytes);
            self.file.write(end, &vec![0; zeros])?;
            self.allocated = end + zeros;
        }
        self.file.write(self.end.offset, frames)?;
        self.file.sync()?;
        // A disk may reorder the writes before an fsync, so the marks are written after it. The next fsync
        // makes them durable, because a separate one would halve the throughput.
        segment::mark(&mut *self.file, records)
    }

    /// Ends the segment, so that a snapshot of all records up to here can replace whole files.
    ///
    /// # Errors
    /// The disk is full, or has failed.
    pub fn begin_snapshot(&mut self) -> Result<Snapshot, LogError> {
        self.begin_segment()?;
        self.bytes_since_snapshot = 0;
        Ok(Snapshot { folder: self.folder.clone(), records: self.end.records })
    }

    fn begin_segment(&mut self) -> Result<(), LogError> {
        let dir = &*self.folder;
        let first = self.end.records;
        if first == self.first {
            return Ok(());
        }
        make_segment(dir, first)?;
        seal(&mut *self.file).map_err(disk_error(dir, &file_name(SEGMENT, self.first)))?;
        let next = file_name(SEGMENT, first);
        self.file = dir.open(&next).map_err(disk_error(dir, &next))?;
        self.first = first;
        self.end = Position::first(first);
        self.allocated = HEADER_BYTES;
        Ok(())
    }

    /// Makes the marks durable, for a node that shuts down.
    ///
    /// # Errors
    /// The disk has failed.
    pub fn close(mut self) -> Result<(), LogError> {
        self.file.sync().map_err(disk_error(&*self.folder, &file_name(SEGMENT, self.first)))
    }
}

impl Snapshot {
    /// Returns how many records the snapshot replaces.
    pub fn records(&self) -> u64 {
        self.records
    }

    /// Writes the state after those records, and removes the files that it replaces.
    ///
    /// # Errors
    /// The disk is full or has failed, or the state is too large for a frame. The log stays intact in either
    /// case.
    pub fn write(self, content: &[u8]) -> Result<(), LogError> {
        self.write_in_parts(&mut std::iter::once(Ok(content.to_vec()))).map(drop)
    }

    /// Works like [`write`](Snapshot::write), with one part in memory at a time. A boot passes the first part
    /// to [`Replay::snapshot`], and the others to [`Replay::record`]. Returns the length of all parts.
    ///
    /// # Errors
    /// The same as for `write`, or a part could not be encoded.
    pub fn write_in_parts(
        self,
        parts: &mut dyn Iterator<Item = Result<Vec<u8>, String>>,
    ) -> Result<u64, LogError> {
        let dir = &*self.folder;
        let mut bytes = 0;
        write_atomically(dir, &file_name(SNAPSHOT, self.records), &mut |file| {
            snapshot_file::write(file, self.records, parts).map(|written| bytes = written)
        })?;
        remove_replaced(dir, self.records).map(|()| bytes)
    }
}

/// Reads the identity. A folder without one is new, unless it has records.
fn identify(dir: &dyn Folder, owner: &Owner) -> Result<Identity, LogError> {
    let names = dir.names().map_err(disk_error(dir, ""))?;
    if names.iter().any(|name| name == IDENTITY) {
        let foreign = |why| LogError::Foreign { path: path(dir, IDENTITY), why };
        return Identity::read(&read(dir, IDENTITY)?, owner).map_err(foreign);
    }
    // A crash of the very first boot may have left an empty first segment.
    let is_used = match file_numbers(&names, SEGMENT)[..] {
        [] => false,
        [0] => read(dir, &file_name(SEGMENT, 0))?.len() > HEADER_BYTES,
        _ => true,
    };
    if is_used || !file_numbers(&names, SNAPSHOT).is_empty() {
        let why =
            "it is missing; restore it, or move the folder away and start the node with --replaced-disk"
                .into();
        return Err(LogError::Foreign { path: path(dir, IDENTITY), why });
    }
    make_segment(dir, 0)?;
    Ok(Identity::new(owner))
}

fn write_identity(dir: &dyn Folder, identity: &Identity) -> Result<(), LogError> {
    let text = serde_json::to_string(identity).expect("it has numbers and texts") + "\n";
    write_atomically(dir, IDENTITY, &mut |file| file.write(0, text.as_bytes()))
}

fn make_segment(dir: &dyn Folder, first: u64) -> Result<(), LogError> {
    write_atomically(dir, &file_name(SEGMENT, first), &mut |file| {
        file.write(0, &[0; HEADER_BYTES])?;
        segment::mark(file, first)
    })
}

fn seal(file: &mut dyn File) -> io::Result<()> {
    segment::mark(file, SEALED)?;
    file.sync()
}

/// A crash may have come between making a segment's successor and sealing it.
fn ensure_sealed(dir: &dyn Folder, first: u64) -> Result<(), LogError> {
    let name = file_name(SEGMENT, first);
    let mut file = open_tracking_errors(dir, &name)?;
    if segment::marked_records(&file) == Ok(SEALED) {
        Ok(())
    } else {
        seal(&mut file).map_err(disk_error(dir, &name))
    }
}

/// Removes the segments and snapshots before this record, and snapshots that a crash left unfinished.
fn remove_replaced(dir: &dyn Folder, records: u64) -> Result<(), LogError> {
    let is_replaced = |name: &&String| match file_number(name, SEGMENT).or(file_number(name, SNAPSHOT)) {
        Some(number) => number < records,
        None => name.starts_with(SNAPSHOT) && name.ends_with(TEMP_SUFFIX),
    };
    let names = dir.names().map_err(disk_error(dir, ""))?;
    for name in names.iter().filter(is_replaced) {
        dir.remove(name).map_err(disk_error(dir, name))?;
    }
    Ok(())
}

fn write_atomically(
    dir: &dyn Folder,
    name: &str,
    fill: &mut dyn FnMut(&mut dyn File) -> io::Result<()>,
) -> Result<(), LogError> {
    let temp_name = format!("{name}{TEMP_SUFFIX}");
    let mut write = || {
        let mut file = dir.open(&temp_name)?;
        file.cut(0)?;
        fill(&mut *file)?;
        file.sync()?;
        dir.rename(&temp_name, name)?;
        dir.sync()
    };
    // Remove a partial file, so that it does not keep the disk full.
    write().inspect_err(|_| drop(dir.remove(&temp_name))).map_err(disk_error(dir, name))
}

fn read(dir: &dyn Folder, name: &str) -> Result<Vec<u8>, LogError> {
    dir.open(name).and_then(|file| Ok(file.read(0..usize::MAX)?.into_owned())).map_err(disk_error(dir, name))
}

fn file_name(prefix: &str, records: u64) -> String {
    format!("{prefix}{records:020}")
}

fn file_number(name: &str, prefix: &str) -> Option<u64> {
    name.strip_prefix(prefix).filter(|digits| digits.len() == 20)?.parse().ok()
}

fn file_numbers(names: &[String], prefix: &str) -> Vec<u64> {
    let mut numbers: Vec<u64> = names.iter().filter_map(|name| file_number(name, prefix)).collect();
    numbers.sort_unstable();
    numbers
}

fn path(dir: &dyn Folder, name: &str) -> PathBuf {
    dir.path().join(name)
}

fn disk_error(dir: &dyn Folder, name: &str) -> impl FnOnce(io::Error) -> LogError + use<> {
    let path = path(dir, name);
    |source| LogError::Disk { path, source }
}

/// Opens a file that remembers its I/O errors, so that `io_error_or_damage` can tell them from corruption.
fn open_tracking_errors(dir: &dyn Folder, name: &str) -> Result<ErrorTrackingFile, LogError> {
    Ok(ErrorTrackingFile { file: dir.open(name).map_err(disk_error(dir, name))?, error: None.into() })
}

/// Reports an I/O error if the file had one, and otherwise reports corruption.
fn io_error_or_damage(
    dir: &dyn Folder,
    name: &str,
    file: &ErrorTrackingFile,
) -> impl FnOnce(Damage) -> LogError {
    move |damage| file.error.take().map_or_else(|| damage_error(dir, name)(damage), disk_error(dir, name))
}

fn damage_error(dir: &dyn Folder, name: &str) -> impl FnOnce(Damage) -> LogError + use<> {
    let path = path(dir, name);
    |Damage { offset, what }| LogError::Damaged { path, offset, what }
}
