//! Checks the handout's rules after each step. It sees only each server's view, its accepted and chosen
//! values, its store and its effects.
//!
//! The checks do not wait for two servers to disagree. A proposal fails as soon as a lower ballot could still
//! choose another value, and a missing write fails as soon as a copy that is booted from the disk knows too
//! little.
use std::collections::BTreeMap;

use paxos_project::{Ballot, RoleName, Slot, View, prelude::Time};
use synod_lab::{Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_teaching_judge::{describe_stall, spend_steps};

use crate::{
    algorithm::{MAX_OPEN_SLOTS, Shown},
    ballots::{BALLOTS, Ballots, PROMISES},
    copies::Copies,
    late_copies::LateCopies,
    restarts::Restarts,
    shared::{
        answers::{Answers, FRESH_READS, ONE_RESULT},
        checks::{Checked, PERSISTENCE, VIEW, caught},
        hosted::Hosted,
        milestone::Milestone,
        stores::{MACHINE_SAFETY, Stores},
    },
    slots::{ACCEPTED, LEARNING, PROPOSALS, Slots},
    stall::stall,
};

pub(crate) const PROPERTIES: &[&str] = &[
    VIEW,
    BALLOTS,
    PROMISES,
    PROPOSALS,
    ACCEPTED,
    LEARNING,
    MACHINE_SAFETY,
    FRESH_READS,
    ONE_RESULT,
    PERSISTENCE,
];

/// The rules speak of the whole run, which no server remembers.
#[derive(Clone, Default)]
pub(crate) struct History {
    views: BTreeMap<NodeId, View>,
    clocks: BTreeMap<NodeId, Time>,
    facts: Facts,
    answers: Answers,
    late_copies: LateCopies,
    restarts: Restarts,
}

/// The promises, votes and stores that the servers have shown.
#[derive(Clone, Default)]
pub(crate) struct Facts {
    pub(crate) ballots: Ballots,
    pub(crate) slots: Slots,
    pub(crate) stores: Stores,
}

/// The changes of one step to the acceptor and the proposer.
pub(crate) struct Changes {
    /// The promise before the step.
    pub(crate) old_promise: Ballot,
    pub(crate) votes: Vec<(Slot, Ballot)>,
    pub(crate) is_new_leader: bool,
}

/// Late messages are tried only at the beginning of a run, because each may need a copy of all facts.
const SLOTS_WITH_LATE_COPIES: Slot = 60;

/// The checks of a step take about as long as this many steps, because they run copies of servers.
const COST_OF_THE_CHECKS: u64 = 4;

/// Behind a gap, the learned slots pile up. After each step, the grader reads only this many of them again,
/// and the others when they are applied.
const REREAD_SLOTS: Slot = 16;

impl Observer<Hosted> for History {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Checked {
        spend_steps(COST_OF_THE_CHECKS);
        if let StepKind::Called { caller, .. } = &step.what {
            self.facts.slots.note_call(caller);
            self.answers.note_call(&step.what, self.facts.stores.most_applied());
        }
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(server) = nodes.get(id) else { return Ok(()) };
        if let StepKind::Booted { clock, .. } | StepKind::Handled { clock, .. } = step.what {
            self.clocks.insert(id, clock);
        }

        let checked = caught(|| match &step.what {
            StepKind::Booted { .. } => self.check_boot(id, server, &step.what, nodes),
            StepKind::Handled { effects, .. } => {
                self.check_step(id, server, effects, nodes)?;
                describe_stall(|is_healed| {
                    let servers: Vec<_> = nodes.iter().filter(|(id, _)| is_healed(*id)).collect();
                    stall(&servers, &self.facts.slots)
                });
                Ok(())
            }
            _ => Ok(()),
        });
        checked.unwrap_or_else(|panic| {
            let message = format!("`accepted`, `chosen` or `store` of {id} panics: {panic}. The grader also asks about empty slots, such as the one after `last_slot`");
            Err(Violation::new(VIEW, message))
        })
    }
}

impl History {
    fn check_boot(
        &mut self,
        id: NodeId,
        server: &Hosted,
        step: &StepKind<'_, Hosted>,
        nodes: Nodes<'_, Hosted>,
    ) -> Checked {
        self.views.insert(id, server.view);
        check_view(id, server)?;
        self.facts.ballots.check(id, None, server)?;

        // The crash may have lost records that no message had announced. They never counted for the others.
        if let Some(first_lost) = self.facts.slots.roll_back(id, server, nodes)? {
            self.facts.stores.roll_back(first_lost);
            self.answers.roll_back(first_lost);
        }

        for slot in server.slots_after(server.view.snapshot_slot) {
            if let Err(violation) =
                self.facts.slots.check(id, slot, &server.view, server, &self.facts.ballots)
            {
                let message =
                    format!("`boot` of {id} returns a state that it never had: {}", violation.message());
                return Err(Violation::new(PERSISTENCE, message));
            }
        }
        self.facts.stores.check(id, None, server)?;
        self.late_copies.note_boot(id);
        self.restarts.note_boot(id, step);
        Ok(())
    }

    fn check_step(
        &mut self,
        id: NodeId,
        server: &Hosted,
        effects: &[Effect<Hosted>],
        nodes: Nodes<'_, Hosted>,
    ) -> Checked {
        let view = server.view;
        let before = self.views.insert(id, view).unwrap_or_default();
        let changes = self.facts.check_step(id, &before, server)?;
        if Milestone::Log.is_reached() {
            self.answers.check(id, server, effects)?;
        }
        if Milestone::Crashes.is_reached() {
            self.restarts.check(id, server, effects, &changes, &mut self.facts)?;
        }

        if self.facts.stores.most_applied() > SLOTS_WITH_LATE_COPIES {
            return Ok(());
        }
        self.late_copies.note_sends(id, server, effects);
        let voted = changes.votes.iter().map(|(_, ballot)| *ballot);
        let highest = voted.fold(view.promised.max(view.own_ballot), Ballot::max);

        // A late message can do harm in phase 1, or in an open slot that a lower ballot has used. A leader's
        // count of votes is not in its view, so each of its steps may change that.
        let is_new_ballot = view.role != RoleName::Follower
            && (view.role, view.own_ballot) != (before.role, before.own_ballot);
        let is_in_phase_2 = server.is_leader() || !changes.votes.is_empty();
        let is_contested = || self.facts.slots.has_ballot_below(highest, view.last_applied);
        if !(is_new_ballot || is_in_phase_2 && is_contested()) {
            return Ok(());
        }
        self.late_copies.check(id, highest, Copies::new(nodes, &self.facts, &self.clocks))
    }
}

impl Facts {
    /// Returns a copy that is good for servers which have applied this slot.
    pub(crate) fn after(&self, slot: Slot) -> Facts {
        Facts { ballots: self.ballots.clone(), slots: self.slots.after(slot), stores: self.stores.clone() }
    }

    /// Checks the rules of Paxos after a step of a server, and adds what the step has shown.
    pub(crate) fn check_step(
        &mut self,
        id: NodeId,
        before: &View,
        server: &Hosted,
    ) -> Result<Changes, Violation> {
        check_view(id, server)?;
        let is_new_leader = self.ballots.check(id, Some(before), server)?;

        // A slot that the server has applied is chosen, so its later votes there change nothing.
        let mut votes = Vec::new();
        let applied = server.view.last_applied;
        spend_steps(server.view.last_slot.saturating_sub(applied) as u64 / 8);
        for slot in server.slots_after(before.last_applied) {
            if slot.saturating_sub(applied) > REREAD_SLOTS && self.slots.has_learned(id, slot) {
                continue;
            }
            if let Some(ballot) = self.slots.check(id, slot, before, server, &self.ballots)? {
                votes.push((slot, ballot));
            }
        }

        self.stores.check(id, Some(before), server)?;
        Ok(Changes { old_promise: before.promised, votes, is_new_leader })
    }
}

/// Fails if the numbers of a view contradict each other, or hide a slot.
pub(crate) fn check_view(id: NodeId, server: &Hosted) -> Checked {
    let View { last_slot, last_applied, snapshot_slot, .. } = server.view;
    let next = last_slot.max(last_applied).saturating_add(1);
    let message = if snapshot_slot > last_applied {
        format!(
            "{id} has discarded the slots up to {snapshot_slot}, but its `last_applied` is {last_applied}"
        )
    } else if last_slot.saturating_sub(last_applied) > MAX_OPEN_SLOTS {
        format!(
            "{id} shows `last_slot` {last_slot}, which is more than {MAX_OPEN_SLOTS} slots after its `last_applied`"
        )
    } else if server.slot(next) != Shown::default() {
        format!(
            "`accepted` or `chosen` of {id} returns a value for slot {next}, but its `last_slot` is {last_slot}"
        )
    } else {
        return Ok(());
    };
    Err(Violation::new(VIEW, message))
}
