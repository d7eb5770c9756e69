//! The rules for phase 2 and for learning, in each slot (§2.2 and §2.3 of *Paxos Made Simple*).
//!
//! The grader records each vote, that is, each proposal that an acceptor has accepted. A ballot is *binding*
//! in a slot if it has chosen its value, or still can. Higher ballots must then propose that value, and its
//! voters must not forget it. No rule concerns the other ballots, so a design may drop their votes.
use std::collections::{BTreeMap, BTreeSet};

use paxos_project::{Ballot, Slot, View};
use synod_lab::{Caller, ClientId, NodeId, Nodes, Violation};

use crate::{
    algorithm::{Shown, Value},
    ballots::{Ballots, PROMISES},
    shared::{
        checks::{Checked, PERSISTENCE, listed},
        hosted::Hosted,
    },
};

pub(crate) const PROPOSALS: &str = "Safe Proposals";
pub(crate) const ACCEPTED: &str = "Accepted Values Stay";
pub(crate) const LEARNING: &str = "Only Chosen Values Are Learned";

#[derive(Clone, Default)]
pub(crate) struct Slots {
    slots: BTreeMap<Slot, Votes>,
    /// The number of each client's latest call.
    calls: BTreeMap<ClientId, u64>,
}

/// The votes in one slot.
#[derive(Clone, Default)]
struct Votes {
    proposals: BTreeMap<Ballot, Proposal>,
    /// The votes that crashes have lost.
    lost: Vec<(NodeId, Ballot)>,
    /// The servers that have learned the value since their last boot, while an earlier slot was missing.
    learners: Vec<NodeId>,
}

#[derive(Clone)]
struct Proposal {
    value: Value,
    voters: BTreeSet<NodeId>,
    has_majority: bool,
}

impl Slots {
    pub(crate) fn note_call(&mut self, caller: &Caller) {
        let latest = self.calls.entry(caller.client).or_default();
        *latest = (*latest).max(caller.number);
    }

    /// Returns a copy with only the slots after this one.
    pub(crate) fn after(&self, slot: Slot) -> Slots {
        let slots = self.slots.range(slot + 1..).map(|(slot, votes)| (*slot, votes.clone())).collect();
        Slots { slots, calls: self.calls.clone() }
    }

    /// Returns whether a slot after this one has a vote in a lower ballot.
    pub(crate) fn has_ballot_below(&self, ballot: Ballot, after: Slot) -> bool {
        self.slots.range(after + 1..).any(|(_, votes)| votes.proposals.range(..ballot).next().is_some())
    }

    pub(crate) fn is_chosen(&self, slot: Slot) -> bool {
        self.slots.get(&slot).is_some_and(|votes| votes.chosen().is_some())
    }

    pub(crate) fn has_vote_in(&self, slot: Slot, ballot: Ballot) -> bool {
        self.slots.get(&slot).is_some_and(|votes| votes.proposals.contains_key(&ballot))
    }

    /// Describes the votes in a slot.
    pub(crate) fn summary(&self, slot: Slot) -> String {
        self.slots.get(&slot).unwrap_or(&Votes::default()).summary()
    }

    /// Returns whether a server has learned a slot that it cannot apply yet.
    pub(crate) fn has_learned(&self, id: NodeId, slot: Slot) -> bool {
        self.slots.get(&slot).is_some_and(|votes| votes.learners.contains(&id))
    }

    /// Checks one slot of a server after a step. Returns the ballot in which the step has voted, if it has.
    pub(crate) fn check(
        &mut self,
        id: NodeId,
        slot: Slot,
        before: &View,
        server: &Hosted,
        ballots: &Ballots,
    ) -> Result<Option<Ballot>, Violation> {
        let shown = server.slot(slot);
        let votes = self.slots.entry(slot).or_default();
        let mut new_vote = None;

        if let Some((ballot, value)) = &shown.accepted
            && !votes.has(id, *ballot, value)
        {
            let vote = Vote { id, slot, ballot: *ballot, value };
            match vote.check(before.promised, votes, ballots, &self.calls) {
                Ok(()) => new_vote = Some(votes.add(id, *ballot, value, ballots)),
                Err(_) if votes.is_harmless(*ballot, value) => {}
                Err(violation) => return Err(violation),
            }
        }

        if shown.chosen.is_some() || slot <= server.view.last_applied {
            // A server may accept a value and learn it in one step, and then show only the latter.
            if let Some((ballot, value)) =
                votes.completed_by(id, before.promised, shown.chosen.as_ref(), ballots)
            {
                new_vote = Some(votes.add(id, ballot, &value, ballots));
            }
            votes.check_learned(id, slot, shown.chosen.as_ref(), ballots)?;
            if slot > server.view.last_applied && !votes.learners.contains(&id) {
                votes.learners.push(id);
            }
        }

        match self.forgotten(id, slot, server, &shown, ballots, None) {
            Some(vote) => {
                Err(Violation::new(ACCEPTED, format!("{id} no longer shows that it has accepted {vote}")))
            }
            None => Ok(new_vote),
        }
    }

    /// Describes a binding vote of this server that it does not show in a slot. A vote in `excused` does not
    /// count.
    pub(crate) fn forgotten(
        &self,
        id: NodeId,
        slot: Slot,
        server: &Hosted,
        shown: &Shown,
        ballots: &Ballots,
        excused: Option<Ballot>,
    ) -> Option<String> {
        let votes = self.slots.get(&slot)?;
        for (&ballot, proposal) in &votes.proposals {
            if proposal.voters.contains(&id)
                && Some(ballot) != excused
                && !keeps(server, slot, shown, ballot)
                && ballots.can_still_choose(ballot, &proposal.voters)
            {
                return Some(format!(
                    "{} for slot {slot} in ballot {ballot}. {}",
                    proposal.value,
                    proposal.status()
                ));
            }
            // The votes of the first ballot with a majority are enough to make all later ballots propose its
            // value.
            if proposal.has_majority {
                break;
            }
        }
        None
    }

    /// Removes the votes that a restarted server has lost. Returns the first slot that is no longer chosen.
    ///
    /// # Errors
    /// Another server has learned the value of such a slot.
    pub(crate) fn roll_back(
        &mut self,
        id: NodeId,
        server: &Hosted,
        nodes: Nodes<'_, Hosted>,
    ) -> Result<Option<Slot>, Violation> {
        let majority = synod_lab::majority(server.config.members.len());
        let mut first_lost = None;
        for (&slot, votes) in self.slots.range_mut(server.view.last_applied + 1..) {
            votes.learners.retain(|learner| *learner != id);
            let was_chosen = votes.chosen().is_some();
            let shown = server.slot(slot);
            for (&ballot, proposal) in &mut votes.proposals {
                if !keeps(server, slot, &shown, ballot) && proposal.voters.remove(&id) {
                    votes.lost.push((id, ballot));
                    proposal.has_majority = proposal.voters.len() >= majority;
                }
            }
            votes.proposals.retain(|_, proposal| !proposal.voters.is_empty());
            if !was_chosen || votes.chosen().is_some() {
                continue;
            }

            first_lost.get_or_insert(slot);
            for (other, learner) in nodes.iter() {
                if slot <= learner.view.last_applied || learner.slot(slot).chosen.is_some() {
                    let message = format!(
                        "{other} has learned the value of slot {slot}. After its restart, {id} has lost the value that it accepted there, so no majority has it any more"
                    );
                    return Err(Violation::new(PERSISTENCE, message));
                }
            }
        }
        Ok(first_lost)
    }
}

/// Returns whether a server can still report its vote in this ballot, or something that replaces it.
fn keeps(server: &Hosted, slot: Slot, shown: &Shown, ballot: Ballot) -> bool {
    let has_vote = shown.accepted.as_ref().is_some_and(|(shown, _)| *shown >= ballot);
    has_vote || shown.chosen.is_some() || slot <= server.view.last_applied
}

impl Proposal {
    fn status(&self) -> &'static str {
        if self.has_majority { "That value is chosen" } else { "That value can still be chosen" }
    }
}

impl Votes {
    fn has(&self, id: NodeId, ballot: Ballot, value: &Value) -> bool {
        self.proposals
            .get(&ballot)
            .is_some_and(|proposal| proposal.voters.contains(&id) && proposal.value == *value)
    }

    /// Records a vote, and returns its ballot.
    fn add(&mut self, id: NodeId, ballot: Ballot, value: &Value, ballots: &Ballots) -> Ballot {
        let new = || Proposal { value: value.clone(), voters: BTreeSet::new(), has_majority: false };
        let proposal = self.proposals.entry(ballot).or_insert_with(new);
        proposal.voters.insert(id);
        proposal.has_majority = ballots.is_majority(proposal.voters.len());
        ballot
    }

    /// Returns the lowest ballot in which a majority has voted.
    fn chosen(&self) -> Option<(&Ballot, &Proposal)> {
        self.proposals.iter().find(|(_, proposal)| proposal.has_majority)
    }

    /// Returns whether a vote cannot change the value of a slot that is chosen. Correct servers show such votes
    /// out of order: some store a learned value as a vote, and a restart reveals the votes in applied slots.
    fn is_harmless(&self, ballot: Ballot, value: &Value) -> bool {
        self.chosen().is_some_and(|(chosen_in, chosen)| chosen.value == *value || ballot < *chosen_in)
    }

    /// Returns the proposal that a vote of this server would choose, if none is chosen yet. With `learned`,
    /// only a proposal of that value counts.
    fn completed_by(
        &self,
        id: NodeId,
        promised: Ballot,
        learned: Option<&Value>,
        ballots: &Ballots,
    ) -> Option<(Ballot, Value)> {
        if self.chosen().is_some() {
            return None;
        }
        for (&ballot, Proposal { value, voters, .. }) in self.proposals.range(promised..).rev() {
            let is_complete = !voters.contains(&id) && ballots.is_majority(voters.len() + 1);
            if is_complete && learned.is_none_or(|learned| learned == value) {
                return Some((ballot, value.clone()));
            }
        }
        None
    }

    /// Checks a slot that a server has learned or applied. It need not show the value of an applied slot.
    fn check_learned(&self, id: NodeId, slot: Slot, learned: Option<&Value>, ballots: &Ballots) -> Checked {
        let event = || match learned {
            Some(value) => format!("{id} learns {value} for slot {slot}"),
            None => format!("{id} applies slot {slot}"),
        };
        if self.chosen().is_none()
            && let Some((voter, ballot)) = self.decisive_lost_vote(ballots)
        {
            let message = format!(
                "{}, which needs the reply of {voter} in ballot {ballot}. But {voter} has lost that accepted value in a crash",
                event()
            );
            return Err(Violation::new(PERSISTENCE, message));
        }

        let message = match self.chosen() {
            Some((_, chosen)) if learned.is_none_or(|learned| *learned == chosen.value) => return Ok(()),
            Some((ballot, Proposal { value, voters, .. })) => {
                format!("{}, but {} have chosen {value} in ballot {ballot}", event(), listed(voters.clone()))
            }
            None => format!(
                "{}, but no majority has accepted a value for it in one ballot. {}",
                event(),
                self.summary()
            ),
        };
        Err(Violation::new(LEARNING, message))
    }

    /// Returns a lost vote of a ballot that would have a majority without crashes.
    fn decisive_lost_vote(&self, ballots: &Ballots) -> Option<(NodeId, Ballot)> {
        for (ballot, proposal) in &self.proposals {
            let lost = || self.lost.iter().filter(|(_, lost_in)| lost_in == ballot);
            let voters: BTreeSet<&NodeId> = lost().map(|(voter, _)| voter).chain(&proposal.voters).collect();
            if ballots.is_majority(voters.len()) {
                return lost().find(|(voter, _)| !proposal.voters.contains(voter)).copied();
            }
        }
        None
    }

    fn summary(&self) -> String {
        if self.proposals.is_empty() {
            return "`accepted` has shown nothing for this slot on any server".to_owned();
        }
        let describe = |(ballot, Proposal { value, voters, .. }): (&Ballot, &Proposal)| {
            format!("{value} in {ballot} on {}", listed(voters.clone()))
        };
        format!("`accepted` has shown {}", self.proposals.iter().map(describe).collect::<Vec<_>>().join("; "))
    }
}

/// A vote that a server shows for the first time.
struct Vote<'a> {
    id: NodeId,
    slot: Slot,
    ballot: Ballot,
    value: &'a Value,
}

impl Vote<'_> {
    /// Checks the acceptor's rules, and then the proposer's. `promised` is the promise before the step.
    fn check(
        &self,
        promised: Ballot,
        votes: &Votes,
        ballots: &Ballots,
        calls: &BTreeMap<ClientId, u64>,
    ) -> Checked {
        let Vote { id, slot, ballot, value } = *self;
        let event = || format!("{id} accepts {value} for slot {slot} in ballot {ballot}");
        if ballot < promised {
            return Err(Violation::new(
                PROMISES,
                format!("{}, although it has promised {promised}", event()),
            ));
        }
        let own_votes = votes.proposals.iter().filter(|(_, proposal)| proposal.voters.contains(&id));
        if let Some(higher) = own_votes.map(|(ballot, _)| *ballot).find(|own| *own > ballot) {
            let message = format!(
                "{}, although it has accepted a value for that slot in the higher ballot {higher}",
                event()
            );
            return Err(Violation::new(ACCEPTED, message));
        }

        match votes.proposals.get(&ballot) {
            Some(proposal) if proposal.value == *value => return Ok(()),
            Some(proposal) => {
                let message = format!(
                    "{}, but {} has already proposed {} for that slot in the same ballot",
                    event(),
                    ballot.proposer,
                    proposal.value
                );
                return Err(Violation::new(PROPOSALS, message));
            }
            None => ballots.check_phase_1(ballot, &event())?,
        }
        self.check_proposal(votes, ballots, calls).map_err(|why| {
            let message =
                format!("{} proposes {value} for slot {slot} in ballot {ballot}, but {why}", ballot.proposer);
            Violation::new(PROPOSALS, message)
        })
    }

    /// Checks the value of a ballot's first vote: a client has asked for it, and it obeys P2c.
    fn check_proposal(
        &self,
        votes: &Votes,
        ballots: &Ballots,
        calls: &BTreeMap<ClientId, u64>,
    ) -> Result<(), String> {
        for (client, number) in &self.value.0 {
            if calls.get(client).is_none_or(|latest| latest < number) {
                return Err(format!("{client} has made no call with the number {number}"));
            }
        }

        for (&lower, proposal) in votes.proposals.range(..self.ballot).rev() {
            if proposal.value != *self.value && ballots.can_still_choose(lower, &proposal.voters) {
                let voters = listed(proposal.voters.clone());
                return Err(format!(
                    "{voters} accepted {} in ballot {lower}. {}",
                    proposal.value,
                    proposal.status()
                ));
            }
        }
        Ok(())
    }
}
