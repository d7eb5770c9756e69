//! The messages along the chain, and between the servers and the master.
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Image, Shared, StateMachine, Time, macros::Message};

use crate::{Configuration, Entry, Epoch, Index, Round, StatePiece};

/// A message, with its sender's epoch.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "")]
pub struct ChainMessage<S: StateMachine> {
    /// The latest epoch that the sender knows.
    pub epoch: Epoch,
    /// What the sender asks or reports.
    #[message(nested)]
    pub body: Body<S>,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "")]
pub enum Body<S: StateMachine> {
    /// Down the chain: these updates, of which the first has the index `first` in the history. Without
    /// entries it asks how far the successor is.
    Update {
        /// The position of the first entry in the history.
        first: Index,
        /// Consecutive updates, oldest first.
        entries: Arc<[Entry<S::Command>]>,
    },
    /// Up the chain: the tail has everything up to `acked`, and the sender everything up to `has`.
    ///
    /// This reply counts only in its epoch, in which each index of the history holds one update, and it waits
    /// for the sender's records. A server that lost its disk gets a place in the chain again only in a later
    /// epoch.
    Ack {
        /// The last update that the tail is known to have.
        acked: Index,
        /// The last update in the sender's history.
        has: Index,
    },
    /// All that the tail has, for a joining server: the state after `index`, and what follows it.
    ///
    /// A state counts only in its epoch, in which the tail's history only grows, so a late one that is no
    /// longer than the receiver's copy is ignored. A server that lost its disk joins again only in a later
    /// epoch.
    State {
        /// The last update that the state includes.
        index: Index,
        /// The state machine and the client sessions.
        image: Arc<Image<S>>,
        /// The updates after `index`, oldest first.
        entries: Arc<[Entry<S::Command>]>,
    },
    /// "What is the last version that you committed?" (CRAQ §2.3)
    VersionQuery {
        /// Identifies the request. The reply echoes it.
        round: Round,
    },
    /// The tail committed everything up to here. Epoch and round tie it to its request, as for
    /// [`Confirmed`](Body::Confirmed).
    Version {
        /// Identifies the request. The reply echoes it.
        round: Round,
        /// The last update that the tail is known to have.
        acked: Index,
    },

    /// A client's call, passed on to the server that takes it: an update to the head, a read to the tail. It
    /// is valid in any epoch.
    Call {
        /// The call to answer.
        caller: Caller,
        /// What the client asks the state machine to do.
        command: Shared<S::Command>,
    },

    /// To the master: the sender is alive in this epoch, and has sent `unanswered` heartbeats since it last
    /// heard the master.
    Heartbeat {
        /// The number of heartbeats since the master was last heard.
        unanswered: u32,
    },
    /// To the master: the sender is alive, and has an empty disk of this name. A name is a counter, stored as
    /// a `Time`, by which the master tells a server's new disk from a lost one.
    Hello {
        /// The name of the server's disk.
        disk: Time,
    },
    /// The master says that the server with this disk may take part from this configuration on. It counts
    /// only for the disk of that name, and no two disks of a server that take part have one name. A server
    /// that has replaced a disk gets all later configurations in this form too.
    Welcome {
        /// The name of the server's disk.
        disk: Time,
        /// A configuration in which the disk may take part.
        configuration: Configuration,
    },
    /// To the master: is this epoch still the latest?
    Confirm {
        /// Identifies the request. The reply echoes it.
        round: Round,
    },
    /// The master says that the epoch was the latest when the question came.
    ///
    /// Epoch and round tie it to its request. A round has the server's life in it, which is durable before
    /// the question leaves. After a lost disk rounds do repeat, but the server then answers reads only in
    /// later epochs.
    Confirmed {
        /// Identifies the request. The reply echoes it.
        round: Round,
    },
    /// To the master, by a tail that handed over: the joining server has everything. It counts only for its
    /// epoch, which has one tail and one server that joins. If either has lost its disk since, it may still
    /// count: the new disk takes no part until the master has taken its server out of the chain, which it
    /// does only if a server with everything is left.
    Joined,
    /// From the master: the latest configuration.
    Configured(Configuration),

    /// To the master: the sender is alive, and has an empty disk without a name. `clock` is what its clock
    /// read at boot.
    Unnamed {
        /// What the server's clock read at boot.
        clock: Time,
    },
    /// The master names the disk of the server whose clock read `clock` at boot. None of its disks has had
    /// that name.
    ///
    /// The reading may repeat after a lost disk, so this may be the answer to an earlier disk's question. The
    /// server therefore raises the name to the number of its disk
    /// ([`Effects::disk`](synod_protocol::Effects::disk)).
    Named {
        /// What the server's clock read at boot.
        clock: Time,
        /// The name of the server's disk.
        disk: Time,
    },

    /// A part of a large [`State`](Body::State).
    #[message(kind = "State")]
    Piece(Arc<StatePiece<S>>),
    /// The joining server has this many pieces of the state after `index`. A late one only costs pieces,
    /// because that server takes none but the next, and acknowledges the whole state with an
    /// [`Ack`](Body::Ack).
    #[message(kind = "Ack")]
    Received {
        /// The last update that the state includes.
        index: Index,
        /// The number of the next piece that the sender needs.
        pieces: u64,
    },
}
