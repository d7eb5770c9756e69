//! The spans of runs, as `synod run` exports them.
use synod_lab::{Fault, Simulated, Usual};
use synod_protocol::Recording;
use synod_simulator::Outcome;
use synod_telemetry::{Spans, tell, trace_file::Header};

use crate::support::{config, run};

/// Makes the run of this seed and size, and tells its spans.
pub(crate) fn spans<A: Simulated>(seed: u64, size: &Usual, faults: &[Fault]) -> (Spans, Outcome<A::Node>) {
    let mut recording = Recording::<A::Node>::default();
    let outcome = run::<A>(&config::<A>(seed, size, faults), &mut recording);
    let header = Header::new(A::NAME, seed, size.nodes, serde_json::Value::Null);
    let spans = tell(&header, recording.steps(), A::narrator()).expect("it can be told");
    (spans, outcome)
}
