//! Reads the snapshot and the write-ahead log of a data folder, and changes nothing.
//!
//! The log is a series of segment files, each named after its first record. A segment has a header, and then
//! one checksummed frame per record. The header says how many records are known to be durable, or holds
//! `SEALED` once the segment has a successor. A sealed segment must be complete. The last segment must have
//! its durable records, and may end in a torn one.
//!
//! The caller's `Replay` receives the contents. `segment::scan` passes on each intact record, and reports
//! `Damage` if fewer than the required number exist. A failed read looks like damage too, so each segment's
//! file remembers its I/O errors for `io_error_or_damage`.
use super::{
    SEALED, SEGMENT, SNAPSHOT, damage_error, disk_error, file_name, file_numbers, io_error_or_damage,
    open_tracking_errors,
};
use crate::{
    File, Folder, LogError, Replay,
    segment::{self, Damage, HEADER_BYTES, Position},
    snapshot_file,
};

const VERIFY_CHECKSUMS: bool = true;

/// The sizes and positions that `read_all` has found.
pub(super) struct Contents {
    pub(super) snapshot_bytes: u64,
    /// The first record of each segment after the snapshot.
    pub(super) segments: Vec<u64>,
    /// The length of the frames in all segments but the last.
    pub(super) sealed_bytes: usize,
    /// The end of the last segment's frames.
    pub(super) end: Position,
}

/// Remembers whether `replay` has refused a frame. That frame's checksum was right, so the disk is not at
/// fault.
pub(super) struct RefusalTracker<'a> {
    pub(super) replay: &'a mut dyn Replay,
    pub(super) has_refused: bool,
}

impl RefusalTracker<'_> {
    pub(super) fn reclassify(&self, error: LogError) -> LogError {
        match error {
            LogError::Damaged { path, what, .. } if self.has_refused => LogError::Unreadable { path, what },
            other => other,
        }
    }
}

impl Replay for RefusalTracker<'_> {
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String> {
        self.replay.snapshot(content).inspect_err(|_| self.has_refused = true)
    }

    fn record(&mut self, content: &[u8]) -> Result<(), String> {
        self.replay.record(content).inspect_err(|_| self.has_refused = true)
    }

    fn verify(&mut self) -> Result<(), String> {
        self.replay.verify()
    }
}

/// Replays the snapshot and all later records. `names` lists the folder, and `snapshot` is the number of
/// records that the snapshot covers.
pub(super) fn read_all(
    dir: &dyn Folder,
    names: &[String],
    snapshot: Option<u64>,
    replay: &mut dyn Replay,
) -> Result<Contents, LogError> {
    let snapshot_bytes = snapshot.map_or(Ok(0), |records| read_snapshot(dir, records, replay))?;

    let mut first_record = snapshot.unwrap_or(0);
    let segments: Vec<u64> =
        file_numbers(names, SEGMENT).into_iter().filter(|it| *it >= first_record).collect();
    if segments.first() != Some(&first_record) {
        return Err(damage_error(dir, &file_name(SEGMENT, first_record))(Damage {
            offset: 0,
            what: "it is missing".into(),
        }));
    }

    let mut on_record = |content: &[u8]| replay.record(content);
    let mut sealed_bytes = 0;
    for &next_segment in &segments[1..] {
        sealed_bytes += read_sealed(dir, first_record, next_segment, &mut on_record)?;
        first_record = next_segment;
    }

    let last = file_name(SEGMENT, first_record);
    let file = open_tracking_errors(dir, &last)?;
    let scanned = check_last_header(&file).and_then(|durable_records| {
        segment::scan(&file, Position::first(first_record), durable_records, VERIFY_CHECKSUMS, &mut on_record)
    });
    let end = scanned.map_err(io_error_or_damage(dir, &last, &file))?.end;
    Ok(Contents { snapshot_bytes, segments, sealed_bytes, end })
}

/// Reads a segment that has a successor, and returns the length of its frames.
fn read_sealed(
    dir: &dyn Folder,
    first_record: u64,
    next_segment: u64,
    on_record: segment::Take<'_>,
) -> Result<usize, LogError> {
    let name = file_name(SEGMENT, first_record);
    let file = open_tracking_errors(dir, &name)?;
    // All records before `next_segment` must be there.
    let end = segment::scan(&file, Position::first(first_record), next_segment, VERIFY_CHECKSUMS, on_record)
        .map_err(io_error_or_damage(dir, &name, &file))?
        .end;
    if end.records != next_segment {
        let what =
            format!("it has records up to {}, and the next segment begins with {next_segment}", end.records);
        return Err(damage_error(dir, &name)(Damage { offset: end.offset, what }));
    }
    Ok(end.offset - HEADER_BYTES)
}

/// Checks the header of the last segment, and returns how many records are known to be durable. Every segment
/// is created with a header, so a blank one means that the file was emptied. A seal means that a later
/// segment is missing.
fn check_last_header(file: &dyn File) -> Result<u64, Damage> {
    let is_blank = file
        .read(0..HEADER_BYTES)
        .is_ok_and(|header| header.len() < HEADER_BYTES || header.iter().all(|it| *it == 0));
    // The header has two slots for the count, called marks, and the higher intact one is used.
    let what = match segment::marked_records(file)? {
        SEALED => "the segment that follows it is missing",
        _ if is_blank => "its marks are gone",
        durable_records => return Ok(durable_records),
    };
    Err(Damage { offset: 0, what: what.into() })
}

fn read_snapshot(dir: &dyn Folder, records: u64, replay: &mut dyn Replay) -> Result<u64, LogError> {
    let name = file_name(SNAPSHOT, records);
    let file = dir.open(&name).map_err(disk_error(dir, &name))?;
    snapshot_file::read(&*file, records, replay)
        .map_err(disk_error(dir, &name))?
        .map_err(damage_error(dir, &name))
}
