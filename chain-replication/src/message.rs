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
    /// An `Ack` is valid only in its epoch, in which each index of the history holds one update. It is sent
    /// only after the sender's records are durable. A server that lost its disk rejoins the chain only in a
    /// later epoch, which invalidates its old acknowledgements.
    Ack {
        /// The last update that the tail is known to have.
        acked: Index,
        /// The last update in the sender's history.
        has: Index,
    },
    /// All that the tail has, for a joining server: the state after `index`, and what follows it.
    ///
    /// A state is valid only in its epoch, in which the tail's history only grows. So the receiver ignores a
    /// late state whose history is not longer than that of its own copy. A server that lost its disk joins
    /// again only in a later epoch.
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
    /// The tail committed everything up to here. The epoch and the round identify the request, as for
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
    /// The master says that the server with this disk may take part from this configuration on. Only the disk
    /// with that name accepts the message, and no two disks of a server take part under the same name. A
    /// server that has replaced a disk gets all later configurations in this form too.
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
    /// The epoch and the round identify the request. A round contains the server's incarnation number, which
    /// is durable before the request is sent. Rounds do repeat after a lost disk, but the server then answers
    /// reads only in later epochs.
    Confirmed {
        /// Identifies the request. The reply echoes it.
        round: Round,
    },
    /// To the master, by a tail that handed over: the joining server has everything. The message is valid
    /// only in its epoch, which has one tail and one joining server. Promotion is safe even if either has
    /// since lost its disk: the new disk takes no part until the master has excluded its server, which the
    /// master does only if a server with all committed updates remains.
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
    /// The joining server has this many pieces of the state after `index`. A late receipt only causes pieces
    /// to be resent, because the joining server accepts only the next piece, and acknowledges the whole state
    /// with an [`Ack`](Body::Ack).
    ///
    /// From the tail to the master, it only says that the joining server makes progress.
    #[message(kind = "Ack")]
    Received {
        /// The last update that the state includes.
        index: Index,
        /// The number of the next piece that the sender needs.
        pieces: u64,
    },
}
