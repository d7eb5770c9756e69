//! Synchronisation that notices a reused replica id.
//!
//! A version only counts changes, so two copies with different changes under one id look alike. Here the
//! answer also has the session of the last change that both copies should have, and hashes of those changes for
//! which no session vouches.
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use serde::{Deserialize, Deserializer, Serialize, de::Error};
use synod_vector_clock::{ProcessId, VersionVector};

use crate::{
    DecodeError, Edit, Operation, Text, TextError,
    encoding::{open, seal, write_number, write_operations},
    hashes::{Deletions, Hashes, Unshared, read_hashes, skip_old_hashes, write_hashes},
    sessions::{Agreement, Session, read_sessions, write_sessions},
};

const SUMMARY: u8 = b'S';
const NEWS: u8 = b'N';

/// The format of news whose hashes leave out deleted letters.
const NEWS_FORMAT: u8 = 2;
/// In a positional format, earlier releases take this for the length of their hashes, and so refuse the news.
const NEWS_MARK: u64 = u32::MAX as u64;

/// This many of an author's last shared changes are hashed although a session vouches for them, because a
/// process that was restored with its memory continues its session.
const ALWAYS_HASHED: u32 = 64;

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
    /// The changes whose sessions the copy knows.
    tagged: Range<u32>,
}

const NOTHING_HELD: Held = Held { count: 0, tagged: 0..0 };

/// The changes that a copy lacks, with hashes of those that it has. [`Text::merge`] checks and applies them.
///
/// Send it with serde or as [bytes](News::to_bytes).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct News {
    #[serde(default = "news_mark", deserialize_with = "read_mark")]
    mark: u64,
    #[serde(default)]
    compared: Vec<Hashes>,
    sessions: Vec<(ProcessId, Vec<Session>)>,
    operations: Vec<Operation>,
}

/// Checked synchronisation.
impl Text {
    /// Returns the request for another copy's [news](Text::news_for).
    pub fn summary(&self) -> Summary {
        let held = |agent| Held { count: self.history.known(agent), tagged: self.sessions.tagged(agent) };
        let authors = self.order.agents.iter().map(|(process, agent)| (process, held(agent)));
        Summary { authors: authors.filter(|(_, held)| held.count > 0).collect() }
    }

    /// Returns what the copy with this summary lacks, like [`since`](Text::since), and the means to check
    /// that the two copies agree on all the rest.
    ///
    /// That takes a session's tag and some hashes for each author, none of which depends on a deleted letter.
    /// The time grows with the changes that either copy got only through [`apply`](Text::apply).
    pub fn news_for(&self, summary: &Summary) -> News {
        let theirs: BTreeMap<ProcessId, Held> = summary.authors.iter().cloned().collect();
        let mut compared = Vec::new();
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

            if shared > 0 {
                let first = vouched_for.min(shared.saturating_sub(ALWAYS_HASHED));
                compared.push(self.hashes(agent, first..shared, &Unshared::default()));
            }
            entries.extend(self.history.entries_beyond(agent, shared).iter().map(|entry| (*entry, shared)));
        }
        entries.sort_unstable();
        News { mark: NEWS_MARK, compared, sessions, operations: self.operations_without_deleted(entries) }
    }

    /// Checks that the sender and this copy have the same changes under the same ids, and then applies the
    /// new ones. Duplicates change nothing.
    ///
    /// Each `Text` value tags its edits at random, and files and news carry the tags. So a reused id is
    /// noticed even if the edits are equal or [forgotten](Text::save).
    ///
    /// # What cannot be detected
    /// [`new`](Text::new) and [`load`](Text::load) never reuse an id. A program that keeps one can lose text if
    /// the lost and the new changes have no tags, have the same places, and their letters are equal or deleted.
    /// Changes have no tag in a copy that got them only through [`apply`](Text::apply), or from a file of 0.1.3
    /// or earlier.
    ///
    /// A process that is restored with its memory keeps its id and its tag, and only the last 64 shared changes
    /// can show that. So `load` the text after each such restore.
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
        let unchecked = self.compare(news)?;
        if let Some(operation) = news.operations.iter().find(|operation| self.contradicts(operation)) {
            return Err(TextError::ReplicaUsedTwice(operation.replica));
        }

        for operation in &news.operations {
            self.execute(operation, edits.as_deref_mut())?;
        }

        // A session would vouch for letters that the next merge still has to compare.
        for (author, theirs) in news.sessions.iter().filter(|(author, _)| !unchecked.contains(author)) {
            self.adopt_sessions(*author, theirs);
        }
        Ok(())
    }

    /// Compares the sessions and hashes of news with this copy's. Returns the authors with letters that neither
    /// could check, as when this copy has forgotten some that the sender still shows.
    fn compare(&self, news: &News) -> Result<BTreeSet<ProcessId>, TextError> {
        let mut vouched_for = BTreeMap::new();
        for (author, theirs) in &news.sessions {
            let Some(agent) = self.order.agents.find(*author) else { continue };
            let Agreement { equal_until, differs_at } = self.sessions.compare(agent, theirs);
            if differs_at.is_some() {
                return Err(TextError::ReplicaUsedTwice(*author));
            }
            vouched_for.insert(*author, equal_until);
        }

        let shared = news.compared.iter().map(|hashes| (hashes.author, hashes.changes.end.into()));
        let unshared = Unshared {
            ours: Deletions::of(&self.since(&VersionVector::of(shared).unwrap_or_default())),
            theirs: Deletions::of(&news.operations),
        };
        let mut unchecked = BTreeSet::new();
        for theirs in &news.compared {
            let Some(agent) = self.order.agents.find(theirs.author) else { continue };
            // The news may answer the summary of another copy, which has more changes.
            if theirs.changes.is_empty() || theirs.changes.end > self.history.known(agent) {
                unchecked.insert(theirs.author);
                continue;
            }

            let ours = self.hashes(agent, theirs.changes.clone(), &unshared);
            let has_same_deleted = ours.deleted == theirs.deleted;
            if ours.places != theirs.places || has_same_deleted && ours.letters != theirs.letters {
                return Err(TextError::ReplicaUsedTwice(theirs.author));
            }
            let is_vouched_for =
                vouched_for.get(&theirs.author).is_some_and(|until| *until >= theirs.changes.end);
            if !has_same_deleted && !is_vouched_for {
                unchecked.insert(theirs.author);
            }
        }
        Ok(unchecked)
    }

    /// Adopts the sessions of the changes that this copy has of an author.
    pub(crate) fn adopt_sessions(&mut self, author: ProcessId, theirs: &[Session]) {
        if let Some(agent) = self.order.agents.find(author) {
            self.sessions.adopt(agent, theirs, self.history.known(agent));
        }
    }
}

fn news_mark() -> u64 {
    NEWS_MARK
}

fn read_mark<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    match u64::deserialize(deserializer)? {
        NEWS_MARK => Ok(NEWS_MARK),
        _ => Err(Error::custom("the news is of another release of synod-text")),
    }
}

impl Summary {
    /// Encodes the summary for a message.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut out = Vec::new();
        for (author, held) in &self.authors {
            write_number(&mut out, author.0);
            // The second number asked for a hash in earlier releases.
            for number in [held.count, 0, held.tagged.start, held.tagged.end] {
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
            input.number()?;
            let tagged = input.count()?..input.count()?;
            authors.push((author, Held { count, tagged }));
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
        write_hashes(&mut out, &self.compared);
        write_number(&mut out, self.sessions.len() as u64);
        for (author, sessions) in &self.sessions {
            write_number(&mut out, author.0);
            write_sessions(&mut out, sessions);
        }
        write_operations(&mut out, &self.operations);
        seal(NEWS, NEWS_FORMAT, &out)
    }

    /// # Errors
    /// Fails if [`to_bytes`](News::to_bytes) did not write the bytes.
    pub fn from_bytes(bytes: &[u8]) -> Result<News, DecodeError> {
        let (format, mut input) = open(NEWS, NEWS_FORMAT, bytes)?;
        let mut compared = Vec::new();
        if format == NEWS_FORMAT {
            compared = read_hashes(&mut input)?;
        } else {
            skip_old_hashes(&mut input)?;
        }

        let mut sessions = Vec::new();
        for _ in 0..input.number()? {
            sessions.push((ProcessId(input.number()?), read_sessions(&mut input)?));
        }
        Ok(News { mark: NEWS_MARK, compared, sessions, operations: input.operations()? })
    }
}
