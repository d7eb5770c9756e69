//! Parses and formats the messages of Maelstrom's protocol: JSON lines with `src`, `dest` and `body`.
use std::{borrow::Cow, collections::BTreeMap, sync::Arc};

use serde::Deserialize;
use serde_json::{Value, value::RawValue};

/// A message with its body as text, because most bodies are only passed on.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) src: String,
    pub(crate) dest: String,
    pub(crate) body: Arc<str>,
}

#[derive(Deserialize)]
struct Envelope<'a> {
    #[serde(borrow)]
    src: Cow<'a, str>,
    #[serde(borrow)]
    dest: Cow<'a, str>,
    #[serde(borrow)]
    body: &'a RawValue,
}

/// The fields of a body that the protocol reserves.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct ReservedFields {
    #[serde(rename = "type")]
    pub(crate) kind: Value,
    pub(crate) in_reply_to: Value,
    pub(crate) code: Value,
}

impl ReservedFields {
    /// Reads the fields from a body in JSON. A missing field is null, and so are all fields of an invalid
    /// body.
    pub(crate) fn of(body: &str) -> ReservedFields {
        serde_json::from_str(body).unwrap_or_default()
    }
}

impl Message {
    /// Parses a line that a node has printed. The error completes the sentence "n1 printed a line that …".
    pub(crate) fn read(line: &str) -> Result<Message, String> {
        let line = line.trim_start_matches(['\u{feff}', ' ']);
        match serde_json::from_str::<Envelope<'_>>(line) {
            Ok(Envelope { src, dest, body }) if line.starts_with('{') && body.get().starts_with('{') => {
                Ok(Message { src: src.into(), dest: dest.into(), body: body.get().into() })
            }
            Err(error) if !error.is_data() || !line.starts_with('{') => {
                Err("is not JSON (stdout takes one message on each line, so log to stderr)".into())
            }
            _ => {
                Err("is not a message (which needs the strings `src` and `dest`, and the object `body`)"
                    .into())
            }
        }
    }

    /// Says whether a line has only the fields that Maelstrom's schema of a message has.
    pub(crate) fn has_plain_envelope(line: &str) -> bool {
        let fields: BTreeMap<Cow<'_, str>, &RawValue> = serde_json::from_str(line).unwrap_or_default();
        fields.iter().all(|(name, value)| match &**name {
            "id" => value.get().parse::<i64>().is_ok(),
            // In the stepped mode, Synod adds the key `synod` to each input. A node may reuse that envelope
            // for its reply.
            name => ["src", "dest", "body", "synod"].contains(&name),
        })
    }

    /// Formats the message as a line for a node's stdin, with this `id` in its envelope.
    pub(crate) fn line(&self, id: u64) -> String {
        let Message { src, dest, body } = self;
        format!(r#"{{"id":{id},"src":"{src}","dest":"{dest}","body":{body}}}"#)
    }
}

/// Cuts a text for a report.
pub(crate) fn truncate_for_report(text: &str) -> String {
    synod_film::text::truncated(text, 200)
}
