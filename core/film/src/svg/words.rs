//! Names the messages and roles of a diagram, and fits its texts into their room.
use serde_json::Value;

use crate::{
    opening::in_words,
    recording::{Packet, Recording, View},
    text::truncated,
};

/// A longer name, request or answer is cut short.
const MAX_LETTERS: usize = 36;

/// Returns the name of a message between nodes, or what a client asks or is told.
pub(super) fn message(recording: &Recording, packet: &Packet) -> String {
    let name = &recording.names.texts[packet.name as usize];
    let is_client = |lane: Option<u32>| lane.is_some_and(|lane| lane >= recording.nodes);
    let Some(value) = packet.value.filter(|_| is_client(packet.from) || is_client(packet.to)) else {
        return truncated(name, MAX_LETTERS);
    };
    let labels = if is_client(packet.from) { &recording.calls.requests } else { &recording.calls.answers };
    let text = labels.get(&value).cloned().flatten().unwrap_or_else(|| {
        let json: Value = serde_json::from_str(&recording.values.texts[value as usize]).unwrap_or_default();
        match (json.get("Done"), json.get("Elsewhere")) {
            (Some(Value::Null), _) => "done".to_owned(),
            (Some(response), _) => brief(response),
            (_, Some(Value::Number(node))) => format!("{name}, ask n{node}"),
            (_, Some(_)) => name.to_string(),
            _ => brief(&json),
        }
    });
    truncated(&text, MAX_LETTERS)
}

/// `{"Put":{"key":1,"value":2}}` → `put key 1, value 2`.
fn brief(value: &Value) -> String {
    match value {
        Value::Null => "none".to_owned(),
        Value::String(text) => text.clone(),
        Value::Array(items) => format!("[{}]", items.iter().map(brief).collect::<Vec<_>>().join(", ")),
        Value::Object(fields) => {
            let field = |(name, value): (&String, &Value)| format!("{} {}", in_words(name), brief(value));
            fields.iter().map(field).collect::<Vec<_>>().join(", ").replace('_', " ")
        }
        _ => value.to_string(),
    }
}

/// Returns a role with its epoch, such as `leader · term 2`.
pub(super) fn role(recording: &Recording, view: View) -> String {
    let names = [view.role, view.epoch].into_iter().flatten();
    let names = names.map(|name| &*recording.names.texts[name as usize]).filter(|name| !name.is_empty());
    names.collect::<Vec<_>>().join(" · ").replace('_', " ")
}

/// Estimates the width of a text in pixels, a little above that in Helvetica of size 13, because it cannot be
/// measured here.
pub(super) fn width(text: &str) -> i64 {
    let tenths = text.chars().map(|letter| match letter {
        'i' | 'j' | 'l' | 'f' | 't' | 'I' | ' ' | '.' | ',' | ':' | ';' | '[' | ']' | '/' | '\'' => 37,
        'r' | '(' | ')' | '-' | '·' => 44,
        'm' | 'w' | 'M' | 'W' => 112,
        'A'..='Z' => 95,
        '!'..='~' => 73,
        _ => 130,
    });
    tenths.sum::<i64>() / 10
}

/// Wraps a text into lines of at most `room` pixels. Only a word that is too long for a line is broken.
pub(super) fn wrapped(text: &str, room: i64) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let mut line = match lines.pop_if(|line| width(&format!("{line} {word}")) <= room) {
            Some(line) => line + " ",
            None => String::new(),
        };
        for letter in word.chars() {
            if width(&format!("{line}{letter}")) > room {
                lines.push(std::mem::take(&mut line));
            }
            line.push(letter);
        }
        lines.push(line);
    }
    lines
}
