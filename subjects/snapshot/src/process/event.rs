//! The events that traces show. They also mark where each action of the spec begins.
use alloc::{string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, link::LinkEvent, macros::Event};

use crate::{Application, Cut, Part, Sends};

/// Something that happened inside a process. It never influences behaviour. The actions are those of
/// `ChandyLamport.tla`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
#[serde(bound = "")]
pub enum SnapshotEvent<A: Application> {
    /// The application has served a request with these messages.
    #[event(action = "Send")]
    Sent {
        /// The new messages, each with the neighbour that it goes to.
        messages: Sends<A::Message>,
    },
    /// The application has received a message, and `sent` others. The message was in flight in the snapshots
    /// `kept_by`.
    #[event(action = "Receive")]
    Received {
        /// The sender, which identifies the incoming channel.
        from: NodeId,
        /// The payload that the application has handled.
        message: A::Message,
        /// The numbers of the snapshots that add the message to their record of this channel.
        kept_by: Vec<u64>,
        /// The new messages, each with the neighbour that it goes to.
        sent: Sends<A::Message>,
    },
    /// The process records its state because a client asks for a snapshot.
    #[event(action = "Begin")]
    Began {
        /// One above the last number that this process had recorded.
        snapshot: u64,
        /// The application's state at the cut.
        state: A,
    },
    /// The process records its state because of a marker or a red message.
    #[event(action = "Record")]
    Recorded {
        /// The snapshot's number, which becomes the colour of this process.
        snapshot: u64,
        /// The application's state at the cut.
        state: A,
        /// The sender of that marker or message.
        from: NodeId,
    },
    /// The marker of this channel has come.
    #[event(action = "TakeMarker")]
    Marked {
        /// The snapshot number that the marker carries.
        snapshot: u64,
        /// The sender, which identifies the incoming channel.
        from: NodeId,
    },
    /// All channels are closed, and the part goes to the collector.
    #[event(action = "Report")]
    Reported {
        /// The number of the snapshot that the part belongs to.
        snapshot: u64,
        /// One process's state at the cut, and the messages that were in flight to it.
        part: Part<A>,
    },
    /// The collector has the part of this process.
    #[event(action = "Collect")]
    Collected {
        /// The number of the snapshot that the part belongs to.
        snapshot: u64,
        /// The process that recorded the part, which may be the collector itself.
        from: NodeId,
    },
    /// The collector has all parts.
    Complete {
        /// The global state that the parts make up.
        cut: Cut<A>,
    },
    /// A packet was ignored.
    Refused {
        /// The sender, which gets no acknowledgement.
        from: NodeId,
        /// The reason, as text for people to read.
        why: String,
    },
    /// An event of the reliable link under the channels.
    Link(#[event(nested)] LinkEvent),
}
