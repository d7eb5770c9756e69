//! The requests and responses of clients, and the messages between servers.
use alloc::{collections::BTreeSet, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Message};
use synod_vector_clock::VersionVector;

use super::{Context, Sibling, Versions};
use crate::{CallId, Key};

/// A client's call, which it may send to any server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request<V> {
    /// Asks for all current values that R servers know, and for their context.
    Get {
        /// Its position on the ring decides which N servers are its homes.
        key: Key,
    },
    /// Replaces the versions that `context` has seen. Without a value it is a delete; without a context it
    /// replaces nothing.
    Put {
        /// Its position on the ring decides which N servers are its homes.
        key: Key,
        /// `None` writes a tombstone.
        value: Option<V>,
        /// The context from an earlier get of this key, unchanged.
        context: Option<Context>,
    },
}

/// The coordinator's answer to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Response<V> {
    /// The current values: none, one, or several that were put concurrently.
    Found {
        /// One value for each put, ordered by call. Tombstones are left out.
        siblings: Vec<Sibling<V>>,
        /// A put with this context replaces all of these siblings.
        context: Context,
    },
    /// W servers have the put on their disks. Some may be stand-ins.
    Written,
    /// Nothing was written.
    Refused(Refusal),
}

/// Why a server made no version for a put.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Refusal {
    /// The context is from a get of another key.
    ContextOfAnotherKey,
    /// The context names a write of this server that it never made.
    ContextFromTheFuture,
    /// The server has used up its names or its counter for this key.
    OutOfNames,
}

/// Every message says in which era it was sent. The receiver enters that era if it is later than its own.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub struct DynamoMessage<V> {
    /// The sender's era. Versions from an earlier era than the receiver's are rejected.
    pub era: u64,
    /// The request or answer, which also gives the message its kind in traces.
    #[message(nested)]
    pub body: Body<V>,
}

/// In the messages of a call, `home` is the home that is asked, or the one for which a stand-in is asked.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum Body<V> {
    /// A coordinator asks for the receiver's versions of a key.
    Get {
        /// The client's call that the sender coordinates.
        call: CallId,
        /// The key that the client has named.
        key: Key,
        /// The receiver itself, or the home for which it is to stand in.
        home: NodeId,
    },
    /// Counts for the get with this `call`, and only in the era in which it was sent. An answer to an earlier
    /// try of the call counts too, also after a crash of the coordinator, because it was given after the
    /// client had called. A server on a replaced disk answers with what it has, so a get may then be stale.
    Versions {
        /// Echoes the call of the `Get`.
        call: CallId,
        /// Echoes the key of the `Get`.
        key: Key,
        /// The sender itself, or the home for which it stands in.
        home: NodeId,
        /// All versions that the sender has of the key, including tombstones.
        versions: Versions<V>,
    },
    /// A coordinator asks the receiver to join these versions with its own, and to answer `Stored`.
    Put {
        /// The client's call that the sender coordinates.
        call: CallId,
        /// The key that the client has named.
        key: Key,
        /// The receiver itself, or the home for which it is to stand in.
        home: NodeId,
        /// All versions that the sender has of the key, including tombstones.
        versions: Versions<V>,
    },
    /// Counts for the put with this `call`, in any era. It is sent when the versions in the `Put` are durable
    /// at the sender, so it holds for every try of the call. They lack the call's version if a later write
    /// has replaced it, or if the coordinator has handed it off before it resumed the call. That does no
    /// harm: a hint is dropped only when its homes have it on their disks.
    ///
    /// A coordinator that has lost its disk makes a second version of the call, and may count a copy of the
    /// first: both have the same value, and replace the same versions. If the sender loses its disk, one of
    /// the W copies is gone.
    Stored {
        /// Echoes the call of the `Put`.
        call: CallId,
        /// Echoes the key of the `Put`.
        key: Key,
        /// The sender itself, or the home for which it stands in.
        home: NodeId,
    },
    /// A get or a comparison has shown that the receiver may lack some of these versions.
    Repair {
        /// A key of which the receiver is a home.
        key: Key,
        /// The join of a get's answers, or the sender's own versions after a comparison.
        versions: Versions<V>,
    },
    /// A stand-in offers its hint to a home, and repeats that until it gets `Taken` (§4.6).
    Handoff {
        /// A key of which the receiver is a home.
        key: Key,
        /// All versions that the sender has of the key, including tombstones.
        versions: Versions<V>,
    },
    /// The home has the versions that `seen` names. It counts for any hint that has no others. A late copy
    /// does no harm, because no server uses the name of a version twice, not even on a new disk.
    Taken {
        /// Echoes the key of the `Handoff`.
        key: Key,
        /// The context of the versions in the `Handoff`.
        seen: VersionVector,
    },
    /// Branches of the sender's tree, each with its hash.
    Hashes(Vec<(u32, u64)>),
    /// These leaves differ. The sender has these keys in them, each with the hash of its versions. The root
    /// stands for all leaves.
    Differ {
        /// Branch numbers: the root is 1, and the children of b are 8b to 8b + 7.
        leaves: BTreeSet<u32>,
        /// Only keys of which both servers are homes are listed.
        keys: Vec<(Key, u64)>,
    },
    /// Asks which of these keys have had no value at the receiver in this era. A receiver that is in a later
    /// era does not answer.
    Census(BTreeSet<Key>),
    /// Counts for the census that the receiver began in the era of this message. There is only one: the era
    /// is durable before the requests are sent, the census after a crash has a later era, and a server on a
    /// replaced disk begins none.
    Dead(BTreeSet<Key>),
    /// No server has a value that `seen` names, and no message will bring one.
    Forget {
        /// The deleted key.
        key: Key,
        /// The key's context when the census began. An entry with a later write stays.
        seen: VersionVector,
    },
    /// Answers a message of an earlier era, so that its sender enters this one.
    Outdated,
}
