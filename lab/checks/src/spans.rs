//! The spans of runs, as `synod run` exports them.
use std::collections::BTreeSet;

use synod_lab_core::{Fault, RunDefaults, Simulated};
use synod_protocol::Recording;
use synod_simulator::Outcome;
use synod_telemetry::{Spans, span::Trace, tell, trace_file::Header};

use crate::{config, run, size};

/// Makes the run of this seed and size, and returns its spans.
pub fn spans<A: Simulated>(seed: u64, size: &RunDefaults, faults: &[Fault]) -> (Spans, Outcome<A::Node>) {
    let mut recording = Recording::<A::Node>::default();
    let outcome = run::<A>(&config::<A>(seed, size, faults), &mut recording);
    let header = Header::new(A::NAME, seed, size.nodes, serde_json::Value::Null);
    let spans = tell(&header, recording.steps(), A::narrator()).expect("the spans can be built");
    (spans, outcome)
}

/// The number of characters that Jaeger shows of a row at depth three, on the screen of a small laptop.
const ROOM: usize = 30;

/// Checks that, in runs with all faults, each wanted row appears below its parent at least once. The rows omit server numbers. The outcome
/// of a request, with its reason, must never be truncated.
pub fn has_rows<A: Simulated>(calls: u64, wanted: &[(&str, &str)]) {
    let mut rows = BTreeSet::new();
    for seed in 1..=4 {
        let (spans, _) = spans::<A>(seed, &size(5, calls, 10), &Fault::DEFAULT);
        let called = |name: &str| name.replace(|c: char| c.is_ascii_digit(), "");
        for Trace { spans, .. } in spans.traces.iter().filter(|trace| trace.is_story()) {
            for row in spans {
                let reason = row.name.split(" (").next().unwrap_or_default();
                assert!(row.parent.is_none() || reason.chars().count() <= ROOM, "{reason:?} is too long");
                let above = spans.iter().find(|above| Some(above.id) == row.parent);
                rows.insert((above.map_or(String::new(), |above| called(&above.name)), called(&row.name)));
            }
        }
    }
    for (above, row) in wanted {
        let exists = rows.contains(&((*above).to_owned(), (*row).to_owned()));
        assert!(exists, "{} has no {row:?} below {above:?}: {rows:#?}", A::NAME);
    }
}
