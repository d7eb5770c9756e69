//! The messages that processes send over their links, and the requests of clients.
use alloc::string::String;

use serde::{Deserialize, Serialize};
use synod_protocol::macros::Message;

use crate::{Application, Cut, Part};

/// A message in a link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "")]
pub enum Body<A: Application> {
    /// A message of the application. With [`Marks::Colours`](crate::Marks::Colours), `colour` is the number
    /// of the last snapshot that its sender had recorded: it is white for later snapshots, and red for the
    /// others.
    Application {
        /// The payload, which is all that the receiving application sees.
        message: A::Message,
        /// This is `None` with markers, which rely on the channel's order instead.
        colour: Option<u64>,
    },
    /// The sender has recorded its state. With colours, `white` is the number of messages that it had sent on
    /// this channel until then.
    ///
    /// It closes its channel for the snapshot with this number. The number is in one record with the marker,
    /// which is sent only when that record is durable, so a crash never gives the number to another
    /// recording.
    Marker {
        /// The receiver records its own state for this number, unless it has done so already.
        snapshot: u64,
        /// How many application messages the channel carried before the sender's cut; `None` without colours.
        white: Option<u64>,
    },
    /// All that the sender has recorded, for the collector.
    ///
    /// The collector counts one part of each process for this number, and the link delivers each once. A
    /// process does not survive a lost disk: it would use the numbers of its snapshots and of its link again,
    /// and the application's state would be gone.
    Part {
        /// The number of the snapshot that the part belongs to.
        snapshot: u64,
        /// One process's state at the cut, and the messages that were in flight to it.
        part: Part<A>,
    },
}

/// A client's request. A retried call is executed again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request<R> {
    /// Goes to [`Application::on_request`] at this process.
    Application(R),
    /// Begins a snapshot at this process.
    Snapshot,
    /// Asks the collector for the complete snapshot with the highest number.
    Last,
}

/// The response to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Response<A: Application> {
    /// The application has served the request.
    Done,
    /// The application has refused the request, for this reason.
    Refused(String),
    /// The process has recorded its state for the snapshot with this number.
    Begun(u64),
    /// The process begins no snapshot, because it still records its channels for this one.
    UnderWay(u64),
    /// The collector's complete snapshot with the highest number; `None` if there is none yet.
    Last(Option<Cut<A>>),
}
