//! Converts requests, events and the kinds of messages to and from text, for the defaults of `Simulated` and
//! for its callers.
use serde::Serialize;
use serde_json::Value as Json;
use synod_protocol::{Algorithm, Data, Event, Message, Node};
use synod_simulator::from_json;

use super::{MessageOf, Simulated};

pub(super) const fn kinds<A: Algorithm>() -> &'static [&'static str] {
    <MessageOf<A> as Message>::KINDS
}

/// Formats a request as the debugger shows it.
pub(crate) fn debugger_request_text<A: Simulated>(request: &<A::Node as Node>::Request) -> String {
    A::captions().and_then(|captions| captions.request(request)).unwrap_or_else(|| A::format_request(request))
}

/// Reads a request as replay files have it. A variant without fields needs no quotation marks.
pub(super) fn parse_json_request<R: Data>(text: &str, example: &R) -> Result<R, String> {
    let value = serde_json::from_slice(text.as_bytes()).unwrap_or_else(|_| Json::from(text));
    let request = if text.is_empty() { None } else { from_json(&value).ok() };
    request.ok_or_else(|| serde_json::to_string(example).unwrap_or_default())
}

/// Works like [`serde_json::to_value`], but through text, because one more serializer for every type would
/// lengthen the build.
pub(crate) fn to_json(value: &impl Serialize) -> serde_json::Result<serde_json::Value> {
    serde_json::from_slice(&serde_json::to_vec(value)?)
}

/// Formats an event as its name and its fields.
pub fn in_words(event: &impl Event) -> String {
    let value = to_json(event).unwrap_or_default();
    let fields = value.as_object().and_then(|variant| variant.values().next()?.as_object());
    let mut text = event.name().replace('_', " ");
    for (name, value) in fields.into_iter().flatten() {
        text += &format!(" {name}={value}");
    }
    text
}
