//! The signals between a supervisor and its child, and the channel that keeps them in order.
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Message};

/// One life of a place: `n4.2` is the second process that has run at n4.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pid {
    /// The node of the tree, which stays the same over restarts.
    pub place: NodeId,
    /// The incarnation number, counted from 1 at each place.
    pub life: u32,
}

impl fmt::Display for Pid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.place, self.life)
    }
}

/// Why a process has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// A worker has finished its work.
    Normal,
    /// The process was asked to stop, or is a supervisor that gave up.
    Shutdown,
    /// A worker has crashed.
    Error,
    /// The process was killed, or its supervisor was.
    Killed,
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Reason::Normal => "normal",
            Reason::Shutdown => "shutdown",
            Reason::Error => "error",
            Reason::Killed => "killed",
        })
    }
}

/// A supervisor and its child send each other these messages over their link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum Signal {
    /// `start_link`: a supervisor asks for a new process that is linked to it.
    Start,
    /// The child with this life has started, with all of its own children.
    Started(u32),
    /// An earlier process still runs at the child's place.
    AlreadyStarted,
    /// The sender with this life has ended. A supervisor also sends this with the reason `shutdown` to ask a
    /// child to stop.
    Exit(u32, Reason),
    /// `exit(Child, kill)`: the child ends at once, whatever it is doing.
    Kill,
}

/// A signal on its way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub struct Packet {
    /// The position in the channel, counted from 0.
    pub number: u64,
    /// The life of the supervisor whose link carries the signal, in either direction.
    pub link: u32,
    /// The content, which the receiver handles after all packets with lower numbers.
    #[message(nested)]
    pub signal: Signal,
}

/// One end of the channel between two places. Erlang delivers the signals of one sender once and in order,
/// and Synod's network does not. Erlang also loses no signal within one VM, so the channel sends nothing
/// again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Channel {
    sent: u64,
    received: u64,
    /// The packets that have overtaken an earlier one, sorted by falling number.
    early: Vec<Packet>,
}

impl Channel {
    pub(crate) fn numbered(&mut self, link: u32, signal: Signal) -> Packet {
        self.sent += 1;
        Packet { number: self.sent - 1, link, signal }
    }

    /// Keeps a packet until its turn comes, unless it is a duplicate.
    pub(crate) fn arrive(&mut self, packet: Packet) {
        if packet.number >= self.received
            && let Err(at) = self.early.binary_search_by(|other| packet.number.cmp(&other.number))
        {
            self.early.insert(at, packet);
        }
    }

    pub(crate) fn take(&mut self) -> Option<Packet> {
        let packet = self.early.pop_if(|packet| packet.number == self.received)?;
        self.received += 1;
        Some(packet)
    }
}
