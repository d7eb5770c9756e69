//! The Merkle tree of RFC 9162 (Certificate Transparency), §2.1, with proofs of inclusion and of consistency.
//!
//! ```
//! use synod_byzantine::merkle::{Tree, leaf_hash, verify_consistency, verify_inclusion};
//!
//! let (old, new) = (Tree::new(["a", "b", "c"]), Tree::new(["a", "b", "c", "d", "e"]));
//! assert!(verify_inclusion(leaf_hash(b"d"), 3, 5, &new.inclusion_proof(3).unwrap(), new.root()));
//! assert!(verify_consistency(3, 5, &new.consistency_proof(3).unwrap(), old.root(), new.root()));
//! ```
//!
//! A proof does not authenticate the size of its tree. A signature on a root must therefore cover the size as
//! well.
use alloc::{string::String, vec, vec::Vec};
use core::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use sha2::{Digest, Sha256};

/// A SHA-256 hash. It is written as 64 hexadecimal digits, and shown by the first eight.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Hash(pub [u8; 32]);

/// The hashes of all levels of a tree, so that a proof takes logarithmic time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Tree {
    /// The leaves come first. The last node of a level moves up unchanged if it has no sibling, which gives
    /// the RFC's split at the greatest power of two.
    levels: Vec<Vec<Hash>>,
}

/// Hashes an entry. The prefixes 0 and 1 keep an inner node from passing as a leaf.
pub fn leaf_hash(entry: &[u8]) -> Hash {
    Hash::of(&[&[0], entry])
}

fn node_hash(left: Hash, right: Hash) -> Hash {
    Hash::of(&[&[1], &left.0, &right.0])
}

impl Tree {
    /// Builds the tree of these entries (§2.1.1).
    pub fn new(entries: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Tree {
        let mut levels: Vec<Vec<Hash>> = vec![entries.into_iter().map(|it| leaf_hash(it.as_ref())).collect()];
        while let Some(level) = levels.last().filter(|level| level.len() > 1) {
            let (pairs, rest) = level.as_chunks();
            let parents = pairs.iter().map(|[left, right]| node_hash(*left, *right));
            levels.push(parents.chain(rest.iter().copied()).collect());
        }
        Tree { levels }
    }

    /// Returns the number of entries.
    pub fn size(&self) -> u64 {
        self.levels[0].len() as u64
    }

    /// Returns the root. That of an empty tree is the hash of no bytes.
    pub fn root(&self) -> Hash {
        self.levels.last().and_then(|top| top.first()).copied().unwrap_or_else(|| Hash::of(&[]))
    }

    /// Proves that the entry with this index, counted from 0, is in the tree (§2.1.3.1). `None` means that
    /// there is no such entry.
    pub fn inclusion_proof(&self, index: u64) -> Option<Vec<Hash>> {
        (index < self.size()).then(|| self.siblings(0, index as usize).collect())
    }

    /// Proves that the tree of the first `old_size` entries is a prefix of this one (§2.1.4.1). `None`:
    /// `old_size` is 0 or too large.
    pub fn consistency_proof(&self, old_size: u64) -> Option<Vec<Hash>> {
        if old_size == 0 || old_size >= self.size() {
            return (old_size > 0 && old_size == self.size()).then(Vec::new);
        }
        // The proof is the path from the last complete subtree of the old tree. The verifier has that subtree
        // if it is the old root.
        let level = old_size.trailing_zeros() as usize;
        let index = (old_size >> level) as usize - 1;
        let start = (index > 0).then(|| self.levels[level][index]);
        Some(start.into_iter().chain(self.siblings(level, index)).collect())
    }

    fn siblings(&self, level: usize, index: usize) -> impl Iterator<Item = Hash> {
        let above = self.levels[level..].iter().enumerate();
        above.filter_map(move |(height, nodes)| nodes.get((index >> height) ^ 1).copied())
    }
}

/// Checks that the leaf has this index in the tree of this size and root (§2.1.3.2).
pub fn verify_inclusion(leaf: Hash, index: u64, size: u64, proof: &[Hash], root: Hash) -> bool {
    implied_root(leaf, index, size, proof) == Some(root)
}

/// Returns the root that a proof of inclusion leads to. `None` means that no tree of this size has such a
/// proof.
pub(crate) fn implied_root(leaf: Hash, index: u64, size: u64, proof: &[Hash]) -> Option<Hash> {
    (index < size).then(|| climb(leaf, index, size - 1, proof))?.map(|(_, whole)| whole)
}

/// Checks that the old tree is a prefix of the new one (§2.1.4.2). An empty old tree is refused, because it
/// would fit any tree.
pub fn verify_consistency(old_size: u64, new_size: u64, proof: &[Hash], old: Hash, new: Hash) -> bool {
    if old_size == 0 || old_size >= new_size {
        return old_size > 0 && old_size == new_size && proof.is_empty() && old == new;
    }
    let (start, path) = match proof.split_first() {
        _ if old_size.is_power_of_two() => (old, proof),
        Some((start, path)) => (*start, path),
        None => return false,
    };
    let level = old_size.trailing_zeros();
    climb(start, (old_size - 1) >> level, (new_size - 1) >> level, path) == Some((old, new))
}

/// Climbs from a node to the root; `last` is the index of the last node on its level. Returns the root of the
/// tree that ends with the node, and that of the whole tree. `None` means that the path has the wrong length.
fn climb(node: Hash, mut index: u64, mut last: u64, path: &[Hash]) -> Option<(Hash, Hash)> {
    let mut prefix = node;
    let mut whole = node;
    let mut path = path.iter();
    while last > 0 {
        if index % 2 == 1 {
            let left = *path.next()?;
            prefix = node_hash(left, prefix);
            whole = node_hash(left, whole);
        } else if index < last {
            whole = node_hash(whole, *path.next()?);
        }
        index /= 2;
        last /= 2;
    }
    path.next().is_none().then_some((prefix, whole))
}

impl Hash {
    /// Hashes the concatenation of these parts.
    pub fn of(parts: &[&[u8]]) -> Hash {
        let mut hasher = Sha256::new();
        for part in parts {
            hasher.update(part);
        }
        Hash(hasher.finalize().into())
    }

    /// Reads 64 hexadecimal digits.
    pub fn from_hex(text: &str) -> Option<Hash> {
        let mut bytes = [0; 32];
        let digit = |byte: u8| char::from(byte).to_digit(16);
        for (byte, [high, low]) in bytes.iter_mut().zip(text.as_bytes().as_chunks().0) {
            *byte = (digit(*high)? << 4 | digit(*low)?) as u8;
        }
        (text.len() == 64).then_some(Hash(bytes))
    }

    /// Returns all 64 digits.
    pub fn to_hex(self) -> String {
        let digit = |nibble: u8| char::from(b"0123456789abcdef"[usize::from(nibble)]);
        self.0.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
    }
}

impl fmt::Debug for Hash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for byte in &self.0[..4] {
            write!(f, "{byte:02x}")?;
        }
        Ok(())
    }
}

impl Serialize for Hash {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.to_hex())
    }
}

impl<'de> Deserialize<'de> for Hash {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Hash, D::Error> {
        let text = String::deserialize(deserializer)?;
        Hash::from_hex(&text).ok_or_else(|| D::Error::custom("a hash has 64 hexadecimal digits"))
    }
}
