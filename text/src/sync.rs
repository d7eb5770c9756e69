//! Synchronisation that notices a reused replica id.
//!
//! A version only counts changes, so two copies with different changes under one id look alike. Here the
//! answer also has a hash of the changes that both copies should have, and the session of the last of them.
//! If forgotten text keeps either side from computing the hash, the answer has the shared changes that no
//! session vouches for, and the receiver compares them.
use std::{collections::BTreeMap, ops::Range};

use serde::{Deserialize, Serialize};
use synod_vector_clock::ProcessId;

use crate::{
    DecodeError, Edit, Operation, Text, TextError,
    encoding::{Input, open, seal, write_number, write_operations},
    sessions::{Agreement, Session, read_sessions, write_sessions},
};

const SUMMARY: u8 = b'S';
const NEWS: u8 = b'N';

const UNGUESSABLE_LETTERS: usize = 100;

/// Says which changes a copy has, so that another can answer with [`Text::news_for`].
///
/// Send it with serde or as [bytes](Summary::to_bytes).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Summary {
    authors: Vec<(ProcessId, Held)>,
}

/// The changes of one author that a copy has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Held {
    count: u32,
    /// The length of the shortest prefix whose hash the copy knows, if it knows any.
    hashed_from: Option<u32>,
    /// The changes whose sessions the copy knows.
    tagged: Range<u32>,
}

const NOTHING_HELD: Held = Held { count: 0, hashed_from: Some(0), tagged: 0..0 };

/// The changes that a copy lacks, with hashes of those that it has. [`Text::merge`] checks and applies them.
///
/// Send it with serde or as [bytes](News::to_bytes).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct News {
    hashes: Vec<PrefixHash>,
    sessions: Vec<(ProcessId, Vec<Session>)>,
    operations: Vec<Operation>,
}

/// The hash of an author's first `count` changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct PrefixHash {
    author: ProcessId,
    count: u32,
    #[serde(with = "synod_vector_clock::json_safe")]
    hash: u64,
}

/// Checked synchronisation.
impl Text {
    /// Returns the request for another copy's [news](Text::news_for).
    pub fn summary(&self) -> Summary {
        let held = |agent| Held {
            count: self.history.known(agent),
            hashed_from: self.hashes.known_from(agent),
            tagged: self.sessions.tagged(agent),
        };
        let authors = self.order.agents.iter().map(|(process, agent)| (process, held(agent)));
        Summary { authors: authors.filter(|(_, held)| held.count > 0).collect() }
    }

    /// Returns what the copy with this summary lacks, like [`since`](Text::since), and the means to check
    /// that the two copies agree on all the rest.
    ///
    /// That takes a hash and a session's tag for each author. If one copy has
    /// [forgotten](Text::save) a character that the other has not received yet, it also takes
    /// the changes of its author that either copy got only through [`apply`](Text::apply).
    pub fn news_for(&self, summary: &Summary) -> News {
        let theirs: BTreeMap<ProcessId, Held> = summary.authors.iter().cloned().collect();
        let mut hashes = Vec::new();
        let mut sessions = Vec::new();
        let mut entries = Vec::new();
        for (process, agent) in self.order.agents.iter() {
            let count = self.history.known(agent);
            let held = theirs.get(&process).unwrap_or(&NOTHING_HELD);
            let shared = count.min(held.count);

            let tagged = self.sessions.tagged(agent);
            let tagged_in_both = tagged.start.max(held.tagged.start)..tagged.end.min(held.tagged.end);
            let vouched_for = if tagged_in_both.is_empty() { 0 } else { tagged_in_both.end };
            if !tagged.is_empty() {
                sessions.push((process, self.sessions.reaching(agent, tagged_in_both.end).to_vec()));
            }

            let they_can_check = held.hashed_from.is_some_and(|from| from <= shared);
            let shared_hash = if they_can_check { self.prefix_hash(agent, shared) } else { None };
            let (skipped, hash) = match shared_hash {
                Some(hash) => (shared, Some(hash)),
                // The receiver cannot compute the hash of all changes, and needs it for later comparisons.
                None => (vouched_for, self.hash_unless_tagged(agent)),
            };
            hashes.extend(hash.filter(|hash| hash.count > 0));
            entries.extend(self.history.entries_beyond(agent, skipped).iter().map(|entry| (*entry, skipped)));
        }
        entries.sort_unstable();
        News { hashes, sessions, operations: self.operations_without_deleted(entries) }
    }

    /// Checks that the sender and this copy have the same changes under the same ids, and then applies the
    /// new ones. Duplicates change nothing.
    ///
    /// Each `Text` value tags its edits at random, and files and news carry the tags. So a reused id is
    /// noticed even if the edits are equal or [forgotten](Text::save).
    ///
    /// # What cannot be detected
    /// Changes have no tag in a copy that got them only through [`apply`](Text::apply), or from a file
    /// of 0.1.3 or earlier. Tags also prove nothing if a process is restored with its memory. A
    /// reused id then goes unnoticed if the lost and the new changes have the same places, and their letters
    /// are equal or forgotten. Deleting the one letter deletes the other too, so **text can be lost**. After
    /// a restore of memory, forgotten text can also hide other differences, and the copies stay different.
    ///
    /// To rule this out, [`load`](Text::load) the text at each start, and after each restore of memory.
    ///
    /// # Errors
    /// [`TextError::ReplicaUsedTwice`], if a copy has [resumed](Text::resume) an older file, or two share an id. The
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
        let mut vouched_for = BTreeMap::new();
        for (author, theirs) in &news.sessions {
            let Some(agent) = self.order.agents.find(*author) else { continue };
            let Agreement { equal_until, differs_at } = self.sessions.compare(agent, theirs);
            if differs_at.is_some() {
                return Err(TextError::ReplicaUsedTwice(*author));
            }
            vouched_for.insert(*author, u64::from(equal_until));
        }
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

        for (author, theirs) in &news.sessions {
            self.adopt_sessions(*author, theirs);
        }

        // A hash is adopted only if each change behind it was just compared, or a session vouches for it.
        let mut first_sent = BTreeMap::new();
        for operation in &news.operations {
            first_sent.entry(operation.replica).or_insert(operation.after);
        }
        for hash in &news.hashes {
            let skipped = first_sent.get(&hash.author).copied().unwrap_or(hash.count.into());
            if skipped <= vouched_for.get(&hash.author).copied().unwrap_or(0) {
                self.learn(*hash);
            }
        }
        Ok(())
    }

    /// Adopts the sessions of the changes that this copy has of an author.
    pub(crate) fn adopt_sessions(&mut self, author: ProcessId, theirs: &[Session]) {
        if let Some(agent) = self.order.agents.find(author) {
            self.sessions.adopt(agent, theirs, self.history.known(agent));
        }
    }

    /// Returns the hash of all of an author's changes, for a copy that cannot compute it. A hash lets its
    /// reader test a guess of all the author's deleted text. So there is one only if that text is long, and if no
    /// session could spare the copies from comparing all changes at each synchronisation.
    pub(crate) fn hash_unless_tagged(&self, agent: u32) -> Option<PrefixHash> {
        if !self.sessions.tagged(agent).is_empty() || self.deleted_letters_of(agent) < UNGUESSABLE_LETTERS {
            return None;
        }
        self.prefix_hash(agent, self.history.known(agent))
    }

    fn prefix_hash(&self, agent: u32, count: u32) -> Option<PrefixHash> {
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
            // Zero stands for a copy that knows no hash.
            let hashed_from = held.hashed_from.map_or(0, |from| from.saturating_add(1));
            for number in [held.count, hashed_from, held.tagged.start, held.tagged.end] {
                write_number(&mut out, number.into());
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
            let count = input.count()?;
            let hashed_from = input.count()?.checked_sub(1);
            let tagged = input.count()?..input.count()?;
            authors.push((author, Held { count, hashed_from, tagged }));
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
        write_number(&mut out, self.sessions.len() as u64);
        for (author, sessions) in &self.sessions {
            write_number(&mut out, author.0);
            write_sessions(&mut out, sessions);
        }
        write_operations(&mut out, &self.operations);
        seal(NEWS, 1, &out)
    }

    /// # Errors
    /// Fails if [`to_bytes`](News::to_bytes) did not write the bytes.
    pub fn from_bytes(bytes: &[u8]) -> Result<News, DecodeError> {
        let (_, mut input) = open(NEWS, 1, bytes)?;
        let hashes = read_hashes(&mut input)?;
        let mut sessions = Vec::new();
        for _ in 0..input.number()? {
            sessions.push((ProcessId(input.number()?), read_sessions(&mut input)?));
        }
        Ok(News { hashes, sessions, operations: input.operations()? })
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
        hashes.push(PrefixHash { author, count: input.count()?, hash: input.number()? });
    }
    Ok(hashes)
}
