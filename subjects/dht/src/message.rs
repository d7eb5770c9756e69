//! The requests of clients, and the messages between nodes.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, NodeId, macros::Message};

use crate::{Config, Parcel, Point};

/// The name of a value. Its hash is its point on the circle.
pub type Key = u64;
/// The value of a key. The store never interprets it.
pub type Value = i64;

/// A client's call. Any member takes one about a key, and routes it to the owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request {
    /// Reads a key at the node that holds it.
    Get {
        /// The lookup goes to the first member at or after this key's hash.
        key: Key,
    },
    /// Writes a key. It takes effect once, however often the call is tried.
    Put {
        /// The lookup goes to the first member at or after this key's hash.
        key: Key,
        /// Replaces any earlier value of the key.
        value: Value,
    },
    /// Asks which member the ring takes for the owner of a key.
    Find {
        /// The lookup goes to the first member at or after this key's hash.
        key: Key,
    },
    /// Takes a node out of the ring. The answer comes when the node has handed over all its keys.
    Leave {
        /// A node outside the base. Other nodes redirect the client to it.
        node: NodeId,
    },
    /// Lets a node that has left join again.
    Join {
        /// A node outside the base. Other nodes redirect the client to it.
        node: NodeId,
    },
}

/// The answer to a [`Request`], which may come from another node than the one that was asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Response {
    /// A put or a leave has taken effect, or a node has accepted the request to join.
    Done,
    /// The result of a get; `None` if the key was never written.
    Value(Option<Value>),
    /// The member at which a `Find` has ended. During a handover, it may not hold the key yet.
    Owner(NodeId),
    /// The node that should leave or join is not in the settings.
    NoSuchNode,
    /// The node that should leave or join is in the base, which never leaves.
    InBase,
}

/// A search for the member that follows a point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Lookup {
    /// The hash of a key, the start of a finger, or the origin's own identifier.
    pub point: Point,
    /// The node that began the search.
    pub origin: NodeId,
    /// Decides who answers at the end of the search, and how.
    pub purpose: Purpose,
    /// How often the search has been forwarded.
    pub hops: u32,
}

/// Why a node has begun a [`Lookup`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Purpose {
    /// The origin wants the successor list of the member before it.
    Join,
    /// The origin has left, and wants a member to take its keys.
    Heir,
    /// The origin refreshes the finger that points 2 to the power of this number ahead.
    Finger(u8),
    /// A client's request travels with the lookup, and the member at its end serves it.
    Call(Caller, Request),
}

/// The messages of lookups, of stabilization, and of handovers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum ChordMessage {
    /// Asks the receiver to bring a lookup closer to its point.
    Find(Lookup),
    /// Tells the receiver that it is the first member at or after the lookup's point.
    Yours(Lookup),
    /// Tells the origin of a lookup that the sender is the member that it looks for.
    Found(Purpose),
    /// A stabilizing node asks its first successor, or a closer candidate, for its `State`.
    AskState,
    /// Answers `AskState`, or the lookup of a node that wants to join after the sender.
    State {
        /// A stabilizing receiver asks this node next, if it lies between the two.
        predecessor: NodeId,
        /// The sender's whole list, nearest first, with [`Config::successors`] entries.
        successors: Vec<NodeId>,
    },
    /// Tells the receiver that it is the sender's first successor.
    Notify,
    /// Asks the sender's predecessor whether it is alive, because a farther node has sent `Notify`.
    Ping,
    /// Answers a `Ping`, so that the sender stays the receiver's predecessor.
    Pong,
    /// Asks the receiver to stabilize now, because its successor has news or keys for it.
    Hurry,
    /// Says that the sender is not a member, which spares the receiver a timeout.
    Absent,
    /// Moves a span to the receiver. It is repeated in each round until `Taken` comes.
    Handover(Parcel),
    /// Says that the parcel with this number is on the sender's disk.
    Taken(u64),
}

impl ChordMessage {
    /// Returns whether a node with these settings can have sent the message. Handlers rely on that.
    pub(crate) fn is_well_formed(&self, config: &Config) -> bool {
        match self {
            ChordMessage::Find(lookup) | ChordMessage::Yours(lookup) => {
                let is_stray =
                    matches!(lookup.purpose, Purpose::Call(caller, _) if caller.via != lookup.origin);
                config.knows(lookup.origin) && !is_stray
            }
            ChordMessage::Found(Purpose::Finger(bit)) => *bit < 64,
            ChordMessage::State { predecessor, successors } => {
                successors.len() == config.successors
                    && successors.iter().chain([predecessor]).all(|node| config.knows(*node))
            }
            ChordMessage::Handover(parcel) => parcel.is_well_formed(),
            _ => true,
        }
    }
}
