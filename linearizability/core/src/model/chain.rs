//! A persistent list.
use std::{
    fmt,
    hash::{Hash, Hasher},
    sync::Arc,
};

use crate::{Value, hash::WordHasher};

/// A sequence that grows and shrinks at one end; copies share what they have in common.
///
/// A search keeps thousands of versions of a stack or a log. Each costs one node, and two versions are
/// compared only down to the first node that they share.
#[derive(Clone, Default)]
pub struct Chain(Option<Arc<Node>>);

struct Node {
    last: Value,
    rest: Chain,
    /// The number of elements up to and including `last`.
    length: usize,
    /// The hash of all those elements, so that hashing a chain takes constant time.
    hash: u64,
}

impl Chain {
    /// Returns a copy with `last` appended.
    pub fn push(&self, last: Value) -> Chain {
        let mut hasher = WordHasher::default();
        (self.hash_word(), &last).hash(&mut hasher);
        let length = self.len() + 1;
        let hash = hasher.finish();
        Chain(Some(Arc::new(Node { last, rest: self.clone(), length, hash })))
    }

    /// Returns a copy without the last element, and that element.
    pub fn pop(&self) -> Option<(Chain, &Value)> {
        self.0.as_ref().map(|node| (node.rest.clone(), &node.last))
    }

    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.0.as_ref().map_or(0, |node| node.length)
    }

    /// Returns whether the chain is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Returns the elements, last one first.
    pub(crate) fn iter_from_last(&self) -> impl Iterator<Item = &Value> {
        let mut next = self.0.as_ref();
        std::iter::from_fn(move || {
            let node = next?;
            next = node.rest.0.as_ref();
            Some(&node.last)
        })
    }

    /// Returns the elements, first one first.
    pub fn to_vec(&self) -> Vec<Value> {
        let mut values = self.iter_from_last().cloned().collect::<Vec<_>>();
        values.reverse();
        values
    }

    fn hash_word(&self) -> u64 {
        self.0.as_ref().map_or(0, |node| node.hash)
    }
}

impl PartialEq for Chain {
    fn eq(&self, other: &Self) -> bool {
        let mut mine = self;
        let mut theirs = other;
        loop {
            match (&mine.0, &theirs.0) {
                (None, None) => return true,
                // From a shared node on, the chains are identical.
                (Some(a), Some(b)) if Arc::ptr_eq(a, b) => return true,
                // Different hashes or lengths rule out equality at once. Equal hashes may be a collision, so
                // the rest is still compared.
                (Some(a), Some(b)) if a.hash == b.hash && a.length == b.length && a.last == b.last => {
                    mine = &a.rest;
                    theirs = &b.rest;
                }
                _ => return false,
            }
        }
    }
}

impl Eq for Chain {}

impl Hash for Chain {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.hash_word());
    }
}

/// Frees the nodes in a loop, because the default recursive drop would overflow the stack on a long chain.
impl Drop for Chain {
    fn drop(&mut self) {
        let mut next = self.0.take();
        while let Some(node) = next {
            match Arc::try_unwrap(node) {
                Ok(mut node) => next = node.rest.0.take(),
                // Another chain shares this node, and keeps the rest alive.
                Err(_) => return,
            }
        }
    }
}

impl fmt::Debug for Chain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.to_vec()).finish()
    }
}
