//! The OTLP exporter delivers exactly the spans of a run to a collector, or reports what is missing.
//!
//! The mock collectors explain their errors with "no room", and rejected spans with "too old".
use std::{
    collections::BTreeMap,
    env,
    net::TcpListener,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use insta::assert_snapshot;
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use prost::Message;
use synod_telemetry::{
    Epoch, Spans,
    live::{Delivery, ExportError, Exporter, Target},
};
use tonic::Code;

use crate::{
    collectors::{Reply, grpc_collector, http_collector},
    normalized::{self, NormalizedSpan, value_of},
    spans_of, toy,
};

/// Returns the spans of a toy algorithm's run under faults. The run is short, but takes several requests to
/// export.
pub(crate) fn sample_spans() -> Spans {
    let seed = 1;
    let seconds = 3;
    spans_of(seed, &toy::run(toy::faulty(seed, seconds)))
}

/// Returns the fixed wall-clock time at which exported runs end.
pub(crate) fn export_time() -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(1_790_000_000)
}

/// Returns a target without backoff delays, to keep the tests fast.
pub(crate) fn target_at(endpoint: impl ToString) -> Target {
    let mut target = Target::new(&endpoint.to_string()).expect("an endpoint");
    target.backoff.first = Duration::ZERO;
    target
}

pub(crate) fn deliver(target: &Target, spans: &Spans) -> Result<Delivery, ExportError> {
    Exporter::to(target).expect("it listens").deliver(spans, export_time())
}

fn spans_in(requests: &[ExportTraceServiceRequest]) -> u64 {
    normalized::from_otlp(requests).len() as u64
}

/// Removes a reference `synod.trace=ID` from an attribute or event, and returns the remaining text and the
/// id.
fn split_trace_id(text: &str) -> (String, Option<&str>) {
    let Some((before, rest)) = text.split_once("synod.trace=") else { return (text.to_owned(), None) };
    let (id, after) = rest.split_at(32);
    (format!("{before}{after}"), Some(id))
}

/// Returns a span without its ids, which differ in each export.
fn without_ids(span: &NormalizedSpan) -> NormalizedSpan {
    let texts = |texts: &[String]| texts.iter().map(|text| split_trace_id(text).0).collect();
    NormalizedSpan {
        trace: String::new(),
        span: String::new(),
        parent: span.parent.as_ref().map(|_| String::new()),
        attributes: texts(&span.attributes),
        events: texts(&span.events),
        links: vec![String::new(); span.links.len()],
        ..span.clone()
    }
}

/// Returns all ids of a span, and those that it names.
fn ids(span: &NormalizedSpan) -> Vec<String> {
    let named = span.attributes.iter().chain(&span.events).filter_map(|text| split_trace_id(text).1);
    let links = span.links.iter().flat_map(|link| link.split(' '));
    let own = [&span.trace, &span.span].into_iter().chain(&span.parent).map(String::as_str);
    own.chain(links).chain(named).map(str::to_owned).collect()
}

/// Asserts that the collector has the run, with one new id for each of the run's. Returns the map from the
/// run's ids to the new ones.
pub(crate) fn assert_received_run(
    spans: &Spans,
    requests: &[ExportTraceServiceRequest],
) -> BTreeMap<String, String> {
    let sorted = |mut all: Vec<NormalizedSpan>| {
        all.sort_by_cached_key(without_ids);
        all
    };
    let received = sorted(normalized::from_otlp(requests));
    let expected = sorted(normalized::expected_live(spans, Epoch::ending_at(export_time(), spans)));
    assert_eq!(received.len(), expected.len());
    let mut exported_ids = BTreeMap::new();
    for (received, expected) in received.iter().zip(&expected) {
        assert_eq!(without_ids(received), without_ids(expected));
        let received = ids(received);
        let expected = ids(expected);
        assert_eq!(received.len(), expected.len());
        for (received, expected) in received.into_iter().zip(expected) {
            let known = exported_ids.entry(expected).or_insert_with(|| received.clone());
            assert_eq!(*known, received, "one id of the run became two");
        }
    }
    let mut different: Vec<_> = exported_ids.values().collect();
    different.sort_unstable();
    different.dedup();
    assert_eq!(different.len(), exported_ids.len(), "two ids of the run became one");
    exported_ids
}

#[test]
fn the_collector_gets_exactly_the_spans_of_the_run() {
    let spans = sample_spans();
    let (grpc_log, grpc_address) = grpc_collector(|_| Reply::Accepts);
    let (http_log, http_address) = http_collector(|_| Reply::Accepts);
    for (received, target) in [
        (&grpc_log, target_at(grpc_address)),
        (&http_log, target_at(format!("http://{http_address}/v1/traces"))),
    ] {
        let delivery = deliver(&target, &spans).expect("it accepts");
        assert_eq!((delivery.accepted, delivery.rejected), (spans.count() as u64, 0));
        let requests = received.requests();
        assert!(requests.len() >= spans.services.len());
        assert_received_run(&spans, &requests);
        let last = normalized::from_otlp(&requests).iter().map(|span| span.end).max();
        assert_eq!(last, Some(1_790_000_000_000_000_000), "the run ends at the moment of the export");
    }
    assert!(
        http_log.requests().len() > 1 && http_log.connections() == 1,
        "one connection carries all requests"
    );
}

#[test]
fn a_run_that_is_exported_twice_is_two_runs_to_the_collector() {
    let (received, address) = grpc_collector(|_| Reply::Accepts);
    let spans = sample_spans();
    let [(first_run, first_ids), (second_run, second_ids)] = [(); 2].map(|()| {
        let before = received.requests().len();
        let delivery = deliver(&target_at(address), &spans).expect("it accepts");
        let requests = received.requests().split_off(before);
        for resource in requests.iter().flat_map(|request| &request.resource_spans) {
            let attributes = &resource.resource.as_ref().expect("each has a resource").attributes;
            assert_eq!(value_of(attributes, "synod.run"), delivery.run);
        }
        (delivery.run, assert_received_run(&spans, &requests))
    });
    assert_ne!(first_run, second_run);
    assert!(first_ids.iter().all(|(id, first)| second_ids[id] != *first && id != first));
}

/// A collector behaves like this when its queue is full, or while it starts.
#[test]
#[ignore = "slow"]
fn a_collector_that_is_busy_is_asked_again_with_the_same_spans() {
    let spans = sample_spans();
    let scripts: [fn(usize) -> Reply; 3] = [
        |nth| if nth % 3 < 2 { Reply::GrpcError(Code::Unavailable, None) } else { Reply::Accepts },
        |nth| if nth % 3 < 2 { Reply::GrpcError(Code::Aborted, None) } else { Reply::Accepts },
        |nth| match nth % 3 {
            0 | 1 => Reply::GrpcError(Code::ResourceExhausted, Some(Duration::ZERO)),
            _ => Reply::Accepts,
        },
    ];
    for script in scripts {
        let (received, address) = grpc_collector(script);
        let delivery = deliver(&target_at(address), &spans).expect("it accepts in the end");
        assert_eq!(delivery.accepted, spans.count() as u64);
        let requests = received.requests();
        assert!(requests.chunks(3).all(|three| three.iter().all(|request| *request == three[0])));
        let taken: Vec<_> = requests.into_iter().skip(2).step_by(3).collect();
        assert_received_run(&spans, &taken);
    }
    let (received, address) = http_collector(|nth| match nth % 4 {
        0 => Reply::HttpStatus("503 Service Unavailable", "Retry-After: 0\r\n"),
        1 => Reply::HttpStatus("429 Too Many Requests", ""),
        2 => Reply::HttpStatus("502 Bad Gateway", "Retry-After: Wed, 21 Oct 2015 07:28:00 GMT\r\n"),
        _ => Reply::Accepts,
    });
    let delivery =
        deliver(&target_at(format!("http://{address}/v1/traces")), &spans).expect("it accepts in the end");
    assert_eq!(delivery.accepted, spans.count() as u64);
    assert_eq!(spans_in(&received.requests()), 4 * delivery.accepted);
}

#[test]
#[ignore = "slow"]
fn a_collector_that_stays_busy_is_given_up() {
    let spans = sample_spans();
    // Checks that the first request is accepted and the second is sent `attempts` times, and returns the
    // error message.
    let refused = |script, attempts: usize| {
        let (received, address) = grpc_collector(script);
        let error = deliver(&target_at(address), &spans).expect_err("it never accepts more than the first");
        let ExportError::Refused { accepted, .. } = &error else { panic!("{error:?}") };
        let requests = received.requests();
        assert_eq!(*accepted, spans_in(&requests[..1]), "{error}");
        assert_eq!(requests.len(), 1 + attempts, "{error}");
        redacted_message(&error, address).replace(&format!(" {accepted} "), " [accepted] ")
    };
    fn after_first(nth: usize, reply: Reply) -> Reply {
        if nth == 0 { Reply::Accepts } else { reply }
    }
    assert_snapshot!(refused(|nth| after_first(nth, Reply::GrpcError(Code::Unavailable, None)), 100), @"http://[address]/ refused spans, after [accepted] accepted ones: Unavailable: no room (after 100 attempts)");
    // A requested delay of a minute exceeds the time for all retries, so the exporter gives up at once.
    let minute = |nth| after_first(nth, Reply::GrpcError(Code::Unavailable, Some(Duration::from_secs(60))));
    assert_snapshot!(refused(minute, 1), @"http://[address]/ refused spans, after [accepted] accepted ones: Unavailable: no room (it asks for a retry after 60s)");
    // These are not retried. The specification requires an exhausted collector to give a retry delay.
    assert_snapshot!(refused(|nth| after_first(nth, Reply::GrpcError(Code::ResourceExhausted, None)), 1), @"http://[address]/ refused spans, after [accepted] accepted ones: ResourceExhausted: no room");
    assert_snapshot!(refused(|nth| after_first(nth, Reply::GrpcError(Code::InvalidArgument, None)), 1), @"http://[address]/ refused spans, after [accepted] accepted ones: InvalidArgument: no room");
}

#[test]
#[ignore = "slow"]
fn a_rejected_span_does_not_end_an_export() {
    let spans = sample_spans();
    let script = |nth| match nth {
        1 => Reply::Rejects(3),
        // The collector accepts all spans, with a warning.
        2 => Reply::Rejects(0),
        _ => Reply::Accepts,
    };
    let (grpc_log, grpc_address) = grpc_collector(script);
    let (http_log, http_address) = http_collector(script);
    for (received, target) in [
        (grpc_log, target_at(grpc_address)),
        (http_log, target_at(format!("http://{http_address}/v1/traces"))),
    ] {
        let delivery = deliver(&target, &spans).expect("it goes on");
        assert_eq!((delivery.accepted, delivery.rejected), (spans.count() as u64 - 3, 3));
        assert_eq!(delivery.warnings, ["too old"], "said once");
        assert_received_run(&spans, &received.requests());
    }
}

#[test]
fn an_http_export_sends_its_path_and_headers_and_reports_a_refusal() {
    let (received, address) = http_collector(|_| Reply::HttpStatus("401 Unauthorized", ""));
    let target = Target::from_environment(Some(&format!("http://{address}/here/v1/traces")), |name| {
        (name == "OTEL_EXPORTER_OTLP_HEADERS").then(|| "X-Key=a%20b".to_owned())
    });
    let error = deliver(&target.expect("it makes sense"), &sample_spans()).expect_err("it refuses");
    let ExportError::Refused { code: Code::Unauthenticated, why, accepted: 0, .. } = &error else {
        panic!("{error:?}")
    };
    assert_eq!(why, "HTTP 401 Unauthorized: no room");
    let request_headers = received.heads();
    assert_eq!(request_headers.len(), 1, "it is final");
    let has = |line: &str| request_headers[0].lines().any(|it| it.eq_ignore_ascii_case(line));
    assert!(
        has("POST /here/v1/traces HTTP/1.1") && has(&format!("host: {address}")),
        "{}",
        request_headers[0]
    );
    assert!(has("x-key: a b") && has("content-type: application/x-protobuf"), "{}", request_headers[0]);
}

/// `opentelemetry-otlp` reads the environment of the process, so this test runs again in a process that has
/// the variable.
#[test]
fn a_target_that_ignores_the_environment_gets_none_of_its_headers() {
    const VARIABLE: &str = "OTEL_EXPORTER_OTLP_HEADERS";
    if env::var(VARIABLE).as_deref() != Ok("x-key=secret") {
        let mut again = synod_tests_child::Program::test(
            "live::a_target_that_ignores_the_environment_gets_none_of_its_headers",
        );
        let output = String::from_utf8(again.env(VARIABLE, "x-key=secret").output().stdout).expect("text");
        assert!(output.contains("1 passed"), "{output}");
        return;
    }
    let (received, address) = http_collector(|_| Reply::Accepts);
    deliver(&target_at(format!("http://{address}/v1/traces")), &sample_spans()).expect("it accepts");
    assert!(!received.heads().concat().contains("secret"), "{:?}", received.heads());
}

#[test]
fn a_large_run_is_split_into_requests_that_a_collector_takes() {
    let mut spans = sample_spans();
    // One service gets more than the 4 MiB that the collector takes at once.
    for span in spans.traces.iter_mut().flat_map(|trace| &mut trace.spans).take(5) {
        span.service = 0;
        span.error = Some("x".repeat(900 << 10));
    }
    let (received, address) = grpc_collector(|_| Reply::Accepts);
    assert_eq!(deliver(&target_at(address), &spans).expect("it accepts").accepted, spans.count() as u64);
    assert_eq!(spans_in(&received.requests()), spans.count() as u64);
    assert!(received.requests().iter().all(|request| request.encoded_len() <= 2 << 20));
}

#[test]
fn a_collector_that_does_not_answer_is_not_waited_for() {
    let (received, address) = grpc_collector(|_| Reply::Hangs);
    let mut target = target_at(address);
    let attempt_timeout = Duration::from_millis(1);
    target.patience.answer = attempt_timeout;
    let error = deliver(&target, &sample_spans()).expect_err("it sleeps");
    assert!(matches!(error, ExportError::NoAnswer { accepted: 0, .. }), "{error:?}");
    assert!(received.requests().len() <= 1, "it is not asked again");
}

#[test]
fn where_nothing_listens_the_error_says_what_to_look_for() {
    let unused_address = TcpListener::bind("127.0.0.1:0").expect("a port").local_addr().expect("it is bound");
    let errors = [unused_address.to_string(), format!("http://{unused_address}/v1/traces")].map(|endpoint| {
        let error = Exporter::to(&target_at(endpoint)).expect_err("nothing listens there any more");
        assert!(matches!(error, ExportError::Unreachable { .. }), "{error:?}");
        redacted_message(&error, unused_address)
    });
    assert_snapshot!(errors.join("\n"), @"
    nothing accepts OTLP over gRPC at http://[address]/: Connection refused; is Jaeger up, and is this its gRPC port (4317 by default)?
    nothing accepts OTLP over HTTP at http://[address]/v1/traces: Connection refused; is Jaeger up, and is this its HTTP port (4318 by default)?
    ");
}

#[test]
fn something_that_does_not_speak_grpc_is_named_as_such() {
    let silent_listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = silent_listener.local_addr().expect("it is bound");
    let mut target = Target::new(&address.to_string()).expect("it is valid");
    target.patience.answer = Duration::from_millis(1);
    let spans = sample_spans();
    let exported = Exporter::to(&target).and_then(|mut exporter| exporter.deliver(&spans, export_time()));
    let error = exported.expect_err("it takes connections and says nothing");
    assert!(matches!(error, ExportError::NoAnswer { accepted: 0, .. }), "{error:?}");
    assert_snapshot!(redacted_message(&error, address), @"http://[address]/ gave no answer within 1ms, after 0 spans; is this its gRPC port (4317 by default)?");
}

#[test]
fn endpoints_that_cannot_be_are_the_operators_fault() {
    let refusal = |endpoint| {
        let error = Exporter::connect(endpoint).expect_err(endpoint);
        assert!(matches!(error, ExportError::BadEndpoint { .. }), "{endpoint}: {error:?}");
        error.to_string()
    };
    let endpoints = [
        "",
        "http://",
        "ftp://127.0.0.1:4317",
        "http://127.0.0.1",
        "http://127.0.0.1:/v1/traces",
        "http://127.0.0.1:4317?key=1",
        "http://name:word@127.0.0.1:4317",
        "http://a b:4317",
    ];
    assert_snapshot!(endpoints.map(refusal).join("\n"), @r#"
    "" is not an OTLP endpoint: empty string; expected one like http://127.0.0.1:4317
    "http://" is not an OTLP endpoint: empty string; expected one like http://127.0.0.1:4317
    "ftp://127.0.0.1:4317" is not an OTLP endpoint: it does not begin with http://; expected one like http://127.0.0.1:4317
    "http://127.0.0.1" is not an OTLP endpoint: it names no port; expected one like http://127.0.0.1:4317
    "http://127.0.0.1:/v1/traces" is not an OTLP endpoint: it names no port after the colon; expected one like http://127.0.0.1:4317
    "http://127.0.0.1:4317?key=1" is not an OTLP endpoint: a gRPC endpoint cannot have a path; expected one like http://127.0.0.1:4317
    "http://name:word@127.0.0.1:4317" is not an OTLP endpoint: a name and a password go into OTEL_EXPORTER_OTLP_HEADERS; expected one like http://127.0.0.1:4317
    "http://a b:4317" is not an OTLP endpoint: invalid uri character; expected one like http://127.0.0.1:4317
    "#);
    #[cfg(not(feature = "tls"))]
    assert!(refusal("https://127.0.0.1:4317").contains("TLS is only in builds with the feature `tls`"));
}

/// Returns the message of an error with `[address]` in place of the collector's address, for a snapshot.
pub(crate) fn redacted_message(error: &ExportError, address: impl std::fmt::Display) -> String {
    let text = synod_tests_child::portable(&error.to_string()).replace(&address.to_string(), "[address]");
    // The number of an error depends on the system.
    let Some((start, rest)) = text.split_once(" (os error ") else { return text };
    start.to_owned() + rest.split_once(')').expect("the bracket is closed").1
}
