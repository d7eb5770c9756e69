//! The failure detector (§3.1), with targets in random round-robin order (§4.3).
//!
//! In each round, a member probes all that it believes alive or suspect, one in each period.
use alloc::vec::Vec;

use synod_protocol::{Effects, NodeId};

use super::{Body, Probe, State, Swim, SwimEvent, SwimMessage, Timer, Update};

/// This many probes after a boot ask which members are gone, because one probe may go to such a member, or be
/// lost.
const FIRST_PROBES: u64 = 3;

/// A probe that has no `Ack` yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Unanswered {
    pub(super) probe: Probe,
    /// The target's incarnation when the probe began. The silence says nothing against a later one.
    pub(super) incarnation: u64,
}

impl Swim {
    /// Ends one protocol period and begins the next.
    pub(super) fn on_period(&mut self, out: &mut Effects<Self>) {
        let unanswered = self.unanswered.take();
        // A node that has left gets no probes, so it would miss the refutations of its suspects, and must not
        // declare them failed.
        if self.own.has_left {
            return;
        }
        if let Some(Unanswered { probe, incarnation }) = unanswered {
            self.suspect(probe.target, incarnation, out);
        }
        self.age_suspicions(out);
        if let Some(target) = self.next_target(out) {
            self.periods = self.periods.wrapping_add(1);
            let probe = Probe { prober: self.id, target, period: self.periods };
            self.unanswered = Some(Unanswered { probe, incarnation: self.status(target).incarnation });
            self.send(target, Body::Ping(probe), out);
            out.set_timer(Timer::AckOverdue, self.config.round_trip..self.config.round_trip);
        }
    }

    /// Picks a member that this round has not probed yet. Two probes of one member are thus fewer than 2n
    /// periods apart.
    fn next_target(&mut self, out: &mut Effects<Self>) -> Option<NodeId> {
        while let Some(target) = take_any(&mut self.unprobed, out) {
            if self.members.lists(target) {
                return Some(target);
            }
            self.skipped.insert(target);
        }
        self.unprobed = self.members.listed();
        self.skipped =
            (1..=self.config.addresses).map(NodeId).filter(|it| !self.members.lists(*it)).collect();
        take_any(&mut self.unprobed, out)
    }

    /// Gives a new or returning member a place in the running round (§4.3), which is random because each
    /// target is drawn. No member gets a second place, or one that comes and goes could keep the round from
    /// ending.
    pub(super) fn add_to_round(&mut self, member: NodeId) {
        if self.members.lists(member) && self.skipped.remove(&member) {
            self.unprobed.push(member);
        }
    }

    /// Answers a ping, and tells the sender of members that it still lists although they are gone.
    ///
    /// A founder that restarts lists all founders again, and the gossip about the gone ones may be long over.
    /// So the acks of its first probes name them all. If those acks are lost, it is corrected when it spreads
    /// its suspicion of such a member.
    pub(super) fn on_ping(
        &mut self,
        from: NodeId,
        probe: Probe,
        received: &[Update],
        out: &mut Effects<Self>,
    ) {
        let has_booted = probe.prober == from && probe.period <= FIRST_PROBES;
        let founders = (1..=self.config.founders).take_while(|_| has_booted).map(NodeId);
        let suspects = received.iter().filter(|it| it.status.state == State::Suspect).map(|it| it.member);
        let mut updates = self.piggyback(from);
        for update in founders.chain(suspects).map(|member| self.update_on(member)) {
            if matches!(update.status.state, State::Failed | State::Left) && !updates.contains(&update) {
                updates.push(update);
            }
        }
        out.send(from, SwimMessage { body: Body::Ack(probe), updates });
    }

    /// Asks k other members to ping the target, because the fault may be in the direct link.
    pub(super) fn on_ack_overdue(&mut self, out: &mut Effects<Self>) {
        let Some(Unanswered { probe, .. }) = self.unanswered else { return };
        out.note(SwimEvent::AskedOthers { target: probe.target });
        for helper in self.pick_members(Some(probe.target), self.config.k, out) {
            self.send(helper, Body::PingReq(probe), out);
        }
    }

    /// Ends this member's probe, or relays the `Ack` to the member that has asked for it.
    pub(super) fn on_ack(&mut self, from: NodeId, probe: Probe, out: &mut Effects<Self>) {
        if probe.prober != self.id {
            self.send(probe.prober, Body::Ack(probe), out);
        } else if self.unanswered.is_some_and(|unanswered| unanswered.probe == probe) {
            self.unanswered = None;
            out.cancel_timer(Timer::AckOverdue);
            if from != probe.target {
                out.note(SwimEvent::Reached { target: probe.target, via: from });
            }
        }
    }

    /// Picks up to `count` different members of the list at random.
    pub(super) fn pick_members(
        &self,
        except: Option<NodeId>,
        count: u32,
        out: &mut Effects<Self>,
    ) -> Vec<NodeId> {
        let mut members = self.members.listed();
        members.retain(|member| Some(*member) != except);
        if members.len() <= count as usize {
            return members;
        }
        (0..count).filter_map(|_| take_any(&mut members, out)).collect()
    }
}

fn take_any(members: &mut Vec<NodeId>, out: &mut Effects<Swim>) -> Option<NodeId> {
    (!members.is_empty()).then(|| members.remove(out.choose(members.len() as u32) as usize))
}
