//! The spans of a client: one for each call, with a child for each attempt.
//!
//! They go to OpenTelemetry's global tracer, below the caller's current span. Without such a tracer there are
//! none, and the nodes' spans become children of the caller's. A node's error message may quote a request, so
//! no span has one.
use std::{borrow::Cow, error::Error as _};

use opentelemetry::{
    Context, KeyValue,
    global::{self, BoxedSpan},
    trace::{Span, SpanKind, Status as SpanStatus, TraceContextExt, Tracer},
};
use synod_protocol::NodeId;
use tokio::time::Instant;
use tonic::{
    Code, Status,
    metadata::{AsciiMetadataValue, MetadataMap},
};
use tonic_types::StatusExt;

use super::{CallError, WAITED_MS};
use crate::error_reason::{Reason, code_name};

const TRACER: &str = "synod-runtime";
const OUTCOME: &str = "synod.outcome";

/// The part of a call's trace that its attempts need to write their spans.
#[derive(Clone)]
pub(super) struct CallTrace {
    context: Context,
    began: Instant,
}

/// The span of a call. It is an error if it is dropped before [`CallSpan::end`].
pub(super) struct CallSpan(Option<CallTrace>);

/// The span of an attempt. It is an error if it is dropped before [`AttemptSpan::end`].
pub(super) struct AttemptSpan {
    span: BoxedSpan,
    /// The beginning of the span's name, such as `n2`.
    subject: String,
    has_ended: bool,
}

/// The headers by which a node continues the trace of an attempt.
#[derive(Clone, Default)]
pub(super) struct TraceHeaders {
    traceparent: Option<AsciiMetadataValue>,
    tracestate: Option<AsciiMetadataValue>,
    waited_ms: u64,
}

impl CallSpan {
    /// Begins a call below the current span of this thread or task.
    pub(super) fn begin(name: &'static str) -> (CallSpan, CallTrace) {
        let span = global::tracer(TRACER).start(name);
        let trace = CallTrace { context: Context::current_with_span(span), began: Instant::now() };
        (CallSpan(Some(trace.clone())), trace)
    }

    pub(super) fn end<T>(mut self, result: &Result<T, CallError>) {
        match result {
            Ok(_) => self.end_as("done", None),
            Err(CallError::Refused(_) | CallError::Overloaded(_)) => {
                self.end_as("refused", Some("the call was refused"))
            }
            Err(CallError::Unreachable(_)) => self.end_as("unreachable", Some("no node was reached")),
            Err(CallError::Unknown(_)) => self.end_as("unknown", Some("the client got no answer")),
        }
    }

    fn end_as(&mut self, outcome: &'static str, error: Option<&'static str>) {
        let Some(CallTrace { context, .. }) = self.0.take() else { return };
        let span = context.span();
        span.set_attribute(KeyValue::new(OUTCOME, outcome));
        if let Some(error) = error {
            span.set_status(SpanStatus::error(error));
        }
        span.end();
    }
}

impl Drop for CallSpan {
    fn drop(&mut self) {
        self.end_as("unknown", Some("the client gave up"));
    }
}

impl CallTrace {
    /// Begins an attempt at a node. `purpose` follows the node in the span's name.
    pub(super) fn attempt(&self, node: NodeId, address: &str, purpose: &str) -> (AttemptSpan, TraceHeaders) {
        let tracer = global::tracer(TRACER);
        let mut span = tracer
            .span_builder("attempt")
            .with_kind(SpanKind::Client)
            .start_with_context(&tracer, &self.context);
        let mut subject = String::new();
        if span.is_recording() {
            subject = format!("{node}{purpose}");
            span.set_attributes([
                KeyValue::new("rpc.system.name", "grpc"),
                KeyValue::new("synod.to", node.to_string()),
                KeyValue::new("server.address", address.to_owned()),
            ]);
        }

        let mut headers =
            TraceHeaders { waited_ms: self.began.elapsed().as_millis() as u64, ..Default::default() };
        let ids = span.span_context();
        if ids.is_valid() {
            let flags = u8::from(ids.is_sampled());
            headers.traceparent = format!("00-{}-{}-0{flags}", ids.trace_id(), ids.span_id()).parse().ok();
            headers.tracestate =
                ids.trace_state().header().parse().ok().filter(|it: &AsciiMetadataValue| !it.is_empty());
        }
        (AttemptSpan { span, subject, has_ended: false }, headers)
    }
}

impl AttemptSpan {
    /// Ends the span with the status of a failed attempt, or with none.
    pub(super) fn end(mut self, failure: Option<&Status>) {
        self.has_ended = true;
        if !self.span.is_recording() {
            return;
        }

        let code = code_name(failure.map_or(Code::Ok, Status::code));
        let what = failure.map_or("answers".into(), what_happened);
        self.span.update_name(format!("{}: {what}", self.subject));
        self.span.set_attribute(KeyValue::new("rpc.response.status_code", code));
        // A redirect is the usual way to find the leader.
        if failure.is_some_and(|status| Reason::of(status) != Some(Reason::NotLeader)) {
            self.span.set_attribute(KeyValue::new("error.type", code));
            self.span.set_status(SpanStatus::error(what));
        }
    }
}

impl Drop for AttemptSpan {
    fn drop(&mut self) {
        if !self.has_ended && self.span.is_recording() {
            self.span.update_name(format!("{}: the client gave up", self.subject));
            self.span.set_status(SpanStatus::error("the client gave up"));
        }
    }
}

fn what_happened(status: &Status) -> Cow<'static, str> {
    let leader = || status.get_details_error_info()?.metadata.get("leader_id")?.parse().ok().map(NodeId);
    match (Reason::of(status), leader()) {
        (Some(Reason::NotLeader), Some(leader)) => format!("sends the client to {leader}").into(),
        (Some(Reason::NoLeader), Some(leader)) => format!("cannot reach {leader}").into(),
        (Some(Reason::NoLeader), None) => "knows no leader".into(),
        (Some(Reason::Overloaded | Reason::LeaderOverloaded), _) => "overloaded".into(),
        _ if status.code() == Code::DeadlineExceeded => "no answer in time".into(),
        // A status with a source is an error of the transport, and not the node's answer.
        _ if status.source().is_some() => "no connection".into(),
        _ => "answers with an error".into(),
    }
}

impl TraceHeaders {
    pub(super) fn add_to(&self, metadata: &mut MetadataMap) {
        for (name, value) in [("traceparent", &self.traceparent), ("tracestate", &self.tracestate)] {
            if let Some(value) = value {
                metadata.insert(name, value.clone());
            }
        }
        if self.waited_ms > 0 {
            metadata.insert(WAITED_MS, self.waited_ms.into());
        }
    }
}
