//! Encodes a user's values so that they survive unchanged from one version of a program to the next.
//!
//! Serde's attributes and hand-written implementations can make any format lose data, and only decoding a
//! value shows whether one does. So each value is written in the first form that round-trips, that is,
//! decodes to an equal value. JSON comes first, because users test their types with it.
use alloc::{
    format,
    string::{String, ToString},
    vec::Vec,
};

use serde::{Serialize, de::DeserializeOwned};

use crate::{Form, JSON, NAMED, is_compact, json, read, read_binary, write_as};

/// A value that can be checked for a round trip through an encoding.
pub trait Exact: Serialize + DeserializeOwned + PartialEq {}
impl<T: Serialize + DeserializeOwned + PartialEq> Exact for T {}

/// The forms with names, in the order in which they are tried. `None` is JSON.
pub(crate) const FORMS: [Option<Form>; 3] =
    [None, Some(Form::Named { is_human_readable: true }), Some(Form::Named { is_human_readable: false })];

/// As text, a binary form is a JSON object that begins and ends like this, with hexadecimal digits in
/// between.
const BINARY_TEXT: [&str; 2] = [r#"{"synod.binary":""#, r#""}"#];

const DIFFERS: &str = "it decodes to a different value; look for serde attributes such as `skip`, and for untagged variants that \
                       look alike";

/// Writes the value with its names, at the end of `bytes`.
///
/// # Errors
/// No form decodes to an equal value. Nothing is written.
pub fn write_exactly<T: Exact>(bytes: &mut Vec<u8>, value: &T) -> Result<(), String> {
    write_first(bytes, value, FORMS.into_iter(), read_back, &|read| read == value)
}

/// Checks that a client's command survives JSON. Several commands may share a record or a message, which is
/// written in a single form, so all commands must round-trip in the same one.
///
/// # Errors
/// Returns the reason why the command does not round-trip.
pub fn check_json<T: Exact>(value: &T) -> Result<(), String> {
    let text = serde_json::to_vec(value).map_err(|error| error.to_string());
    let why = match text.and_then(|text| json::read::<T>(&text)) {
        Ok(read) if read == *value => return Ok(()),
        Ok(_) => format!("{DIFFERS}. JSON also writes `Some(None)` like `None`"),
        Err(why) => why,
    };
    Err(format!("it does not survive serde_json: {why}"))
}

pub(crate) fn write_first<T: Serialize>(
    bytes: &mut Vec<u8>,
    value: &T,
    forms: impl Iterator<Item = Option<Form>>,
    read: fn(&[u8]) -> Result<T, String>,
    is_same: &dyn Fn(&T) -> bool,
) -> Result<(), String> {
    let start = bytes.len();
    let mut failure = String::new();
    for form in forms {
        let written = match form {
            Some(form) => write_as(bytes, form, value),
            None => write_json(bytes, value),
        };

        match written.and_then(|()| read(&bytes[start..])) {
            Ok(read) if is_same(&read) => return Ok(()),
            Ok(_) => failure = DIFFERS.into(),
            Err(why) => failure = why,
        }
        bytes.truncate(start);
    }
    Err(failure)
}

fn write_json(bytes: &mut Vec<u8>, value: &impl Serialize) -> Result<(), String> {
    let text = serde_json::to_vec(value).map_err(|error| error.to_string())?;
    if text.starts_with(BINARY_TEXT[0].as_bytes()) {
        return Err("it looks like a binary form".into());
    }
    bytes.push(JSON);
    bytes.extend(text);
    Ok(())
}

/// Reads a record of any form.
///
/// # Errors
/// The bytes are not such a record, or it has a field that the type would ignore.
pub fn read_strictly<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    if let [JSON, text @ ..] = bytes {
        return json::read_strictly(text);
    }
    let (value, ignored) = read_binary::<T>(bytes)?;
    if ignored.is_empty() || is_compact(bytes) {
        return Ok(value);
    }

    // A type may ignore a field that it writes itself, as with `skip_deserializing`.
    let mut again = Vec::new();
    write_as(&mut again, Form::Named { is_human_readable: bytes[0] == NAMED }, &value)?;
    let (_, own) = read_binary::<T>(&again)?;
    ignored.difference(&own).next().map_or(Ok(value), |field| Err(json::unknown_field(field)))
}

/// Decodes a record that was just written, as its later readers will. JSON skips the strict check, because a
/// type's own JSON has no field that the type does not know.
fn read_back<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    if bytes.first() == Some(&JSON) { read(bytes) } else { read_strictly(bytes) }
}

/// Works like [`write_exactly`], and returns JSON text.
///
/// # Errors
/// No form decodes to an equal value.
pub fn to_text<T: Exact>(value: &T) -> Result<String, String> {
    to_text_if(value, &|read| read == value)
}

/// Works like [`to_text`], but `is_same` decides whether the decoded value matches the original.
///
/// # Errors
/// No encoding of the value decodes to one that `is_same` accepts.
pub fn to_text_if<T: Serialize + DeserializeOwned>(
    value: &T,
    is_same: &dyn Fn(&T) -> bool,
) -> Result<String, String> {
    let mut bytes = Vec::new();
    write_first(&mut bytes, value, FORMS.into_iter(), read_back, is_same)?;
    if let [JSON, text @ ..] = &*bytes {
        return Ok(String::from_utf8_lossy(text).into_owned());
    }
    Ok(as_text(&bytes))
}

/// Writes a value that has no JSON as text, without reading it back.
pub fn to_binary_text(value: &impl Serialize) -> String {
    let mut bytes = Vec::new();
    crate::write(&mut bytes, value);
    as_text(&bytes)
}

fn as_text(record: &[u8]) -> String {
    let digits = record.iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
    let hex: String = digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect();
    format!("{}{hex}{}", BINARY_TEXT[0], BINARY_TEXT[1])
}

/// Reads what [`to_text`] wrote, or any JSON of the type.
///
/// # Errors
/// The text is not such a value.
pub fn from_text<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    binary_in(text).map_or_else(|| json::read(text.as_bytes()), |bytes| read(&bytes))
}

/// Works like [`from_text`].
///
/// # Errors
/// The text is not such a value, or it has a field that the type would ignore.
pub fn from_text_strictly<T: Serialize + DeserializeOwned>(text: &str) -> Result<T, String> {
    binary_in(text).map_or_else(|| json::read_strictly(text.as_bytes()), |bytes| read_strictly(&bytes))
}

/// Says whether [`to_text`] has chosen a binary form.
pub fn is_binary_text(text: &str) -> bool {
    text.starts_with(BINARY_TEXT[0])
}

/// Returns the record in a text, if that has a binary form.
pub fn binary_in(text: &str) -> Option<Vec<u8>> {
    let hex = text.strip_prefix(BINARY_TEXT[0])?.strip_suffix(BINARY_TEXT[1])?;
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok()).collect()
}
