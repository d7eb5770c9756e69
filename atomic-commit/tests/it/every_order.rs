//! Extends [`non_blocking`](super::non_blocking) from one order of messages to all orders. A small cluster is
//! explored exhaustively, with one node that crashes at any moment and never restarts.
//!
//! The network is synchronous: a timer fires only when no message is in flight to a node that is up. Each of
//! the victim's last messages may or may not have been sent. Non-blocking then means: **from every state, the
//! surviving nodes can terminate with no lock held**, while the victim stays down.
use std::{
    collections::{BTreeSet, HashMap},
    hash::{DefaultHasher, Hash, Hasher},
};

use synod_atomic_commit::{
    Config, MicroOp, Protocol, Transaction, TxnId, invariants,
    paxos_commit::PaxosCommit,
    three_phase::{ThreePhase, Timer},
    two_phase::TwoPhase,
};
use synod_protocol::{Caller, Effect, Effects, Input, NodeId, Time};

use crate::cluster::{append, asked, n, txn};

#[derive(Clone, Hash)]
struct State<P: Protocol> {
    nodes: Vec<Option<P>>,
    /// The messages in flight, unordered.
    network: Vec<(NodeId, NodeId, P::Message)>,
    armed: Vec<BTreeSet<P::Timer>>,
    victim: Option<NodeId>,
}

/// The counts of an exploration.
#[derive(Debug, Default, PartialEq, Eq)]
struct Explored {
    states: usize,
    /// States from which the nodes that are up cannot terminate.
    blocked: usize,
    /// States in which a node committed while the node that the client asked is down.
    committed_without: usize,
}

/// Ranks the timers. Any timer of the lowest rank may fire, so a constant rank allows every order.
type Rank<P> = fn(NodeId, &<P as synod_protocol::Node>::Timer) -> u32;

/// A cluster size, one transaction, and the node that its client asks.
struct World<P: Protocol> {
    nodes: u32,
    asked: u32,
    txn: TxnId,
    ops: Vec<MicroOp>,
    rank: Rank<P>,
}

impl<P: Protocol> World<P> {
    /// Visits all reachable states, and then searches backwards from the terminated ones. The states that
    /// this search misses are blocked.
    fn explore(&self) -> Explored {
        let first = self.first();
        let mut numbers = HashMap::from([(fingerprint(&first), 0)]);
        let mut states = vec![first];
        // For each state, the states that lead to it by a step other than a crash: no node may need a crash
        // to terminate.
        let mut predecessors: Vec<Vec<usize>> = vec![vec![]];
        let mut explored = Explored::default();
        let mut ended = Vec::new();

        let mut current = 0;
        while current < states.len() {
            let state = states[current].clone();
            self.check_invariants(&state);
            if self.has_ended(&state) {
                ended.push(current);
            }
            explored.committed_without +=
                usize::from(state.victim == Some(n(self.asked)) && self.has_committed(&state));

            for (next, crashes) in self.successors(&state) {
                let number = *numbers.entry(fingerprint(&next)).or_insert(states.len());
                if number == states.len() {
                    states.push(next);
                    predecessors.push(vec![]);
                }
                if !crashes {
                    predecessors[number].push(current);
                }
            }

            // Only its number is needed any more.
            states[current].nodes.clear();
            current += 1;
        }

        let mut comes_to_an_end = vec![false; states.len()];
        while let Some(current) = ended.pop() {
            if !std::mem::replace(&mut comes_to_an_end[current], true) {
                ended.extend(&predecessors[current]);
            }
        }

        explored.states = states.len();
        explored.blocked = comes_to_an_end.iter().filter(|ends| !**ends).count();
        explored
    }

    fn first(&self) -> State<P> {
        let config = Config::new((1..=self.nodes).map(NodeId));
        let boot = |id| Some(Effects::default().boot(Time::ZERO, id, &config, P::Durable::default()));
        let nodes = (1..=self.nodes).map(NodeId).map(boot).collect();
        let armed = vec![BTreeSet::new(); self.nodes as usize];
        let state = State { nodes, network: vec![], armed, victim: None };
        let caller = Caller { client: self.txn.client, number: self.txn.number, via: n(self.asked) };
        after_step(&state, n(self.asked), &Input::Request(caller, Transaction(self.ops.clone())))
    }

    /// Returns the successor states, and for each whether a crash leads to it.
    fn successors(&self, state: &State<P>) -> Vec<(State<P>, bool)> {
        let mut next = Vec::new();
        let is_up = |id: NodeId| state.nodes[id.0 as usize - 1].is_some();

        for index in 0..state.network.len() {
            let (from, to, message) = &state.network[index];
            let mut without = state.clone();
            without.network.remove(index);
            next.push((after_step(&without, *to, &Input::Message(*from, message.clone())), false));
            // The sender may have crashed before this message left.
            if !is_up(*from) {
                next.push((without, false));
            }
        }

        if state.network.is_empty() {
            let armed = (1..).map(NodeId).zip(&state.armed);
            let armed: Vec<_> =
                armed.flat_map(|(id, timers)| timers.iter().map(move |timer| (id, *timer))).collect();
            let first = armed.iter().map(|(id, timer)| (self.rank)(*id, timer)).min();
            for (id, timer) in armed.iter().filter(|(id, timer)| Some((self.rank)(*id, timer)) == first) {
                let mut fired = state.clone();
                fired.armed[id.0 as usize - 1].remove(timer);
                next.push((after_step(&fired, *id, &Input::Timer(*timer)), false));
            }
        }

        if state.victim.is_none() {
            for id in (1..=self.nodes).map(NodeId) {
                let mut crashed = state.clone();
                crashed.nodes[id.0 as usize - 1] = None;
                crashed.armed[id.0 as usize - 1].clear();
                crashed.network.retain(|(_, to, _)| *to != id);
                crashed.victim = Some(id);
                next.push((crashed, true));
            }
        }
        next
    }

    /// Checks AC1, and that the locks match the prepared branches.
    fn check_invariants(&self, state: &State<P>) {
        let up: Vec<&P> = state.nodes.iter().flatten().collect();
        for (position, one) in up.iter().enumerate() {
            invariants::locks_are_kept(*one).expect("locks are those of promises");
            for other in &up[..position] {
                invariants::agreement(*one, *other).expect("nobody decides otherwise");
            }
        }
    }

    fn has_ended(&self, state: &State<P>) -> bool {
        state.network.is_empty()
            && state.nodes.iter().flatten().all(|node| node.branches().branch(self.txn).is_none())
    }

    fn has_committed(&self, state: &State<P>) -> bool {
        state.nodes.iter().flatten().any(|node| node.branches().lists().next().is_some())
    }
}

fn after_step<P: Protocol>(state: &State<P>, id: NodeId, input: &Input<P>) -> State<P> {
    let mut next = state.clone();
    let mut out = Effects::default();
    let node = next.nodes[id.0 as usize - 1].as_mut().expect("it is up");
    out.step(Time::ZERO, node, input);
    for effect in out.drain() {
        match effect {
            // Messages to a crashed node are lost.
            Effect::Send(to, _) if next.victim == Some(to) => {}
            Effect::Send(to, message) => next.network.push((id, to, message)),
            Effect::SetTimer(timer, _) => drop(next.armed[id.0 as usize - 1].insert(timer)),
            Effect::CancelTimer(timer) => drop(next.armed[id.0 as usize - 1].remove(&timer)),
            _ => {}
        }
    }
    next
}

fn fingerprint<P: Protocol>(state: &State<P>) -> u128 {
    let of = |value: &dyn Fn(&mut DefaultHasher)| {
        let mut hasher = DefaultHasher::new();
        value(&mut hasher);
        hasher.finish()
    };
    let nodes = of(&|hasher| (&state.nodes, &state.armed, state.victim).hash(hasher));
    // The network is hashed as a multiset.
    let network = state.network.iter().map(|message| of(&|hasher| message.hash(hasher)));
    u128::from(nodes) << 64 | u128::from(network.fold(0, u64::wrapping_add))
}

/// Explores one transaction with this many nodes and participants. The client calls n1. `incarnation` is the
/// coordinator's, as it appears in the transaction's id, or `None` for Paxos Commit, whose ids contain a
/// digest of the operations.
fn explored<P: Protocol>(nodes: u32, participants: u64, incarnation: Option<u32>, rank: Rank<P>) -> Explored {
    // The client's id is `nodes`, which makes n1 its coordinator. Node k + 1 holds key k.
    let ops = (0..participants).map(|key| append(key, 7)).collect::<Vec<_>>();
    let txn = incarnation.map_or_else(|| asked(nodes, 1, &ops), |incarnation| txn(nodes, 1, incarnation));
    World::<P> { nodes, asked: 1, txn, ops, rank }.explore()
}

#[test]
#[ignore = "slow"]
fn no_single_crash_blocks_paxos_commit() {
    let explored = |nodes, participants| explored::<PaxosCommit>(nodes, participants, None, |_, _| 0);
    assert_eq!(explored(3, 1), Explored { states: 282, blocked: 0, committed_without: 0 });
    assert_eq!(explored(3, 2), Explored { states: 4_972, blocked: 0, committed_without: 125 });
}

/// The coordinator times out first, and then the participants, one after the other.
#[test]
fn no_single_crash_blocks_three_phase_commit() {
    let rank: Rank<ThreePhase> = |id, timer| if matches!(timer, Timer::Doubt(_)) { id.0 } else { 0 };
    let explored = |nodes, participants| explored::<ThreePhase>(nodes, participants, Some(0), rank);
    assert_eq!(explored(3, 3), Explored { states: 315, blocked: 0, committed_without: 12 });
    assert_eq!(explored(4, 4), Explored { states: 1_474, blocked: 0, committed_without: 131 });
}

/// The coordinator's crash blocks it, after all votes and before the decision.
#[test]
fn a_single_crash_blocks_two_phase_commit() {
    let explored = |nodes, participants| explored::<TwoPhase>(nodes, participants, Some(1), |_, _| 0);
    assert_eq!(explored(3, 3), Explored { states: 204, blocked: 3, committed_without: 9 });
    assert_eq!(explored(4, 4), Explored { states: 937, blocked: 10, committed_without: 73 });
}
