//! Tries a crash before each record and after each step: it boots a copy of the server from the disk, and
//! checks what that copy knows.
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use paxos_project::{Ballot, RoleName, prelude::Time};
use synod_lab::{Caller, ClientId, Durable, Effect, Effects, Input, NodeId, StepKind, Violation};

use crate::{
    algorithm::first_request,
    invariants::{Changes, Facts, check_view},
    shared::{
        checks::{Checked, PERSISTENCE, SHORT_LOG, if_restarted},
        erased::Disk,
        hosted::Hosted,
    },
};

/// The records of each server since its latest boot, also those that are not yet synced.
#[derive(Clone, Default)]
pub(crate) struct Restarts(BTreeMap<NodeId, Disk>);

/// One step of a server, with the facts after it.
struct Checking<'a> {
    id: NodeId,
    server: &'a Hosted,
    effects: &'a [Effect<Hosted>],
    changes: &'a Changes,
    facts: &'a mut Facts,
}

impl Restarts {
    pub(crate) fn note_boot(&mut self, id: NodeId, step: &StepKind<'_, Hosted>) {
        let StepKind::Booted { durable, effects, .. } = step else { return };
        let mut disk = durable.cloned().unwrap_or_default();
        for effect in effects.iter() {
            if let Effect::Persist(record) = effect {
                disk.apply(record);
            }
        }
        self.0.insert(id, disk);
    }

    /// Checks a step in which the server has handled an input.
    pub(crate) fn check(
        &mut self,
        id: NodeId,
        server: &Hosted,
        effects: &[Effect<Hosted>],
        changes: &Changes,
        facts: &mut Facts,
    ) -> Checked {
        let Some(disk) = self.0.get_mut(&id) else { return Ok(()) };
        let mut step = Checking { id, server, effects, changes, facts };
        step.check_early_sends()?;

        let is_short = server.view.last_slot.saturating_sub(server.view.snapshot_slot) <= SHORT_LOG;
        let mut has_written = false;
        for (nth, effect) in effects.iter().enumerate() {
            let Effect::Persist(record) = effect else { continue };
            // The previous step has checked the disk before the first record, unless a reply precedes it.
            if is_short && (has_written || step.new_ballots().any(|ballot| step.is_reported(ballot, nth))) {
                if_restarted(id, "in the middle of its last step", || step.check_copy(disk, Some(nth)))?;
            }
            if_restarted(id, "after its last step", || {
                disk.apply(record);
                Ok(())
            })?;
            has_written = true;
        }

        if is_short && (has_written || step.new_ballots().next().is_some()) {
            if_restarted(id, "after its last step", || step.check_copy(disk, None))?;
        }
        if changes.is_new_leader {
            if_restarted(id, "now", || step.check_next_ballot(disk))?;
        }
        Ok(())
    }
}

impl Checking<'_> {
    /// Returns the ballots of the step's new promise and votes.
    fn new_ballots(&self) -> impl Iterator<Item = Ballot> {
        let promised = self.server.view.promised;
        let promise = (promised != self.changes.old_promise).then_some(promised);
        promise.into_iter().chain(self.changes.votes.iter().map(|(_, ballot)| *ballot))
    }

    /// Returns whether the step's reply to the proposer of a ballot comes before this effect. The grader does
    /// not know the messages, so it takes the last one to that server for the reply.
    fn is_reported(&self, ballot: Ballot, effect: usize) -> bool {
        let is_to_proposer =
            |effect: &Effect<Hosted>| matches!(effect, Effect::Send(to, _) if *to == ballot.proposer);
        ballot.proposer != self.id
            && self.effects.iter().rposition(is_to_proposer).is_some_and(|reply| reply < effect)
    }

    fn check_early_sends(&self) -> Checked {
        for Ballot { proposer, .. } in self.new_ballots() {
            if proposer != self.id && self.server.sent_early_to.contains(&proposer) {
                let message = format!(
                    "{} replies to {proposer} with `send_early`, which does not wait for the disk",
                    self.id
                );
                return Err(Violation::new(PERSISTENCE, message));
            }
        }
        Ok(())
    }

    /// Checks a copy that boots from the disk. `crash` is the effect before which it crashes, or `None` for the
    /// end of the step.
    fn check_copy(&mut self, disk: &Disk, crash: Option<usize>) -> Result<(), String> {
        let id = self.id;
        let copy = self.server.restarted(id, disk, &mut Effects::default());
        let is_due = |ballot| crash.is_none_or(|effect| self.is_reported(ballot, effect));
        let advice = |ballot| match crash {
            Some(_) if is_due(ballot) => ". It sends its reply before it writes the record",
            _ => "",
        };
        let in_the_copy = |violation: Violation| format!("this would happen: {}", violation.message());
        check_view(id, &copy).map_err(in_the_copy)?;

        let new_promise = self.server.view.promised;
        let promised = if is_due(new_promise) { new_promise } else { self.changes.old_promise };
        if copy.view.promised < promised {
            let advice = if promised == self.changes.old_promise { "" } else { advice(promised) };
            return Err(format!("it would forget that it has promised {promised}{advice}"));
        }

        for slot in self.server.slots_after(copy.view.last_applied) {
            let new_vote =
                self.changes.votes.iter().find(|(other, _)| *other == slot).map(|(_, ballot)| *ballot);
            let excused = new_vote.filter(|ballot| !is_due(*ballot));
            let Facts { slots, ballots, .. } = &*self.facts;
            if let Some(vote) = slots.forgotten(id, slot, &copy, &copy.slot(slot), ballots, excused) {
                return Err(format!(
                    "it would forget that it has accepted {vote}{}",
                    new_vote.map_or("", advice)
                ));
            }
        }
        self.facts.stores.check(id, None, &copy).map_err(in_the_copy)
    }

    /// Fails if the first ballot of a restarted copy is one that the server has led. The copy gets a request,
    /// and then its timers fire in turn.
    fn check_next_ballot(&self, disk: &Disk) -> Result<(), String> {
        const INPUTS: u32 = 50;
        const INTERVAL: Duration = Duration::from_millis(100);
        let mut out = Effects::default();
        let mut copy = self.server.restarted(self.id, disk, &mut out);

        let caller = Caller { client: ClientId(1), number: 1, via: self.id };
        let mut inputs = VecDeque::from([Input::Request(caller, first_request(caller.client))]);
        for nth in 1..=INPUTS {
            let ballot = copy.view.own_ballot;
            if copy.view.role != RoleName::Follower {
                if self.facts.ballots.was_led(ballot) {
                    return Err(format!(
                        "it would use ballot {ballot} again, and might propose other values in it"
                    ));
                }
                break;
            }

            for effect in out.drain() {
                if let Effect::SetTimer(timer, _) = effect {
                    inputs.push_back(Input::Timer(timer));
                }
            }
            let Some(input) = inputs.pop_front() else { break };
            out.step(Time((INTERVAL * nth).as_nanos() as u64), &mut copy, &input);
        }
        Ok(())
    }
}
