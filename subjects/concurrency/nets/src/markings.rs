//! A set of packed markings, numbered in the order of their insertion.

/// Every place takes the same number of bits, a power of two, so that no place spans two words.
pub(crate) struct Markings {
    bits: usize,
    /// The words of one marking.
    words: usize,
    packed: Vec<u64>,
    /// A hash table with linear probing, at most half full. An entry has the upper half of a marking's hash
    /// above the marking's number, which saves a cache miss for nearly every other marking on the way.
    table: Vec<u64>,
}

const EMPTY: u64 = u64::MAX;

impl Markings {
    pub(crate) const MAX: usize = 1 << 31;

    pub(crate) fn new(places: usize, bits: usize) -> Markings {
        Markings {
            bits,
            words: (places * bits).div_ceil(64).max(1),
            packed: Vec::new(),
            table: vec![EMPTY; 64],
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.packed.len() / self.words
    }

    /// Returns the memory use, including room to grow: a vector is then copied, and the table is held beside
    /// one of twice its size.
    pub(crate) fn bytes(&self) -> usize {
        8 * (2 * self.packed.len() + 3 * self.table.len())
    }

    /// Returns the most tokens that fit into a place.
    pub(crate) fn capacity(&self) -> u64 {
        u64::MAX >> (64 - self.bits)
    }

    pub(crate) fn get(&self, number: usize) -> &[u64] {
        &self.packed[number * self.words..][..self.words]
    }

    pub(crate) fn pack(&self, marking: &[u64]) -> Vec<u64> {
        let mut packed = vec![0; self.words];
        for (place, tokens) in marking.iter().enumerate() {
            self.add(&mut packed, place, tokens.cast_signed());
        }
        packed
    }

    /// Changes the tokens of a place. The result must fit into the place.
    #[inline]
    pub(crate) fn add(&self, packed: &mut [u64], place: usize, change: i64) {
        let bit = place * self.bits;
        packed[bit / 64] = packed[bit / 64].wrapping_add_signed(change << (bit % 64));
    }

    pub(crate) fn unpack(&self, number: usize, marking: &mut [u64]) {
        let packed = self.get(number);
        let mask = self.capacity();
        for (place, tokens) in marking.iter_mut().enumerate() {
            let bit = place * self.bits;
            *tokens = (packed[bit / 64] >> (bit % 64)) & mask;
        }
    }

    /// Returns the number of the marking, and whether the marking is new.
    #[inline]
    pub(crate) fn insert(&mut self, packed: &[u64]) -> (u32, bool) {
        let hash = packed.iter().fold(0, |hash, word| mix(hash ^ word)) >> 32;
        let mask = self.table.len() - 1;
        let mut slot = hash as usize & mask;
        while self.table[slot] != EMPTY {
            let number = self.table[slot] as u32;
            if self.table[slot] >> 32 == hash && self.get(number as usize) == packed {
                return (number, false);
            }
            slot = (slot + 1) & mask;
        }
        let number = self.len();
        self.table[slot] = (hash << 32) | number as u64;
        self.packed.extend_from_slice(packed);
        if 2 * number > mask {
            self.grow();
        }
        (number as u32, true)
    }

    fn grow(&mut self) {
        let mut table = vec![EMPTY; 2 * self.table.len()];
        let mask = table.len() - 1;
        for &entry in self.table.iter().filter(|entry| **entry != EMPTY) {
            let mut slot = (entry >> 32) as usize & mask;
            while table[slot] != EMPTY {
                slot = (slot + 1) & mask;
            }
            table[slot] = entry;
        }
        self.table = table;
    }
}

fn mix(word: u64) -> u64 {
    const ODD: u64 = 0x9e37_79b9_7f4a_7c15;
    let word = (word ^ (word >> 32)).wrapping_mul(ODD);
    (word ^ (word >> 29)).wrapping_mul(ODD)
}
