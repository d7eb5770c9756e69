//! Builds the spans of a run as `synod run` exports them, and checks their names.
//!
//! A row is a span as Jaeger lists it. `tell` converts recorded steps to spans, and the algorithm's narrator groups them into traces.
//! `is_story` selects the summary traces, which link to their messages instead of containing them.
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
const MAX_NAME_CHARS: usize = 30;

/// Checks that each `(parent, child)` pair of span names appears in some run of 5 nodes and 10 seconds with the default faults. Names are
/// compared without digits, and a root's parent is `""`. The name of a child, up to any parenthesis, must fit on the screen.
pub fn has_rows<A: Simulated>(calls: u64, wanted: &[(&str, &str)]) {
    let mut rows = BTreeSet::new();
    for seed in 1..=4 {
        let (spans, _) = spans::<A>(seed, &size(5, calls, 10), &Fault::DEFAULT);
        let without_digits = |name: &str| name.replace(|c: char| c.is_ascii_digit(), "");
        for Trace { spans, .. } in spans.traces.iter().filter(|trace| trace.is_story()) {
            for row in spans {
                let short_name = row.name.split(" (").next().unwrap_or_default();
                assert!(
                    row.parent.is_none() || short_name.chars().count() <= MAX_NAME_CHARS,
                    "{short_name:?} is too long"
                );
                let parent_row = spans.iter().find(|parent_row| Some(parent_row.id) == row.parent);
                rows.insert((
                    parent_row.map_or(String::new(), |parent_row| without_digits(&parent_row.name)),
                    without_digits(&row.name),
                ));
            }
        }
    }
    for (parent_row, row) in wanted {
        let exists = rows.contains(&((*parent_row).to_owned(), (*row).to_owned()));
        assert!(exists, "{} has no {row:?} below {parent_row:?}: {rows:#?}", A::NAME);
    }
}
