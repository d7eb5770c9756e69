//! A real node exports its spans and metrics to a collector in this process.
//!
//! The steps come from 2 simulated seconds of a toy election algorithm. The mock collectors explain their
//! errors with "no room", and rejected spans with "too old".
use std::{
    collections::HashMap,
    sync::{
        Barrier,
        mpsc::{self, Receiver},
    },
    time::{Duration, UNIX_EPOCH},
};

use opentelemetry_proto::tonic::{
    collector::metrics::v1::ExportMetricsServiceRequest,
    metrics::v1::{AggregationTemporality, NumberDataPoint, metric::Data, number_data_point::Value},
};
use synod_protocol::{NodeId, Place, StepKind};
use synod_telemetry::{
    Detail, LeadershipChange, Milestone, Narrator, TraceKey, Verdict,
    real::{Batch, Export, Measured, Measurement, NodeSpans, Resource, Rules, Settings},
};

use crate::{
    collectors::{Reply, Script, grpc_collector, grpc_metrics_collector, http_collector},
    normalized::{self, value_of},
    toy::{self, ToyNode, node},
};

pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// Starts an export with these `OTEL_EXPORTER_OTLP_` variables, and returns it with the lines of its log. The
/// export's `sink()` and `meter()` return functions that queue a batch of spans and a snapshot of metrics.
pub(crate) fn start_export(endpoint: &str, variables: &[(&str, &str)]) -> (Export, Receiver<String>) {
    let [algorithm, cluster, node, host] = ["toy", "test", "n1", "127.0.0.1"].map(str::to_owned);
    let variable = |name: &str| {
        let name = name.strip_prefix("OTEL_EXPORTER_OTLP_")?;
        variables.iter().find(|(it, _)| *it == name).map(|(_, value)| (*value).to_owned())
    };
    let (log, lines) = mpsc::channel();
    let write_log = move |line: &str| drop(log.send(line.to_owned()));
    let export =
        Export::start(Some(endpoint), &Resource { algorithm, cluster, node, host }, &variable, write_log);
    (export.expect("the settings are valid"), lines)
}

/// Returns the batches of spans that three nodes make in a short run, which pass their contexts on.
fn batches<R: Narrator<ToyNode> + 'static>(narrator: impl Fn() -> R, rules: Rules) -> Vec<Batch> {
    let (sink, batches) = mpsc::channel();
    let mut builders = [1, 2, 3].map(NodeId).map(|node| {
        let sink = sink.clone();
        let sink = Box::new(move |batch| sink.send(batch).expect("the test takes it"));
        let settings =
            Settings { cluster: "test".into(), node, detail: Detail::Everything, ratio: 1.0, sink };
        NodeSpans::new(settings, Box::new(narrator())).with(rules)
    });

    let mut packets = HashMap::new();
    for step in &toy::run(toy::fault_free(1, 2)) {
        let Place::Node(node) = step.place else { continue };
        let (parent, headers) = match step.what {
            StepKind::Handled { packet: Some(packet), .. } => packets.remove(&packet).flatten().unzip(),
            _ => (None, None),
        };
        let attached = builders[node.0 as usize - 1].step(step, parent, headers.flatten());
        if let StepKind::Sent { packet, .. } = step.what {
            packets.insert(packet, attached);
        }
    }
    drop(builders);
    batches.try_iter().collect()
}

/// Returns the spans as a collector gets them.
fn collected(batches: Vec<Batch>) -> Vec<normalized::NormalizedSpan> {
    let (received, address) = grpc_collector(|_| Reply::Accepts);
    let (export, _log) = start_export(&address.to_string(), &[("PROTOCOL", "grpc")]);
    batches.into_iter().for_each(export.sink());
    export.finish(TIMEOUT);
    normalized::from_otlp(&received.requests())
}

/// Returns the largest batch.
pub(crate) fn batch() -> Batch {
    let largest = batches(toy::ToyNarrator::default, Rules::default()).into_iter().max_by_key(Batch::count);
    largest.filter(|batch| batch.count() > 3).expect("n1 has spans")
}

/// Claims that the node at index `term` of this list leads that term. The tests list nodes outside the
/// cluster, so these leaders send nothing, like a primary of PBFT that is cut off.
struct SilentLeaders(&'static [u32]);

impl Narrator<ToyNode> for SilentLeaders {
    fn service(&self, node: NodeId) -> String {
        node.to_string()
    }

    fn turn(&mut self, node: NodeId, event: &node::Event) -> Option<LeadershipChange> {
        toy::ToyNarrator::default().turn(node, event)
    }

    fn leader(&self, view: &node::View) -> Option<NodeId> {
        self.0.get(view.term as usize).copied().map(NodeId)
    }

    fn verdict(&mut self, _: NodeId, _: &node::Event) -> Option<Verdict> {
        Some(Verdict::no("secret"))
    }

    fn milestones(&mut self, node: NodeId, _: &node::Event) -> Vec<Milestone> {
        let trace = TraceKey::attempt(node, "secret");
        vec![Milestone::of(trace.clone()), Milestone::end(trace, String::from("secret"))]
    }
}

#[test]
fn the_texts_that_a_narrator_formats_are_exported_only_if_the_user_asks() {
    let exported = |rules| format!("{:?}", collected(batches(|| SilentLeaders(&[]), rules)));
    assert!(!exported(Rules::default()).contains("secret"));
    let asked = Rules::from_environment(&|name| (name == "SYNOD_OTLP_FIELDS").then(|| "true".into()));
    assert!(exported(asked).contains("no: secret (RequestVote)"));
}

#[test]
fn an_election_names_the_last_known_leader_although_the_winner_never_heard_it() {
    for (leaders, title) in [(&[9][..], " leads after n9"), (&[9, 8], " leads after n8")] {
        let spans = collected(batches(|| SilentLeaders(leaders), Rules::default()));
        let names = Vec::from_iter(spans.into_iter().map(|span| span.name));
        assert!(names.iter().any(|name| name.ends_with(title)), "{names:?}");
        // An election's trace normally shows the old leader's last heartbeat, but these leaders have sent
        // none.
        assert!(!names.iter().any(|name| name.starts_with("last contact")), "{names:?}");
    }
}

#[test]
fn every_protocol_carries_the_same_spans_and_rejected_ones_count_as_dropped() {
    let batch = batch();
    const REJECTED_SPANS: i64 = 2;
    let mut spans_per_export = Vec::new();
    for protocol in ["grpc", "http/protobuf", "http/json"] {
        for compression in ["none", "gzip"] {
            let (received, address) =
                if protocol == "grpc" { grpc_collector } else { http_collector }(|_| {
                    Reply::Rejects(REJECTED_SPANS)
                });
            let variables = [("PROTOCOL", protocol), ("COMPRESSION", compression), ("HEADERS", "x-key=a")];
            let (export, log) = start_export(&address.to_string(), &variables);
            export.sink()(batch.clone());
            export.finish(TIMEOUT);
            assert_eq!(
                (export.dropped(), received.requests().len()),
                (REJECTED_SPANS as u64, 1),
                "{variables:?}"
            );
            let lines: Vec<_> = log.try_iter().collect();
            assert!(matches!(&lines[..], [line] if line.ends_with(" rejects spans: too old")), "{lines:?}");
            let headers = &received.heads()[0];
            assert!(headers.contains("x-key: a\r\n"), "{headers}");
            assert_eq!(headers.contains("-encoding: gzip"), compression == "gzip", "{headers}");
            spans_per_export.push(normalized::from_otlp(&received.requests()));
        }
    }
    assert_eq!(spans_per_export[0].len() as u64, batch.count());
    assert!(spans_per_export[0].iter().any(|span| span.service == "toy-n1"));
    assert!(spans_per_export.iter().all(|spans| *spans == spans_per_export[0]));
}

#[test]
fn a_permanent_failure_is_not_retried_and_costs_one_line_of_the_log() {
    let (received, address) = grpc_collector(|_| Reply::GrpcError(tonic::Code::InvalidArgument, None));
    let (export, log) = start_export(&address.to_string(), &[]);
    let batch = batch();
    export.sink()(batch.clone());
    let first = log.recv_timeout(TIMEOUT);
    export.sink()(batch.clone());
    export.finish(TIMEOUT);
    assert_eq!((export.dropped(), received.requests().len()), (2 * batch.count(), 2));
    let text = format!("spans are dropped until http://{address}/ accepts them: no room");
    assert_eq!((first, log.try_iter().count()), (Ok(text), 0));
}

fn measured(name: &str, peer: Option<&str>, value: Measured) -> Measurement {
    let label = peer.map(|peer| ("peer".to_owned(), peer.to_owned()));
    Measurement { name: name.into(), help: format!("About {name}."), label, value }
}

fn fsync_histogram(counts: [u64; 3], sum: f64) -> Measurement {
    let value = Measured::Histogram { bounds: vec![0.001, 0.01], counts: counts.into(), sum };
    measured("synod_sync_seconds", None, value)
}

/// Formats each data point as `name unit kind(peer) value`, or a histogram's as `name unit [counts] sum`, and
/// sorts the lines.
fn data_point_lines(request: &ExportMetricsServiceRequest) -> Vec<String> {
    let of_node = &request.resource_metrics[0];
    let resource = &of_node.resource.as_ref().expect("a resource").attributes;
    assert_eq!(value_of(resource, "service.name"), "toy-n1");
    let number = |kind: &str, point: &NumberDataPoint| {
        let Some(Value::AsDouble(value)) = point.value else { panic!("{point:?}") };
        let peer =
            if point.attributes.is_empty() { String::new() } else { value_of(&point.attributes, "peer") };
        format!("{kind}({peer}) {value}")
    };
    let mut lines = Vec::new();
    for metric in &of_node.scope_metrics[0].metrics {
        assert!(metric.description.ends_with('.'), "{metric:?}");
        let points: Vec<String> = match metric.data.as_ref().expect("data") {
            Data::Gauge(gauge) => gauge.data_points.iter().map(|point| number("gauge", point)).collect(),
            Data::Sum(sum) => {
                assert!(
                    sum.is_monotonic && sum.aggregation_temporality() == AggregationTemporality::Cumulative
                );
                sum.data_points.iter().map(|point| number("counter", point)).collect()
            }
            Data::Histogram(histogram) => {
                let [point] = &histogram.data_points[..] else { panic!("{histogram:?}") };
                assert_eq!((&*point.explicit_bounds, point.min, point.max), (&[0.001, 0.01][..], None, None));
                vec![format!("{:?} {:.9}", point.bucket_counts, point.sum())]
            }
            other => panic!("{other:?}"),
        };
        lines.extend(points.iter().map(|point| format!("{} {} {point}", metric.name, metric.unit)));
    }
    lines.sort();
    lines
}

#[test]
fn each_snapshot_of_the_metrics_arrives_as_it_was_measured() {
    let up = |peer, value| measured("synod_peer_up", Some(peer), Measured::Gauge(value));
    let steps = |value| measured("synod_steps_total", None, Measured::Counter(value));
    for (protocol, (received, address)) in
        [("grpc", grpc_metrics_collector()), ("http/protobuf", http_collector(|_| Reply::Accepts))]
    {
        let (export, log) = start_export(&address.to_string(), &[("PROTOCOL", protocol)]);
        let mut send_metrics = export.meter();
        send_metrics(vec![up("n2", 1.0), up("n3", 0.0), steps(5.0), fsync_histogram([2, 1, 0], 0.0111)]);
        export.finish(TIMEOUT);
        send_metrics(vec![up("n2", 0.0), steps(8.0), fsync_histogram([3, 4, 2], 7.25)]);
        export.finish(TIMEOUT);
        assert_eq!(log.try_recv().ok(), None);
        let dropped = "synod.spans.dropped {span} counter() 0";
        let first = [
            "synod.peer.up {up} gauge(n2) 1",
            "synod.peer.up {up} gauge(n3) 0",
            dropped,
            "synod.steps {step} counter() 5",
            "synod.sync s [2, 1, 0] 0.011100000",
        ];
        let second = [
            "synod.peer.up {up} gauge(n2) 0",
            dropped,
            "synod.steps {step} counter() 8",
            "synod.sync s [3, 4, 2] 7.250000000",
        ];
        assert_eq!(
            received.metrics().iter().map(data_point_lines).collect::<Vec<_>>(),
            [&first[..], &second],
            "{protocol}"
        );
    }
}

/// Jaeger is such a collector.
#[test]
fn a_collector_without_metrics_costs_one_line_of_the_log() {
    let (_, address) = grpc_collector(|_| Reply::Accepts);
    let (export, log) = start_export(&address.to_string(), &[]);
    export_metrics(&export, 30);
    let text = format!("http://{address}/ accepts no metrics, so they are dropped until it does");
    assert_eq!(log.try_iter().collect::<Vec<_>>(), [text]);
}

fn export_metrics(export: &Export, times: usize) {
    for _ in 0..times {
        export.meter()(Vec::new());
        export.finish(TIMEOUT);
    }
}

#[test]
fn a_404_does_not_end_the_metrics() {
    const NOT_FOUND: Reply = Reply::HttpStatus("404 Not Found", "");
    let after_a_success: Script = |nth| if nth == 1 { NOT_FOUND } else { Reply::Accepts };
    let at_first: Script = |nth| if nth == 0 { NOT_FOUND } else { Reply::Accepts };
    // A collector that has never taken metrics is spared eleven exports.
    for (script, requests) in [(after_a_success, 20), (at_first, 9)] {
        let (received, address) = http_collector(script);
        let (export, _log) = start_export(&address.to_string(), &[("PROTOCOL", "http/protobuf")]);
        export_metrics(&export, 20);
        assert_eq!(received.metrics().len(), requests);
    }
}

#[test]
fn a_custom_path_for_traces_gets_no_metrics() {
    let (export, _log) = start_export("http://127.0.0.1:1/api/spans", &[]);
    assert!(export.interval.is_none() && export.warnings[0].contains("METRICS_ENDPOINT"), "{export:?}");

    let (received, address) = http_collector(|_| Reply::Accepts);
    let for_metrics = format!("http://{address}/v1/metrics");
    let (export, _log) = start_export("http://127.0.0.1:1/api/spans", &[("METRICS_ENDPOINT", &for_metrics)]);
    export_metrics(&export, 1);
    assert!(export.interval.is_some() && received.metrics().len() == 1);
}

/// The collector's first answer waits until the test has passed this barrier twice.
fn held_at_first(nth: usize, barrier: &Barrier) -> Reply {
    if nth == 0 {
        barrier.wait();
        barrier.wait();
    }
    Reply::Accepts
}

#[test]
fn metrics_that_wait_for_a_slow_collector_are_the_newest_and_keep_their_time() {
    static BARRIER: Barrier = Barrier::new(2);
    let (received, address) = http_collector(|nth| held_at_first(nth, &BARRIER));
    let (export, _log) = start_export(&address.to_string(), &[("PROTOCOL", "http/protobuf")]);
    let measure = |value| export.meter()(vec![measured("synod_term", None, Measured::Gauge(value))]);
    let now = || UNIX_EPOCH.elapsed().expect("it is after 1970").as_nanos() as u64;

    measure(1.0);
    BARRIER.wait();
    measure(2.0);
    let before = now();
    measure(3.0);
    let after = now();
    BARRIER.wait();
    export.finish(TIMEOUT);

    let [_, second] = &received.metrics()[..] else { panic!("{:?}", received.metrics()) };
    let term = &second.resource_metrics[0].scope_metrics[0].metrics[0];
    let Some(Data::Gauge(gauge)) = &term.data else { panic!("{term:?}") };
    assert_eq!(gauge.data_points[0].value, Some(Value::AsDouble(3.0)));
    assert!((before..=after).contains(&gauge.data_points[0].time_unix_nano));
}

#[test]
fn spans_that_wait_for_a_slow_collector_go_in_few_requests_below_one_mebibyte() {
    static BARRIER: Barrier = Barrier::new(2);
    let batch = batch();
    for (protocol, spans) in [("http/protobuf", 12_000), ("http/json", 4_000)] {
        let (received, address) = http_collector(|nth| held_at_first(nth, &BARRIER));
        let (export, _log) = start_export(&address.to_string(), &[("PROTOCOL", protocol)]);
        let batches = spans / batch.count();
        export.sink()(batch.clone());
        BARRIER.wait();
        (0..batches).for_each(|_| export.sink()(batch.clone()));
        BARRIER.wait();
        export.finish(TIMEOUT);

        let length = |head: &String| head.split("content-length: ").nth(1)?.lines().next()?.parse().ok();
        let lengths: Vec<usize> = received.heads().iter().filter_map(length).collect();
        assert!((3..10).contains(&lengths.len()) && lengths.iter().all(|it| *it < 1 << 20), "{lengths:?}");
        let requests = received.requests();
        let groups = requests.iter().flat_map(|it| &it.resource_spans).flat_map(|it| &it.scope_spans);
        let arrived = groups.map(|group| group.spans.len() as u64).sum();
        assert_eq!((export.dropped(), arrived), (0, (batches + 1) * batch.count()), "{protocol}");
    }
}
