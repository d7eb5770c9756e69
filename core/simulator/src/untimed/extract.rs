//! Converts the steps of a run to a list of actions without times (deliver, fire, crash, …), which can be
//! replayed and shrunk.
//!
//! A delivery selects its packet by an `Address`: link, kind and a digest of the content. If a node makes
//! random choices in a step, an `Action::Choose` with their values precedes that step's action, so that the
//! replay makes the same ones.
use synod_protocol::{
    Answer, Caller, Choice, ClientId, Effect, Input, Message, Node, NodeId, Nodes, Observer, PacketId, Place,
    Step, StepKind, Violation,
};

use super::flights::{Content, digest};
use super::{Action, Address, random_choices};
use crate::sorted_map::SortedMap;

mod recorded;
pub use recorded::RecordedStep;

/// Watches a run, or reads its recorded steps, and records what happened without the times.
#[derive(Debug)]
pub struct ActionExtractor<N: Node> {
    actions: Vec<Action<N>>,
    /// How many records each node has written.
    written: SortedMap<NodeId, u64>,
    has_booted: Vec<NodeId>,
    /// For each copy, the packet of which it is a copy.
    original: SortedMap<PacketId, PacketId>,
    /// For each packet, the index in the list of its last delivery or that of a copy.
    delivered: SortedMap<PacketId, usize>,
    /// The number of each client's latest call, by which a retry is recognised.
    latest_call: SortedMap<ClientId, u64>,
    /// A trace reports random choices before the step that made them, so they wait here. Steps of other real
    /// nodes may come in between.
    pending_choices: Vec<(NodeId, Vec<u32>)>,
}

impl<N: Node> Default for ActionExtractor<N> {
    fn default() -> Self {
        ActionExtractor {
            actions: Vec::new(),
            written: SortedMap::default(),
            has_booted: Vec::new(),
            original: SortedMap::default(),
            delivered: SortedMap::default(),
            latest_call: SortedMap::default(),
            pending_choices: Vec::new(),
        }
    }
}

impl<N: Node> ActionExtractor<N> {
    /// Returns the actions of the steps so far.
    pub fn actions(&self) -> &[Action<N>] {
        &self.actions
    }

    /// Returns the whole list, including the random choices of a last step that panicked.
    pub fn into_actions(mut self) -> Vec<Action<N>> {
        // A step in which an assertion failed is missing, and only its choices are known.
        if let Some(&(id, _)) = self.pending_choices.last() {
            self.push_choices(id);
        }
        self.actions
    }

    fn chose(&mut self, id: NodeId, choices: &[Choice]) {
        self.pending_choices.retain(|(node, _)| *node != id);
        self.pending_choices.push((id, random_choices::values(choices)));
    }

    /// Appends the action that fixes the random choices of the node's next step, if that step makes any.
    fn push_choices(&mut self, node: NodeId) {
        let Some(index) = self.pending_choices.iter().position(|(id, _)| *id == node) else { return };
        let (_, values) = self.pending_choices.remove(index);
        if self.has_booted.contains(&node) {
            self.actions.push(Action::Choose { node, values });
        } else {
            self.actions.push(Action::ChooseAtStart { node, values });
        }
    }

    fn deliver(&mut self, packet: Option<PacketId>, from: Place, to: Place, kind: &'static str, digest: u64) {
        let index = self.actions.len();
        if let Some(packet) = packet {
            let original = self.original.get(&packet).copied().unwrap_or(packet);
            // A duplicate arrives now, so the earlier delivery must leave a copy in flight.
            if let Some(earlier) = self.delivered.insert(original, index)
                && let Some(Action::Deliver(address)) = self.actions.get_mut(earlier)
            {
                address.again = true;
            }
        }
        self.actions.push(Action::Deliver(Address { digest: Some(digest), ..Address::new(from, to, kind) }));
    }

    fn handled(&mut self, id: NodeId, packet: Option<PacketId>, input: &Input<N>) {
        self.push_choices(id);
        let this_node = Place::Node(id);
        // This must be the hash that an untimed cluster computes for the same content.
        let digest = digest(&Content::Input(input.clone()));
        match input {
            Input::Timer(timer) => self.actions.push(Action::Fire { node: id, timer: *timer }),
            Input::Message(from, message) => {
                self.deliver(packet, Place::Node(*from), this_node, message.kind(), digest);
            }
            Input::Request(caller, _) => {
                self.deliver(packet, Place::Client(caller.client), this_node, Address::REQUEST, digest);
            }
        }
    }

    fn called(&mut self, caller: Caller, request: &N::Request) {
        let Caller { client, number, via } = caller;
        let is_retry = self.latest_call.insert(client, number) == Some(number);
        // The request does not arrive at once (`arrives: false`), because its delivery is an action of its
        // own.
        if is_retry {
            self.actions.push(Action::Retry { client, via, arrives: false });
        } else {
            self.actions.push(Action::Request { client, via, request: request.clone(), arrives: false });
        }
    }
}

impl<N: Node> ActionExtractor<N> {
    fn booted(&mut self, id: NodeId) {
        self.push_choices(id);
        if self.has_booted.contains(&id) {
            self.actions.push(Action::Boot { node: id });
        } else {
            self.has_booted.push(id);
        }
    }

    /// Records a crash after which the disk has `records` records. The action says how many were lost.
    fn crashed(&mut self, id: NodeId, records: u64) {
        let written = self.written.get_or_default(id);
        let lose = written.saturating_sub(records);
        *written = records;
        self.actions.push(Action::Crash { node: id, lose });
    }

    /// Records a permanent failure, as a crash that loses no records.
    fn ended(&mut self, id: NodeId) {
        self.actions.push(Action::Crash { node: id, lose: 0 });
    }

    fn wiped(&mut self, id: NodeId) {
        self.written.remove(&id);
        self.actions.push(Action::Wipe { node: id });
    }

    fn duplicated(&mut self, packet: PacketId, copy: PacketId) {
        let original = self.original.get(&packet).copied().unwrap_or(packet);
        self.original.insert(copy, original);
    }

    fn returned(&mut self, client: ClientId, packet: PacketId, caller: Caller, answer: &Answer<N::Response>) {
        if let Answer::Done(_) = answer {
            let digest = digest(&Content::<N>::Answer(caller, answer.clone()));
            let from = Place::Node(caller.via);
            let to = Place::Client(client);
            self.deliver(Some(packet), from, to, Address::ANSWER, digest);
        }
    }

    fn wrote(&mut self, id: NodeId, records: u64) {
        *self.written.get_or_default(id) += records;
    }
}

impl<N: Node> Observer<N> for ActionExtractor<N> {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        match (&step.what, step.place) {
            (StepKind::Booted { .. }, Place::Node(id)) => self.booted(id),
            (StepKind::Handled { packet, input, .. }, Place::Node(id)) => self.handled(id, *packet, input),
            (StepKind::Crashed { records }, Place::Node(id)) => self.crashed(id, *records),
            (StepKind::Ended { .. }, Place::Node(id)) => self.ended(id),
            (StepKind::Wiped, Place::Node(id)) => self.wiped(id),
            (StepKind::Chose { choices }, Place::Node(id)) => self.chose(id, choices),
            (StepKind::Duplicated { packet, twin }, _) => self.duplicated(*packet, *twin),
            (StepKind::Called { caller, request, .. }, _) => self.called(*caller, request),
            (StepKind::Returned { packet, caller, answer }, Place::Client(client)) => {
                self.returned(client, *packet, *caller, answer);
            }
            _ => {}
        }

        if let Place::Node(id) = step.place {
            let records = step.what.effects().iter().filter(|effect| matches!(effect, Effect::Persist(_)));
            self.wrote(id, records.count() as u64);
        }
        Ok(())
    }
}
