//! The settings of a tree.
use crate::error::{Error, Result};

/// The settings of a tree. A folder does not store them, so they may change from one opening to the next.
#[derive(Clone, Debug, PartialEq)]
pub struct Options {
    /// The memtable is sealed when its entries would fill this many bytes of a table.
    pub memtable_bytes: usize,
    /// A table ends with the first key that takes it past this size.
    pub table_bytes: usize,
    /// The unit of reads and checksums in a table.
    pub block_bytes: usize,
    /// The default is [`Compaction::Levelled`].
    pub compaction: Compaction,
    /// T in the literature: each level holds this many times the data of the one above.
    pub size_ratio: usize,
    /// The default is [`Filters::Monkey`].
    pub filters: Filters,
    /// The mean size of the Bloom filters.
    pub bits_per_key: f64,
}

/// Says when runs are merged, which trades the cost of writes against that of reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compaction {
    /// Each level below level 0 is one sorted run. Reads are cheap, and a level rewrites each byte about T/2
    /// times.
    Levelled,
    /// Each level collects T runs and then merges them. A level writes each byte once, and reads look into
    /// more runs.
    Tiered,
}

/// Says how the memory for Bloom filters is divided among the runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Filters {
    /// Every table gets `bits_per_key`.
    Equal,
    /// Small runs get more bits per key, and the largest run gets fewer (Dayan, Athanassoulis and Idreos,
    /// 2017).
    Monkey,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            memtable_bytes: 8 << 20,
            table_bytes: 8 << 20,
            block_bytes: 4 << 10,
            compaction: Compaction::Levelled,
            size_ratio: 10,
            filters: Filters::Monkey,
            bits_per_key: 10.0,
        }
    }
}

impl Options {
    pub(crate) fn check(&self) -> Result<()> {
        let limits = [
            ("memtable_bytes", self.memtable_bytes as f64, 1, 1 << 30),
            ("table_bytes", self.table_bytes as f64, 1, 1 << 28),
            ("block_bytes", self.block_bytes as f64, 1, 1 << 24),
            ("size_ratio", self.size_ratio as f64, 2, 100),
            ("bits_per_key", self.bits_per_key, 0, 32),
        ];
        for (name, value, min, max) in limits {
            if !(f64::from(min)..=f64::from(max)).contains(&value) {
                return Err(Error::Invalid(format!("{name} is {value}, but must be from {min} to {max}")));
            }
        }
        Ok(())
    }

    /// Returns the bytes that a level holds before it is compacted, or that one of its runs holds if the tree
    /// is tiered.
    pub(crate) fn capacity(&self, level: usize) -> usize {
        self.memtable_bytes.saturating_mul(self.size_ratio.saturating_pow(level as u32))
    }
}
