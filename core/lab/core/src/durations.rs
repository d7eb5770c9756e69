//! Finds the durations in the settings of a node, which the lab sees only as JSON.
use std::{ops::Range, time::Duration};

use serde_json::{Value as Json, json};
use synod_simulator::from_json;

/// Lists the settings that are a duration or a range of durations, each with its name for `--set`.
pub(crate) fn in_settings(node: &Json) -> Vec<(String, Range<Duration>)> {
    let mut found = Vec::new();
    collect("node", node, &mut found);
    found
}

fn collect(name: &str, value: &Json, found: &mut Vec<(String, Range<Duration>)>) {
    let Some(fields) = value.as_object() else { return };
    match from_json(value).map(|time| time..time).or_else(|_| from_json(value)) {
        Ok(range) => found.push((name.to_owned(), range)),
        Err(_) => {
            for (field, value) in fields {
                collect(&format!("{name}.{field}"), value, found);
            }
        }
    }
}

/// Multiplies all durations, so that their ratios stay: a heartbeat interval remains below its election
/// timeout.
pub(crate) fn multiply(settings: &mut Json, factor: u32) {
    // A list of two numbers could be read as a duration, too.
    if settings.is_object()
        && let Ok(time) = from_json::<Duration>(settings)
    {
        *settings = json!(time.saturating_mul(factor));
    } else if let Json::Object(fields) = settings {
        for value in fields.values_mut() {
            multiply(value, factor);
        }
    } else if let Json::Array(items) = settings {
        for value in items {
            multiply(value, factor);
        }
    }
}
