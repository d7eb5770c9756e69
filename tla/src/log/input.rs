//! Streams the JSON objects of a program's log for validation against a spec, each with the number of the
//! line in which it begins.
//!
//! An object may span lines, and the log may be one array. The text may have any line endings. A logger's
//! output may also have plain text between and before the objects.
use std::{
    io::{self, BufReader, Cursor, Read},
    iter::Peekable,
};

use serde::de::DeserializeSeed;
use serde_json::{Deserializer, Map, Value as Json};
use synod_cli_encoding::Reader;

use super::{LogError, legend::Legend, unambiguous::Unambiguous};

pub(super) const EXAMPLE: &str = r#"{"action": "Acquire", "args": ["ann"], "state": {"token": 4}}"#;

type Bytes<'a> = io::Bytes<BufReader<Reader<BufReader<Box<dyn Read + 'a>>>>>;
pub(super) type Object = Map<String, Json>;

/// The number of lines of some kind, and the first of them.
#[derive(Clone, Copy, Default)]
pub(super) struct Occurrences {
    pub(super) first: u64,
    pub(super) count: u64,
}

impl Occurrences {
    pub(super) fn add(&mut self, line: u64) {
        if self.count == 0 {
            self.first = line;
        }
        self.count += 1;
    }
}

pub(super) struct Objects<'a> {
    /// The log in UTF-8.
    bytes: Peekable<Bytes<'a>>,
    /// The reader remembers this byte so that CR LF counts as one line break.
    previous_byte: u8,
    line: u64,
    is_in_array: bool,
    allows_text: bool,
    legend: &'a Legend<'a>,
    /// The lines of plain text that were skipped.
    pub(super) text_lines: Occurrences,
    /// The last line, if it was skipped because it is cut off.
    pub(super) cut_line: Option<u64>,
    /// The first line of text that ends within an object, or names an action outside a valid one.
    pub(super) broken_line: Option<u64>,
}

impl<'a> Objects<'a> {
    pub(super) fn new(mut log: Box<dyn Read + 'a>, legend: &'a Legend<'a>) -> Result<Self, LogError> {
        let allows_text = legend.is_partial;
        let mut head = Vec::new();
        log.by_ref().take(2).read_to_end(&mut head)?;
        if head == [0x1f, 0x8b] {
            return Err(bad_line(1, "the log is gzipped; decompress it, for example with `zcat`"));
        }

        let log: Box<dyn Read + 'a> = Box::new(Cursor::new(head).chain(log));
        let log = BufReader::new(log);
        let text = if allows_text { Reader::of_log(log)? } else { Reader::new(log) };
        Ok(Objects {
            // Only a `BufReader` yields single bytes quickly.
            bytes: BufReader::new(text).bytes().peekable(),
            previous_byte: 0,
            line: 1,
            is_in_array: false,
            allows_text,
            legend,
            text_lines: Occurrences::default(),
            cut_line: None,
            broken_line: None,
        })
    }

    pub(super) fn next(&mut self) -> Result<Option<(u64, Object)>, LogError> {
        self.next_object().map_err(|error| match error {
            LogError::Unreadable(why) if why.kind() == io::ErrorKind::InvalidData => {
                bad_line(self.line, why.to_string())
            }
            other => other,
        })
    }

    fn next_object(&mut self) -> Result<Option<(u64, Object)>, LogError> {
        loop {
            let byte = self.next_byte()?;
            let is_word = matches!(self.bytes.peek(), Some(Ok(b' ')));
            // Plain text may begin with a bracket too, as `[INFO]` and Node's `{ a: 1 }` do.
            while self.allows_text && matches!(self.bytes.peek(), Some(Ok(b' '))) {
                self.next_byte()?;
            }
            let is_json = !self.allows_text
                || matches!(self.bytes.peek(), None | Some(Ok(b'"' | b'{' | b'\r' | b'\n')));

            match byte {
                None if self.is_in_array && !self.allows_text => {
                    return Err(bad_line(self.line, "the array is cut off; end it with `]`"));
                }
                None => return Ok(None),
                Some(b'{') if is_json => return self.object(),
                Some(b' ' | b'\t' | b'\r' | b'\n' | b',') => {}
                // Logs that were joined have a byte order mark at the head of each part.
                Some(0xef) if [self.next_byte()?, self.next_byte()?] == [Some(0xbb), Some(0xbf)] => {}
                Some(b'[') if is_json && !self.is_in_array => self.is_in_array = true,
                Some(b']') if self.is_in_array => self.is_in_array = false,
                Some(first) if self.allows_text => {
                    let text = if is_word { vec![first, b' '] } else { vec![first] };
                    if let Some(object) = self.object_after_text(text)? {
                        return Ok(Some(object));
                    }
                }
                Some(_) => {
                    return Err(bad_line(
                        self.line,
                        format!(
                            "this is not a JSON object; a line looks like {EXAMPLE}. To skip plain text, pass --partial"
                        ),
                    ));
                }
            }
        }
    }

    /// Reads the rest of a line of text, and returns the object at its end, as in
    /// `INFO:root:{"action": "Send"}`.
    fn object_after_text(&mut self, mut text: Vec<u8>) -> Result<Option<(u64, Object)>, LogError> {
        let line = self.line;
        while let Some(byte) = self.next_byte()?
            && self.line == line
        {
            text.push(byte);
        }

        let names_action = |text: &[u8]| self.legend.names_action(&String::from_utf8_lossy(text));
        let mut is_cut = false;
        if let Some(start) = text.windows(2).position(|pair| pair == b"{\"") {
            let (prefix, json) = text.split_at(start);
            let mut parser = Deserializer::from_slice(json);
            match read_object(&mut parser).and_then(|object| parser.end().map(|()| object)) {
                Ok(_) if names_action(prefix) && !names_action(json) => {}
                Ok(object) => return Ok(Some((line, object))),
                Err(error) => is_cut = error.is_eof(),
            }
        }
        if is_cut && self.line == line {
            self.cut_line = Some(line);
            return Ok(None);
        }

        if is_cut || names_action(&text) {
            self.broken_line.get_or_insert(line);
        }
        self.text_lines.add(line);
        Ok(None)
    }

    /// Reads the rest of an object after its `{`.
    fn object(&mut self) -> Result<Option<(u64, Object)>, LogError> {
        let line = self.line;
        let object = read_object(&mut Deserializer::from_reader(b"{".chain(&mut *self)));
        match object {
            Ok(object) => Ok(Some((line, object))),
            Err(error) if error.is_io() => Err(io::Error::from(error).into()),
            Err(error) if error.is_eof() && self.allows_text => {
                self.cut_line = Some(line);
                Ok(None)
            }
            Err(error) if error.is_eof() => Err(bad_line(
                line,
                "the last line is cut off; remove it, or flush the log before the program ends",
            )),
            Err(error) => {
                // The parser counts lines from the start of the object.
                let place = format!(" at line {} column {}", error.line(), error.column());
                let remedy = if self.allows_text { "; repair or remove it" } else { "" };
                let what = error.to_string().replace(&place, remedy);
                Err(bad_line(
                    line,
                    match error.line() as u64 {
                        ..=1 => format!("invalid JSON in column {}: {what}", error.column()),
                        last => {
                            format!("this object is cut off, or invalid in line {}: {what}", line + last - 1)
                        }
                    },
                ))
            }
        }
    }

    fn next_byte(&mut self) -> io::Result<Option<u8>> {
        let byte = self.bytes.next().transpose()?;
        if let Some(byte) = byte {
            self.line += u64::from(byte == b'\r' || byte == b'\n' && self.previous_byte != b'\r');
            self.previous_byte = byte;
        }
        Ok(byte)
    }
}

/// The JSON parser reads through this, one byte at a time, so that the line count stays right.
impl Read for Objects<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Some(first) = buffer.first_mut() else { return Ok(0) };
        let Some(byte) = self.next_byte()? else { return Ok(0) };
        *first = byte;
        Ok(1)
    }
}

/// Reads a value that begins with `{`.
fn read_object<'de>(parser: &mut Deserializer<impl serde_json::de::Read<'de>>) -> serde_json::Result<Object> {
    match Unambiguous.deserialize(parser)? {
        Json::Object(object) => Ok(object),
        _ => unreachable!("only an object begins with a brace"),
    }
}

fn bad_line(line: u64, why: impl Into<String>) -> LogError {
    LogError::BadLine { line, why: why.into() }
}
