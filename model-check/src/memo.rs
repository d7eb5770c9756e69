//! `Memo`, a sharded cache that the model checker's threads share.
//!
//! Nodes take the same few steps in millions of states of a cluster, so the results of those steps are
//! cached.
use std::{
    collections::HashMap,
    fmt,
    hash::{BuildHasherDefault, Hasher},
    sync::Mutex,
};

use crate::threads::lock;

/// An identity hasher, for keys that are already digests.
#[derive(Default)]
pub(crate) struct IdentityHasher(u64);

impl Hasher for IdentityHasher {
    fn finish(&self) -> u64 {
        self.0
    }
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = self.0 << 8 | u64::from(*byte);
        }
    }
    fn write_u64(&mut self, word: u64) {
        self.0 = word;
    }
}

pub(crate) type ByDigest<T> = HashMap<u64, T, BuildHasherDefault<IdentityHasher>>;

/// Caches the results of a pure function by the digest of its arguments. It evicts entries when it grows too
/// large, which affects only speed.
pub(crate) struct Memo<T> {
    shards: Vec<Mutex<Shard<T>>>,
}

/// The hash table holds indices into `values`, so that its code is compiled once for all value types.
struct Shard<T> {
    indices: Indices,
    values: Vec<T>,
}

#[derive(Default)]
struct Indices(ByDigest<u32>);

const SHARDS: usize = 64;
/// The capacity of one shard. All shards together hold a quarter of a million results, such as a node's next
/// state and outputs.
const MAX_PER_SHARD: usize = 4_096;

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
    pub(crate) fn new() -> Self {
        let mut shards = Vec::with_capacity(SHARDS);
        while shards.len() < SHARDS {
            shards.push(Mutex::new(Shard { indices: Indices::default(), values: Vec::new() }));
        }
        Memo { shards }
    }

    pub(crate) fn get_or_insert_with(&self, key: u64, compute: impl FnOnce() -> T) -> T {
        // The hash table uses the low bits for its bucket and the top bits for its tag, so shards use the
        // middle.
        let shard = &self.shards[(key >> 32) as usize % SHARDS];
        let guard = lock(shard);
        if let Some(index) = guard.indices.get(key) {
            return guard.values[index].clone();
        }
        drop(guard);

        // Compute the value outside the lock, so that a panic cannot poison it.
        let value = compute();

        let mut shard = lock(shard);
        if shard.values.len() >= MAX_PER_SHARD {
            shard.indices.clear();
            shard.values.clear();
        }
        let index = shard.values.len();
        shard.indices.insert(key, index);
        shard.values.push(value.clone());
        value
    }
}

impl<T> fmt::Debug for Memo<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Memo")
    }
}
