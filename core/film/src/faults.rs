//! The faults of a timeline: their events, and what the page draws for each.
use std::ops::Range;

use serde::Serialize;
use serde_json::value::RawValue;
use synod_protocol::{
    NodeId,
    fault::{FaultEvent, Partition, Phase},
    stored,
};

use crate::recording::Recording;

/// What the page needs to know about one fault event. Nodes are lanes here, which count from 0.
#[derive(Debug, Default, Serialize)]
pub(crate) struct FaultRow {
    /// The row of the event's step.
    row: usize,
    /// Whether the page draws the event. It does not draw the end of a fault.
    is_drawn: bool,
    /// Whether links are cut until a later event ends that.
    is_cut: bool,
    /// The row of the cut that this event ends.
    ends: Option<usize>,
    ends_all: bool,
    /// The two groups of a partition. If it is one-way, the senders come first.
    sides: Vec<Vec<u32>>,
    is_one_way: bool,
    /// The nodes that are cut off from all others.
    isolated: Vec<u32>,
}

impl Recording {
    /// Stores the event of the step that is added next, and returns the index of its label among the names.
    ///
    /// An older trace has only the `text`. So has, in effect, a newer one with an event that this version
    /// does not know.
    pub(crate) fn add_fault(&mut self, text: &str, event: Option<&RawValue>) -> u64 {
        let names = &self.lanes[..self.nodes as usize];
        let members = stored::Members { count: self.nodes, byzantine: self.byzantine, names };
        let event = event.and_then(|json| serde_json::from_str(json.get()).ok());
        let event = event.unwrap_or_else(|| stored::parse_fault(text, members));
        // `Display` calls the nodes n1, n2 and so on, but Maelstrom's begin with n0.
        let has_default_names = (1..).zip(names).all(|(id, name)| NodeId(id).to_string() == *name);
        let label = if has_default_names { event.to_string() } else { text.to_owned() };
        self.faults.insert(self.steps.len(), event);
        self.names.intern(&label).into()
    }

    /// Returns the fault events in this range of steps.
    pub(crate) fn fault_rows(&self, range: &Range<usize>) -> Vec<FaultRow> {
        let mut rows = Vec::new();
        let mut active_cuts = Vec::new();
        for (index, event) in self.faults.range(range.clone()) {
            let mut row = FaultRow { row: index - range.start, is_drawn: true, ..FaultRow::default() };
            match event {
                FaultEvent::Began(fault) if let Some(partition) = &fault.partition => {
                    active_cuts.push((fault, row.row));
                    row.is_cut = true;
                    row.is_one_way = matches!(partition, Partition::OneWay { .. });
                    if let Partition::TwoWay { sides: [one, other], .. }
                    | Partition::OneWay { from: one, to: other } = partition
                    {
                        row.sides = vec![self.lanes_of(one), self.lanes_of(other)];
                    }
                }
                FaultEvent::Ended(fault) => {
                    let oldest = active_cuts.iter().position(|(cut, _)| *cut == fault);
                    row.ends = oldest.map(|index| active_cuts.remove(index).1);
                    row.is_drawn = false;
                }
                FaultEvent::AllEnded => {
                    row.ends_all = true;
                    row.is_drawn = false;
                }
                FaultEvent::Phase(phase) => {
                    row.ends_all = true;
                    if let Phase::Liveness { cut_off, .. } = phase {
                        row.isolated = self.lanes_of(cut_off);
                        row.is_cut = !row.isolated.is_empty();
                    }
                }
                _ => {}
            }
            if row.ends_all {
                active_cuts.clear();
            }
            rows.push(row);
        }
        rows
    }

    /// An edited trace may name nodes that do not exist. They get no lane.
    fn lanes_of(&self, nodes: &[NodeId]) -> Vec<u32> {
        nodes.iter().filter(|id| (1..=self.nodes).contains(&id.0)).map(|id| id.0 - 1).collect()
    }
}
