//! The part of JSON that histories use: numbers are whole, and arrays hold numbers and strings.
use std::{borrow::Cow, fmt};

use serde::{
    Deserialize, Deserializer,
    de::{Error, SeqAccess, Visitor},
};

use crate::{HistoryError, Output, Value};

/// A JSON value of a field whose type depends on the operation.
#[derive(Clone, Debug)]
pub(crate) enum Json {
    Null,
    Bool(bool),
    Scalar(Value),
    Array(Vec<Value>),
}

impl From<Json> for Output {
    fn from(json: Json) -> Self {
        match json {
            Json::Null => Output::Null,
            Json::Bool(answer) => Output::Bool(answer),
            Json::Scalar(value) => Output::Value(value),
            Json::Array(values) => Output::Array(values),
        }
    }
}

impl<'de> Deserialize<'de> for Json {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(JsonVisitor)
    }
}

struct JsonVisitor;

impl<'de> Visitor<'de> for JsonVisitor {
    type Value = Json;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "null, true, false, a whole number of 64 bits, a string, or an array of such numbers and strings",
        )
    }

    fn visit_unit<E: Error>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_bool<E: Error>(self, answer: bool) -> Result<Json, E> {
        Ok(Json::Bool(answer))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Json, E> {
        Ok(Json::Scalar(Value::Number(number)))
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Json, E> {
        match i64::try_from(number) {
            Ok(number) => Ok(Json::Scalar(Value::Number(number))),
            Err(_) => {
                Err(E::custom(format_args!("the number {number} does not fit a signed 64-bit integer")))
            }
        }
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Json, E> {
        Ok(Json::Scalar(text.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Json, A::Error> {
        let mut values = Vec::new();
        while let Some(element) = elements.next_element::<Json>()? {
            match element {
                Json::Scalar(value) => values.push(value),
                _ => return Err(A::Error::custom("an array may hold only numbers and strings")),
            }
        }
        Ok(Json::Array(values))
    }
}

/// A time: a non-negative integer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Natural(pub(crate) u64);

impl<'de> Deserialize<'de> for Natural {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_u64(NaturalVisitor)
    }
}

struct NaturalVisitor;

impl Visitor<'_> for NaturalVisitor {
    type Value = Natural;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a non-negative integer in any unit, such as nanoseconds")
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Natural, E> {
        Ok(Natural(number))
    }
}

/// A client: a non-negative integer, or a name.
#[derive(Debug)]
pub(crate) enum Who<'a> {
    Number(u64),
    Name(Cow<'a, str>),
}

impl<'de: 'a, 'a> Deserialize<'de> for Who<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(WhoVisitor)
    }
}

struct WhoVisitor;

impl<'de> Visitor<'de> for WhoVisitor {
    type Value = Who<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a client: a non-negative integer, or a name")
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Who<'de>, E> {
        Ok(Who::Number(number))
    }

    fn visit_borrowed_str<E: Error>(self, name: &'de str) -> Result<Who<'de>, E> {
        Ok(Who::Name(name.into()))
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Who<'de>, E> {
        Ok(Who::Name(name.to_owned().into()))
    }
}

/// Splits a text into records, each with its line: one a line, in an array, or written over several lines.
pub(crate) fn records(text: &str) -> Box<dyn Iterator<Item = (usize, &str)> + '_> {
    match objects(text) {
        Some(objects) => Box::new(objects),
        None => Box::new((1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty())),
    }
}

/// Formats values as an array, without spaces.
pub(crate) fn array(values: &[Value]) -> String {
    format!("[{}]", values.iter().map(Value::to_string).collect::<Vec<_>>().join(","))
}

/// Formats a record's parse error. The parser counts lines within the record, so the place at the end of its
/// message is left out.
pub(crate) fn complaint(error: &serde_json::Error) -> String {
    let message = error.to_string();
    super::truncate::shortened(message.split(" at line ").next().unwrap_or(&message))
}

/// Returns the objects of a text one by one, each with its line, if they stand in an array or are written
/// over several lines. Otherwise each line is one, and may be read as it is.
pub(crate) fn objects(text: &str) -> Option<Objects<'_>> {
    let start = text.trim_start();
    let (first, rest) = start.split_once('\n').unwrap_or((start, ""));
    let is_spread = !first.trim_end().ends_with('}') && !rest.trim().is_empty();
    (start.starts_with('[') || start.starts_with('{') && is_spread).then_some(Objects::new(text))
}

/// Refuses an array of objects, in JSON or EDN, that ends without its bracket. The missing part may have a
/// violation.
pub(crate) fn refuse_cut_array(text: &str) -> Result<(), HistoryError> {
    let is_array = text.trim_start().strip_prefix('[').is_some_and(|rest| rest.trim_start().starts_with('{'));
    if is_array && text.trim_end().trim_end_matches(',').ends_with('}') {
        let reason =
            "the history is cut off before its `]`; add the bracket to check only this part".to_owned();
        return Err(HistoryError::NeedsOption { line: text.trim_end().lines().count(), reason });
    }
    Ok(())
}

/// Returns the first object of a text, in an array or not.
pub(crate) fn first_object(text: &str) -> &str {
    Objects::new(text).next().map_or("", |(_, object)| object)
}

pub(crate) struct Objects<'a> {
    rest: &'a str,
    line: usize,
}

impl<'a> Iterator for Objects<'a> {
    type Item = (usize, &'a str);

    fn next(&mut self) -> Option<(usize, &'a str)> {
        let start = self.rest.find(|c: char| !c.is_whitespace() && !"[],".contains(c))?;
        self.consume(start);
        let line = self.line;
        let end = end_of_object(self.rest).unwrap_or(self.rest.len());
        Some((line, self.consume(end)))
    }
}

impl<'a> Objects<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        Objects { rest: text, line: 1 }
    }

    fn consume(&mut self, bytes: usize) -> &'a str {
        let (consumed, rest) = self.rest.split_at(bytes);
        self.line += consumed.matches('\n').count();
        self.rest = rest;
        consumed
    }
}

/// Returns the end of the object that a text starts with. Anything other than an object ends with its line.
fn end_of_object(text: &str) -> Option<usize> {
    if !text.starts_with('{') {
        return text.find('\n');
    }

    let mut depth = 0_usize;
    let mut in_string = false;
    let mut is_escaped = false;
    for (index, byte) in text.bytes().enumerate() {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' if in_string => is_escaped = true,
            b'"' => in_string = !in_string,
            _ if in_string => {}
            b'{' | b'[' => depth += 1,
            b'}' | b']' => {
                depth = depth.saturating_sub(1);
                if depth == 0 {
                    return Some(index + 1);
                }
            }
            _ => {}
        }
    }
    None
}
