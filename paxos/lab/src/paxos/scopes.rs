//! The model checker's scopes for Paxos, and the invariants that it checks at each step.
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_paxos::{
    Tally,
    single::{PaxosEvent, invariants},
};
use synod_protocol::{Algorithm as _, Answer, ClientId, Effect, Input, NodeId, Violation};

use super::{Paxos, PaxosNode, Proposal};
use crate::explore::Explored;

impl Explored for Paxos {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<PaxosNode>> {
        let none = Budget::default();
        vec![
            overtaken_later(),
            overtaken("overtaken"),
            duel("duel", Budget { crashes: 1, ..none }),
            duel("medium", Budget { crashes: 1, timers: 1, ..none }),
        ]
    }
}

/// There are three acceptors. The first proposer has its promises and its own vote, and its proposal is in
/// flight to the other two when a second proposer begins a ballot for another value. The third acceptor
/// determines whether the first value is chosen. The first promises to arrive determine whether the second
/// proposer may propose its own.
fn overtaken(name: &'static str) -> Scope<PaxosNode> {
    Scope {
        opening: vec![
            Opening::Call(0, NodeId(1)),
            Opening::Deliver("Prepare", NodeId(2)),
            Opening::Deliver("Prepare", NodeId(3)),
            Opening::Deliver("Promise", NodeId(1)),
            Opening::Call(1, NodeId(2)),
        ],
        ..duel(name, Budget::default())
    }
}

/// The situation of `overtaken`, one step later: the first proposer has received the second one's prepare.
fn overtaken_later() -> Scope<PaxosNode> {
    let mut scope = overtaken("small");
    scope.opening.push(Opening::Deliver("Prepare", NodeId(1)));
    scope
}

/// Two servers have begun a ballot each, for two values, and their prepares are in flight.
fn duel(name: &'static str, budget: Budget) -> Scope<PaxosNode> {
    let propose = |client| vec![Proposal { client: ClientId(client), nth: 1 }];
    Scope {
        opening: vec![Opening::Call(0, NodeId(1)), Opening::Call(1, NodeId(2))],
        scripts: vec![propose(1), propose(2)],
        ..Scope::new(name, "two rival ballots for two values", 3, Paxos::config(3), budget)
    }
}

const CHOSEN: &str = "a value is chosen";
const BOUND: &str = "a proposer is bound by an earlier vote";
const OVERRULED: &str = "a ballot is overruled";
const VOTES_DIFFER: &str = "votes for two values stand side by side";
const CLIENT_GETS_OTHER_VALUE: &str = "somebody is told another's value";

/// The history variables: facts that the invariants need and that the nodes' current states do not show. The
/// history checker covers the responses to clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    /// The values that were proposed, in ascending order. They follow from the calls that were made, so they
    /// add no states.
    asked: Vec<Proposal>,
    votes: Tally<Proposal>,
}

impl Watch<PaxosNode> for Memory {
    const ALWAYS: &'static [&'static str] =
        &["Agreement", "Validity", "One value per ballot", "Promises kept"];
    const SOMETIMES: &'static [&'static str] =
        &[CHOSEN, BOUND, OVERRULED, VOTES_DIFFER, CLIENT_GETS_OTHER_VALUE];

    fn watch(&mut self, moment: &Moment<'_, PaxosNode>, seen: &mut Seen) -> Result<(), Violation> {
        let after = moment.after;
        if let Some(Input::Request(_, value)) = moment.input
            && let Err(index) = self.asked.binary_search(value)
        {
            self.asked.insert(index, *value);
        }

        if let Some(vote) = after.vote() {
            invariants::validity(moment.node, &vote.value, &self.asked)?;
        }
        invariants::promises_kept(after)?;
        for (_, other) in moment.others() {
            invariants::agreement(after, other)?;
            invariants::one_value_per_ballot(after, other)?;
            if let (Some(ours), Some(theirs)) = (after.vote(), other.vote())
                && ours.value != theirs.value
            {
                seen.see(VOTES_DIFFER);
            }
        }

        let is_up = |id| id == moment.node || moment.others().any(|(other, _)| other == id);
        // Count this server's vote, and check that only one value is chosen. A server that is down may have
        // lost its last vote.
        invariants::chosen(&mut self.votes, after, is_up)?;

        for event in moment.events() {
            match event {
                PaxosEvent::Learned { .. } => seen.see(CHOSEN),
                PaxosEvent::Proposed { bound_by: Some(_), .. } => seen.see(BOUND),
                PaxosEvent::Refused { ballot, promised } if promised > ballot => seen.see(OVERRULED),
                _ => {}
            }
        }

        let told_another = moment.effects.iter().any(|effect| match effect {
            Effect::Reply(caller, Answer::Done(chosen)) => chosen.client != caller.client,
            _ => false,
        });
        if told_another {
            seen.see(CLIENT_GETS_OTHER_VALUE);
        }
        Ok(())
    }
}
