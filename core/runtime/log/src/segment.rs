//! One segment file of a write-ahead log, and its recovery. The simulator and real nodes both run this code.
//!
//! ```text
//! sector 0   sector 1   sector 2 …
//! mark       mark       frame, frame, frame, …             one per record: length, checksum, number, content
//! ```
//!
//! 1. An fsync makes frames durable. Then the *mark* is written twice. It counts the *promised* records:
//!    those that the node was told are durable.
//! 2. At boot the bytes are read back. If a promised frame is missing or broken, the disk is damaged, and the
//!    node does not boot. Frames after the promised ones are kept up to the first broken one, and the rest is
//!    cut off.
//!
//! There are two marks, because a crash may tear one, and then the other says what was promised before.
//! Without marks, a damaged last record would look like a torn one, and would be cut off although it was
//! promised.
use std::io;

use crate::{
    File,
    frame::{self, Mark},
};

/// The unit in which a disk writes.
pub const SECTOR: usize = 512;
/// The header has one sector for each of the two marks. The frames follow it.
pub const HEADER_BYTES: usize = 2 * SECTOR;

/// A place between two frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// How many records the node wrote before this place, in any segment.
    pub records: u64,
    /// The bytes from the start of the file, so at least [`HEADER_BYTES`].
    pub offset: usize,
}

impl Position {
    /// Returns the start of a segment that follows `records` records.
    pub fn first(records: u64) -> Position {
        Position { records, offset: HEADER_BYTES }
    }
}

/// The outcome of reading a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scanned {
    /// The place after the last intact frame, where the next one is to be written.
    pub end: Position,
    /// Whether a torn record follows the end.
    pub was_torn: bool,
}

/// Why a segment cannot be used, and where in its file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damage {
    /// The bytes from the start of the file. Damaged marks have the offset 0.
    pub offset: usize,
    /// A clause for an error message, without the file's name.
    pub what: String,
}

/// Decodes the content of a frame, or says why it is not a record.
pub type Take<'a> = &'a mut dyn FnMut(&[u8]) -> Result<(), String>;

/// Reads the records from a position on, truncates the torn tail, and marks the rest as durable. If
/// `verified` is false, checksums are not checked, which the simulator uses to show what they are for.
///
/// # Errors
/// A promised record is missing or damaged, or the file cannot be written.
pub fn recover(
    file: &mut dyn File,
    from: Position,
    verified: bool,
    on_record: Take<'_>,
) -> Result<Scanned, Damage> {
    let promised = if verified { marked_records(file)? } else { 0 };
    let scanned = scan(file, from, promised, verified, on_record)?;
    let Position { records, offset } = scanned.end;
    // A process that was killed may have left frames in the cache of the operating system. They are durable
    // before a mark says so.
    let repaired = file.cut(offset).and_then(|()| file.sync()).and_then(|()| mark(file, records));
    repaired.map_err(|error| Damage { offset, what: format!("the end cannot be cut off: {error}") })?;
    Ok(scanned)
}

/// Returns the frames after the promised ones, with their offset. `first` is the number of the file's first
/// record.
pub(crate) fn unmarked_frames(file: &dyn File, first: u64) -> Result<(usize, Vec<u8>), Damage> {
    let promised = marked_records(file)?;
    let bytes = file.read(HEADER_BYTES..usize::MAX);
    let bytes = bytes.map_err(|error| Damage { offset: HEADER_BYTES, what: error.to_string() })?;
    let mut start = 0;
    let mut end = 0;
    let mut number = first;
    let verifies_checksums = true;
    while let Some(frame) = frame::read(&bytes, end, number, verifies_checksums) {
        end = frame.end;
        number += 1;
        if number <= promised {
            start = end;
        }
    }
    Ok((HEADER_BYTES + start, bytes[start..end].to_vec()))
}

/// Passes the records from a position on to `on_record`, and changes nothing. `verified` says whether to
/// check their checksums.
///
/// # Errors
/// The log has fewer than `promised` intact records.
pub fn scan(
    file: &dyn File,
    from: Position,
    promised: u64,
    verified: bool,
    on_record: Take<'_>,
) -> Result<Scanned, Damage> {
    let bytes = file.read(HEADER_BYTES..usize::MAX);
    let bytes = bytes.map_err(|error| Damage { offset: HEADER_BYTES, what: error.to_string() })?;

    let mut number = from.records;
    let mut end = from.offset - HEADER_BYTES;
    let damage = |end, what| Err(Damage { offset: HEADER_BYTES + end, what });
    while let Some(frame) = frame::read(&bytes, end, number, verified) {
        match on_record(frame.payload) {
            Ok(()) => {}
            Err(error) if verified => {
                return damage(end, format!("record {number} cannot be decoded: {error}"));
            }
            Err(_) => break,
        }
        number += 1;
        end = frame.end;
    }

    if number < promised {
        return damage(end, format!("record {number} of the {promised} that were promised is damaged"));
    }
    let was_torn = bytes[end..].iter().any(|&byte| byte != 0);
    Ok(Scanned { end: Position { records: number, offset: HEADER_BYTES + end }, was_torn })
}

/// Writes both marks.
///
/// # Errors
/// The file cannot be written.
pub fn mark(file: &mut dyn File, records: u64) -> io::Result<()> {
    let mark = Mark { records }.to_bytes();
    file.write(0, &mark)?;
    file.write(SECTOR, &mark)
}

/// Says how many records were promised, according to the higher mark. The other one may be older, torn or
/// damaged.
///
/// # Errors
/// Both marks are damaged.
pub fn marked_records(file: &dyn File) -> Result<u64, Damage> {
    let mark = |at| Mark::from_bytes(&file.read(at..at + SECTOR).ok()?);
    let is_blank = || file.read(SECTOR..HEADER_BYTES).is_ok_and(|mark| mark.iter().all(|&byte| byte == 0));
    match [mark(0), mark(SECTOR)].into_iter().flatten().map(|mark| mark.records).max() {
        Some(records) => Ok(records),
        // No fsync has ever completed.
        None if is_blank() => Ok(0),
        None => Err(Damage { offset: 0, what: "both marks of what was promised are damaged".into() }),
    }
}
