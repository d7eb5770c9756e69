//! The measurements of a node, and their text for Prometheus.
use std::{fmt::Write, sync::OnceLock, time::Duration};

/// One time series at this moment.
#[derive(Clone, Debug, PartialEq)]
pub struct Metric {
    /// The name in Prometheus, such as `synod_steps_total`.
    pub name: &'static str,
    /// One line for `# HELP`.
    pub help: &'static str,
    /// The key and value that tell the series of one name apart. [`to_prometheus`] ignores those of a
    /// histogram.
    pub label: Option<(&'static str, String)>,
    /// All series of one name must have the same variant.
    pub value: Value,
}

/// A reading, by its type in Prometheus.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// A level that may rise and fall.
    Gauge(f64),
    /// A total since the boot.
    Counter(f64),
    /// The distribution of a duration since the boot.
    Histogram(Histogram),
}

/// The upper bounds of a histogram's buckets, in seconds.
pub const BOUNDS: [f64; 12] =
    [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.5, 2.5];

/// Durations, counted in the buckets of [`BOUNDS`]. The counts are not cumulative.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Histogram {
    /// The last bucket has all that is above the bounds.
    pub counts: [u64; BOUNDS.len() + 1],
    /// The total of all durations, in seconds.
    pub sum: f64,
}

impl Histogram {
    pub(crate) fn add(&mut self, time: Duration) {
        self.counts[BOUNDS.partition_point(|bound| *bound < time.as_secs_f64())] += 1;
        self.sum += time.as_secs_f64();
    }
}

static DROPPED_SPANS: OnceLock<Box<dyn Fn() -> u64 + Send + Sync>> = OnceLock::new();

/// Adds `synod_spans_dropped_total` to the metrics of this process. A process has one exporter, so only the
/// first call counts.
pub fn count_dropped_spans(count: impl Fn() -> u64 + Send + Sync + 'static) {
    let _ = DROPPED_SPANS.set(Box::new(count));
}

/// Returns the counter of dropped spans, if the process exports spans.
pub(crate) fn dropped_spans() -> Option<Metric> {
    Some(Metric {
        name: "synod_spans_dropped_total",
        help: "Spans that did not reach the collector.",
        label: None,
        value: Value::Counter(DROPPED_SPANS.get()?() as f64),
    })
}

/// Writes the text format of Prometheus. The series of one name must be adjacent.
pub fn to_prometheus(metrics: &[Metric]) -> String {
    let mut text = String::new();
    for series in metrics.chunk_by(|one, next| one.name == next.name) {
        let Metric { name, help, value, .. } = &series[0];
        let kind = match value {
            Value::Gauge(_) => "gauge",
            Value::Counter(_) => "counter",
            Value::Histogram(_) => "histogram",
        };
        let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} {kind}");

        for Metric { label, value, .. } in series {
            let label = label.as_ref().map_or(String::new(), |(key, value)| format!("{{{key}={value:?}}}"));
            let _ = match value {
                Value::Gauge(value) | Value::Counter(value) => writeln!(text, "{name}{label} {value}"),
                Value::Histogram(Histogram { counts, sum }) => {
                    let mut below = 0;
                    for (bound, count) in BOUNDS.iter().map(f64::to_string).chain(["+Inf".into()]).zip(counts)
                    {
                        below += count;
                        let _ = writeln!(text, "{name}_bucket{{le=\"{bound}\"}} {below}");
                    }
                    writeln!(text, "{name}_sum {sum}\n{name}_count {below}")
                }
            };
        }
    }
    text
}
