//! Reads files of a zip archive into memory. Nothing is extracted, so no name in an archive is ever used as a
//! path.
use std::io::Read;

use flate2::{Crc, read::DeflateDecoder};

/// A file in an archive, as the central directory describes it.
pub(crate) struct Entry {
    /// The path in the archive, with forward slashes.
    pub(crate) name: String,
    is_encrypted: bool,
    method: usize,
    crc: usize,
    compressed: usize,
    header: usize,
}

const DAMAGED: &str = "is not a zip file, or is damaged";
const ZIP64: &str = "is in the Zip64 format: unpack it first";

/// Lists the files of an archive (sections 4.3.12 and 4.3.16 of PKWARE's APPNOTE).
pub(crate) fn entries(archive: &[u8]) -> Result<Vec<Entry>, &'static str> {
    let end = archive.windows(4).rposition(|mark| mark == b"PK\x05\x06").ok_or(DAMAGED)?;
    let count = number(archive, end + 10, 2)?;
    let mut at = number(archive, end + 16, 4)?;
    if at == u32::MAX as usize {
        return Err(ZIP64);
    }
    let mut entries = Vec::new();
    for _ in 0..count {
        if bytes(archive, at, 4)? != b"PK\x01\x02" {
            return Err(DAMAGED);
        }
        let field = |offset, length| number(archive, at + offset, length);
        let name = String::from_utf8_lossy(bytes(archive, at + 46, field(28, 2)?)?).replace('\\', "/");
        entries.push(Entry {
            name,
            is_encrypted: field(8, 2)? & 1 == 1,
            method: field(10, 2)?,
            crc: field(16, 4)?,
            compressed: field(20, 4)?,
            header: field(42, 4)?,
        });
        at += 46 + field(28, 2)? + field(30, 2)? + field(32, 2)?;
    }
    entries.retain(|entry| !entry.name.ends_with('/'));
    Ok(entries)
}

impl Entry {
    /// Reads the file, but at most `max + 1` bytes of it, whatever size the archive claims.
    pub(crate) fn read(&self, archive: &[u8], max: usize) -> Result<Vec<u8>, &'static str> {
        if self.is_encrypted {
            return Err("is encrypted");
        }
        if [self.header, self.compressed].contains(&(u32::MAX as usize)) {
            return Err(ZIP64);
        }
        let header = bytes(archive, self.header, 30)?;
        let start = self.header + 30 + number(header, 26, 2)? + number(header, 28, 2)?;
        let stored = bytes(archive, start, self.compressed)?;
        let reader: Box<dyn Read + '_> = match self.method {
            0 => Box::new(stored),
            8 => Box::new(DeflateDecoder::new(stored)),
            _ => return Err("is not compressed with deflate: unpack it first"),
        };
        let mut content = Vec::new();
        reader.take(max as u64 + 1).read_to_end(&mut content).map_err(|_| "is damaged")?;
        let mut crc = Crc::new();
        crc.update(&content);
        if content.len() <= max && crc.sum() as usize != self.crc { Err("is damaged") } else { Ok(content) }
    }
}

fn bytes(archive: &[u8], at: usize, length: usize) -> Result<&[u8], &'static str> {
    archive.get(at..).and_then(|rest| rest.get(..length)).ok_or(DAMAGED)
}

/// Reads a little-endian number.
fn number(archive: &[u8], at: usize, length: usize) -> Result<usize, &'static str> {
    Ok(bytes(archive, at, length)?.iter().rev().fold(0, |number, byte| (number << 8) | usize::from(*byte)))
}
