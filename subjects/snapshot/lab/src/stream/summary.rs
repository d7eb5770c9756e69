//! The summary of a stream: its checkpoints and recoveries, how long inputs were blocked, and how much was
//! stored.
use std::time::Duration;

use serde_json::{Map, Value, json};
use synod_protocol::{NodeId, Nodes, Step, Time, note::Shown};
use synod_snapshot::stream::StreamEvent;

use super::{StreamNode, display};
use crate::summary::{Line, Summary};

/// Reports the first checkpoint step by step and the later ones in a line each, and adds up what the complete
/// ones cost.
#[derive(Debug, Default)]
pub(super) struct StreamSummary {
    /// When the checkpoint in progress began.
    triggered: Time,
    /// The node that has blocked an input for it, since when, and for how long if that is over.
    blocking: Option<(NodeId, Time)>,
    blocked_now: Duration,
    complete: u64,
    recoveries: u64,
    took: Duration,
    blocked: Duration,
    stored: u64,
}

impl StreamSummary {
    /// Returns the means over complete checkpoints: their duration and the time that the join blocked an
    /// input, in ms, and the items stored.
    fn means(&self) -> [f64; 3] {
        let sums = [self.took.as_secs_f64() * 1e3, self.blocked.as_secs_f64() * 1e3, self.stored as f64];
        sums.map(|sum| (sum * 10.0 / self.complete.max(1) as f64).round() / 10.0)
    }
}

impl Summary<StreamNode> for StreamSummary {
    fn watch(&mut self, step: &Step<'_, StreamNode>, nodes: Nodes<'_, StreamNode>) -> Option<Line> {
        let (_, node) = nodes.iter().next().filter(|_| step.number == 0)?;
        let [source, mappers @ .., join, sink] = &node.config().members[..] else { return None };
        let mappers = mappers.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ");
        Some(Line::new(format!(
            "the stream: source {source}, mappers {mappers}, {join} pairs left and right entries of a key, {sink} counts the pairs of each key"
        )))
    }

    /// Updates the totals, and returns the event's line in the summary, if it gets one.
    fn tell(&mut self, at: Time, node: NodeId, event: &StreamEvent) -> Option<Line> {
        let note = display::describe(event);
        let is_first = self.complete == 0 && self.recoveries == 0 && note.shown == Shown::Everywhere;
        match event {
            StreamEvent::Triggered { .. } => {
                (self.triggered, self.blocking, self.blocked_now) = (at, None, Duration::ZERO)
            }
            StreamEvent::Blocked { .. } => drop(self.blocking.get_or_insert((node, at))),
            StreamEvent::Aligned { .. } => {
                if let Some((_, since)) = self.blocking.take_if(|(blocker, _)| *blocker == node) {
                    self.blocked_now = at - since;
                }
            }
            StreamEvent::Complete(checkpoint) => {
                self.complete += 1;
                self.took += at - self.triggered;
                self.blocked += self.blocked_now;
                self.stored += checkpoint.stored;
            }
            StreamEvent::Began { attempt, .. } if attempt.number > 1 => self.recoveries += 1,
            _ => {}
        }
        Line::of(node, if is_first { note.major() } else { note })
    }

    fn summary(&self) -> Map<String, Value> {
        let [took, blocked, stored] = self.means();
        let checkpoints = json!({
            "complete": self.complete,
            "recoveries": self.recoveries,
            "mean_ms": took,
            "mean_blocked_ms": blocked,
            "mean_stored": stored,
        });
        Map::from_iter([("checkpoints".to_owned(), checkpoints)])
    }

    fn in_a_line(&self) -> String {
        let [took, blocked, stored] = self.means();
        format!(
            "checkpoints  {} complete, {} recoveries; on average one took {took:.1} ms, blocked an input for {blocked:.1} ms, and stored \
             {stored:.1} entries in flight",
            self.complete, self.recoveries
        )
    }
}
