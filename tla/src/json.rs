//! Values as JSON: in the Informal Trace Format (ITF) of Apalache and Quint, and as the plain JSON that programs write.
use serde_json::{Value as Json, json};

use crate::value::{Value, View};

mod deserialize;
pub(crate) use deserialize::from_value;
pub(crate) mod read;
pub(crate) use read::json_matches;

/// Writes a value in ITF. A sequence is an array, and a model value is the string of its name.
pub(crate) fn to_itf(value: &Value) -> Json {
    let items = || value.items().iter().map(to_itf).collect::<Json>();
    match value.view() {
        View::Int(number) => json!({"#bigint": number.to_string()}),
        View::Set(_) => json!({"#set": items()}),
        View::Tuple(_) => items(),
        // ITF reserves the names that begin with `#`.
        View::Function(keys, _)
            if keys.items().iter().all(|it| it.as_str().is_some_and(|it| !it.starts_with('#'))) =>
        {
            value.pairs().map(|(key, it)| (key_text(&key), to_itf(it))).collect()
        }
        View::Function(..) => {
            json!({"#map": value.pairs().map(|(key, it)| json!([to_itf(&key), to_itf(it)])).collect::<Json>()})
        }
        View::Bool(_) | View::Str(_) | View::Model(_) => to_plain(value),
    }
}

/// Writes a value as serde writes the matching Rust type. Sets and sequences are arrays, and functions are objects.
pub(crate) fn to_plain(value: &Value) -> Json {
    match value.view() {
        View::Bool(truth) => truth.into(),
        View::Int(number) => number.into(),
        View::Str(text) | View::Model(text) => text.into(),
        View::Set(items) | View::Tuple(items) => items.iter().map(to_plain).collect(),
        View::Function(..) => value.pairs().map(|(key, it)| (key_text(&key), to_plain(it))).collect(),
    }
}

/// Returns the name of the member that stands for a key of a function.
fn key_text(key: &Value) -> String {
    key.as_str().map_or_else(|| key.to_string(), String::from)
}
