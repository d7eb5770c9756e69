//! Spans of a real node, made while it runs.
//!
//! A [`SpanBuilder`](crate::SpanBuilder) sees a whole run after it ends. A real node sees only its own steps,
//! so a [`NodeSpans`] reads each step's parent from the incoming packet, and attaches a trace context to each
//! outgoing one. Spans contain no field of a request, a message or an event, because that may be secret.
//! [`Rules::exports_fields`] adds them.
mod node_spans;
pub use node_spans::{NodeSpans, Settings};
mod open_spans;
mod elections;
mod outages;
mod span_writer;
mod note;
mod span_ids;

mod headers;
pub use headers::Headers;
mod variables;
pub use variables::Rules;

mod encode;
pub use encode::Batch;

// These modules send the two signals, spans and metrics, to a collector, with the resource attributes that
// describe the node.
#[cfg(feature = "nodes")]
mod export;
#[cfg(feature = "nodes")]
pub use export::{Export, Meter};
#[cfg(feature = "nodes")]
mod span_queue;
#[cfg(feature = "nodes")]
mod signal_sender;
#[cfg(feature = "nodes")]
mod resource;
#[cfg(feature = "nodes")]
pub use resource::Resource;
#[cfg(feature = "nodes")]
mod metrics;
#[cfg(feature = "nodes")]
pub use metrics::{Measured, Measurement};
#[cfg(feature = "nodes")]
mod client_export;
#[cfg(feature = "nodes")]
#[doc(hidden)]
pub use client_export::ClientExport;

/// The span that a packet names as its cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Context {
    /// The `trace-id` of W3C's `traceparent`.
    pub trace: u128,
    /// Its `parent-id`.
    pub span: u64,
    /// Its flag `sampled`, which says that the sender records this trace.
    pub is_sampled: bool,
}
