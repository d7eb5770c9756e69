//! Feeds the measurements of a node to the OpenTelemetry SDK.
//!
//! A node keeps its own counters, because it also serves them to Prometheus, and supplies a snapshot at each
//! interval. Gauges and counters become observable instruments that read the latest snapshot. The SDK has no
//! observable histogram, so the new samples of a histogram are recorded with values that give the same
//! buckets and the same sum.
use std::{
    collections::{BTreeMap, BTreeSet},
    future::ready,
    sync::{Arc, Mutex, PoisonError, RwLock},
    time::Duration,
};

use opentelemetry::{
    KeyValue,
    metrics::{AsyncInstrument, Histogram, Meter, MeterProvider},
};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    metrics::{
        Aggregation, Instrument, PeriodicReader, SdkMeterProvider, Stream, Temporality,
        data::ResourceMetrics, exporter::PushMetricExporter,
    },
};

use crate::otlp::scope;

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

type Label = Option<(String, String)>;

/// The latest measurements, which the callbacks of the SDK read.
#[derive(Clone, Default)]
struct Snapshot(Arc<RwLock<Arc<[Measurement]>>>);

pub(super) struct Metrics {
    provider: SdkMeterProvider,
    meter: Meter,
    snapshot: Snapshot,
    /// The names of the gauges and counters that have an instrument.
    observed: BTreeSet<String>,
    histograms: BTreeMap<(String, Label), Recorded>,
}

/// One series of a histogram, with the samples that the SDK already has.
struct Recorded {
    instrument: Histogram<f64>,
    counts: Vec<u64>,
    sum: f64,
}

impl Metrics {
    /// The SDK calls `send` with each collection, on its own thread.
    pub(super) fn new(
        resource: Vec<(String, String)>,
        send: impl FnMut(&ResourceMetrics) + Send + 'static,
    ) -> Metrics {
        let snapshot = Snapshot::default();
        let for_view = snapshot.clone();
        let attributes = resource.into_iter().map(|(key, value)| KeyValue::new(key, value));
        // Each snapshot triggers an export. A timer of the reader would repeat old values for a node that
        // hangs.
        let reader = PeriodicReader::builder(Sender(Mutex::new(send))).with_interval(Duration::MAX);
        let provider = SdkMeterProvider::builder()
            .with_resource(Resource::builder_empty().with_attributes(attributes).build())
            .with_reader(reader.build())
            .with_view(move |instrument: &Instrument| for_view.histogram_stream(instrument))
            .build();
        let meter = provider.meter_with_scope(scope());
        Metrics { provider, meter, snapshot, observed: BTreeSet::new(), histograms: BTreeMap::new() }
    }

    /// Returns when the measurements are sent.
    pub(super) fn export(&mut self, measurements: Vec<Measurement>) {
        *self.snapshot.0.write().unwrap_or_else(PoisonError::into_inner) = measurements.into();
        for measurement in self.snapshot.get().iter() {
            match &measurement.value {
                Measured::Histogram { bounds, counts, sum } => self.record(measurement, bounds, counts, *sum),
                _ if self.observed.insert(measurement.name.clone()) => self.observe(measurement),
                _ => {}
            }
        }
        // The sender logs its own failures.
        let _ = self.provider.force_flush();
    }

    /// Registers an instrument for all series of a gauge or a counter.
    fn observe(&self, first: &Measurement) {
        let snapshot = self.snapshot.clone();
        let wanted = first.name.clone();
        let callback = move |instrument: &dyn AsyncInstrument<f64>| {
            for series in snapshot.get().iter().filter(|series| series.name == wanted) {
                if let Measured::Gauge(value) | Measured::Counter(value) = series.value {
                    instrument.observe(value, &attributes(&series.label));
                }
            }
        };
        let (name, unit) = name_and_unit(&first.name);
        let help = first.help.clone();
        if let Measured::Gauge(_) = first.value {
            let gauge = self.meter.f64_observable_gauge(name);
            gauge.with_unit(unit).with_description(help).with_callback(callback).build();
        } else {
            let counter = self.meter.f64_observable_counter(name);
            counter.with_unit(unit).with_description(help).with_callback(callback).build();
        }
    }

    fn record(&mut self, series: &Measurement, bounds: &[f64], counts: &[u64], sum: f64) {
        let recorded =
            self.histograms.entry((series.name.clone(), series.label.clone())).or_insert_with(|| {
                let (name, unit) = name_and_unit(&series.name);
                let histogram =
                    self.meter.f64_histogram(name).with_unit(unit).with_description(series.help.clone());
                let instrument = histogram.with_boundaries(bounds.to_vec()).build();
                Recorded { instrument, counts: vec![0; counts.len()], sum: 0.0 }
            });
        let added = counts.iter().zip(&recorded.counts).map(|(now, before)| now.saturating_sub(*before));
        let attributes = attributes(&series.label);
        for (value, count) in samples(bounds, added, sum - recorded.sum) {
            (0..count).for_each(|_| recorded.instrument.record(value, &attributes));
        }
        recorded.counts = counts.to_vec();
        recorded.sum = sum;
    }
}

/// Chooses a value for the samples of each bucket, so that all samples add up to `sum`. Returns each value
/// with its count.
fn samples(bounds: &[f64], counts: impl Iterator<Item = u64>, sum: f64) -> Vec<(f64, u64)> {
    // A bucket includes its upper bound, and excludes its lower one.
    let min = [f64::NEG_INFINITY].into_iter().chain(bounds.iter().map(|bound| bound.next_up()));
    let max = bounds.iter().copied().chain([f64::INFINITY]);
    let buckets: Vec<_> = min.zip(max).zip(counts).filter(|(_, count)| *count > 0).collect();
    let nearest_to_zero = |min: f64, max: f64| min.max(0.0).min(max);
    let start = buckets.iter().map(|&((min, max), count)| nearest_to_zero(min, max) * count as f64);
    // Each bucket in turn takes as much of the missing sum as its bounds allow.
    let mut missing = sum - start.sum::<f64>();
    let choose = |((min, max), count): ((f64, f64), u64)| {
        let start = nearest_to_zero(min, max);
        let value = (start + missing / count as f64).max(min).min(max);
        missing -= (value - start) * count as f64;
        (value, count)
    };
    buckets.into_iter().map(choose).collect()
}

impl Snapshot {
    fn get(&self) -> Arc<[Measurement]> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Turns off the minimum and the maximum of a histogram, because the node does not know them.
    fn histogram_stream(&self, instrument: &Instrument) -> Option<Stream> {
        let wanted = (instrument.name().to_owned(), instrument.unit().to_owned());
        let boundaries = self.get().iter().find_map(|series| match &series.value {
            Measured::Histogram { bounds, .. } if name_and_unit(&series.name) == wanted => {
                Some(bounds.clone())
            }
            _ => None,
        })?;
        let aggregation = Aggregation::ExplicitBucketHistogram { boundaries, record_min_max: false };
        Stream::builder().with_aggregation(aggregation).build().ok()
    }
}

/// Lets a blocking function be the exporter of a `PeriodicReader`.
struct Sender<F>(Mutex<F>);

impl<F: FnMut(&ResourceMetrics) + Send + 'static> PushMetricExporter for Sender<F> {
    fn export(&self, metrics: &ResourceMetrics) -> impl Future<Output = OTelSdkResult> + Send {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)(metrics);
        ready(Ok(()))
    }

    fn force_flush(&self) -> OTelSdkResult {
        Ok(())
    }

    fn shutdown_with_timeout(&self, _: Duration) -> OTelSdkResult {
        Ok(())
    }

    fn temporality(&self) -> Temporality {
        Temporality::Cumulative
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

fn attributes(label: &Label) -> Vec<KeyValue> {
    label.iter().map(|(key, value)| KeyValue::new(key.clone(), value.clone())).collect()
}
