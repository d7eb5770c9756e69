//! Descriptions of messages and events, for diagrams, timelines and spans.
use alloc::{
    format,
    string::{String, ToString},
    vec::Vec,
};
use core::fmt;

use synod_protocol::{Message, NodeId, Note, note};

use crate::{ChordEvent, ChordMessage, Key, Point, Purpose, Request, Response, Span};

pub(crate) fn names(nodes: &[NodeId]) -> String {
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

/// Returns a point as an angle, which people read more easily than 20 digits.
fn degrees(point: Point) -> u128 {
    (u128::from(point) * 360 + (1 << 63)) >> 64
}

/// The lab calls the first three keys x, y and z.
fn name(key: Key) -> String {
    if key < 3 { ["x", "y", "z"][key as usize].into() } else { format!("k{key}") }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}°–{}°", degrees(self.first), degrees(self.last))
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Request::Get { key } => write!(f, "get {}", name(key)),
            Request::Put { key, value } => write!(f, "{}={value}", name(key)),
            Request::Find { key } => write!(f, "find {}", name(key)),
            Request::Leave { node } => write!(f, "leave {node}"),
            Request::Join { node } => write!(f, "join {node}"),
        }
    }
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Response::Done => f.write_str("done"),
            Response::Value(Some(value)) => write!(f, "{value}"),
            Response::Value(None) => f.write_str("nothing"),
            Response::Owner(node) => write!(f, "at {node}"),
            Response::NoSuchNode => f.write_str("refused: there is no such node"),
            Response::InBase => f.write_str("refused: a member of the base never leaves"),
        }
    }
}

impl fmt::Display for ChordMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())?;
        match self {
            ChordMessage::Find(lookup) | ChordMessage::Yours(lookup) => match lookup.purpose {
                Purpose::Join => write!(f, " place of {}", lookup.origin),
                Purpose::Heir => write!(f, " heir of {}", lookup.origin),
                Purpose::Finger(bit) => write!(f, " finger {bit} of {}", lookup.origin),
                Purpose::Call(_, request) => write!(f, " {request}"),
            },
            ChordMessage::State { predecessor, successors } => {
                write!(f, " {predecessor} [{}]", names(successors))
            }
            ChordMessage::Handover(parcel) => write!(f, " #{} {}", parcel.number, parcel.span),
            ChordMessage::Taken(number) => write!(f, " #{number}"),
            _ => Ok(()),
        }
    }
}

impl ChordEvent {
    /// Returns the event's text and importance, for diagrams, timelines and summaries.
    pub fn describe(&self) -> Note {
        let keys = |count: usize| if count == 1 { "1 key".into() } else { format!("{count} keys") };
        match *self {
            Self::Joined { predecessor, successor } => {
                note!("JOINS between {predecessor} and {successor}").major()
            }
            Self::Left => note!("LEAVES the ring").major(),
            Self::Returns => note!("wants to join again").detail(),
            Self::ToldState | Self::Stabilized { is_news: false } | Self::Delivered { .. } => Note::silent(),
            Self::Stabilized { is_news: true } => note!("copies a new list from its successor"),
            Self::Adopted { successor } => note!("adopts {successor} as its successor").detail(),
            Self::Dropped { successor } => {
                note!("drops its successor {successor}").because("no answer came in time").major()
            }
            Self::Rectified { predecessor } => note!("takes {predecessor} as its predecessor").detail(),
            Self::Replaced { silent, predecessor } => note!("takes {predecessor} as its predecessor")
                .because(format!("no answer came from {silent} in time"))
                .detail(),
            Self::Forwarded { key, to, bits_left } => {
                Note::new(format!("forwards {} to {to}, less than 2^{bits_left} before it", name(key)))
            }
            Self::Found { key, owner, .. } => {
                Note::new(format!("finds {} at its successor {owner}", name(key)))
            }
            Self::Read { key } => Note::new(format!("reads {}", name(key))),
            Self::Wrote { key } => Note::new(format!("writes {}", name(key))),
            Self::Repeated { key } => Note::new(format!("has written {} for this call before", name(key))),
            Self::Lacks { key } => {
                Note::new(format!("cannot serve {}", name(key))).refuses("another disk holds it")
            }
            Self::Gave { to, span, keys: count } => {
                Note::new(format!("hands {span} with {} to {to}", keys(count))).detail().major_if(count > 0)
            }
            Self::Took { from, span, keys: count } => {
                Note::new(format!("takes {span} with {} from {from}", keys(count)))
            }
            Self::Ignored { from } => note!("ignores a malformed message from {from}").detail(),
        }
    }
}
