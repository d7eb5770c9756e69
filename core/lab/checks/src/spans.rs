//! Test helpers that build the OpenTelemetry spans of a simulated run, as `synod run` exports them, and check
//! their names.
//!
//! Only summary traces are checked. These show one call or one event of the cluster, and link to their
//! messages instead of containing them.
use std::collections::BTreeSet;

use synod_lab_core::{Fault, RunDefaults, Simulated};
use synod_protocol::Recording;
use synod_simulator::Outcome;
use synod_telemetry::{Spans, build_spans, span::Trace, trace_file::Header};

use crate::{config, run, run_size};

/// Makes the run of this seed and size, and returns its spans.
pub fn spans<A: Simulated>(seed: u64, size: &RunDefaults, faults: &[Fault]) -> (Spans, Outcome<A::Node>) {
    let mut recording = Recording::<A::Node>::default();
    let outcome = run::<A>(&config::<A>(seed, size, faults), &mut recording);
    let header = Header::new(A::NAME, seed, size.nodes, serde_json::Value::Null);
    let spans = build_spans(&header, recording.steps(), A::narrator()).expect("the spans can be built");
    (spans, outcome)
}

/// The number of characters that Jaeger shows of a span's name at depth three, on the screen of a small
/// laptop.
const MAX_NAME_CHARS: usize = 30;

/// Checks that each `(parent, child)` pair of span names appears in some run of 5 nodes and 10 seconds with
/// the default faults. Names are compared without digits, and a root's parent is `""`. The name of a child,
/// up to any parenthesis or comma, must fit on the screen, unless it lists the victims of a fault or the
/// reason of a leader that steps down.
pub fn assert_has_spans<A: Simulated>(calls: u64, wanted: &[(&str, &str)]) {
    let mut name_pairs = BTreeSet::new();
    let nodes = 5;
    let seconds = 10;
    for seed in 1..=4 {
        let (spans, _) = spans::<A>(seed, &run_size(nodes, calls, seconds), &Fault::DEFAULT);
        let without_digits = |name: &str| name.replace(|c: char| c.is_ascii_digit(), "");
        let summary_traces = spans.traces.iter().filter(|trace| trace.is_summary());
        for Trace { spans, .. } in summary_traces {
            for span in spans {
                let short_name = span.name.split(['(', ',']).next().unwrap_or_default().trim_end();
                let may_be_long = span.parent.is_none()
                    || ["fault: ", "steps down: ", "sees no commit: "]
                        .iter()
                        .any(|start| short_name.starts_with(start));
                assert!(
                    may_be_long || short_name.chars().count() <= MAX_NAME_CHARS,
                    "{short_name:?} is too long"
                );
                let parent = spans.iter().find(|parent| Some(parent.id) == span.parent);
                name_pairs.insert((
                    parent.map_or(String::new(), |parent| without_digits(&parent.name)),
                    without_digits(&span.name),
                ));
            }
        }
    }
    for (parent, span) in wanted {
        let exists = name_pairs.contains(&((*parent).to_owned(), (*span).to_owned()));
        assert!(exists, "{} has no {span:?} below {parent:?}: {name_pairs:#?}", A::NAME);
    }
}
