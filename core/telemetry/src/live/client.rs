//! A blocking client that makes one attempt at an export to an OpenTelemetry collector (the `Target`), over
//! gRPC or HTTP. Its callers decide whether to retry.
use std::{io, time::Duration};

use hyper_util::rt::TokioIo;
use opentelemetry_proto::tonic::collector::trace::v1::ExportTracePartialSuccess;
use opentelemetry_sdk::{Resource, trace::SpanData};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
    runtime::{Builder, Runtime},
    time::timeout,
};

use super::{
    failure::{FailedAttempt, with_causes},
    over_grpc::Grpc,
    over_http::Http,
    target::{Protocol, Target},
};

/// The content of one request.
pub(crate) enum Payload<'a> {
    Spans(&'a Resource, Vec<SpanData>),
    #[cfg(feature = "nodes")]
    EncodedSpans(EncodedSpans),
    #[cfg(feature = "nodes")]
    Metrics(opentelemetry_proto::tonic::collector::metrics::v1::ExportMetricsServiceRequest),
}

/// An `ExportTraceServiceRequest` whose `ResourceSpans` are already encoded. Protobuf writes bytes and
/// messages alike.
#[cfg(feature = "nodes")]
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct EncodedSpans {
    #[prost(bytes = "vec", repeated, tag = "1")]
    pub(crate) resource_spans: Vec<Vec<u8>>,
}

/// A collector that takes a request may still reject some of its spans.
pub(crate) type Outcome = Result<ExportTracePartialSuccess, FailedAttempt>;

#[derive(Debug)]
pub(crate) struct Client {
    transport: Transport,
    runtime: Runtime,
}

#[derive(Debug)]
enum Transport {
    Grpc(Box<Grpc>),
    Http(Http),
}

impl Client {
    pub(crate) fn new(target: &Target) -> io::Result<Client> {
        let transport = match target.protocol {
            Protocol::Grpc => Transport::Grpc(Box::new(Grpc::new(target))),
            Protocol::Http => Transport::Http(Http::new(target)),
        };
        Ok(Client { transport, runtime: Builder::new_current_thread().enable_all().build()? })
    }

    /// Opens the connection that the first request will use. Returns `None` at the time limit.
    pub(super) fn connect(&mut self, limit: Duration) -> Option<Result<(), FailedAttempt>> {
        let connecting = async {
            match &mut self.transport {
                Transport::Grpc(grpc) => grpc.connect().await,
                Transport::Http(http) => http.connect().await,
            }
        };
        self.runtime.block_on(async { timeout(limit, connecting).await.ok() })
    }

    /// Sends a request, and connects first if necessary. Returns `None` at the time limit.
    pub(crate) fn send(&mut self, payload: Payload<'_>, limit: Duration) -> Option<Outcome> {
        let sending = async {
            match &mut self.transport {
                Transport::Grpc(grpc) => grpc.send(payload).await,
                Transport::Http(http) => http.send(payload).await,
            }
        };
        self.runtime.block_on(async { timeout(limit, sending).await.ok() })
    }

    /// Sleeps while the runtime runs, so that the connection notices if the collector closes it.
    pub(crate) fn sleep(&self, time: Duration) {
        self.runtime.block_on(async { tokio::time::sleep(time).await });
    }
}

pub(super) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

/// Opens a TCP connection, with TLS if the endpoint asks for it.
pub(super) async fn socket(target: Target) -> Result<TokioIo<Box<dyn Stream>>, FailedAttempt> {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    // Only a `broken` connection is marked as retryable. Other errors, such as a bad certificate, usually
    // need an operator.
    stream(&target).await.map(TokioIo::new).map_err(|error| match error.kind() {
        ConnectionRefused | ConnectionReset | ConnectionAborted => FailedAttempt::broken(with_causes(&error)),
        _ => FailedAttempt::needs_operator(with_causes(&error)),
    })
}

async fn stream(target: &Target) -> io::Result<Box<dyn Stream>> {
    let is_secured = target.uri.scheme_str() == Some("https");
    let host = target.uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let port = target.uri.port_u16().unwrap_or(if is_secured { 443 } else { 80 });
    let tcp = TcpStream::connect((host, port)).await?;
    tcp.set_nodelay(true)?;
    // Without the feature, a target refuses an endpoint with `https`.
    #[cfg(feature = "tls")]
    if is_secured {
        return super::tls::handshake(host, tcp, target).await;
    }
    Ok(Box::new(tcp))
}
