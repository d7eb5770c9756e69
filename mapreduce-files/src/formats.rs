//! Detects binary formats by their first bytes. Otherwise a job would silently read them as text.
use std::path::Path;

use flate2::{Decompress, FlushDecompress, Status};
use memchr::memmem;

use crate::error::Error;

/// The number of bytes to inspect. A tar archive has its magic number at byte 257.
pub(crate) const HEAD: usize = 4096;

/// A supported compression format or encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Packing {
    Gzip,
    /// The format of zlib, which Hadoop's default codec writes to `.deflate` files.
    Deflate,
    Zstd,
    /// Excel's "Unicode text" and the redirections of Windows PowerShell have this encoding.
    Utf16,
}

impl Packing {
    /// Returns the format of data that begins with these bytes, if it is a supported one.
    pub(crate) fn of(head: &[u8]) -> Option<Packing> {
        match head {
            [0x1F, 0x8B, ..] => Some(Packing::Gzip),
            // The second form is a skippable frame, with which each file of `pzstd` begins.
            [0x28, 0xB5, 0x2F, 0xFD, ..] | [0x50..=0x5F, 0x2A, 0x4D, 0x18, ..] => Some(Packing::Zstd),
            // This is the byte order mark of UTF-32.
            [0xFF, 0xFE, 0, 0, ..] => None,
            _ if has_doubtful_mark(head) => None,
            [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..] => Some(Packing::Utf16),
            _ => is_zlib(head).then_some(Packing::Deflate),
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Packing::Gzip => "gzip",
            Packing::Deflate => "deflate",
            Packing::Zstd => "zstd",
            Packing::Utf16 => "UTF-16",
        }
    }
}

/// The byte order mark of UTF-16 is also two letters of Latin-1. A line feed in UTF-16 has a zero beside it.
fn has_doubtful_mark(head: &[u8]) -> bool {
    let has_mark = matches!(head, [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..]);
    has_mark && head.contains(&b'\n') && !head.iter().any(is_control)
}

/// The header of zlib has only two bytes, and text such as `x^2` begins with a valid one. So the head is also
/// decompressed on trial.
fn is_zlib(head: &[u8]) -> bool {
    let Some(header) = head.first_chunk() else { return false };
    if header[0] & 0x8F != 8 || !u16::from_be_bytes(*header).is_multiple_of(31) {
        return false;
    }

    let mut trial = Decompress::new(true);
    let mut text = vec![0; 16 * HEAD];
    let is_usual_header = matches!(header, [0x78, 0x01 | 0x9C | 0xDA]);
    match trial.decompress(head, &mut text, FlushDecompress::None) {
        Ok(Status::StreamEnd) => true,
        Ok(_) if is_utf8(head) => false,
        Ok(_) => is_usual_header || is_binary(head) || trial.total_out() == text.len() as u64,
        Err(_) => false,
    }
}

/// The magic number and name of each compression format, and the command that decompresses it.
const PACKED: [(&[u8], &str, &str); 11] = [
    (b"\xFD7zXZ\0", "xz", "xz -dc"),
    (b"\x5D\0\0", "lzma", "xz -dc"),
    (b"\x04\x22\x4D\x18", "lz4", "lz4 -dc"),
    (b"\x02\x21\x4C\x18", "lz4", "lz4 -dc"),
    (b"\xFF\x06\0\0sNaPpY", "snappy", "snzip -dc"),
    (b"\x82SNAPPY\0", "snappy", "snzip -dc"),
    (b"\x1F\x9D", "compress", "gzip -dc"),
    (b"PK\x03\x04", "zip", "unzip -p"),
    (b"7z\xBC\xAF\x27\x1C", "7-Zip", "7z x -so"),
    (b"Rar!\x1A\x07", "rar", "unrar p -inul"),
    (b"\x89LZO\0", "lzop", "lzop -dc"),
];

const HADOOP_TEXT: &str = "hadoop fs -text";

/// The extension, name and command of each compression format that has no magic number.
const PACKED_BY_NAME: [(&str, &str, &str); 5] = [
    ("snappy", "snappy", HADOOP_TEXT),
    ("lz4", "lz4", HADOOP_TEXT),
    ("lzo", "lzo", HADOOP_TEXT),
    ("lzo_deflate", "lzo", HADOOP_TEXT),
    ("br", "brotli", "brotli -dc"),
];

/// Office documents are zip archives, but what they unpack to is not their text.
const OFFICE_EXTENSIONS: [&str; 8] = ["xlsx", "xlsm", "xlsb", "docx", "pptx", "ods", "odt", "odp"];

/// Checks the first bytes of what a job is about to read as text. `outer` is the format that they were
/// unpacked from.
///
/// # Errors
/// Fails if they have the signature of another format, or are text that is not UTF-8.
pub(crate) fn check_signature(path: &Path, head: &[u8], outer: Option<Packing>) -> Result<(), Error> {
    let refuse = |why: String| Err(Error::Usage(format!("{}: {why}", path.display())));
    if is_office_document(path, head) {
        return refuse(
            "it is an office document, and jobs read lines of text: save it as CSV or text".into(),
        );
    }
    if let Some((by, unpack)) = compression(head) {
        return refuse(unsupported(by, unpack, outer));
    }
    if matches!(head.get(257..265), Some(b"ustar\x0000" | b"ustar  \0")) {
        return refuse(
            "it is a tar archive, with other files in it: `tar -xf FILE -C FOLDER` unpacks it, and the folder can be the input".into(),
        );
    }
    if let Some(what) = record_format(head) {
        return refuse(format!("it is {what}, and jobs read lines of text: write its records as text first"));
    }
    if let Some(name) = wide(head) {
        let encoding = name.trim_end_matches(['L', 'B', 'E']);
        return refuse(format!(
            "it is {encoding}, as some Windows programs write it, and jobs read UTF-8: `iconv -f {name} -t UTF-8 FILE` converts it"
        ));
    }
    Ok(())
}

fn is_office_document(path: &Path, head: &[u8]) -> bool {
    // Excel and Word wrote this format until 2007.
    if head.starts_with(b"\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1") {
        return true;
    }
    let extension = path.extension().unwrap_or_default();
    let is_named = OFFICE_EXTENSIONS.iter().any(|name| extension.eq_ignore_ascii_case(name));
    head.starts_with(b"PK\x03\x04") && (is_named || memmem::find(head, b"[Content_Types].xml").is_some())
}

/// Returns the name of an unsupported compression format, and the command that decompresses it.
fn compression(head: &[u8]) -> Option<(&'static str, &'static str)> {
    match head {
        // These magic numbers could begin a text, so the bytes after them have to fit as well.
        [b'B', b'Z', b'h', b'1'..=b'9', block @ ..]
            if block.starts_with(b"1AY&SY") || block.starts_with(b"\x17\x72\x45\x38\x50\x90") =>
        {
            Some(("bzip2", "bzip2 -dc"))
        }
        [b'L', b'Z', b'I', b'P', 1, _, 0, ..] => Some(("lzip", "lzip -dc")),
        _ => PACKED.iter().find(|(start, ..)| head.starts_with(start)).map(|(_, by, unpack)| (*by, *unpack)),
    }
}

/// Names a binary record format. Each magic number is a word, which a text may follow with a line feed or
/// with Hive's separator `\x01`, so the word alone proves nothing.
fn record_format(head: &[u8]) -> Option<&'static str> {
    match head {
        [b'O', b'b', b'j', 1, rest @ ..] if memmem::find(rest, b"\x16avro.schema").is_some() => {
            Some("an Avro file")
        }
        [b'P', b'A', b'R', b'1', 0x15, ..] => Some("a Parquet file"),
        [b'O', b'R', b'C', _, 0, 0, ..] => Some("an ORC file"),
        [b'O', b'R', b'C', b'\n', rest @ ..] if rest.iter().take(32).any(|byte| *byte == 0) => {
            Some("an ORC file")
        }
        [b'S', b'E', b'Q', 4..=6, ..] => Some("a SequenceFile of Hadoop"),
        _ => None,
    }
}

/// Checks bytes that have passed [`check_signature`]. This is a guess, so the user can turn it off.
///
/// # Errors
/// Fails if the bytes or the name of the file suggest binary data.
pub(crate) fn check_text(path: &Path, head: &[u8], outer: Option<Packing>) -> Result<(), Error> {
    let extension = path.extension().unwrap_or_default();
    // Short compressed data may look like text, so its name counts for more than its bytes.
    let is_long_text = head.len() >= 256 && is_utf8(head) && !head.iter().any(is_control);
    let name_counts = outer.is_none() && !head.is_empty() && !is_long_text;
    let is_named = |name: &str| name_counts && extension.eq_ignore_ascii_case(name);
    let why = if let Some((_, by, unpack)) = PACKED_BY_NAME.iter().find(|(name, ..)| is_named(name)) {
        unsupported(by, unpack, outer)
    } else if is_named("deflate") {
        "it is damaged, or is raw deflate without the zlib header that Hadoop writes: unpack it".into()
    } else if is_hadoop_block(head) {
        unsupported("snappy, lz4 or lzo in Hadoop's blocks", HADOOP_TEXT, outer)
    } else if matches!(head, [b'%', b'P', b'D', b'F', b'-', b'1' | b'2', b'.', _, b'\r' | b'\n', ..]) {
        "it is a PDF document, and jobs read lines of text: `pdftotext FILE` converts it".into()
    } else if has_doubtful_mark(head) {
        "it begins like UTF-16, but its line feeds are single bytes: convert it to UTF-8 with `iconv`".into()
    } else if is_binary(head) {
        "it is binary data, and jobs read lines of text: convert it, or leave it out".into()
    } else if let Some(doubt) = doubt(head) {
        doubt.into()
    } else {
        return Ok(());
    };
    Err(not_text(path, &why))
}

/// Builds the refusal of an input that `--allow-binary` would read.
pub(crate) fn not_text(path: &Path, why: &str) -> Error {
    Error::Usage(format!("{}: {why}; --allow-binary reads its bytes as they are", path.display()))
}

/// Says why the bytes are unlike text in ASCII and the encodings that extend it, if they are.
fn doubt(head: &[u8]) -> Option<&'static str> {
    if head.len() < 16 || is_utf8(head) {
        return None;
    }
    if is_ebcdic(head) {
        return Some("it seems to be EBCDIC, which `iconv -f IBM037 -t UTF-8 FILE` converts");
    }

    // One in 16 random bytes is a control character that neither separates fields nor drives a terminal.
    let rare = head.iter().filter(|byte| matches!(byte, 4..=6 | 0x0E..=0x19 | 0x7F)).count();
    let middle = head[head.len() / 2];
    let repeats = head.iter().filter(|byte| **byte == middle).count();
    let is_filler = !middle.is_ascii() && repeats * 4 >= head.len() * 3 && !head.contains(&b'\n');
    if rare * 64 >= head.len() || is_filler {
        return Some("it seems to be binary data: convert it, or leave it out");
    }
    None
}

/// EBCDIC has other bytes than ASCII for the space and the line feed, and its letters lie in short ranges.
fn is_ebcdic(head: &[u8]) -> bool {
    if head.contains(&b' ') || head.contains(&b'\n') {
        return false;
    }
    let is_letter = |byte: u8| matches!((byte >> 4, byte & 15), (8..=10 | 12..=14, 1..=9) | (15, 0..=9));
    let is_sign = |byte: u8| matches!(byte, 0x4B..=0x50 | 0x5A..=0x61 | 0x6C..=0x6F | 0x7A..=0x7F);
    // These are the tab, the line endings, the space and the comma.
    let is_separator = |byte: u8| matches!(byte, 0x05 | 0x15 | 0x25 | 0x40 | 0x6B);

    let usual = head.iter().filter(|&&byte| is_letter(byte) || is_sign(byte) || is_separator(byte)).count();
    // The wide space of Shift-JIS is 0x81 0x40.
    let separators = head.windows(2).filter(|pair| pair[0] != 0x81 && is_separator(pair[1])).count();
    usual * 6 >= head.len() * 5 && separators * 32 >= head.len()
}

fn unsupported(by: &str, unpack: &str, outer: Option<Packing>) -> String {
    const SUPPORTED: &str = "only gzip, deflate and zstd are supported";
    match outer.map(Packing::name) {
        None => format!(
            "it is compressed with {by}, but {SUPPORTED}: unpack it, or give the text on standard input, `{unpack} FILE | … -`"
        ),
        Some(outer) => format!(
            "inside its {outer} data it is compressed with {by}, but {SUPPORTED}: unpack both, the inner one with `{unpack}`"
        ),
    }
}

/// Hadoop's block codecs begin with two lengths: that of a block's text, and that of its first compressed
/// chunk.
fn is_hadoop_block(head: &[u8]) -> bool {
    let [text, packed, ..] = head.as_chunks().0 else { return false };
    let [text, packed] = [text, packed].map(|length| u32::from_be_bytes(*length));
    (1..1 << 24).contains(&text) && (1..=text + text / 6 + 64).contains(&packed)
}

/// Text may have control characters, such as the separators of Hive, the colours of a log or the zeros of
/// `find -print0`, but it has few kinds of them. Binary data has many, and is rarely valid UTF-8.
fn is_binary(head: &[u8]) -> bool {
    let seen = head.iter().copied().filter(is_control).fold(0u32, |seen, byte| seen | 1 << byte);
    seen.count_ones() >= if is_utf8(head) { 10 } else { 4 }
}

/// White space and the escape character do not count.
fn is_control(byte: &u8) -> bool {
    !matches!(byte, b'\t'..=b'\r' | 0x1B | 0x20..)
}

/// The head may end in the middle of a character.
fn is_utf8(head: &[u8]) -> bool {
    str::from_utf8(head).err().is_none_or(|error| error.error_len().is_none())
}

/// Detects UTF-32, or UTF-16 without a byte order mark, and returns the name of the encoding. Its letters
/// have several bytes each, so a job would match no words. It is detected by its zeros: in most European
/// languages, only one byte of a letter is not zero.
fn wide(head: &[u8]) -> Option<&'static str> {
    if head.starts_with(b"\xFF\xFE\0\0") || head.starts_with(b"\0\0\xFE\xFF") {
        return Some("UTF-32");
    }
    let head = &head[..head.len().min(512)];
    let letters = head.as_chunks::<4>().0;
    for (name, read) in [("UTF-32LE", u32::from_le_bytes as fn(_) -> _), ("UTF-32BE", u32::from_be_bytes)] {
        if letters.len() >= 4
            && letters.iter().all(|letter| (9..=u32::from(char::MAX)).contains(&read(*letter)))
        {
            return Some(name);
        }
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
            assert_eq!(Packing::of(head), None);
            check_signature(path, head, None)
                .and_then(|()| check_text(path, head, None))
                .err()
                .map(|error| error.to_string())
        };
        let wide = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
        let mut tar = b"a.txt".to_vec();
        tar.resize(257, 0);
        tar.extend_from_slice(b"ustar\x0000");
        for (head, says) in [
            (&b"\xFD7zXZ\0"[..], "xz -dc"),
            (b"\x5D\0\0\x80\0\xFF", "compressed with lzma"),
            (b"BZh91AY&SY", "bzip2 -dc"),
            (b"BZh9\x17\x72\x45\x38\x50\x90\0\0\0\0", "bzip2 -dc"),
            (b"LZIP\x01\x0C\0\x30", "lzip -dc"),
            (&tar, "tar -xf"),
            (&[&tar[..257], b"ustar  \0"].concat(), "tar -xf"),
            (b"ORC\x0A\x06\x12\x04\x08\x05\x50\0", "an ORC file"),
            (b"ORC\x11\0\0\x0A\x06", "an ORC file"),
            (b"Obj\x01\x04\x16avro.schema", "an Avro file"),
            (b"PK\x03\x04\x14\0[Content_Types].xml", "save it as CSV"),
            (b"%PDF-1.4\n1 0 obj\n", "pdftotext"),
            (b"\xFE\xFF and more\n", "begins like UTF-16"),
            (b"SEQ\x06\x19org", "a SequenceFile"),
            (&wide("a b\n"), "UTF-16LE"),
            (b"\0a\0 \0b\0\n", "UTF-16BE"),
            (b"\xFF\xFE\0\0a\0\0\0", "UTF-32"),
            (b"\0\0\0a\0\0\0 \0\0\0b\0\0\0\n", "UTF-32BE"),
            (b"\x02\x21\x4C\x18\x0A\0\0\0", "lz4 -dc"),
            (b"\0\0\0\x09\0\0\0\x0B\x09\x20an error\n", "hadoop fs -text"),
            (b"\x89PNG\r\n\x1A\n\0\0\0\rIHDR\0\0\x01\0\0\0\x01\0\x08\x06", "binary data"),
        ] {
            let error = refused(head).unwrap_or_default();
            assert!(error.starts_with("file: ") && error.contains(says), "{head:?}: {error}");
        }
        for text in [
            &b""[..],
            b"a",
            b"a\0",
            b"BZh9 is how it begins",
            b"BZh91 is how it begins",
            b"SEQ 1\n",
            b"SEQ\x01name\n1\x01ann\n",
            b"Obj\x01name\n",
            b"LZIP\x01name\n",
            b"x\x01count\n",
            b"ORC\nELF\n",
            b"%PDF-1.4 is how it begins\n",
            &[&[b'x'; 256][..], b"mustard and cress\n"].concat(),
            b"a b\0c d\0",
            b"caf\xe9 \xff\0\r\n",
            &[0; 512],
            b"x^2 + y^2\n",
            b"HK\tHong Kong\nXG\tcaf\xe9\n",
            b"1\x01caf\xe9\x01a\x02b\x03c\n",
            b"\x1B[31merror\x1B[0m\x07 10%\x08\x08\x0820%\x0C\x1A",
        ] {
            assert_eq!(refused(text), None, "{text:?}");
        }
    }

    #[test]
    fn a_name_counts_unless_the_bytes_contradict_it() {
        assert!(check_text(Path::new("example.com.br"), &b"GET /\n".repeat(50), None).is_ok());
        assert!(check_signature(Path::new("a.xlsx"), b"a,b\n", None).is_ok());
        let error =
            check_signature(Path::new("a.XLSX"), b"PK\x03\x04\x14\0", None).expect_err("it is no text");
        assert!(error.to_string().ends_with("save it as CSV or text"), "{error}");
    }

    #[test]
    fn noise_and_ebcdic_are_refused_but_legacy_text_is_not() {
        for (head, says) in [
            (&[0xFF; 5_000][..], "binary data"),
            (b"\xF5\xB1e\"JX\xB7\x91\xDFj\xF1\xD80>a\xCD\xC4\xBB\x86\xC3\xD1\xC4'\x10<4LA", "binary data"),
            (b"\xC1\x95\x40\x85\x99\x99\x96\x99\x40\x89\x95\x40\x93\x89\x95\x85\x40\xF1\x4B\x25", "EBCDIC"),
        ] {
            let error = check_text(Path::new("file"), head, None).expect_err(says).to_string();
            assert!(error.contains(says), "{error}");
        }
        for (encoding, text) in [
            ("Latin-1", &b"caf\xE9 cr\xE8me\r\n"[..]),
            ("Latin-1 in Hive", b"1\x01caf\xE9\x02th\xE9\x03\n"),
            ("Shift-JIS", b"\x93\xFA\x96\x7B\x8C\xEA\x82\xCC\x83\x65\x83\x4C\x83\x58\x83\x67"),
            ("padded Shift-JIS", b"\x93\xFA\x81\x40\x81\x40\x81\x40\x81\x40"),
            ("KOI8-R", b"\xD0\xD2\xC9\xD7\xC5\xD4,\xCD\xC9\xD2"),
            ("Windows-1251", b"\xFF\xFF\xFF\xFF\xFF\xFF\xFF\n"),
            ("GBK", b"\xD6\xD0\xCE\xC4\xA1\xA3"),
        ] {
            assert_eq!(doubt(&text.repeat(40)), None, "{encoding}");
        }
    }
}
