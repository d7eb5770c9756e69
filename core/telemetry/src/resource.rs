//! Groups spans by service, and builds each service's resource attributes.
use crate::{
    attribute::{Attribute, key},
    span::{Span, Spans, TraceId},
};

/// The name of the instrumentation scope.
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

/// Returns the resource attributes of a service.
pub(crate) fn resource(spans: &Spans, service: &str) -> [Attribute; 7] {
    [
        Attribute::new(key::SERVICE, service.to_owned()),
        Attribute::new(key::NAMESPACE, spans.namespace()),
        Attribute::new(key::SERVICE_VERSION, VERSION),
        Attribute::new(key::ALGORITHM, spans.algorithm.clone()),
        Attribute::new(key::SEED, spans.seed),
        // All times come from one clock, but Jaeger adjusts the times of different hosts, and warns about it.
        // Its UI identifies a host only by its address, under a key that is specific to Jaeger.
        Attribute::new(key::HOST, "simulator"),
        Attribute::new(key::ADDRESS, "127.0.0.1"),
    ]
}
