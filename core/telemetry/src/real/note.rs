//! The packet header with which real nodes build one OpenTelemetry trace of an election together.
//!
//! Each node exports only its own spans. So it attaches an [`ElectionNote`] to its packets, as text such as
//! `asks 7` or `answers 7 true yes`, to tell the receiver where the packet belongs in the trace. Times are
//! nanoseconds since 1970.
use std::fmt;

use super::{Context as SpanContext, outages::Outage};
use crate::narrator::Verdict;

/// Election data that one node's span builder sends to another's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ElectionNote {
    /// The packet is a candidate's request, with this id.
    Asks(u64),
    /// The packet answers the request with this id. The `Verdict` is the voter's yes or no, with its reason.
    Answers(u64, Option<Verdict>),
    /// The sender has won an election, or has ended another outage. The receiver adds its own spans to that
    /// trace, such as its lost campaigns, and links the calls that waited for it.
    Leads(Outage),
    /// The packet is part of the winner's broadcast, such as PBFT's new view, which has this span and time.
    /// The receiver records its reaction in a child span.
    Announces(SpanContext, u64),
}

impl fmt::Display for ElectionNote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ElectionNote::Asks(id) => write!(f, "asks {id}"),
            ElectionNote::Answers(id, None) => write!(f, "answers {id}"),
            ElectionNote::Answers(id, Some(Verdict { yes, text, .. })) => {
                write!(f, "answers {id} {} {}", *yes == Some(true), text.replace('\n', " "))
            }
            ElectionNote::Leads(Outage { root, start, title }) => {
                write!(f, "leads {} {} {start} {}", root.span, root.trace, title.replace('\n', " "))
            }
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
        // The id is that of the request for `asks` and `answers`, and otherwise that of the span.
        let id = words.next()?.parse().ok()?;

        match (verb, words.next().zip(words.next())) {
            ("asks", _) => Some(ElectionNote::Asks(id)),
            ("answers", reply) => {
                // `Verdict::says` sets only the text, of which at most 100 characters are kept.
                let verdict = |(yes, text): (&str, &str)| Verdict {
                    yes: yes.parse().ok(),
                    ..Verdict::says(text.chars().take(100).collect::<String>())
                };
                Some(ElectionNote::Answers(id, reply.map(verdict)))
            }
            ("leads" | "announces", Some((trace, rest))) => {
                let span = SpanContext { trace: trace.parse().ok()?, span: id, is_sampled: true };
                if verb == "announces" {
                    return Some(ElectionNote::Announces(span, rest.parse().ok()?));
                }
                let (start, title) = rest.split_once(' ')?;
                let start = start.parse().ok()?;
                Some(ElectionNote::Leads(Outage {
                    root: span,
                    start,
                    title: title.chars().take(100).collect(),
                }))
            }
            _ => None,
        }
    }
}
