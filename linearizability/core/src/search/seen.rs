//! The configurations that a search entered so far.
//!
//! This is the memo of the linearizability search. An unanswered operation may take effect at any time after
//! its call, or never. Those with the same request are interchangeable, and form a *kind*. A visit that used
//! fewer of each kind is *better*, because it has more choices left. `K` is a bit mask of open operations.
use std::collections::hash_map::Entry;

use crate::{
    hash::{FastMap, FastSet},
    search::{
        bytes::{block, table},
        mask::Mask,
        unanswered::Unanswered,
        window::Kinds,
    },
};

/// The position of a search: the next event, the state, and the open operations that are linearized.
pub(crate) type Configuration<K> = (u32, u32, K);

/// The information about unanswered operations that distinguishes two configurations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Memory {
    /// None: configurations are equal whichever unanswered operations took effect.
    Alike,
    /// How many of each kind remain.
    Left,
    /// How many of each kind were used. A visit that used no fewer than an earlier one is skipped.
    Fewest,
    /// Like `Fewest`, but with the used operations as a bit set in one word.
    Within,
}

pub(crate) struct Seen<K> {
    configurations: Configurations<K>,
    /// The heap size of a mask.
    mask_bytes: usize,
}

enum Configurations<K> {
    /// Ignores which operations without a response took effect on the way.
    Alike(FastSet<Configuration<K>>),
    /// Stores with each configuration how many unanswered operations of each kind remain.
    Left { set: FastSet<(Configuration<K>, Box<[u32]>)>, bytes: usize },
    /// Stores with each configuration how many operations of each kind without a response took effect on the
    /// way. Only the least counts are kept: none has at least as many of every kind as another.
    Fewest { counts: FastMap<Configuration<K>, Vec<Box<[u32]>>>, bytes: usize },
    /// Stores with each configuration the sets of operations without a response that took effect on the way:
    /// the first set, and the others. None is within another.
    Within { sets: FastMap<Configuration<K>, (u64, Vec<u64>)>, bytes: usize },
}

impl<K: Mask> Seen<K> {
    /// The table is not made larger than this before it is needed.
    const ROOM: usize = 1_000;

    pub(crate) fn new(slots: usize, events: usize, memory: Memory) -> Self {
        let configurations = match memory {
            Memory::Alike => {
                let room = events.min(Self::ROOM);
                Configurations::Alike(FastSet::with_capacity_and_hasher(room, Default::default()))
            }
            Memory::Left => Configurations::Left { set: FastSet::default(), bytes: 0 },
            Memory::Fewest => Configurations::Fewest { counts: FastMap::default(), bytes: 0 },
            Memory::Within => Configurations::Within { sets: FastMap::default(), bytes: 0 },
        };
        Seen { configurations, mask_bytes: block(K::empty(slots).heap_bytes()) }
    }

    /// Returns false if this configuration, or a better one, was already visited.
    pub(crate) fn insert(
        &mut self,
        configuration: Configuration<K>,
        unanswered: &Unanswered,
        kinds: &Kinds,
    ) -> bool {
        match &mut self.configurations {
            Configurations::Alike(set) => set.insert(configuration),
            Configurations::Left { set, bytes } => {
                let left = unanswered.left().collect::<Box<[u32]>>();
                let size = block(size_of_val(&*left));
                let is_new = set.insert((configuration, left));
                if is_new {
                    *bytes += size;
                }
                is_new
            }
            Configurations::Fewest { counts, bytes } => {
                let used = unanswered.taken();
                let is_within =
                    |few: &[u32], many: &[u32]| few.iter().zip(many).all(|(few, many)| few <= many);
                let visits = counts.entry(configuration).or_default();
                // An earlier visit that used no more of any kind had all the choices that this one has.
                if visits.iter().any(|fewer| is_within(fewer, used)) {
                    return false;
                }

                let size = |visits: &Vec<Box<[u32]>>| {
                    block(visits.capacity() * size_of::<Box<[u32]>>())
                        + visits.len() * block(size_of_val(used))
                };
                // This visit replaces the earlier ones that used at least as many of every kind.
                *bytes -= size(visits);
                visits.retain(|more| !is_within(used, more));
                visits.push(used.into());
                *bytes += size(visits);
                true
            }
            Configurations::Within { sets, bytes } => {
                // The same rule on bit sets. The first set is stored inline, so a single visit allocates no
                // list.
                let used = kinds.set(unanswered.taken());
                let is_within = |few: u64, many: u64| few & !many == 0;
                let (first, others) = match sets.entry(configuration) {
                    Entry::Occupied(visits) => visits.into_mut(),
                    Entry::Vacant(vacant) => {
                        vacant.insert((used, Vec::new()));
                        return true;
                    }
                };
                if is_within(*first, used) || others.iter().any(|&fewer| is_within(fewer, used)) {
                    return false;
                }

                *bytes -= block(others.capacity() * size_of::<u64>());
                others.retain(|&more| !is_within(used, more));
                if is_within(used, *first) {
                    *first = used;
                } else {
                    others.push(used);
                }
                *bytes += block(others.capacity() * size_of::<u64>());
                true
            }
        }
    }

    /// Returns an estimate of the memory that the configurations take.
    pub(crate) fn bytes(&self) -> usize {
        let (capacity, entry, len, more) = match &self.configurations {
            Configurations::Alike(set) => (set.capacity(), size_of::<Configuration<K>>(), set.len(), 0),
            Configurations::Left { set, bytes } => {
                (set.capacity(), size_of::<(Configuration<K>, Box<[u32]>)>(), set.len(), *bytes)
            }
            Configurations::Fewest { counts, bytes } => {
                let entry = size_of::<(Configuration<K>, Vec<Box<[u32]>>)>();
                (counts.capacity(), entry, counts.len(), *bytes)
            }
            Configurations::Within { sets, bytes } => {
                (sets.capacity(), size_of::<(Configuration<K>, (u64, Vec<u64>))>(), sets.len(), *bytes)
            }
        };
        table(len, capacity, entry) + len * self.mask_bytes + more
    }
}
