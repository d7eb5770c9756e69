//! Values as JSON: in the Informal Trace Format (ITF) of Apalache and Quint, and as the plain JSON that
//! programs write.
use serde_json::Value as Json;

use crate::value::{Value, View};

mod deserialize;
pub(crate) use deserialize::from_value;
pub(crate) mod itf;
pub(crate) mod partial;
pub(crate) mod read;
pub(crate) use read::json_matches;

/// Writes a value as serde writes the matching Rust type. Sets and sequences are arrays, and functions are
/// objects.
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
