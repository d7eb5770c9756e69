//! The events that traces show. They also mark where each action of the spec begins.
use alloc::{format, string::String};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};
use synod_vector_clock::Dot;

/// Something that happened inside a server. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum BroadcastEvent {
    /// The server sends a message of its own, which counts as delivered here.
    #[event(action = "Send")]
    Sent {
        /// The new message's name: this server and its next sequence number.
        message: Dot,
    },
    /// The server delivers a message that another server broadcast.
    #[event(action = "Deliver")]
    Delivered {
        /// The message's original sender and sequence number.
        message: Dot,
    },
    /// The server sends another one messages that it lacks.
    #[event(action = "PassOn")]
    PassedOn {
        /// The member whose `Has` showed the gap.
        to: NodeId,
        /// How many messages the packet carries.
        messages: u64,
    },
    /// A message came before one that it depends on.
    Waits {
        /// The message's original sender and sequence number.
        message: Dot,
    },
    /// A message from this member was refused.
    Refused {
        /// The sender of the packet, or this server if it refuses a client's request.
        from: NodeId,
        /// The text of the error, for people to read.
        why: String,
    },
}

impl BroadcastEvent {
    /// Returns a short description for diagrams.
    pub fn caption(&self) -> String {
        match self {
            BroadcastEvent::Sent { message } => format!("broadcasts {message}"),
            BroadcastEvent::Delivered { message } => format!("delivers {message}"),
            BroadcastEvent::PassedOn { to, messages: 1 } => format!("relays 1 message to {to}"),
            BroadcastEvent::PassedOn { to, messages } => format!("relays {messages} messages to {to}"),
            BroadcastEvent::Waits { message } => format!("buffers {message}"),
            BroadcastEvent::Refused { why, .. } => format!("refuses it: {why}"),
        }
    }
}
