//! Write amplification and wasted reads, beside their formulas. Both are counts, so they are the same on
//! every machine.
//!
//! The store is an LSM tree. T is the size ratio between its levels, and a run is a sorted run with its Bloom
//! filters. A wasted read is a false positive of a filter. `Equal` gives all runs the same bits per key, and
//! `Monkey` (Dayan et al. 2017) gives small runs more.
use std::f64::consts::LN_2;

use synod_storage::{Compaction, Filters, Options, Tree};

use crate::{Outcome, key, value};

/// The bytes that an entry takes in a memtable's count.
const ENTRY_BYTES: usize = 37;
const MISSING_KEYS: u64 = 500_000;

/// Fills a tree with this many memtables of this many random keys, and hands it to `measure`.
fn with_tree<T>(
    options: Options,
    memtables: usize,
    keys: usize,
    measure: impl FnOnce(&Tree) -> Outcome<T>,
) -> Outcome<T> {
    let folder = tempfile::tempdir()?;
    let bytes = keys * ENTRY_BYTES;
    let mut tree =
        Tree::open(folder.path(), Options { memtable_bytes: bytes, table_bytes: 2 * bytes, ..options })?;
    for number in 0..(memtables * keys) as u64 {
        tree.put(key(number), value(number))?;
    }
    tree.flush()?;
    while tree.work()? {}
    measure(&tree)
}

pub fn print_amplification() -> Outcome {
    const MEMTABLES: usize = 511;
    println!("| T | levelled | formula | runs | tiered | formula | runs |\n|--:|--:|--:|--:|--:|--:|--:|");
    for size_ratio in [2, 3, 4, 6, 8, 10] {
        let levels = (MEMTABLES as f64).log(size_ratio as f64);
        print!("| {size_ratio} |");
        for (compaction, formula) in [
            (Compaction::Levelled, 1.0 + levels * (size_ratio as f64 + 1.0) / 2.0),
            (Compaction::Tiered, levels),
        ] {
            let options = Options { compaction, size_ratio, filters: Filters::Equal, ..Options::default() };
            let stats = with_tree(options, MEMTABLES, 500, |tree| Ok(tree.stats()))?;
            let stored: usize = stats.runs.iter().map(|run| run.bytes).sum();
            print!(
                " {:.1} | {formula:.1} | {} |",
                stats.table_bytes_written as f64 / stored as f64,
                stats.runs.len()
            );
        }
        println!();
    }
    Ok(())
}

pub fn print_wasted_reads() -> Outcome {
    println!(
        "| tree | runs | equal | formula | Monkey | formula | Monkey's bits per key |\n|---|--:|--:|--:|--:|--:|--:|"
    );
    for (compaction, size_ratio, memtables) in
        [(Compaction::Levelled, 10, 1_100), (Compaction::Levelled, 4, 1_300), (Compaction::Tiered, 4, 1_023)]
    {
        let measure = |filters| {
            with_tree(
                Options { compaction, size_ratio, filters, ..Options::default() },
                memtables,
                200,
                |tree| {
                    for number in 0..MISSING_KEYS {
                        assert_eq!(tree.get(key(!number))?, None);
                    }
                    let stats = tree.stats();
                    Ok((stats.wasted_reads as f64 / MISSING_KEYS as f64, stats.runs))
                },
            )
        };
        let ((equal, equal_runs), (monkey, runs)) = (measure(Filters::Equal)?, measure(Filters::Monkey)?);
        let rate = (-Options::default().bits_per_key * LN_2 * LN_2).exp();
        let keys = (memtables * 200) as f64;
        // Equal filters waste `rate` reads for each run. Monkey wastes `rate` times e to the entropy of the
        // runs' sizes.
        let entropy: f64 =
            runs.iter().map(|run| run.keys as f64 / keys).map(|share| -share * share.ln()).sum();
        let bits = runs.iter().map(|run| run.filter_bits).sum::<usize>() as f64 / keys;
        println!(
            "| {compaction:?}, T = {size_ratio} | {} | {equal:.4} | {:.4} | {monkey:.4} | {:.4} | {bits:.1} |",
            equal_runs.len(),
            rate * equal_runs.len() as f64,
            rate * entropy.exp()
        );
    }
    Ok(())
}
