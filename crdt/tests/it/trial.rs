//! The driver of the property tests. Three replicas of a CRDT make random updates, and exchange states and
//! deltas in any order. After each step, the visible value is compared with a reference model.
use std::{collections::BTreeSet, fmt::Debug};

use proptest::{prelude::*, sample::Index, strategy::ValueTree, test_runner::TestRunner};
use serde::{Serialize, de::DeserializeOwned};
use synod_crdt::{
    Lattice, ProcessId,
    laws::{check_joins, check_lattice},
};

pub(crate) const REPLICAS: usize = 3;

/// A CRDT with its reference model. `arrived` holds the indices, in the `Run`, of the updates that a replica
/// has received.
pub(crate) trait Modelled: Lattice + Debug + Serialize + DeserializeOwned {
    type Op: Clone + Debug;
    /// The visible value.
    type Reading: PartialEq + Debug;

    /// Makes the update as this replica, and returns its delta.
    fn execute(&mut self, replica: ProcessId, op: &Self::Op) -> Self;
    fn read(&self) -> Self::Reading;

    /// Does this update replace or remove what the earlier one put there, if it has seen that?
    fn replaces(_: &Self::Op, _: &Self::Op) -> bool {
        false
    }
    /// Returns the value that the type's definition gives for these updates.
    fn expected(run: &Run<Self::Op>, arrived: &BTreeSet<usize>) -> Self::Reading;

    /// Whether a delta is invisible until those that it refers to have arrived. If so, `Step::Delta` is
    /// skipped.
    const DELTAS_NEED_THEIR_CAUSES: bool = false;
}

/// All updates of a run, by number.
pub(crate) struct Run<Op>(pub Vec<Update<Op>>);

pub(crate) struct Update<Op> {
    pub replica: ProcessId,
    pub op: Op,
    /// The Lamport time of the update.
    pub time: u64,
    /// The indices of the earlier updates that this one overwrote or removed.
    pub ended: BTreeSet<usize>,
}

impl<Op> Run<Op> {
    /// Returns the arrived updates that no arrived update has overwritten or removed, with their indices.
    pub(crate) fn effective<'a>(
        &'a self,
        arrived: &'a BTreeSet<usize>,
    ) -> impl Iterator<Item = (usize, &'a Update<Op>)> {
        let has_ended = |update: &usize| arrived.iter().any(|later| self.0[*later].ended.contains(update));
        arrived.iter().filter(move |update| !has_ended(update)).map(|update| (*update, &self.0[*update]))
    }

    pub(crate) fn arrived<'a>(
        &'a self,
        arrived: &'a BTreeSet<usize>,
    ) -> impl Iterator<Item = &'a Update<Op>> {
        arrived.iter().map(|update| &self.0[*update])
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Step<Op> {
    Update {
        replica: usize,
        op: Op,
    },
    /// A delta arrives, perhaps for the second time.
    Delta {
        to: usize,
        which: Index,
    },
    State {
        from: usize,
        to: usize,
    },
}

pub(crate) fn steps<Op: Clone + Debug + 'static>(
    op: impl Strategy<Value = Op> + 'static,
) -> impl Strategy<Value = Vec<Step<Op>>> {
    more_steps(op, 24)
}

pub(crate) fn more_steps<Op: Clone + Debug + 'static>(
    op: impl Strategy<Value = Op> + 'static,
    max: usize,
) -> impl Strategy<Value = Vec<Step<Op>>> {
    let replica = || 0..REPLICAS;
    let step = prop_oneof![
        3 => (replica(), op).prop_map(|(replica, op)| Step::Update { replica, op }),
        2 => (replica(), any::<Index>()).prop_map(|(to, which)| Step::Delta { to, which }),
        1 => (replica(), replica()).prop_map(|(from, to)| Step::State { from, to }),
    ];
    prop::collection::vec(step, 0..max)
}

pub(crate) fn joined<T: Lattice>(a: &T, b: &T) -> T {
    let mut both = a.clone();
    both.join(b);
    both
}

pub(crate) fn check<T: Modelled>(steps: Vec<Step<T::Op>>) -> Result<(), TestCaseError> {
    let mut states = vec![T::default(); REPLICAS];
    let mut arrived = vec![BTreeSet::new(); REPLICAS];
    let mut deltas: Vec<T> = Vec::new();
    let mut run: Run<T::Op> = Run(Vec::new());

    for step in steps {
        let (Step::Update { replica: at, .. } | Step::Delta { to: at, .. } | Step::State { to: at, .. }) =
            step;
        let before = states[at].clone();
        match step {
            Step::Update { replica, op } => {
                let id = ProcessId(replica as u64 + 1);
                let delta = states[replica].execute(id, &op);
                prop_assert_eq!(&joined(&before, &delta), &states[replica], "an update joins its delta");
                deltas.push(delta);

                // The model records which earlier updates this one replaces.
                let seen = &arrived[replica];
                let ended = run.effective(seen).filter(|(_, earlier)| T::replaces(&op, &earlier.op));
                let ended = ended.map(|(update, _)| update).collect();
                let time = 1 + run.arrived(seen).map(|update| update.time).max().unwrap_or(0);
                arrived[replica].insert(run.0.len());
                run.0.push(Update { replica: id, op, time, ended });
            }
            Step::Delta { to, which } if !deltas.is_empty() && !T::DELTAS_NEED_THEIR_CAUSES => {
                let which = which.index(deltas.len());
                states[to].join(&deltas[which]);
                arrived[to].insert(which);
            }
            Step::Delta { .. } => continue,
            Step::State { from, to } => {
                let other = states[from].clone();
                states[to].receive(ProcessId(to as u64 + 1), &other).expect("each number is used once");
                let known = arrived[from].clone();
                arrived[to].extend(known);
            }
        }

        prop_assert_eq!(states[at].read(), T::expected(&run, &arrived[at]));
        prop_assert_eq!(&joined(&states[at], &before), &states[at], "a state only grows");
    }
    check_joins([&states[0], &states[1], &states[2]])?;
    prop_assert_eq!(&joined(&states[0], &T::default()), &states[0], "nothing is the least state");

    // Replicas that have all updates are equal, however the updates arrived.
    let all = states.iter().fold(T::default(), |all, state| joined(&all, state));
    let by_deltas = deltas.iter().rev().fold(T::default(), |all, delta| joined(&all, delta));
    prop_assert_eq!(&by_deltas, &all, "all deltas come to the state");
    prop_assert_eq!(all.read(), T::expected(&run, &(0..run.0.len()).collect()));

    let json = serde_json::to_string(&all).expect("plain data");
    prop_assert_eq!(serde_json::from_str::<T>(&json).expect("it was written"), all);
    Ok(())
}

/// Checks every law with `check_lattice`, under some changes that the strategy draws.
pub(crate) fn assert_keeps_the_laws<T: Modelled>(op: impl Strategy<Value = T::Op>) {
    let ops = prop::collection::vec(op, 24).new_tree(&mut TestRunner::deterministic()).expect("no filter");
    let update = |state: &mut T, replica, op: &T::Op| Ok(state.execute(replica, op));
    let reload = |state: &T| serde_json::to_vec(state).and_then(|json| serde_json::from_slice(&json));
    check_lattice(&ops.current(), update, reload).unwrap();
}
