//! Builds the OpenTelemetry spans of a simulated run, for tests.
use synod_lab::{
    Recording, Simulated, Subject,
    draw::{Overrides, draw},
    simulate,
    simulator::Counts,
    subject::node_config_from_json,
    telemetry::{Spans, build_spans, span::Kind, trace_file::Header},
};

/// The spans of a simulated run, as `synod run --otlp` exports them.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RecordedSpans {
    /// All traces, including those of periodic work such as heartbeats.
    pub spans: Spans,
    /// The simulator's own counts of messages and faults, which do not depend on the spans.
    pub counts: Counts,
}

/// Simulates the cluster and the faults of this seed of a [`sweep`](crate::sweep()), with the nodes' default
/// settings, and builds the spans. [`Simulated::narrator`] names them.
///
/// ```
/// # use synod::{Simulated, reports::SpanKind};
/// # fn test<Register: Simulated>() {
/// let run = synod::record_spans::<Register>(7);
/// assert_eq!(run.count(SpanKind::Consumer), run.counts.delivered);
/// # }
/// ```
///
/// # Panics
/// The configuration is invalid, or the run ends in a violation.
#[track_caller]
pub fn record_spans<A: Simulated>(seed: u64) -> RecordedSpans {
    let subject = &const { Subject::of::<A>() };
    let config = draw(subject, seed, A::FAULTS, &Overrides::default());
    let node_config = (subject.default_node_settings)(&config);

    let mut recording = Recording::<A::Node>::default();
    let outcome = match simulate::<A>(&config, node_config_from_json::<A>(&node_config), &mut recording) {
        Ok(outcome) => outcome,
        Err(error) => panic!("seed {seed}: {error}"),
    };
    if let Some(violation) = outcome.violation {
        panic!("seed {seed}: {violation}\na sweep shrinks a violation, and prints its diagram");
    }

    let header = Header::new(A::NAME, seed, config.nodes, node_config);
    match build_spans(&header, recording.steps(), A::narrator()) {
        Ok(spans) => RecordedSpans { spans, counts: outcome.counts },
        Err(error) => panic!("seed {seed}: {error}"),
    }
}

impl RecordedSpans {
    /// Counts the spans of one kind. Each copy of a message is a `Producer`, and each delivery a `Consumer`.
    pub fn count(&self, kind: Kind) -> u64 {
        let spans = self.spans.traces.iter().flat_map(|trace| &trace.spans);
        spans.filter(|span| span.kind == kind).count() as u64
    }
}
