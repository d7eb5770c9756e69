//! A hash of each author's changes, by which two copies see that they have different changes under one id.
//!
//! The hash is a sum with one term for each inserted or deleted character. So it does not depend on how a
//! copy has cut the changes into runs, and subtracting the latest terms gives the hash of any prefix. It
//! detects accidents, and is not cryptographic.
use synod_vector_clock::ProcessId;

use crate::{
    Side, Text,
    forget::FORGOTTEN,
    history::Run,
    order::{Agents, ROOT},
    span::Id,
};

/// What a copy knows about the hash of one author's changes.
#[derive(Clone, Copy, Debug)]
struct AuthorHash {
    /// The hash of all changes. After a forgotten character it is unknown, until a file or a peer tells it.
    sum: Option<u64>,
    /// The number of changes up to the last forgotten character. No shorter prefix has a known hash.
    forgotten_until: u32,
}

const NO_CHANGES: AuthorHash = AuthorHash { sum: Some(0), forgotten_until: 0 };

#[derive(Clone, Debug, Default)]
pub(crate) struct Hashes(Vec<AuthorHash>);

impl Hashes {
    fn of(&self, agent: u32) -> AuthorHash {
        self.0.get(agent as usize).copied().unwrap_or(NO_CHANGES)
    }

    fn of_mut(&mut self, agent: u32) -> &mut AuthorHash {
        let agent = agent as usize;
        if self.0.len() <= agent {
            self.0.resize(agent + 1, NO_CHANGES);
        }
        &mut self.0[agent]
    }

    /// Takes the hash of all of an author's changes from elsewhere, if it is unknown here.
    pub(crate) fn learn(&mut self, agent: u32, hash: u64) {
        self.of_mut(agent).sum.get_or_insert(hash);
    }

    /// Returns the length of the shortest prefix of an author's changes whose hash is known.
    pub(crate) fn known_from(&self, agent: u32) -> Option<u32> {
        let hash = self.of(agent);
        hash.sum.map(|_| hash.forgotten_until)
    }
}

impl Text {
    /// Adds an author's next run to its hash. The history must not have the run yet.
    pub(crate) fn hash_next(&mut self, agent: u32, run: Run, len: u32, text: &str) {
        let after = self.history.known(agent);
        let hash = self.hashes.of_mut(agent);
        if let Some(byte) = text.rfind(FORGOTTEN) {
            let before = text[..byte].chars().count() as u32;
            *hash = AuthorHash { sum: None, forgotten_until: after + before + 1 };
        } else if let Some(sum) = &mut hash.sum {
            *sum = sum.wrapping_add(terms(&self.order.agents, after, run, len, text));
        }
    }

    /// Returns the hash of an author's first `count` changes, if it is known. The time is linear in the
    /// number of later changes.
    pub(crate) fn hash_of(&self, agent: u32, count: u32) -> Option<u64> {
        let hash = self.hashes.of(agent);
        if count < hash.forgotten_until || count > self.history.known(agent) {
            return None;
        }
        let mut sum = hash.sum?;
        for entry in self.history.entries_beyond(agent, count) {
            let entry = &self.history.entries[*entry as usize];
            let skip = count.saturating_sub(entry.after);
            let len = entry.len - skip;
            let run = entry.run.cut(entry.len, skip, len);
            let text = self.history.text(entry, skip, len);
            sum = sum.wrapping_sub(terms(&self.order.agents, entry.after + skip, run, len, text));
        }
        Some(sum)
    }
}

/// Returns the sum of the terms of a run, which follows `after` changes of its author.
fn terms(agents: &Agents, after: u32, run: Run, len: u32, text: &str) -> u64 {
    // Each copy numbers the replicas in its own way. The root differs from all characters by its time.
    let process = |id: Id| if id == ROOT { ProcessId(0) } else { agents.process(id.agent) };
    match run {
        Run::Insert { first, mut parent, mut side } => {
            let mut sum = 0u64;
            for (offset, char) in (0..).zip(text.chars()) {
                let id = first.plus(offset);
                let times = u64::from(parent.time) << 32 | u64::from(id.time);
                let content = u64::from(after + offset) << 32 | u64::from(char) << 1 | side as u64;
                sum = sum.wrapping_add(mix(&[process(parent).0, times, content]));
                parent = id;
                side = Side::Right;
            }
            sum
        }
        Run::Delete { first, .. } => {
            // A character's term is `edge(time + 1) - edge(time)`, so all inner edges of a run cancel.
            let edge = |time: u32| mix(&[process(first).0, time.into()]);
            edge(first.time + len).wrapping_sub(edge(first.time))
        }
    }
}

/// Hashes words by folded multiplication. Messages and files hold the results, so it must never change.
fn mix(words: &[u64]) -> u64 {
    const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;
    let fold = |word: u64| {
        let product = u128::from(word) * u128::from(GOLDEN_RATIO);
        product as u64 ^ (product >> 64) as u64
    };
    fold(words.iter().fold(GOLDEN_RATIO, |hash, word| fold(hash ^ word)))
}
