//! Compares JSON with a value. Plain JSON is ambiguous, so the value decides what a string, an array or an object means.
use std::iter;

use serde_json::Value as Json;

use super::key_text;
use crate::value::{Value, View};

/// Returns whether this JSON is a way to write the value.
pub(crate) fn stands_for(json: &Json, value: &Value) -> bool {
    match (json, value.view()) {
        (Json::Bool(one), View::Bool(other)) => *one == other,
        (Json::Number(one), View::Int(other)) => one.as_i64() == Some(other),
        (Json::String(one), View::Str(other) | View::Model(other)) => one == other,
        (Json::Array(all), View::Tuple(items)) => {
            all.len() == items.len() && iter::zip(all, items).all(|(json, it)| stands_for(json, it))
        }
        (Json::Array(all), View::Set(elements)) => {
            all.len() == elements.len()
                && elements.iter().all(|it| all.iter().any(|json| stands_for(json, it)))
        }
        (Json::Object(members), View::Function(_, items) | View::Tuple(items)) => {
            members.len() == items.len()
                && value
                    .pairs()
                    .all(|(key, it)| members.get(&key_text(&key)).is_some_and(|json| stands_for(json, it)))
        }
        _ => false,
    }
}
