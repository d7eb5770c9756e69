//! The notes on packets, by which real nodes build one trace of a change of leader.
//!
//! An [`ElectionNote`] travels as text in a packet's headers. Its times are nanoseconds since 1970.
use std::fmt;

use super::Context;
use crate::narrator::Verdict;

/// Election data that one node's span builder sends to another's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ElectionNote {
    /// The packet is a candidate's request, with this id.
    Asks(u64),
    /// The packet answers the request with this id. The `Verdict` is the voter's yes or no, with its reason.
    Answers(u64, Option<Verdict>),
    /// The sender has won. Its trace has this root, and begins at this time.
    Leads(Context, u64),
    /// The packet announces the sender's victory at this time. The receiver writes its verdict below this span.
    Announces(Context, u64),
}

impl fmt::Display for ElectionNote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ElectionNote::Asks(id) => write!(f, "asks {id}"),
            ElectionNote::Answers(id, None) => write!(f, "answers {id}"),
            ElectionNote::Answers(id, Some(Verdict { yes, text, .. })) => {
                write!(f, "answers {id} {} {}", *yes == Some(true), text.replace('\n', " "))
            }
            ElectionNote::Leads(root, start) => write!(f, "leads {} {} {start}", root.span, root.trace),
            ElectionNote::Announces(parent, start) => {
                write!(f, "announces {} {} {start}", parent.span, parent.trace)
            }
        }
    }
}

impl ElectionNote {
    /// Parses a note. Returns `None` if there is none, or if it comes from a later release.
    pub(super) fn read(text: &str) -> Option<ElectionNote> {
        let mut words = text.splitn(4, ' ');
        let verb = words.next()?;
        let id = words.next()?.parse().ok()?;
        match (verb, words.next().zip(words.next())) {
            ("asks", _) => Some(ElectionNote::Asks(id)),
            ("answers", reply) => {
                let verdict = |(yes, text): (&str, &str)| Verdict {
                    yes: yes.parse().ok(),
                    ..Verdict::says(text.chars().take(100).collect::<String>())
                };
                Some(ElectionNote::Answers(id, reply.map(verdict)))
            }
            ("leads" | "announces", Some((trace, start))) => {
                let span = Context { trace: trace.parse().ok()?, span: id, is_sampled: true };
                let note = if verb == "leads" { ElectionNote::Leads } else { ElectionNote::Announces };
                Some(note(span, start.parse().ok()?))
            }
            _ => None,
        }
    }
}
