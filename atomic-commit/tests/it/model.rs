//! The published state counts of two-phase commit (288 and 8,832 with 3 and 5 participants;
//! tlaplus/Examples), from the code itself.
//!
//! **The abstraction.** One transaction; messages stay forever, as in `TwoPhase.tla`. Each state of the nodes
//! is projected onto that module's variables, in four lines: `rmState` is what a participant's branch is;
//! `tmState` is "committed" with the commit record, and "aborted" once the coordinator has said so;
//! `tmPrepared` is whose yes it got; `msgs` is which votes and decisions were sent.
//!
//! A node may receive any message, or time out. A participant may refuse before it has voted, because another
//! asks (`RMChooseToAbort`; the replies are lost here, because that module has no cooperative termination).
//! The coordinator may crash between the last vote and the decision. Only then does it abort after every yes,
//! because it has forgotten them (`TMAbort`, which AC3 forbids while it knows them).
use std::{
    collections::{BTreeSet, HashMap, HashSet, VecDeque},
    hash::{DefaultHasher, Hash, Hasher},
};

use synod_atomic_commit::{
    Close, CommitEvent, Config, Key, MicroOp, Past, Protocol, Run, Transaction, TxnId,
    two_phase::{Body, Persistent, Timer, TwoPhase, TwoPhaseMessage},
};
use synod_protocol::{Caller, ClientId, Durable, Effect, Effects, Input, NodeId, Time};

#[test]
#[ignore = "slow"]
fn published_counts_come_from_the_code() {
    assert_eq!(projected(3), 288);
    assert_eq!(projected(5), 8_832);
}

/// The coordinator comes last, and holds no key of the transaction.
#[derive(Clone)]
struct State {
    nodes: Vec<TwoPhase>,
    /// The messages that were ever sent: bit i stands for `Model::messages[i]`.
    network: u128,
    /// The participants whose yes the coordinator ever received, one bit per node id.
    heard: u16,
}

/// A state of `TwoPhase.tla`: `rmState`, `tmState`, the yes votes received and those sent (one bit per node
/// id), and whether a commit and an abort were sent.
type Projection = (Vec<&'static str>, &'static str, u16, u16, [bool; 2]);

struct Model {
    participants: u32,
    txn: TxnId,
    /// Each distinct message, with its sender and receiver.
    messages: Vec<(NodeId, NodeId, TwoPhaseMessage)>,
    numbers: HashMap<(NodeId, NodeId, TwoPhaseMessage), u32>,
    found: HashSet<Projection>,
    config: Config,
}

/// Returns the number of distinct spec states that the code reaches with this many participants.
fn projected(participants: u32) -> usize {
    let members = participants + 1;
    let config = Config { keys: members.into(), ..Config::new((1..=members).map(NodeId)) };
    let client = ClientId(participants);
    let txn = TxnId { client, number: 1, run: Run::in_life(1) };
    let messages = Vec::new();
    let numbers = HashMap::new();
    let found = HashSet::new();
    let mut model = Model { participants, txn, messages, numbers, found, config };
    model.explore(client);
    model.found.len()
}

impl Model {
    fn explore(&mut self, client: ClientId) {
        let mut out = Effects::default();
        let boot = |id| out.boot(Time::ZERO, id, &self.config, Persistent::default());
        let nodes: Vec<TwoPhase> = (1..=self.participants + 1).map(NodeId).map(boot).collect();
        let ops = (0..u64::from(self.participants)).map(|key| MicroOp::Append { key: Key(key), value: 7 });
        let coordinator = NodeId(self.participants + 1);
        let caller = Caller { client, number: 1, via: coordinator };
        let state = State { nodes, network: 0, heard: 0 };
        let request = Input::Request(caller, Transaction(ops.collect()));
        let mut frontier = VecDeque::from([self.step(&state, coordinator, &request, true).0]);
        let mut seen = HashSet::new();
        while let Some(state) = frontier.pop_front() {
            let mut hasher = DefaultHasher::new();
            (&state.nodes, state.network, state.heard).hash(&mut hasher);
            if seen.insert(hasher.finish()) {
                self.found.insert(self.project(&state));
                self.successors(&state, &mut frontier);
            }
        }
    }

    fn successors(&mut self, state: &State, frontier: &mut VecDeque<State>) {
        let coordinator = NodeId(self.participants + 1);
        for number in (0..128).filter(|number| state.network >> number & 1 == 1) {
            let (from, to, message) = self.messages[number as usize].clone();
            // A no has the same effect as a timeout, and acknowledgements only let the coordinator forget.
            if matches!(message.body, Body::VoteNo | Body::Ack | Body::Inquire) {
                continue;
            }

            let before = state.nodes[to.0 as usize - 1].persistent().clone();
            let (next, events) = self.step(state, to, &Input::Message(from, message), true);
            let decides = |event: &CommitEvent| matches!(event, CommitEvent::Decided { .. });
            if to == coordinator && events.iter().any(decides) {
                // A crash between two actions of the step: the last vote was heard, and the decision was
                // never made.
                let mut crashed = State { network: state.network, ..next.clone() };
                crashed.nodes[to.0 as usize - 1] =
                    Effects::default().boot(Time::ZERO, to, &self.config, before);
                frontier.push_back(crashed);
            }
            frontier.push_back(next);
        }

        let votes = Input::Timer(Timer::Votes(self.txn));
        frontier.push_back(self.step(state, coordinator, &votes, true).0);

        // A participant that has not voted refuses when another asks it.
        for id in (1..=self.participants).map(NodeId) {
            let branches = state.nodes[id.0 as usize - 1].branches();
            if branches.branch(self.txn).is_none() && branches.past(self.txn) == Past::Never {
                let asked = TwoPhaseMessage { txn: self.txn, body: Body::Inquire };
                let other = NodeId(id.0 % self.participants + 1);
                frontier.push_back(self.step(state, id, &Input::Message(other, asked), false).0);
            }
        }
    }

    /// Returns the next state and the step's events. Unless `sends` is set, the step's messages are lost.
    fn step(
        &mut self,
        state: &State,
        id: NodeId,
        input: &Input<TwoPhase>,
        sends: bool,
    ) -> (State, Vec<CommitEvent>) {
        let mut next = state.clone();
        let mut out = Effects::default();
        out.step(Time::ZERO, &mut next.nodes[id.0 as usize - 1], input);
        let mut events = Vec::new();
        for effect in out.drain() {
            match effect {
                Effect::Send(to, message) if sends => next.network |= 1 << self.number(id, to, message),
                Effect::Event(event) => {
                    if let CommitEvent::GotVote { from, yes: true, .. } = event {
                        next.heard |= 1 << from.0;
                    }
                    events.push(event);
                }
                _ => {}
            }
        }
        (next, events)
    }

    fn number(&mut self, from: NodeId, to: NodeId, message: TwoPhaseMessage) -> u32 {
        let next = self.messages.len() as u32;
        assert!(next < 128, "a set of messages is 128 bits");
        let key = (from, to, message);
        *self.numbers.entry(key.clone()).or_insert_with(|| {
            self.messages.push(key);
            next
        })
    }

    fn project(&self, state: &State) -> Projection {
        let rm_state = state.nodes[..self.participants as usize].iter().map(|node| {
            match (node.branches().branch(self.txn), node.branches().past(self.txn)) {
                (Some(_), _) => "prepared",
                (None, Past::Closed(Close::Committed)) => "committed",
                (None, Past::Closed(_)) => "aborted",
                (None, _) => "working",
            }
        });

        let coordinator = NodeId(self.participants + 1);
        let commit = self.senders(state, |from, body| from == coordinator && *body == Body::Commit) != 0;
        let abort = self.senders(state, |from, body| from == coordinator && *body == Body::Abort) != 0;
        let tm_state = if commit {
            "committed"
        } else if abort {
            "aborted"
        } else {
            "init"
        };

        let yes = self.senders(state, |_, body| matches!(body, Body::VoteYes { .. }));
        (rm_state.collect(), tm_state, state.heard, yes, [commit, abort])
    }

    /// Returns the nodes that have sent a wanted message, one bit per node id.
    fn senders(&self, state: &State, is_wanted: impl Fn(NodeId, &Body) -> bool) -> u16 {
        let mut senders = 0;
        for (number, (from, _, message)) in self.messages.iter().enumerate() {
            let was_sent = state.network >> number & 1 == 1;
            if was_sent && is_wanted(*from, &message.body) {
                senders |= 1 << from.0;
            }
        }
        senders
    }
}

/// A disk is the fold of its records: the model boots from a copy of what was there before the step.
#[test]
fn a_copy_of_the_disk_is_the_fold_of_its_records() {
    let mut out = Effects::<TwoPhase>::default();
    let config = Config::new([NodeId(1)]);
    let node = out.boot(Time::ZERO, NodeId(1), &config, Persistent::default());
    let mut disk = Persistent::default();
    for effect in out.as_slice() {
        if let Effect::Persist(record) = effect {
            disk.apply(record);
        }
    }
    assert_eq!(*node.persistent(), disk);
    assert_eq!(BTreeSet::from([node.persistent().life]), BTreeSet::from([1]));
}
