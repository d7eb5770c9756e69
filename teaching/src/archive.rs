//! Writes a zip file. The same files give the same bytes.
use std::{
    collections::BTreeMap,
    io::{self, Cursor, Write},
};

use zip::{ZipWriter, write::SimpleFileOptions};

/// Packs contents by their paths. A file that begins with `#!` is executable.
pub(crate) fn zipped(files: &BTreeMap<String, Vec<u8>>) -> io::Result<Vec<u8>> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        let mode = if bytes.starts_with(b"#!/") { 0o755 } else { 0o644 };
        let options = SimpleFileOptions::DEFAULT.compression_level(Some(1)).unix_permissions(mode);
        archive.start_file(name, options)?;
        archive.write_all(bytes)?;
    }
    Ok(archive.finish()?.into_inner())
}
