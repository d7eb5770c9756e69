//! Reads JSON text, and notices a field or a variant that the type would drop.
//!
//! Serde ignores unknown fields, and inside a tagged, untagged or flattened type it does not even tell the
//! deserializer. So the decoded value is encoded again, and each field that is then missing is a suspect. A
//! suspect may also be an alias, or a default that is not written. To find out, its value is replaced by
//! nonsense: if that changes the result, the type knows the field. Likewise, a string that comes back changed
//! may be an unknown variant that `#[serde(other)]` has swallowed, or only an alias or another spelling.
use alloc::{
    collections::BTreeMap,
    format,
    string::{String, ToString},
    vec::Vec,
};

use core::mem::discriminant;

use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

/// Each suspect costs one more decoding, so only this many names of each kind are tested.
const MAX_SUSPECTS: usize = 32;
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
    find_unknown(text, &again, &rewrite).map_or(Ok(value), Err)
}

pub(crate) fn unknown_field(name: &str) -> String {
    format!("unknown field `{name}`")
}

/// Describes the first unknown field or variant. `rewrite` decodes and re-encodes a text, and `again` is its
/// result for `text`.
fn find_unknown(text: &[u8], again: &[u8], rewrite: &dyn Fn(&[u8]) -> Option<Vec<u8>>) -> Option<String> {
    if text == again {
        return None;
    }

    let stored: Value = serde_json::from_slice(text).ok()?;
    let mut suspects = BTreeMap::new();
    find_suspects(&stored, &serde_json::from_slice(again).ok()?, &mut String::new(), &mut suspects);

    // The type ignores a place if nonsense there decodes to the same value.
    let means_the_same = |pointer: &str, nonsense: Value| {
        let mut probe = stored.clone();
        if let Some(place) = probe.pointer_mut(pointer) {
            *place = nonsense;
        }
        rewrite(probe.to_string().as_bytes()).is_some_and(|rewritten| rewritten == again)
    };
    for (suspect, pointer) in suspects {
        let is_ignored = means_the_same(&pointer, json!([{ "": [[]] }]));
        match suspect {
            Suspect::Field(name) if is_ignored => return Some(unknown_field(name)),
            // With `#[serde(other)]`, the type does read this place, but any other unknown name gives the
            // same value.
            Suspect::Variant(name) if !is_ignored && means_the_same(&pointer, json!("\0")) => {
                return Some(format!("unknown variant `{name}`"));
            }
            _ => {}
        }
    }
    None
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Suspect<'a> {
    Variant(&'a str),
    Field(&'a str),
}

/// Collects the fields that `again` lacks and the strings that it has changed: each name once, with a JSON
/// pointer to it. A `null` counts as an absent field.
fn find_suspects<'a>(
    stored: &'a Value,
    again: &Value,
    pointer: &mut String,
    suspects: &mut BTreeMap<Suspect<'a>, String>,
) {
    if stored == again {
        return;
    }

    let length = pointer.len();
    match stored {
        // A string that came back changed may be an unknown variant that was read as a fallback.
        Value::String(name) if again.is_string() => add(suspects, Suspect::Variant(name), pointer),
        Value::Array(elements) => {
            for (index, counterpart) in changed_elements(elements, again) {
                *pointer += &format!("/{index}");
                find_suspects(&elements[index], counterpart, pointer, suspects);
                pointer.truncate(length);
            }
        }
        Value::Object(fields) => {
            for (name, field) in fields.iter().filter(|(_, field)| !field.is_null()) {
                // A JSON Pointer escapes `~` and `/` in names (RFC 6901).
                *pointer += &format!("/{}", name.replace('~', "~0").replace('/', "~1"));
                if again.get(name).is_none() {
                    add(suspects, Suspect::Field(name), pointer);
                }
                find_suspects(field, &again[name], pointer, suspects);
                pointer.truncate(length);
            }
        }
        _ => {}
    }
}

/// Returns the index of each element that `again` lacks, with the element in its place. A hash set comes back
/// in another order, and an element that has only moved is no suspect.
fn changed_elements<'a>(stored: &[Value], again: &'a Value) -> Vec<(usize, &'a Value)> {
    let mut unmatched = BTreeMap::<String, usize>::new();
    for element in again.as_array().into_iter().flatten() {
        *unmatched.entry(sorted_text(element)).or_default() += 1;
    }

    let mut changed = Vec::new();
    for (index, element) in stored.iter().enumerate() {
        match unmatched.get_mut(&sorted_text(element)) {
            Some(count) if *count > 0 => *count -= 1,
            _ => changed.push((index, &again[index])),
        }
    }
    changed
}

/// Returns a text that is the same for values that differ only in the order of their parts.
fn sorted_text(value: &Value) -> String {
    let mut parts: Vec<_> = match value {
        Value::Array(elements) => elements.iter().map(sorted_text).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(name, field)| format!("{name:?}:{}", sorted_text(field))).collect()
        }
        _ => return value.to_string(),
    };
    parts.sort_unstable();
    format!("[{}]", parts.join(","))
}

/// Adds a suspect. Fields and variants have separate limits, so that many changed strings cannot crowd out a
/// field.
fn add<'a>(suspects: &mut BTreeMap<Suspect<'a>, String>, suspect: Suspect<'a>, pointer: &str) {
    let of_its_kind = suspects.keys().filter(|other| discriminant(*other) == discriminant(&suspect));
    if of_its_kind.count() < MAX_SUSPECTS {
        suspects.entry(suspect).or_insert_with(|| pointer.into());
    }
}
