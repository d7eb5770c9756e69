//! Chooses the tables to merge, and merges them. A flush is a merge whose only input is a memtable.
//!
//! Bloom filter bits may be allocated as in Monkey (Dayan, Athanassoulis and Idreos 2017).
use std::{f64::consts::LN_2, ops::Range};

use crate::{
    Compaction, Filters, Options,
    cursor::{Cursor, Entry, Merge},
    error::Result,
    files::Files,
    memtable::Memtable,
    table::{Run, Table, TableCursor, TableWriter, total_bytes, total_keys},
};

/// A levelled tree merges level 0 when that has this many runs, or `size_ratio` runs if that is fewer.
const LEVEL_0_RUNS: usize = 4;

/// The tables of a tree.
pub(crate) struct Levels {
    /// The invariants:
    ///
    /// 1. The runs are sorted by level, and none is empty.
    /// 2. Each version of a key is newer than all its versions in later runs.
    pub(crate) runs: Vec<Run>,
    pub(crate) options: Options,
    pub(crate) bytes_written: u64,
}

/// A merge of parts of neighbouring runs.
pub(crate) struct Job {
    first_run: usize,
    /// The input tables of each run from `first_run` on.
    parts: Vec<Range<usize>>,
    target: Target,
}

#[derive(Clone, Copy)]
enum Target {
    /// The output replaces the last part, within that part's run.
    LastPart,
    /// The output becomes a run of this level.
    NewRun(usize),
}

impl Job {
    pub(crate) const FLUSH: Job = Job { first_run: 0, parts: Vec::new(), target: Target::NewRun(0) };
}

impl Levels {
    /// Returns the compaction of the highest level that is too full.
    pub(crate) fn next_job(&self) -> Option<Job> {
        let options = &self.options;
        let mut first_run = 0;
        for runs in self.runs.chunk_by(|one, other| one.level == other.level) {
            let level = runs[0].level;
            let max_runs = match (options.compaction, level) {
                (Compaction::Tiered, _) => options.size_ratio - 1,
                (Compaction::Levelled, 0) => options.size_ratio.min(LEVEL_0_RUNS) - 1,
                (Compaction::Levelled, _) => 1,
            };
            let is_levelled = options.compaction == Compaction::Levelled;
            let below =
                self.runs.get(first_run + runs.len()).filter(|run| is_levelled && run.level == level + 1);
            let mut parts = if runs.len() > max_runs {
                all_tables(runs)
            } else if is_levelled && level > 0 && total_bytes(&runs[0].tables) > options.capacity(level) {
                vec![cheapest_table(&runs[0], below)]
            } else {
                first_run += runs.len();
                continue;
            };
            let Some(below) = below else {
                return Some(Job { first_run, parts, target: Target::NewRun(level + 1) });
            };
            let inputs = || runs.iter().zip(&parts).flat_map(|(run, part)| &run.tables[part.clone()]);
            let mut overlap =
                below.overlap(inputs().map(Table::first_key).min()?, inputs().map(Table::last_key).max()?);
            // A small merge takes in its small neighbours. Frequent flushes of ascending keys would otherwise
            // leave ever more tiny tables, each with an open file.
            let small = options.table_bytes / 2;
            if level == 0 && inputs().map(|table| table.id.bytes).sum::<usize>() < small {
                let is_small = |table: &Table| table.id.bytes < small;
                overlap.start -= usize::from(below.tables[..overlap.start].last().is_some_and(is_small));
                overlap.end += usize::from(below.tables.get(overlap.end).is_some_and(is_small));
            }
            parts.push(overlap);
            return Some(Job { first_run, parts, target: Target::LastPart });
        }
        None
    }

    /// Returns the merge of all tables into one run.
    pub(crate) fn full_job(&self) -> Option<Job> {
        Some(Job {
            first_run: 0,
            parts: all_tables(&self.runs),
            target: Target::NewRun(self.runs.last()?.level.max(1)),
        })
    }

    /// Writes the output of a job, and puts it in the place of the inputs. The caller then commits a
    /// manifest. `snapshots` has the ends of the open snapshots, in ascending order.
    pub(crate) fn merge(
        &mut self,
        files: &mut Files,
        job: &Job,
        memtable: Option<&Memtable>,
        snapshots: &[u64],
    ) -> Result<()> {
        let output = self.write_output(files, job, memtable, snapshots)?;
        self.bytes_written += total_bytes(&output) as u64;
        let after = job.first_run + job.parts.len();
        for (run, part) in self.runs[job.first_run..].iter_mut().zip(&job.parts) {
            run.tables.drain(part.clone());
        }
        match job.target {
            Target::LastPart => {
                let at = job.parts[job.parts.len() - 1].start;
                self.runs[after - 1].tables.splice(at..at, output);
            }
            Target::NewRun(mut level) => {
                // Overwrites can shrink a merge to the size of one input. A tiered tree would grow ever
                // deeper if that run moved down.
                let is_last_tier = self.options.compaction == Compaction::Tiered && after == self.runs.len();
                if is_last_tier && level > 0 && total_bytes(&output) <= self.options.capacity(level - 1) {
                    level -= 1;
                }
                self.runs.insert(after, Run { level, tables: output });
            }
        }
        self.runs.retain(|run| !run.tables.is_empty());
        Ok(())
    }

    fn write_output(
        &self,
        files: &mut Files,
        job: &Job,
        memtable: Option<&Memtable>,
        snapshots: &[u64],
    ) -> Result<Vec<Table>> {
        let (inputs, older) = self.runs[job.first_run..].split_at(job.parts.len());
        let mut merge = Merge::default();
        if let Some(memtable) = memtable {
            merge.push(memtable.cursor(&[]));
        }
        for (run, part) in inputs.iter().zip(&job.parts) {
            merge.push(Box::new(TableCursor::new(&run.tables[part.clone()], &[])?));
        }
        let bits_per_key = self.bits_per_key(job, memtable.map_or(0, Memtable::key_count));
        let mut output = Vec::new();
        let mut writer = None::<TableWriter>;
        let mut last_key = Vec::new();
        let mut last_stripe = None;
        while let Some(entry @ Entry { key, sequence, value }) = merge.entry() {
            if key != last_key {
                key.clone_into(&mut last_key);
                last_stripe = None;
            }
            // A table ends only between keys. A later compaction could otherwise move a newer version below
            // an older one.
            if let Some(full) =
                writer.take_if(|it| last_stripe.is_none() && it.bytes() >= self.options.table_bytes)
            {
                output.push(full.finish(bits_per_key)?);
            }
            // The snapshots cut the versions of a key into stripes, and readers see only the newest version
            // of each stripe.
            let stripe = snapshots.partition_point(|&end| end <= sequence);
            let is_hidden = last_stripe.replace(stripe) == Some(stripe);
            // A tombstone goes only when it has nothing to hide: no version for a snapshot, and none in an
            // older run.
            let is_spent =
                value.is_none() && stripe == 0 && older.iter().all(|run| run.table_for(key).is_none());
            if !is_hidden && !is_spent {
                let writer = match &mut writer {
                    Some(writer) => writer,
                    none => none.insert(TableWriter::create(files)?),
                };
                writer.add(entry, self.options.block_bytes)?;
            }
            merge.advance()?;
        }
        output.extend(writer.map(|last| last.finish(bits_per_key)).transpose()?);
        Ok(output)
    }

    /// Monkey gives each run a false positive rate in proportion to its share w of the keys. With a mean of b
    /// bits per key, the run gets b + (ln(1/w) − H) / ln²2 bits, where H is the entropy of the shares. The
    /// shares are those that the job will leave.
    fn bits_per_key(&self, job: &Job, new_keys: usize) -> f64 {
        if self.options.filters == Filters::Equal || self.options.bits_per_key == 0.0 {
            return self.options.bits_per_key;
        }
        let mut sizes: Vec<usize> = self.runs.iter().map(|run| total_keys(&run.tables)).collect();
        let mut output = new_keys;
        for (index, part) in (job.first_run..).zip(&job.parts) {
            let moved = total_keys(&self.runs[index].tables[part.clone()]);
            sizes[index] -= moved;
            output += moved;
        }
        if let Target::LastPart = job.target {
            output += sizes.remove(job.first_run + job.parts.len() - 1);
        }
        sizes.push(output);
        let total = sizes.iter().sum::<usize>() as f64;
        let surprise = |size: usize| (total / size.max(1) as f64).ln();
        let entropy: f64 = sizes.iter().map(|&size| size as f64 / total * surprise(size)).sum();
        self.options.bits_per_key + (surprise(output) - entropy) / (LN_2 * LN_2)
    }
}

fn all_tables(runs: &[Run]) -> Vec<Range<usize>> {
    runs.iter().map(|run| 0..run.tables.len()).collect()
}

/// Picks the table that rewrites the fewest bytes of the run below, for each byte that it moves down.
fn cheapest_table(run: &Run, below: Option<&Run>) -> Range<usize> {
    let cost = |table: &Table| {
        let overlap =
            below.map_or(0, |run| total_bytes(&run.tables[run.overlap(table.first_key(), table.last_key())]));
        overlap as u64 * 1024 / table.id.bytes as u64
    };
    let index = (0..run.tables.len()).min_by_key(|&index| cost(&run.tables[index])).unwrap_or(0);
    index..index + 1
}
