//! Checks that every answered read was confirmed, also in runs without the write that would make its answer
//! outdated.
//!
//! Without clocks, a server must ask a quorum to learn that it has not been replaced: a message that it sent
//! *after* the read began must reach a quorum, and the replies must come back. A response based on older
//! information is stale in some run, because a quorum without this server may have acknowledged writes
//! meanwhile. A history shows that only if such a write hit the same object; this check needs no write.
//!
//! The check uses vector clocks (Mattern 1989), of which a message carries the one entry that matters: the
//! latest step of the receiver that the sender had seen. So the node that answers must hear from each member
//! of the quorum directly, and not through other nodes.
//!
//! ```text
//! step 10   a client begins a read at n1
//! step 11   n1 sends a heartbeat to n2    sent_in: 11
//! step 14   n2 replies to n1              sent_in: 14, has_seen: 11; n2 confirms the read, because 11 > 10
//! ```
use std::collections::{BTreeMap, VecDeque};

use synod_protocol::{
    Answer, Caller, ClientId, Effect, Input, Node, NodeId, Nodes, Observer, PacketId, Place, Quorum, Step,
    StepKind, Violation,
};

/// Identifies the read-only calls, and the quorum that must confirm each before it is answered.
pub struct ConfirmedReads<N: Node> {
    is_read: fn(&N::Request) -> bool,
    quorum: fn(&N) -> Option<Quorum>,
}

/// A derive would require `N: Copy`.
impl<N: Node> Clone for ConfirmedReads<N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: Node> Copy for ConfirmedReads<N> {}

impl<N: Node> ConfirmedReads<N> {
    /// Creates the check. `quorum` returns the quorum that must confirm a read before this node answers it;
    /// the node itself always does. `None`: the node needs no confirmation, for example because it may hold a
    /// lease.
    pub const fn new(is_read: fn(&N::Request) -> bool, quorum: fn(&N) -> Option<Quorum>) -> Self {
        ConfirmedReads { is_read, quorum }
    }
}

/// The property that an unconfirmed answer to a read violates.
pub const CONFIRMED_READS: &str = "Confirmed Reads";

/// Monitors the reads of a run. It records nothing while no read is pending, because a message sent before a
/// read cannot confirm it.
pub(crate) struct ReadQuorumCheck<N: Node> {
    reads: ConfirmedReads<N>,
    tracker: Tracker,
}

/// Identifies a send by the number of its step, and its index among that step's effects.
type EffectId = (u64, u32);

/// The non-generic part of the monitor, which is compiled only once.
#[derive(Clone, Default)]
struct Tracker {
    /// Each client's pending read: its number, and the step in which it began.
    pending_reads: BTreeMap<ClientId, (u64, u64)>,
    /// For each node, the latest stamp that it has received from each other node.
    received: Vec<Vec<Stamp>>,
    /// For each node, the messages that have not left it, each with the `has_seen` of its future stamp.
    unsent: Vec<VecDeque<(EffectId, u64)>>,
    in_flight: Packets,
    /// Whether any read that needs a confirmation was answered.
    has_checked: bool,
    /// Whether the run has Byzantine nodes, which turns the check off.
    has_liars: bool,
}

/// The vector-clock entries that a message carries.
#[derive(Clone, Copy, Debug, Default)]
struct Stamp {
    /// The step in which it was sent.
    sent_in: u64,
    /// The latest step of the receiver that the sender had seen then.
    has_seen: u64,
}

/// The [`Stamp`]s of the messages in flight, by packet number. New packets have greater numbers.
#[derive(Clone, Debug, Default)]
struct Packets {
    /// The packet number of `stamps[0]`.
    first: u64,
    stamps: VecDeque<Option<Stamp>>,
}

impl Packets {
    fn insert(&mut self, PacketId(packet): PacketId, stamp: Stamp) {
        if self.stamps.is_empty() {
            self.first = packet;
        }
        let Some(index) = packet.checked_sub(self.first) else { return };
        let index = index as usize;
        if index >= self.stamps.len() {
            self.stamps.resize(index + 1, None);
        }
        self.stamps[index] = Some(stamp);
    }

    fn get(&self, PacketId(packet): PacketId) -> Option<Stamp> {
        *self.stamps.get(packet.checked_sub(self.first)? as usize)?
    }

    fn remove(&mut self, PacketId(packet): PacketId) -> Option<Stamp> {
        let stamp = self.stamps.get_mut(packet.checked_sub(self.first)? as usize)?.take();
        // Dropping the empty slots at the front makes the queue begin at the oldest packet that is still in
        // flight.
        while self.stamps.pop_front_if(|stamp| stamp.is_none()).is_some() {
            self.first += 1;
        }
        stamp
    }
}

impl<N: Node> Clone for ReadQuorumCheck<N> {
    fn clone(&self) -> Self {
        ReadQuorumCheck { reads: self.reads, tracker: self.tracker.clone() }
    }
}

impl<N: Node> ReadQuorumCheck<N> {
    pub(crate) fn new(reads: ConfirmedReads<N>) -> Self {
        ReadQuorumCheck { reads, tracker: Tracker::default() }
    }

    fn check_answer(&mut self, node: &N, id: NodeId, caller: Caller) -> Result<(), Violation> {
        let Some(start_step) = self.tracker.start_step(caller) else { return Ok(()) };
        (self.reads.quorum)(node)
            .map_or(Ok(()), |quorum| self.tracker.check_quorum(&quorum, id, caller, start_step))
    }
}

impl Tracker {
    /// Returns the step in which this read began, if it is pending.
    fn start_step(&self, caller: Caller) -> Option<u64> {
        self.pending_reads
            .get(&caller.client)
            .filter(|(number, _)| *number == caller.number)
            .map(|(_, step)| *step)
    }

    /// Notes a client's call, and opens it if it is a read. A retry keeps the step in which the read first
    /// began.
    fn on_call(&mut self, step: u64, caller: Caller, is_read: &dyn Fn() -> bool) {
        if self.start_step(caller).is_none() {
            self.close_read(caller.client);
            if is_read() {
                self.pending_reads.insert(caller.client, (caller.number, step));
            }
        }
    }

    /// Ends a client's pending read. After the last one, the tracked messages are forgotten, because they
    /// cannot confirm a later read.
    fn close_read(&mut self, client: ClientId) {
        if self.pending_reads.remove(&client).is_some() && self.pending_reads.is_empty() {
            for unsent in &mut self.unsent {
                unsent.clear();
            }
            self.in_flight = Packets::default();
        }
    }

    fn on_delivery(&mut self, id: NodeId, from: NodeId, packet: PacketId) {
        if let Some(stamp) = self.in_flight.remove(packet) {
            let latest = entry_of(entry_of(&mut self.received, id), from);
            latest.sent_in = latest.sent_in.max(stamp.sent_in);
            latest.has_seen = latest.has_seen.max(stamp.has_seen);
        }
    }

    /// Records what the node knows in the step that sends a message. The message carries nothing newer,
    /// however late it leaves.
    fn on_queued(&mut self, id: NodeId, to: NodeId, send: EffectId) {
        let latest_from_addressee = entry_of(entry_of(&mut self.received, id), to);
        let has_seen = latest_from_addressee.sent_in;
        entry_of(&mut self.unsent, id).push_back((send, has_seen));
    }

    /// Stamps a message as it leaves its node. Messages mostly leave in order, after
    /// the node's fsync, but one from `send_early` overtakes those that wait.
    fn on_sent(&mut self, id: NodeId, packet: PacketId, send: EffectId) {
        let unsent = entry_of(&mut self.unsent, id);
        let oldest = unsent.pop_front_if(|(other, _)| *other == send);
        let found =
            oldest.or_else(|| unsent.remove(unsent.binary_search_by_key(&send, |(other, _)| *other).ok()?));
        if let Some((_, has_seen)) = found {
            let (sent_in, _) = send;
            self.in_flight.insert(packet, Stamp { sent_in, has_seen });
        }
    }

    /// Fails unless a quorum has shown node `id` that it saw a step of `id` after step `start_step`, in which
    /// the read began.
    fn check_quorum(
        &mut self,
        quorum: &Quorum,
        id: NodeId,
        caller: Caller,
        start_step: u64,
    ) -> Result<(), Violation> {
        let Caller { client, number, .. } = caller;
        self.has_checked = true;
        let received = entry_of(&mut self.received, id);
        // `has_seen` is a step of `id` whose message the member had received before it sent its own. If that
        // step came after the read began, the two messages are a round trip within the read.
        let mut confirms = |member| member == id || entry_of(received, member).has_seen > start_step;
        if quorum.reached(&mut confirms) {
            return Ok(());
        }

        let unconfirming: Vec<_> =
            quorum.each().filter(|member| !confirms(*member)).map(|id| id.to_string()).collect();
        let unconfirming = if unconfirming.is_empty() {
            "its quorum, which has no members,".into()
        } else {
            unconfirming.join(", ")
        };
        let message = format!(
            "{id} answered read {number} of {client}, and {unconfirming} had not confirmed it; \
             a read needs a round trip to a quorum after it begins"
        );
        Err(Violation::new(CONFIRMED_READS, message))
    }
}

/// Returns this node's entry.
fn entry_of<T: Clone + Default>(entries: &mut Vec<T>, id: NodeId) -> &mut T {
    let index = id.0 as usize;
    if index >= entries.len() {
        entries.resize(index + 1, T::default());
    }
    &mut entries[index]
}

impl<N: Node> Observer<N> for ReadQuorumCheck<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        // The check is off in a run with Byzantine nodes: their confirmations prove nothing, and observers do
        // not see their steps.
        if nodes.has_liars() {
            self.tracker.has_liars = true;
            return Ok(());
        }

        if let StepKind::Called { caller, request, .. } = &step.what {
            self.tracker.on_call(step.number, *caller, &|| (self.reads.is_read)(request));
        }
        if self.tracker.pending_reads.is_empty() {
            return Ok(());
        }

        match (&step.what, step.place) {
            (StepKind::Handled { packet, input, effects, .. }, Place::Node(id)) => {
                if let (Some(packet), Input::Message(from, _)) = (packet, &**input) {
                    self.tracker.on_delivery(id, *from, *packet);
                }
                for (effect, number) in effects.iter().zip(0..) {
                    if let Effect::Send(to, _) = effect {
                        self.tracker.on_queued(id, *to, (step.number, number));
                    }
                }
                for effect in effects.iter() {
                    if let (Effect::Reply(caller, Answer::Done(_)), Some(node)) = (effect, nodes.get(id)) {
                        self.check_answer(node, id, *caller)?;
                    }
                }
            }
            (StepKind::Sent { packet, to: Place::Node(_), cause: sending_step, effect }, Place::Node(id)) => {
                self.tracker.on_sent(id, *packet, (*sending_step, *effect));
            }
            (StepKind::Crashed { .. }, Place::Node(id)) => entry_of(&mut self.tracker.unsent, id).clear(),
            (StepKind::Duplicated { packet, twin: duplicate }, _) => {
                if let Some(stamp) = self.tracker.in_flight.get(*packet) {
                    self.tracker.in_flight.insert(*duplicate, stamp);
                }
            }
            (StepKind::Dropped { packet, .. }, _) => {
                self.tracker.in_flight.remove(*packet);
            }
            // A client that is redirected to another node repeats the same read there, so the read stays
            // open.
            (StepKind::Returned { caller, answer, .. }, _) if matches!(**answer, Answer::Done(_)) => {
                self.tracker.close_read(caller.client);
            }
            (StepKind::GaveUp { caller }, _) => self.tracker.close_read(caller.client),
            _ => {}
        }
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        let reason = match self.tracker {
            Tracker { has_liars: true, .. } => "some nodes lie",
            Tracker { has_checked: false, .. } => "no read that needs a confirmation was answered",
            _ => return None,
        };
        (property == CONFIRMED_READS).then(|| reason.to_owned())
    }
}

#[cfg(test)]
mod tests;
