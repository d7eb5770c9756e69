//! The byte layout of the write-ahead log: a checksummed [`Frame`] around each record, and the [`Mark`] that
//! counts the durable records.
use crc32c::crc32c;

/// Length of the payload (4 bytes), checksum of all else (4), number of the record (8), payload.
pub(crate) const HEADER: usize = 16;

/// Appends the frame of a record. Numbers are little-endian.
pub fn append(bytes: &mut Vec<u8>, number: u64, write_payload: impl FnOnce(&mut Vec<u8>)) {
    let start = bytes.len();
    bytes.resize(start + HEADER, 0);
    write_payload(bytes);
    let length = (bytes.len() - start - HEADER) as u32;
    bytes[start..start + 4].copy_from_slice(&length.to_le_bytes());
    bytes[start + 8..start + 16].copy_from_slice(&number.to_le_bytes());
    let sum = checksum(&bytes[start..]);
    bytes[start + 4..start + 8].copy_from_slice(&sum.to_le_bytes());
}

/// A frame that was read. `end` is where the next one begins.
#[derive(Debug)]
pub struct Frame<'a> {
    /// The encoded record, without the header of 16 bytes.
    pub payload: &'a [u8],
    /// An offset into the bytes that [`read`] was given.
    pub end: usize,
}

/// Reads the frame that begins here, if there is one. Without verification, only its length must make sense.
pub fn read(bytes: &[u8], start: usize, number: u64, verified: bool) -> Option<Frame<'_>> {
    let header = bytes.get(start..start + HEADER)?;
    let length = u32_at(header, 0) as usize;
    let end = start.checked_add(HEADER)?.checked_add(length)?;
    let frame = bytes.get(start..end)?;
    let is_sound = u32_at(header, 4) == checksum(frame) && header[8..] == number.to_le_bytes();
    let is_frame = if verified { is_sound } else { length > 0 };
    is_frame.then(|| Frame { payload: &frame[HEADER..], end })
}

/// Returns the length of the frame that begins with this header.
pub(crate) fn length(header: &[u8]) -> Option<usize> {
    (u32_at(header.get(..HEADER)?, 0) as usize).checked_add(HEADER)
}

fn checksum(frame: &[u8]) -> u32 {
    crc32c(&frame[8..]) ^ crc32c(&frame[..4])
}

fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes([bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]])
}

/// Says how many records are durable. It fits into one sector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    /// The count includes the records of all earlier segments.
    pub records: u64,
}

const MAGIC: &[u8; 8] = b"synodlog";

impl Mark {
    /// The length in bytes: a magic number (8), the count (8) and a CRC-32C (4).
    pub const LENGTH: usize = 20;

    /// Encodes the mark with its checksum. Numbers are little-endian.
    pub fn to_bytes(self) -> [u8; Mark::LENGTH] {
        let mut bytes = [0; Mark::LENGTH];
        bytes[..8].copy_from_slice(MAGIC);
        bytes[8..16].copy_from_slice(&self.records.to_le_bytes());
        let sum = crc32c(&bytes[..16]);
        bytes[16..].copy_from_slice(&sum.to_le_bytes());
        bytes
    }

    /// Parses a mark. Returns `None` if it is missing or damaged.
    pub fn from_bytes(bytes: &[u8]) -> Option<Mark> {
        let (mark, sum) = bytes.get(..Mark::LENGTH)?.split_at(16);
        let records = u64::from_le_bytes(mark.strip_prefix(MAGIC)?.try_into().ok()?);
        (sum == crc32c(mark).to_le_bytes()).then_some(Mark { records })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Data folders hold these checksums, so they must never change.
    #[test]
    fn checksums_are_crc_32c() {
        let mut frame = Vec::new();
        append(&mut frame, 7, |payload| payload.extend(b"123456789"));
        assert_eq!(u32_at(&frame, 4), 0x7b3a_b83c);
        assert_eq!(u32_at(&Mark { records: 7 }.to_bytes(), 16), 0x41a1_677b);
    }
}
