//! The metrics of a node as OTLP.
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
    pub help: String,
    pub label: Option<(String, String)>,
    pub value: Measured,
}

/// Counters and histograms count from the start of the process.
#[derive(Clone, Debug, PartialEq)]
pub enum Measured {
    Gauge(f64),
    Counter(f64),
    /// `counts` has one more than `bounds`: the last one is for all that is greater.
    Histogram {
        bounds: Vec<f64>,
        counts: Vec<u64>,
        sum: f64,
    },
}

/// Times are nanoseconds since 1970.
pub(super) fn request(
    resource: &[(String, String)],
    measurements: Vec<Measurement>,
    (start_time_unix_nano, time_unix_nano): (u64, u64),
) -> ExportMetricsServiceRequest {
    let aggregation_temporality = AggregationTemporality::Cumulative.into();
    let mut metrics: Vec<Metric> = Vec::new();
    for Measurement { name, help, label, value } in measurements {
        let attributes: Vec<_> = label.iter().map(key_value).collect();
        let point = |value| {
            let (attributes, value) = (attributes.clone(), Some(number_data_point::Value::AsDouble(value)));
            vec![NumberDataPoint {
                attributes,
                start_time_unix_nano,
                time_unix_nano,
                value,
                ..Default::default()
            }]
        };
        let data = match value {
            Measured::Gauge(value) => Data::Gauge(Gauge { data_points: point(value) }),
            Measured::Counter(value) => {
                Data::Sum(Sum { data_points: point(value), aggregation_temporality, is_monotonic: true })
            }
            Measured::Histogram { bounds, counts, sum } => {
                let point = HistogramDataPoint {
                    attributes,
                    start_time_unix_nano,
                    time_unix_nano,
                    count: counts.iter().sum(),
                    sum: Some(sum),
                    bucket_counts: counts,
                    explicit_bounds: bounds,
                    ..Default::default()
                };
                Data::Histogram(Histogram { data_points: vec![point], aggregation_temporality })
            }
        };
        let (name, unit) = name_and_unit(&name);
        let known = metrics.iter_mut().find(|metric| (&metric.name, &metric.unit) == (&name, &unit));
        match (known.and_then(|metric| metric.data.as_mut()), data) {
            (Some(Data::Gauge(known)), Data::Gauge(new)) => known.data_points.extend(new.data_points),
            (Some(Data::Sum(known)), Data::Sum(new)) => known.data_points.extend(new.data_points),
            (Some(Data::Histogram(known)), Data::Histogram(new)) => known.data_points.extend(new.data_points),
            (_, data) => {
                metrics.push(Metric {
                    name,
                    unit,
                    description: help,
                    data: Some(data),
                    ..Default::default()
                });
            }
        }
    }
    let scope = InstrumentationScope { name: SCOPE.into(), version: VERSION.into(), ..Default::default() };
    let scope = ScopeMetrics { scope: Some(scope), metrics, ..Default::default() };
    let resource =
        Some(Resource { attributes: resource.iter().map(key_value).collect(), ..Default::default() });
    let resource_metrics =
        vec![ResourceMetrics { resource, scope_metrics: vec![scope], ..Default::default() }];
    ExportMetricsServiceRequest { resource_metrics }
}

/// Translates a name of Prometheus to OpenTelemetry's conventions, where a name has dots and neither a unit nor `total`:
/// `synod_sync_seconds` is `synod.sync` in `s`. A collector that translates it back arrives at the same name.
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
    let value = Some(AnyValue { value: Some(any_value::Value::StringValue(value.clone())) });
    KeyValue { key: key.clone(), value, ..Default::default() }
}
