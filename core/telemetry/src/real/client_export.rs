//! Exports the spans of a short-lived client, such as `synod kv`, when its call is over.
use std::{
    future::ready,
    sync::{Arc, Mutex, PoisonError},
};

use opentelemetry::{KeyValue, global};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    trace::{SdkTracerProvider, SpanData, SpanExporter},
};

use crate::{
    attribute::key,
    live::{ExportError, Exporter, Target, client::Payload},
    resource::VERSION,
    span::TraceId,
    variables::Variables,
};

/// The spans of a client are below 500 bytes each.
const SPAN_BYTES: usize = 500;

/// Collects the spans of OpenTelemetry's global tracer.
#[derive(Debug)]
pub struct ClientExport {
    target: Target,
    resource: Resource,
    spans: EndedSpans,
}

#[derive(Clone, Debug, Default)]
struct EndedSpans(Arc<Mutex<Vec<SpanData>>>);

impl SpanExporter for EndedSpans {
    fn export(&self, batch: Vec<SpanData>) -> impl Future<Output = OTelSdkResult> + Send {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).extend(batch);
        ready(Ok(()))
    }
}

impl ClientExport {
    /// Installs the global tracer of this process. Its spans get the service in which nodes put theirs of
    /// the same call. Returns `None` if a variable turns traces off.
    pub fn start(
        target: Target,
        cluster: &str,
        read_env: &dyn Fn(&str) -> Option<String>,
    ) -> Option<ClientExport> {
        let mut variables = Variables::new(read_env);
        if variables.is_sdk_disabled() || !variables.wants_otlp("OTEL_TRACES_EXPORTER") {
            return None;
        }

        let own = [(key::SERVICE, "clients"), (key::NAMESPACE, cluster), (key::SERVICE_VERSION, VERSION)];
        let mut attributes = Vec::from(own.map(|(key, value)| KeyValue::new(key, value.to_owned())));
        for (key, value) in variables.resource_attributes() {
            attributes.push(KeyValue::new(key, value));
        }
        let resource = Resource::builder_empty().with_attributes(attributes).build();

        let spans = EndedSpans::default();
        global::set_tracer_provider(SdkTracerProvider::builder().with_simple_exporter(spans.clone()).build());
        Some(ClientExport { target, resource, spans })
    }

    /// Sends the spans, and returns the trace of the last call.
    ///
    /// # Errors
    /// The collector did not take a request.
    pub fn finish(self) -> Result<Option<TraceId>, ExportError> {
        let spans = std::mem::take(&mut *self.spans.0.lock().unwrap_or_else(PoisonError::into_inner));
        let Some(last) = spans.last() else { return Ok(None) };

        let mut exporter = Exporter::to(&self.target)?;
        let mut accepted = 0;
        for request in spans.chunks(self.target.max_request_bytes() / SPAN_BYTES) {
            exporter.send(&|| Payload::Spans(&self.resource, request.to_vec()), accepted)?;
            accepted += request.len() as u64;
        }
        Ok(Some(TraceId(u128::from_be_bytes(last.span_context.trace_id().to_bytes()))))
    }
}
