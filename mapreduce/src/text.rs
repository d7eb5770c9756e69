//! Jobs on a text that fits into a message: the paper's examples (§2.3), for simulations, tests and lectures.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::{String, ToString},
    vec::Vec,
};
use core::hash::Hasher;

use serde::{Deserialize, Serialize};
use synod_protocol::Digest;

use crate::{BadRecord, Counters, Job, Work};

/// Some lines of text, cut into splits, and what to do with them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TextJob {
    /// Selects the map and reduce functions.
    pub program: Program,
    /// A record is a line.
    pub splits: Vec<Vec<String>>,
    /// R, the number of reduce tasks.
    pub partitions: u32,
}

/// The user's `map` and `reduce`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Program {
    /// How often each word occurs.
    WordCount,
    /// In which lines each word occurs, as `split:line`.
    InvertedIndex,
}

/// A word that crashes `map` on any line that contains it.
pub const CRASHES_MAP: &str = "crashes-map";
/// A word that crashes `reduce` when it is the key.
pub const CRASHES_REDUCE: &str = "crashes-reduce";

/// Values by key, in the order of the keys (§4.2, "Ordering Guarantees").
pub type Pairs = BTreeMap<String, Vec<String>>;

impl Job for TextJob {
    type Region = Pairs;
    /// A line for each key.
    type Output = Vec<(String, String)>;

    fn maps(&self) -> u32 {
        self.splits.len() as u32
    }

    fn reduces(&self) -> u32 {
        self.partitions
    }
}

impl Work for TextJob {
    fn map(&self, task: u32, skipped: &BTreeSet<u64>) -> Result<(Vec<Pairs>, Counters), BadRecord> {
        let mut regions: Vec<Pairs> = (0..self.partitions).map(|_| Pairs::new()).collect();
        let mut lines = 0;
        for (number, line) in (0..).zip(self.splits.get(task as usize).into_iter().flatten()) {
            if skipped.contains(&number) {
                continue;
            }
            lines += 1;
            for word in line.split_whitespace() {
                if word == CRASHES_MAP {
                    return Err(BadRecord(number));
                }
                if let Some(region) = regions.get_mut(partition(word, self.partitions) as usize) {
                    let value = match self.program {
                        Program::WordCount => "1".to_string(),
                        Program::InvertedIndex => format!("{task}:{number}"),
                    };
                    region.entry(word.to_string()).or_default().push(value);
                }
            }
        }
        regions.iter_mut().flat_map(Pairs::values_mut).for_each(|values| self.program.combine(values));
        Ok((regions, Counters::from([("lines".to_string(), lines)])))
    }

    fn reduce(
        &self,
        _: u32,
        regions: &[Pairs],
        skipped: &BTreeSet<u64>,
    ) -> Result<(Self::Output, Counters), BadRecord> {
        let mut merged = Pairs::new();
        for (key, values) in regions.iter().flatten() {
            merged.entry(key.clone()).or_default().extend(values.iter().cloned());
        }
        let mut output = Vec::new();
        for (number, (key, mut values)) in (0..).zip(merged) {
            if skipped.contains(&number) {
                continue;
            }
            if key == CRASHES_REDUCE {
                return Err(BadRecord(number));
            }
            self.program.combine(&mut values);
            output.push((key, values.join(" ")));
        }
        let keys = output.len() as u64;
        Ok((output, Counters::from([("keys".to_string(), keys)])))
    }
}

impl Program {
    /// Both programs may combine the values of a key at any time, and as often as they like (§4.3).
    fn combine(self, values: &mut Vec<String>) {
        match self {
            Program::WordCount => {
                let sum: u64 = values.iter().filter_map(|value| value.parse::<u64>().ok()).sum();
                *values = Vec::from([sum.to_string()]);
            }
            Program::InvertedIndex => values.dedup(),
        }
    }
}

/// Returns the reduce task of a key: `hash(key) mod R` (§4.1). All workers, in every process and on every
/// machine, must agree on it, so the hash has no random seed.
pub fn partition(key: &str, partitions: u32) -> u32 {
    let mut digest = Digest::new(0);
    digest.write(key.as_bytes());
    (digest.finish() % u64::from(partitions.max(1))) as u32
}
