//! The requests of clients, and the messages between servers.
use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, macros::Message};

use crate::{CallId, Key};

/// Orders the writes of a register: by number, then by client.
///
/// It names the client and not the server, because a server may run two writes at once, and both may find the
/// same number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Tag {
    /// One above the greatest number that the write's query found; 0 before any write.
    pub number: u64,
    /// The writer, which breaks ties between equal numbers.
    pub client: ClientId,
}

/// A copy of a register.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Tagged<V> {
    /// The logical timestamp of the write that made the value.
    pub tag: Tag,
    /// `None` means that the register was never written.
    pub value: Option<V>,
}

impl<V> Tagged<V> {
    /// Every register begins with this copy.
    pub const EMPTY: Self = Tagged { tag: Tag { number: 0, client: ClientId(0) }, value: None };
}

/// A call. Its answer is the value that was read or written; `None` if the register was never written.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request<V> {
    /// Asks for a register's value. Any server can run it.
    Read {
        /// The register, which is independent of all others.
        key: Key,
    },
    /// Replaces a register's value. Other servers redirect it to that of
    /// [`Config::server_of`](super::Config::server_of).
    Write {
        /// The register, which is independent of all others.
        key: Key,
        /// The new value, which the answer repeats.
        value: V,
    },
}

/// The request of each phase, and its response.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum AbdMessage<V> {
    /// The first phase: the server that runs a call asks another for its copy.
    Query {
        /// The client's call that the sender runs.
        call: CallId,
        /// The register that the call reads or writes.
        key: Key,
    },
    /// Counts for the query of this `call`. An answer to an earlier run of the call counts too, also after a
    /// crash of the server that asked, because it was given after the client had called. It is sent when the
    /// copy is durable.
    ///
    /// The algorithm does not survive a lost disk: that server would report an older copy than it has
    /// acknowledged.
    Value {
        /// Echoes the call of the `Query`.
        call: CallId,
        /// Echoes the register of the `Query`.
        key: Key,
        /// The sender's copy, or [`Tagged::EMPTY`] if it has none.
        copy: Tagged<V>,
    },
    /// The second phase: the receiver takes the copy if its own has a smaller tag, and acknowledges in any
    /// case.
    Store {
        /// The client's call that the sender runs.
        call: CallId,
        /// The register that the call reads or writes.
        key: Key,
        /// A write's new value, or the newest one that a read has found.
        copy: Tagged<V>,
    },
    /// The sender has this tag or a greater one. The call alone would not say enough: a read that is run
    /// again may store another tag. It is sent when the copy is durable, and tags never go back, so a late
    /// copy is still true after any crash.
    Stored {
        /// Echoes the call of the `Store`.
        call: CallId,
        /// Echoes the register of the `Store`.
        key: Key,
        /// Echoes the tag of the `Store`, even if the sender has a greater one.
        tag: Tag,
    },
}
