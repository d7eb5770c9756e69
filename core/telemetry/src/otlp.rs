//! Converts the spans of a run to the OpenTelemetry SDK's `SpanData`, in batches of limited size.
//!
//! The spans are finished and have their ids, so they need no `Tracer`: an exporter takes them as they are.
use std::time::{Duration, UNIX_EPOCH};

use opentelemetry::{
    InstrumentationScope, KeyValue,
    trace::{self as api, SpanContext, SpanKind, Status, TraceFlags, TraceState},
};
use opentelemetry_sdk::{
    Resource,
    trace::{SpanData, SpanEvents, SpanLinks},
};

use crate::{
    attribute::{Attribute, Value, key},
    ids::ExportIds,
    live::sdk_variables::RunSettings,
    resource::{SCOPE, VERSION, by_service, resource},
    span::{Epoch, Event, Kind, Link, Span, SpanId, Spans, TraceId},
};

/// The attribute that tells the nodes apart if they share one service.
pub(crate) const INSTANCE: &str = "service.instance.id";

/// The spans of one request. They belong to one service, because the SDK exports one resource at a time.
pub(crate) struct Batch<'a> {
    pub(crate) resource: Resource,
    pub(crate) spans: Vec<(TraceId, &'a Span)>,
    max_bytes: usize,
}

/// Splits a run into batches that take about `max_bytes` at most as protobuf.
pub(crate) fn batches<'a>(
    spans: &'a Spans,
    ids: ExportIds,
    max_bytes: usize,
    settings: &RunSettings,
) -> Vec<Batch<'a>> {
    let max_spans = settings.max_batch_spans.map_or(usize::MAX, usize::from);
    let mut batches: Vec<Batch<'_>> = Vec::new();
    for (service, its_spans) in spans.services.iter().zip(by_service(spans)) {
        let mut attributes = key_values(&resource(spans, service), ids);
        if settings.service_name().is_some() {
            attributes.push(KeyValue::new(INSTANCE, service.clone()));
        }
        attributes
            .extend(settings.resource.iter().map(|(key, value)| KeyValue::new(key.clone(), value.clone())));
        attributes.push(KeyValue::new(key::RUN, ids.to_string()));
        let resource = Resource::builder_empty().with_attributes(attributes).build();

        let mut room = 0;
        for (trace, span) in its_spans {
            let size = fit(span, max_bytes).bytes;
            if size > room || batches.last().is_some_and(|batch| batch.spans.len() == max_spans) {
                batches.push(Batch { resource: resource.clone(), spans: Vec::new(), max_bytes });
                room = max_bytes;
            }
            room = room.saturating_sub(size);
            batches.last_mut().expect("the first span begins a batch").spans.push((trace, span));
        }
    }
    batches
}

/// The part of a span that fits into a request. The root of a long trace can have thousands of events, and
/// OTLP counts those left out.
struct Fit {
    links: usize,
    events: usize,
    bytes: usize,
}

/// Estimates the length of a span as protobuf, rounding up. The constants cover ids, times, keys and lengths.
fn fit(span: &Span, max_bytes: usize) -> Fit {
    const LINK_BYTES: usize = 50;
    let attribute = |attribute: &Attribute| match &attribute.value {
        Value::Text(text) => 20 + attribute.key.len() + text.len(),
        _ => 20 + attribute.key.len(),
    };
    let attributes = |attributes: &[Attribute]| attributes.iter().map(attribute).sum::<usize>();
    let bytes =
        90 + span.name.len() + span.error.as_ref().map_or(0, String::len) + attributes(&span.attributes);

    let links = span.links.len().min(max_bytes.saturating_sub(bytes) / LINK_BYTES);
    let mut fit = Fit { links, events: 0, bytes: bytes + links * LINK_BYTES };
    for event in &span.events {
        let with_event = fit.bytes + 20 + event.name.len() + attributes(&event.attributes);
        if with_event > max_bytes {
            break;
        }
        fit.events += 1;
        fit.bytes = with_event;
    }
    fit
}

/// Names this crate as the source of spans and metrics.
pub(crate) fn scope() -> InstrumentationScope {
    InstrumentationScope::builder(SCOPE).with_version(VERSION).build()
}

impl Batch<'_> {
    pub(crate) fn span_data(&self, epoch: Epoch, ids: ExportIds) -> Vec<SpanData> {
        self.spans
            .iter()
            .map(|(trace, span)| span_data(*trace, span, &fit(span, self.max_bytes), epoch, ids))
            .collect()
    }
}

fn span_data(trace: TraceId, span: &Span, fit: &Fit, epoch: Epoch, ids: ExportIds) -> SpanData {
    let time = |at| UNIX_EPOCH + Duration::from_nanos(epoch.nanos(at));
    let context = |trace: TraceId, span: SpanId| {
        let trace = ids.trace(trace).0.into();
        let span = ids.span(span).0.into();
        let is_remote = false;
        SpanContext::new(trace, span, TraceFlags::SAMPLED, is_remote, TraceState::NONE)
    };

    let dropped_attributes = 0;
    let event = |it: &Event| {
        api::Event::new(it.name.clone(), time(it.at), key_values(&it.attributes, ids), dropped_attributes)
    };
    let link = |link: &Link| api::Link::with_context(context(link.trace, link.span));
    let mut events = SpanEvents::default();
    let mut links = SpanLinks::default();
    events.events = span.events[..fit.events].iter().map(event).collect();
    events.dropped_count = (span.events.len() - fit.events) as u32;
    links.links = span.links[..fit.links].iter().map(link).collect();
    links.dropped_count = (span.links.len() - fit.links) as u32;

    SpanData {
        span_context: context(trace, span.id),
        parent_span_id: span.parent.map_or(api::SpanId::INVALID, |parent| ids.span(parent).0.into()),
        parent_span_is_remote: false,
        span_kind: match span.kind {
            Kind::Internal => SpanKind::Internal,
            Kind::Producer => SpanKind::Producer,
            Kind::Consumer => SpanKind::Consumer,
        },
        name: span.name.clone().into(),
        start_time: time(span.start),
        end_time: time(span.end),
        attributes: key_values(&span.attributes, ids),
        dropped_attributes_count: 0,
        events,
        links,
        status: span.error.clone().map_or(Status::Unset, Status::error),
        instrumentation_scope: scope(),
    }
}

fn key_values(attributes: &[Attribute], ids: ExportIds) -> Vec<KeyValue> {
    let key_value = |attribute: &Attribute| {
        let value: opentelemetry::Value = match &attribute.value {
            // This attribute names another trace of the run, whose id is different in each export.
            Value::Text(text) if attribute.key == key::TRACE => {
                let trace = u128::from_str_radix(text, 16).map(|id| ids.trace(TraceId(id)).to_string());
                trace.unwrap_or_else(|_| text.to_string()).into()
            }
            Value::Text(text) => text.clone().into(),
            Value::Number(number) => (*number).into(),
            Value::Decimal(decimal) => (*decimal).into(),
            Value::Truth(truth) => (*truth).into(),
        };
        KeyValue::new(attribute.key.clone(), value)
    };
    attributes.iter().map(key_value).collect()
}
