//! The write-ahead log of one memtable: a segment of `synod-runtime-log`, with one frame for each batch.
//!
//! A frame's number is the sequence number of its batch. The two marks at the start of the file say which
//! batches were synced, so recovery can tell a damaged frame from one that a crash has torn.
use synod_runtime_log::{
    frame::{self, Mark},
    segment::{self, HEADER_BYTES, SECTOR},
};

use crate::{
    error::Result,
    files::{Files, LOG, NamedFile},
    memtable::Memtable,
};

/// The manifest's record of a log.
#[derive(Clone, Copy)]
pub(crate) struct LogId {
    pub(crate) number: u64,
    pub(crate) first_sequence: u64,
}

pub(crate) struct Wal {
    pub(crate) id: LogId,
    pub(crate) next_sequence: u64,
    file: NamedFile,
    /// The offset of the next frame.
    end: usize,
    /// Each frame is built here, which saves an allocation.
    buffer: Vec<u8>,
    needs_sync: bool,
}

impl Wal {
    /// Creates a log whose marks are durable, so that an emptied file is never taken for a new log.
    pub(crate) fn create(files: &mut Files, first_sequence: u64) -> Result<Wal> {
        let (number, mut file) = files.create(LOG)?;
        let mut marks = [0; SECTOR + Mark::LENGTH];
        for at in [0, SECTOR] {
            marks[at..][..Mark::LENGTH].copy_from_slice(&Mark { records: first_sequence }.to_bytes());
        }
        file.write(0, &marks)?;
        file.sync()?;
        let id = LogId { number, first_sequence };
        Ok(Wal {
            id,
            next_sequence: first_sequence,
            file,
            end: HEADER_BYTES,
            buffer: Vec::new(),
            needs_sync: false,
        })
    }

    /// Appends a batch as one frame, so that a crash leaves it whole or absent. Returns its sequence number.
    ///
    /// The operating system gets the frame at once, so that it outlives the process.
    pub(crate) fn append(&mut self, batch: &[u8]) -> Result<u64> {
        let sequence = self.next_sequence;
        self.buffer.clear();
        frame::append(&mut self.buffer, sequence, |payload| payload.extend_from_slice(batch));
        self.file.write(self.end, &self.buffer)?;

        self.end += self.buffer.len();
        self.needs_sync = true;
        self.next_sequence += 1;
        Ok(sequence)
    }

    pub(crate) fn sync(&mut self) -> Result<()> {
        if self.needs_sync {
            self.file.sync()?;
            // A disk may reorder the writes of one sync, so the marks follow it.
            self.file.change(|file| segment::mark(file, self.next_sequence))?;
            self.needs_sync = false;
        }
        Ok(())
    }
}

/// Applies the batches of a log up to its first broken frame, and returns the next sequence number. All
/// batches below `required` and below the marks must be there.
pub(crate) fn replay(file: &NamedFile, id: LogId, required: u64, memtable: &mut Memtable) -> Result<u64> {
    let bytes = file.read(0..usize::MAX)?;
    let marks = [0, SECTOR].into_iter().filter_map(|at| Mark::from_bytes(bytes.get(at..)?));
    let synced =
        marks.map(|mark| mark.records).max().ok_or_else(|| file.damaged(0, "both marks are damaged"))?;
    let mut sequence = id.first_sequence;
    let mut offset = HEADER_BYTES;
    while let Some(frame) = frame::read(&bytes, offset, sequence, true) {
        memtable
            .apply(sequence, frame.payload)
            .ok_or_else(|| file.damaged(offset, "a batch is malformed"))?;
        sequence += 1;
        offset = frame.end;
    }
    if sequence < synced.max(required) {
        return Err(file.damaged(offset, &format!("batch {sequence} was synced, but is damaged or missing")));
    }
    Ok(sequence)
}
