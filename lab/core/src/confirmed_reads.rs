//! Checks that every answered read was confirmed, also in runs without the write that would make its answer outdated.
//!
//! Without clocks, a server can know that nobody replaced it only by asking: a message that it sent *after* the read was asked must
//! have reached a quorum, and word of that must have come back. An answer that rests on anything older is wrong in some run, for a
//! quorum without this server may have answered writes meanwhile. A history shows it only if there was such a write on the same object;
//! this check needs none.
//!
//! The check uses vector clocks (Mattern 1989), of which a message carries the one entry that matters: the latest step of the receiver
//! that the sender had seen. So the node that answers must hear from each member of the quorum directly, and not by way of others.
use std::collections::{BTreeMap, VecDeque};

use synod_protocol::{
    Answer, Caller, ClientId, Effect, Input, Node, NodeId, Nodes, Observer, PacketId, Place, Quorum, Step,
    Violation, What,
};

/// Which calls only read, and who must confirm that they may be answered.
pub struct ConfirmedReads<N: Node> {
    is_read: fn(&N::Request) -> bool,
    by: fn(&N) -> Option<Quorum>,
}

/// Not derived: that would ask for `N: Copy`.
impl<N: Node> Clone for ConfirmedReads<N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: Node> Copy for ConfirmedReads<N> {}

impl<N: Node> ConfirmedReads<N> {
    /// `by` returns the quorum that must confirm a read before this node answers it; the node itself always does. `None`: the node
    /// needs no confirmation, for example because it may hold a lease.
    pub const fn new(is_read: fn(&N::Request) -> bool, by: fn(&N) -> Option<Quorum>) -> Self {
        ConfirmedReads { is_read, by }
    }
}

/// The property that an unconfirmed answer to a read violates.
pub const CONFIRMED_READS: &str = "Confirmed Reads";

/// Watches the reads of a run. While none is open, it notes nothing: what was sent before a read was asked does not confirm it.
pub(crate) struct ReadWatch<N: Node> {
    reads: ConfirmedReads<N>,
    seen: Seen,
}

/// The part of the watch that has no type of an algorithm, so that it is compiled once.
#[derive(Clone, Default)]
struct Seen {
    /// The read that each client has open: its number, and the step in which it was asked.
    open: BTreeMap<ClientId, (u64, u64)>,
    /// For each node, the latest that each other node has told it.
    told: Vec<Vec<Word>>,
    /// For each node, the messages that have not left it: step, effect, and the latest step of the addressee that it had seen then.
    leaving: Vec<VecDeque<((u64, u32), u64)>>,
    on_their_way: Packets,
    has_checked: bool,
    has_liars: bool,
}

/// What a message tells its receiver, beside its content.
#[derive(Clone, Copy, Debug, Default)]
struct Word {
    /// The step in which it was sent.
    sent_in: u64,
    /// The latest step of the receiver that the sender had seen then.
    has_seen: u64,
}

/// The [`Word`]s of the messages on their way, by packet number. New packets have greater numbers.
#[derive(Clone, Debug, Default)]
struct Packets {
    first: u64,
    words: VecDeque<Option<Word>>,
}

impl Packets {
    fn insert(&mut self, PacketId(packet): PacketId, word: Word) {
        if self.words.is_empty() {
            self.first = packet;
        }
        let Some(place) = packet.checked_sub(self.first) else { return };
        let place = place as usize;
        if place >= self.words.len() {
            self.words.resize(place + 1, None);
        }
        self.words[place] = Some(word);
    }

    fn get(&self, PacketId(packet): PacketId) -> Option<Word> {
        *self.words.get(packet.checked_sub(self.first)? as usize)?
    }

    fn take(&mut self, PacketId(packet): PacketId) -> Option<Word> {
        let word = self.words.get_mut(packet.checked_sub(self.first)? as usize)?.take();
        while self.words.pop_front_if(|word| word.is_none()).is_some() {
            self.first += 1;
        }
        word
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
    /// The step in which this read was asked, if it is open.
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
        if let Some(word) = self.on_their_way.take(packet) {
            let latest = at(at(&mut self.told, id), from);
            latest.sent_in = latest.sent_in.max(word.sent_in);
            latest.has_seen = latest.has_seen.max(word.has_seen);
        }
    }

    /// Notes what the node knows in the step that sends a message: the message says no more, however late it leaves.
    fn sends(&mut self, id: NodeId, to: NodeId, output: (u64, u32)) {
        let has_seen = at(at(&mut self.told, id), to).sent_in;
        at(&mut self.leaving, id).push_back((output, has_seen));
    }

    /// The output is mostly the oldest, but an early send overtakes those that wait.
    fn sent(&mut self, id: NodeId, packet: PacketId, output: (u64, u32)) {
        let leaving = at(&mut self.leaving, id);
        let oldest = leaving.pop_front_if(|(other, _)| *other == output);
        let found = oldest
            .or_else(|| leaving.remove(leaving.binary_search_by_key(&output, |(other, _)| *other).ok()?));
        if let Some((_, has_seen)) = found {
            self.on_their_way.insert(packet, Word { sent_in: output.0, has_seen });
        }
    }

    fn confirms(&mut self, by: &Quorum, id: NodeId, caller: Caller, asked_in: u64) -> Result<(), Violation> {
        let Caller { client, number, .. } = caller;
        self.has_checked = true;
        let told = at(&mut self.told, id);
        let mut confirms = |member| member == id || at(told, member).has_seen > asked_in;
        if by.reached(&mut confirms) {
            return Ok(());
        }
        let silent: Vec<_> = by.each().filter(|member| !confirms(*member)).map(|id| id.to_string()).collect();
        let silent =
            if silent.is_empty() { "its quorum, which has no members,".into() } else { silent.join(", ") };
        let story = format!("{id} answered read {number} of {client}, and {silent} had not confirmed it");
        Err(Violation::new(CONFIRMED_READS, story))
    }
}

/// What is kept for this node.
fn at<T: Clone + Default>(kept: &mut Vec<T>, id: NodeId) -> &mut T {
    let place = id.0 as usize;
    if place >= kept.len() {
        kept.resize(place + 1, T::default());
    }
    &mut kept[place]
}

impl<N: Node> Observer<N> for ReadWatch<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        // A liar confirms nothing, and its steps are hidden.
        if nodes.has_liars() {
            self.seen.has_liars = true;
            return Ok(());
        }
        if let What::Called { caller, request, .. } = &step.what {
            self.seen.called(step.number, *caller, &|| (self.reads.is_read)(request));
        }
        if self.seen.open.is_empty() {
            return Ok(());
        }
        match (&step.what, step.place) {
            (What::Handled { packet, input, effects, .. }, Place::Node(id)) => {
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
            (What::Sent { packet, to: Place::Node(_), cause, effect }, Place::Node(id)) => {
                self.seen.sent(id, *packet, (*cause, *effect));
            }
            (What::Crashed { .. }, Place::Node(id)) => at(&mut self.seen.leaving, id).clear(),
            (What::Duplicated { packet, twin }, _) => {
                if let Some(word) = self.seen.on_their_way.get(*packet) {
                    self.seen.on_their_way.insert(*twin, word);
                }
            }
            (What::Dropped { packet, .. }, _) => {
                self.seen.on_their_way.take(*packet);
            }
            // A client that is referred to another node repeats the same read there, so the read stays open.
            (What::Returned { caller, answer, .. }, _) if matches!(**answer, Answer::Done(_)) => {
                self.seen.closed(caller.client);
            }
            (What::GaveUp { caller }, _) => self.seen.closed(caller.client),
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
