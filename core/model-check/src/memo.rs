//! `Memo`, the cache of the model checker.
//!
//! Nodes take the same few steps in millions of states of a cluster, so the results of those steps are
//! cached. Each thread has its own results. Shared ones would be computed only once, but then every new state
//! would change reference counts that another core holds.
use std::{
    collections::HashMap,
    fmt,
    hash::{BuildHasherDefault, Hasher},
};

use crate::threads::{Padded, lock, worker};

/// An identity hasher, for keys that are already digests.
#[derive(Default)]
pub(crate) struct IdentityHasher(u64);

impl Hasher for IdentityHasher {
    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = self.0 << 8 | u64::from(*byte);
        }
    }
    #[inline]
    fn write_u64(&mut self, word: u64) {
        self.0 = word;
    }
}

pub(crate) type ByDigest<T> = HashMap<u64, T, BuildHasherDefault<IdentityHasher>>;

/// Caches the results of a pure function by the digest of its arguments. It evicts entries when it grows too
/// large, which affects only speed.
pub(crate) struct Memo<T> {
    caches: Vec<Padded<Cache<T>>>,
    /// The number of results at which a thread's cache is cleared.
    capacity: usize,
}

/// The hash table holds indices into `values`, so that its code is compiled once for all value types.
struct Cache<T> {
    indices: Indices,
    values: Vec<T>,
}

#[derive(Default)]
struct Indices(ByDigest<u32>);

/// Further threads share the caches of the first ones.
pub(crate) const CACHES: usize = 16;

impl Indices {
    fn get(&self, key: u64) -> Option<usize> {
        self.0.get(&key).map(|index| *index as usize)
    }

    fn insert(&mut self, key: u64, index: usize) {
        self.0.insert(key, index as u32);
    }

    fn clear(&mut self) {
        self.0.clear();
    }
}

impl<T: Clone> Memo<T> {
    /// Creates a cache for results that recur throughout a search, such as the steps of one node.
    pub(crate) fn large() -> Self {
        Memo::with_capacity(1 << 18)
    }

    /// Creates a cache for results that depend on all nodes. Those recur mostly among neighbouring states, and
    /// a table that fits the processor's cache is faster than one that holds them all.
    pub(crate) fn small() -> Self {
        Memo::with_capacity(14_000)
    }

    fn with_capacity(capacity: usize) -> Self {
        let mut caches = Vec::with_capacity(CACHES);
        while caches.len() < CACHES {
            caches.push(Padded(Cache { indices: Indices::default(), values: Vec::new() }.into()));
        }
        Memo { caches, capacity }
    }

    pub(crate) fn get_or_insert_with(&self, key: u64, compute: impl FnOnce() -> T) -> T {
        let Padded(cache) = &self.caches[worker() % CACHES];
        let guard = lock(cache);
        if let Some(index) = guard.indices.get(key) {
            return guard.values[index].clone();
        }
        drop(guard);

        // Compute the value outside the lock, so that a panic cannot poison it.
        let value = compute();

        let mut cache = lock(cache);
        if cache.values.len() >= self.capacity {
            cache.indices.clear();
            cache.values.clear();
        }
        let index = cache.values.len();
        cache.indices.insert(key, index);
        cache.values.push(value.clone());
        value
    }
}

impl<T> fmt::Debug for Memo<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Memo")
    }
}
