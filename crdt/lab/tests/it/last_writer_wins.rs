//! A stateright model of the last-writer-wins register, with the actions of `tla/crdt/Register.tla`.
//!
//! The other replicated types have scopes of `synod check crdt`, but its board has no such register.
use std::collections::{BTreeMap, BTreeSet};

use synod::stateright::{Checker, Model, Property};
use synod_crdt::{LastWriterWins, Lattice, ProcessId};

const REPLICAS: usize = 3;
const MAX_WRITES: usize = 3;

/// The spec's model `medium` has this count too.
#[test]
fn one_of_the_latest_writes_wins_everywhere() {
    let checker = Registers.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 1_083);
}

struct Registers;

/// A write's value: its replica, and the number of earlier writes there.
type Write = (usize, usize);

#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct State {
    registers: [LastWriterWins<Write>; REPLICAS],
    /// The writes that have reached each replica.
    known: [BTreeSet<Write>; REPLICAS],
    /// The writes that the author of each had seen.
    overwrites: BTreeMap<Write, BTreeSet<Write>>,
}

impl State {
    /// Returns the writes that have reached a replica, while none that overwrites them has.
    fn latest(&self, replica: usize) -> Vec<&Write> {
        let known = &self.known[replica];
        known
            .iter()
            .filter(|write| known.iter().all(|other| !self.overwrites[other].contains(write)))
            .collect()
    }

    fn one_latest_write_wins(&self, replica: usize) -> bool {
        let latest = self.latest(replica);
        let winner = self.registers[replica].get();
        let mut alike = (0..REPLICAS).filter(|other| self.known[*other] == self.known[replica]);
        winner.map_or(latest.is_empty(), |winner| latest.contains(&winner))
            && alike.all(|other| self.registers[other].get() == winner)
    }
}

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Write(usize),
    Merge { into: usize, from: usize },
}

impl Model for Registers {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for replica in 0..REPLICAS {
            if state.overwrites.len() < MAX_WRITES {
                actions.push(Action::Write(replica));
            }
            actions.extend((0..REPLICAS).map(|from| Action::Merge { into: replica, from }));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Write(replica) => {
                let write = (replica, state.overwrites.keys().filter(|(by, _)| *by == replica).count());
                next.registers[replica].write(ProcessId(replica as u64), write).expect("the times are small");
                next.known[replica].insert(write);
                next.overwrites.insert(write, state.known[replica].clone());
            }
            Action::Merge { into, from } => {
                next.registers[into].join(&state.registers[from]);
                next.known[into].extend(&state.known[from]);
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("OneLatestWriteWins", |_, state: &State| {
                (0..REPLICAS).all(|replica| state.one_latest_write_wins(replica))
            }),
            Property::sometimes("concurrent writes meet", |_, state: &State| state.latest(0).len() > 1),
        ]
    }
}
