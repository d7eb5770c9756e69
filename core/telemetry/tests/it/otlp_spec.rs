//! Tests that the exporter follows the OTLP specification when a collector does not accept a request.
//!
//! Each test exports the spans of a sample run to a mock collector on a local port, whose error responses say
//! "no room".
use std::{
    io::{self, Read, Write},
    net::{SocketAddr, TcpListener},
    thread,
    time::Duration,
};

use insta::assert_snapshot;
use synod_telemetry::live::{ExportError, Target};
use tonic::Code;

use crate::{
    collectors::{Reply, Script, grpc_collector, http_collector, proxy_breaking_after},
    live::{assert_received_run, deliver, redacted_message, sample_spans, target_at},
};

fn traces_url(address: SocketAddr) -> String {
    format!("http://{address}/v1/traces")
}

/// Removes the cause that the HTTP library gives, which depends on when the connection closes.
fn without_cause(error: &str) -> String {
    let (problem, advice) = error.rsplit_once("; ").expect("it has advice");
    format!("{}; {advice}", problem.split(": ").take(3).collect::<Vec<_>>().join(": "))
}

/// Asserts that the error is the one for a server that is not a collector.
fn assert_not_a_collector(error: &ExportError) {
    assert!(
        matches!(error, ExportError::Refused { code: Code::Unimplemented, accepted: 0, .. }),
        "{error:?}"
    );
}

#[test]
fn a_200_response_that_is_not_otlp_is_an_error() {
    let spans = sample_spans();
    let pages: [Script; 4] = [
        |_| Reply::HttpOk("text/html; charset=utf-8", "<!doctype html>"),
        |_| Reply::HttpOk("text/html", ""),
        |_| Reply::HttpOk("text/plain", "hello"),
        |_| Reply::HttpOk("application/json", "[]"),
    ];
    let mut errors = Vec::new();
    for page in pages {
        let (received, address) = http_collector(page);
        let error = deliver(&target_at(traces_url(address)), &spans).expect_err("it is a page");
        assert_not_a_collector(&error);
        errors.push(redacted_message(&error, address));
        assert_eq!(received.requests().len(), 1, "it is final");
    }
    assert_snapshot!(errors.join("\n"), @"
    http://[address]/v1/traces refused spans, after 0 accepted ones: Unimplemented: HTTP 200 OK with a web page, which is not an OTLP response; is this its HTTP port (4318 by default)?
    http://[address]/v1/traces refused spans, after 0 accepted ones: Unimplemented: HTTP 200 OK with a web page, which is not an OTLP response; is this its HTTP port (4318 by default)?
    http://[address]/v1/traces refused spans, after 0 accepted ones: Unimplemented: HTTP 200 OK with text/plain, which is not an OTLP response; is this its HTTP port (4318 by default)?
    http://[address]/v1/traces refused spans, after 0 accepted ones: Unimplemented: HTTP 200 OK with application/json, which is not an OTLP response; is this its HTTP port (4318 by default)?
    ");
    // Collectors send these responses, although not all of them follow the specification.
    let scripts_and_rejected_spans: [(Script, u64); 5] = [
        (|_| Reply::HttpOk("application/x-protobuf", ""), 0),
        (|_| Reply::HttpOk("application/json", "{}"), 0),
        (|_| Reply::HttpOk("application/json", r#"{"partialSuccess":{}}"#), 0),
        (
            |nth| {
                if nth == 0 { Reply::HttpOk("application/json", REJECTS_THREE_SPANS) } else { Reply::Accepts }
            },
            3,
        ),
        (|_| Reply::HttpOk("text/plain", ""), 0),
    ];
    for (script, rejected) in scripts_and_rejected_spans {
        let (_, address) = http_collector(script);
        let delivery = deliver(&target_at(traces_url(address)), &spans).expect("it accepts");
        assert_eq!((delivery.accepted + rejected, delivery.rejected), (spans.count() as u64, rejected));
    }
}

const REJECTS_THREE_SPANS: &str = r#"{"partialSuccess":{"rejectedSpans":"3","errorMessage":"too old"}}"#;

/// Starts an HTTP/1.1 server that rejects every request as malformed.
fn web_server() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("it is bound");
    thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.expect("somebody asks");
            let mut first = [0; 24];
            stream.read_exact(&mut first).expect("HTTP/2 begins with so many bytes");
            stream.write_all(b"HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\n\r\n").expect("it listens");
            // Keep reading, so that the response arrives.
            let _ = io::copy(&mut stream, &mut io::sink());
        }
    });
    address
}

#[test]
#[ignore = "slow"]
fn a_port_with_the_wrong_protocol_is_reported_at_once() {
    let spans = sample_spans();
    let address = web_server();
    let error = deliver(&target_at(address), &spans).expect_err("it speaks HTTP/1.1");
    assert_not_a_collector(&error);
    assert_snapshot!(without_cause(&redacted_message(&error, address)), @"http://[address]/ refused spans, after 0 accepted ones: Unimplemented: it does not speak HTTP/2, which gRPC needs; is this its gRPC port (4317 by default)?");

    let (_, address) = grpc_collector(|_| Reply::Accepts);
    let error = deliver(&target_at(traces_url(address)), &spans).expect_err("it speaks HTTP/2");
    assert_not_a_collector(&error);
    assert_snapshot!(without_cause(&redacted_message(&error, address)), @"http://[address]/v1/traces refused spans, after 0 accepted ones: Unimplemented: it does not speak HTTP/1.1; is this its HTTP port (4318 by default)?");

    // A server that closes the connection at once reveals nothing about itself.
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("it is bound");
    thread::spawn(move || listener.incoming().for_each(drop));
    for (endpoint, expected) in
        [(address.to_string(), "gRPC port (4317"), (traces_url(address), "HTTP port (4318")]
    {
        let error = deliver(&target_at(endpoint), &spans).expect_err("it closes each connection");
        assert!(matches!(error, ExportError::Unreachable { .. }), "{error:?}");
        assert!(error.to_string().contains(expected), "{expected:?} is not in: {error}");
    }
}

#[test]
#[ignore = "slow"]
fn a_connection_that_breaks_is_opened_again_and_nothing_is_lost() {
    let spans = sample_spans();
    let (grpc, grpc_address) = grpc_collector(|_| Reply::Accepts);
    let (http, http_address) = http_collector(|_| Reply::Accepts);
    for (received, collector, path) in [(grpc, grpc_address, ""), (http, http_address, "/v1/traces")] {
        // Break the connection before the first response, and in the middle of the run.
        for bytes in [1_000, 100_000] {
            let before = received.requests().len();
            let endpoint = format!("http://{}{path}", proxy_breaking_after(bytes, collector));
            let delivery = deliver(&target_at(endpoint), &spans).expect("the second connection holds");
            assert_eq!(delivery.accepted, spans.count() as u64);
            assert_received_run(&spans, &received.requests().split_off(before));
        }
    }
}

#[test]
fn retry_after_is_a_lower_bound_on_the_backoff() {
    let spans = sample_spans();
    // A delay of zero does not turn the backoff off.
    let (received, address) =
        http_collector(|_| Reply::HttpStatus("503 Service Unavailable", "Retry-After: 0\r\n"));
    let mut target = target_at(traces_url(address));
    // The delay begins at `first` and doubles, and `in_all` limits the sum of the delays, here to three
    // retries.
    target.backoff.first = Duration::from_millis(1);
    target.backoff.in_all = Duration::from_millis(1 + 2 + 4);
    let error = deliver(&target, &spans).expect_err("it never accepts");
    assert_snapshot!(redacted_message(&error, address), @"http://[address]/v1/traces refused spans, after 0 accepted ones: Unavailable: HTTP 503 Service Unavailable: no room (after 4 attempts)");
    assert_eq!(received.requests().len(), 4);

    // None of these is retried: the first two delays exceed the target's total backoff, and status 413 is
    // final.
    let retry_after_scripts: [Script; 3] = [
        |_| Reply::HttpStatus("429 Too Many Requests", "Retry-After: 60\r\n"),
        |_| Reply::HttpStatus("503 Service Unavailable", RETRY_AT_A_DATE_IN_90S),
        |_| Reply::HttpStatus("413 Content Too Large", "Retry-After: 1\r\n"),
    ];
    let mut errors = Vec::new();
    for script in retry_after_scripts {
        let (received, address) = http_collector(script);
        errors.push(redacted_message(
            &deliver(&target_at(traces_url(address)), &spans).expect_err("it never accepts"),
            address,
        ));
        assert_eq!(received.requests().len(), 1);
    }
    assert_snapshot!(errors.join("\n"), @"
    http://[address]/v1/traces refused spans, after 0 accepted ones: Unavailable: HTTP 429 Too Many Requests: no room (it asks for a retry after 60s)
    http://[address]/v1/traces refused spans, after 0 accepted ones: Unavailable: HTTP 503 Service Unavailable: no room (it asks for a retry after 90s)
    http://[address]/v1/traces refused spans, after 0 accepted ones: Unknown: HTTP 413 Payload Too Large: no room
    ");
}

/// The date in `Retry-After` is by the collector's clock.
const RETRY_AT_A_DATE_IN_90S: &str =
    "Date: Wed, 21 Oct 2015 07:28:00 GMT\r\nRetry-After: Wed, 21 Oct 2015 07:29:30 GMT\r\n";

#[test]
#[ignore = "slow"]
fn the_environment_chooses_json_compression_and_headers() {
    let spans = sample_spans();
    let (grpc, grpc_address) = grpc_collector(|_| Reply::Accepts);
    let (http, http_address) = http_collector(|_| Reply::Accepts);
    for (received, endpoint, protocol, header) in [
        (&grpc, grpc_address.to_string(), "grpc", "grpc-encoding: gzip"),
        (&http, format!("http://{http_address}"), "http/protobuf", "content-encoding: gzip"),
        (&http, format!("http://{http_address}"), "http/json", "content-type: application/json"),
    ] {
        let before = received.requests().len();
        let target = Target::from_environment(Some(&endpoint), |name| match name {
            "OTEL_EXPORTER_OTLP_PROTOCOL" => Some(protocol.to_owned()),
            "OTEL_EXPORTER_OTLP_COMPRESSION" => Some("gzip".to_owned()),
            "OTEL_EXPORTER_OTLP_TIMEOUT" => Some("0".to_owned()),
            "OTEL_EXPORTER_OTLP_HEADERS" => Some("X-Key=a%20b".to_owned()),
            _ => None,
        });
        deliver(&target.expect("it makes sense"), &spans).expect("it accepts");
        assert_received_run(&spans, &received.requests().split_off(before));
        let request_headers = received.heads().split_off(before);
        assert_eq!(received.heads().len(), received.requests().len());
        for header in [header, "x-key: a b"] {
            assert!(
                request_headers.iter().all(|head| head.lines().any(|line| line == header)),
                "{header}: {request_headers:?}"
            );
        }
    }
}
