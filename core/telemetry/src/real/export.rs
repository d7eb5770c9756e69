//! Queues the spans and metrics of a real node for its collector. Each signal has a thread of its own.
//!
//! The node never waits for these threads. If the collector is slow or gone, the oldest spans are counted and
//! dropped, and newer measurements replace those that wait.
use std::{
    sync::{
        Arc, Condvar, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    thread,
    time::{Duration, SystemTime},
};

use super::{
    Batch, Measured, Measurement, Resource,
    encode::{Fields, Service},
    metrics::Metrics,
    resource::Resources,
    signal_sender::{Log, SignalSender, Unsent},
    span_queue::SpanQueue,
};
use crate::variables::Variables;
use crate::{
    attribute::Attribute,
    live::{ExportError, Target, TargetError, client::EncodedSpans},
    resource::{SCOPE, VERSION},
};

/// The default and the shortest time between two exports of the metrics.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(5);
const MIN_INTERVAL: Duration = Duration::from_millis(100);
const METRICS_ENDPOINT: &str = "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT";
const DROPPED_SPANS_METRIC: &str = "synod_spans_dropped_total";

/// The data that the node shares with both threads.
#[derive(Debug, Default)]
struct Shared {
    backlog: Mutex<Backlog>,
    has_changed: Condvar,
    /// [`Export::finish`] was called, and the backlog has not been emptied since.
    is_stopping: AtomicBool,
}

#[derive(Debug, Default)]
struct Backlog {
    spans: SpanQueue,
    /// The number of spans in the request that is being sent.
    spans_in_flight: u64,
    dropped: u64,
    /// The latest measurements that are not sent yet, and when they were taken.
    measurements: Option<(SystemTime, Vec<Measurement>)>,
    has_metrics_in_flight: bool,
    /// No more work can come, so the threads end when they have none.
    is_closed: bool,
}

impl Backlog {
    fn is_empty(&self) -> bool {
        let has_spans = !self.spans.is_empty() || self.spans_in_flight > 0;
        !has_spans && self.measurements.is_none() && !self.has_metrics_in_flight
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Backlog> {
        self.backlog.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn change(&self, change: impl FnOnce(&mut Backlog)) {
        change(&mut self.lock());
        self.has_changed.notify_all();
    }

    /// Waits until there is work, or returns `None` if there will be no more.
    fn wait_for(&self, has_work: fn(&Backlog) -> bool) -> Option<MutexGuard<'_, Backlog>> {
        let backlog =
            self.has_changed.wait_while(self.lock(), |backlog| !has_work(backlog) && !backlog.is_closed);
        Some(backlog.unwrap_or_else(PoisonError::into_inner)).filter(|backlog| has_work(backlog))
    }
}

/// Ends the threads when the last clone of an [`Export`] is gone.
#[derive(Debug)]
struct Producer(Arc<Shared>);

impl Drop for Producer {
    fn drop(&mut self) {
        self.0.change(|backlog| backlog.is_closed = true);
    }
}

/// A node's connection to its collector.
#[derive(Clone, Debug)]
pub struct Export {
    producer: Arc<Producer>,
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
        let for_metrics = |name: &str| read_env(&name.replace("TRACES", "METRICS"));
        let has_metrics_endpoint = read_env(METRICS_ENDPOINT).is_some_and(|it| !it.trim().is_empty());
        // A custom path is for traces alone, and does not tell where the metrics go.
        let is_only_for_traces = endpoint.is_some() && traces.has_custom_path();
        let metrics_endpoint = if is_only_for_traces && has_metrics_endpoint { None } else { endpoint };
        let mut metrics = Target::from_environment(metrics_endpoint, for_metrics)?;
        let mut variables = Variables::new(read_env);
        variables.warnings.extend_from_slice(traces.warnings());
        let only_of_metrics = metrics.warnings().iter().filter(|warning| warning.contains("_TRACES_"));
        variables.warnings.extend(only_of_metrics.map(|warning| warning.replacen("TRACES", "METRICS", 1)));
        let is_on = !variables.is_sdk_disabled();
        let has_traces = is_on && variables.wants_otlp("OTEL_TRACES_EXPORTER");
        let mut has_metrics = is_on && variables.wants_otlp("OTEL_METRICS_EXPORTER");
        if has_metrics && is_only_for_traces && !has_metrics_endpoint {
            has_metrics = false;
            let endpoint = traces.endpoint();
            variables
                .warnings
                .push(format!("{endpoint} gets only spans; for metrics, set {METRICS_ENDPOINT}"));
        }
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

        let shared = Arc::<Shared>::default();
        let export = Export {
            producer: Arc::new(Producer(shared.clone())),
            ratio: if has_traces { ratio } else { None },
            interval: has_metrics.then_some(interval),
            warnings: variables.warnings,
        };
        let log: Log = Arc::new(Mutex::new(log));
        let signal_sender = SignalSender::new(metrics.for_metrics(), "metrics", log.clone())?;
        let metrics = Metrics::new(resources.of(Service::Node));
        let for_metrics = shared.clone();
        spawn("otlp-metrics", move || export_metrics(&for_metrics, signal_sender, &metrics))?;

        let max_bytes = traces.max_request_bytes();
        let signal_sender = SignalSender::new(traces, "spans", log)?;
        spawn("otlp", move || export_spans(&shared, signal_sender, &resources, max_bytes))?;
        Ok(export)
    }

    /// Returns the function to which a [`NodeSpans`](super::NodeSpans), the tracer of a node, passes each
    /// batch of encoded spans.
    pub fn sink(&self) -> Box<dyn FnMut(Batch)> {
        let producer = self.producer.clone();
        Box::new(move |batch| producer.0.change(|backlog| backlog.dropped += backlog.spans.push(batch)))
    }

    /// Returns a function that queues measurements with the present time. It never blocks, and they replace
    /// any that still wait.
    pub fn meter(&self) -> Meter {
        let producer = self.producer.clone();
        Box::new(move |mut measurements| {
            producer.0.change(|backlog| {
                measurements.retain(|measurement| measurement.name != DROPPED_SPANS_METRIC);
                measurements.push(Measurement {
                    name: DROPPED_SPANS_METRIC.into(),
                    help: "Spans that did not reach the collector.".into(),
                    label: None,
                    value: Measured::Counter(backlog.dropped as f64),
                });
                backlog.measurements = Some((SystemTime::now(), measurements));
            });
        })
    }

    /// Returns how many spans did not reach the collector. That includes those that
    /// [`finish`](Export::finish) has left in the queue.
    pub fn dropped(&self) -> u64 {
        let shared = &self.producer.0;
        let backlog = shared.lock();
        if !shared.is_stopping.load(Relaxed) {
            return backlog.dropped;
        }
        backlog.dropped + backlog.spans_in_flight + backlog.spans.span_count()
    }

    /// Waits until the queues are sent, but no longer than `timeout`. It does not wait for a collector that
    /// is failing.
    pub fn finish(&self, timeout: Duration) {
        let shared = &self.producer.0;
        shared.is_stopping.store(true, Relaxed);
        let waited =
            shared.has_changed.wait_timeout_while(shared.lock(), timeout, |backlog| !backlog.is_empty());
        let (backlog, _) = waited.unwrap_or_else(PoisonError::into_inner);
        shared.is_stopping.store(!backlog.is_empty(), Relaxed);
    }
}

fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> Result<(), ExportError> {
    thread::Builder::new().name(name.into()).spawn(work).map(drop).map_err(ExportError::Runtime)
}

/// Each request takes as many of the waiting spans as fit, so a collector with slow answers gets fewer and
/// larger requests.
fn export_spans(shared: &Shared, mut signal_sender: SignalSender, resources: &Resources, max_bytes: usize) {
    // The keys and lengths around an attribute, and the scope, take less than this many bytes.
    const FRAME_BYTES: usize = 64;
    let overhead = |service| {
        let attributes = resources.of(service);
        attributes.iter().map(|(key, value)| key.len() + value.len() + FRAME_BYTES).sum::<usize>()
    };

    while let Some(mut backlog) = shared.wait_for(|backlog| !backlog.spans.is_empty()) {
        let batch = backlog.spans.take(max_bytes, &overhead);
        backlog.spans_in_flight = batch.count;
        drop(backlog);

        let rejected = signal_sender.send_spans(|| encode_request(resources, &batch), &shared.is_stopping);
        shared.change(|backlog| {
            backlog.spans_in_flight = 0;
            backlog.dropped += rejected.unwrap_or(batch.count).min(batch.count);
            // During a shutdown, one failed attempt stands for the rest of the queue.
            if rejected == Err(Unsent::Shutdown) {
                backlog.dropped += std::mem::take(&mut backlog.spans).span_count();
            }
        });
    }
}

fn export_metrics(shared: &Shared, mut signal_sender: SignalSender, metrics: &Metrics) {
    while let Some(mut backlog) = shared.wait_for(|backlog| backlog.measurements.is_some()) {
        let Some((measured_at, measurements)) = backlog.measurements.take() else { continue };
        backlog.has_metrics_in_flight = true;
        drop(backlog);

        signal_sender.send_metrics(metrics.request(&measurements, measured_at));
        shared.change(|backlog| backlog.has_metrics_in_flight = false);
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
