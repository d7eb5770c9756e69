//! The layout of the file `snapshot-N`.
//!
//! ```text
//! one part        frame N: the state
//! several parts   frame 2⁶⁴ − 1: N and the number of parts
//!                 frame 0: a state
//!                 frames 1, 2, …: records
//! ```
//!
//! The first frame counts the parts, so that a file that was cut between two frames is noticed.
//!
//! N is the number of log records that the snapshot replaces.
use std::io;

use crate::{File, Replay, frame, segment::Damage};

/// The number of the frame that counts the parts, and that frame's length.
const COUNT_FRAME_NUMBER: u64 = u64::MAX;
const COUNT_FRAME_BYTES: usize = frame::HEADER + 16;

/// A frame is accepted only if its checksum and its number match.
const VERIFY_FRAMES: bool = true;

/// The file is fsynced after this many bytes. A single fsync of all of it would delay those of the log.
const SYNC_BYTES: usize = 8 << 20;

/// Writes a snapshot that replaces the first `records` records of the log. Returns the length of all parts.
pub(crate) fn write(
    file: &mut dyn File,
    records: u64,
    parts: &mut dyn Iterator<Item = Result<Vec<u8>, String>>,
) -> io::Result<u64> {
    let mut parts = parts.map(|part| part.map_err(io::Error::other)).peekable();
    let first = parts.next().unwrap_or_else(|| Err(io::Error::other("a snapshot needs a state")))?;
    if parts.peek().is_none() {
        return write_frame(file, 0, records, &first).map(|_| first.len() as u64);
    }

    let mut end = COUNT_FRAME_BYTES;
    let mut synced = 0;
    let mut count = 0_u64;
    let mut bytes = 0;
    for part in std::iter::once(Ok(first)).chain(parts) {
        let part = part?;
        end = write_frame(file, end, count, &part)?;
        count += 1;
        bytes += part.len() as u64;
        if end - synced >= SYNC_BYTES {
            file.sync()?;
            synced = end;
        }
    }

    write_frame(file, 0, COUNT_FRAME_NUMBER, &[records.to_le_bytes(), count.to_le_bytes()].concat())
        .map(|_| bytes)
}

/// Returns where the frame ends.
fn write_frame(file: &mut dyn File, at: usize, number: u64, content: &[u8]) -> io::Result<usize> {
    if u32::try_from(content.len()).is_err() {
        return Err(io::Error::other("one part of a snapshot can have 4 GiB at most"));
    }
    let mut bytes = Vec::new();
    frame::append(&mut bytes, number, |bytes| bytes.extend(content));
    file.write(at, &bytes).map(|()| at + bytes.len())
}

/// Passes the snapshot's parts to `replay`, and returns the length of its frames. The outer error is the
/// disk's, and the inner one says that the file is damaged.
pub(crate) fn read(
    file: &dyn File,
    records: u64,
    replay: &mut dyn Replay,
) -> io::Result<Result<u64, Damage>> {
    let part_count = frame::read(&file.read(0..COUNT_FRAME_BYTES)?, 0, COUNT_FRAME_NUMBER, VERIFY_FRAMES)
        .and_then(|frame| {
            let count = frame.payload.strip_prefix(&records.to_le_bytes())?;
            Some(u64::from_le_bytes(count.try_into().ok()?)).filter(|count| *count > 0)
        });
    // A file without a count frame has a single part, in frame N at offset 0.
    let (mut offset, first_frame_number, count) =
        part_count.map_or((0, records, 1), |count| (COUNT_FRAME_BYTES, 0, count));

    for part in 0..count {
        let length = frame::length(&file.read(offset..offset + frame::HEADER)?).unwrap_or(0);
        let bytes = file.read(offset..offset.saturating_add(length))?;
        let replayed = match frame::read(&bytes, 0, first_frame_number + part, VERIFY_FRAMES) {
            None => Err("its length or checksum is wrong".to_owned()),
            Some(frame) if part == 0 => replay.snapshot(frame.payload),
            Some(frame) => replay.record(frame.payload),
        };
        if let Err(what) = replayed {
            return Ok(Err(Damage { offset, what }));
        }
        offset += length;
    }
    Ok(Ok(offset as u64))
}
