//! Spans by their services, and what is true of all spans of one.
use crate::{
    attribute::{Attribute, key},
    span::{Span, Spans, TraceId},
};

/// Who made the spans.
pub(crate) const SCOPE: &str = env!("CARGO_PKG_NAME");
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

pub(crate) fn by_service(spans: &Spans) -> Vec<Vec<(TraceId, &Span)>> {
    let mut by_service = vec![Vec::new(); spans.services.len()];
    for trace in &spans.traces {
        for span in &trace.spans {
            by_service[span.service].push((trace.id, span));
        }
    }
    by_service
}

/// What is true of all spans of a service.
pub(crate) fn resource(spans: &Spans, service: &str) -> [Attribute; 7] {
    [
        Attribute::new(key::SERVICE, service.to_owned()),
        Attribute::new(key::NAMESPACE, spans.namespace()),
        Attribute::new(key::SERVICE_VERSION, VERSION),
        Attribute::new(key::ALGORITHM, spans.algorithm.clone()),
        Attribute::new(key::SEED, spans.seed),
        // All times are of one clock. Jaeger corrects those of different hosts, and warns of it. Its page knows a host by its address
        // alone, under a name of Jaeger's own.
        Attribute::new(key::HOST, "simulator"),
        Attribute::new(key::ADDRESS, "127.0.0.1"),
    ]
}
