//! Hashes of an author's changes, by which two copies see that they have different changes under one id.
//!
//! No hash depends on a deleted letter, because its reader could test guesses against it. So the receiver of
//! news leaves out the letters that the sender has deleted. If it has forgotten further ones, the other direction
//! of the synchronisation compares the letters. The hashes detect accidents, and are not cryptographic.
use std::ops::Range;

use serde::{Deserialize, Serialize};
use synod_vector_clock::ProcessId;

use crate::{
    Change, DecodeError, ElementId, Operation, Text,
    encoding::{Input, write_number},
    forget::FORGOTTEN,
    history::Run,
    order::ROOT,
    span::Id,
};

/// The hashes of successive changes. They do not depend on how a copy has cut the changes into runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hashes {
    pub(crate) author: ProcessId,
    pub(crate) changes: Range<u32>,
    /// The hash of where each change inserts or deletes.
    pub(crate) places: u32,
    /// The hash of which inserted letters are deleted.
    pub(crate) deleted: u32,
    /// The hash of the other letters.
    pub(crate) letters: u32,
}

/// The deletions that only one of two copies has.
#[derive(Default)]
pub(crate) struct Unshared {
    pub(crate) ours: Deletions,
    pub(crate) theirs: Deletions,
}

impl Text {
    /// Hashes changes that this copy has, as a copy with these other deletions does.
    pub(crate) fn hashes(&self, agent: u32, changes: Range<u32>, unshared: &Unshared) -> Hashes {
        // Each copy numbers the replicas in its own way. The root differs from all characters by its time.
        let process = |id: Id| if id == ROOT { 0 } else { self.order.agents.process(id.agent).0 };
        let (mut places, mut deleted, mut letters) = (0, 0, 0);
        let mut shown = String::new();

        let entries = self.history.entries_beyond(agent, changes.start);
        let entries = entries.iter().map(|entry| &self.history.entries[*entry as usize]);
        for entry in entries.take_while(|entry| entry.after < changes.end) {
            let part = changes.start.saturating_sub(entry.after)..entry.len.min(changes.end - entry.after);
            for offset in part.clone() {
                places = match entry.run.cut(entry.len, offset, 1) {
                    Run::Insert { first, parent, side } => {
                        mix(&[places, first.time.into(), process(parent), parent.time.into(), side as u64])
                    }
                    Run::Delete { first, .. } => mix(&[places, process(first), first.time.into()]),
                };
            }

            shown.clear();
            self.push_undeleted(entry, part.clone(), &mut shown);
            let typed = self.history.text(entry, part.start, part.end - part.start);
            for (offset, (shown, typed)) in part.zip(shown.chars().zip(typed.chars())) {
                let name = self.element_id(entry.run.first().plus(offset));
                let letter = if unshared.ours.contains(name) { typed } else { shown };
                if letter == FORGOTTEN || unshared.theirs.contains(name) {
                    deleted = mix(&[deleted, name.time]);
                } else {
                    letters = mix(&[letters, letter.into()]);
                }
            }
        }

        let author = self.order.agents.process(agent);
        Hashes { author, changes, places: places as u32, deleted: deleted as u32, letters: letters as u32 }
    }
}

/// The characters that a list of operations deletes, as runs of times. Both ends of an author's runs ascend.
#[derive(Default)]
pub(crate) struct Deletions(Vec<(ProcessId, Range<u64>)>);

impl Deletions {
    pub(crate) fn of(operations: &[Operation]) -> Deletions {
        let mut runs = Vec::new();
        for operation in operations {
            if let Change::Delete { first, count, .. } = operation.change {
                runs.push((first.process, first.time..first.time.saturating_add(count)));
            }
        }

        runs.sort_unstable_by_key(|(author, times)| (*author, times.start));
        runs.dedup_by(|(author, times), (earlier_author, earlier)| {
            author == earlier_author && times.end <= earlier.end
        });
        Deletions(runs)
    }

    fn contains(&self, name: ElementId) -> bool {
        let index =
            self.0.partition_point(|(author, times)| (*author, times.end) <= (name.process, name.time));
        self.0.get(index).is_some_and(|(author, times)| *author == name.process && times.contains(&name.time))
    }
}

/// Hashes words by folded multiplication. Messages hold the results, so it must never change.
fn mix(words: &[u64]) -> u64 {
    const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;
    let fold = |word: u64| {
        let product = u128::from(word) * u128::from(GOLDEN_RATIO);
        product as u64 ^ (product >> 64) as u64
    };
    fold(words.iter().fold(GOLDEN_RATIO, |hash, word| fold(hash ^ word)))
}

pub(crate) fn write_hashes(out: &mut Vec<u8>, hashes: &[Hashes]) {
    write_number(out, hashes.len() as u64);
    for Hashes { author, changes, places, deleted, letters } in hashes {
        write_number(out, author.0);
        for number in [changes.start, changes.end, *places, *deleted, *letters] {
            write_number(out, number.into());
        }
    }
}

pub(crate) fn read_hashes(input: &mut Input<'_>) -> Result<Vec<Hashes>, DecodeError> {
    let mut hashes = Vec::new();
    for _ in 0..input.number()? {
        hashes.push(Hashes {
            author: ProcessId(input.number()?),
            changes: input.count()?..input.count()?,
            places: input.count()?,
            deleted: input.count()?,
            letters: input.count()?,
        });
    }
    Ok(hashes)
}

/// Skips the hashes in a file or in news of an earlier release, which covered deleted letters.
pub(crate) fn skip_old_hashes(input: &mut Input<'_>) -> Result<(), DecodeError> {
    for _ in 0..input.number()? {
        let _author_count_and_hash = (input.number()?, input.number()?, input.number()?);
    }
    Ok(())
}
