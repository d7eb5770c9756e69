//! Reads the snapshot and the segments of a data folder, and changes nothing.
//!
//! A *sealed* segment has a successor, and so must be complete. The last one must have the records that its marks have *promised* to be
//! durable, and may end in a torn one. The marks are the segment's header, and its records follow from the offset `FRAMES` on.
use super::{
    SEALED, SEGMENT, SNAPSHOT, damage_error, disk_error, file_name, file_numbers, io_error_or_damage,
    open_tracking_errors,
};
use crate::{
    File, Folder, LogError, Replay,
    segment::{self, Damage, FRAMES, Position},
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

/// Remembers whether `replay` has refused a frame. That frame's checksum was right, so the disk is not at fault.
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

/// Replays the snapshot and all later records. `names` lists the folder, and `snapshot` is the number of records that the snapshot covers.
pub(super) fn read_all(
    dir: &dyn Folder,
    names: &[String],
    snapshot: Option<u64>,
    replay: &mut dyn Replay,
) -> Result<Contents, LogError> {
    let snapshot_bytes = snapshot.map_or(Ok(0), |records| read_snapshot(dir, records, replay))?;
    let mut first = snapshot.unwrap_or(0);
    let segments: Vec<u64> = file_numbers(names, SEGMENT).into_iter().filter(|it| *it >= first).collect();
    if segments.first() != Some(&first) {
        return Err(damage_error(dir, &file_name(SEGMENT, first))(Damage {
            offset: 0,
            what: "it is missing".into(),
        }));
    }
    let mut take = |content: &[u8]| replay.record(content);
    let mut sealed_bytes = 0;
    for &next in &segments[1..] {
        sealed_bytes += read_sealed(dir, first, next, &mut take)?;
        first = next;
    }
    let last = file_name(SEGMENT, first);
    let file = open_tracking_errors(dir, &last)?;
    let scanned = check_last(&file).and_then(|promised| {
        segment::scan(&file, Position::first(first), promised, VERIFY_CHECKSUMS, &mut take)
    });
    let end = scanned.map_err(io_error_or_damage(dir, &last, &file))?.end;
    Ok(Contents { snapshot_bytes, segments, sealed_bytes, end })
}

/// Reads a segment that has a successor, and returns the length of its frames.
fn read_sealed(dir: &dyn Folder, first: u64, next: u64, take: segment::Take<'_>) -> Result<usize, LogError> {
    let name = file_name(SEGMENT, first);
    let file = open_tracking_errors(dir, &name)?;
    // All records before `next` must be there.
    let end = segment::scan(&file, Position::first(first), next, VERIFY_CHECKSUMS, take)
        .map_err(io_error_or_damage(dir, &name, &file))?
        .end;
    if end.records != next {
        let what = format!("it has records up to {}, and the next segment begins with {next}", end.records);
        return Err(damage_error(dir, &name)(Damage { offset: end.offset, what }));
    }
    Ok(end.offset - FRAMES)
}

/// Checks the marks of the last segment. Every segment is created with marks, so blank ones mean that the file was emptied. A seal means
/// that a later segment is missing. Returns how many records were promised.
fn check_last(file: &dyn File) -> Result<u64, Damage> {
    let is_blank =
        file.read(0..FRAMES).is_ok_and(|marks| marks.len() < FRAMES || marks.iter().all(|it| *it == 0));
    let what = match segment::promised(file)? {
        SEALED => "the segment that follows it is missing",
        _ if is_blank => "its marks are gone",
        promised => return Ok(promised),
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
