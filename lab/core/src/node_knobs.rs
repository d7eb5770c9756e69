//! The settings of nodes on the command line: `--set node.window=8` sets `window` in the configuration of each node.
//!
//! An `Override` is a setting's name and value; a knob is a setting. `node` is the nodes' configuration as JSON, and `Subject` has the
//! type-erased functions that parse and validate it. The load is the clients' workload, and a scenario is a fault-injection script.
use std::{ops::Range, time::Duration};

use bytesize::ByteSize;
use serde_json::Value as Json;
use synod_simulator::{Config, KnobError, Override, Scenario, from_json};

use crate::{commands::span, load::WorkloadParams, simulated::to_json, subject::Subject};

/// The prefix of node settings. The rest names a field of the node's configuration as the header of a trace has it under `node_config`:
/// `quorums.phase_2`.
pub const PREFIX: &str = "node.";

/// Returns whether a setting belongs to the nodes and not to the simulator.
pub fn is_of_nodes((name, _): &Override) -> bool {
    name.starts_with(PREFIX)
}

/// Returns the settings of the nodes in a scenario and on the command line, in the order in which they apply.
pub(crate) fn given(scenario: Option<&Scenario>, set: &[Override]) -> Vec<Override> {
    scenario.into_iter().flat_map(|it| &it.knobs).chain(set).filter(|it| is_of_nodes(it)).cloned().collect()
}

/// Corrects the names of settings that belong to the load: `node.type=tags` becomes `load.type=tags` if the nodes have no `type`
/// and the load has one.
pub fn named(subject: &Subject, set: impl IntoIterator<Item = Override>) -> Vec<Override> {
    let node = (subject.node)(&Config { nodes: subject.least_nodes.max(3), ..Config::new(0) });
    let name = |(name, value): Override| {
        let Some(word) = name.strip_prefix(PREFIX).filter(|path| !path.contains('.')) else {
            return (name, value);
        };
        let load = WorkloadParams::from([(word.to_owned(), value.clone())]);
        // `KnobError::Load` means that the workload has no such parameter. Any other result shows that it knows the name.
        let is_of_load = !matches!((subject.check_load)(&load), Err(KnobError::Load { .. }));
        match node.get(word) {
            None if is_of_load => (format!("load.{word}"), value),
            _ => (name, value),
        }
    };
    set.into_iter().map(name).collect()
}

/// Returns the default node settings of this run, with `set` applied.
///
/// # Errors
/// Fails if a setting is unknown, has an invalid value, or conflicts with the others.
pub fn turned(subject: &Subject, run: &Config, set: &[Override]) -> Result<Json, String> {
    turned_from(subject, (subject.node)(run), run.nodes, set)
}

/// Changes the settings `node` as `set` says.
///
/// # Errors
/// Fails as [`turned`] does.
pub fn turned_from(subject: &Subject, mut node: Json, nodes: u32, set: &[Override]) -> Result<Json, String> {
    let mut turned = Vec::new();
    for (name, value) in set {
        let Some(path) = name.strip_prefix(PREFIX) else { continue };
        let what = format!("{name}={value}");
        set_field(subject, &mut node, path, value.trim()).map_err(|why| format!("--set {what}: {why}"))?;
        turned.push(what);
    }
    (subject.validate)(&node, nodes).map_err(|why| match turned.is_empty() {
        true => why,
        false => format!("--set {}: {why}", turned.join(" --set ")),
    })?;
    Ok(node)
}

fn set_field(subject: &Subject, node: &mut Json, path: &str, value: &str) -> Result<(), String> {
    let slot = field(node, path)?;
    let value = serde_json::from_str(value).unwrap_or_else(|_| Json::String(value.to_owned()));
    let before = std::mem::replace(slot, value.clone());
    // One setting may need another, so only its type is checked here.
    let Err(why) = (subject.read_node)(node) else { return Ok(()) };
    // The literal value has the wrong type, so retry it as a size or a duration. The old value cannot decide that: it may be null.
    *field(node, path)? = if path.contains("bytes") { with_size(value) } else { with_times(value) };
    let hint = match time(&before) {
        Some(Time::At(_)) => format!("write a time, such as {}", format_value(&before)),
        Some(Time::Between(_)) => format!("write a range of times, such as {}", format_value(&before)),
        None if before.is_boolean() => "write true or false".to_owned(),
        None if path.contains("bytes") => "write a size, such as 4096 or 1MiB".to_owned(),
        None if before.is_number() => format!("write a number, such as {before}; {why}"),
        None => why,
    };
    (subject.read_node)(node).map_err(|_| format!("invalid value: {hint}"))
}

/// Returns the field of the configuration that has this name, such as `quorums.phase_2`.
fn field<'a>(node: &'a mut Json, path: &str) -> Result<&'a mut Json, String> {
    let mut slot = node;
    for name in path.split('.') {
        let known: Vec<String> =
            slot.as_object().map(|fields| fields.keys().cloned().collect()).unwrap_or_default();
        slot = slot
            .get_mut(name)
            .ok_or_else(|| format!("a node has no setting {name:?} there; there are {}", known.join(", ")))?;
    }
    Ok(slot)
}

/// Converts a size such as `1MiB` to a number.
fn with_size(value: Json) -> Json {
    let size = value.as_str().and_then(|text| text.parse::<ByteSize>().ok());
    size.map_or(value, |size| size.as_u64().into())
}

/// Converts strings such as `2s` or `40ms..80ms` to durations.
fn with_times(value: Json) -> Json {
    let time = |text: &str| humantime::parse_duration(text.trim()).ok();
    match value {
        Json::String(text) => {
            let json = match text.split_once("..") {
                Some((start, end)) => time(start).zip(time(end)).map(|(start, end)| to_json(&(start..end))),
                None => time(&text).map(|time| to_json(&time)),
            };
            json.and_then(Result::ok).unwrap_or(Json::String(text))
        }
        Json::Object(fields) => {
            Json::Object(fields.into_iter().map(|(name, value)| (name, with_times(value))).collect())
        }
        other => other,
    }
}

/// A setting that is a time, or a range from which one is drawn.
enum Time {
    At(Duration),
    Between(Range<Duration>),
}

fn time(value: &Json) -> Option<Time> {
    // A list of two numbers could be read as a time, too.
    let value = value.is_object().then_some(value)?;
    let between = || from_json(value).map(Time::Between);
    from_json(value).map(Time::At).or_else(|_| between()).ok()
}

/// Converts the durations in a value to strings: `"50ms"`, `"150ms..300ms"`.
fn with_duration_strings(value: &Json) -> Json {
    match (time(value), value) {
        (Some(Time::At(time)), _) => span(time).into(),
        (Some(Time::Between(Range { start, end })), _) => format!("{}..{}", span(start), span(end)).into(),
        (None, Json::Object(fields)) => Json::Object(
            fields.iter().map(|(name, value)| (name.clone(), with_duration_strings(value))).collect(),
        ),
        (None, other) => other.clone(),
    }
}

/// Returns a value as `--set` takes it: a text without quotation marks, and everything else as JSON.
fn format_value(value: &Json) -> String {
    match with_duration_strings(value) {
        Json::String(text) => text,
        other => other.to_string(),
    }
}

/// Lists the settings of a node, one per line, as `--set` takes them: `node.window = 8`.
pub fn listed(node: &Json) -> String {
    let fields = node.as_object().into_iter().flatten();
    fields.map(|(name, value)| format!("{PREFIX}{name} = {}\n", format_value(value))).collect()
}
