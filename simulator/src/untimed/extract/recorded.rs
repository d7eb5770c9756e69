//! Feeds the lines of a trace file to [`Extract`], which turns a run into a list of actions. Only the fields that it needs are decoded to
//! the algorithm's types.
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use synod_protocol::{Answer, Caller, Choice, Input, Node, PacketId, Place};

use super::Extract;

/// A line of a trace file.
#[derive(Deserialize)]
#[serde(bound = "")]
pub struct RecordedStep<N: Node> {
    place: Place,
    what: Recorded<N>,
}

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

impl<N: Node> Extract<N> {
    /// Processes a recorded step as if it were observed.
    pub fn read(&mut self, RecordedStep { place, what }: RecordedStep<N>) {
        let mut written = 0;
        match (what, place) {
            (Recorded::Booted { effects }, Place::Node(id)) => {
                self.booted(id);
                written = count_records(&effects);
            }
            (Recorded::Handled { packet, input, effects }, Place::Node(id)) => {
                self.handled(id, packet, &input);
                written = count_records(&effects);
            }
            (Recorded::Crashed { records }, Place::Node(id)) => self.crashed(id, records),
            (Recorded::Ended(_), Place::Node(id)) => self.ended(id),
            (Recorded::Wiped, Place::Node(id)) => self.wiped(id),
            (Recorded::Chose { choices }, Place::Node(id)) => self.chose(id, &choices),
            (Recorded::Duplicated { packet, twin }, _) => self.duplicated(packet, twin),
            (Recorded::Called { caller, request }, _) => self.called(caller, &request),
            (Recorded::Returned { packet, caller, answer }, Place::Client(client)) => {
                self.returned(client, packet, caller, &answer);
            }
            _ => {}
        }
        if let Place::Node(id) = place {
            self.wrote(id, written);
        }
    }
}

fn count_records(effects: &[Value]) -> u64 {
    effects.iter().filter(|effect| effect.get("Persist").is_some()).count() as u64
}
