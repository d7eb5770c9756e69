//! Synod's add-wins set and its map of registers beside those of crdts: the cost of one change among many
//! elements.
mod replicas;

use std::cell::{LazyCell, RefCell};

use criterion::{Criterion, Throughput::Elements};

use crate::{cpu_time::CpuTime, group::Group};
use replicas::{Map, PeerMap, PeerSet, Replicated, Set, key};

/// One iteration makes this many changes, because reading the clock takes as long as a single change.
const CHANGES: u64 = 1_000;

pub fn benches(criterion: &mut Criterion<CpuTime>) {
    let group = &mut Group::new(criterion, "crdt");
    for size in [1_000, 1_000_000] {
        compare::<Set, PeerSet>(group, "set", size);
        compare::<Map, PeerMap>(group, "map", size);
    }
}

fn compare<Ours: Replicated, Peer: Replicated>(group: &mut Group<'_>, kind: &str, size: u64) {
    let ours = LazyCell::new(|| RefCell::new(Pair::<Ours>::new(size)));
    let peer = LazyCell::new(|| RefCell::new(Pair::<Peer>::new(size)));
    for (name, phase) in [
        ("add", Phase::Add),
        ("merge-add", Phase::MergeAdd),
        ("lookup", Phase::Lookup),
        ("remove", Phase::Remove),
        ("merge-remove", Phase::MergeRemove),
    ] {
        measure(group, &format!("{kind}-{size}-{name}/synod"), phase, || &*ours);
        measure(group, &format!("{kind}-{size}-{name}/crdts"), phase, || &*peer);
    }
}

fn measure<'a, R: Replicated + 'a>(
    group: &mut Group<'_>,
    name: &str,
    phase: Phase,
    pair: impl Fn() -> &'a RefCell<Pair<R>>,
) {
    let at_phase = || {
        let mut pair = pair().borrow_mut();
        while pair.next != phase {
            pair.step();
        }
        pair
    };
    group.bench_with_setup(name, Elements(CHANGES), at_phase, |pair| pair.step(), |pair| pair.check(phase));
}

/// The phases form a cycle that leaves the replicas at their size, so large replicas are built only once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Add,
    MergeAdd,
    Lookup,
    Remove,
    MergeRemove,
}

/// The local replica makes changes, and the remote one merges them.
struct Pair<R: Replicated> {
    local: R,
    remote: R,
    messages: Vec<R::Message>,
    next: Phase,
    /// The number of this cycle's first key. Each cycle takes new keys, whose places are not in the
    /// processor's cache.
    first: u64,
    /// How many keys this cycle's lookup found.
    found: usize,
}

impl<R: Replicated> Pair<R> {
    fn new(size: u64) -> Self {
        let (local, remote) = (R::filled(size), R::filled(size));
        Pair { local, remote, messages: Vec::new(), next: Phase::Add, first: size, found: 0 }
    }

    fn step(&mut self) {
        self.next = match self.next {
            Phase::Add => {
                (self.first, self.found) = (self.first + CHANGES, 0);
                self.messages.extend(keys(self.first).map(|key| self.local.put(1, key)));
                Phase::MergeAdd
            }
            Phase::MergeAdd => {
                self.merge();
                Phase::Lookup
            }
            Phase::Lookup => {
                self.found = self.count(&self.remote);
                Phase::Remove
            }
            Phase::Remove => {
                self.messages.extend(keys(self.first).map(|key| self.local.remove(1, key)));
                Phase::MergeRemove
            }
            Phase::MergeRemove => {
                self.merge();
                Phase::Add
            }
        };
    }

    fn merge(&mut self) {
        self.messages.drain(..).for_each(|message| self.remote.hear(message));
    }

    fn count(&self, replica: &R) -> usize {
        keys(self.first).filter(|key| replica.has(*key)).count()
    }

    fn check(&self, done: Phase) {
        const ALL: usize = CHANGES as usize;
        let expected = match done {
            Phase::Add => (ALL, 0, 0),
            Phase::MergeAdd => (ALL, ALL, 0),
            Phase::Lookup => (ALL, ALL, ALL),
            Phase::Remove => (0, ALL, ALL),
            Phase::MergeRemove => (0, 0, ALL),
        };
        assert_eq!(
            (self.count(&self.local), self.count(&self.remote), self.found),
            expected,
            "after {done:?}"
        );
    }
}

fn keys(first: u64) -> impl Iterator<Item = u64> {
    (first..first + CHANGES).map(key)
}
