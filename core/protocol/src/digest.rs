//! A hasher whose 64 bits are a function of content alone.
use core::hash::Hasher;

/// A fast hasher that gives the same result on every machine and in every build: it widens all integers to 64
/// bits, and reads bytes as little-endian. It does not resist deliberate collisions.
#[derive(Clone, Debug)]
pub struct Digest {
    /// Words alternate between two lanes, so that each multiplication need not wait for the previous one.
    lanes: [u64; 2],
}

impl Digest {
    /// Starts a hash with this seed.
    pub const fn new(seed: u64) -> Digest {
        Digest { lanes: [mix64(seed), mix64(!seed)] }
    }

    /// Adds 64 bits to the hash.
    #[inline(always)]
    pub fn word(&mut self, word: u64) {
        let [turn, other] = self.lanes;
        self.lanes = [other, (turn.rotate_left(26) ^ word).wrapping_mul(0xf135_7aea_2e62_a9c5)];
    }
}

/// Mixes 64 bits with SplitMix64 (Steele, Lea, Flood 2014). It is a bijection in which each input bit flips
/// each output bit half of the time.
#[inline]
pub const fn mix64(x: u64) -> u64 {
    let x = x.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    x ^ (x >> 31)
}

impl Hasher for Digest {
    #[inline]
    fn finish(&self) -> u64 {
        mix64(mix64(self.lanes[0]) ^ self.lanes[1])
    }

    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<8>();
        for word in words {
            self.word(u64::from_le_bytes(*word));
        }
        if !rest.is_empty() {
            // The spare byte holds the length, so that "a" and "a\0" differ.
            let mut word = [0; 8];
            word[..rest.len()].copy_from_slice(rest);
            word[7] = rest.len() as u8;
            self.word(u64::from_le_bytes(word));
        }
    }

    #[inline]
    fn write_u8(&mut self, i: u8) {
        self.word(i.into());
    }
    #[inline]
    fn write_u16(&mut self, i: u16) {
        self.word(i.into());
    }
    #[inline]
    fn write_u32(&mut self, i: u32) {
        self.word(i.into());
    }
    #[inline]
    fn write_u64(&mut self, i: u64) {
        self.word(i);
    }
    #[inline]
    fn write_u128(&mut self, i: u128) {
        self.word(i as u64);
        self.word((i >> 64) as u64);
    }
    #[inline]
    fn write_usize(&mut self, i: usize) {
        self.word(i as u64);
    }
    #[inline]
    fn write_isize(&mut self, i: isize) {
        self.word(i as i64 as u64);
    }
}
