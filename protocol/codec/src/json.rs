//! Reads JSON text, and notices a field that the type would drop.
//!
//! Serde ignores unknown fields, and inside a tagged, untagged or flattened type it does not even tell the deserializer. So the value is
//! written again, and a field that is then missing is a suspect. It may also be an alias, or a default that is left out. The type knows
//! the field if nonsense in its place makes a difference.
use alloc::{
    collections::BTreeMap,
    format,
    string::{String, ToString},
    vec::Vec,
};

use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

/// Each suspect costs one more decoding, so only this many names are tested.
const MAX_SUSPECTS: usize = 64;
/// An error quotes this many bytes before its place, which include the name of the field.
const EXCERPT_BYTES: usize = 60;

pub(crate) fn read<T: DeserializeOwned>(text: &[u8]) -> Result<T, String> {
    serde_json::from_slice(text).map_err(|error| explain(&error, text))
}

fn explain(error: &serde_json::Error, text: &[u8]) -> String {
    let message = error.to_string();
    let place = format!(" at line 1 column {}", error.column());
    match message.strip_suffix(&place).zip(text.get(..error.column())) {
        Some((what, before)) => {
            let start = before.len().saturating_sub(EXCERPT_BYTES);
            let cut = if start > 0 { "…" } else { "" };
            format!("{what}, at {cut}{}", String::from_utf8_lossy(&before[start..]))
        }
        None => message,
    }
}

pub(crate) fn read_strictly<T: Serialize + DeserializeOwned>(text: &[u8]) -> Result<T, String> {
    let value: T = read(text)?;
    let Ok(again) = serde_json::to_vec(&value) else { return Ok(value) };
    let rewrite = |text: &[u8]| serde_json::to_vec(&serde_json::from_slice::<T>(text).ok()?).ok();
    match ignored_field(text, &again, &rewrite) {
        Some(field) => Err(unknown_field(&field)),
        None => Ok(value),
    }
}

pub(crate) fn unknown_field(name: &str) -> String {
    format!("unknown field `{name}`")
}

/// `again` is what `rewrite` makes of `text`, by decoding and encoding it.
fn ignored_field(text: &[u8], again: &[u8], rewrite: &dyn Fn(&[u8]) -> Option<Vec<u8>>) -> Option<String> {
    if text == again {
        return None;
    }
    let stored: Value = serde_json::from_slice(text).ok()?;
    let mut suspects = BTreeMap::new();
    find_missing(&stored, &serde_json::from_slice(again).ok()?, &mut String::new(), &mut suspects);
    let is_ignored = |pointer: &str| {
        let mut probe = stored.clone();
        probe.pointer_mut(pointer).into_iter().for_each(|field| *field = json!([{ "": [[]] }]));
        rewrite(probe.to_string().as_bytes()).is_some_and(|rewritten| rewritten == again)
    };
    suspects.into_iter().find(|(_, pointer)| is_ignored(pointer)).map(|(name, _)| name.into())
}

/// Collects the fields that `again` lacks: each name once, with a JSON pointer to it. A `null` says the same as no field.
fn find_missing<'a>(
    stored: &'a Value,
    again: &Value,
    pointer: &mut String,
    missing: &mut BTreeMap<&'a str, String>,
) {
    let length = pointer.len();
    match stored {
        Value::Array(elements) => {
            for (index, element) in elements.iter().enumerate() {
                *pointer += &format!("/{index}");
                find_missing(element, &again[index], pointer, missing);
                pointer.truncate(length);
            }
        }
        Value::Object(fields) => {
            for (name, field) in fields.iter().filter(|(_, field)| !field.is_null()) {
                *pointer += &format!("/{}", name.replace('~', "~0").replace('/', "~1"));
                if again.get(name).is_none() && missing.len() < MAX_SUSPECTS {
                    missing.entry(name).or_insert_with(|| pointer.clone());
                }
                find_missing(field, &again[name], pointer, missing);
                pointer.truncate(length);
            }
        }
        _ => {}
    }
}
