//! Fills the label of an arrow with the fields of its message, which the debugger's inspector shows.
//!
//! - `{term}` and `{vote.ballot.round}` write a field. Each name is looked for at any depth, and the
//!   outermost counts. A number picks an item of a list.
//! - `{success?yes|no}` writes the first text, or the second if the field is false, 0, none, empty or absent.
//! - `{chain?n{.}}` writes the text for each item of a list. Its fields are those of the item, and `.` is the
//!   item itself.
//! - `{key:key}` writes a key as `x`, and `{command:command}` a command as `x=1`.
//! - `{clock:vector}` writes pairs of a node and a count as `(1, 0, 2)`.
//! - `{at:ms}` writes microseconds as milliseconds, and `{digest:short}` the first four letters of a text.
//! - `\n` begins a new line.
use std::collections::{BTreeSet, VecDeque};

use serde_json::Value as Json;
use synod_lab_core::key_value::short;

/// The limit on a label's length also limits how deep the parser recurses.
const MAX_BYTES: usize = 500;

/// Writes a value, or returns `None` if the value is of another kind.
type Format = fn(&Json, nodes: u32) -> Option<String>;

const FORMATS: [(&str, Format); 5] = [
    ("key", |value, _| value.as_u64().map(short::name)),
    ("command", |value, _| Some(short::written(&serde_json::from_value(value.clone()).ok()?))),
    ("ms", |value, _| Some((value.as_f64()? / 1e3).to_string())),
    ("vector", vector),
    ("short", |value, _| Some(value.as_str()?.chars().take(4).collect())),
];

#[derive(Default)]
pub(super) struct Label<'a>(Vec<Part<'a>>);

enum Part<'a> {
    Text(&'a str),
    /// `{path}` or `{path:format}`.
    Field {
        path: &'a str,
        format: Format,
    },
    /// `{path?then|otherwise}`. For a list, `then` is written for each item.
    Choice {
        path: &'a str,
        then: Label<'a>,
        otherwise: Label<'a>,
    },
}

impl<'a> Label<'a> {
    pub(super) fn parse(mut text: &'a str) -> Result<Label<'a>, String> {
        if text.len() > MAX_BYTES {
            return Err(format!("an arrow has no room for this; write at most {MAX_BYTES} bytes"));
        }
        let label = Label::read(&mut text)?;
        if text.is_empty() { Ok(label) } else { Err(format!("a `{{` is missing before “{text}”")) }
    }

    /// Reads up to the `|` or `}` that ends this part of a label.
    fn read(rest: &mut &'a str) -> Result<Label<'a>, String> {
        let mut parts = vec![Part::Text(take_until(rest, "{|}"))];
        while skip(rest, '{') {
            let path = take_until(rest, "{|}?:");
            parts.push(if skip(rest, '?') {
                let then = Label::read(rest)?;
                let otherwise = if skip(rest, '|') { Label::read(rest)? } else { Label::default() };
                Part::Choice { path, then, otherwise }
            } else if skip(rest, ':') {
                Part::Field { path, format: format_named(take_until(rest, "}"))? }
            } else {
                Part::Field { path, format: |value, _| plain(value) }
            });
            if !skip(rest, '}') {
                return Err(format!("`{{{path}` lacks its `}}`"));
            }
            parts.push(Part::Text(take_until(rest, "{|}")));
        }
        Ok(Label(parts))
    }

    /// Returns the text for each message. Some message must supply each field, so that a misspelt one cannot
    /// hide in a choice.
    pub(super) fn fill_all(&self, messages: &[Json], nodes: u32) -> Result<Vec<String>, String> {
        let mut found = BTreeSet::new();
        let texts = messages.iter().map(|it| self.fill(it, nodes, &mut found)).collect::<Result<_, _>>()?;
        match self.paths().into_iter().find(|path| !found.contains(path)).zip(messages.first()) {
            Some((path, first)) => {
                Err(format!("no arrow shows a field “{path}”; correct or remove it. One message is {first}"))
            }
            None => Ok(texts),
        }
    }

    fn fill(&self, scope: &Json, nodes: u32, found: &mut BTreeSet<&'a str>) -> Result<String, String> {
        let mut text = String::new();
        for part in &self.0 {
            match part {
                Part::Text(words) => text += words,
                Part::Field { path, format } => {
                    let value =
                        find(scope, path).ok_or_else(|| format!("there is no field “{path}” in {scope}"))?;
                    found.insert(path);
                    text += &format(value, nodes).ok_or_else(|| {
                        format!("“{path}” is {value}; name a part of that, or a format that fits it")
                    })?;
                }
                Part::Choice { path, then, otherwise } => {
                    let value = find(scope, path);
                    if value.is_some() {
                        found.insert(path);
                    }
                    text += &match value {
                        Some(Json::Array(items)) if !items.is_empty() => {
                            let items = items.iter().map(|item| then.fill(item, nodes, found));
                            items.collect::<Result<Vec<_>, _>>()?.join(", ")
                        }
                        None | Some(Json::Null | Json::Bool(false) | Json::Array(_)) => {
                            otherwise.fill(scope, nodes, found)?
                        }
                        Some(value) if *value == 0 || *value == "" => otherwise.fill(scope, nodes, found)?,
                        Some(_) => then.fill(scope, nodes, found)?,
                    };
                }
            }
        }
        Ok(text)
    }

    fn paths(&self) -> Vec<&'a str> {
        let of_part = |part: &Part<'a>| match part {
            Part::Text(_) => Vec::new(),
            Part::Field { path, .. } => vec![*path],
            Part::Choice { path, then, otherwise } => [vec![*path], then.paths(), otherwise.paths()].concat(),
        };
        self.0.iter().flat_map(of_part).collect()
    }
}

fn take_until<'a>(rest: &mut &'a str, ends: &str) -> &'a str {
    let (taken, left) = rest.split_at(rest.find(|it| ends.contains(it)).unwrap_or(rest.len()));
    *rest = left;
    taken
}

/// Removes this letter from the front, and returns whether it was there.
fn skip(rest: &mut &str, letter: char) -> bool {
    let Some(left) = rest.strip_prefix(letter) else { return false };
    *rest = left;
    true
}

fn format_named(name: &str) -> Result<Format, String> {
    let found = FORMATS.iter().find(|it| it.0 == name).map(|it| it.1);
    found.ok_or_else(|| format!("there is no format “{name}”; choose from {:?}", FORMATS.map(|it| it.0)))
}

fn plain(value: &Json) -> Option<String> {
    Some(match value {
        Json::Null => "none".to_owned(),
        Json::String(text) => text.clone(),
        Json::Array(items) => {
            format!("[{}]", items.iter().map(plain).collect::<Option<Vec<_>>>()?.join(", "))
        }
        Json::Object(_) => return None,
        Json::Bool(_) | Json::Number(_) => value.to_string(),
    })
}

/// Writes pairs of a node and a count as `(1, 0, 2)`.
fn vector(value: &Json, nodes: u32) -> Option<String> {
    let pairs: Vec<(u32, u64)> = serde_json::from_value(value.clone()).ok()?;
    let count = |node| pairs.iter().find(|it| it.0 == node).map_or(0, |it| it.1).to_string();
    Some(format!("({})", (1..=nodes).map(count).collect::<Vec<_>>().join(", ")))
}

/// Follows a path such as `vote.ballot.round`. A number picks an item of a list, and a dot alone is the value
/// itself.
fn find<'v>(scope: &'v Json, path: &str) -> Option<&'v Json> {
    path.split('.').filter(|name| !name.is_empty()).try_fold(scope, |value, name| {
        match (value, name.parse::<usize>()) {
            (Json::Array(items), Ok(index)) => items.get(index),
            _ => outermost(value, name),
        }
    })
}

/// Looks for a field at any depth, so that a label need not name the variants and envelopes around it.
fn outermost<'v>(value: &'v Json, name: &str) -> Option<&'v Json> {
    let mut queue = VecDeque::from([value]);
    while let Some(value) = queue.pop_front() {
        match value {
            Json::Object(fields) if fields.contains_key(name) => return fields.get(name),
            Json::Object(fields) => queue.extend(fields.values()),
            Json::Array(items) => queue.extend(items),
            _ => {}
        }
    }
    None
}
