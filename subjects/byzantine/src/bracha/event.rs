//! The events of a node, and their descriptions.
use serde::{Deserialize, Serialize};
use synod_protocol::{Data, NodeId, Note, macros::Event, note};

use super::Name;

/// Something that happened inside a node. Events never influence behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
#[serde(bound = "V: Data")]
pub enum BrachaEvent<V> {
    /// This node begins a broadcast for a client.
    #[event(action = "Broadcast")]
    Broadcast {
        /// This node's ID, with its next unused number.
        name: Name,
        /// The payload of the client's request.
        value: V,
    },
    /// This node has cast its vote in the second round of a broadcast.
    #[event(action = "Echo")]
    Echoed {
        /// The broadcast that the vote is about, whose sender need not be the voter.
        name: Name,
        /// The whole payload that is voted for, and not a digest.
        value: V,
    },
    /// This node has cast its vote in the third round of a broadcast.
    #[event(action = "Ready")]
    Ready {
        /// The broadcast that the vote is about, whose sender need not be the voter.
        name: Name,
        /// The whole payload that is voted for, and not a digest.
        value: V,
    },
    /// This node has accepted a value as the final result of a broadcast.
    #[event(action = "Deliver")]
    Delivered {
        /// The broadcast that is over here. Earlier ones of its sender may still be open.
        name: Name,
        /// No correct node delivers another value under this name.
        value: V,
    },
    /// A message was not counted.
    Ignored {
        /// The node that the link names as the sender.
        from: NodeId,
        /// The check that failed, which does not always prove a lie.
        flaw: Flaw,
    },
}

/// The reason why a node ignores a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Flaw {
    /// The sender is not one of the other nodes.
    Stranger,
    /// The broadcast is in no window of this node. A correct sender that is far ahead causes this too.
    OutsideWindow,
    /// The sender has already voted for another value, which proves that it lies.
    SecondVote,
}

impl<V: Data> BrachaEvent<V> {
    /// Describes the event for diagrams, timelines and spans.
    pub fn describe(&self) -> Note {
        match self {
            BrachaEvent::Broadcast { name, value } => note!("broadcasts {name} = {value:?}").detail(),
            BrachaEvent::Echoed { name, value } => note!("echoes {name} = {value:?}").detail(),
            BrachaEvent::Ready { name, value } => note!("is ready for {name} = {value:?}").detail(),
            BrachaEvent::Delivered { name, value } => note!("DELIVERS {name} = {value:?}").detail(),
            BrachaEvent::Ignored { from, flaw } => note!("ignores {from}").detail().because(match flaw {
                Flaw::Stranger => "it is not one of the other nodes",
                Flaw::OutsideWindow => "the broadcast is outside the window",
                Flaw::SecondVote => "it has voted for another value",
            }),
        }
    }
}
