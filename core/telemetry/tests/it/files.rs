//! The OTLP and Jaeger JSON files contain exactly the run's spans, and are deterministic.
//!
//! In a file, the run begins at `Epoch::FILE`, the start of the year 2000. Each leader change has a summary
//! trace in the service `toy`, and each call one in `clients`. The detailed traces are in services whose
//! names end in ` messages`.
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use synod_telemetry::{Epoch, Spans, jaeger_json, otlp_json};

use crate::{
    normalized::{self, value_of},
    simulate, spans_of,
};

/// OTLP has times in nanoseconds, and Jaeger's JSON in microseconds.
const OTLP_UNIT_NS: u64 = 1;
const JAEGER_UNIT_NS: u64 = 1_000;

fn otlp_file(spans: &Spans) -> Vec<u8> {
    let mut file = Vec::new();
    otlp_json::write(&mut file, spans).expect("memory takes it");
    file
}

fn jaeger_file(spans: &Spans) -> Vec<u8> {
    let mut file = Vec::new();
    jaeger_json::write(&mut file, spans).expect("memory takes it");
    file
}

fn lines(file: &[u8]) -> impl Iterator<Item = &[u8]> {
    file.split_inclusive(|byte| *byte == b'\n')
}

fn parse_requests(file: &[u8]) -> Vec<ExportTraceServiceRequest> {
    lines(file).map(|line| serde_json::from_slice(line).expect("each line is a request")).collect()
}

#[test]
#[ignore = "slow"]
fn otlp_lines_read_back_equal() {
    let spans = spans_of(1, &simulate(1));
    let requests = parse_requests(&otlp_file(&spans));
    let read_back = normalized::from_otlp(&requests);
    let expected = normalized::expected(&spans, Epoch::FILE, OTLP_UNIT_NS);
    assert_eq!(read_back.len(), spans.count());
    assert!(
        read_back == expected,
        "first difference: {:#?}",
        read_back.iter().zip(&expected).find(|(a, b)| a != b)
    );
}

#[test]
#[ignore = "slow"]
fn otlp_lines_are_one_service_each_and_not_too_long_for_the_collector() {
    let file = otlp_file(&spans_of(1, &simulate(1)));
    assert!(lines(&file).count() > 6, "there is more than a line a service");
    for (line, request) in lines(&file).zip(parse_requests(&file)) {
        assert!(line.len() < 1 << 20);
        let [resource] = &request.resource_spans[..] else { panic!("one resource a line") };
        let attributes = &resource.resource.as_ref().expect("it says whose").attributes;
        assert_eq!(value_of(attributes, "service.namespace"), "toy-seed-1");
        assert_eq!(value_of(attributes, "synod.algorithm"), "toy");
        assert_eq!(value_of(attributes, "synod.seed"), "1");
        // These attributes show Jaeger that all times come from one clock.
        assert_eq!(value_of(attributes, "host.name"), "simulator");
        assert_eq!(value_of(attributes, "ip"), "127.0.0.1");
    }
}

#[test]
#[ignore = "slow"]
fn jaegers_page_gets_the_same_spans_in_microseconds() {
    let spans = spans_of(1, &simulate(1));
    let read_back = normalized::from_jaeger(&jaeger_file(&spans));
    // The file shifts leader changes by two days and the summaries of calls by one, so that Jaeger lists them
    // first.
    let expected =
        normalized::expected_shifted(&spans, Epoch::FILE, JAEGER_UNIT_NS, |trace| match trace.leads_at() {
            Some(_elected_at) => 2,
            None if trace.is_summary() && trace.is_call() => 1,
            None => 0,
        });
    assert_eq!(read_back.len(), spans.count());
    assert!(
        read_back == expected,
        "first difference: {:#?}",
        read_back.iter().zip(&expected).find(|(a, b)| a != b)
    );
}

/// Jaeger's page lists what it loads by time, the latest first. After the last change of leader, this run
/// still has calls.
#[test]
#[ignore = "slow"]
fn jaegers_page_lists_the_changes_of_leader_first() {
    let spans = spans_of(1, &simulate(1));
    let mut roots = normalized::from_jaeger(&jaeger_file(&spans));
    roots.retain(|span| span.parent.is_none() && !span.name.ends_with("hears no leader"));
    roots.sort_by_key(|root| std::cmp::Reverse(root.start));
    let mut services: Vec<&str> = roots.iter().map(|root| &*root.service).collect();
    services.dedup();
    assert_eq!(services[..2], ["toy", "clients"]);
    assert!(services[2..].iter().all(|service| service.ends_with(" messages")), "{services:?}");
    // The time of day is that of the run.
    let day = normalized::DAY / JAEGER_UNIT_NS;
    let first = roots.iter().find(|root| root.service == "toy").expect("somebody led");
    let (_, last_elected_at, _) = spans.leaders().last().expect("somebody led");
    assert!(
        (first.end % day).abs_diff(last_elected_at.0 / JAEGER_UNIT_NS) < 1_000,
        "{first:?} ended at {last_elected_at}"
    );
}

#[test]
#[ignore = "slow"]
fn files_begin_in_the_year_2000() {
    let spans = spans_of(1, &simulate(1));
    let first = normalized::from_jaeger(&jaeger_file(&spans)).iter().map(|span| span.start).min();
    assert_eq!(first, Some(946_684_800_000_000));
}

#[test]
#[ignore = "slow"]
fn the_same_seed_gives_the_same_bytes() {
    let files = |seed| {
        let spans = spans_of(seed, &simulate(seed));
        (otlp_file(&spans), jaeger_file(&spans))
    };
    assert_eq!(files(9), files(9));
    assert_ne!(files(9), files(10));
}

#[test]
fn a_run_without_a_step_makes_files_that_can_be_read() {
    let spans = spans_of(1, &[]);
    assert_eq!(otlp_file(&spans), b"");
    assert_eq!(normalized::from_jaeger(&jaeger_file(&spans)), []);
}
