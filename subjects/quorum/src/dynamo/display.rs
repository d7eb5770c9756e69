//! Short descriptions of messages and events, for diagrams and timelines.
use alloc::{
    format,
    string::{String, ToString},
    vec::Vec,
};
use core::fmt;

use synod_protocol::{Note, note};

use super::{Body, DynamoEvent, DynamoMessage, Refusal, Versions};

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Refusal::ContextOfAnotherKey => {
                "the context is of another key: get this key, and pass its context"
            }
            Refusal::ContextFromTheFuture => {
                "the context names a write that was never made: get the key again"
            }
            Refusal::OutOfNames => "this server can make no more versions of the key: ask another",
        })
    }
}

/// `Put for n2: 7 | deleted`
impl<V: fmt::Display + Clone> fmt::Display for DynamoMessage<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.body {
            Body::Get { home, .. } => write!(f, "Get for {home}"),
            Body::Versions { versions, .. } => write!(f, "Versions: {}", listed(versions)),
            Body::Put { home, versions, .. } => write!(f, "Put for {home}: {}", listed(versions)),
            Body::Stored { home, .. } => write!(f, "Stored for {home}"),
            Body::Repair { versions, .. } => write!(f, "Repair: {}", listed(versions)),
            Body::Handoff { versions, .. } => write!(f, "Handoff: {}", listed(versions)),
            Body::Taken { .. } => f.write_str("Taken"),
            Body::Hashes(hashes) => write!(f, "Hashes: {}", hashes.len()),
            Body::Differ { leaves, .. } => write!(f, "Differ: {leaves:?}"),
            Body::Census(keys) => write!(f, "Census {}: {keys:?}", self.era),
            Body::Dead(keys) => write!(f, "Dead {}: {keys:?}", self.era),
            Body::Forget { key, .. } => write!(f, "Forget {key}"),
            Body::Outdated => write!(f, "Outdated: it is era {}", self.era),
        }
    }
}

fn listed<V: fmt::Display + Clone>(versions: &Versions<V>) -> String {
    let values: Vec<_> =
        versions.values().map(|it| it.value.as_ref().map_or("deleted".into(), V::to_string)).collect();
    if values.is_empty() { "nothing".into() } else { values.join(" | ") }
}

impl DynamoEvent {
    /// Describes the event for diagrams, timelines, summaries and traces. `name` formats keys.
    pub fn describe(&self, name: fn(crate::Key) -> String) -> Note {
        use DynamoEvent::*;
        match *self {
            Answered { key, siblings: 0, .. } => note!("finds no value of {}", name(key)),
            Answered { key, siblings: siblings @ 2.., .. } => {
                note!("finds {siblings} SIBLINGS of {}", name(key)).detail()
            }
            Repairs { key, home, .. } => note!("finds that {home} has a stale copy of {}", name(key)),
            FoundHome { home, .. } => note!("is not a home, and redirects to {home}"),
            Wrote { key, is_delete, is_stand_in, .. } => {
                let makes =
                    format!("makes a {} of {}", if is_delete { "tombstone" } else { "version" }, name(key));
                if is_stand_in {
                    note!("reaches no home, STANDS IN and {makes}").major()
                } else {
                    Note::new(makes)
                }
            }
            Resumed { call } => note!("has made the version of {call} before"),
            Stored { key, stands_in_for: Some(home), .. } => {
                note!("STANDS IN for {home}: keeps a hint of {}", name(key))
                    .answers(format!("stands in for {home}"))
                    .detail()
            }
            Stored { .. } | Told { .. } | Counted { alive: 0 } => Note::silent().agrees(),
            Acknowledged { stand_ins: 0, .. } => note!("has a quorum of homes"),
            Acknowledged { call, .. } => {
                note!("has a sloppy quorum").because(format!("it counts a stand-in for {call}")).detail()
            }
            Repaired { key, by } => note!("gets {} repaired by {by}", name(key)).agrees().detail(),
            TookHint { key, from } => note!("takes {} from the stand-in {from}", name(key)).agrees(),
            HandedOff { key, home } => note!("has HANDED {} OFF to {home}", name(key)).detail(),
            TreesDiffer { with, .. } => note!("has a different hash tree from {with}"),
            BeganCensus { era, .. } => note!("begins era {era} with a census"),
            Counted { .. } => note!("objects to collecting a tombstone")
                .refuses("the key has had a value")
                .because("its key has recently had a value at this server"),
            EndedCensus { dead } => {
                note!("has heard from every server, and may collect {dead} of its tombstones")
                    .implied()
                    .major_if(dead > 0)
            }
            Forgot { key, .. } => note!("FORGETS the tombstone of {}", name(key)),
            IgnoredOutdated { era, .. } => {
                note!("ignores a message of era {era}").refuses("it is in a later era")
            }
            IgnoredNonsense { .. } => note!("ignores an invalid message"),
            _ => Note::silent(),
        }
    }

    /// Returns the caption for a diagram, or `None` if the messages of the same step say it already.
    pub fn caption(&self, name: fn(crate::Key) -> String) -> Option<String> {
        self.describe(name).caption()
    }
}
