//! The Bloom filter beside fastbloom, with 10 bits for each of a million keys.
use std::hint::black_box;

use fastbloom::BloomFilter;
use synod_storage::bloom::{Bloom, hash};

use crate::{Outcome, cpu_seconds, key};

const KEYS: usize = 1_000_000;
const ROUNDS: usize = 11;

/// Returns the nanoseconds of an insert, a hit and a miss, and the false positives in per cent. Each round
/// has other keys.
fn measure<F>(
    round: usize,
    mut filter: F,
    insert: impl Fn(&mut F, &[u8]),
    contains: impl Fn(&F, &[u8]) -> bool,
) -> Outcome<[f64; 4]> {
    let keys: Vec<_> = (2 * round * KEYS..).take(2 * KEYS).map(|number| key(number as u64)).collect();
    let (present, absent) = keys.split_at(KEYS);
    let time = |work: &mut dyn FnMut()| {
        let seconds = cpu_seconds(|| {
            work();
            Ok(())
        });
        seconds.map(|seconds| seconds * 1e9 / KEYS as f64)
    };
    let inserting = time(&mut || present.iter().for_each(|key| insert(&mut filter, black_box(key))))?;
    let count = |keys: &[[u8; 16]]| keys.iter().filter(|key| contains(&filter, black_box(*key))).count();
    let (hit, mut claimed) = (time(&mut || assert_eq!(count(present), KEYS))?, 0);
    let miss = time(&mut || claimed = count(absent))?;
    Ok([inserting, hit, miss, 100.0 * claimed as f64 / KEYS as f64])
}

pub fn print() -> Outcome {
    let peer = || BloomFilter::with_num_bits(10 * KEYS).seed(&1).hashes(7);
    let mut rounds = Vec::new();
    for round in 0..ROUNDS {
        rounds.push([
            measure(round, Bloom::new(KEYS, 10.0), |it, key| it.insert(key), |it, key| it.contains(key))?,
            measure(round, peer(), |it, key| _ = it.insert(key), |it, key| it.contains(key))?,
            measure(
                round,
                peer(),
                |it, key| _ = it.insert_hash(hash(key)),
                |it, key| it.contains_hash(hash(key)),
            )?,
        ]);
    }
    println!("| | insert, ns | hit, ns | miss, ns | false positives |\n|---|--:|--:|--:|--:|");
    for (row, name) in ["Synod", "fastbloom", "fastbloom with Synod's hash"].into_iter().enumerate() {
        let [insert, hit, miss, rate] = [0, 1, 2, 3].map(|column| {
            let mut values: Vec<f64> = rounds.iter().map(|round| round[row][column]).collect();
            values.sort_by(f64::total_cmp);
            values[ROUNDS / 2]
        });
        println!("| {name} | {insert:.1} | {hit:.1} | {miss:.1} | {rate:.3} % |");
    }
    Ok(())
}
