//! Short descriptions of messages and events, for diagrams and timelines.
use alloc::{format, string::String};
use core::fmt;

use synod_protocol::{Note, note};

use super::{AbdEvent, AbdMessage, Tag, Tagged};

/// `2.c1`, and `0` for a register that was never written.
impl fmt::Display for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.number == 0 { f.write_str("0") } else { write!(f, "{}.{}", self.number, self.client) }
    }
}

/// `7 (2.c1)`
impl<V: fmt::Display> fmt::Display for Tagged<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => write!(f, "{value} ({})", self.tag),
            None => f.write_str("nothing"),
        }
    }
}

impl<V: fmt::Display> fmt::Display for AbdMessage<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            AbdMessage::Query { call, .. } => write!(f, "Query for {call}"),
            AbdMessage::Value { copy, .. } => write!(f, "Value {copy}"),
            AbdMessage::Store { copy, .. } => write!(f, "Store {copy}"),
            AbdMessage::Stored { tag, .. } => write!(f, "Stored {tag}"),
        }
    }
}

impl AbdEvent {
    /// Describes the event for diagrams, timelines, summaries and traces.
    pub fn describe(&self) -> Note {
        use AbdEvent::*;
        match self {
            Began { .. } => note!("asks a quorum for its tags"),
            Resumed { call, tag } => {
                note!("resumes with tag {tag}").because(format!("{call} was retried")).major()
            }
            Told { tag, .. } => Note::silent().answers(format!("has {tag}")),
            ChoseTag { tag, .. } => note!("writes under tag {tag}").detail(),
            WritesBack { tag, .. } => note!("WRITES BACK {tag}"),
            Stored { tag, had, .. } if tag > had => note!("stores {tag}").agrees(),
            Stored { tag, had, .. } | StoredOwn { tag, had, .. } => {
                let note = if tag < had { note!("keeps {had}, which is newer") } else { Note::silent() };
                if matches!(self, Stored { .. }) { note.answers(format!("has {had} already")) } else { note }
            }
            Answered { tag, .. } => note!("answers: a quorum has {tag}"),
            SawCallAgain { call } => note!("sees the repeated call {call}"),
            OutOfTags { .. } => note!("runs out of tags"),
            IgnoredNonsense { .. } => note!("ignores an invalid message"),
            _ => Note::silent(),
        }
    }

    /// Returns the caption for a diagram, or `None` if the messages of the same step say it already.
    pub fn caption(&self) -> Option<String> {
        self.describe().caption()
    }
}
