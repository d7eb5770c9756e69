//! A Bloom filter (Bloom, 1970): a set that never denies a key that it holds, and sometimes claims one that
//! it does not.
//!
//! ```
//! use synod_storage::bloom::Bloom;
//!
//! let mut seen = Bloom::new(1_000, 10.0);
//! seen.insert("apple");
//! assert!(seen.contains("apple") && !seen.contains("pear"));
//! assert_eq!(Bloom::from_bytes(&seen.to_bytes()), Some(seen));
//! ```
use std::f64::consts::LN_2;

const MAX_BITS_PER_KEY: f64 = 64.0;

/// The hash is fixed, so a filter has the same bytes on every machine. For the same reason, it does not
/// resist chosen keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bloom {
    bytes: Vec<u8>,
    probes: u8,
}

impl Bloom {
    /// Makes a filter for this many keys, with the best number of probes: `bits_per_key` × ln 2.
    /// `bits_per_key` is clamped to the range from 0 to 64. A filter without bits claims every key.
    pub fn new(keys: usize, bits_per_key: f64) -> Bloom {
        let bits_per_key = bits_per_key.clamp(0.0, MAX_BITS_PER_KEY);
        let length = (keys.max(1) as f64 * bits_per_key / 8.0).ceil() as usize;
        let probes = if length == 0 { 0 } else { ((bits_per_key * LN_2).round() as u8).max(1) };
        Bloom { bytes: vec![0; length], probes }
    }

    /// Adds a key for good. The filter does not grow, so more keys than planned raise its rate of false
    /// positives.
    pub fn insert(&mut self, key: impl AsRef<[u8]>) {
        self.insert_hash(hash(key.as_ref()));
    }

    /// Returns `false` only if the key was never inserted. `true` may be wrong.
    pub fn contains(&self, key: impl AsRef<[u8]>) -> bool {
        self.contains_hash(hash(key.as_ref()))
    }

    /// Inserts a key by its [`hash`].
    #[inline]
    pub fn insert_hash(&mut self, hash: u64) {
        for bit in self.positions(hash) {
            self.bytes[bit / 8] |= 1 << (bit % 8);
        }
    }

    /// Looks a key up by its [`hash`], so that one hash serves many filters.
    #[inline]
    pub fn contains_hash(&self, hash: u64) -> bool {
        self.positions(hash).all(|bit| self.bytes[bit / 8] & (1 << (bit % 8)) != 0)
    }

    /// Two hashes are enough for all probes (Kirsch and Mitzenmacher, 2006). A multiplication maps each probe
    /// to a bit.
    #[inline]
    fn positions(&self, hash: u64) -> impl Iterator<Item = usize> + use<> {
        let step = mix(hash);
        let bits = self.bits() as u128;
        let probe = move |index| hash.wrapping_add(step.wrapping_mul(index));
        (0..u64::from(self.probes)).map(move |index| ((u128::from(probe(index)) * bits) >> 64) as usize)
    }

    /// Returns the filter of the keys of both, or `None` if their sizes or their numbers of probes differ.
    pub fn union(&self, other: &Bloom) -> Option<Bloom> {
        let bytes = self.bytes.iter().zip(&other.bytes).map(|(one, other)| one | other);
        let fits = (self.bits(), self.probes) == (other.bits(), other.probes);
        fits.then(|| Bloom { bytes: bytes.collect(), probes: self.probes })
    }

    /// Returns the size of the filter, which is a multiple of 8, and not the number of set bits.
    #[inline]
    pub fn bits(&self) -> usize {
        self.bytes.len() * 8
    }

    /// Returns the expected rate of false positives with n keys in m bits and k probes: (1 − e^(−kn/m))^k.
    pub fn false_positive_rate(&self, keys: usize) -> f64 {
        let load = f64::from(self.probes) * keys as f64 / self.bits().max(1) as f64;
        (1.0 - (-load).exp()).powi(self.probes.into())
    }

    /// Returns the number of probes in one byte, and then the bits. The bytes have no checksum.
    pub fn to_bytes(&self) -> Vec<u8> {
        [&[self.probes], &self.bytes[..]].concat()
    }

    /// Returns `None` if [`to_bytes`](Bloom::to_bytes) cannot have made these bytes.
    pub fn from_bytes(bytes: &[u8]) -> Option<Bloom> {
        let (&probes, bytes) = bytes.split_first()?;
        ((probes == 0) == bytes.is_empty()).then(|| Bloom { bytes: bytes.into(), probes })
    }
}

/// Hashes a key in little-endian words of eight bytes. The last word has the remaining bytes, and may be
/// empty.
#[inline]
pub fn hash(key: &[u8]) -> u64 {
    let (words, rest) = key.as_chunks();
    let start = (key.len() as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let hash = words.iter().fold(start, |hash, word| mix(hash ^ u64::from_le_bytes(*word)));
    mix(hash ^ rest.iter().rfold(0, |word, &byte| (word << 8) | u64::from(byte)))
}

/// The finaliser of SplitMix64.
#[inline]
fn mix(word: u64) -> u64 {
    let word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}
