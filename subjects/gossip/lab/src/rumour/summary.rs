//! The summary of a run, which follows its first update and counts the others, and the rows of the timeline.
use serde_json::{Map, Value, json};
use synod_gossip::rumour::{RumourEvent, Update};
use synod_protocol::{NodeId, Time};

use super::RumourNode;
use crate::{
    film::{MAX_CELLS, Row},
    summary::{Line, Summary},
};

/// The summary has at most this many lines about the first update, because a large group would fill pages.
const MAX_REPORTED: u64 = 16;

#[derive(Debug, Default)]
pub(super) struct RumourSummary {
    first: Option<Update>,
    lines: u64,
    written: u64,
    /// The updates that were sent as rumours.
    told: u64,
    /// The rumours that were new to their receiver.
    heard: u64,
    /// The updates that arrived by anti-entropy.
    repaired: u64,
}

impl Summary<RumourNode> for RumourSummary {
    /// Updates the totals, and returns the event's line in the summary, if it gets one.
    fn tell(&mut self, _: Time, node: NodeId, event: &RumourEvent) -> Option<Line> {
        // Pick the event's counter and its increment. `LostInterest` is reported, but not counted.
        let (count, by, update) = match event {
            RumourEvent::Wrote { update } => (&mut self.written, 1, Some(update)),
            RumourEvent::Told { rumours, .. } => (&mut self.told, *rumours, None),
            RumourEvent::Heard { update, .. } => (&mut self.heard, 1, Some(update)),
            RumourEvent::Repaired { update, .. } => (&mut self.repaired, 1, Some(update)),
            RumourEvent::LostInterest { update } => (&mut 0, 0, Some(update)),
            RumourEvent::Supplied { .. } | RumourEvent::Ignored { .. } => return None,
        };
        *count += by;
        let is_first = *self.first.get_or_insert(*update?) == *update?;
        self.lines += u64::from(is_first);
        Line::of(node, event.describe().major_if(is_first && self.lines <= MAX_REPORTED))
    }

    fn summary(&self) -> Map<String, Value> {
        let RumourSummary { written, told, heard, repaired, .. } = self;
        let updates = json!({ "written": written, "told": told, "heard": heard, "repaired": repaired });
        Map::from_iter([("updates".to_owned(), updates)])
    }

    fn in_a_line(&self) -> String {
        let RumourSummary { written, told, heard, repaired, .. } = self;
        format!(
            "updates      {written} written; {told} rumours sent, of which {heard} were new; {repaired} repairs by anti-entropy"
        )
    }
}

/// Lists a site's items. Those that it still spreads are marked as hot.
pub(super) fn rows(site: &RumourNode) -> Vec<Row> {
    let database = site.database();
    let updates = database.items.keys().take(MAX_CELLS).filter_map(|key| database.update(*key));
    let cells = updates.map(|it| if site.is_hot(it.key) { format!("{it} hot") } else { it.to_string() });
    vec![Row::list("items", cells).out_of(database.items.len())]
}
