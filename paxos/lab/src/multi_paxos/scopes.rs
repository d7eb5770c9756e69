//! The model checker's scopes for Multi-Paxos, and the invariants that it checks at each step.
use synod_kv::{Command, Value};
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_paxos::{
    Tally,
    multi::{
        self, Config, MultiPaxosEvent, Reconfiguration, Record, RoleName, Slot, Timer,
        invariants::{self, ClientRequests},
    },
};
use synod_protocol::{Algorithm as _, Effect, Input, NodeId, Violation};

use super::{MultiPaxos, MultiPaxosNode, Request};
use crate::explore::Explored;

impl Explored for MultiPaxos {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<MultiPaxosNode>> {
        let none = Budget::default();
        vec![
            rivals(),
            takeover("small", Budget { crashes: 1, requests: 1, ..none }),
            takeover("large", Budget { timers: 1, crashes: 1, ..none }),
            takeover("medium", Budget { timers: 2, crashes: 1, requests: 1, ..none }),
            duel("duel", Budget { crashes: 1, ..none }),
            handover(),
            unasked(),
        ]
    }
}

/// n1 has voted for its own proposal and stepped down. That proposal and the prepare of n2 are both in flight
/// to n3. If the proposal arrives first, it is chosen, and n2 must take it over. Otherwise n3 must refuse it,
/// because n2 may give the slot to another command. The proposal may also reach n2 itself.
fn rivals() -> Scope<MultiPaxosNode> {
    let mut scope = takeover("rivals", Budget { crashes: 1, requests: 1, ..Budget::default() });
    scope.opening.extend([
        // A leader would answer n2's refusal with a third ballot, which multiplies the states. n1 steps down
        // only at the second quorum check, because the first still counts earlier replies.
        Opening::Fire(NodeId(1), Timer::CheckQuorum),
        Opening::Fire(NodeId(1), Timer::CheckQuorum),
        Opening::Fire(NodeId(2), Timer::Election),
        Opening::Lose(NodeId(1)),
    ]);
    Scope { about: "two rival ballots compete for one slot, with crash and restart", ..scope }
}

/// n1 leads, and its first proposal is in flight. The others have not heard it for an election timeout.
fn takeover(name: &'static str, budget: Budget) -> Scope<MultiPaxosNode> {
    let put = |value| Command::Put { key: 1, value: Value::Number(value) }.into();
    let about = match budget.timers {
        0 => "two calls under one leader, with crash and restart",
        _ => "a proposal is in flight when another server begins a ballot, with crash and restart",
    };
    Scope {
        opening: vec![
            Opening::Fire(NodeId(1), Timer::Election),
            Opening::Settle,
            Opening::Call(0, NodeId(1)),
            Opening::Fire(NodeId(2), Timer::LeaderContact),
            Opening::Fire(NodeId(3), Timer::LeaderContact),
        ],
        scripts: vec![vec![put(1)], vec![put(2)]],
        // The other timers change nothing when another server takes over.
        fires: |timer| *timer == Timer::Election,
        ..Scope::new(name, about, 3, MultiPaxos::config(3), budget)
    }
}

/// n1 is the only acceptor, until the log says that n2 takes its place from the third slot on: the two
/// configurations have no acceptor in common. A client has just asked n1 for that. (Another one writes
/// meanwhile, if the budget has a request for it.)
fn handover() -> Scope<MultiPaxosNode> {
    let only = |id| Config { members: vec![NodeId(id)], ..MultiPaxos::config(1) };
    let config = Config { spares: vec![NodeId(2)], window: 2, ..only(1) };
    let put = Command::Put { key: 1, value: Value::Number(1) }.into();
    Scope {
        opening: vec![
            Opening::Fire(NodeId(1), Timer::Election),
            Opening::Settle,
            Opening::Call(0, NodeId(1)),
        ],
        scripts: vec![vec![Request::Reconfigure(Reconfiguration::to([NodeId(2)]))], vec![put]],
        fires: |timer| *timer == Timer::Election,
        ..Scope::new(
            "handover",
            "one acceptor replaces another, while a second ballot may begin",
            2,
            config,
            Budget { timers: 1, ..Budget::default() },
        )
    }
}

/// n1 has begun a ballot, and one promise is enough for it. So its proposal may reach the third server before
/// its prepare does.
fn unasked() -> Scope<MultiPaxosNode> {
    Scope {
        opening: vec![Opening::Fire(NodeId(1), Timer::Election)],
        scripts: vec![vec![Command::Put { key: 1, value: Value::Number(1) }.into()]],
        ..Scope::new(
            "unasked",
            "an acceptor votes in a ballot that it has not promised",
            3,
            MultiPaxos::config(3),
            Budget { requests: 1, ..Budget::default() },
        )
    }
}

/// n1 and n2 begin a ballot each, at once.
fn duel(name: &'static str, budget: Budget) -> Scope<MultiPaxosNode> {
    Scope {
        opening: vec![Opening::Fire(NodeId(1), Timer::Election), Opening::Fire(NodeId(2), Timer::Election)],
        ..Scope::new(name, "two candidates at once, with crash and restart", 3, MultiPaxos::config(3), budget)
    }
}

const LEADER: &str = "a ballot is led";
const DUEL: &str = "two candidates stand";
const TWO: &str = "two servers lead";
const CHOSEN: &str = "a command is chosen";
const RECOVERED: &str = "a vote of an earlier ballot is taken over";
const FILLED: &str = "a hole is filled with a no-op";
const OVERRULED: &str = "a ballot is overruled";
const OTHERS: &str = "other acceptors decide";
const UNASKED: &str = "an acceptor votes in a ballot that it has not promised";

/// The history variables: facts that the invariants need and that the nodes' current states do not show.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    /// The requests of clients, for the invariant Validity. They follow from the calls that were made, so
    /// they add no states.
    asked: ClientRequests,
    votes: Tally<multi::Value<Command>>,
}

impl Watch<MultiPaxosNode> for Memory {
    const ALWAYS: &'static [&'static str] =
        &["Agreement", "Validity", "One value per ballot", "Promises kept"];
    const SOMETIMES: &'static [&'static str] =
        &[LEADER, DUEL, TWO, CHOSEN, RECOVERED, FILLED, OVERRULED, OTHERS, UNASKED];

    fn watch(&mut self, moment: &Moment<'_, MultiPaxosNode>, seen: &mut Seen) -> Result<(), Violation> {
        let after = moment.after;
        if let Some(Input::Request(caller, request)) = moment.input {
            self.asked.ask(*caller, request);
        }

        for effect in moment.effects {
            let Effect::Persist(Record::Voted { ballot, first, values, .. }) = effect else { continue };
            let is_new_ballot = moment.before.is_some_and(|before| before.promised() < *ballot);
            if is_new_ballot && ballot.proposer != moment.node {
                seen.see(UNASKED);
            }
            for (value, slot) in values.iter().zip(first.0..) {
                self.asked.validity(moment.node, Slot(slot), value)?;
            }
        }

        invariants::promises_kept(after)?;
        for (_, other) in moment.others() {
            invariants::agreement(after, other)?;
            invariants::one_value_per_ballot(after, other)?;
            if after.is_leader() && other.is_leader() {
                seen.see(TWO);
            }
            if [after, other].iter().all(|node| node.role_name() == RoleName::Candidate) {
                seen.see(DUEL);
            }
        }

        for event in moment.events() {
            match event {
                MultiPaxosEvent::BecameLeader { recovered, .. } => {
                    seen.see(LEADER);
                    if moment.before.is_some_and(|before| before.chosen() < *recovered) {
                        seen.see(RECOVERED);
                    }
                }
                MultiPaxosEvent::Proposed { no_ops: 1.., .. } => seen.see(FILLED),
                MultiPaxosEvent::Chose { .. } => seen.see(CHOSEN),
                MultiPaxosEvent::Refused { ballot, promised, .. } if promised > ballot => seen.see(OVERRULED),
                _ => {}
            }
        }
        if after.schedule().current().epoch() > 1 {
            seen.see(OTHERS);
        }

        let is_up = |id| id == moment.node || moment.others().any(|(other, _)| other == id);
        // Count this step's votes, and check that no slot has two chosen values. A node that is down may have
        // lost its last votes.
        invariants::chosen(&mut self.votes, after, moment.effects, is_up)
    }
}
