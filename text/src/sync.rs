//! Synchronisation that notices a reused replica id.
//!
//! A version only counts changes, so two copies with different changes under one id look alike. Here the
//! answer also has a hash of the changes that both copies should have. If forgotten text keeps either side
//! from computing that hash, the answer has those changes themselves, and the receiver compares them.
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use synod_vector_clock::ProcessId;

use crate::{
    DecodeError, Edit, Operation, Text, TextError,
    encoding::{Input, open, seal, write_number, write_operations},
};

const SUMMARY: u8 = b'S';
const NEWS: u8 = b'N';

/// Says which changes a copy has, so that another can answer with [`Text::news_for`].
///
/// Send it with serde or as [bytes](Summary::to_bytes).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Summary {
    authors: Vec<(ProcessId, Held)>,
}

/// The changes of one author that a copy has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Held {
    count: u32,
    /// The length of the shortest prefix whose hash the copy knows, if it knows any.
    hashed_from: Option<u32>,
}

/// The changes that a copy lacks, with hashes of those that it has. [`Text::merge`] checks and applies them.
///
/// Send it with serde or as [bytes](News::to_bytes).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct News {
    hashes: Vec<PrefixHash>,
    operations: Vec<Operation>,
}

/// The hash of an author's first `count` changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PrefixHash {
    author: ProcessId,
    count: u32,
    hash: u64,
}

/// Checked synchronisation.
impl Text {
    /// Returns the request for another copy's [news](Text::news_for).
    pub fn summary(&self) -> Summary {
        let held =
            |agent| Held { count: self.history.known(agent), hashed_from: self.hashes.known_from(agent) };
        let authors = self.order.agents.iter().map(|(process, agent)| (process, held(agent)));
        Summary { authors: authors.filter(|(_, held)| held.count > 0).collect() }
    }

    /// Returns what the copy with this summary lacks, like [`since`](Text::since), and the means to check
    /// that the two copies agree on all the rest.
    ///
    /// That takes a hash for each author. If one copy has [forgotten](Text::save_without_deleted) a character
    /// that the other has not received yet, it takes all changes by the author of that character.
    pub fn news_for(&self, summary: &Summary) -> News {
        let theirs: BTreeMap<ProcessId, Held> = summary.authors.iter().copied().collect();
        let mut hashes = Vec::new();
        let mut entries = Vec::new();
        for (process, agent) in self.order.agents.iter() {
            let count = self.history.known(agent);
            let held = theirs.get(&process).copied().unwrap_or(Held { count: 0, hashed_from: Some(0) });
            let shared = count.min(held.count);

            let they_can_check = held.hashed_from.is_some_and(|from| from <= shared);
            let shared_hash = if they_can_check { self.prefix_hash(agent, shared) } else { None };
            let (skipped, hash) = match shared_hash {
                Some(hash) => (shared, Some(hash)),
                // The hash of all changes spares the receiver this comparison the next time.
                None => (0, self.prefix_hash(agent, count)),
            };
            hashes.extend(hash.filter(|hash| hash.count > 0));
            entries.extend(self.history.entries_beyond(agent, skipped).iter().map(|entry| (*entry, skipped)));
        }
        entries.sort_unstable();
        News { hashes, operations: self.operations(entries) }
    }

    /// Checks that the sender and this copy have the same changes under the same ids, and then applies the
    /// new ones. Duplicates change nothing.
    ///
    /// One difference cannot be detected: that in the content of characters which a copy has
    /// [forgotten](Text::save_without_deleted). These are then deleted in both copies, which become equal.
    ///
    /// # Errors
    /// [`TextError::ReplicaUsedTwice`], if a copy has continued from an older state, or two share an id. The
    /// text is then unchanged, and [`recover_from`](Text::recover_from) saves the edits of both.
    ///
    /// News for another copy's summary may give any error of [`apply`](Text::apply). The operations before
    /// the refused one stay applied.
    pub fn merge(&mut self, news: &News) -> Result<(), TextError> {
        self.merge_and_note(news, None)
    }

    /// Merges like [`merge`](Text::merge), and appends the resulting edits, so that an editor need not diff
    /// the text.
    ///
    /// # Errors
    /// The same errors as [`merge`](Text::merge). `edits` then has those that were made.
    pub fn merge_and_tell(&mut self, news: &News, edits: &mut Vec<Edit>) -> Result<(), TextError> {
        self.merge_and_note(news, Some(edits))
    }

    fn merge_and_note(&mut self, news: &News, mut edits: Option<&mut Vec<Edit>>) -> Result<(), TextError> {
        for theirs in &news.hashes {
            let agent = self.order.agents.find(theirs.author);
            let ours = agent.and_then(|agent| self.hash_of(agent, theirs.count));
            if ours.is_some_and(|ours| ours != theirs.hash) {
                return Err(TextError::ReplicaUsedTwice(theirs.author));
            }
        }
        if let Some(operation) = news.operations.iter().find(|operation| self.contradicts(operation)) {
            return Err(TextError::ReplicaUsedTwice(operation.replica));
        }

        for operation in &news.operations {
            self.execute(operation, edits.as_deref_mut())?;
        }

        // A hash is adopted only if all changes behind it have just been compared.
        let from_the_start = news.operations.iter().filter(|operation| operation.after == 0);
        let compared: BTreeSet<ProcessId> = from_the_start.map(|operation| operation.replica).collect();
        for hash in news.hashes.iter().filter(|hash| compared.contains(&hash.author)) {
            self.learn(*hash);
        }
        Ok(())
    }

    pub(crate) fn prefix_hash(&self, agent: u32, count: u32) -> Option<PrefixHash> {
        Some(PrefixHash {
            author: self.order.agents.process(agent),
            count,
            hash: self.hash_of(agent, count)?,
        })
    }

    /// Adopts a hash that covers exactly the changes that this copy has of its author.
    pub(crate) fn learn(&mut self, theirs: PrefixHash) {
        if let Some(agent) = self.order.agents.find(theirs.author)
            && self.history.known(agent) == theirs.count
        {
            self.hashes.learn(agent, theirs.hash);
        }
    }
}

impl Summary {
    /// Encodes the summary for a message.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut out = Vec::new();
        for (author, held) in &self.authors {
            write_number(&mut out, author.0);
            write_number(&mut out, u64::from(held.count) << 1 | u64::from(held.hashed_from.is_some()));
            if let Some(from) = held.hashed_from {
                write_number(&mut out, from.into());
            }
        }
        seal(SUMMARY, 1, &out)
    }

    /// # Errors
    /// Fails if [`to_bytes`](Summary::to_bytes) did not write the bytes.
    pub fn from_bytes(bytes: &[u8]) -> Result<Summary, DecodeError> {
        let (_, mut input) = open(SUMMARY, 1, bytes)?;
        let mut authors = Vec::new();
        while !input.0.is_empty() {
            let author = ProcessId(input.number()?);
            let header = input.number()?;
            let hashed_from = if header & 1 == 1 { Some(as_count(input.number()?)?) } else { None };
            authors.push((author, Held { count: as_count(header >> 1)?, hashed_from }));
        }
        Ok(Summary { authors })
    }
}

impl News {
    /// Returns the operations, causes first.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// Encodes the news for a message.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut out = Vec::new();
        write_hashes(&mut out, &self.hashes);
        write_operations(&mut out, &self.operations);
        seal(NEWS, 1, &out)
    }

    /// # Errors
    /// Fails if [`to_bytes`](News::to_bytes) did not write the bytes.
    pub fn from_bytes(bytes: &[u8]) -> Result<News, DecodeError> {
        let (_, mut input) = open(NEWS, 1, bytes)?;
        Ok(News { hashes: read_hashes(&mut input)?, operations: input.operations()? })
    }
}

pub(crate) fn write_hashes(out: &mut Vec<u8>, hashes: &[PrefixHash]) {
    write_number(out, hashes.len() as u64);
    for PrefixHash { author, count, hash } in hashes {
        write_number(out, author.0);
        write_number(out, (*count).into());
        write_number(out, *hash);
    }
}

pub(crate) fn read_hashes(input: &mut Input<'_>) -> Result<Vec<PrefixHash>, DecodeError> {
    let mut hashes = Vec::new();
    for _ in 0..input.number()? {
        let author = ProcessId(input.number()?);
        hashes.push(PrefixHash { author, count: as_count(input.number()?)?, hash: input.number()? });
    }
    Ok(hashes)
}

fn as_count(number: u64) -> Result<u32, DecodeError> {
    u32::try_from(number).map_err(|_| DecodeError::Malformed("a count of changes is too high"))
}
