//! Turns the bytes of a user's file into text. A file is in UTF-8, unless its byte order mark says UTF-16.
//! The mark is not a part of the text.
//!
//! Invalid bytes are an error of the kind [`io::ErrorKind::InvalidData`], because replacing them could make
//! two different values equal. The caller adds the name of the file.
//!
//! Internal to Synod: what the manual does not show may change in any release.
#![doc(hidden)]

use std::{
    error::Error,
    fmt, fs,
    io::{self, BufRead, Read},
    path::Path,
};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

/// Reads a whole file.
///
/// # Errors
/// The file cannot be read, or has invalid bytes.
pub fn read(path: impl AsRef<Path>) -> io::Result<String> {
    decode(fs::read(path)?)
}

/// Decodes the contents of a file. Text in UTF-8 stays in its allocation.
///
/// # Errors
/// There are invalid bytes. The error wraps an [`InLine`].
pub fn decode(mut bytes: Vec<u8>) -> io::Result<String> {
    let (encoding, mark_length) = Encoding::for_bom(&bytes).unwrap_or((UTF_8, 0));
    if encoding != UTF_8 {
        return read_all(Reader::new(&bytes[..]));
    }

    bytes.drain(..mark_length);
    String::from_utf8(bytes)
        .map_err(|error| at_end_of(&error.as_bytes()[..error.utf8_error().valid_up_to()], invalid(UTF_8)))
}

/// Decodes the contents of a log, as [`Reader::of_log`] does.
///
/// # Errors
/// There are invalid bytes. The error wraps an [`InLine`].
pub fn decode_log(bytes: Vec<u8>) -> io::Result<String> {
    read_all(Reader::of_log(&bytes[..])?)
}

fn read_all(mut reader: Reader<&[u8]>) -> io::Result<String> {
    let mut text = String::new();
    match reader.read_to_string(&mut text) {
        Ok(_) => Ok(text),
        Err(error) => Err(at_end_of(text.as_bytes(), error)),
    }
}

fn at_end_of(valid: &[u8], error: io::Error) -> io::Error {
    let line = 1 + valid.iter().filter(|byte| **byte == b'\n').count();
    io::Error::new(error.kind(), InLine { line, error })
}

/// An error, and the line of the text at which it occurred.
#[derive(Debug)]
pub struct InLine {
    /// The line, counted from 1.
    pub line: usize,
    /// The error in that line, whose message includes the remedy.
    pub error: io::Error,
}

impl fmt::Display for InLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.error)
    }
}

impl Error for InLine {}

/// Decodes a stream to UTF-8.
///
/// The reader yields all text before an invalid byte and then fails, so a caller that counts lines knows the
/// place. `encoding_rs_io` would replace such a byte.
pub struct Reader<R> {
    source: R,
    decoder: Decoder,
    buffer: Box<[u8]>,
    /// `buffer[start..end]` is decoded, and not yet read.
    start: usize,
    end: usize,
    /// Why the decoder has last stopped.
    stop: DecoderResult,
    is_source_empty: bool,
    may_be_cut: bool,
}

impl<R: BufRead> Reader<R> {
    /// Wraps a source, and reads nothing yet.
    pub fn new(source: R) -> Self {
        Reader {
            source,
            decoder: UTF_8.new_decoder(),
            buffer: vec![0; 1 << 15].into(),
            start: 0,
            end: 0,
            stop: DecoderResult::InputEmpty,
            is_source_empty: false,
            may_be_cut: false,
        }
    }

    /// Wraps a log. Rotation or a killed process can cut a log within a character, so a part of a character
    /// at either end is dropped.
    ///
    /// # Errors
    /// The source cannot be read.
    pub fn of_log(mut source: R) -> io::Result<Self> {
        // In UTF-8, at most three bytes follow the first one of a character.
        for _ in 0..3 {
            if let [0x80..=0xBF, ..] = source.fill_buf()? {
                source.consume(1);
            }
        }
        Ok(Reader { may_be_cut: true, ..Reader::new(source) })
    }
}

impl<R: BufRead> BufRead for Reader<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.start == self.end {
            match self.stop {
                DecoderResult::Malformed(..) => return Err(invalid(self.decoder.encoding())),
                DecoderResult::InputEmpty if self.is_source_empty => break,
                _ => {}
            }

            let bytes = self.source.fill_buf()?;
            self.is_source_empty = bytes.is_empty();
            let must_be_whole = self.is_source_empty && !self.may_be_cut;
            let (stop, read, written) =
                self.decoder.decode_to_utf8_without_replacement(bytes, &mut self.buffer, must_be_whole);
            self.source.consume(read);
            (self.stop, self.start, self.end) = (stop, 0, written);

            // A mark of the other byte order begins a second file, whose text would be decoded wrongly.
            if self.decoder.encoding() != UTF_8
                && let Some(at) = self.buffer[..written].windows(3).position(|it| it == "\u{fffe}".as_bytes())
            {
                (self.stop, self.end) = (DecoderResult::Malformed(2, 0), at);
            }
        }
        Ok(&self.buffer[self.start..self.end])
    }

    fn consume(&mut self, amount: usize) {
        self.start = self.end.min(self.start + amount);
    }
}

impl<R: BufRead> Read for Reader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(buffer)?;
        self.consume(read);
        Ok(read)
    }
}

fn invalid(encoding: &'static Encoding) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("invalid {}; save the file as UTF-8", encoding.name()))
}

#[cfg(test)]
mod tests {
    use std::io::BufReader;

    use super::*;

    fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(unit).collect()
    }

    #[test]
    fn the_text_is_the_same_wherever_a_stream_is_cut() {
        for text in [String::new(), "a".into(), "é€😀\r\n".repeat(4_000)] {
            let marked = format!("\u{feff}{text}").into_bytes();
            for bytes in
                [text.clone().into(), marked, utf16(&text, u16::to_le_bytes), utf16(&text, u16::to_be_bytes)]
            {
                for capacity in [1, 7, 1 << 20] {
                    let reader = Reader::new(BufReader::with_capacity(capacity, &bytes[..]));
                    assert!(io::read_to_string(reader).expect("it is valid") == text, "{capacity}");
                }
                assert!(decode(bytes).expect("it is valid") == text);
            }
        }
    }

    #[test]
    fn a_log_may_be_cut_within_a_character_but_only_at_its_ends() {
        let log = "😀a\nb😀".as_bytes();
        for cut in 1..4 {
            assert_eq!(decode_log(log[cut..log.len() - cut].into()).expect("it is only cut"), "a\nb");
        }

        let wide = utf16("a\nb😀", u16::to_le_bytes);
        for cut in 1..4 {
            assert_eq!(decode_log(wide[..wide.len() - cut].into()).expect("it is only cut"), "a\nb");
        }

        let error = decode_log(b"a\nb\xC3\nc".into()).expect_err("it is invalid");
        assert_eq!(error.to_string(), "line 2: invalid UTF-8; save the file as UTF-8");
    }

    #[test]
    fn invalid_bytes_fail_after_the_text_before_them() {
        let wide = utf16("a\nb", u16::to_le_bytes);
        for (bytes, encoding) in [
            (b"a\nb\xE9c\n".to_vec(), "UTF-8"),
            (b"\xEF\xBB\xBFa\nb\xC3".to_vec(), "UTF-8"),
            ([&wide[..], b"c"].concat(), "UTF-16LE"),
            ([wide.clone(), utf16("c", u16::to_be_bytes)].concat(), "UTF-16LE"),
            ([&wide[..], b"\x00\xD8c\x00"].concat(), "UTF-16LE"),
        ] {
            let message = format!("invalid {encoding}; save the file as UTF-8");
            let mut reader = Reader::new(&bytes[..]);
            let mut text = Vec::new();
            assert_eq!(reader.read_to_end(&mut text).expect_err("it is invalid").to_string(), message);
            assert_eq!(text, b"a\nb");
            assert!(reader.fill_buf().is_err(), "a caller that reads on must not skip the bytes");
            assert_eq!(decode(bytes).expect_err("it is invalid").to_string(), format!("line 2: {message}"));
        }
    }
}
