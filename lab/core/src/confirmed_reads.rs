//! Checks that every answered read was confirmed, also in runs without the write that would make its answer outdated.
//!
//! Without clocks, a server must ask a quorum to learn that it has not been replaced: a message that it sent *after* the read began must
//! reach a quorum, and the replies must come back. A response based on older information is stale in some run, because a quorum without
//! this server may have acknowledged writes meanwhile. A history shows that only if such a write hit the same object; this check needs no
//! write.
//!
//! The check uses vector clocks (Mattern 1989), of which a message carries the one entry that matters: the latest step of the receiver that
//! the sender had seen. So the node that answers must hear from each member of the quorum directly, and not through other nodes.
use std::collections::{BTreeMap, VecDeque};

use synod_protocol::{
    Answer, Caller, ClientId, Effect, Input, Node, NodeId, Nodes, Observer, PacketId, Place, Quorum, Step,
    StepKind, Violation,
};

/// Identifies the read-only calls, and the quorum that must confirm each before it is answered.
pub struct ConfirmedReads<N: Node> {
    is_read: fn(&N::Request) -> bool,
    by: fn(&N) -> Option<Quorum>,
}

/// A derive would require `N: Copy`.
impl<N: Node> Clone for ConfirmedReads<N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: Node> Copy for ConfirmedReads<N> {}

impl<N: Node> ConfirmedReads<N> {
    /// Creates the check. `by` returns the quorum that must confirm a read before this node answers it; the node itself always does.
    /// `None`: the node needs no confirmation, for example because it may hold a lease.
    pub const fn new(is_read: fn(&N::Request) -> bool, by: fn(&N) -> Option<Quorum>) -> Self {
        ConfirmedReads { is_read, by }
    }
}

/// The property that an unconfirmed answer to a read violates.
pub const CONFIRMED_READS: &str = "Confirmed Reads";

/// Monitors the reads of a run. It records nothing while no read is pending, because a message sent before a read cannot confirm it.
pub(crate) struct ReadWatch<N: Node> {
    reads: ConfirmedReads<N>,
    seen: Seen,
}

/// The non-generic part of the monitor, which is compiled only once.
#[derive(Clone, Default)]
struct Seen {
    /// Each client's pending read: its number, and the step in which it began.
    open: BTreeMap<ClientId, (u64, u64)>,
    /// For each node, the latest stamp that it has received from each other node.
    received: Vec<Vec<Stamp>>,
    /// For each node, the messages that have not left it: step, effect, and the latest step of the addressee that it had seen then.
    leaving: Vec<VecDeque<((u64, u32), u64)>>,
    on_their_way: Packets,
    has_checked: bool,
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
    first: u64,
    words: VecDeque<Option<Stamp>>,
}

impl Packets {
    fn insert(&mut self, PacketId(packet): PacketId, stamp: Stamp) {
        if self.words.is_empty() {
            self.first = packet;
        }
        let Some(index) = packet.checked_sub(self.first) else { return };
        let index = index as usize;
        if index >= self.words.len() {
            self.words.resize(index + 1, None);
        }
        self.words[index] = Some(stamp);
    }

    fn get(&self, PacketId(packet): PacketId) -> Option<Stamp> {
        *self.words.get(packet.checked_sub(self.first)? as usize)?
    }

    fn take(&mut self, PacketId(packet): PacketId) -> Option<Stamp> {
        let stamp = self.words.get_mut(packet.checked_sub(self.first)? as usize)?.take();
        while self.words.pop_front_if(|stamp| stamp.is_none()).is_some() {
            self.first += 1;
        }
        stamp
    }
}

impl<N: Node> Clone for ReadWatch<N> {
    fn clone(&self) -> Self {
        ReadWatch { reads: self.reads, seen: self.seen.clone() }
    }
}

impl<N: Node> ReadWatch<N> {
    pub(crate) fn new(reads: ConfirmedReads<N>) -> Self {
        ReadWatch { reads, seen: Seen::default() }
    }

    fn answered(&mut self, node: &N, id: NodeId, caller: Caller) -> Result<(), Violation> {
        let Some(asked_in) = self.seen.asked_in(caller) else { return Ok(()) };
        (self.reads.by)(node).map_or(Ok(()), |by| self.seen.confirms(&by, id, caller, asked_in))
    }
}

impl Seen {
    /// Returns the step in which this read began, if it is pending.
    fn asked_in(&self, caller: Caller) -> Option<u64> {
        self.open.get(&caller.client).filter(|(number, _)| *number == caller.number).map(|(_, step)| *step)
    }

    fn called(&mut self, step: u64, caller: Caller, is_read: &dyn Fn() -> bool) {
        if self.asked_in(caller).is_none() {
            self.closed(caller.client);
            if is_read() {
                self.open.insert(caller.client, (caller.number, step));
            }
        }
    }

    fn closed(&mut self, client: ClientId) {
        if self.open.remove(&client).is_some() && self.open.is_empty() {
            self.leaving.iter_mut().for_each(VecDeque::clear);
            self.on_their_way = Packets::default();
        }
    }

    fn received(&mut self, id: NodeId, from: NodeId, packet: PacketId) {
        if let Some(stamp) = self.on_their_way.take(packet) {
            let latest = at(at(&mut self.received, id), from);
            latest.sent_in = latest.sent_in.max(stamp.sent_in);
            latest.has_seen = latest.has_seen.max(stamp.has_seen);
        }
    }

    /// Records what the node knows in the step that sends a message. The message carries nothing newer, however late it leaves.
    fn sends(&mut self, id: NodeId, to: NodeId, output: (u64, u32)) {
        let has_seen = at(at(&mut self.received, id), to).sent_in;
        at(&mut self.leaving, id).push_back((output, has_seen));
    }

    /// The output is mostly the oldest, but an early send overtakes those that wait.
    fn sent(&mut self, id: NodeId, packet: PacketId, output: (u64, u32)) {
        let leaving = at(&mut self.leaving, id);
        let oldest = leaving.pop_front_if(|(other, _)| *other == output);
        let found = oldest
            .or_else(|| leaving.remove(leaving.binary_search_by_key(&output, |(other, _)| *other).ok()?));
        if let Some((_, has_seen)) = found {
            self.on_their_way.insert(packet, Stamp { sent_in: output.0, has_seen });
        }
    }

    fn confirms(&mut self, by: &Quorum, id: NodeId, caller: Caller, asked_in: u64) -> Result<(), Violation> {
        let Caller { client, number, .. } = caller;
        self.has_checked = true;
        let received = at(&mut self.received, id);
        let mut confirms = |member| member == id || at(received, member).has_seen > asked_in;
        if by.reached(&mut confirms) {
            return Ok(());
        }
        let silent: Vec<_> = by.each().filter(|member| !confirms(*member)).map(|id| id.to_string()).collect();
        let silent =
            if silent.is_empty() { "its quorum, which has no members,".into() } else { silent.join(", ") };
        let message = format!("{id} answered read {number} of {client}, and {silent} had not confirmed it");
        Err(Violation::new(CONFIRMED_READS, message))
    }
}

/// Returns this node's entry.
fn at<T: Clone + Default>(kept: &mut Vec<T>, id: NodeId) -> &mut T {
    let index = id.0 as usize;
    if index >= kept.len() {
        kept.resize(index + 1, T::default());
    }
    &mut kept[index]
}

impl<N: Node> Observer<N> for ReadWatch<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        // A liar confirms nothing, and its steps are hidden.
        if nodes.has_liars() {
            self.seen.has_liars = true;
            return Ok(());
        }
        if let StepKind::Called { caller, request, .. } = &step.what {
            self.seen.called(step.number, *caller, &|| (self.reads.is_read)(request));
        }
        if self.seen.open.is_empty() {
            return Ok(());
        }
        match (&step.what, step.place) {
            (StepKind::Handled { packet, input, effects, .. }, Place::Node(id)) => {
                if let (Some(packet), Input::Message(from, _)) = (packet, &**input) {
                    self.seen.received(id, *from, *packet);
                }
                for (effect, number) in effects.iter().zip(0..) {
                    if let Effect::Send(to, _) = effect {
                        self.seen.sends(id, *to, (step.number, number));
                    }
                }
                for effect in effects.iter() {
                    if let (Effect::Reply(caller, Answer::Done(_)), Some(node)) = (effect, nodes.get(id)) {
                        self.answered(node, id, *caller)?;
                    }
                }
            }
            (StepKind::Sent { packet, to: Place::Node(_), cause, effect }, Place::Node(id)) => {
                self.seen.sent(id, *packet, (*cause, *effect));
            }
            (StepKind::Crashed { .. }, Place::Node(id)) => at(&mut self.seen.leaving, id).clear(),
            (StepKind::Duplicated { packet, twin }, _) => {
                if let Some(stamp) = self.seen.on_their_way.get(*packet) {
                    self.seen.on_their_way.insert(*twin, stamp);
                }
            }
            (StepKind::Dropped { packet, .. }, _) => {
                self.seen.on_their_way.take(*packet);
            }
            // A client that is redirected to another node repeats the same read there, so the read stays open.
            (StepKind::Returned { caller, answer, .. }, _) if matches!(**answer, Answer::Done(_)) => {
                self.seen.closed(caller.client);
            }
            (StepKind::GaveUp { caller }, _) => self.seen.closed(caller.client),
            _ => {}
        }
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        let reason = match self.seen {
            Seen { has_liars: true, .. } => "some nodes lie",
            Seen { has_checked: false, .. } => "no read that needs a confirmation was answered",
            _ => return None,
        };
        (property == CONFIRMED_READS).then(|| reason.to_owned())
    }
}

#[cfg(test)]
mod tests;
