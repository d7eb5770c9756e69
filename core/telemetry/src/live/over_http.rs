//! OTLP over HTTP, with the exporters of `opentelemetry-otlp`.
//!
//! The exporters encode and compress a request, and pass it to an `HttpClient`. They return neither the count
//! of rejected spans nor the reason for a refusal, so the client here keeps the outcome for its caller.
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use http_body_util::Full;
use hyper::{
    Request, Response,
    body::Bytes,
    client::conn::http1::{self, SendRequest},
    header::{CONTENT_ENCODING, CONTENT_TYPE, HOST, HeaderValue, USER_AGENT},
};
use opentelemetry_http::{HttpClient, HttpError};
use opentelemetry_otlp::{
    Compression, Protocol, RetryPolicy, SpanExporter, WithExportConfig, WithHttpConfig,
};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTracePartialSuccess, ExportTraceServiceResponse,
};
use opentelemetry_sdk::trace::SpanExporter as _;
use prost::Message;
use serde_json::Value;
use tonic::Code;

use super::{
    client::{Outcome, Payload, socket as open_socket},
    failure::{FailedAttempt, HttpResponse, printable},
    target::{AGENT, Target},
};

const PROTOBUF: &str = "application/x-protobuf";
const JSON: &str = "application/json";

#[derive(Debug)]
pub(super) struct Http(Arc<Connection>);

#[derive(Debug)]
struct Connection {
    target: Target,
    /// The open connection, which is kept between requests.
    idle: Mutex<Option<SendRequest<Full<Bytes>>>>,
    /// The outcome of the exporter's last request.
    outcome: Mutex<Option<Outcome>>,
}

impl Http {
    pub(super) fn new(target: &Target) -> Http {
        Http(Arc::new(Connection {
            target: target.clone(),
            idle: Mutex::default(),
            outcome: Mutex::default(),
        }))
    }

    pub(super) async fn connect(&self) -> Result<(), FailedAttempt> {
        let sender = self.0.open().await?;
        *lock(&self.0.idle) = Some(sender);
        Ok(())
    }

    /// Exports once to the collector, `target`. A successful `Outcome` has the number of items that the
    /// collector rejected.
    pub(super) async fn send(&self, payload: Payload<'_>) -> Outcome {
        let exported = match payload {
            Payload::Spans(resource, spans) => {
                let mut exporter =
                    self.configured(SpanExporter::builder().with_http()).build().map_err(build_failure)?;
                exporter.set_resource(resource);
                exporter.export(spans).await
            }
            #[cfg(feature = "nodes")]
            Payload::Metrics(metrics) if self.0.target.is_json => {
                return self.send_encoded(serde_json::to_vec(&metrics).map_err(build_failure)?).await;
            }
            #[cfg(feature = "nodes")]
            Payload::Metrics(metrics) => return self.send_encoded(metrics.encode_to_vec()).await,
            #[cfg(feature = "nodes")]
            Payload::EncodedSpans(spans) => {
                use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;

                let mut body = spans.encode_to_vec();
                if self.0.target.is_json {
                    let request = ExportTraceServiceRequest::decode(&*body).map_err(build_failure)?;
                    body = serde_json::to_vec(&request).map_err(build_failure)?;
                }
                return self.send_encoded(body).await;
            }
        };
        lock(&self.0.outcome)
            .take()
            .unwrap_or_else(|| exported.map(|()| Default::default()).map_err(build_failure))
    }

    fn configured<B: WithExportConfig + WithHttpConfig>(&self, builder: B) -> B {
        let target = &self.0.target;
        let builder = builder
            .with_endpoint(target.uri.to_string())
            .with_protocol(if target.is_json { Protocol::HttpJson } else { Protocol::HttpBinary })
            // The callers retry, with the same `Backoff` for gRPC and HTTP.
            .with_retry_policy(RetryPolicy::disabled())
            .with_shared_http_client(self.0.clone());
        if target.compresses { builder.with_compression(Compression::Gzip) } else { builder }
    }

    /// Sends a request that is already encoded. The exporters take only `SpanData`.
    #[cfg(feature = "nodes")]
    async fn send_encoded(&self, mut body: Vec<u8>) -> Outcome {
        use std::io::Write;

        let target = &self.0.target;
        if target.compresses {
            let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            body = encoder.write_all(&body).and_then(|()| encoder.finish()).map_err(build_failure)?;
        }
        self.0.post(body.into(), target.compresses).await
    }
}

#[tonic::async_trait]
impl HttpClient for Connection {
    /// Takes only the body of the request. An exporter adds the headers in the environment of the process,
    /// but those may be the secrets of another collector than the target.
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let is_compressed = request.headers().contains_key(CONTENT_ENCODING);
        let outcome = self.post(request.into_body(), is_compressed).await;
        *lock(&self.outcome) = Some(outcome.clone());
        outcome.map(|_| Response::default()).map_err(HttpError::from)
    }
}

impl Connection {
    async fn open(&self) -> Result<SendRequest<Full<Bytes>>, FailedAttempt> {
        let handshake = http1::handshake(open_socket(self.target.clone()).await?).await;
        let (sender, connection) = handshake.map_err(|error| FailedAttempt::of_transport(&error))?;
        // The task ends when the sender is dropped, and the sender gets its errors too.
        tokio::spawn(connection);
        Ok(sender)
    }

    async fn post(&self, body: Bytes, is_compressed: bool) -> Outcome {
        let Target { uri, headers: own_headers, is_json, .. } = &self.target;
        let request = Request::post(uri.path_and_query().map_or("/", |path| path.as_str()));
        let request = request.header(HOST, uri.authority().map_or("", |authority| authority.as_str()));
        let mut request = request.body(Full::new(body)).map_err(build_failure)?;
        let headers = request.headers_mut();
        headers.extend(own_headers.clone());
        headers.insert(USER_AGENT, AGENT);
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(if *is_json { JSON } else { PROTOBUF }));
        if is_compressed {
            headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }

        // The sender is put back only after an answer, so a connection that broke or timed out is not used
        // again.
        let idle = lock(&self.idle).take();
        let mut sender = match idle {
            Some(mut sender) => match sender.ready().await {
                Ok(()) => sender,
                Err(_) => self.open().await?,
            },
            None => self.open().await?,
        };

        let response =
            sender.send_request(request).await.map_err(|error| FailedAttempt::of_transport(&error))?;
        let answer = HttpResponse::read(response).await?;
        *lock(&self.idle) = Some(sender);
        outcome(&answer)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Reports that a request could not be built. A retry would fail in the same way.
fn build_failure(error: impl ToString) -> FailedAttempt {
    let is_retryable = false;
    FailedAttempt::with_status(Code::Internal, error.to_string(), is_retryable, None)
}

/// Reads an answer. `200 OK` does not prove that the spans arrived, because a web page has that status too.
/// The answers to spans and to metrics have the same fields.
fn outcome(answer: &HttpResponse) -> Outcome {
    if !answer.status.is_success() {
        return Err(FailedAttempt::of_http(answer));
    }

    let kind = answer.content_type();
    let body = &answer.body;
    let read = match &*kind {
        "text/html" => None,
        // An empty body is the message in which every field has its default.
        _ if body.is_empty() => Some(ExportTracePartialSuccess::default()),
        JSON => serde_json::from_slice(body).ok().and_then(|body| from_json(&body)),
        PROTOBUF | "application/protobuf" | "application/octet-stream" | "" => {
            ExportTraceServiceResponse::decode(&**body).ok().map(|it| it.partial_success.unwrap_or_default())
        }
        _ => None,
    };

    read.ok_or_else(|| {
        let what = match &*kind {
            "text/html" => "a web page".to_owned(),
            "" => "something".to_owned(),
            kind => printable(kind),
        };
        FailedAttempt::not_a_collector(format!(
            "HTTP {} with {what}, which is not an OTLP response",
            answer.status
        ))
    })
}

/// Protobuf's JSON mapping omits fields with defaults, and may write a 64-bit number as a string.
fn from_json(answer: &Value) -> Option<ExportTracePartialSuccess> {
    let partial = answer.as_object()?.get("partialSuccess").unwrap_or(&Value::Null);
    let rejected = partial.get("rejectedSpans").unwrap_or(&partial["rejectedDataPoints"]);
    let rejected = rejected.as_i64().or_else(|| rejected.as_str()?.parse().ok());
    let error_message = partial["errorMessage"].as_str().unwrap_or_default().to_owned();
    Some(ExportTracePartialSuccess { rejected_spans: rejected.unwrap_or_default(), error_message })
}
