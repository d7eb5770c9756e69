//! Encodes log records, messages and snapshots. The crate's README has the forms, and says which value gets
//! which.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! There is one serializer and one deserializer for all binary forms, because serde compiles each of them
//! again for every message and record of every algorithm. So [`json_length`] is a mode of the same writer,
//! and [`from_json`] reads with the same reader: JSON is written in the compact form first, without its
//! types.
#![no_std]
extern crate alloc;

use alloc::{
    borrow::Cow,
    boxed::Box,
    collections::BTreeSet,
    format,
    string::{String, ToString},
    vec::Vec,
};
use core::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;

mod named;
#[doc(hidden)]
pub use named::{
    Exact, binary_in, check_json, from_text, from_text_strictly, is_binary_text, read_strictly,
    to_binary_text, to_text, to_text_if, write_exactly,
};
mod json;
mod json_text;
mod read;
mod write;
use write::{Form, Writer};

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
/// A number below `0x100 - SMALL` is encoded as the single tag byte `SMALL + number`.
const SMALL: u8 = 0x40;

// The first byte of a record names its form.
const COMPACT: u8 = 0x00;
const JSON: u8 = b'j';
const NAMED: u8 = b'n';
const NAMED_UNREADABLE: u8 = b'b';

/// Takes the place of a value that cannot be written, so that its reader reports that. The reason follows.
const UNWRITABLE: &[u8] = b"unwritable";

/// Writes the record at the end of `bytes`, with the names of its fields and variants.
pub fn write(bytes: &mut Vec<u8>, record: &impl Serialize) {
    if let Err(why) = write_as(bytes, Form::Named { is_human_readable: true }, record) {
        write_unwritable(bytes, &why);
    }
}

/// Writes a record whose fields and variants keep their positions in every release.
#[doc(hidden)]
pub fn write_compact(bytes: &mut Vec<u8>, record: &impl Serialize) {
    if let Err(why) = write_as(bytes, Form::Compact, record).or_else(|_| write_as(bytes, Form::Open, record))
    {
        write_unwritable(bytes, &why);
    }
}

/// Writes a record for a simulated disk. Fails with the reason if no form round-trips.
///
/// Types never change within a run, so the compact form is used wherever it decodes to an equal value. This
/// function accepts the same values as [`write_exactly`], but does not compile the deserializer of
/// `serde_json` for each algorithm.
#[doc(hidden)]
pub fn write_simulated<T: Exact>(bytes: &mut Vec<u8>, record: &T) -> Result<(), String> {
    let forms = [Some(Form::Compact), Some(Form::Open)].into_iter().chain(named::FORMS);
    named::write_first(bytes, record, forms, read_compact, &|read| read == record)
}

/// Writes one binary form, or nothing.
fn write_as(bytes: &mut Vec<u8>, form: Form, record: &impl Serialize) -> Result<(), String> {
    let start = bytes.len();
    bytes.push(match form {
        Form::Named { is_human_readable: true } => NAMED,
        Form::Named { is_human_readable: false } => NAMED_UNREADABLE,
        _ => COMPACT,
    });
    record.serialize(&mut Writer::new(bytes, form)).map_err(|error| {
        bytes.truncate(start);
        error.to_string()
    })
}

/// Writes a record that no reader accepts, and that gives this reason.
#[doc(hidden)]
pub fn write_unwritable(bytes: &mut Vec<u8>, why: &str) {
    bytes.extend(UNWRITABLE.iter().chain(why.as_bytes()));
}

/// Says whether a record identifies its fields or variants by position.
#[doc(hidden)]
pub fn is_compact(record: &[u8]) -> bool {
    record.first() == Some(&COMPACT)
}

/// Reads a record of any form.
///
/// # Errors
/// The bytes are not exactly one record.
pub fn read<R: DeserializeOwned>(bytes: &[u8]) -> Result<R, String> {
    match bytes {
        [JSON, text @ ..] => json::read(text),
        _ => read_binary(bytes).map(|(record, _)| record),
    }
}

/// Works like [`read()`], and compiles to less code. It is slow for a record in JSON.
#[doc(hidden)]
pub fn read_compact<R: DeserializeOwned>(bytes: &[u8]) -> Result<R, String> {
    match bytes {
        [JSON, text @ ..] => from_json(&json::read(text)?).map_err(|error| error.to_string()),
        _ => read_binary(bytes).map(|(record, _)| record),
    }
}

/// Returns the record, and the names of the fields that its type has ignored.
fn read_binary<R: DeserializeOwned>(bytes: &[u8]) -> Result<(R, BTreeSet<&str>), String> {
    match bytes.strip_prefix(UNWRITABLE) {
        Some(why) => Err(format!("its writer could not encode it: {}", String::from_utf8_lossy(why))),
        None => read::record(bytes),
    }
}

/// Reads a value with the types of an algorithm, as [`serde_json::from_value`] does. For a build with many
/// algorithms, it is much less code.
///
/// # Errors
/// The JSON is not such a value.
pub fn from_json<T: DeserializeOwned>(value: &serde_json::Value) -> serde_json::Result<T> {
    let mut bytes = Vec::new();
    let written = value.serialize(&mut Writer::new(&mut bytes, Form::Compact));
    written.and_then(|()| read::json(&bytes)).map_err(serde::de::Error::custom)
}

/// Reads JSON text as [`from_json`] would read its value, without building that.
///
/// # Errors
/// The text is no JSON, or not such a value.
pub fn from_json_text<T: DeserializeOwned>(text: &[u8]) -> serde_json::Result<T> {
    read::json(&json_text::to_compact(text)?).map_err(serde::de::Error::custom)
}

/// Returns how many bytes the value takes as JSON. A value that cannot be written has the length of the part
/// before the error, and names of fields and variants are taken to need no escapes.
pub fn json_length(value: &impl Serialize) -> u64 {
    let mut nothing = Vec::new();
    let mut writer = Writer::new(&mut nothing, Form::JsonLength);
    let _ = value.serialize(&mut writer);
    writer.json_length()
}

/// Estimates [`json_length`] by ignoring escapes, in time proportional to the fields and not the bytes.
/// Counting may stop as soon as the length exceeds `enough`.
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
impl core::error::Error for CodecError {}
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
