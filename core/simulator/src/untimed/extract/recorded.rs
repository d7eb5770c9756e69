//! Feeds the lines of a trace file to [`ActionExtractor`], which turns a run into a list of actions. Only the
//! fields that it needs are decoded to the algorithm's types.
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use synod_protocol::{Answer, Caller, Choice, Input, Node, PacketId, Place};

use super::ActionExtractor;

/// A line of a trace file.
#[derive(Deserialize)]
#[serde(bound = "")]
pub struct RecordedStep<N: Node> {
    /// The number of the step in its run.
    pub number: u64,
    /// The node or client at which the step happened.
    place: Place,
    what: Recorded<N>,
}

/// Mirrors `StepKind`, whose JSON a trace file holds. `Ended` means that a node's disk failed for good,
/// `Wiped` that it was erased, and `Chose` lists the random choices of the node's next step.
#[derive(Deserialize)]
#[serde(bound = "", rename_all = "snake_case")]
enum Recorded<N: Node> {
    Booted { effects: Vec<Value> },
    Handled { packet: Option<PacketId>, input: Input<N>, effects: Vec<Value> },
    Sent(IgnoredAny),
    Dropped(IgnoredAny),
    Duplicated { packet: PacketId, twin: PacketId },
    Synced(IgnoredAny),
    Crashed { records: u64 },
    Ended(IgnoredAny),
    Wiped,
    Called { caller: Caller, request: N::Request },
    Returned { packet: PacketId, caller: Caller, answer: Answer<N::Response> },
    GaveUp(IgnoredAny),
    Fault(IgnoredAny),
    Chose { choices: Vec<Choice> },
}

impl<N: Node> ActionExtractor<N> {
    /// Passes a recorded step to the same handler that a step of a live run would reach.
    pub fn read(&mut self, RecordedStep { place, what, .. }: RecordedStep<N>) {
        let mut records_written = 0;
        match (what, place) {
            (Recorded::Booted { effects }, Place::Node(id)) => {
                self.booted(id);
                records_written = count_disk_writes(&effects);
            }
            (Recorded::Handled { packet, input, effects }, Place::Node(id)) => {
                self.handled(id, packet, &input);
                records_written = count_disk_writes(&effects);
            }
            (Recorded::Crashed { records: surviving_records }, Place::Node(id)) => {
                self.crashed(id, surviving_records)
            }
            (Recorded::Ended(_), Place::Node(id)) => self.ended(id),
            (Recorded::Wiped, Place::Node(id)) => self.wiped(id),
            (Recorded::Chose { choices }, Place::Node(id)) => self.chose(id, &choices),
            (Recorded::Duplicated { packet, twin: duplicate }, _) => self.duplicated(packet, duplicate),
            (Recorded::Called { caller, request }, _) => self.called(caller, &request),
            (Recorded::Returned { packet, caller, answer }, Place::Client(client)) => {
                self.returned(client, packet, caller, &answer);
            }
            _ => {}
        }

        if let Place::Node(id) = place {
            self.wrote(id, records_written);
        }
    }
}

fn count_disk_writes(effects: &[Value]) -> u64 {
    effects.iter().filter(|effect| effect.get("Persist").is_some()).count() as u64
}
