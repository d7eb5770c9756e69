//! Records the steps of a run as a trace and as spans.
//!
//! The trace has one JSON line for each step, and the spans are those of OpenTelemetry. Of a long run, only
//! an excerpt is kept.
use std::{
    cell::RefCell,
    io::{self, Write},
};

use serde_json::Value;
use synod_protocol::{Node, Nodes, Observer, Step, Time, Violation, fault::FaultEvent};
use synod_simulator::{Config, ConfigError};
use synod_telemetry::{
    BuildSpansError, SpanBuilder, Spans,
    trace_file::{Header, TraceFileError, Writer},
};
use thiserror::Error;

use crate::{
    excerpt::Excerpt,
    monitor::LinearizabilityMonitor,
    simulated::{Simulated, safety_checks, simulation},
    subject::node_config_from_json,
};

/// The options for recording a run.
pub struct RecordOptions<'a> {
    /// The sink for the trace, which has one line per step.
    pub trace: Option<&'a mut dyn Write>,
    /// Whether to build spans.
    pub spans: bool,
    /// The size limit. `None` records every step.
    pub limit: Option<Limit<'a>>,
    /// Whether the first run ended in a violation, so that the recorded run must stop at the same step.
    pub is_violated: bool,
}

/// The size limit of a recording. A longer run is recorded only around its notable events.
#[derive(Clone, Copy, Debug)]
pub struct Limit<'a> {
    /// The longest trace that is recorded as a whole, in bytes.
    pub bytes: usize,
    /// The bytes of the run's steps, which the first run has measured at least up to `bytes`.
    pub measured_bytes: usize,
    /// How many steps the run has.
    pub steps: u64,
    /// The steps that have notable events.
    pub moments: &'a [u64],
}

/// The result of recording a run.
#[derive(Debug)]
pub struct Recorded {
    /// The hash of this run. If it differs from that of the first run, the algorithm is not deterministic.
    pub trace_hash: u64,
    /// The OpenTelemetry spans of the run, if they were requested.
    pub spans: Option<Spans>,
    /// How many steps were recorded.
    pub steps: u64,
    /// How many steps the whole run has.
    pub of: u64,
}

/// Why a run cannot be recorded.
#[derive(Debug, Error)]
pub enum RecordError {
    /// The configuration is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The trace cannot be written.
    #[error(transparent)]
    Trace(#[from] TraceFileError),
    /// The steps cannot be converted into spans.
    #[error(transparent)]
    Spans(#[from] BuildSpansError),
}

/// Runs a configuration again, and records its steps. Copying each step slows a run by half, so the first run
/// does not record.
///
/// # Errors
/// Fails if the trace cannot be written.
#[inline(never)]
pub fn record<A: Simulated>(
    config: &Config,
    node_config: &Value,
    header: &Header,
    options: RecordOptions<'_>,
) -> Result<Recorded, RecordError> {
    let RecordOptions { trace, spans, limit, is_violated } = options;
    let mut nowhere = io::sink();
    let out: &mut dyn Write = match trace {
        Some(trace) => trace,
        None => &mut nowhere,
    };

    let writer = Writer::new(out, header)?;
    let is_too_long = |limit: &Limit<'_>| writer.written() as usize + limit.measured_bytes > limit.bytes;
    let excerpt = limit.filter(is_too_long).map(|limit| Excerpt::new(limit.steps, limit.moments));
    let recorder = Recorder {
        writer,
        span_builder: spans.then(|| SpanBuilder::new(header, A::narrator())),
        excerpt,
        left_out: 0,
        faults: Vec::new(),
        steps: 0,
        error: None,
    };

    // If the invariants or the linearizability monitor ended the first run, they must end this one at the
    // same step.
    let checkers =
        is_violated.then(|| (safety_checks::<A>(), LinearizabilityMonitor::of(A::promise(), config)));
    let observers = RefCell::new((recorder, checkers));
    let outcome = simulation::<A>(config, node_config_from_json::<A>(node_config), &observers)?.run();

    let Recorder { writer, span_builder, error, steps, .. } = observers.into_inner().0;
    if let Some(error) = error {
        return Err(error);
    }
    writer.finish()?;
    let spans = span_builder.map(SpanBuilder::finish);
    Ok(Recorded { trace_hash: outcome.trace_hash, spans, steps, of: outcome.counts.steps })
}

struct Recorder<'a, N: Node> {
    writer: Writer<&'a mut dyn Write>,
    /// Builds the spans, if they are wanted. The algorithm's `Narrator` supplies their names.
    span_builder: Option<SpanBuilder<'static, N>>,
    /// Selects the steps to keep, within a budget from which `wrote` deducts their bytes. With `None`, every
    /// step is kept.
    excerpt: Option<Excerpt>,
    /// How many steps were left out since the last one that was kept.
    left_out: u64,
    /// The faults that were announced in the steps that were left out.
    faults: Vec<(Time, FaultEvent)>,
    /// How many steps were kept.
    steps: u64,
    error: Option<RecordError>,
}

impl<N: Node> Recorder<'_, N> {
    fn record(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), RecordError> {
        if let Some(excerpt) = &mut self.excerpt
            && !excerpt.keeps(step.number)
        {
            self.left_out += 1;
            self.faults.extend(step.what.fault_event().map(|event| (step.at, event.clone())));
            // This is the last step of a gap, so the trace now gets the gap's length and the faults within
            // it.
            if excerpt.keeps(step.number + 1) {
                let left_out = std::mem::take(&mut self.left_out);
                self.writer.leave_out_until(left_out, nodes, &std::mem::take(&mut self.faults))?;
            }
            if let Some(span_builder) = &mut self.span_builder {
                span_builder.leave_out(step);
            }
            return Ok(());
        }

        self.steps += 1;
        let before = self.writer.written();
        self.writer.step(step)?;
        if let Some(excerpt) = &mut self.excerpt {
            excerpt.wrote(self.writer.written() - before);
        }
        if let Some(span_builder) = &mut self.span_builder {
            span_builder.step(step)?;
        }
        Ok(())
    }
}

impl<N: Node> Observer<N> for Recorder<'_, N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if self.error.is_none() {
            self.error = self.record(step, nodes).err();
        }
        // An observer can end a run only with a violation. The real error stays in `self.error`.
        match &self.error {
            Some(error) => Err(Violation::new("Recording", error.to_string())),
            None => Ok(()),
        }
    }
}
