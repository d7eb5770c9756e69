//! The events that traces show. They also mark where each action of the spec begins.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};
use synod_vector_clock::{Dot, VersionVector};

use crate::{CallId, Key};

/// Something that happened inside a server. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum DynamoEvent {
    /// The server asks the homes of a key for their versions.
    #[event(action = "BeginGet")]
    BeganGet {
        /// The get that this server coordinates.
        call: CallId,
    },
    /// The server answered a get, for this home.
    #[event(action = "HandleGet")]
    Told {
        /// The coordinator's get, or its put that looks for a home.
        call: CallId,
        /// This server itself, or the home for which it stands in.
        home: NodeId,
    },
    /// The coordinator of a get has received one server's versions.
    #[event(action = "HandleVersions")]
    HeardVersions {
        /// The get that this server coordinates.
        call: CallId,
        /// The home or stand-in that has answered.
        from: NodeId,
    },
    /// A get has R answers, and returns this many values.
    #[event(action = "AnswerGet")]
    Answered {
        /// The get that this server coordinates.
        call: CallId,
        /// The key that the get reads.
        key: Key,
        /// Tombstones do not count. More than one value means that puts were concurrent.
        siblings: usize,
    },
    /// A get has found a home that lacks versions, and sends them.
    #[event(action = "ReadRepair")]
    Repairs {
        /// The get that this server coordinates.
        call: CallId,
        /// The key that the get reads.
        key: Key,
        /// The receiver of the `Repair`.
        home: NodeId,
    },
    /// A put came to a server that is not a home of its key.
    #[event(action = "BeginFind")]
    LooksForHome {
        /// The put, of which this server has made no version.
        call: CallId,
    },
    /// That server sends the client to a home.
    #[event(action = "Redirect")]
    FoundHome {
        /// The put, of which this server has made no version.
        call: CallId,
        /// The first home that has answered.
        home: NodeId,
    },
    /// The server made the version `dot`, which replaces those that `seen` names.
    #[event(action = "Write")]
    Wrote {
        /// The put or delete that this server coordinates.
        call: CallId,
        /// The key that the put writes.
        key: Key,
        /// The server's [`Writer`](super::Writer) name for this key, with its next counter.
        dot: Dot,
        /// The client's context, without the names that homes have retired.
        seen: VersionVector,
        /// Whether the version is a tombstone.
        is_delete: bool,
        /// Whether this server is not a home of the key, and so keeps the version as a hint.
        is_stand_in: bool,
    },
    /// A put was retried, and this server has already made its version.
    #[event(action = "ResumePut")]
    Resumed {
        /// The put or delete that this server coordinates.
        call: CallId,
    },
    /// The server joins the versions of a `Put` with its own, and acknowledges them.
    #[event(action = "HandlePut")]
    Stored {
        /// The put that the sender coordinates.
        call: CallId,
        /// The key that the put writes.
        key: Key,
        /// The home for which the server keeps a hint; `None` if it is a home itself.
        stands_in_for: Option<NodeId>,
    },
    /// The coordinator of a put has received an acknowledgement.
    #[event(action = "HandleStored")]
    HeardStored {
        /// The put or delete that this server coordinates.
        call: CallId,
        /// The home or stand-in that has answered.
        from: NodeId,
    },
    /// W servers have a put, and this many of them are stand-ins.
    #[event(action = "AnswerPut")]
    Acknowledged {
        /// The put or delete that this server coordinates.
        call: CallId,
        /// A count above 0 means that the quorum is sloppy.
        stand_ins: usize,
    },
    /// The server does nothing more for this call.
    #[event(action = "Close")]
    Closed {
        /// Later answers to this call are ignored.
        call: CallId,
        /// Whether the client got a response or a redirect. Otherwise it may have to retry.
        is_answered: bool,
    },
    /// A get or a comparison has brought versions that were new here.
    #[event(action = "HandleRepair")]
    Repaired {
        /// A key of which this server is a home.
        key: Key,
        /// The sender of the `Repair`.
        by: NodeId,
    },
    /// A home joins the versions of a `Handoff` with its own.
    #[event(action = "HandleHandoff")]
    TookHint {
        /// A key of which this server is a home.
        key: Key,
        /// The stand-in that has kept the hint.
        from: NodeId,
    },
    /// The home has the hint, so this server no longer keeps it for that home.
    #[event(action = "HandleTaken")]
    HandedOff {
        /// The key of the hint. Its entry goes when no other home waits for it.
        key: Key,
        /// The sender of the `Taken`.
        home: NodeId,
    },
    /// Anti-entropy has found a difference, and the server lists its keys there (§4.7).
    TreesDiffer {
        /// The other server of the comparison, which gets the list.
        with: NodeId,
        /// How many leaves are listed. The root counts as one, if the trees differ in depth.
        leaves: usize,
    },
    /// A home asks all servers whether its deleted keys still have values.
    #[event(action = "BeginCensus")]
    BeganCensus {
        /// The new era that the census opens.
        era: u64,
        /// How many deleted keys the census asks about.
        tombstones: usize,
    },
    /// A message came from a later era. The server follows, and abandons any census of its own.
    #[event(action = "EnterEra")]
    EnteredEra {
        /// The sender's era, which may be several ahead.
        era: u64,
    },
    /// The server answered a census. This many of its keys have had a value here in this era.
    #[event(action = "HandleCensus")]
    Counted {
        /// The tombstones of these keys must wait for a later census.
        alive: usize,
    },
    /// An answer to this server's census has arrived.
    #[event(action = "HandleDead")]
    HeardDead {
        /// The member that has answered. The census needs all of them.
        from: NodeId,
    },
    /// All servers have answered, and this many keys may be forgotten.
    #[event(action = "EndCensus")]
    EndedCensus {
        /// Each home of these keys gets a `Forget`.
        dead: usize,
    },
    /// The server dropped the tombstones of a key.
    #[event(action = "HandleForget")]
    Forgot {
        /// The deleted key.
        key: Key,
        /// The key's context when the census began. An entry with a later write stays.
        seen: VersionVector,
    },
    /// A message of an earlier era was ignored.
    IgnoredOutdated {
        /// The sender, which is told the present era by `Outdated`.
        from: NodeId,
        /// The era in which the message was sent.
        era: u64,
    },
    /// A message was ignored, because no correct member can have sent it.
    IgnoredNonsense {
        /// The sender, which gets no answer.
        from: NodeId,
    },
}

/// The part of a server's state that is shown in traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The number of keys that the server stores, including hints and tombstones.
    pub keys: usize,
    /// The number of keys that it keeps as a stand-in.
    pub hints: usize,
    /// The number of calls that it coordinates.
    pub calls: usize,
    /// The latest era of tombstone collection that the server has entered; 0 at first.
    pub era: u64,
}
