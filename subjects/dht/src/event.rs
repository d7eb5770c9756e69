//! The events that a node reports to observers.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};

use crate::{Key, Span};

/// Something that happened inside a node. It never influences behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum ChordEvent {
    /// The node becomes a member. Its neighbours learn that through stabilization.
    #[event(action = "Join")]
    Joined {
        /// The member whose successor list the node has copied.
        predecessor: NodeId,
        /// The first entry of that list.
        successor: NodeId,
    },
    /// The node drops its pointers at a client's request. It may still have keys to hand over.
    #[event(action = "Leave")]
    Left,
    /// A node that had left tries to join again.
    #[event(action = "Return")]
    Returns,
    /// The node has sent its predecessor and its successor list to another node.
    #[event(action = "TellState")]
    ToldState,
    /// The node has copied the list of its first successor. `is_news` says whether its own list changed.
    #[event(action = "StabilizeFromSuccessor")]
    Stabilized {
        /// This is false in a ring that has settled.
        is_news: bool,
    },
    /// The predecessor of the first successor has answered, and takes its place.
    #[event(action = "StabilizeFromPredecessor")]
    Adopted {
        /// The new first successor, which is closer than the old one.
        successor: NodeId,
    },
    /// The first successor was silent.
    #[event(action = "DropSuccessor")]
    Dropped {
        /// The node that is removed from the list and from the fingers.
        successor: NodeId,
    },
    /// A closer predecessor has notified the node.
    #[event(action = "Rectify")]
    Rectified {
        /// The notifier, which lies between the old predecessor and this node.
        predecessor: NodeId,
    },
    /// The predecessor was silent, and the notifier takes its place.
    #[event(action = "ReplacePredecessor")]
    Replaced {
        /// The old predecessor, which missed a ping or said that it is not a member.
        silent: NodeId,
        /// The new predecessor, which is farther away than the old one.
        predecessor: NodeId,
    },
    /// A client's lookup goes on. The distance from `to` to the key has `bits_left` binary digits.
    Forwarded {
        /// The key in the client's request.
        key: Key,
        /// The finger or first successor that is closest before the key.
        to: NodeId,
        /// The distance to the key has this many bits, at most 64.
        bits_left: u32,
    },
    /// A client's lookup has reached the last member before its key.
    Found {
        /// The key in the client's request.
        key: Key,
        /// This node's first successor, which is sent `Yours`.
        owner: NodeId,
        /// How often the lookup was forwarded, without the last step to the owner.
        hops: u32,
    },
    /// The node answers a get from its own disk.
    #[event(action = "Get")]
    Read {
        /// A key whose point this node holds.
        key: Key,
    },
    /// A client's write takes effect at the node that holds its key.
    #[event(action = "Put")]
    Wrote {
        /// A key whose point this node holds.
        key: Key,
    },
    /// A put arrived again, and changed nothing.
    Repeated {
        /// A key whose point this node holds.
        key: Key,
    },
    /// The ring takes this node for the owner, but another node's disk has the key.
    Lacks {
        /// The key of the get or put, whose client is told to try again.
        key: Key,
    },
    /// The node moves a span into its outbox, and sends the parcel until it is confirmed.
    #[event(action = "Give")]
    Gave {
        /// The node's predecessor, or its heir if the node has left.
        to: NodeId,
        /// The points that no node serves until the receiver takes them.
        span: Span,
        /// How many keys in the span have a value.
        keys: usize,
    },
    /// The node stores a parcel that it has not seen before, and begins to serve its span.
    #[event(action = "Take")]
    Took {
        /// The previous holder, which is sent `Taken`.
        from: NodeId,
        /// The points that the receiver serves once it has taken the parcel.
        span: Span,
        /// How many keys in the span have a value.
        keys: usize,
    },
    /// The receiver has confirmed the parcel.
    #[event(action = "Forget")]
    Delivered {
        /// The node that has taken the span. The outbox is free again.
        to: NodeId,
    },
    /// No node with these settings can have sent the message.
    Ignored {
        /// The sender, which gets no answer.
        from: NodeId,
    },
}
