//! The three rounds of a broadcast.
use synod_protocol::{Data, Effects, NodeId};

use super::{Bracha, BrachaEvent, BrachaMessage, Flaw, Name, Record};

impl<V: Data> Bracha<V> {
    /// Begins a broadcast. The sender's own echo is its record of the value, so it never uses a number twice.
    ///
    /// Spec: Bracha!Broadcast
    pub(super) fn broadcast(&mut self, name: Name, value: &V, out: &mut Effects<Self>) {
        out.note(BrachaEvent::Broadcast { name, value: value.clone() });
        self.log.write(Record::Echoed(name, value.clone()), out);
        self.tell_others(&BrachaMessage::Send { number: name.number, value: value.clone() }, out);
        self.tell_others(&BrachaMessage::Echo { name, value: value.clone() }, out);
    }

    /// Echoes the first value that the sender announces, and no other.
    ///
    /// Spec: Bracha!Echo
    pub(super) fn on_send(&mut self, name: Name, value: &V, out: &mut Effects<Self>) {
        if self.log.echoed.get(name).is_some() {
            return;
        }
        out.note(BrachaEvent::Echoed { name, value: value.clone() });
        self.log.write(Record::Echoed(name, value.clone()), out);
        self.tell_others(&BrachaMessage::Echo { name, value: value.clone() }, out);
    }

    /// Becomes ready for a value, if no other value can be delivered.
    ///
    /// Spec: Bracha!Ready
    pub(super) fn try_ready(&mut self, name: Name, value: &V, out: &mut Effects<Self>) {
        let is_echoed = self.echoes(name, value) >= self.config.echo_quorum();
        // One of f + 1 nodes is correct, so some correct node has seen a quorum of echoes. This rule brings
        // along the nodes that a lying sender has left out.
        let is_vouched_for = self.readies(name, value) > self.config.faulty();
        if self.log.ready.get(name).is_none() && (is_echoed || is_vouched_for) {
            out.note(BrachaEvent::Ready { name, value: value.clone() });
            self.log.write(Record::Ready(name, value.clone()), out);
            self.tell_others(&BrachaMessage::Ready { name, value: value.clone() }, out);
        }
    }

    /// Delivers a value, if all correct nodes will. Of 2f + 1 ready nodes, f + 1 are correct, and these make
    /// all others ready.
    pub(super) fn try_deliver(&mut self, name: Name, value: &V, out: &mut Effects<Self>) {
        if self.log.delivered.get(name).is_none() && self.readies(name, value) > 2 * self.config.faulty() {
            self.deliver(name, value, out);
        }
    }

    /// Spec: Bracha!Deliver
    fn deliver(&mut self, name: Name, value: &V, out: &mut Effects<Self>) {
        let done_before = self.done(name.sender);
        out.note(BrachaEvent::Delivered { name, value: value.clone() });
        self.log.write(Record::Delivered(name, value.clone()), out);
        self.votes.remove(&name);
        self.catch_up(name.sender, done_before, out);
        if let Some(caller) = self.callers.remove(&name) {
            out.reply(caller, name);
        }
    }

    /// Keeps the first echo and the first ready of each node, so that no node counts twice.
    pub(super) fn on_vote(
        &mut self,
        from: NodeId,
        round: Round,
        name: Name,
        value: &V,
        out: &mut Effects<Self>,
    ) {
        if self.log.delivered.get(name).is_some() {
            return;
        }
        let first = self.votes.entry(name).or_default().entry((round, from)).or_insert_with(|| value.clone());
        if first != value {
            out.note(BrachaEvent::Ignored { from, flaw: Flaw::SecondVote });
        }
    }

    /// Counts the nodes that have echoed this value, including this node.
    pub(super) fn echoes(&self, name: Name, value: &V) -> usize {
        self.heard(Round::Echo, name, value) + usize::from(self.log.echoed.get(name) == Some(value))
    }

    /// Counts the nodes that are ready for this value, including this node.
    pub(super) fn readies(&self, name: Name, value: &V) -> usize {
        self.heard(Round::Ready, name, value) + usize::from(self.log.ready.get(name) == Some(value))
    }

    fn heard(&self, round: Round, name: Name, value: &V) -> usize {
        let votes = self.votes.get(&name).into_iter().flatten();
        votes.filter(|((cast_in, _), vote)| *cast_in == round && *vote == value).count()
    }
}

/// The rounds in which every node votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Round {
    Echo,
    Ready,
}
