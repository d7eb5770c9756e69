//! Joining and leaving (§3.2), and reconnecting after a partition, which the paper leaves open.
//!
//! A member contacts an address by sending it a `Join`.
use synod_protocol::{Effects, NodeId};

use super::{Body, Own, Swim, SwimEvent, SwimMessage};

impl Swim {
    /// Asks a random founder for its list. If that fails, [`reconnect`](Self::reconnect) tries all addresses
    /// in turn.
    pub(super) fn join(&mut self, out: &mut Effects<Self>) {
        let founder = NodeId(out.choose(self.config.founders) + 1);
        if founder != self.id {
            self.send(founder, Body::Join, out);
        }
    }

    /// Sends the whole list. Failed members are not on it: after a partition, they are the asker's healthy
    /// neighbours.
    ///
    /// A node that has left sends no list. It sends no probes, so its list keeps the dead. Besides, all
    /// members keep calling it.
    pub(super) fn on_join(&mut self, from: NodeId, out: &mut Effects<Self>) {
        let mut updates = self.piggyback(from);
        if !self.own.has_left {
            updates.extend(self.members.listed().into_iter().map(|member| self.update_on(member)));
        }
        out.send(from, SwimMessage { body: Body::Members, updates });
    }

    /// Calls the next address that is not on the list. No node probes a failed member, so the sides of a long
    /// partition would otherwise never meet again. A member that has left is called too, because the news of
    /// its return may have been lost.
    pub(super) fn reconnect(&mut self, out: &mut Effects<Self>) {
        let addresses = self.config.addresses;
        let last = self.last_called.0;
        if self.own.has_left || self.members.size() == addresses {
            return;
        }
        let mut in_turn = (last + 1..=addresses).chain(1..=last).map(NodeId);
        if let Some(address) = in_turn.find(|address| *address != self.id && !self.members.lists(*address)) {
            self.last_called = address;
            self.send(address, Body::Join, out);
        }
    }

    /// Stops probing, and tells some members. The node still answers, so a member that has missed the news
    /// learns it from its next probe, and does not suspect it.
    ///
    /// Spec: Swim!Leave
    pub(super) fn leave(&mut self, out: &mut Effects<Self>) {
        if !self.own.has_left {
            out.note(SwimEvent::Left);
            self.announce(Own { has_left: true, ..*self.own }, out);
            for member in self.pick_members(None, self.config.k.max(1), out) {
                self.send(member, Body::Leave, out);
            }
        }
    }

    /// Returns with the next incarnation, which overrides the departure.
    ///
    /// Spec: Swim!Rejoin
    pub(super) fn rejoin(&mut self, out: &mut Effects<Self>) {
        if self.own.has_left {
            out.note(SwimEvent::Rejoined);
            self.announce(Own { incarnation: self.own.incarnation.saturating_add(1), has_left: false }, out);
            self.join(out);
        }
    }
}
