//! Sends the spans and metrics of a real node to a collector, from a thread of its own.
//!
//! The node never waits for that thread. If the collector is slow or gone, a bounded queue fills, and further spans are counted and
//! dropped.
use std::{
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
        mpsc::{self, Receiver, SyncSender},
    },
    thread,
    time::{Duration, Instant},
};

use tonic::Code;

use super::{
    Batch, Measured, Measurement, Resource,
    encode::{Fields, Service},
    metrics::Metrics,
    resource::Resources,
    variables::Variables,
};
use crate::{
    attribute::Attribute,
    live::{
        ExportError, Target, TargetError,
        client::{Client, EncodedSpans, Payload},
    },
    resource::{SCOPE, VERSION},
};

/// The queue's capacity in batches. A batch has at most about half a megabyte.
const QUEUE: usize = 32;
/// The backoff after the collector fails.
const PAUSE: Duration = Duration::from_secs(1);
/// The default and the shortest time between two exports of the metrics.
const INTERVAL: (Duration, Duration) = (Duration::from_secs(5), Duration::from_millis(100));
const DROPPED: &str = "synod_spans_dropped_total";

enum Job {
    Spans(Batch),
    Metrics(Vec<Measurement>),
    /// The thread acknowledges when it reaches this point of the queue.
    Finish(SyncSender<()>),
}

/// A node's connection to its collector.
#[derive(Clone, Debug)]
pub struct Export {
    jobs: SyncSender<Job>,
    dropped: Arc<AtomicU64>,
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
    /// Starts exporting to this endpoint, or else to the one in OpenTelemetry's variables. `log` logs the collector's failures and
    /// recoveries.
    ///
    /// # Errors
    /// The endpoint or a variable is invalid. An unreachable collector is not an error.
    pub fn start(
        endpoint: Option<&str>,
        resource: &Resource,
        variable: &dyn Fn(&str) -> Option<String>,
        log: impl Fn(&str) + Send + 'static,
    ) -> Result<Export, TargetError> {
        let mut traces = Target::from_environment(endpoint, variable)?;
        // `from_environment` knows only the variables for traces, so their names are rewritten for metrics, and so are its warnings
        // below.
        let mut metrics =
            Target::from_environment(endpoint, |name| variable(&name.replace("TRACES", "METRICS")))?;
        let mut variables = Variables::new(variable);
        variables.warnings.extend_from_slice(traces.warnings());
        let only_of_metrics = metrics.warnings().iter().filter(|warning| warning.contains("_TRACES_"));
        variables.warnings.extend(only_of_metrics.map(|warning| warning.replacen("TRACES", "METRICS", 1)));
        let is_on = variables.choice("OTEL_SDK_DISABLED", &["true", "false"]) != Some("true");
        let mut is_wanted = |exporter| {
            is_on && variables.choices(exporter, &["otlp", "none"]).is_none_or(|it| it.contains(&"otlp"))
        };
        let has_traces = is_wanted("OTEL_TRACES_EXPORTER");
        let has_metrics = is_wanted("OTEL_METRICS_EXPORTER");
        // Of the sampler's rules, only the share of traces to keep is needed here.
        let (_, ratio) = variables.rules();
        let interval = variables.millis("OTEL_METRIC_EXPORT_INTERVAL").unwrap_or(INTERVAL.0).max(INTERVAL.1);
        for (target, name) in
            [(&mut traces, "OTEL_BSP_EXPORT_TIMEOUT"), (&mut metrics, "OTEL_METRIC_EXPORT_TIMEOUT")]
        {
            let limit = variables.millis(name).filter(|limit| !limit.is_zero());
            // `patience.answer` is the timeout of one attempt. These variables can only shorten it.
            target.patience.answer = target.patience.answer.min(limit.unwrap_or(Duration::MAX));
        }
        let resources = Resources::new(resource, &mut variables);
        variables.warn_of_unsupported();
        let (jobs, queue) = mpsc::sync_channel(QUEUE);
        let export = Export {
            jobs,
            dropped: Arc::default(),
            ratio: ratio.filter(|_| has_traces),
            interval: has_metrics.then_some(interval),
            warnings: variables.warnings,
        };
        let log: Log = Arc::new(Mutex::new(log));
        let mut link = Link::new(&metrics.for_metrics(), Signal::Metrics, log.clone())?;
        let worker = Worker {
            metrics: Metrics::new(resources.of(Service::Node), move |metrics| {
                link.send(Payload::Metrics(metrics));
            }),
            resources,
            traces: Link::new(&traces, Signal::Spans, log)?,
            dropped: export.dropped.clone(),
        };
        thread::Builder::new()
            .name("otlp".into())
            .spawn(move || worker.run(&queue))
            .map_err(ExportError::Runtime)?;
        Ok(export)
    }

    /// Makes the sink of a [`NodeSpans`](super::NodeSpans).
    pub fn sink(&self) -> Box<dyn FnMut(Batch)> {
        let export = self.clone();
        Box::new(move |batch| {
            let count = batch.count;
            if export.jobs.try_send(Job::Spans(batch)).is_err() {
                export.dropped.fetch_add(count, Ordering::Relaxed);
            }
        })
    }

    pub fn meter(&self) -> Meter {
        let jobs = self.jobs.clone();
        Box::new(move |measurements| drop(jobs.try_send(Job::Metrics(measurements))))
    }

    /// Returns how many spans did not reach the collector.
    pub fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }

    /// Waits until the queue is sent, but no longer than `timeout`.
    pub fn finish(&self, timeout: Duration) {
        let (done, finished) = mpsc::sync_channel(1);
        if self.jobs.try_send(Job::Finish(done)).is_ok() {
            let _ = finished.recv_timeout(timeout);
        }
    }
}

struct Worker {
    resources: Resources,
    traces: Link,
    metrics: Metrics,
    dropped: Arc<AtomicU64>,
}

impl Worker {
    fn run(mut self, queue: &Receiver<Job>) {
        for job in queue {
            match job {
                Job::Spans(batch) => {
                    let rejected = self.traces.send(Payload::EncodedSpans(self.request(&batch)));
                    self.dropped.fetch_add(rejected.unwrap_or(batch.count), Ordering::Relaxed);
                }
                Job::Metrics(mut measurements) => {
                    measurements.retain(|measurement| measurement.name != DROPPED);
                    measurements.push(Measurement {
                        name: DROPPED.into(),
                        help: "Spans that did not reach the collector.".into(),
                        label: None,
                        value: Measured::Counter(self.dropped.load(Ordering::Relaxed) as f64),
                    });
                    self.metrics.export(measurements);
                }
                Job::Finish(done) => drop(done.send(())),
            }
        }
    }

    /// Wraps the encoded spans of each service in a `ResourceSpans`, whose field 1 is the resource and field 2 the `ScopeSpans`.
    fn request(&self, batch: &Batch) -> EncodedSpans {
        let encode = |(service, spans): (&Service, &Vec<u8>)| {
            let mut bytes = Vec::with_capacity(spans.len() + 1_000);
            let mut of_resource = Fields(&mut bytes);
            of_resource.message(1, |fields| {
                for (key, value) in self.resources.of(*service) {
                    fields.attribute(1, &Attribute::new(key, value));
                }
            });
            of_resource.message(2, |of_scope| {
                of_scope.message(1, |scope| {
                    scope.bytes(1, SCOPE.as_bytes());
                    scope.bytes(2, VERSION.as_bytes());
                });
                of_scope.0.extend(spans);
            });
            bytes
        };
        let services = batch.spans.iter().filter(|(_, spans)| !spans.is_empty());
        EncodedSpans { resource_spans: services.map(encode).collect() }
    }
}

/// Writes a line to the node's log. The SDK exports metrics on a thread of its own, so two threads share this function.
type Log = Arc<Mutex<dyn Fn(&str) + Send>>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Signal {
    Spans,
    Metrics,
}

/// Sends one signal to the collector, and logs when the collector fails or recovers.
struct Link {
    client: Client,
    endpoint: String,
    timeout: Duration,
    signal: Signal,
    log: Log,
    failed_at: Option<Instant>,
    /// The collector does not support this signal. For example, Jaeger accepts no metrics.
    is_unwanted: bool,
}

impl Link {
    fn new(target: &Target, signal: Signal, log: Log) -> Result<Link, ExportError> {
        let client = Client::new(target).map_err(ExportError::Runtime)?;
        let endpoint = target.endpoint();
        let timeout = target.patience.answer;
        Ok(Link { client, endpoint, timeout, signal, log, failed_at: None, is_unwanted: false })
    }

    /// Tries once, and returns how many spans the collector rejected. `None`: the collector has not taken the request.
    fn send(&mut self, payload: Payload<'_>) -> Option<u64> {
        if self.is_unwanted || self.failed_at.is_some_and(|at| at.elapsed() < PAUSE) {
            return None;
        }
        let log = |line: String| self.log.lock().unwrap_or_else(PoisonError::into_inner)(&line);
        let endpoint = &self.endpoint;
        let signal = if self.signal == Signal::Spans { "spans" } else { "metrics" };
        let why = match self.client.send(payload, self.timeout) {
            Some(Ok(partial)) => {
                if self.failed_at.take().is_some() {
                    log(format!("{endpoint} accepts {signal} again"));
                }
                return Some(partial.rejected_spans.max(0) as u64);
            }
            Some(Err(refusal)) if refusal.code == Code::Unimplemented && self.signal == Signal::Metrics => {
                self.is_unwanted = true;
                log(format!("{endpoint} accepts no metrics, so none are sent to it"));
                return None;
            }
            Some(Err(refusal)) => refusal.why,
            None => "it does not answer".to_owned(),
        };
        if self.failed_at.replace(Instant::now()).is_none() {
            log(format!("{signal} are dropped until {endpoint} accepts them: {why}"));
        }
        None
    }
}
