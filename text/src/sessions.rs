//! Sessions, by which two copies compare an author's changes without looking at their content.
//!
//! A session is the edits of one `Text` value, which begins with `new`, `load` or `clone`. It has a random
//! tag. A copy that continues from an older state begins a new session, and so:
//!
//! 1. If two copies have one change in different sessions, its id was used twice.
//! 2. If they have it in the same session, they agree on all changes of its author up to that one.
//!
//! A hash cannot say this about deleted text, because a peer may have any prefix of it, and a hash of each
//! prefix would be the text itself. Files and news carry sessions. An `Operation` has no room for them.
use std::{
    hash::{BuildHasher, RandomState},
    ops::Range,
};

use serde::{Deserialize, Serialize};

use crate::{
    DecodeError, Text,
    encoding::{Input, write_number},
};

/// The changes `start..end` of an author. A copy that has only a part of the session has a lower `end`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Session {
    start: u32,
    end: u32,
    tag: u32,
}

/// The known sessions of each author. Each session of an author starts where the previous one ends.
#[derive(Debug, Default)]
pub(crate) struct Sessions {
    by_agent: Vec<Vec<Session>>,
    /// Whether this value has begun the last session of its replica.
    is_editing: bool,
    /// The tag that the program has chosen for the next session.
    next_tag: Option<u32>,
}

/// A clone begins a session of its own, because the original may be edited too.
impl Clone for Sessions {
    fn clone(&self) -> Sessions {
        Sessions { by_agent: self.by_agent.clone(), is_editing: false, next_tag: None }
    }
}

/// What the sessions of two copies show about one author's changes.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Agreement {
    /// The copies agree on this many changes.
    pub(crate) equal_until: u32,
    /// The first change that they have in different sessions.
    pub(crate) differs_at: Option<u32>,
}

impl Text {
    /// Gives the next edits this tag in place of a random one; see [`merge`](Text::merge). Draw it anew after
    /// each `with_id`, `resume` or `clone`.
    ///
    /// A deterministic simulation needs this, and so does a target on which `RandomState` is not random.
    pub fn begin_session(&mut self, tag: u32) {
        self.sessions.is_editing = false;
        self.sessions.next_tag = Some(tag);
    }
}

impl Sessions {
    pub(crate) fn of(&self, agent: u32) -> &[Session] {
        self.by_agent.get(agent as usize).map_or(&[], Vec::as_slice)
    }

    fn of_mut(&mut self, agent: u32) -> &mut Vec<Session> {
        let agent = agent as usize;
        if self.by_agent.len() <= agent {
            self.by_agent.resize(agent + 1, Vec::new());
        }
        &mut self.by_agent[agent]
    }

    /// Returns the changes of an author whose sessions are known.
    pub(crate) fn tagged(&self, agent: u32) -> Range<u32> {
        let sessions = self.of(agent);
        sessions.first().map_or(0, |first| first.start)..sessions.last().map_or(0, |last| last.end)
    }

    /// Returns the session of the last of an author's first `count` changes, and all later ones.
    pub(crate) fn reaching(&self, agent: u32, count: u32) -> &[Session] {
        let sessions = self.of(agent);
        &sessions[sessions.partition_point(|session| session.end < count)..]
    }

    /// Adds changes that this copy has just made to its session.
    pub(crate) fn note_edit(&mut self, agent: u32, changes: Range<u32>) {
        if changes.is_empty() {
            return;
        }
        if self.is_editing
            && let Some(current) = self.of_mut(agent).last_mut()
        {
            current.end = changes.end;
            return;
        }

        // The standard library seeds each `RandomState` from the operating system.
        let tag = self.next_tag.take().unwrap_or_else(|| RandomState::new().hash_one(&changes) as u32);
        self.adopt(agent, &[Session { start: changes.start, end: changes.end, tag }], changes.end);
        self.is_editing = true;
    }

    /// Takes over another copy's sessions, as far as they cover an author's first `count` changes.
    pub(crate) fn adopt(&mut self, agent: u32, theirs: &[Session], count: u32) {
        let ours = self.of_mut(agent);
        for session in theirs {
            let session = Session { end: session.end.min(count), ..*session };
            if session.start >= session.end {
                continue;
            }
            match ours.last_mut() {
                Some(last) if session.end <= last.end => {}
                Some(last) if session.is_same(last) => last.end = session.end,
                Some(last) if session.start == last.end => ours.push(session),
                // Changes without a session lie in between. The later session vouches for all before it.
                _ => *ours = vec![session],
            }
        }
    }

    /// Compares an author's sessions with some that another copy has, in ascending order.
    pub(crate) fn compare(&self, agent: u32, theirs: &[Session]) -> Agreement {
        let mut agreement = Agreement::default();
        for theirs in theirs {
            let later = self.reaching(agent, theirs.start.saturating_add(1));
            for ours in later.iter().take_while(|ours| ours.start < theirs.end) {
                if !ours.is_same(theirs) {
                    agreement.differs_at = Some(ours.start.max(theirs.start));
                    return agreement;
                }
                agreement.equal_until = ours.end.min(theirs.end);
            }
        }
        agreement
    }
}

impl Session {
    fn is_same(&self, other: &Session) -> bool {
        (self.start, self.tag) == (other.start, other.tag)
    }
}

/// Writes successive sessions of one author.
pub(crate) fn write_sessions(out: &mut Vec<u8>, sessions: &[Session]) {
    write_number(out, sessions.len() as u64);
    if let Some(first) = sessions.first() {
        write_number(out, first.start.into());
    }
    for session in sessions {
        write_number(out, session.end.saturating_sub(session.start).into());
        out.extend(session.tag.to_le_bytes());
    }
}

pub(crate) fn read_sessions(input: &mut Input<'_>) -> Result<Vec<Session>, DecodeError> {
    let count = input.number()?;
    let mut start = if count > 0 { input.count()? } else { 0 };
    let mut sessions = Vec::new();
    for _ in 0..count {
        let end = start.checked_add(input.count()?).ok_or(DecodeError::Malformed("a session is too long"))?;
        let tag = u32::from_le_bytes(input.bytes(4)?.try_into().expect("these are four bytes"));
        sessions.push(Session { start, end, tag });
        start = end;
    }
    Ok(sessions)
}
