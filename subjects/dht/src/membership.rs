//! Joining and leaving. To the ring, a node that leaves is one that fails; the difference is that it hands
//! over its keys.
//!
//! If `--timeout` ends the wait of `synod call` for the answer to `leave`, the command says whether the node
//! has left the ring, and exits with 3.
use synod_protocol::{Caller, NodeId};

use crate::{Chord, ChordEvent, ChordMessage, Lookup, Pointers, Purpose, Record, Response, Spans, node::Out};

impl Chord {
    /// Looks up the node's own place: to join there, or to leave its keys there. The members of the base take
    /// turns as the first hop, so that one that is down delays no node for long.
    pub(crate) fn look_for_neighbour(&mut self, out: &mut Out) {
        if self.disk.has_left && self.disk.held.is_empty() {
            return;
        }
        let purpose = if self.disk.has_left { Purpose::Heir } else { Purpose::Join };
        out.send(self.contact, ChordMessage::Find(self.lookup(self.config.id(self.me), purpose)));
        self.contact = self.config.base_before(self.contact);
    }

    /// Takes the whole list of the member before this node. In the original Chord, a node joins with one
    /// successor, and is cut off if that one fails.
    ///
    /// The list may still name this node from before its crash. Then the node waits until the member has
    /// dropped it.
    ///
    /// Spec: Chord!Join
    pub(crate) fn join(&mut self, from: NodeId, successors: &[NodeId], out: &mut Out) {
        if self.disk.has_left || !self.config.between(from, self.me, successors[0]) {
            return;
        }
        out.note(ChordEvent::Joined { predecessor: from, successor: successors[0] });
        self.ring = Some(Pointers::new(from, successors.to_vec()));
        self.begin_round(out);
    }

    /// Handles a request to leave or to join. The client of a leave is told to ask again until the node is
    /// gone.
    ///
    /// Spec: Chord!Leave, Chord!Return
    pub(crate) fn change_membership(&mut self, caller: Caller, node: NodeId, leaves: bool, out: &mut Out) {
        if !self.config.knows(node) {
            return out.reply(caller, Response::NoSuchNode);
        } else if self.config.is_base(node) {
            return out.reply(caller, Response::InBase);
        } else if node != self.me {
            return out.redirect(caller, Some(node));
        }

        // A retry of a call that has taken effect must not undo a later join or leave.
        if !self.disk.has_done(caller) {
            if leaves && !self.disk.has_left {
                out.note(ChordEvent::Left);
            } else if !leaves && self.disk.has_left {
                out.note(ChordEvent::Returns);
                self.empty_rounds = 0;
            }
            self.disk.write(Record::Membership { caller, has_left: leaves }, out);
        }

        if let Some(ring) = self.ring.take_if(|_| self.disk.has_left) {
            // The notice spares the predecessor a timeout.
            out.send(ring.predecessor, ChordMessage::Absent);
        }

        if leaves && self.disk.has_left && self.empty_rounds < self.rounds_until_gone() {
            self.look_for_neighbour(out);
            out.redirect(caller, None);
        } else {
            out.reply(caller, Response::Done);
        }
    }

    /// Hands keys to the member that follows this node. The lookup finds that member once the ring has
    /// dropped this node.
    pub(crate) fn hand_keys_to_heir(&mut self, heir: NodeId, out: &mut Out) {
        if self.disk.has_left {
            // An arc with equal ends is the whole circle.
            self.give(heir, &Spans::arc(0, 0), out);
        }
    }

    /// Counts a round in which a node that has left has no keys to hand over.
    pub(crate) fn count_empty_round(&mut self) {
        if self.disk.has_left && self.disk.held.is_empty() && self.disk.outbox.is_none() {
            self.empty_rounds = self.rounds_until_gone().min(self.empty_rounds.saturating_add(1));
        }
    }

    /// Returns how many rounds a node that has left must stay without keys before it counts as gone. Another
    /// node may still have an unconfirmed parcel for it, and resends that once in each period. So the wait
    /// covers the longest period and a round trip, even if this node's own rounds are the shortest.
    fn rounds_until_gone(&self) -> u32 {
        let period = &self.config.period;
        let wait = period.end.as_nanos() + self.config.timeout.as_nanos();
        u32::try_from(1 + wait.div_ceil(period.start.as_nanos().max(1))).unwrap_or(u32::MAX)
    }

    /// Answers nodes that wrongly believe that this node is a member.
    pub(crate) fn answer_as_non_member(&self, from: NodeId, message: &ChordMessage, out: &mut Out) {
        use ChordMessage::{AskState, Find, Ping, Yours};
        if let Find(Lookup { purpose, .. }) | Yours(Lookup { purpose, .. }) = message
            && let Purpose::Call(caller, _) = purpose
        {
            out.redirect(*caller, None);
        }
        if matches!(message, Find(_) | Yours(_) | AskState | Ping) {
            out.send(from, ChordMessage::Absent);
        }
    }
}
