//! Writes spans as OTLP's protobuf, straight into the buffer that is sent.
//!
//! A node makes several spans for each call. The SDK's `SpanData` and OTLP's structs allocate for every id, key and text of a span;
//! `examples/span_cost.rs` measures the difference. The field numbers are those of `opentelemetry/proto/trace/v1/trace.proto`.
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

/// The field of a span that holds its attributes.
const SPAN_ATTRIBUTES: u32 = 9;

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

    /// Adds a span. Times are nanoseconds since 1970, and the name is given in pieces. `rest` writes attributes, events and links.
    pub(super) fn add(&mut self, head: &Head<'_>, rest: impl FnOnce(&mut Fields<'_>)) {
        self.count += 1;
        let spans = self.spans.entry(head.service).or_default();
        let before = spans.len();
        // A span is field 2 of `ScopeSpans`, and gets two bytes for its length.
        Fields(spans).length_delimited::<2>(2, |span| {
            span.bytes(1, &head.context.trace.to_be_bytes());
            span.bytes(2, &head.context.span.to_be_bytes());
            if !head.tracestate.is_empty() {
                span.bytes(3, head.tracestate.as_bytes());
            }
            if let Some(parent) = head.parent {
                span.bytes(4, &parent.to_be_bytes());
            }
            span.message(5, |name| head.name.iter().for_each(|piece| name.0.extend(piece.as_bytes())));
            span.number(6, head.kind as u64);
            span.fixed(7, head.start);
            // Viewers draw no bar for a span of zero length.
            span.fixed(8, head.end.max(head.start + 1_000));
            rest(span);
        });
        self.bytes += spans.len() - before;
    }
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
        self.key_value(SPAN_ATTRIBUTES, key, |value| value.bytes(1, text.as_bytes()));
    }

    pub(super) fn displayed(&mut self, key: &str, text: &dyn Display) {
        self.key_value(SPAN_ATTRIBUTES, key, |value| {
            value.message(1, |bytes| drop(write!(bytes.0, "{text}")))
        });
    }

    pub(super) fn attributes(&mut self, attributes: &[Attribute]) {
        attributes.iter().for_each(|attribute| self.attribute(SPAN_ATTRIBUTES, attribute));
    }

    pub(super) fn event(&mut self, at: u64, name: &str, attributes: &[Attribute]) {
        self.message(11, |event| {
            event.fixed(1, at);
            event.bytes(2, name.as_bytes());
            attributes.iter().for_each(|attribute| event.attribute(3, attribute));
        });
    }

    pub(super) fn link(&mut self, to: Context) {
        self.message(13, |link| {
            link.bytes(1, &to.trace.to_be_bytes());
            link.bytes(2, &to.span.to_be_bytes());
        });
    }

    pub(super) fn error(&mut self, what: &str) {
        self.message(15, |status| {
            status.bytes(2, what.as_bytes());
            // Field 3 is the status code, and 2 means an error.
            status.number(3, 2);
        });
    }
}

impl Fields<'_> {
    pub(super) fn attribute(&mut self, field: u32, attribute: &Attribute) {
        self.key_value(field, &attribute.key, |value| match &attribute.value {
            Value::Text(text) => value.bytes(1, text.as_bytes()),
            Value::Truth(truth) => value.number(2, u64::from(*truth)),
            Value::Number(number) => value.number(3, *number as u64),
            Value::Decimal(decimal) => value.fixed(4, decimal.to_bits()),
        });
    }

    fn key_value(&mut self, field: u32, key: &str, value: impl FnOnce(&mut Fields<'_>)) {
        self.message(field, |pair| {
            pair.bytes(1, key.as_bytes());
            pair.message(2, value);
        });
    }

    pub(super) fn message(&mut self, field: u32, fill: impl FnOnce(&mut Fields<'_>)) {
        self.length_delimited::<1>(field, fill);
    }

    /// Keeps `ROOM` bytes free for the length, and moves a message that needs more. Protobuf allows a varint to have leading zeros.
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
            // The length does not fit the reserved bytes, so its remaining bytes are appended and then rotated in front of the content.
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
