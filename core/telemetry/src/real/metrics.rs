//! Converts the measurements of a node to an OTLP request.
//!
//! A node keeps its own counters, because it also serves them to Prometheus, and supplies a snapshot at each
//! interval. The SDK would stamp a snapshot with the time of its export, and has no observable histogram.
//!
//! Over OTLP a name has dots, no `_total`, and a separate unit: `synod_sync_seconds` is `synod.sync` in `s`.
//! Metrics are cumulative, so the next export replaces one that has failed.
use std::time::{SystemTime, UNIX_EPOCH};

use opentelemetry_proto::tonic::{
    collector::metrics::v1::ExportMetricsServiceRequest,
    common::v1::{AnyValue, InstrumentationScope, KeyValue, any_value},
    metrics::v1::{
        AggregationTemporality, Gauge, Histogram, HistogramDataPoint, Metric, NumberDataPoint,
        ResourceMetrics, ScopeMetrics, Sum, metric::Data, number_data_point,
    },
    resource::v1::Resource,
};

use crate::resource::{SCOPE, VERSION};

/// One time series at this moment.
#[derive(Clone, Debug, PartialEq)]
pub struct Measurement {
    /// The name is that of Prometheus: `synod_steps_total`.
    pub name: String,
    /// The description of the instrument.
    pub help: String,
    /// The key and value that tell the series of one name apart.
    pub label: Option<(String, String)>,
    /// The current total or level, and not the change since the last measurement.
    pub value: Measured,
}

/// Counters and histograms count from the start of the process.
#[derive(Clone, Debug, PartialEq)]
pub enum Measured {
    /// A level that may rise and fall.
    Gauge(f64),
    /// A total that never falls.
    Counter(f64),
    /// `counts` has one more element than `bounds`, for values above the last bound.
    Histogram {
        /// The upper bounds of the buckets, in ascending order.
        bounds: Vec<f64>,
        /// The samples in each bucket. The counts are not cumulative.
        counts: Vec<u64>,
        /// The total of all samples, in the unit of the bounds.
        sum: f64,
    },
}

pub(super) struct Metrics {
    resource: Vec<KeyValue>,
    /// Counters and histograms count from this time, in nanoseconds since 1970.
    start: u64,
}

impl Metrics {
    pub(super) fn new(resource: Vec<(String, String)>) -> Metrics {
        Metrics { resource: resource.iter().map(key_value).collect(), start: nanos(SystemTime::now()) }
    }

    pub(super) fn request(
        &self,
        measurements: &[Measurement],
        at: SystemTime,
    ) -> ExportMetricsServiceRequest {
        let mut metrics: Vec<Metric> = Vec::new();
        for series in measurements {
            let (name, unit) = name_and_unit(&series.name);
            let known = metrics.iter().position(|metric| metric.name == name && metric.unit == unit);
            let index = known.unwrap_or(metrics.len());
            if known.is_none() {
                let data = Some(without_points(&series.value));
                metrics.push(Metric {
                    name,
                    unit,
                    description: series.help.clone(),
                    data,
                    ..Metric::default()
                });
            }
            self.add_point(&mut metrics[index], series, nanos(at));
        }

        let scope =
            InstrumentationScope { name: SCOPE.into(), version: VERSION.into(), ..Default::default() };
        let of_node = ResourceMetrics {
            resource: Some(Resource { attributes: self.resource.clone(), ..Resource::default() }),
            scope_metrics: vec![ScopeMetrics { scope: Some(scope), metrics, ..ScopeMetrics::default() }],
            ..ResourceMetrics::default()
        };
        ExportMetricsServiceRequest { resource_metrics: vec![of_node] }
    }

    fn add_point(&self, metric: &mut Metric, series: &Measurement, time_unix_nano: u64) {
        let attributes = series.label.iter().map(key_value).collect();
        let start_time_unix_nano = self.start;
        match (&mut metric.data, &series.value) {
            (Some(Data::Gauge(Gauge { data_points })), Measured::Gauge(value))
            | (Some(Data::Sum(Sum { data_points, .. })), Measured::Counter(value)) => {
                data_points.push(NumberDataPoint {
                    attributes,
                    start_time_unix_nano,
                    time_unix_nano,
                    value: Some(number_data_point::Value::AsDouble(*value)),
                    ..NumberDataPoint::default()
                });
            }
            (Some(Data::Histogram(histogram)), Measured::Histogram { bounds, counts, sum }) => {
                histogram.data_points.push(HistogramDataPoint {
                    attributes,
                    start_time_unix_nano,
                    time_unix_nano,
                    count: counts.iter().sum(),
                    sum: Some(*sum),
                    bucket_counts: counts.clone(),
                    explicit_bounds: bounds.clone(),
                    ..HistogramDataPoint::default()
                });
            }
            // All series of a metric must have the kind of its first.
            _ => {}
        }
    }
}

fn without_points(value: &Measured) -> Data {
    let aggregation_temporality = AggregationTemporality::Cumulative.into();
    match value {
        Measured::Gauge(_) => Data::Gauge(Gauge::default()),
        Measured::Counter(_) => {
            Data::Sum(Sum { aggregation_temporality, is_monotonic: true, ..Sum::default() })
        }
        Measured::Histogram { .. } => {
            Data::Histogram(Histogram { aggregation_temporality, ..Histogram::default() })
        }
    }
}

/// Translates a name of Prometheus to OpenTelemetry's conventions, where a name has dots and neither a unit
/// nor `total`: `synod_sync_seconds` is `synod.sync` in `s`. A collector that translates it back arrives at
/// the same name.
fn name_and_unit(prometheus: &str) -> (String, String) {
    let mut words: Vec<&str> = prometheus.split('_').collect();
    words.pop_if(|word| *word == "total");
    let unit = match words.pop_if(|word| matches!(*word, "seconds" | "bytes")) {
        Some("seconds") => "s".to_owned(),
        Some(_) => "By".to_owned(),
        // The unit of a count is the thing that is counted, in braces.
        None => {
            let plural = words.iter().find_map(|word| word.strip_suffix('s'));
            format!("{{{}}}", plural.or(words.last().copied()).unwrap_or_default())
        }
    };
    (words.join("."), unit)
}

fn key_value((key, value): &(String, String)) -> KeyValue {
    let value = AnyValue { value: Some(any_value::Value::StringValue(value.clone())) };
    KeyValue { key: key.clone(), value: Some(value), ..KeyValue::default() }
}

fn nanos(moment: SystemTime) -> u64 {
    moment.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64)
}
