//! Keys as people type them.
use alloc::{string::String, sync::Arc};
use core::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::Key;

/// The keys from here on are hashes of names.
pub(crate) const FIRST_HASH: Key = 1 << 63;

/// Any text, as the name of a [`Key`]. It is written and read as the text alone.
///
/// A decimal number below 2⁶³ without leading zeros stands for itself. Any other text stands for 2⁶³ plus 63 bits of its SHA-256.
/// Data folders hold these numbers, so the rule must never change.
///
/// ```
/// use synod_kv::Name;
///
/// assert_eq!(Name::from("7").key(), 7);
/// assert_eq!(Name::from("abc").key(), 0xba78_16bf_8f01_cfea);
/// ```
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Name {
    pub(crate) text: Arc<str>,
    key: Key,
}

impl Name {
    pub fn key(&self) -> Key {
        self.key
    }

    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl From<&str> for Name {
    fn from(text: &str) -> Name {
        let is_plain = text == "0" || !text.starts_with(['0', '+']);
        let number = text.parse().ok().filter(|number| is_plain && *number < FIRST_HASH);
        Name { text: text.into(), key: number.unwrap_or_else(|| FIRST_HASH | sha256(text.as_bytes())) }
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text.fmt(f)
    }
}

impl Serialize for Name {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Name, D::Error> {
        String::deserialize(deserializer).map(|text| text.as_str().into())
    }
}

/// The first 64 bits of SHA-256 (FIPS 180-4 §6.2). A library would add several crates to every build of the simulator, and nothing
/// here is secret.
fn sha256(bytes: &[u8]) -> u64 {
    const INITIAL: [u32; 8] = roots_of_primes(2);
    let (blocks, rest) = bytes.as_chunks::<64>();
    let (mut padded, end) = ([0; 128], (rest.len() + 9).next_multiple_of(64));
    padded[..rest.len()].copy_from_slice(rest);
    padded[rest.len()] = 0x80;
    padded[end - 8..end].copy_from_slice(&(8 * bytes.len() as u64).to_be_bytes());
    let [high, low, ..] = blocks.iter().chain(padded[..end].as_chunks().0).fold(INITIAL, compress);
    u64::from(high) << 32 | u64::from(low)
}

fn compress(state: [u32; 8], block: &[u8; 64]) -> [u32; 8] {
    static ROUNDS: [u32; 64] = roots_of_primes(3);
    let mut w = [0; 64];
    let [mut a, mut b, mut c, mut d, mut e, mut f, mut g, mut h] = state;
    for t in 0..64 {
        w[t] = if t < 16 {
            u32::from_be_bytes(block.as_chunks().0[t])
        } else {
            let (x, y): (u32, u32) = (w[t - 15], w[t - 2]);
            let s0 = x.rotate_right(7) ^ x.rotate_right(18) ^ (x >> 3);
            let s1 = y.rotate_right(17) ^ y.rotate_right(19) ^ (y >> 10);
            s0.wrapping_add(s1).wrapping_add(w[t - 16]).wrapping_add(w[t - 7])
        };
        let s0 = a.rotate_right(2) ^ a.rotate_right(13) ^ a.rotate_right(22);
        let s1 = e.rotate_right(6) ^ e.rotate_right(11) ^ e.rotate_right(25);
        let t1 =
            h.wrapping_add(s1).wrapping_add((e & f) ^ (!e & g)).wrapping_add(ROUNDS[t]).wrapping_add(w[t]);
        let t2 = s0.wrapping_add((a & b) ^ (a & c) ^ (b & c));
        (h, g, f, e, d, c, b, a) = (g, f, e, d.wrapping_add(t1), c, b, a, t1.wrapping_add(t2));
    }
    let added = [a, b, c, d, e, f, g, h];
    core::array::from_fn(|at| state[at].wrapping_add(added[at]))
}

/// The constants of SHA-256: the first 32 bits after the point, of the square roots or cube roots of the first primes.
const fn roots_of_primes<const N: usize>(degree: u32) -> [u32; N] {
    let (mut roots, mut found, mut number) = ([0; N], 0, 2u128);
    while found < N {
        let mut divisor = 2;
        while !number.is_multiple_of(divisor) {
            divisor += 1;
        }
        if divisor == number {
            let (mut root, mut bit) = (0u128, 1 << 36);
            while bit > 0 {
                if (root | bit).pow(degree) <= number << (32 * degree) {
                    root |= bit;
                }
                bit >>= 1;
            }
            roots[found] = root as u32;
            found += 1;
        }
        number += 1;
    }
    roots
}
