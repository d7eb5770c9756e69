//! Stabilize and rectify, which repair the ring after joins and failures.
//!
//! With successor lists of length r, the invariant of Zave (2017) needs r + 1 *principal* members, which no
//! successor list skips. Here these are the members of the base, which are assumed never to fail, and every
//! change of a list keeps them principal:
//!
//! 1. A copied list is the head and the head's list, and neither skips one.
//! 2. An adopted head lies before the old one, and brings its own list.
//! 3. A dropped head is dead, so it is not in the base. The entry that fills the list is the next member of
//!    the base.
//!
//! Deviation: a round goes on until no answer names a closer node, and after a dropped successor it asks the
//! next one. Zave's round asks at most two nodes. The hints `Hurry` and `Absent` start a round early and
//! spare a timeout, but no guarantee needs them.
use core::iter;

use synod_protocol::NodeId;

use crate::{Chord, ChordEvent, ChordMessage, Timer, node::Out};

impl Chord {
    pub(crate) fn begin_round(&mut self, out: &mut Out) {
        if let Some(ring) = self.ring.as_ref().filter(|ring| ring.asked.is_none()) {
            self.ask(ring.head(), out);
        }
    }

    fn ask(&mut self, node: NodeId, out: &mut Out) {
        let Some(ring) = &mut self.ring else { return };
        ring.asked = Some(node);
        out.send(node, ChordMessage::AskState);
        out.set_timer(Timer::StateOverdue, self.config.timeout..self.config.timeout);
    }

    /// Spec: Chord!TellState
    pub(crate) fn tell_state(&self, to: NodeId, out: &mut Out) {
        let Some(ring) = &self.ring else { return };
        out.note(ChordEvent::ToldState);
        out.send(
            to,
            ChordMessage::State { predecessor: ring.predecessor, successors: ring.successors.clone() },
        );
    }

    /// Takes the list of the node that was asked, which is the head or a closer node. If the answer names a
    /// still closer node, that one is asked next. The original adopts it unasked, although it may be dead.
    ///
    /// Spec: Chord!StabilizeFromSuccessor, Chord!StabilizeFromPredecessor
    pub(crate) fn stabilize(
        &mut self,
        from: NodeId,
        its_predecessor: NodeId,
        its_list: &[NodeId],
        out: &mut Out,
    ) {
        let Some(ring) = self.ring.as_mut().filter(|ring| ring.asked == Some(from)) else { return };
        let list = iter::once(from).chain(its_list.iter().copied()).take(self.config.successors).collect();
        if from == ring.head() {
            out.note(ChordEvent::Stabilized { is_news: list != ring.successors });
        } else {
            out.note(ChordEvent::Adopted { successor: from });
        }
        ring.successors = list;
        ring.asked = None;
        if self.config.between(self.me, its_predecessor, from) {
            self.ask(its_predecessor, out);
        } else {
            out.cancel_timer(Timer::StateOverdue);
            out.send(from, ChordMessage::Notify);
        }
    }

    /// Drops a silent head and asks the next one, or ends the round if the silent node was only a candidate.
    ///
    /// Deviation: Zave fills the list with the identifier after its last entry, which need not be a node. The
    /// next member of the base skips no principal either, and it answers, so the ring survives even if all
    /// entries of a list fail at once.
    ///
    /// Spec: Chord!DropSuccessor
    pub(crate) fn give_up_on_state(&mut self, out: &mut Out) {
        let Some(ring) = &mut self.ring else { return };
        let Some(silent) = ring.asked.take() else { return };
        ring.fingers.retain(|_, finger| *finger != silent);
        if silent != ring.head() {
            return out.send(ring.head(), ChordMessage::Notify);
        }
        out.note(ChordEvent::Dropped { successor: silent });
        let last = ring.successors[ring.successors.len() - 1];
        ring.successors.extend(self.config.base_after(last).take(1));
        ring.successors.remove(0);
        self.begin_round(out);
    }

    /// Takes a closer notifier as predecessor at once, and any other one only if the predecessor turns out to
    /// be dead. The predecessor gets the keys that are not this node's, because its notification shows that
    /// it is a member.
    ///
    /// Deviation: the old predecessor is told to stabilize now. Otherwise, n nodes that join at once need on
    /// the order of n rounds.
    ///
    /// Spec: Chord!Rectify
    pub(crate) fn rectify(&mut self, from: NodeId, out: &mut Out) {
        let Some(ring) = &mut self.ring else { return };
        if self.config.between(ring.predecessor, from, self.me) {
            out.note(ChordEvent::Rectified { predecessor: from });
            out.send(ring.predecessor, ChordMessage::Hurry);
            ring.predecessor = from;
            ring.rival = None;
            out.cancel_timer(Timer::PongOverdue);
        }
        if from != ring.predecessor {
            // The notifier becomes the `rival`, which replaces the predecessor unless that answers a ping. If
            // there was a rival already, the ping has been sent.
            if ring.rival.replace(from).is_none() {
                out.send(ring.predecessor, ChordMessage::Ping);
                out.set_timer(Timer::PongOverdue, self.config.timeout..self.config.timeout);
            }
        } else {
            // Hands over keys that this node holds, but that do not lie between the predecessor and itself.
            self.give(from, &self.not_mine(), out);
        }
    }

    /// Handles the answer to a ping: the predecessor is alive, so its rival is dropped.
    pub(crate) fn keep_predecessor(&mut self, from: NodeId, out: &mut Out) {
        if let Some(ring) = self.ring.as_mut().filter(|ring| ring.predecessor == from) {
            ring.rival = None;
            out.cancel_timer(Timer::PongOverdue);
        }
    }

    /// Acts as if a node that says it is not a member had been silent. A first successor is asked once more,
    /// in case it has joined since.
    pub(crate) fn on_absent(&mut self, absent: NodeId, out: &mut Out) {
        let Some(ring) = &mut self.ring else { return };
        ring.fingers.retain(|_, finger| *finger != absent);
        let asked = ring.asked;
        let head = ring.head();
        if ring.predecessor == absent {
            self.replace_predecessor(out);
        }
        if asked == Some(absent) {
            self.give_up_on_state(out);
        } else if head == absent {
            self.begin_round(out);
        }
    }

    /// Spec: Chord!ReplacePredecessor
    pub(crate) fn replace_predecessor(&mut self, out: &mut Out) {
        let Some(ring) = &mut self.ring else { return };
        let Some(rival) = ring.rival.take() else { return };
        out.note(ChordEvent::Replaced { silent: ring.predecessor, predecessor: rival });
        ring.predecessor = rival;
    }
}
