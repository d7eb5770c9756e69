//! The run summary, which reports the first suspicion and the first verdict about each incarnation, and the
//! rows of the timeline.
use std::collections::BTreeSet;

use serde_json::{Map, Value, json};
use synod_gossip::swim::SwimEvent;
use synod_protocol::{NodeId, Time};

use super::SwimNode;
use crate::{
    film::{MAX_CELLS, Row},
    summary::{Line, Summary},
};

/// The summary reports this many suspicions and refutations. Later ones are similar, and count as details.
const MAX_REPORTED: usize = 6;

#[derive(Debug, Default)]
pub(super) struct SwimSummary {
    /// The incarnations that were suspected, and those that were declared failed.
    suspected: BTreeSet<(NodeId, u64)>,
    failed: BTreeSet<(NodeId, u64)>,
    refuted: usize,
    indirect: usize,
}

impl Summary<SwimNode> for SwimSummary {
    /// Updates the totals, and returns the event's line in the summary, if it gets one.
    fn tell(&mut self, _: Time, node: NodeId, event: &SwimEvent) -> Option<Line> {
        let is_major = match *event {
            SwimEvent::Suspected { member, incarnation } => {
                self.suspected.insert((member, incarnation)) && self.suspected.len() <= MAX_REPORTED
            }
            SwimEvent::Confirmed { member, incarnation } => self.failed.insert((member, incarnation)),
            SwimEvent::Refuted { .. } => {
                self.refuted += 1;
                self.refuted <= MAX_REPORTED
            }
            _ => {
                self.indirect += usize::from(matches!(event, SwimEvent::Reached { .. }));
                return Line::of(node, event.describe());
            }
        };
        Line::of(node, event.describe().major_if(is_major))
    }

    fn summary(&self) -> Map<String, Value> {
        let counts = json!({
            "suspected": self.suspected.len(),
            "failed": self.failed.len(),
            "refuted": self.refuted,
            "reached_indirectly": self.indirect,
        });
        Map::from_iter([("members".to_owned(), counts)])
    }

    fn in_a_line(&self) -> String {
        let suspected = self.suspected.len();
        let failed = self.failed.len();
        let SwimSummary { refuted, indirect, .. } = self;
        format!(
            "members      {suspected} suspected, {failed} declared failed, {refuted} refutations; {indirect} probes saved by an indirect ping"
        )
    }
}

pub(super) fn rows(node: &SwimNode) -> Vec<Row> {
    let addresses = node.config().addresses;
    let cells =
        (1..=addresses).take(MAX_CELLS).map(NodeId).map(|member| format!("{member} {}", node.status(member)));
    vec![Row::list("list", cells).out_of(addresses as usize)]
}
