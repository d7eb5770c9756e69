//! Infection-style dissemination (§4.1): updates travel on the packets that the failure detector sends
//! anyway.
use alloc::{vec, vec::Vec};

use synod_protocol::{Effects, NodeId};

use super::{Body, Own, State, Swim, SwimMessage, Update};

impl Swim {
    /// Queues an update for the next packets. It replaces an older one about the same member.
    pub(super) fn spread(&mut self, update: Update) {
        self.news.insert(update.member, (0, update));
    }

    /// Changes this member's own status, on the disk first.
    pub(super) fn announce(&mut self, own: Own, out: &mut Effects<Self>) {
        self.own.write(own, out);
        self.spread(self.update_on(self.id));
    }

    pub(super) fn send(&mut self, to: NodeId, body: Body, out: &mut Effects<Self>) {
        let updates = self.piggyback(to);
        out.send(to, SwimMessage { body, updates });
    }

    /// Returns the updates for a packet.
    ///
    /// Gossip ends after a while and may miss a member, so two updates do not depend on it. Each packet has
    /// the sender's own status, and tells the receiver of any accusation against it (Lifeguard's buddy
    /// system). One exchange thus clears a live member.
    pub(super) fn piggyback(&mut self, to: NodeId) -> Vec<Update> {
        let mut updates = vec![self.update_on(self.id)];
        if matches!(self.status(to).state, State::Suspect | State::Failed) {
            updates.push(self.update_on(to));
        }
        // The updates that were sent least often go first, so that fresh news overtakes those that are
        // already on their way.
        let mut queue: Vec<_> = self.news.values().copied().collect();
        queue.sort_by_key(|(sent, _)| *sent);
        let times = self.config.lambda.saturating_mul((self.members.size() - 1).max(1).ilog2() + 1);
        for (sent, update) in queue.into_iter().take(self.config.updates_per_packet as usize) {
            if !updates.contains(&update) {
                updates.push(update);
            }
            match sent + 1 < times {
                true => self.news.insert(update.member, (sent + 1, update)),
                false => self.news.remove(&update.member),
            };
        }
        updates
    }

    /// Returns what this member believes about another, or about itself. A suspicion names one of its real
    /// accusers, because hearsay must not count as a confirmation.
    pub(super) fn update_on(&self, member: NodeId) -> Update {
        let accuser = self.suspicions.get(&member).and_then(|suspicion| suspicion.accusers.first());
        Update { member, status: self.status(member), by: accuser.copied().unwrap_or(self.id) }
    }
}
