//! Mock OTLP collectors on this machine, over gRPC and over HTTP. Each records its requests, and responds as
//! a test's script says.
use std::{
    io::{self, BufRead, BufReader, Read, Write},
    net::{Shutdown, SocketAddr, TcpListener, TcpStream},
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
        mpsc,
    },
    thread,
    time::Duration,
};

use flate2::read::GzDecoder;
#[cfg(feature = "nodes")]
use opentelemetry_proto::tonic::collector::metrics::v1::{
    ExportMetricsServiceRequest, ExportMetricsServiceResponse,
    metrics_service_server::{MetricsService, MetricsServiceServer},
};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTracePartialSuccess, ExportTraceServiceRequest, ExportTraceServiceResponse,
    trace_service_server::{TraceService, TraceServiceServer},
};
use prost::Message;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{
    Code, Request, Response, Status,
    codec::CompressionEncoding,
    codegen::http::{HeaderMap, HeaderValue},
    transport::Server,
};

/// A collector's response to a request.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reply {
    Accepts,
    /// Rejects this many spans.
    Rejects(i64),
    /// A gRPC error, with an optional retry delay.
    GrpcError(Code, Option<Duration>),
    /// Over HTTP: the line of the status, and a header.
    HttpStatus(&'static str, &'static str),
    /// Over HTTP: `200 OK` with this type and this body.
    HttpOk(&'static str, &'static str),
    /// Over gRPC: never responds.
    Hangs,
}

/// Chooses the response to the nth request, counted from 0.
pub(crate) type Script = fn(usize) -> Reply;

/// The requests that a collector received, whether or not it accepted them.
#[derive(Clone, Default)]
pub(crate) struct RequestLog {
    requests: Arc<Mutex<Vec<ExportTraceServiceRequest>>>,
    #[cfg(feature = "nodes")]
    metrics: Arc<Mutex<Vec<ExportMetricsServiceRequest>>>,
    /// The headers of each request. Over HTTP, the request line comes first.
    heads: Arc<Mutex<Vec<String>>>,
    /// The number of HTTP connections.
    connections: Arc<AtomicUsize>,
}

impl RequestLog {
    pub(crate) fn requests(&self) -> Vec<ExportTraceServiceRequest> {
        self.requests.lock().expect("nobody panicked with it").clone()
    }

    #[cfg(feature = "nodes")]
    pub(crate) fn metrics(&self) -> Vec<ExportMetricsServiceRequest> {
        self.metrics.lock().expect("nobody panicked with it").clone()
    }

    /// Returns the headers of each request as one text, with a line for each header.
    pub(crate) fn heads(&self) -> Vec<String> {
        self.heads.lock().expect("nobody panicked with it").clone()
    }

    pub(crate) fn connections(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }

    /// Stores the headers, one per line as in HTTP/1.1.
    fn keep_head(&self, headers: &HeaderMap) {
        let value = |value: &HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
        let lines = headers.iter().map(|(name, it)| format!("{name}: {}\r\n", value(it)));
        self.heads.lock().expect("nobody panicked with it").push(lines.collect());
    }

    /// Keeps a request, and returns its number, counted from 0.
    fn keep(&self, request: ExportTraceServiceRequest) -> usize {
        let mut requests = self.requests.lock().expect("nobody panicked with it");
        requests.push(request);
        requests.len() - 1
    }
}

fn partial_success_response(rejected_spans: i64) -> ExportTraceServiceResponse {
    let error_message = "too old".to_owned();
    let partial_success = Some(ExportTracePartialSuccess { rejected_spans, error_message });
    ExportTraceServiceResponse { partial_success }
}

struct OverGrpc {
    received: RequestLog,
    script: Script,
}

#[tonic::async_trait]
impl TraceService for OverGrpc {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let (metadata, _, request) = request.into_parts();
        self.received.keep_head(&metadata.into_headers());
        match (self.script)(self.received.keep(request)) {
            Reply::Accepts => Ok(Response::new(ExportTraceServiceResponse::default())),
            Reply::Rejects(spans) => Ok(Response::new(partial_success_response(spans))),
            Reply::GrpcError(code, None) => Err(Status::new(code, "no room")),
            Reply::GrpcError(code, Some(after)) => {
                Err(Status::with_details(code, "no room", retry_info(after).into()))
            }
            Reply::HttpStatus(..) | Reply::HttpOk(..) => panic!("that is said over HTTP"),
            Reply::Hangs => std::future::pending().await,
        }
    }
}

#[cfg(feature = "nodes")]
#[tonic::async_trait]
impl MetricsService for RequestLog {
    async fn export(
        &self,
        request: Request<ExportMetricsServiceRequest>,
    ) -> Result<Response<ExportMetricsServiceResponse>, Status> {
        self.metrics.lock().expect("nobody panicked with it").push(request.into_inner());
        Ok(Response::new(ExportMetricsServiceResponse::default()))
    }
}

/// Encodes a `google.rpc.Status` with a `google.rpc.RetryInfo` in its details, byte by byte.
fn retry_info(after: Duration) -> Vec<u8> {
    let field = |number: u8, bytes: &[u8]| [&[number << 3 | 2, bytes.len() as u8], bytes].concat();
    let seconds = u8::try_from(after.as_secs()).ok().filter(|seconds| *seconds < 128);
    let info = field(1, &[1 << 3, seconds.expect("one byte")]);
    let any = [field(1, b"type.googleapis.com/google.rpc.RetryInfo"), field(2, &info)].concat();
    field(3, &any)
}

/// Serves until the process ends, on a thread of its own.
pub(crate) fn grpc_collector(script: Script) -> (RequestLog, SocketAddr) {
    let received = RequestLog::default();
    let service = TraceServiceServer::new(OverGrpc { received: received.clone(), script });
    let service = service.accept_compressed(CompressionEncoding::Gzip);
    (received, serve(async |incoming| Server::builder().serve_with_incoming(service, incoming).await))
}

#[cfg(feature = "nodes")]
pub(crate) fn grpc_metrics_collector() -> (RequestLog, SocketAddr) {
    let received = RequestLog::default();
    let service = MetricsServiceServer::new(received.clone());
    (received, serve(async |incoming| Server::builder().serve_with_incoming(service, incoming).await))
}

pub(crate) fn serve(
    server: impl AsyncFnOnce(TcpListenerStream) -> Result<(), tonic::transport::Error> + Send + 'static,
) -> SocketAddr {
    let (send_address, address) = mpsc::channel();
    thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("a runtime").block_on(async {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
            send_address.send(listener.local_addr().expect("it is bound")).expect("the test waits");
            server(TcpListenerStream::new(listener)).await.expect("it serves");
        });
    });
    address.recv().expect("the server starts")
}

/// Serves over HTTP. A connection stays open until the other side closes it.
pub(crate) fn http_collector(script: Script) -> (RequestLog, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let received = RequestLog::default();
    let address = listener.local_addr().expect("it is bound");
    let request_log = received.clone();
    thread::spawn(move || {
        for stream in listener.incoming() {
            let stream = stream.expect("somebody asks");
            request_log.connections.fetch_add(1, Ordering::Relaxed);
            let mut reader = BufReader::new(&stream);
            while serve_request(&request_log, script, &mut reader, &stream) {}
        }
    });
    (received, address)
}

/// Answers one request. Returns `false` if there are no more.
pub(crate) fn serve_request(
    received: &RequestLog,
    script: Script,
    mut reader: impl BufRead,
    mut writer: impl Write,
) -> bool {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if reader.read_line(&mut head).expect("text") == 0 {
            return false;
        }
    }
    let header = |name: &str| {
        let value = head.lines().find_map(|line| line.to_lowercase().strip_prefix(name).map(str::to_owned));
        value.unwrap_or_default()
    };
    let mut body = vec![0; header("content-length: ").parse().expect("a request says how long it is")];
    if reader.read_exact(&mut body).is_err() {
        return false;
    }
    if header("content-encoding: ") == "gzip" {
        let packed = std::mem::take(&mut body);
        GzDecoder::new(&*packed).read_to_end(&mut body).expect("it is gzipped");
    }
    #[cfg(feature = "nodes")]
    if head.starts_with("POST /v1/metrics ") {
        let request = ExportMetricsServiceRequest::decode(&*body).expect("protobuf");
        let mut metrics = received.metrics.lock().expect("nobody panicked with it");
        let status = if let Reply::HttpStatus(status, _) = script(metrics.len()) { status } else { "200 OK" };
        metrics.push(request);
        return writer
            .write_all(format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\n\r\n").as_bytes())
            .is_ok();
    }
    let request = match &*header("content-type: ") {
        "application/json" => serde_json::from_slice(&body).expect("JSON"),
        _ => ExportTraceServiceRequest::decode(&*body).expect("protobuf"),
    };
    received.heads.lock().expect("nobody panicked with it").push(head);
    let (status, header, body) = match script(received.keep(request)) {
        Reply::Accepts => ("200 OK", String::new(), Vec::new()),
        Reply::Rejects(spans) => ("200 OK", String::new(), partial_success_response(spans).encode_to_vec()),
        Reply::HttpStatus(status, header) => (status, header.to_owned(), b"no\nroom".to_vec()),
        Reply::HttpOk(kind, body) => ("200 OK", format!("content-type: {kind}\r\n"), body.into()),
        reply => panic!("{reply:?} is not said over HTTP"),
    };
    let head = format!("HTTP/1.1 {status}\r\n{header}content-length: {}\r\n\r\n", body.len());
    writer.write_all(&[head.as_bytes(), &body].concat()).is_ok()
}

/// Starts a proxy for a collector, which breaks only the first connection, after `bytes` bytes.
pub(crate) fn proxy_breaking_after(bytes: u64, collector: SocketAddr) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("it is bound");
    thread::spawn(move || {
        for (from_client, nth) in listener.incoming().zip(0..) {
            let from_client = from_client.expect("somebody comes");
            let from_collector = TcpStream::connect(collector).expect("it listens");
            let [to_collector, to_client] =
                [&from_collector, &from_client].map(|it| it.try_clone().expect("a socket can be shared"));
            thread::spawn(move || io::copy(&mut &from_collector, &mut &to_client));
            let max = if nth == 0 { bytes } else { u64::MAX };
            // Both sides see the cut as an error.
            let _ = io::copy(&mut (&from_client).take(max), &mut &to_collector);
            let _ = (to_collector.shutdown(Shutdown::Both), from_client.shutdown(Shutdown::Both));
        }
    });
    address
}
