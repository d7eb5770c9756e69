//! The packet header with which real nodes build one OpenTelemetry trace of an election together.
//!
//! Each node exports only its own spans. So it attaches an [`ElectionNote`] to its packets, as text such as
//! `asks 7` or `answers 7 true yes`, to tell the receiver where the packet belongs in the trace. Times are
//! nanoseconds since 1970.
use std::fmt;

use super::Context as SpanContext;
use crate::narrator::Verdict;

/// Election data that one node's span builder sends to another's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ElectionNote {
    /// The packet is a candidate's request, with this id.
    Asks(u64),
    /// The packet answers the request with this id. The `Verdict` is the voter's yes or no, with its reason.
    Answers(u64, Option<Verdict>),
    /// The sender has won an election, whose trace has this root span and start time. The receiver adds its
    /// own lost campaigns to that trace.
    Leads(SpanContext, u64),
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
        // The id is that of the request for `asks` and `answers`, and otherwise that of the span.
        let id = words.next()?.parse().ok()?;
        match (verb, words.next().zip(words.next())) {
            ("asks", _) => Some(ElectionNote::Asks(id)),
            ("answers", reply) => {
                // `Verdict::says` sets only the text, of which at most 100 characters are kept.
                let verdict = |(yes, text): (&str, &str)| Verdict {
                    yes: yes.parse().ok(),
                    ..Verdict::says(in_present_words(text).chars().take(100).collect::<String>())
                };
                Some(ElectionNote::Answers(id, reply.map(verdict)))
            }
            ("leads" | "announces", Some((trace, start))) => {
                let span = SpanContext { trace: trace.parse().ok()?, span: id, is_sampled: true };
                let note = if verb == "leads" { ElectionNote::Leads } else { ElectionNote::Announces };
                Some(note(span, start.parse().ok()?))
            }
            _ => None,
        }
    }
}

/// Rewords the refusals of release 80bb256, in which "its" refers to the candidate.
fn in_present_words(verdict: &str) -> &str {
    match verdict {
        "no: its log is older" => "no: its own log is more up to date",
        "no: its term is over" => "no: is in a later term",
        _ => verdict,
    }
}
