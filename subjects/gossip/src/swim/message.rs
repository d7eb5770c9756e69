//! The vocabulary of a member: requests, messages, timers, events and its view.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    NodeId,
    macros::{Event, Message},
};

use super::{Status, Update};

/// A client's request. The node answers each with its list, which is empty after it has left.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request {
    /// Asks for the list, and changes nothing.
    Members,
    /// Makes the node announce its departure and stop probing. It still answers pings.
    Leave,
    /// Makes a node that has left a member again.
    Join,
}

/// Names one probe. Its messages carry the name, so a member that relays them has nothing to remember.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Probe {
    /// The member that began the probe, even where another pings for it.
    pub prober: NodeId,
    /// The member whose liveness is in question.
    pub target: NodeId,
    /// The number of the prober's period.
    pub period: u64,
}

/// The purpose of a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum Body {
    /// Asks the target for an `Ack`. It comes from the prober, or from a member that got a `PingReq`.
    Ping(Probe),
    /// Asks the receiver to ping the target, and to relay the `Ack`.
    PingReq(Probe),
    /// Shows that the target has answered a `Ping` of this probe.
    Ack(Probe),
    /// Asks for the receiver's list.
    Join,
    /// Answers a `Join`. The updates of this packet include the whole list, unless the sender has left.
    Members,
    /// Carries the sender's new status when it leaves.
    Leave,
}

/// A packet, with the updates that are piggybacked on it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub struct SwimMessage {
    /// The request or answer, which also gives the packet its kind in traces.
    #[message(nested)]
    pub body: Body,
    /// The sender's own status comes first. The receiver handles all of them before the body.
    pub updates: Vec<Update>,
}

/// The timers of a member, whose lengths come from [`Config`](super::Config).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// One protocol period ends, and the next probe begins (§3.1).
    Period,
    /// A round trip has passed since this period's ping.
    AckOverdue,
    /// The member sends `Join` to the next address that it does not list, which heals partitions.
    Reconnect,
}

/// Something that happened inside a member. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum SwimEvent {
    /// The direct ping got no `Ack` in time.
    AskedOthers {
        /// The member that is probed in this period.
        target: NodeId,
    },
    /// Another member has relayed the `Ack`.
    Reached {
        /// The member that is probed in this period.
        target: NodeId,
        /// The helper that got through to the target.
        via: NodeId,
    },
    /// This member's own probe has failed.
    #[event(action = "Suspect")]
    Suspected {
        /// The target of the probe, which stays listed for now.
        member: NodeId,
        /// The target's incarnation when the probe began.
        incarnation: u64,
    },
    /// A suspicion has timed out here.
    #[event(action = "Confirm")]
    Confirmed {
        /// The suspect, which is now off the list.
        member: NodeId,
        /// The incarnation that is declared failed. The member can return with a higher one.
        incarnation: u64,
    },
    /// An update from another member was news.
    #[event(action = "Learn")]
    Learned {
        /// The subject of the update, which need not be its sender.
        member: NodeId,
        /// The new status of `member` in this node's view.
        status: Status,
    },
    /// This member has heard an accusation against itself, and takes the next incarnation.
    #[event(action = "Refute")]
    Refuted {
        /// The status that another member held of this one.
        accusation: Status,
    },
    /// This member leaves the group at a client's request.
    #[event(action = "Leave")]
    Left,
    /// This node had left, and returns at a client's request.
    #[event(action = "Rejoin")]
    Rejoined,
    /// A packet came from, or names, an unknown address.
    Ignored {
        /// The first such address. The whole packet is dropped.
        stranger: NodeId,
    },
}

/// The part of a member's state that traces record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The member's own incarnation number, which starts at 0 and survives a restart.
    pub incarnation: u64,
    /// Whether the node has left the group on request, and not joined again.
    pub has_left: bool,
    /// The number of other members on the list, suspects included.
    pub listed: u32,
    /// The number of members against which a suspicion is running here.
    pub suspects: u32,
}
