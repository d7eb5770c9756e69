//! Reads a history or a log as text. It may be gzipped, and have any line endings.
use std::{
    fs,
    io::{self, Read},
    path::Path,
};

use flate2::read::MultiGzDecoder;

use super::refusal::Refusal;

/// Reads the whole file; `-` stands for standard input.
pub(super) fn read(path: &Path) -> Result<String, Refusal> {
    let mut bytes = Vec::new();
    if path == Path::new("-") {
        io::stdin().read_to_end(&mut bytes).map_err(unreadable)?;
    } else {
        bytes = fs::read(path).map_err(unreadable)?;
    }
    text_of(bytes, synod_cli_encoding::decode)
}

/// Unpacks and decodes the contents of a file.
pub(crate) fn text_of(bytes: Vec<u8>, decode: fn(Vec<u8>) -> io::Result<String>) -> Result<String, Refusal> {
    let text = decode(unpacked(bytes)?).map_err(|error| match error.kind() {
        io::ErrorKind::OutOfMemory => Refusal::TooLarge,
        _ => Refusal::NoText(error.to_string()),
    })?;
    // Spreadsheets save lines with this end alone if they are asked for the format of old Macintoshes.
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

/// Decompresses gzip, and refuses other packed formats by name.
fn unpacked(mut bytes: Vec<u8>) -> Result<Vec<u8>, Refusal> {
    if bytes.starts_with(&[0x1F, 0x8B]) {
        bytes = unzipped(&bytes).map_err(|error| match error.kind() {
            io::ErrorKind::OutOfMemory => Refusal::TooLarge,
            _ => Refusal::NoText(format!("it is gzipped, and damaged: {error}; make it again")),
        })?;
    }
    let has = |name: &[u8]| bytes.windows(name.len()).take(HEAD).any(|part| part == name);
    if bytes.starts_with(b"PK") && (has(b"[Content_Types].xml") || has(b"opendocument.spreadsheet")) {
        return Err(Refusal::NoText("it is a spreadsheet; save it as CSV".to_owned()));
    }
    for (magic, what) in PACKED {
        if bytes.starts_with(magic) {
            return Err(Refusal::NoText(format!(
                "it is compressed with {what}, and only gzip is supported; decompress it"
            )));
        }
    }
    Ok(bytes)
}

/// The names of a spreadsheet's first parts stand at its beginning.
const HEAD: usize = 10_000;

const PACKED: [(&[u8], &str); 4] =
    [(b"PK\x03\x04", "zip"), (b"BZh", "bzip2"), (b"\xFD7zXZ", "xz"), (b"\x28\xB5\x2F\xFD", "zstd")];

fn unreadable(error: io::Error) -> Refusal {
    if error.kind() == io::ErrorKind::OutOfMemory { Refusal::TooLarge } else { Refusal::Unreadable(error) }
}

fn unzipped(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut unzipped = Vec::new();
    MultiGzDecoder::new(bytes).read_to_end(&mut unzipped)?;
    Ok(unzipped)
}
