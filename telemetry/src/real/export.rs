//! Queues the spans and metrics of a real node for its collector. Each signal has a thread of its own.
//!
//! The node never waits for these threads. If the collector is slow or gone, a bounded queue fills, and
//! further spans are counted and dropped.
use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::Relaxed},
        mpsc::{self, Receiver, Sender, SyncSender},
    },
    thread,
    time::Duration,
};

use super::{
    Batch, Measured, Measurement, Resource,
    encode::{Fields, Service},
    metrics::Metrics,
    resource::Resources,
    signal_sender::{Log, SignalSender, Unsent},
};
use crate::variables::Variables;
use crate::{
    attribute::Attribute,
    live::{ExportError, Target, TargetError, client::EncodedSpans},
    resource::{SCOPE, VERSION},
};

/// The queue of spans holds this many bytes. A limit on batches would be reached within seconds, even by a
/// node with few spans.
const QUEUE_BYTES: usize = 16 << 20;
/// A batch takes about this much memory beside its spans.
const BATCH_OVERHEAD: usize = 1 << 10;
/// The queue of metrics holds this many snapshots.
const QUEUE_SNAPSHOTS: usize = 32;
/// The default and the shortest time between two exports of the metrics.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(5);
const MIN_INTERVAL: Duration = Duration::from_millis(100);
const DROPPED_SPANS_METRIC: &str = "synod_spans_dropped_total";

enum Job<T> {
    Send(T),
    /// The thread drops the sender when it reaches this point of its queue.
    Finish(Sender<()>),
}

/// The state of the queue of spans, which includes the batch that is being sent.
#[derive(Debug, Default)]
struct Backlog {
    bytes: AtomicUsize,
    spans: AtomicU64,
    dropped: AtomicU64,
    /// [`Export::finish`] was called, and the queue has not been emptied since.
    is_stopping: AtomicBool,
}

impl Backlog {
    /// Reserves room for a batch, or else counts its spans as dropped.
    fn admit(&self, batch: &Batch) -> bool {
        self.spans.fetch_add(batch.count, Relaxed);
        let has_room = self.bytes.fetch_add(batch.bytes() + BATCH_OVERHEAD, Relaxed) < QUEUE_BYTES;
        if !has_room {
            self.remove(batch, batch.count);
        }
        has_room
    }

    fn remove(&self, batch: &Batch, dropped: u64) {
        self.bytes.fetch_sub(batch.bytes() + BATCH_OVERHEAD, Relaxed);
        self.spans.fetch_sub(batch.count, Relaxed);
        self.dropped.fetch_add(dropped, Relaxed);
    }
}

/// A node's connection to its collector.
#[derive(Clone, Debug)]
pub struct Export {
    spans: Sender<Job<Batch>>,
    metrics: SyncSender<Job<Vec<Measurement>>>,
    backlog: Arc<Backlog>,
    /// The share of traces to keep. `None`: no spans are wanted.
    pub ratio: Option<f64>,
    /// How often metrics are due. `None`: none are wanted.
    pub interval: Option<Duration>,
    /// One warning for each invalid environment variable that was ignored.
    pub warnings: Vec<String>,
}

/// Takes the measurements of a node at each interval.
pub type Meter = Box<dyn FnMut(Vec<Measurement>) + Send>;

impl Export {
    /// Starts exporting to this endpoint, or else to the one in OpenTelemetry's variables. `log` logs the
    /// collector's failures and recoveries.
    ///
    /// # Errors
    /// The endpoint or a variable is invalid. An unreachable collector is not an error.
    pub fn start(
        endpoint: Option<&str>,
        resource: &Resource,
        read_env: &dyn Fn(&str) -> Option<String>,
        log: impl Fn(&str) + Send + 'static,
    ) -> Result<Export, TargetError> {
        let mut traces = Target::from_environment(endpoint, read_env)?;
        // `from_environment` knows only the variables for traces, so their names are rewritten for metrics,
        // and so are its warnings below.
        let mut metrics =
            Target::from_environment(endpoint, |name| read_env(&name.replace("TRACES", "METRICS")))?;
        let mut variables = Variables::new(read_env);
        variables.warnings.extend_from_slice(traces.warnings());
        let only_of_metrics = metrics.warnings().iter().filter(|warning| warning.contains("_TRACES_"));
        variables.warnings.extend(only_of_metrics.map(|warning| warning.replacen("TRACES", "METRICS", 1)));
        let is_on = !variables.is_sdk_disabled();
        let has_traces = is_on && variables.wants_otlp("OTEL_TRACES_EXPORTER");
        let has_metrics = is_on && variables.wants_otlp("OTEL_METRICS_EXPORTER");
        // Of the sampler's rules, only the share of traces to keep is needed here.
        let (_, ratio) = variables.rules();
        let interval =
            variables.millis("OTEL_METRIC_EXPORT_INTERVAL").unwrap_or(DEFAULT_INTERVAL).max(MIN_INTERVAL);
        variables.limit_attempts(&mut traces, "OTEL_BSP_EXPORT_TIMEOUT");
        variables.limit_attempts(&mut metrics, "OTEL_METRIC_EXPORT_TIMEOUT");
        // A node exports under several service names, such as its own and its clients'.
        let resources = Resources::new(resource, &mut variables);
        variables.choice("OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE", &["cumulative"]);
        variables.warn_if_set(&["OTEL_BSP_MAX_EXPORT_BATCH_SIZE"], "not supported");
        variables.warn_of_unsupported();
        let (spans, queued_spans) = mpsc::channel();
        let (snapshots, queued_snapshots) = mpsc::sync_channel(QUEUE_SNAPSHOTS);
        let export = Export {
            spans,
            metrics: snapshots,
            backlog: Arc::default(),
            ratio: ratio.filter(|_| has_traces),
            interval: has_metrics.then_some(interval),
            warnings: variables.warnings,
        };
        let log: Log = Arc::new(Mutex::new(log));
        let mut signal_sender = SignalSender::new(metrics.for_metrics(), "metrics", log.clone())?;
        let metrics =
            Metrics::new(resources.of(Service::Node), move |metrics| signal_sender.send_metrics(metrics));
        let backlog = export.backlog.clone();
        spawn("otlp-metrics", move || export_metrics(&queued_snapshots, metrics, &backlog))?;
        let signal_sender = SignalSender::new(traces, "spans", log)?;
        let backlog = export.backlog.clone();
        spawn("otlp", move || export_spans(&queued_spans, signal_sender, &resources, &backlog))?;
        Ok(export)
    }

    /// Returns the function to which a [`NodeSpans`](super::NodeSpans), the tracer of a node, passes each
    /// batch of encoded spans.
    pub fn sink(&self) -> Box<dyn FnMut(Batch)> {
        let export = self.clone();
        Box::new(move |batch| {
            if export.backlog.admit(&batch) {
                let _ = export.spans.send(Job::Send(batch));
            }
        })
    }

    /// Returns a function that queues measurements. It never blocks, and drops them if the queue is full.
    pub fn meter(&self) -> Meter {
        let jobs = self.metrics.clone();
        Box::new(move |measurements| drop(jobs.try_send(Job::Send(measurements))))
    }

    /// Returns how many spans did not reach the collector. That includes those that
    /// [`finish`](Export::finish) has left in the queue.
    pub fn dropped(&self) -> u64 {
        let Backlog { spans, dropped, is_stopping, .. } = &*self.backlog;
        dropped.load(Relaxed) + if is_stopping.load(Relaxed) { spans.load(Relaxed) } else { 0 }
    }

    /// Waits until the queues are sent, but no longer than `timeout`. It does not wait for a collector that
    /// is failing.
    pub fn finish(&self, timeout: Duration) {
        self.backlog.is_stopping.store(true, Relaxed);
        let (done, finished) = mpsc::channel();
        let _ = self.spans.send(Job::Finish(done.clone()));
        let _ = self.metrics.try_send(Job::Finish(done));
        // The channel closes when both threads have dropped their senders.
        let _ = finished.recv_timeout(timeout);
    }
}

fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> Result<(), ExportError> {
    thread::Builder::new().name(name.into()).spawn(work).map(drop).map_err(ExportError::Runtime)
}

fn export_spans(
    queue: &Receiver<Job<Batch>>,
    mut signal_sender: SignalSender,
    resources: &Resources,
    backlog: &Backlog,
) {
    // During a shutdown, one failed attempt stands for the rest of the queue.
    let mut has_given_up = false;
    for job in queue {
        match job {
            Job::Send(batch) if has_given_up => backlog.remove(&batch, batch.count),
            Job::Send(batch) => {
                let rejected =
                    signal_sender.send_spans(|| encode_request(resources, &batch), &backlog.is_stopping);
                has_given_up = rejected == Err(Unsent::Shutdown);
                backlog.remove(&batch, rejected.unwrap_or(batch.count).min(batch.count));
            }
            Job::Finish(done) => {
                has_given_up = false;
                backlog.is_stopping.store(false, Relaxed);
                drop(done);
            }
        }
    }
}

fn export_metrics(queue: &Receiver<Job<Vec<Measurement>>>, mut metrics: Metrics, backlog: &Backlog) {
    for job in queue {
        let Job::Send(mut measurements) = job else { continue };
        measurements.retain(|measurement| measurement.name != DROPPED_SPANS_METRIC);
        measurements.push(Measurement {
            name: DROPPED_SPANS_METRIC.into(),
            help: "Spans that did not reach the collector.".into(),
            label: None,
            value: Measured::Counter(backlog.dropped.load(Relaxed) as f64),
        });
        metrics.export(measurements);
    }
}

/// Builds an OTLP request by wrapping the encoded spans of each service in a protobuf `ResourceSpans`.
fn encode_request(resources: &Resources, batch: &Batch) -> EncodedSpans {
    // These are the field numbers in the OTLP messages.
    const RESOURCE: u32 = 1;
    const RESOURCE_ATTRIBUTES: u32 = 1;
    const SCOPE_SPANS: u32 = 2;
    const INSTRUMENTATION_SCOPE: u32 = 1;
    const SCOPE_NAME: u32 = 1;
    const SCOPE_VERSION: u32 = 2;
    let encode = |(service, spans): (&Service, &Vec<u8>)| {
        let mut bytes = Vec::with_capacity(spans.len() + 1_000);
        let mut resource_spans = Fields(&mut bytes);
        resource_spans.message(RESOURCE, |fields| {
            for (key, value) in resources.of(*service) {
                fields.attribute(RESOURCE_ATTRIBUTES, &Attribute::new(key, value));
            }
        });
        resource_spans.message(SCOPE_SPANS, |scope_spans| {
            scope_spans.message(INSTRUMENTATION_SCOPE, |scope| {
                scope.bytes(SCOPE_NAME, SCOPE.as_bytes());
                scope.bytes(SCOPE_VERSION, VERSION.as_bytes());
            });
            scope_spans.0.extend(spans);
        });
        bytes
    };
    let services = batch.spans.iter().filter(|(_, spans)| !spans.is_empty());
    EncodedSpans { resource_spans: services.map(encode).collect() }
}
