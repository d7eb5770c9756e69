//! The run summary: stand-ins, hinted handoffs, siblings, and the collection of tombstones.
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use synod_protocol::{Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Time};
use synod_quorum::{
    Key,
    dynamo::{DynamoEvent, Request, Watch},
};

use super::DynamoNode;
use crate::{
    key_value::short::name,
    summary::{Line, Summary},
};

#[derive(Debug, Default)]
pub(super) struct DynamoSummary {
    puts: u64,
    /// The number of puts that were acknowledged with a stand-in among the W.
    sloppy: u64,
    gets: u64,
    /// The number of gets that returned more than one value.
    conflicts: u64,
    repairs: u64,
    collected: u64,
    /// The hinted keys, by stand-in and home. The summary highlights when such a set gets its first key, and
    /// when it becomes empty.
    hints: BTreeMap<(NodeId, NodeId), BTreeSet<Key>>,
    /// The greatest number of siblings that a get has returned.
    max_siblings: usize,
    /// Counts the gets that miss an acknowledged put.
    watch: Watch<i64>,
    /// The summary reports the first put, the first that makes a sibling, and the first that replaces those
    /// siblings.
    has_reported_put: bool,
    siblings: Option<(Key, Vec<i64>)>,
    has_reported_merge: bool,
}

/// Returns whether a stand-in takes a put. The lecture is about such a step.
pub(super) fn stands_in(step: &Step<'_, DynamoNode>) -> bool {
    let is_hint =
        |effect| matches!(effect, &Effect::Event(DynamoEvent::Stored { stands_in_for: Some(_), .. }));
    step.what.effects().iter().any(is_hint)
}

impl DynamoSummary {
    /// Describes this step's put, if it is the first one, the first to make siblings, or the first to merge
    /// them.
    fn put(&mut self, step: &Step<'_, DynamoNode>, nodes: Nodes<'_, DynamoNode>) -> Option<String> {
        let (Place::Node(id), StepKind::Handled { input, effects, .. }) = (step.place, &step.what) else {
            return None;
        };
        let Input::Request(caller, Request::Put { key, value: Some(value), .. }) = **input else {
            return None;
        };
        effects.iter().find(|effect| matches!(effect, Effect::Event(DynamoEvent::Wrote { .. })))?;
        let node = nodes.get(id)?;
        let client = caller.client;
        let stored: Vec<i64> =
            node.disk().entries.get(&key)?.versions.values().filter_map(|sibling| sibling.value).collect();
        let listed = |values: &[i64]| {
            values.iter().map(|it| format!("{}={it}", name(key))).collect::<Vec<_>>().join(" and ")
        };
        let put = format!("{client} puts {} at {id}", listed(&[value]));
        match &self.siblings {
            _ if !std::mem::replace(&mut self.has_reported_put, true) => {
                let config = node.config();
                let ring = node.config().ring().ok()?;
                let homes: Vec<_> =
                    ring.preference(key).take(config.replicas).map(NodeId::to_string).collect();
                let n = config.replicas;
                let r = config.read_quorum;
                let w = config.write_quorum;
                Some(format!(
                    "{put}; the homes of {} are {} (N = {n}, R = {r}, W = {w})",
                    name(key),
                    homes.join(" ")
                ))
            }
            None if stored.len() > 1 => {
                let others = listed(&Vec::from_iter(stored.iter().copied().filter(|other| *other != value)));
                self.siblings = Some((key, stored));
                Some(format!("{put} without having read {others}, so they stay as siblings"))
            }
            Some((of, siblings)) if *of == key && !self.has_reported_merge && stored == [value] => {
                self.has_reported_merge = true;
                Some(format!("{put} after reading {}, and so replaces them", listed(siblings)))
            }
            _ => None,
        }
    }
}

impl Summary<DynamoNode> for DynamoSummary {
    fn watch(&mut self, step: &Step<'_, DynamoNode>, nodes: Nodes<'_, DynamoNode>) -> Option<Line> {
        let stale_before = self.watch.stale_gets();
        // This monitor only counts stale gets. Its violations are ignored, because the run's own monitor
        // reports them.
        let _ = self.watch.observe(step, nodes);
        match step.place {
            Place::Node(node) if stale_before == 0 && self.watch.stale_gets() > 0 => Some(Line::new(
                format!("{node} answers a STALE get: it misses a put that was acknowledged before it"),
            )),
            _ => self.put(step, nodes).map(Line::new),
        }
    }

    /// Updates the totals, and returns the event's line in the summary, if it gets one.
    fn tell(&mut self, _: Time, node: NodeId, event: &DynamoEvent) -> Option<Line> {
        let is_major = match *event {
            DynamoEvent::Stored { key, stands_in_for: Some(home), .. } => {
                let keys = self.hints.entry((node, home)).or_default();
                keys.insert(key) && keys.len() == 1
            }
            DynamoEvent::HandedOff { key, home } => {
                let keys = self.hints.entry((node, home)).or_default();
                keys.remove(&key) && keys.is_empty()
            }
            DynamoEvent::Acknowledged { stand_ins, .. } => {
                self.puts += 1;
                self.sloppy += u64::from(stand_ins > 0);
                stand_ins > 0 && self.sloppy == 1
            }
            DynamoEvent::Answered { siblings, .. } => {
                self.gets += 1;
                self.conflicts += u64::from(siblings > 1);
                let is_new_max = siblings > self.max_siblings.max(1);
                self.max_siblings = self.max_siblings.max(siblings);
                is_new_max
            }
            DynamoEvent::Repaired { .. } => {
                self.repairs += 1;
                self.repairs == 1
            }
            DynamoEvent::EndedCensus { dead } => {
                self.collected += dead as u64;
                false
            }
            _ => false,
        };
        let note = event.describe(name);
        Line::of(node, if is_major { note.major() } else { note })
    }

    fn summary(&self) -> Map<String, Value> {
        let DynamoSummary { puts, sloppy, gets, conflicts, repairs, collected, .. } = self;
        let store = json!({
            "puts": puts, "sloppy": sloppy, "gets": gets, "with_siblings": conflicts, "repairs": repairs, "collected": collected,
            "stale": self.watch.stale_gets(),
        });
        Map::from_iter([("store".to_owned(), store)])
    }

    fn in_a_line(&self) -> String {
        let DynamoSummary { puts, sloppy, gets, conflicts, repairs, .. } = self;
        format!(
            "store        {puts} puts, {sloppy} sloppy; {gets} gets, {conflicts} with siblings, {} stale; {repairs} repairs",
            self.watch.stale_gets()
        )
    }
}
