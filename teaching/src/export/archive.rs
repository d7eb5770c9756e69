//! Writes a zip file (sections 4.3.7, 4.3.12 and 4.3.16 of PKWARE's APPNOTE). The same files give the same
//! bytes.
use std::{
    collections::BTreeMap,
    io::{self, Write},
};

use flate2::{Compression, Crc, write::DeflateEncoder};

/// Version 2.0 of the format has deflate.
const VERSION: u16 = 20;
const MADE_ON_UNIX: u16 = 3 << 8;
const NAMES_IN_UTF8: u16 = 1 << 11;
const DEFLATE: u16 = 8;
/// The date of every file is 1 January 2001.
const DATE: u16 = (21 << 9) | (1 << 5) | 1;

/// Packs contents by their paths. A file that begins with `#!` is executable.
pub(super) fn zipped(files: &BTreeMap<String, Vec<u8>>) -> io::Result<Vec<u8>> {
    let mut archive = Vec::new();
    let mut directory = Vec::new();
    for (name, bytes) in files {
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(bytes)?;
        let packed = encoder.finish()?;
        let mut crc = Crc::new();
        crc.update(bytes);

        // The header before a file and its entry in the directory both have these fields.
        let mut fields = [VERSION, NAMES_IN_UTF8, DEFLATE, 0, DATE].map(u16::to_le_bytes).concat();
        fields.extend([crc.sum().to_le_bytes(), long(packed.len())?, long(bytes.len())?].concat());
        fields.extend([short(name.len())?, short(0)?].concat());

        let mode: u32 = if bytes.starts_with(b"#!/") { 0o100_755 } else { 0o100_644 };
        directory.extend(b"PK\x01\x02");
        directory.extend((MADE_ON_UNIX | VERSION).to_le_bytes());
        directory.extend(&fields);
        // An entry has no comment, is on the first disk, and has no internal attributes.
        directory.extend([0; 6]);
        directory.extend([(mode << 16).to_le_bytes(), long(archive.len())?].concat());
        directory.extend(name.as_bytes());

        archive.extend([b"PK\x03\x04".as_slice(), &fields, name.as_bytes(), &packed].concat());
    }
    let count = short(files.len())?;
    let place = [long(directory.len())?, long(archive.len())?].concat();
    archive.extend(directory);
    archive.extend([b"PK\x05\x06".as_slice(), &[0; 4], &count, &count, &place, &[0; 2]].concat());
    Ok(archive)
}

fn short(number: usize) -> io::Result<[u8; 2]> {
    u16::try_from(number).map(u16::to_le_bytes).map_err(io::Error::other)
}

fn long(number: usize) -> io::Result<[u8; 4]> {
    u32::try_from(number).map(u32::to_le_bytes).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reader_of_submissions_gets_the_same_files_back() {
        let files = BTreeMap::from([("a/größe".into(), vec![7; 5_000]), ("empty".into(), Vec::new())]);
        let archive = zipped(&files).unwrap();
        let entries = crate::zip::entries(&archive).unwrap();
        let read = entries.iter().map(|entry| (entry.name.clone(), entry.read(&archive, 5_000).unwrap()));
        assert_eq!(read.collect::<BTreeMap<_, _>>(), files);
    }
}
