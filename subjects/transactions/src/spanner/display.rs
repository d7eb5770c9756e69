//! Descriptions of requests, messages and events. Keys 0, 1 and 2 are called x, y and z.
use alloc::{format, string::String, vec::Vec};
use core::fmt::{self, Display, Formatter};

use synod_protocol::{Message as _, Note, note};

use super::{CallId, Key, Refusal, Request, Response, SpannerEvent, SpannerMessage, Timestamp, TxnId};

fn name(key: Key) -> String {
    if key < 3 { ["x", "y", "z"][key as usize].into() } else { format!("k{key}") }
}

/// Milliseconds, with microseconds: `@12.345`.
impl Display for Timestamp {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "@{}.{:03}", self.0 / 1_000, self.0 % 1_000)
    }
}

impl Display for CallId {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.client, self.number)
    }
}

/// An attempt is shown by the name of its call.
impl Display for TxnId {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.call.fmt(f)
    }
}

/// `x y z+=1`, or `x y @12.345`.
impl Display for Request {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let mut words: Vec<String> = self.reads().iter().copied().map(name).collect();
        words.extend(self.appends().iter().map(|(key, value)| format!("{}+={value}", name(*key))));
        if let Request::Snapshot { at, .. } = self {
            words.push(format!("{at}"));
        }
        f.write_str(&words.join(" "))
    }
}

impl Display for Response {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Response::Done { at, lists } => {
                lists.iter().try_for_each(|list| write!(f, "{list:?} "))?;
                at.fmt(f)
            }
            Response::Refused(Refusal::Size) => {
                write!(f, "refused: ask for 1 to {} reads and appends", Request::MAX_OPERATIONS)
            }
            Response::Refused(Refusal::NoGroup(key)) => {
                write!(f, "refused: no group holds key {key}; use a key below the setting `keys`")
            }
            Response::Refused(Refusal::Future(latest)) => {
                write!(f, "refused: the snapshot is in the future; read at {latest} or earlier")
            }
        }
    }
}

impl Display for SpannerMessage {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind(), self.txn())?;
        match self {
            SpannerMessage::Outcome { at: None, .. } => f.write_str(" aborted"),
            SpannerMessage::ReadAt { read, .. } => write!(f, " {}", read.at),
            SpannerMessage::Prepared { at, .. }
            | SpannerMessage::Outcome { at: Some(at), .. }
            | SpannerMessage::Uncertain { at, .. }
            | SpannerMessage::RaiseFloor { at, .. } => write!(f, " {at}"),
            _ => Ok(()),
        }
    }
}

impl SpannerEvent {
    /// Describes the event for summaries, diagrams, timelines and spans.
    pub fn describe(&self) -> Note {
        match self {
            SpannerEvent::Began { .. } | SpannerEvent::Submitted { .. } => Note::silent(),
            SpannerEvent::Wounded { txn, by } => {
                note!("wounds {txn}").because(format!("{by} is older")).detail()
            }
            SpannerEvent::ReadsChanged { txn } => {
                note!("refuses {txn}").refuses("its reads changed").detail()
            }
            SpannerEvent::Prepared { txn, at } => note!("prepares {txn} {at}").agrees(),
            SpannerEvent::Committed { txn, at, .. } => note!("COMMITS {txn} {at}").detail(),
            SpannerEvent::Aborted { txn } => note!("aborts {txn}").detail(),
            SpannerEvent::Waits { txn, uncertainty } => note!("begins the commit wait of {txn}")
                .because(format!("its clock may be wrong by {uncertainty:?}")),
            SpannerEvent::Released { txn, at, earliest } if earliest > at => note!("releases {txn}")
                .because(format!("by its own clock, {at} has passed, and it is at least {earliest}")),
            SpannerEvent::Released { txn, at, .. } => note!("releases {txn} WITHOUT WAITING")
                .because(format!("it does not know that {at} has passed")),
            SpannerEvent::Applied { txn, at: Some(at) } => note!("applies {txn} {at}").routine(),
            SpannerEvent::Applied { txn, at: None } => note!("unlocks {txn}"),
            SpannerEvent::RaisedFloor { at } => note!("raises its floor to {at}").routine(),
            SpannerEvent::ReadWaits { txn, at, writer } => note!("lets the read {txn} WAIT")
                .because(format!("{writer} may write at or before {at}"))
                .detail(),
            SpannerEvent::Served { txn, at, .. } => note!("serves {txn} {at}").routine(),
            SpannerEvent::Restarted { call, at } => {
                note!("RESTARTS the read {call} {at}").because("that version may be in its past").detail()
            }
            SpannerEvent::Answered { call, at, request, lists } => {
                let reads =
                    request.reads().iter().zip(lists).map(|(key, list)| format!("{}={list:?} ", name(*key)));
                let appends =
                    request.appends().iter().map(|(key, value)| format!("{}+={value} ", name(*key)));
                let did: String = reads.chain(appends).collect();
                note!("answers {call}: {did}{at}").detail()
            }
            SpannerEvent::IgnoredNonsense { from } => note!("ignores an invalid message from {from}"),
        }
    }
}
