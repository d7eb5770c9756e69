//! Writes a run's spans as the JSON file that Jaeger's UI loads without a backend:
//! `{"data":[{traceID,spans,processes}…]}`.
//!
//! Times are microseconds. Jaeger takes a span's first reference within its trace as the parent, so the
//! parent comes before the links.
//!
//! The UI lists the latest traces first, which would put a run's last heartbeats on top. The file therefore
//! shifts the dates: summaries of elections and other cluster events by two days, summaries of calls by one,
//! and detailed traces not at all. The time of day stays.
use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, Write},
};

use crate::{
    attribute::{Attribute, Value},
    resource,
    span::{Epoch, Event, Kind, Span, SpanId, Spans, Trace, TraceId},
    text::Text,
};
use serde::{Serialize, Serializer};

/// Writes the spans, and flushes. The output should be buffered. Equal runs give equal bytes.
///
/// # Errors
/// The writer fails.
pub fn write(mut out: impl Write, spans: &Spans) -> io::Result<()> {
    write_file(&mut out, spans)
}

/// A generic function would be compiled in the caller's crate, which may not be optimised.
fn write_file(out: &mut dyn Write, spans: &Spans) -> io::Result<()> {
    out.write_all(b"{\"data\":[\n")?;
    let mut line = Vec::new();
    for (number, trace) in spans.traces.iter().enumerate() {
        if number > 0 {
            out.write_all(b",\n")?;
        }
        line.clear();
        write_trace(&mut line, spans, trace)?;
        out.write_all(&line)?;
    }
    out.write_all(b"\n]}\n")?;
    out.flush()
}

/// Writes each trace on a line of its own, so that people can look into the file.
fn write_trace(out: &mut Vec<u8>, run: &Spans, trace: &Trace) -> io::Result<()> {
    write!(out, "{{\"traceID\":\"{}\",\"spans\":[", trace.id)?;
    for (number, span) in trace.spans.iter().enumerate() {
        if number > 0 {
            out.write_all(b",")?;
        }
        serde_json::to_writer(&mut *out, &JaegerSpan::new(run, trace, span))?;
    }
    out.write_all(b"],\"processes\":")?;
    let services: BTreeSet<usize> = trace.spans.iter().map(|span| span.service).collect();
    let names = services.into_iter().map(|service| &*run.services[service]);
    let resources: Vec<_> =
        names.map(|service_name| (service_name, resource::resource(run, service_name))).collect();
    // The first attribute of a resource is the service's name, which has a field of its own here.
    let processes: BTreeMap<&str, Process<'_>> = resources
        .iter()
        .map(|(service_name, resource)| {
            (*service_name, Process { service_name, tags: Tags::of(&resource[1..]) })
        })
        .collect();
    serde_json::to_writer(&mut *out, &processes)?;
    out.write_all(b"}")
}

/// Jaeger's term for a service, such as one node.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Process<'a> {
    service_name: &'a str,
    tags: Tags<'a>,
}

/// A span in Jaeger's format. The wrapper `Text` serialises an id as a string.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct JaegerSpan<'a> {
    #[serde(rename = "traceID")]
    trace: Text<TraceId>,
    #[serde(rename = "spanID")]
    id: Text<SpanId>,
    #[serde(rename = "processID")]
    process: &'a str,
    operation_name: &'a str,
    references: Vec<Reference>,
    start_time: u64,
    duration: u64,
    tags: Tags<'a>,
    logs: Vec<Log<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Reference {
    ref_type: &'static str,
    #[serde(rename = "traceID")]
    trace: Text<TraceId>,
    #[serde(rename = "spanID")]
    span: Text<SpanId>,
}

#[derive(Serialize)]
struct Log<'a> {
    timestamp: u64,
    fields: Tags<'a>,
}

/// A list of Jaeger tags. Before the attributes come the `special` tags: the kind and the error of a span, or
/// the name of an event.
struct Tags<'a> {
    special: [Option<Tag<'a>>; 3],
    attributes: &'a [Attribute],
}

#[derive(Clone, Serialize)]
struct Tag<'a> {
    key: &'a str,
    #[serde(rename = "type")]
    value_type: &'static str,
    value: TagValue<'a>,
}

#[derive(Clone, Serialize)]
#[serde(untagged)]
enum TagValue<'a> {
    Text(&'a str),
    LargeInteger(String),
    Number(i64),
    Decimal(f64),
    Truth(bool),
}

impl<'a> JaegerSpan<'a> {
    fn new(run: &'a Spans, trace: &Trace, span: &'a Span) -> JaegerSpan<'a> {
        let microseconds = |at| shifted_start_date(run, trace).nanos(at) / 1_000;
        let log = |Event { at, name, attributes }: &'a Event| {
            let name = Some(Tag::text("event", name));
            Log { timestamp: microseconds(*at), fields: Tags { special: [name, None, None], attributes } }
        };

        let reference = |ref_type, trace, span| Reference { ref_type, trace: Text(trace), span: Text(span) };
        let parent = span.parent.map(|parent| reference("CHILD_OF", trace.id, parent));
        let links = span.links.iter().map(|link| reference("FOLLOWS_FROM", link.trace, link.span));

        let kind = match span.kind {
            Kind::Internal => "internal",
            Kind::Producer => "producer",
            Kind::Consumer => "consumer",
        };
        let error = span.error.as_deref();
        let special = [
            Some(Tag::text("span.kind", kind)),
            error.map(|_| Tag { key: "error", value_type: "bool", value: TagValue::Truth(true) }),
            error.map(|error| Tag::text("otel.status_description", error)),
        ];

        let start_time = microseconds(span.start);
        let end = microseconds(span.end);
        JaegerSpan {
            trace: Text(trace.id),
            id: Text(span.id),
            process: &run.services[span.service],
            operation_name: &span.name,
            references: parent.into_iter().chain(links).collect(),
            start_time,
            duration: end - start_time,
            tags: Tags { special, attributes: &span.attributes },
            logs: span.events.iter().map(log).collect(),
        }
    }
}

impl<'a> Tags<'a> {
    fn of(attributes: &'a [Attribute]) -> Tags<'a> {
        Tags { special: [None, None, None], attributes }
    }
}

impl Serialize for Tags<'_> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_seq(self.special.iter().flatten().cloned().chain(self.attributes.iter().map(Tag::of)))
    }
}

impl<'a> Tag<'a> {
    fn text(key: &'a str, text: &'a str) -> Tag<'a> {
        Tag { key, value_type: "string", value: TagValue::Text(text) }
    }

    fn of(attribute: &'a Attribute) -> Tag<'a> {
        /// JavaScript, which reads this file, would round greater numbers, so they are written as texts.
        const MAX_EXACT_INTEGER: u64 = 1 << 53;
        let (value_type, value) = match &attribute.value {
            Value::Text(text) => ("string", TagValue::Text(text)),
            Value::Number(number) if number.unsigned_abs() > MAX_EXACT_INTEGER => {
                ("string", TagValue::LargeInteger(number.to_string()))
            }
            Value::Number(number) => ("int64", TagValue::Number(*number)),
            Value::Decimal(decimal) => ("float64", TagValue::Decimal(*decimal)),
            Value::Truth(truth) => ("bool", TagValue::Truth(*truth)),
        };
        Tag { key: &attribute.key, value_type, value }
    }
}

/// Returns the date at which a trace's times start. `Epoch::FILE` is 2000-01-01, a fixed date that keeps
/// files reproducible.
fn shifted_start_date(run: &Spans, trace: &Trace) -> Epoch {
    match (trace.is_summary(), trace.is_call()) {
        // A node's campaigns without a winner stay among the messages.
        (true, false) if run.services[trace.spans[0].service] == run.algorithm => Epoch::FILE.days_later(2),
        (true, true) => Epoch::FILE.days_later(1),
        _ => Epoch::FILE,
    }
}
