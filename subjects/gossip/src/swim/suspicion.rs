//! Suspicion and refutation (§4.2), with Lifeguard's timeout (Dadgar et al. 2018, §IV.B).
use alloc::{collections::BTreeSet, vec::Vec};

use synod_protocol::{Effects, NodeId};

use super::{Own, State, Status, Swim, SwimEvent, Update};

/// Lifeguard's β: a suspicion that no other member shares lasts this many times as long as the shortest.
const BETA: u64 = 6;

/// Lifeguard's K: this many independent confirmations bring a suspicion down to the shortest time.
const CONFIRMATIONS: usize = 3;

/// 1,000 × ln(c + 1), for c confirmations.
const LOG: [u64; CONFIRMATIONS + 1] = [0, 693, 1_099, 1_386];

/// The evidence against one incarnation of a suspect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Suspicion {
    /// The number of this member's periods that have begun since. A paused member thus confirms no suspicion.
    pub(super) age: u64,
    /// The members whose own probes have failed.
    pub(super) accusers: BTreeSet<NodeId>,
}

impl Swim {
    /// Handles an update from another member.
    ///
    /// Spec: Swim!Learn
    pub(super) fn on_update(&mut self, update: Update, out: &mut Effects<Self>) {
        let (Update { member, status, by }, known) = (update, self.status(update.member));
        if member == self.id {
            self.refute(status, out);
        } else if status > known {
            out.note(SwimEvent::Learned { member, status });
            self.adopt(update);
        } else if status == known {
            self.add_accuser(member, by);
        }
    }

    /// Answers an accusation with the next incarnation. The record is durable before any packet carries it,
    /// so a restart cannot undo an announced incarnation.
    ///
    /// Spec: Swim!Refute
    fn refute(&mut self, accusation: Status, out: &mut Effects<Self>) {
        // Only a forged accusation can have the last incarnation.
        if accusation > self.own.status()
            && let Some(incarnation) = accusation.incarnation.checked_add(1)
        {
            out.note(SwimEvent::Refuted { accusation });
            self.announce(Own { incarnation, ..*self.own }, out);
        }
    }

    /// Suspects the target of a failed probe, unless it was removed or has raised its incarnation meanwhile.
    ///
    /// Spec: Swim!Suspect
    pub(super) fn suspect(&mut self, member: NodeId, incarnation: u64, out: &mut Effects<Self>) {
        let (status, known) = (Status { incarnation, state: State::Suspect }, self.status(member));
        if status > known {
            out.note(SwimEvent::Suspected { member, incarnation });
            self.adopt(Update { member, status, by: self.id });
        } else if status == known {
            self.add_accuser(member, self.id);
        }
    }

    /// Declares the suspects failed whose time is over.
    ///
    /// Spec: Swim!Confirm
    pub(super) fn age_suspicions(&mut self, out: &mut Effects<Self>) {
        let is_over = |suspicion: &Suspicion| suspicion.age >= self.timeout(suspicion);
        let over: Vec<NodeId> =
            self.suspicions.iter().filter(|(_, it)| is_over(it)).map(|(id, _)| *id).collect();
        for member in over {
            let incarnation = self.status(member).incarnation;
            out.note(SwimEvent::Confirmed { member, incarnation });
            self.adopt(Update { member, status: Status { incarnation, state: State::Failed }, by: self.id });
        }
        self.suspicions.values_mut().for_each(|suspicion| suspicion.age += 1);
    }

    /// Returns the periods that a suspicion lasts: max − (max − min) · log(C + 1) / log(K + 1), with C
    /// confirmations.
    fn timeout(&self, suspicion: &Suspicion) -> u64 {
        let others = self.members.size() - 1;
        let min = u64::from(self.config.alpha) * u64::from(others.max(1).ilog10() + 1);
        // Neither the suspect nor its first accuser can confirm, so a small group expects fewer
        // confirmations.
        let expected = CONFIRMATIONS.min(others.saturating_sub(1) as usize);
        if !self.config.lifeguard || expected == 0 {
            return min;
        }
        let (max, confirmations) = (BETA * min, suspicion.accusers.len().saturating_sub(1).min(expected));
        max - (max - min) * LOG[confirmations] / LOG[expected]
    }

    /// Replaces a member's status by a greater one, and passes that on.
    fn adopt(&mut self, update: Update) {
        self.members.set(update.member, update.status);
        self.add_to_round(update.member);
        self.suspicions.remove(&update.member);
        if update.status.state == State::Suspect {
            self.suspicions.insert(update.member, Suspicion { age: 0, accusers: [update.by].into() });
        }
        self.spread(update);
    }

    /// Counts an independent confirmation of a running suspicion. The first K are passed on, so that others
    /// can count them too.
    fn add_accuser(&mut self, member: NodeId, by: NodeId) {
        if self.config.lifeguard
            && let Some(suspicion) = self.suspicions.get_mut(&member)
            && suspicion.accusers.len() <= CONFIRMATIONS
            && suspicion.accusers.insert(by)
        {
            self.spread(Update { member, status: self.status(member), by });
        }
    }
}
