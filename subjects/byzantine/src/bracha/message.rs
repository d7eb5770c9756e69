//! The messages between nodes.
use alloc::collections::BTreeMap;
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::{Data, NodeId, macros::Message};

/// Names one broadcast. Each sender numbers its broadcasts from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Name {
    /// The node that began the broadcast.
    pub sender: NodeId,
    /// The position among that node's broadcasts. Deliveries need not follow this order.
    pub number: u64,
}

/// The link tells the receiver who sent a message, so no message needs a signature.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "V: Data")]
pub enum BrachaMessage<V> {
    /// The sender announces its value. The paper calls this message *initial*.
    Send {
        /// With the node that the message comes from, this makes the broadcast's [`Name`].
        number: u64,
        /// The payload. A lying sender may tell each node another one.
        value: V,
    },
    /// The sender of the broadcast has told this node this value.
    Echo {
        /// The broadcast that the vote is about, whose sender need not be the voter.
        name: Name,
        /// The whole payload that is voted for, and not a digest.
        value: V,
    },
    /// This node knows that no other value can be delivered.
    Ready {
        /// The broadcast that the vote is about, whose sender need not be the voter.
        name: Name,
        /// The whole payload that is voted for, and not a digest.
        value: V,
    },
    /// This node has delivered each sender's broadcasts up to this number.
    Has(BTreeMap<NodeId, u64>),
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.sender, self.number)
    }
}

impl<V: fmt::Debug> fmt::Display for BrachaMessage<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BrachaMessage::Send { number, value } => write!(f, "Send #{number} = {value:?}"),
            BrachaMessage::Echo { name, value } => write!(f, "Echo {name} = {value:?}"),
            BrachaMessage::Ready { name, value } => write!(f, "Ready {name} = {value:?}"),
            BrachaMessage::Has(done) if done.is_empty() => f.write_str("Has delivered nothing"),
            BrachaMessage::Has(done) => {
                f.write_str("Has delivered up to")?;
                for (sender, number) in done {
                    write!(f, " {sender}#{number}")?;
                }
                Ok(())
            }
        }
    }
}
