//! The inputs of a node: messages, timers, and requests.
use serde::{Deserialize, Serialize};
use synod_protocol::{
    Message,
    link::{Packet, Resend},
    macros::Message,
};

use super::{Checkpoint, Counts, Entry, Item};

/// One run of the graph, from a checkpoint to the next crash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Attempt {
    /// Attempts are numbered from 1.
    pub number: u64,
    /// The epoch of the checkpoint that it starts from; 0 is the empty one.
    pub base: u64,
}

/// The messages between members.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum StreamMessage {
    /// A packet of the channels of this attempt.
    Link(Attempt, Packet<Body>),
    /// The sender has booted, and has lost what it had in the attempt with this number. A late copy ends no
    /// later attempt, because it names an earlier number.
    Lost {
        /// The last attempt that the sender joined, or 0 if it never joined one.
        attempt: u64,
    },
    /// The source runs this attempt.
    Restore(Attempt),
}

/// A message in a channel.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum Body {
    /// An entry of the log, as the sender has processed it.
    Item(Item),
    /// The items before it belong to the checkpoint of this epoch, and those behind it do not.
    Barrier {
        /// One above the number of the last complete checkpoint.
        epoch: u64,
    },
    /// Reports to the source that the sender's copy is durable, with `stored` items in flight. The sink
    /// includes its pairs.
    ///
    /// The source counts it for the checkpoint with this epoch in the attempt of its packet. An epoch that
    /// was given up is used again, but only in a later attempt. An attempt's number never repeats, because
    /// the source sends nothing before [`Joined`](super::Record::Joined) is durable. A stream does not
    /// survive a lost disk: the source would reuse attempt numbers, and an operator would lack its copy.
    Copied {
        /// The number of the checkpoint that the copy belongs to.
        epoch: u64,
        /// How many unprocessed items are saved with the copy.
        stored: u64,
        /// The sink's counts in its copy. This is empty from other operators.
        pairs: Counts,
    },
}

/// The timers of all roles. Only `Link` is used by every node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The source begins a checkpoint.
    Trigger,
    /// The slow mapper is done with an item.
    Work,
    /// An operator that has lost its state notifies the source again.
    Lost,
    /// The link retransmits what one receiver has not acknowledged.
    Link(Resend),
}

/// A client's request to the source. An entry whose call is tried again may be appended again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request {
    /// Adds an entry to the source's log. It shows in reads only after a later checkpoint.
    Append(Entry),
    /// Asks for the last complete checkpoint, with the sink's counts in it.
    Read,
}

/// The response to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Response {
    /// The entry is durable at the source, though the operators may not have seen it yet.
    Appended {
        /// The entry's position in the log, from 1.
        offset: u64,
    },
    /// The last complete checkpoint. Its epoch is 0 if there is none yet.
    Read(Checkpoint),
}

impl Message for StreamMessage {
    fn kind(&self) -> &'static str {
        match self {
            StreamMessage::Link(_, packet) => packet.kind(),
            StreamMessage::Lost { .. } => "Lost",
            StreamMessage::Restore(_) => "Restore",
        }
    }
}
