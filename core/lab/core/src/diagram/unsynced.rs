//! Finds the messages and responses that arrived although a crash lost a record that they may rely on.
//!
//! An output waits only for the records before it. So it can outlive a record in two ways: it is an early
//! send, which does not wait at all, or its step writes the record after it. Such an output is premature if
//! it arrives. `Unsynced` tracks the outputs for a diagram.
use std::collections::BTreeMap;

use synod_protocol::{NodeId, PacketId, Place};

/// The number of the step that produced an output, and the index of the output among its effects.
type OutputId = (u64, u32);

/// A message or a response.
#[derive(Clone, Debug)]
pub(crate) struct Output {
    pub(crate) from: NodeId,
    pub(crate) to: Place,
    pub(crate) kind: &'static str,
    /// The row of the step that produced the output. A node's first boot has none.
    pub(crate) row: Option<usize>,
    /// How many records the sender had written before the output, and at the end of the step.
    pub(super) records_before: u64,
    pub(super) records_after: u64,
}

/// An output that arrived, and whose sender lost a record of that step or an earlier one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PrematureOutput<'a> {
    pub(crate) output: &'a Output,
    /// Whether the output did not wait for a lost record. Otherwise the record was written after it.
    pub(crate) is_early: bool,
    pub(crate) crash_row: usize,
    pub(crate) arrival_row: usize,
}

/// An output whose sender lost a record in a crash, whether or not the output arrives.
#[derive(Clone, Debug)]
struct Outliving {
    output: Output,
    crash_row: usize,
    records_kept: u64,
}

/// Follows the outputs of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unsynced {
    /// The outputs of each node since its last crash.
    recent: BTreeMap<NodeId, Vec<(OutputId, Output)>>,
    outliving: BTreeMap<OutputId, Outliving>,
    packets: BTreeMap<PacketId, OutputId>,
    /// The row in which each output first arrived.
    arrivals: BTreeMap<OutputId, usize>,
}

impl Unsynced {
    pub(super) fn produced(&mut self, id: OutputId, output: Output) {
        self.recent.entry(output.from).or_default().push((id, output));
    }

    pub(super) fn sent(&mut self, id: OutputId, packet: PacketId) {
        self.packets.insert(packet, id);
    }

    pub(super) fn duplicated(&mut self, packet: PacketId, twin: PacketId) {
        if let Some(&id) = self.packets.get(&packet) {
            self.sent(id, twin);
        }
    }

    pub(crate) fn arrived(&mut self, packet: PacketId, row: usize) {
        if let Some(&id) = self.packets.get(&packet) {
            self.arrivals.entry(id).or_insert(row);
        }
    }

    pub(super) fn crashed(&mut self, node: NodeId, survived: u64, row: usize) {
        for (id, output) in self.recent.remove(&node).unwrap_or_default() {
            if output.records_after > survived {
                self.outliving.insert(id, Outliving { output, crash_row: row, records_kept: survived });
            }
        }
    }

    /// Returns the outputs that have outlived a record and arrived, in the order of their steps.
    pub(super) fn premature(&self) -> impl Iterator<Item = PrematureOutput<'_>> {
        self.outliving.iter().filter_map(|(id, Outliving { output, crash_row, records_kept })| {
            let is_early = output.records_before > *records_kept;
            Some(PrematureOutput {
                output,
                is_early,
                crash_row: *crash_row,
                arrival_row: *self.arrivals.get(id)?,
            })
        })
    }

    /// Returns the first premature output of each kind, for up to three kinds. One example would not do,
    /// because the very first may be a harmless heartbeat.
    pub(crate) fn examples(&self) -> Vec<PrematureOutput<'_>> {
        const MAX_KINDS: usize = 3;
        let mut examples: Vec<PrematureOutput<'_>> = Vec::new();
        for premature in self.premature() {
            if examples.iter().all(|other| other.output.kind != premature.output.kind) {
                examples.push(premature);
            }
        }
        examples.truncate(MAX_KINDS);
        examples
    }

    /// Returns what a row adds to its text about the premature outputs that leave or arrive in it.
    pub(super) fn remarks(&self, row: usize) -> String {
        let mut remarks = Vec::new();
        for PrematureOutput { output, arrival_row, .. } in self.premature() {
            let remark = if output.row == Some(row) {
                format!("; sends {} before the fsync", output.with_receiver())
            } else if arrival_row == row {
                format!("; {} sent this {}", output.from, output.when())
            } else {
                continue;
            };
            if !remarks.contains(&remark) {
                remarks.push(remark);
            }
        }
        remarks.concat()
    }
}

impl Output {
    /// Returns a phrase such as `Commit to n2`.
    pub(crate) fn with_receiver(&self) -> String {
        match self.to {
            Place::Node(id) => format!("{} to {id}", self.kind),
            Place::Client(id) => format!("{} to {id}", self.kind),
            Place::Network => self.kind.to_owned(),
        }
    }

    /// Returns a phrase such as `in step 4`.
    pub(crate) fn when(&self) -> String {
        self.row.map_or_else(|| "at its first boot".to_owned(), |row| format!("in step {}", row + 1))
    }
}
