//! OTLP over gRPC, with the tonic clients that `opentelemetry-proto` generates.
//!
//! The gRPC exporter of `opentelemetry-otlp` wraps the same clients, but returns neither the count of
//! rejected spans nor the collector's status. An export reports both.
use std::future::ready;

use http_body_util::{BodyExt, Full};
use hyper::{HeaderMap, Request, Response};
use opentelemetry_proto::{
    tonic::collector::trace::v1::{
        ExportTracePartialSuccess as Partial, ExportTraceServiceRequest,
        trace_service_client::TraceServiceClient,
    },
    transform::trace::tonic::group_spans_by_resource_and_scope,
};
use tonic::{
    Code, Extensions, Status,
    body::Body,
    codec::CompressionEncoding,
    metadata::MetadataMap,
    transport::{Channel, Endpoint},
};
use tonic_types::StatusExt;
use tower::{ServiceExt, service_fn, util::BoxService};

use super::{
    client::{Outcome, Payload, socket as open_socket},
    failure::{FailedAttempt, HttpResponse, printable},
    target::{AGENT, Target},
};

const STATUS: &str = "grpc-status";
const DETAILS: &str = "grpc-status-details-bin";

#[derive(Debug)]
pub(super) struct Grpc {
    target: Target,
    channel: Option<Channel>,
}

impl Grpc {
    pub(super) fn new(target: &Target) -> Grpc {
        Grpc { target: target.clone(), channel: None }
    }

    pub(super) async fn connect(&mut self) -> Result<(), FailedAttempt> {
        self.channel = Some(self.open().await?);
        Ok(())
    }

    async fn open(&self) -> Result<Channel, FailedAttempt> {
        // The connector knows the address and adds TLS. With `https` here, tonic would try to add TLS of its
        // own.
        let endpoint = Endpoint::from_static("http://collector").origin(self.target.uri.clone());
        let endpoint = endpoint.user_agent(AGENT).map_err(|error| FailedAttempt::of_transport(&error))?;
        let target = self.target.clone();
        let connector = service_fn(move |_| open_socket(target.clone()));
        endpoint.connect_with_connector(connector).await.map_err(|error| FailedAttempt::of_transport(&error))
    }

    /// Exports once to the collector, `target`. A successful `Outcome` has the number of items that the
    /// collector rejected.
    pub(super) async fn send(&mut self, payload: Payload<'_>) -> Outcome {
        // The channel is put back only after an answer, so a connection that broke or timed out is not used
        // again.
        let channel = match self.channel.take() {
            Some(channel) => channel,
            None => self.open().await?,
        };
        let outcome =
            self.call(channel.clone(), payload).await.map_err(|status| failure_from_status(&status));
        if !outcome.as_ref().is_err_and(|failure| failure.is_unanswered) {
            self.channel = Some(channel);
        }
        outcome.map(Option::unwrap_or_default)
    }

    async fn call(&self, channel: Channel, payload: Payload<'_>) -> Result<Option<Partial>, Status> {
        let service = BoxService::new(service_fn(move |request| send_and_validate(channel.clone(), request)));
        // The clients have this method in common, but no trait.
        macro_rules! compressing {
            ($client:expr) => {
                if self.target.compresses {
                    $client.send_compressed(CompressionEncoding::Gzip)
                } else {
                    $client
                }
            };
        }

        let response = match payload {
            Payload::Spans(resource, spans) => {
                let resource_spans = group_spans_by_resource_and_scope(spans, &resource.into());
                let request = self.request(ExportTraceServiceRequest { resource_spans });
                compressing!(TraceServiceClient::new(service)).export(request).await?
            }
            #[cfg(feature = "nodes")]
            Payload::EncodedSpans(spans) => {
                let method = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
                let method = hyper::http::uri::PathAndQuery::from_static(method);
                let mut client = compressing!(tonic::client::Grpc::new(service));
                client.ready().await.map_err(|failure| Status::from_error(failure.into()))?;
                client.unary(self.request(spans), method, tonic_prost::ProstCodec::default()).await?
            }
            #[cfg(feature = "nodes")]
            Payload::Metrics(metrics) => {
                use opentelemetry_proto::tonic::collector::metrics::v1::metrics_service_client::MetricsServiceClient;
                let request = self.request(metrics);
                let response = compressing!(MetricsServiceClient::new(service)).export(request).await?;
                return Ok(response.into_inner().partial_success.map(|partial| Partial {
                    rejected_spans: partial.rejected_data_points,
                    error_message: partial.error_message,
                }));
            }
        };
        Ok(response.into_inner().partial_success)
    }

    fn request<T>(&self, message: T) -> tonic::Request<T> {
        let headers = MetadataMap::from_headers(self.target.headers.clone());
        tonic::Request::from_parts(headers, Extensions::new(), message)
    }
}

/// Sends a request, and passes the response to tonic only if it is gRPC. tonic would read the error page of a
/// proxy as a broken message, and so lose an HTTP status that asks for a retry.
async fn send_and_validate(
    channel: Channel,
    request: Request<Body>,
) -> Result<Response<Body>, FailedAttempt> {
    let response = channel.oneshot(request).await.map_err(|error| FailedAttempt::of_transport(&error))?;
    grpc_response(HttpResponse::read(response).await?)
}

fn grpc_response(answer: HttpResponse) -> Result<Response<Body>, FailedAttempt> {
    if !answer.headers.contains_key(STATUS) && !answer.trailers.contains_key(STATUS) {
        let kind = answer.content_type();
        return Err(if !answer.status.is_success() {
            FailedAttempt::of_http(&answer)
        } else if kind.starts_with("application/grpc") {
            FailedAttempt::broken("its answer ended before its status".to_owned())
        } else {
            FailedAttempt::not_a_collector(format!("it answers with {kind:?} and not as gRPC does"))
        });
    }
    let trailers = ready(Some(Ok(with_valid_details(answer.trailers))));
    let mut response = Response::new(Body::new(Full::new(answer.body).with_trailers(trailers)));
    *response.headers_mut() = with_valid_details(answer.headers);
    Ok(response)
}

/// Removes the details of a status unless they are base64, because tonic panics on anything else.
fn with_valid_details(headers: HeaderMap) -> HeaderMap {
    let mut metadata = MetadataMap::from_headers(headers);
    if metadata.get_bin(DETAILS).is_some_and(|details| details.to_bytes().is_err()) {
        metadata.remove_bin(DETAILS);
    }
    metadata.into_headers()
}

/// The OTLP specification lists the retryable codes. `ResourceExhausted` is retryable only if the collector
/// says when.
fn failure_from_status(status: &Status) -> FailedAttempt {
    // tonic wraps the errors of `send_and_validate` in a status, and those are already failures.
    if let Some(failure) = FailedAttempt::find_in(status) {
        return failure;
    }
    let retry_after = status.get_details_retry_info().map(|info| info.retry_delay.unwrap_or_default());
    let is_retryable = match status.code() {
        Code::Cancelled
        | Code::DeadlineExceeded
        | Code::Aborted
        | Code::OutOfRange
        | Code::Unavailable
        | Code::DataLoss => true,
        Code::ResourceExhausted => retry_after.is_some(),
        _ => false,
    };
    FailedAttempt::with_status(status.code(), printable(status.message()), is_retryable, retry_after)
}

#[cfg(test)]
mod tests {
    use hyper::{StatusCode, body::Bytes, header::HeaderValue};

    use super::*;

    type Headers<'a> = &'a [(&'static str, &'static str)];

    /// Exports to a collector that gives this answer, and returns the failure.
    fn failure_of(
        status: u16,
        headers: Headers<'_>,
        body: &'static [u8],
        trailers: Headers<'_>,
    ) -> FailedAttempt {
        let map = |pairs: Headers<'_>| -> HeaderMap {
            let pairs = pairs.iter();
            pairs.map(|(name, it)| (name.parse().expect("a name"), HeaderValue::from_static(it))).collect()
        };
        let status = StatusCode::from_u16(status).expect("a status");
        let body = Bytes::from_static(body);
        let mut answer = Some(HttpResponse { status, headers: map(headers), body, trailers: map(trailers) });
        let service = service_fn(move |_| ready(grpc_response(answer.take().expect("one request"))));
        let mut client = TraceServiceClient::new(BoxService::new(service));
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
        failure_from_status(
            &runtime.block_on(client.export(ExportTraceServiceRequest::default())).expect_err("it refuses"),
        )
    }

    /// This is the table of the OTLP specification. Code 8 is missing because no `RetryInfo` comes with it.
    #[test]
    fn the_code_says_whether_to_try_again() {
        let is_retryable =
            |code: &i32| failure_from_status(&Status::new(Code::from_i32(*code), "")).is_retryable;
        assert_eq!((1..=16).filter(is_retryable).collect::<Vec<_>>(), [1, 4, 10, 11, 14, 15]);
    }

    #[test]
    fn a_malformed_answer_is_an_error_and_no_panic() {
        let status = [(STATUS, "14"), ("grpc-message", "%1b[2Jno%0aroom%"), (DETAILS, "no base64!")];
        for failure in [failure_of(200, &status, b"", &[]), failure_of(200, &[], b"", &status)] {
            assert_eq!((failure.retry_after, failure.is_retryable), (None, true));
            assert_eq!(failure.why, "[2Jno room%");
        }
        for body in [&b""[..], b"\x01\0\0\0\0", b"\0\0\0\0\x01\xff"] {
            assert_eq!(failure_of(200, &[], body, &[(STATUS, "0")]).code, Code::Internal, "{body:?}");
        }
    }

    #[test]
    fn an_answer_without_a_grpc_status_is_judged_by_its_http_status() {
        let page = [("content-type", "text/html")];
        let busy = failure_of(503, &page, b"<html>", &[]);
        assert!(busy.is_retryable && busy.why.starts_with("HTTP 503"), "{busy:?}");
        assert_eq!(failure_of(200, &page, b"<html>", &[]).code, Code::Unimplemented);
        let cut = failure_of(200, &[("content-type", "application/grpc")], b"", &[]);
        assert!(cut.is_retryable && cut.is_unanswered, "{cut:?}");
    }
}
