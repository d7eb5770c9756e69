//! Compares JSON that describes only a part of a TLA+ value.
//!
//! An object may leave out fields and keys, but an empty one stands for an empty function. A set or a
//! sequence has all its elements. `null` also stands for an empty collection, because Go writes a nil slice
//! or map so.
use std::iter;

use serde_json::Value as Json;

use super::{
    json_matches,
    read::{Form, can_pair, entries, match_elements, member},
};
use crate::value::{Value, View};

pub(crate) fn json_describes(json: &Json, value: &Value) -> bool {
    match (Form::of(json), value.view()) {
        (Form::Null, View::Set([]) | View::Tuple([])) => true,
        (Form::Array(items) | Form::Set(items), View::Set(elements)) => {
            json_matches(json, value)
                || items.iter().any(may_be_partial) && can_pair(items, elements, &json_describes)
        }
        (Form::Object(members), _) if members.is_empty() => json_matches(json, value),
        (Form::Object(members), View::Function(..) | View::Tuple(_)) => {
            let mut found = 0;
            for (key, part) in value.pairs() {
                let Some(json) = member(members, &key) else { continue };
                if !json_describes(json, part) {
                    return false;
                }
                found += 1;
            }
            found == members.len()
        }
        _ => {
            json_matches(json, value)
                || parts(json, value)
                    .is_some_and(|parts| parts.iter().all(|(_, json, part)| json_describes(json, part)))
        }
    }
}

fn may_be_partial(json: &Json) -> bool {
    match json {
        Json::Array(items) => items.iter().any(may_be_partial),
        _ => json.is_object() || json.is_null(),
    }
}

/// Returns each key of a function that the JSON has too, with both values. Returns `None` unless both are
/// functions, and only an object may have other keys.
pub(crate) fn parts<'a>(json: &'a Json, value: &'a Value) -> Option<Vec<(Value, &'a Json, &'a Value)>> {
    if !value.is_function() {
        return None;
    }
    if let Form::Object(members) = Form::of(json) {
        return Some(
            value
                .pairs()
                .filter_map(|(key, part)| member(members, &key).map(|json| (key, json, part)))
                .collect(),
        );
    }
    let keys: Vec<_> = value.pairs().map(|(key, _)| key).collect();
    Some(
        iter::zip(value.pairs(), entries(json, &keys)?)
            .map(|((key, part), json)| (key, json, part))
            .collect(),
    )
}

/// Estimates how many small changes would make a value fit. The estimate only guides a search.
pub(crate) fn distance(json: &Json, value: &Value) -> u64 {
    if let Some(parts) = parts(json, value) {
        return parts.iter().map(|(_, json, part)| distance(json, part)).fold(0, u64::saturating_add);
    }
    match (Form::of(json), value.view()) {
        (Form::Int(logged), View::Int(number)) => logged.abs_diff(number),
        (Form::Null, View::Set(elements) | View::Tuple(elements)) => elements.len() as u64,
        (Form::Array(items) | Form::Set(items), View::Set(elements) | View::Tuple(elements)) => {
            let is_missing = |item: &&Json| !elements.iter().any(|element| json_describes(item, element));
            let missing = match match_elements(&Vec::from_iter(items), elements) {
                Ok(_) => 0,
                Err(_) => items.iter().filter(is_missing).count(),
            };
            (missing + (elements.len() + missing).abs_diff(items.len())) as u64
        }
        _ => (!json_describes(json, value)).into(),
    }
}
