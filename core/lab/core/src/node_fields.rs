//! Reads, writes and compares the fields of a node's settings, which the lab sees only as JSON.
use std::{ops::Range, time::Duration};

use bytesize::ByteSize;
use serde_json::{Map, Value as Json, json};
use synod_simulator::from_json;

use crate::commands::format_duration;

/// Sets a field from its text. `check_type` checks whether the settings fit the algorithm's type.
pub(crate) fn set_field(
    check_type: fn(&Json) -> Result<(), String>,
    node: &mut Json,
    path: &str,
    value: &str,
) -> Result<(), String> {
    let slot = field(node, path)?;
    let value = serde_json::from_str(value).unwrap_or_else(|_| Json::String(value.to_owned()));
    let before = std::mem::replace(slot, value.clone());
    // One setting may need another, so only its type is checked here.
    let Err(why) = check_type(node) else { return Ok(()) };

    // The literal value has the wrong type, so retry it as a size or a duration. The old value cannot decide
    // that: it may be null.
    *field(node, path)? = if path.contains("bytes") { with_size(value) } else { with_durations(value) };
    let hint = match as_duration_setting(&before) {
        Some(DurationSetting::Fixed(_)) => format!("write a time, such as {}", format_value(&before)),
        Some(DurationSetting::Between(_)) => {
            format!("write a range of times, such as {}", format_value(&before))
        }
        None if before.is_boolean() => "write true or false".to_owned(),
        None if path.contains("bytes") => "write a size, such as 4096 or 1MiB".to_owned(),
        None if before.is_number() => format!("write a number, such as {before}; {why}"),
        None => why,
    };
    check_type(node).map_err(|_| format!("invalid value: {hint}"))
}

/// Returns the field of the configuration that has this name, such as `quorums.phase_2`.
pub(crate) fn field<'a>(node: &'a mut Json, path: &str) -> Result<&'a mut Json, String> {
    let mut slot = node;
    for name in path.split('.') {
        let field_names: Vec<String> =
            slot.as_object().map(|fields| fields.keys().cloned().collect()).unwrap_or_default();
        slot = slot.get_mut(name).ok_or_else(|| {
            format!("a node has no setting {name:?} there; there are {}", field_names.join(", "))
        })?;
    }
    Ok(slot)
}

/// Converts a size such as `1MiB` to a number.
fn with_size(value: Json) -> Json {
    let size = value.as_str().and_then(|text| text.parse::<ByteSize>().ok());
    size.map_or(value, |size| size.as_u64().into())
}

/// Converts strings such as `2s` or `40ms..80ms` to durations.
fn with_durations(value: Json) -> Json {
    let parse = |text: &str| humantime::parse_duration(text.trim()).ok();
    match value {
        Json::String(text) => {
            let json = match text.split_once("..") {
                Some((start, end)) => parse(start).zip(parse(end)).map(|(start, end)| json!(start..end)),
                None => parse(&text).map(|time| json!(time)),
            };
            json.unwrap_or(Json::String(text))
        }
        Json::Object(fields) => {
            Json::Object(fields.into_iter().map(|(name, value)| (name, with_durations(value))).collect())
        }
        other => other,
    }
}

/// A setting that is a time, or a range from which one is drawn.
enum DurationSetting {
    Fixed(Duration),
    Between(Range<Duration>),
}

fn as_duration_setting(value: &Json) -> Option<DurationSetting> {
    // A list of two numbers could be read as a time, too.
    if !value.is_object() {
        return None;
    }
    let between = || from_json(value).map(DurationSetting::Between);
    from_json(value).map(DurationSetting::Fixed).or_else(|_| between()).ok()
}

/// Converts the durations in a value to strings: `"50ms"`, `"150ms..300ms"`.
fn with_duration_strings(value: &Json) -> Json {
    match (as_duration_setting(value), value) {
        (Some(DurationSetting::Fixed(time)), _) => format_duration(time).into(),
        (Some(DurationSetting::Between(Range { start, end })), _) => {
            format!("{}..{}", format_duration(start), format_duration(end)).into()
        }
        (None, Json::Object(fields)) => Json::Object(
            fields.iter().map(|(name, value)| (name.clone(), with_duration_strings(value))).collect(),
        ),
        (None, other) => other.clone(),
    }
}

/// Returns a value as `--set` takes it: a text without quotation marks, and everything else as JSON.
pub(crate) fn format_value(value: &Json) -> String {
    match with_duration_strings(value) {
        Json::String(text) => text,
        other => other.to_string(),
    }
}

/// Returns whether a setting is `outer` or a part of it, as `link.window` is of `link`.
pub(crate) fn is_within(inner: &str, outer: &str) -> bool {
    inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Returns the fields of a structure. A time or a range of times counts as one value.
fn struct_fields(value: &Json) -> Option<&Map<String, Json>> {
    if as_duration_setting(value).is_some() { None } else { value.as_object() }
}

/// Lists the settings that have no parts, by their full names.
pub(crate) fn leaves(node: &Json) -> Vec<(String, &Json)> {
    let mut found = Vec::new();
    for (name, value) in node.as_object().into_iter().flatten() {
        match struct_fields(value) {
            Some(_) => {
                found.extend(leaves(value).into_iter().map(|(part, leaf)| (format!("{name}.{part}"), leaf)))
            }
            None => found.push((name.clone(), value)),
        }
    }
    found
}

/// A setting that has two values.
pub(crate) struct Difference<'a> {
    pub(crate) setting: String,
    pub(crate) old: &'a Json,
    pub(crate) new: &'a Json,
}

/// Lists the smallest parts in which two nodes' settings differ.
pub(crate) fn differences<'a>(old: &'a Json, new: &'a Json) -> Vec<Difference<'a>> {
    let mut found = Vec::new();
    for (name, old) in old.as_object().into_iter().flatten().filter(|(name, old)| **old != new[name]) {
        let new = &new[name];
        if struct_fields(old).zip(struct_fields(new)).is_some_and(|(old, new)| old.keys().eq(new.keys())) {
            let within = differences(old, new).into_iter();
            found.extend(
                within.map(|part| Difference { setting: format!("{name}.{}", part.setting), ..part }),
            );
        } else {
            found.push(Difference { setting: name.clone(), old, new });
        }
    }
    found
}
