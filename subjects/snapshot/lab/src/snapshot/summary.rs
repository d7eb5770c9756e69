//! The summary of a run with snapshots: what each process recorded, and that the sum is the same each time.
use std::collections::BTreeSet;

use serde_json::{Map, Value, json};
use synod_protocol::{NodeId, Time};

use super::{Event, SnapshotNode, display};
use crate::summary::{Line, Summary};

/// Reports the first snapshots step by step and later ones in one line each, and keeps totals.
#[derive(Debug, Default)]
pub(super) struct SnapshotSummary {
    /// A collector that crashes may complete a snapshot again.
    complete: BTreeSet<u64>,
    sent: u64,
    markers: u64,
    in_flight: u64,
}

/// The summary reports this many snapshots step by step.
const MAX_REPORTED: u64 = 2;

impl Summary<SnapshotNode> for SnapshotSummary {
    /// Updates the totals, and returns the event's line in the summary, if it gets one.
    fn tell(&mut self, _: Time, node: NodeId, event: &Event) -> Option<Line> {
        let mut note = display::describe(event);
        match event {
            Event::Sent { .. } => self.sent += 1,
            Event::Marked { .. } => self.markers += 1,
            Event::Complete { cut } if self.complete.insert(cut.snapshot) => {
                self.in_flight += cut.in_flight().len() as u64
            }
            Event::Began { snapshot, .. } | Event::Recorded { snapshot, .. } => {
                note = note.major_if(*snapshot <= MAX_REPORTED)
            }
            Event::Received { kept_by, .. } => {
                note = note.major_if(kept_by.first().is_some_and(|it| *it <= MAX_REPORTED))
            }
            _ => {}
        }
        Line::of(node, note)
    }

    fn summary(&self) -> Map<String, Value> {
        let SnapshotSummary { complete, sent, markers, in_flight } = self;
        let snapshots =
            json!({ "complete": complete.len(), "markers": markers, "in_flight": in_flight, "sent": sent });
        Map::from_iter([("snapshots".to_owned(), snapshots)])
    }

    fn in_a_line(&self) -> String {
        let SnapshotSummary { complete, sent, markers, in_flight } = self;
        format!(
            "snapshots    {} complete, by {markers} markers; they found {in_flight} messages in flight, of {sent} that clients had sent",
            complete.len()
        )
    }
}
