//! The binary encoding of log records. Real nodes also use it for their messages.
//!
//! ```text
//! value    = tag, content               numbers are LEB128 (7 bits a byte, the lowest first)
//! 00 unit   01 none   02 some value     03 false   04 true
//! 05 number ≥ 0       06 number < 0: of its bits inverted           both up to 128 bits
//! 07 f64, 8 bytes     08 text: length, UTF-8       09 bytes: length, bytes
//! 0a list: length, values               0b map: length, keys and values in turn
//! 0c variant: its place in the enum, and what it holds as unit, value or list
//! 0d open list: values, 0f              0e open map: keys and values in turn, 0f
//! 40..ff the number tag - 40
//! ```
//!
//! The format is self-describing, so it supports what JSON does (such as untagged enums), but it omits names: a field is identified by its
//! position, and a variant by its index. A record that skips fields, or has no known length, is encoded again with open-ended lists and
//! maps, in which fields have names. A type that needs names without showing it (untagged variants that differ only in their field names,
//! `#[serde(tag, content)]`) does not round-trip, and the run reports that.
//!
//! There is one serializer here and one deserializer, because serde compiles each of them again for every message and record of every
//! algorithm. So [`json_length`] is a mode of the same writer, and [`from_json`] reads with the same reader: JSON is written in this format
//! first, without its types.
//!
//! Other formats do not fit. JSON takes more than half of a run that corrupts bytes. Formats that do not describe themselves, such as
//! postcard, cannot carry untagged enums, and the store's values are one. MessagePack either writes the name of each field, or reads
//! records wrongly that leave out fields. A record is written once and seldom read, so the time to write it counts: 52 ns for one of Raft's
//! in this format, 95 ns with `rmp-serde` by places and 121 ns by names, 213 ns with `serde_json` (mean of 20,000 records, CPU time, fat
//! LTO, version 0.1.0).
use std::borrow::Cow;
use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;

mod read;
mod write;
use write::{Form, Writer};
#[cfg(test)]
mod tests;

const UNIT: u8 = 0x00;
const NONE: u8 = 0x01;
const SOME: u8 = 0x02;
const FALSE: u8 = 0x03;
const TRUE: u8 = 0x04;
const NUMBER: u8 = 0x05;
const NEGATIVE: u8 = 0x06;
const FLOAT: u8 = 0x07;
const TEXT: u8 = 0x08;
const BYTES: u8 = 0x09;
const LIST: u8 = 0x0a;
const MAP: u8 = 0x0b;
const VARIANT: u8 = 0x0c;
const OPEN_LIST: u8 = 0x0d;
const OPEN_MAP: u8 = 0x0e;
const END: u8 = 0x0f;
/// Numbers below `0x100 - SMALL` are one byte.
const SMALL: u8 = 0x40;

/// The first byte of every record. Runs depend on the length of frames, so it stays.
const RECORD: u8 = 0x00;

/// Writes the record at the end of `bytes`.
pub fn write(bytes: &mut Vec<u8>, record: &impl Serialize) {
    let start = bytes.len();
    for form in [Form::Compact, Form::Named] {
        bytes.push(RECORD);
        if record.serialize(&mut Writer::new(bytes, form)).is_ok() {
            return;
        }
        bytes.truncate(start);
    }
    // The next boot fails to decode this, and reports it.
    bytes.extend(b"unwritable");
}

/// Reads what [`write()`] wrote.
///
/// # Errors
/// The bytes are not exactly one record.
pub fn read<R: DeserializeOwned>(bytes: &[u8]) -> Result<R, String> {
    read::record(bytes).map_err(|error| error.to_string())
}

/// Reads a value with the types of an algorithm, as [`serde_json::from_value`] does. For a build with many algorithms, it is much less
/// code.
///
/// # Errors
/// The JSON is not such a value.
pub fn from_json<T: DeserializeOwned>(value: &serde_json::Value) -> serde_json::Result<T> {
    let mut bytes = Vec::new();
    let written = value.serialize(&mut Writer::new(&mut bytes, Form::Compact));
    written.and_then(|()| read::json(&bytes)).map_err(serde::de::Error::custom)
}

/// Returns how many bytes the value takes as JSON. A value that cannot be written has the length of the part before the error, and names of
/// fields and variants are taken to need no escapes.
pub fn json_length(value: &impl Serialize) -> u64 {
    let mut nothing = Vec::new();
    let mut writer = Writer::new(&mut nothing, Form::JsonLength);
    let _ = value.serialize(&mut writer);
    writer.json_length()
}

/// Estimates [`json_length`] by ignoring escapes, in time proportional to the fields and not the bytes. Counting may stop as soon as the
/// length exceeds `enough`.
pub fn rough_length(value: &impl Serialize, enough: u64) -> u64 {
    let mut nothing = Vec::new();
    let mut writer = Writer::new(&mut nothing, Form::JsonLength);
    writer.counts_escapes = false;
    writer.enough = usize::try_from(enough).unwrap_or(usize::MAX);
    let _ = value.serialize(&mut writer);
    writer.json_length()
}

/// An encoding or decoding error. It is only one pointer, because writing any value returns a `Result`.
#[derive(Debug)]
struct CodecError(Box<Cow<'static, str>>);

impl CodecError {
    #[cold]
    fn new(why: impl Into<Cow<'static, str>>) -> Self {
        CodecError(Box::new(why.into()))
    }
}

impl fmt::Display for CodecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
impl std::error::Error for CodecError {}
impl serde::ser::Error for CodecError {
    fn custom<T: fmt::Display>(why: T) -> Self {
        CodecError::new(why.to_string())
    }
}
impl serde::de::Error for CodecError {
    fn custom<T: fmt::Display>(why: T) -> Self {
        CodecError::new(why.to_string())
    }
}
