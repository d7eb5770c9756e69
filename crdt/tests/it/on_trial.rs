//! A reference model of each CRDT, for the property tests.
use std::collections::{BTreeMap, BTreeSet};

use synod_crdt::{
    AddWinsSet, Causal, DisableWinsFlag, EnableWinsFlag, GCounter, LamportStamp, LastWriterWins, MovableTree,
    MultiValueRegister, ObservedRemoveMap, PnCounter, ProcessId, RemoveWinsSet, Rule, Sequence, TwoPhaseSet,
};

use crate::trial::{Modelled, Run, Update};

const CANNOT_OVERFLOW: &str = "few updates";

/// Returns the updates that a counter's value includes. A delta carries its replica's running total, so it
/// implies that replica's earlier updates of the same total.
fn counted<'a, Op>(
    run: &'a Run<Op>,
    arrived: &'a BTreeSet<usize>,
    is_same_total: impl Fn(&Op, &Op) -> bool + 'a,
) -> impl Iterator<Item = &'a Update<Op>> {
    run.0.iter().enumerate().filter_map(move |(number, update)| {
        let includes =
            |later: &Update<Op>| later.replica == update.replica && is_same_total(&later.op, &update.op);
        arrived.range(number..).any(|later| includes(&run.0[*later])).then_some(update)
    })
}

impl Modelled for GCounter {
    type Op = u8;
    type Reading = u128;
    fn execute(&mut self, replica: ProcessId, by: &u8) -> Self {
        self.increment(replica, u64::from(*by)).expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> u128 {
        self.value()
    }
    fn expected(run: &Run<u8>, arrived: &BTreeSet<usize>) -> u128 {
        counted(run, arrived, |_, _| true).map(|update| u128::from(update.op)).sum()
    }
}

impl Modelled for PnCounter {
    type Op = i8;
    type Reading = i128;
    fn execute(&mut self, replica: ProcessId, by: &i8) -> Self {
        self.add(replica, i64::from(*by)).expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> i128 {
        self.value()
    }
    fn expected(run: &Run<i8>, arrived: &BTreeSet<usize>) -> i128 {
        counted(run, arrived, |later, by| (*later < 0) == (*by < 0)).map(|update| i128::from(update.op)).sum()
    }
}

impl Modelled for BTreeSet<u8> {
    type Op = u8;
    type Reading = BTreeSet<u8>;
    fn execute(&mut self, _: ProcessId, element: &u8) -> Self {
        self.insert(*element);
        BTreeSet::from([*element])
    }
    fn read(&self) -> BTreeSet<u8> {
        self.clone()
    }
    fn expected(run: &Run<u8>, arrived: &BTreeSet<usize>) -> BTreeSet<u8> {
        run.arrived(arrived).map(|update| update.op).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SetOp {
    Add(u8),
    Remove(u8),
    Clear,
}
use SetOp::{Add, Clear, Remove};

impl SetOp {
    fn concerns(self, element: u8) -> bool {
        matches!(self, Add(named) | Remove(named) if named == element) || self == Clear
    }
}

impl Modelled for TwoPhaseSet<u8> {
    type Op = SetOp;
    type Reading = BTreeSet<u8>;
    fn execute(&mut self, _: ProcessId, op: &SetOp) -> Self {
        match *op {
            Add(element) => self.add(element),
            Remove(element) => self.remove(element),
            Clear => Self::default(),
        }
    }
    fn read(&self) -> BTreeSet<u8> {
        self.iter().copied().collect()
    }
    fn expected(run: &Run<SetOp>, arrived: &BTreeSet<usize>) -> BTreeSet<u8> {
        let is = |op| run.arrived(arrived).any(|update| update.op == op);
        (0..=u8::MAX).filter(|element| is(Add(*element)) && !is(Remove(*element))).collect()
    }
}

impl Modelled for Causal<AddWinsSet<u8>> {
    type Op = SetOp;
    type Reading = BTreeSet<u8>;
    fn execute(&mut self, replica: ProcessId, op: &SetOp) -> Self {
        let change = |set: &AddWinsSet<u8>, dot| match op {
            Add(element) => set.add(*element, dot),
            Remove(element) => set.remove(element),
            Clear => set.clear(),
        };
        self.update(replica, change).expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> BTreeSet<u8> {
        AddWinsSet::iter(Causal::read(self)).copied().collect()
    }
    fn replaces(op: &SetOp, earlier: &SetOp) -> bool {
        matches!(earlier, Add(element) if op.concerns(*element))
    }
    /// There is an addition that no arrived update had seen and removed.
    fn expected(run: &Run<SetOp>, arrived: &BTreeSet<usize>) -> BTreeSet<u8> {
        let added = |op| if let Add(element) = op { Some(element) } else { None };
        run.effective(arrived).filter_map(|(_, update)| added(update.op)).collect()
    }
}

impl Modelled for Causal<RemoveWinsSet<u8>> {
    type Op = SetOp;
    type Reading = BTreeSet<u8>;
    fn execute(&mut self, replica: ProcessId, op: &SetOp) -> Self {
        let change = |set: &RemoveWinsSet<u8>, dot| match op {
            Add(element) => set.add(*element, dot),
            Remove(element) => set.remove(*element, dot),
            Clear => Causal::default(),
        };
        self.update(replica, change).expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> BTreeSet<u8> {
        RemoveWinsSet::iter(Causal::read(self)).copied().collect()
    }
    fn replaces(op: &SetOp, earlier: &SetOp) -> bool {
        matches!(earlier, Add(element) | Remove(element) if *op != Clear && op.concerns(*element))
    }
    /// Of the latest updates of an element, which had not seen each other, all are additions.
    fn expected(run: &Run<SetOp>, arrived: &BTreeSet<usize>) -> BTreeSet<u8> {
        let is = |op| run.effective(arrived).any(|(_, update)| update.op == op);
        (0..=u8::MAX).filter(|element| is(Add(*element)) && !is(Remove(*element))).collect()
    }
}

impl Modelled for LastWriterWins<u8> {
    type Op = u8;
    type Reading = Option<u8>;
    fn execute(&mut self, replica: ProcessId, value: &u8) -> Self {
        self.write(replica, *value).expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> Option<u8> {
        self.get().copied()
    }
    fn expected(run: &Run<u8>, arrived: &BTreeSet<usize>) -> Option<u8> {
        run.arrived(arrived).max_by_key(|update| (update.time, update.replica)).map(|update| update.op)
    }
}

impl Modelled for Causal<MultiValueRegister<u8>> {
    type Op = u8;
    /// By value, with how often it was written at the same time.
    type Reading = BTreeMap<u8, usize>;
    fn execute(&mut self, replica: ProcessId, value: &u8) -> Self {
        self.update(replica, |register, dot| register.write(*value, dot)).expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> BTreeMap<u8, usize> {
        tally(Causal::read(self).values().copied())
    }
    fn replaces(_: &u8, _: &u8) -> bool {
        true
    }
    fn expected(run: &Run<u8>, arrived: &BTreeSet<usize>) -> BTreeMap<u8, usize> {
        tally(run.effective(arrived).map(|(_, update)| update.op))
    }
}

fn tally<T: Ord>(values: impl Iterator<Item = T>) -> BTreeMap<T, usize> {
    let mut tally = BTreeMap::new();
    for value in values {
        *tally.entry(value).or_default() += 1;
    }
    tally
}

/// The operation `true` enables the flag, and `false` disables it.
impl Modelled for Causal<EnableWinsFlag> {
    type Op = bool;
    type Reading = bool;
    fn execute(&mut self, replica: ProcessId, enables: &bool) -> Self {
        self.update(replica, |flag, dot| if *enables { flag.enable(dot) } else { flag.disable() })
            .expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> bool {
        Causal::read(self).is_enabled()
    }
    fn replaces(_: &bool, earlier: &bool) -> bool {
        *earlier
    }
    fn expected(run: &Run<bool>, arrived: &BTreeSet<usize>) -> bool {
        run.effective(arrived).any(|(_, update)| update.op)
    }
}

impl Modelled for Causal<DisableWinsFlag> {
    type Op = bool;
    type Reading = bool;
    fn execute(&mut self, replica: ProcessId, enables: &bool) -> Self {
        self.update(replica, |flag, dot| if *enables { flag.enable() } else { flag.disable(dot) })
            .expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> bool {
        Causal::read(self).is_enabled()
    }
    fn replaces(_: &bool, earlier: &bool) -> bool {
        !*earlier
    }
    fn expected(run: &Run<bool>, arrived: &BTreeSet<usize>) -> bool {
        run.effective(arrived).all(|(_, update)| update.op)
    }
}

/// A map of maps of registers: writes at a path of two keys, and removals of a key on either level.
pub(crate) type Nested = ObservedRemoveMap<u8, ObservedRemoveMap<u8, MultiValueRegister<u8>>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MapOp {
    Write(u8, u8, u8),
    RemoveInner(u8, u8),
    RemoveOuter(u8),
}

impl Modelled for Causal<Nested> {
    type Op = MapOp;
    type Reading = BTreeMap<(u8, u8, u8), usize>;
    fn execute(&mut self, replica: ProcessId, op: &MapOp) -> Self {
        let change = |map: &Nested, dot| match *op {
            MapOp::Write(outer, inner, value) => {
                map.update(outer, |map| map.update(inner, |register| register.write(value, dot)))
            }
            MapOp::RemoveInner(outer, inner) => map.update(outer, |map| map.remove(&inner)),
            MapOp::RemoveOuter(outer) => map.remove(&outer),
        };
        self.update(replica, change).expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> Self::Reading {
        let inner =
            Causal::read(self).iter().flat_map(|(outer, map)| map.iter().map(move |entry| (*outer, entry)));
        tally(inner.flat_map(|(outer, (inner, register))| {
            register.values().map(move |value| (outer, *inner, *value))
        }))
    }
    fn replaces(op: &MapOp, earlier: &MapOp) -> bool {
        let MapOp::Write(outer, inner, _) = *earlier else { return false };
        match *op {
            MapOp::Write(o, i, _) | MapOp::RemoveInner(o, i) => (o, i) == (outer, inner),
            MapOp::RemoveOuter(o) => o == outer,
        }
    }
    fn expected(run: &Run<MapOp>, arrived: &BTreeSet<usize>) -> Self::Reading {
        tally(run.effective(arrived).filter_map(|(_, update)| match update.op {
            MapOp::Write(outer, inner, value) => Some((outer, inner, value)),
            _ => None,
        }))
    }
}

/// A child, and its new parent.
impl Modelled for MovableTree<u8, ()> {
    type Op = (u8, u8);
    type Reading = BTreeMap<u8, u8>;
    fn execute(&mut self, replica: ProcessId, (child, parent): &(u8, u8)) -> Self {
        self.put(replica, *child, *parent, ()).expect(CANNOT_OVERFLOW)
    }
    fn read(&self) -> BTreeMap<u8, u8> {
        let parents: BTreeMap<u8, u8> =
            (0..8).filter_map(|child| Some((child, *self.parent(&child)?.0))).collect();
        for child in parents.keys() {
            assert!(self.ancestors(child).take(9).count() <= 8, "a ring above {child}: {parents:?}");
        }
        parents
    }
    /// All moves that arrived, one after the other by their stamps, without those that would make a cycle.
    fn expected(run: &Run<(u8, u8)>, arrived: &BTreeSet<usize>) -> BTreeMap<u8, u8> {
        let stamp = |update: &Update<_>| LamportStamp { time: update.time, process: update.replica };
        let moves: BTreeMap<_, _> = run.arrived(arrived).map(|update| (stamp(update), update.op)).collect();
        let mut parents = BTreeMap::new();
        for (child, parent) in moves.into_values() {
            let mut above = Some(parent);
            while above.is_some_and(|node| node != child) {
                above = above.and_then(|node| parents.get(&node).copied());
            }
            if above.is_none() {
                parents.insert(child, parent);
            }
        }
        parents
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ListOp {
    /// The position, in 256ths of the length, and the value.
    Insert(u8, u8),
    Delete(u8),
}

/// This tests the updates and the laws. `sequences.rs` tests the resulting order.
impl<R: Rule> Modelled for Sequence<u8, R> {
    type Op = ListOp;
    type Reading = ();
    const DELTAS_NEED_THEIR_CAUSES: bool = true;
    fn execute(&mut self, replica: ProcessId, op: &ListOp) -> Self {
        let at = |share: u8, count: usize| usize::from(share) * count / 256;
        let mut expected: Vec<u8> = self.iter().copied().collect();
        let delta = match *op {
            ListOp::Insert(share, value) => {
                let index = at(share, self.len() + 1);
                expected.insert(index, value);
                self.insert(replica, index, value).expect(CANNOT_OVERFLOW)
            }
            ListOp::Delete(_) if self.is_empty() => Self::default(),
            ListOp::Delete(share) => {
                let index = at(share, self.len());
                expected.remove(index);
                self.delete(index).expect(CANNOT_OVERFLOW)
            }
        };
        assert!(self.iter().eq(&expected), "as in any list");
        delta
    }
    fn read(&self) {}
    fn expected(_: &Run<ListOp>, _: &BTreeSet<usize>) {}
}
