//! Writes spans as OTLP's protobuf, straight into the buffer that is sent.
//!
//! A node makes several spans for each call. The SDK's `SpanData` and OTLP's structs allocate for every id,
//! key and text of a span; `examples/span_cost.rs` measures the difference. The field numbers are those of
//! `opentelemetry/proto/trace/v1/trace.proto`.
use std::{collections::BTreeMap, fmt::Display, io::Write};

use prost::encoding::{WireType, encode_key, encode_varint};
use synod_protocol::NodeId;

use super::Context;
use crate::attribute::{Attribute, Value};

/// Jaeger colours a span by its service, and searches by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Service {
    Node,
    /// This service has the changes of leader.
    Algorithm,
    Clients,
    /// A candidate writes the span of each vote in the service of the voter.
    Peer(NodeId),
}

/// The protobuf field numbers, each named after its message and its field.
mod tag {
    pub(super) const SCOPE_SPANS: u32 = 2;

    pub(super) const SPAN_TRACE_ID: u32 = 1;
    pub(super) const SPAN_ID: u32 = 2;
    pub(super) const SPAN_TRACE_STATE: u32 = 3;
    pub(super) const SPAN_PARENT_ID: u32 = 4;
    pub(super) const SPAN_NAME: u32 = 5;
    pub(super) const SPAN_KIND: u32 = 6;
    pub(super) const SPAN_START_TIME: u32 = 7;
    pub(super) const SPAN_END_TIME: u32 = 8;
    pub(super) const SPAN_ATTRIBUTES: u32 = 9;
    pub(super) const SPAN_EVENTS: u32 = 11;
    pub(super) const SPAN_LINKS: u32 = 13;
    pub(super) const SPAN_STATUS: u32 = 15;

    pub(super) const EVENT_TIME: u32 = 1;
    pub(super) const EVENT_NAME: u32 = 2;
    pub(super) const EVENT_ATTRIBUTES: u32 = 3;

    pub(super) const LINK_TRACE_ID: u32 = 1;
    pub(super) const LINK_SPAN_ID: u32 = 2;

    pub(super) const STATUS_MESSAGE: u32 = 2;
    pub(super) const STATUS_CODE: u32 = 3;

    pub(super) const ATTRIBUTE_KEY: u32 = 1;
    pub(super) const ATTRIBUTE_VALUE: u32 = 2;

    pub(super) const VALUE_STRING: u32 = 1;
    pub(super) const VALUE_BOOL: u32 = 2;
    pub(super) const VALUE_INT: u32 = 3;
    pub(super) const VALUE_DOUBLE: u32 = 4;
}

const STATUS_CODE_ERROR: u64 = 2;

/// The values are those of OTLP's `SpanKind`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Internal = 1,
    Server = 2,
    Producer = 4,
    Consumer = 5,
}

/// Spans that are ready to be sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Batch {
    /// For each [`Service`], the repeated field `spans` of a `ScopeSpans`.
    pub(super) spans: BTreeMap<Service, Vec<u8>>,
    pub(super) count: u64,
    /// The length of all `spans`. The node asks for it at each turn of its loop.
    bytes: usize,
}

impl Batch {
    /// Returns the number of spans, without decoding them.
    pub fn count(&self) -> u64 {
        self.count
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Takes the spans out, and keeps room for as many.
    pub(super) fn take(&mut self) -> Batch {
        let spans =
            self.spans.iter().map(|(service, spans)| (*service, Vec::with_capacity(spans.len()))).collect();
        std::mem::replace(self, Batch { spans, count: 0, bytes: 0 })
    }

    /// Returns whether the batch has the root of an election, a failover or the like.
    #[cfg(feature = "nodes")]
    pub(super) fn has_rare_trace(&self) -> bool {
        self.spans.get(&Service::Algorithm).is_some_and(|spans| !spans.is_empty())
    }

    /// Moves whole spans to `other` while they fit into `room` bytes. `overhead` gives the bytes that each
    /// new service takes besides. An empty `other` gets at least one span.
    #[cfg(feature = "nodes")]
    pub(super) fn move_spans(
        &mut self,
        other: &mut Batch,
        room: &mut usize,
        overhead: &dyn Fn(Service) -> usize,
    ) {
        for (service, spans) in self.spans.iter_mut().filter(|(_, spans)| !spans.is_empty()) {
            let moved_spans = other.spans.entry(*service).or_default();
            if moved_spans.is_empty() {
                *room = room.saturating_sub(overhead(*service));
            }

            let mut moved = 0;
            while let Some(length) = length_of_first(&spans[moved..])
                && (length <= *room || other.count == 0)
            {
                moved += length;
                *room = room.saturating_sub(length);
                self.count -= 1;
                other.count += 1;
            }
            moved_spans.extend_from_slice(&spans[..moved]);
            spans.drain(..moved);
            self.bytes -= moved;
            other.bytes += moved;
        }
    }

    /// Adds a span. Times are nanoseconds since 1970, and the name is given in pieces. `rest` writes
    /// attributes, events and links.
    pub(super) fn add(&mut self, head: &Head<'_>, rest: impl FnOnce(&mut Fields<'_>)) {
        self.count += 1;
        let spans = self.spans.entry(head.service).or_default();
        let before = spans.len();
        // A span gets two bytes for its length.
        Fields(spans).length_delimited::<2>(tag::SCOPE_SPANS, |span| {
            span.bytes(tag::SPAN_TRACE_ID, &head.context.trace.to_be_bytes());
            span.bytes(tag::SPAN_ID, &head.context.span.to_be_bytes());
            if !head.tracestate.is_empty() {
                span.bytes(tag::SPAN_TRACE_STATE, head.tracestate.as_bytes());
            }
            if let Some(parent) = head.parent {
                span.bytes(tag::SPAN_PARENT_ID, &parent.to_be_bytes());
            }
            span.message(tag::SPAN_NAME, |name| {
                for piece in head.name {
                    name.0.extend(piece.as_bytes());
                }
            });
            span.number(tag::SPAN_KIND, head.kind as u64);
            span.fixed(tag::SPAN_START_TIME, head.start);
            // Viewers draw no bar for a span of zero length.
            span.fixed(tag::SPAN_END_TIME, head.end.max(head.start + 1_000));
            rest(span);
        });
        self.bytes += spans.len() - before;
    }
}

/// Returns the length of the first encoded span, with its key of one byte and its own length.
#[cfg(feature = "nodes")]
fn length_of_first(spans: &[u8]) -> Option<usize> {
    let mut content = spans.get(1..)?;
    let length = prost::encoding::decode_varint(&mut content).ok()?;
    Some(spans.len() - content.len() + length as usize)
}

/// The fields that every span has.
pub(super) struct Head<'a> {
    pub(super) service: Service,
    pub(super) context: Context,
    pub(super) tracestate: &'a str,
    pub(super) parent: Option<u64>,
    pub(super) name: &'a [&'a str],
    pub(super) kind: Kind,
    pub(super) start: u64,
    pub(super) end: u64,
}

/// The fields of a message that is being written.
pub(super) struct Fields<'a>(pub(super) &'a mut Vec<u8>);

/// These add attributes, events, links and the status to a span.
impl Fields<'_> {
    pub(super) fn text(&mut self, key: &str, text: &str) {
        self.key_value(tag::SPAN_ATTRIBUTES, key, |value| value.bytes(tag::VALUE_STRING, text.as_bytes()));
    }

    pub(super) fn displayed(&mut self, key: &str, text: &dyn Display) {
        self.key_value(tag::SPAN_ATTRIBUTES, key, |value| {
            value.message(tag::VALUE_STRING, |bytes| drop(write!(bytes.0, "{text}")))
        });
    }

    pub(super) fn attributes(&mut self, attributes: &[Attribute]) {
        for attribute in attributes {
            self.attribute(tag::SPAN_ATTRIBUTES, attribute);
        }
    }

    pub(super) fn event(&mut self, at: u64, name: &str, attributes: &[Attribute]) {
        self.message(tag::SPAN_EVENTS, |event| {
            event.fixed(tag::EVENT_TIME, at);
            event.bytes(tag::EVENT_NAME, name.as_bytes());
            for attribute in attributes {
                event.attribute(tag::EVENT_ATTRIBUTES, attribute);
            }
        });
    }

    pub(super) fn link(&mut self, to: Context) {
        self.message(tag::SPAN_LINKS, |link| {
            link.bytes(tag::LINK_TRACE_ID, &to.trace.to_be_bytes());
            link.bytes(tag::LINK_SPAN_ID, &to.span.to_be_bytes());
        });
    }

    pub(super) fn error(&mut self, what: &str) {
        self.message(tag::SPAN_STATUS, |status| {
            status.bytes(tag::STATUS_MESSAGE, what.as_bytes());
            status.number(tag::STATUS_CODE, STATUS_CODE_ERROR);
        });
    }
}

impl Fields<'_> {
    pub(super) fn attribute(&mut self, field: u32, attribute: &Attribute) {
        self.key_value(field, &attribute.key, |value| match &attribute.value {
            Value::Text(text) => value.bytes(tag::VALUE_STRING, text.as_bytes()),
            Value::Truth(truth) => value.number(tag::VALUE_BOOL, u64::from(*truth)),
            Value::Number(number) => value.number(tag::VALUE_INT, *number as u64),
            Value::Decimal(decimal) => value.fixed(tag::VALUE_DOUBLE, decimal.to_bits()),
        });
    }

    fn key_value(&mut self, field: u32, key: &str, value: impl FnOnce(&mut Fields<'_>)) {
        self.message(field, |pair| {
            pair.bytes(tag::ATTRIBUTE_KEY, key.as_bytes());
            pair.message(tag::ATTRIBUTE_VALUE, value);
        });
    }

    pub(super) fn message(&mut self, field: u32, fill: impl FnOnce(&mut Fields<'_>)) {
        self.length_delimited::<1>(field, fill);
    }

    /// Keeps `ROOM` bytes free for the length, and moves a message that needs more. Protobuf allows a varint
    /// to have leading zeros.
    fn length_delimited<const ROOM: usize>(&mut self, field: u32, fill: impl FnOnce(&mut Fields<'_>)) {
        encode_key(field, WireType::LengthDelimited, self.0);
        self.0.extend([0; ROOM]);
        let start = self.0.len();
        fill(self);
        let end = self.0.len();
        let mut length = self.0.len() - start;
        for byte in &mut self.0[start - ROOM..start] {
            *byte = length as u8 | 0x80;
            length >>= 7;
        }
        if length == 0 {
            self.0[start - 1] &= 0x7f;
        } else {
            // The length does not fit the reserved bytes, so its remaining bytes are appended and then
            // rotated in front of the content.
            encode_varint(length as u64, self.0);
            let longer = self.0.len() - end;
            self.0[start..].rotate_right(longer);
        }
    }

    #[inline]
    pub(super) fn bytes(&mut self, field: u32, bytes: &[u8]) {
        encode_key(field, WireType::LengthDelimited, self.0);
        encode_varint(bytes.len() as u64, self.0);
        self.0.extend_from_slice(bytes);
    }

    #[inline]
    fn number(&mut self, field: u32, number: u64) {
        encode_key(field, WireType::Varint, self.0);
        encode_varint(number, self.0);
    }

    #[inline]
    fn fixed(&mut self, field: u32, number: u64) {
        encode_key(field, WireType::SixtyFourBit, self.0);
        self.0.extend(number.to_le_bytes());
    }
}
