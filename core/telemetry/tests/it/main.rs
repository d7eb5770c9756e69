//! Tests the exporters on simulated runs of a toy algorithm with faults.
mod collectors;
mod files;
mod live;
#[cfg(feature = "nodes")]
mod nodes;
#[cfg(feature = "nodes")]
mod retries;
mod summary_traces;
#[cfg(feature = "tls")]
mod tls;
mod normalized;
mod spans;
mod otlp_spec;
mod message_traces;
mod toy;
mod trace_file;

use serde_json::json;
use synod_protocol::Step;
use synod_telemetry::{Spans, build_spans, trace_file::Header};
use toy::ToyNode;

/// Returns the steps of 20 seconds on three toy nodes (`ToyNode`), with losses, duplicates, partitions,
/// crashes, calls and elections.
pub(crate) fn simulate(seed: u64) -> Vec<Step<'static, ToyNode>> {
    toy::run(toy::faulty(seed, 20))
}

pub(crate) fn header(seed: u64) -> Header {
    Header::new("toy", seed, 3, json!({ "faults": "all" }))
}

/// Converts the steps to spans.
pub(crate) fn spans_of(seed: u64, steps: &[Step<'static, ToyNode>]) -> Spans {
    build_spans(&header(seed), steps, Box::<toy::ToyNarrator>::default()).expect("the run is whole")
}
