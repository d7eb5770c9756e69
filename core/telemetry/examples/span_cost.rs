//! Measures the time to encode a span of a real node: with the direct writer that nodes use, and through the
//! SDK's `SpanData`.
//!
//! `cargo run --release -p synod-telemetry --features nodes --example span_cost --config
//! profile.release.package.opentelemetry.opt-level=3 --config
//! profile.release.package.opentelemetry_sdk.opt-level=3`
use std::{
    hint::black_box,
    time::{Duration, Instant, UNIX_EPOCH},
};

use opentelemetry::{
    InstrumentationScope, KeyValue,
    trace::{Link, SpanContext, SpanKind, Status, TraceFlags, TraceState},
};
use opentelemetry_proto::{
    tonic::{collector::trace::v1::ExportTraceServiceRequest, trace::v1::ScopeSpans},
    transform::trace::tonic::group_spans_by_resource_and_scope,
};
use opentelemetry_sdk::trace::{SpanData, SpanEvents, SpanLinks};
use prost::Message;
use synod_telemetry::{
    attribute::{self, Attribute, key},
    real::Context,
};

// The writer is private to the crate, so this program compiles its own copy, and uses only a part of it.
#[allow(dead_code, unreachable_pub)]
#[path = "../src/real/encode.rs"]
mod encode;
use encode::{Batch, Head, Kind, Service};

/// A batch has the default size of the SDK's batch processor.
const SPANS: u64 = 512;
const TRACE: u128 = 0x1234 << 100;
const START: u64 = 1_790_000_000_000_000_000;
const END: u64 = START + 50_000;

fn main() {
    let by_writer = ScopeSpans::decode(&*directly()).expect("the writer writes protobuf").spans;
    let mut request = ExportTraceServiceRequest::decode(&*with_sdk()).expect("prost writes protobuf");
    let mut by_sdk = request.resource_spans.remove(0).scope_spans.remove(0).spans;
    for span in &mut by_sdk {
        // The writer leaves out these optional fields.
        span.flags = 0;
        span.links[0].flags = 0;
        span.status = None;
    }
    assert_eq!(by_writer, by_sdk, "both encode the same spans");
    println!("direct writer  {:?} a span", fastest(directly));
    println!("SDK and prost  {:?} a span", fastest(with_sdk));
}

/// Takes the fastest of many batches, because other processes only ever add time.
fn fastest(encode: fn() -> Vec<u8>) -> Duration {
    let once = |_| {
        let began = Instant::now();
        black_box(encode());
        began.elapsed() / SPANS as u32
    };
    (0..1_000).map(once).min().unwrap_or_default()
}

/// Encodes the most frequent span of a node: a message, with its receiver and a link to its cause.
fn directly() -> Vec<u8> {
    let context = |span| Context { trace: TRACE, span, is_sampled: true };
    let mut batch = Batch::default();
    for id in 3..3 + SPANS {
        let head = Head {
            service: Service::Node,
            context: context(id),
            tracestate: "",
            parent: Some(1),
            name: &black_box(["AppendEntries", " to ", "n2"]),
            kind: Kind::Producer,
            start: START,
            end: END,
        };
        batch.add(&head, |span| {
            span.attributes(&[Attribute::new(key::TO, 2_u64)]);
            span.link(context(2));
        });
    }
    batch.spans.remove(&Service::Node).unwrap_or_default()
}

/// Takes the shortest path through the SDK, without a `Tracer` or a processor: the steps of an exporter of
/// `opentelemetry-otlp`.
fn with_sdk() -> Vec<u8> {
    let context =
        |span: u64| SpanContext::new(TRACE.into(), span.into(), TraceFlags::SAMPLED, false, TraceState::NONE);
    let span = |id| {
        let mut links = SpanLinks::default();
        links.links.push(Link::with_context(context(2)));
        SpanData {
            span_context: context(id),
            parent_span_id: 1.into(),
            parent_span_is_remote: false,
            span_kind: SpanKind::Producer,
            name: black_box(["AppendEntries", " to ", "n2"]).concat().into(),
            start_time: UNIX_EPOCH + Duration::from_nanos(START),
            end_time: UNIX_EPOCH + Duration::from_nanos(END),
            attributes: vec![KeyValue::new(key::TO, 2)],
            dropped_attributes_count: 0,
            events: SpanEvents::default(),
            links,
            status: Status::Unset,
            instrumentation_scope: InstrumentationScope::builder("synod-telemetry").build(),
        }
    };

    let spans = (3..3 + SPANS).map(span).collect();
    let resource_spans = group_spans_by_resource_and_scope(spans, &Default::default());
    ExportTraceServiceRequest { resource_spans }.encode_to_vec()
}
