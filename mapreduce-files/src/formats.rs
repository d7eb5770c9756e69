//! Detects binary formats by their first bytes. Otherwise a job would silently read them as text.
use std::path::Path;

use crate::error::Error;

/// The number of bytes to inspect. A tar archive has its magic number at byte 257.
pub(crate) const HEAD: usize = 512;

/// A supported compression format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Packing {
    Gzip,
    Zstd,
}

impl Packing {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Packing::Gzip => "gzip",
            Packing::Zstd => "zstd",
        }
    }
}

/// The magic number and name of each compression format, and the command that decompresses it.
const PACKED: [(&[u8], &str, &str); 10] = [
    (b"\xFD7zXZ", "xz", "xz -dc"),
    (b"\x5D\0\0", "lzma", "xz -dc"),
    (b"LZIP\x01", "lzip", "lzip -dc"),
    (b"\x04\x22\x4D\x18", "lz4", "lz4 -dc"),
    (b"\xFF\x06\0\0sNaPpY", "snappy", "snzip -dc"),
    (b"\x1F\x9D", "compress", "gzip -dc"),
    (b"PK\x03\x04", "zip", "unzip -p"),
    (b"7z\xBC\xAF\x27\x1C", "7-Zip", "7z x -so"),
    (b"Rar!\x1A\x07", "rar", "unrar p -inul"),
    (b"\x89LZO\0", "lzop", "lzop -dc"),
];

/// The magic numbers of binary record formats.
const BINARY: [(&[u8], &str); 3] =
    [(b"Obj\x01", "an Avro file"), (b"PAR1\x15", "a Parquet file"), (b"ORC\x0A", "an ORC file")];

/// Returns the file's compression format, if it has one.
///
/// # Errors
/// Fails if the format is not supported.
pub(crate) fn packing(path: &Path, head: &[u8]) -> Result<Option<Packing>, Error> {
    match head {
        [0x1F, 0x8B, ..] => return Ok(Some(Packing::Gzip)),
        [0x28, 0xB5, 0x2F, 0xFD, ..] => return Ok(Some(Packing::Zstd)),
        _ => {}
    }
    let bzip2 = (&b"BZh"[..], "bzip2", "bzip2 -dc");
    let is_bzip2 = matches!(head, [b'B', b'Z', b'h', b'1'..=b'9', 0x31 | 0x17, ..]);
    let known = PACKED.iter().find(|(start, ..)| head.starts_with(start));
    let Some((_, by, unpack)) = known.or(is_bzip2.then_some(&bzip2)) else { return Ok(None) };
    Err(Error::Usage(format!(
        "{}: it is compressed with {by}, but only gzip and zstd are supported: unpack it, or give the text on standard input, \
         `{unpack} FILE | … -`",
        path.display()
    )))
}

/// # Errors
/// Fails if these are the first bytes of a binary file, or of text that is not UTF-8.
pub(crate) fn check_text(path: &Path, head: &[u8]) -> Result<(), Error> {
    let path = path.display();
    let refuse = |why: String| Err(Error::Usage(format!("{path}: {why}")));
    if head.get(257..262) == Some(b"ustar") {
        return refuse(
            "it is a tar archive, with other files in it: `tar -xf FILE -C FOLDER` unpacks it, and the folder can be the input".into(),
        );
    }
    let sequence = (&b"SEQ"[..], "a SequenceFile of Hadoop");
    let is_sequence = matches!(head, [b'S', b'E', b'Q', 1..=6, ..]);
    let binary = BINARY.iter().find(|(start, _)| head.starts_with(start));
    if let Some((_, what)) = binary.or(is_sequence.then_some(&sequence)) {
        return refuse(format!("it is {what}, and jobs read lines of text: write its records as text first"));
    }
    if let Some(name) = wide(head) {
        return refuse(format!(
            "it is UTF-16, as some Windows programs write it, and jobs read UTF-8: `iconv -f {name} -t UTF-8 FILE` converts it"
        ));
    }
    Ok(())
}

/// Detects UTF-16, and returns the name of the encoding. Its letters have two bytes each, so a job would
/// match no words. Without a byte order mark, it is detected by its zeros: in most European languages, every
/// other byte is zero.
fn wide(head: &[u8]) -> Option<&'static str> {
    if head.starts_with(b"\xFF\xFE") || head.starts_with(b"\xFE\xFF") {
        return Some("UTF-16");
    }
    let units = head.as_chunks::<2>().0;
    let zeros = |index: usize| units.iter().filter(|unit| unit[index] == 0 && unit[1 - index] != 0).count();
    let is_most = |zeros: usize| units.len() >= 2 && zeros * 4 >= units.len() * 3;
    match [0, 1].map(zeros) {
        [_, low] if is_most(low) => Some("UTF-16LE"),
        [high, _] if is_most(high) => Some("UTF-16BE"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_no_text_is_refused_with_a_remedy() {
        let refused = |head: &[u8]| {
            let path = Path::new("file");
            packing(path, head).and_then(|_| check_text(path, head)).err().map(|error| error.to_string())
        };
        let wide = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
        let mut tar = b"a.txt".to_vec();
        tar.resize(257, 0);
        tar.extend_from_slice(b"ustar\x0000");
        for (head, says) in [
            (&b"\xFD7zXZ\0"[..], "xz -dc"),
            (b"\x5D\0\0\x80\0\xFF", "compressed with lzma"),
            (b"BZh91AY&SY", "bzip2 -dc"),
            (&tar, "tar -xf"),
            (b"SEQ\x06\x19org", "a SequenceFile"),
            (&wide("a b\n"), "UTF-16LE"),
            (b"\0a\0 \0b\0\n", "UTF-16BE"),
            (&wide("\u{feff}a"), "UTF-16"),
        ] {
            let error = refused(head).unwrap_or_default();
            assert!(error.starts_with("file: ") && error.contains(says), "{head:?}: {error}");
        }
        for text in [
            &b""[..],
            b"a",
            b"a\0",
            b"BZh9 is how it begins",
            b"SEQ 1\n",
            b"a b\0c d\0",
            b"caf\xe9 \xff\0\r\n",
            &[0; 512],
        ] {
            assert_eq!(refused(text), None, "{text:?}");
        }
    }
}
