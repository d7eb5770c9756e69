//! Clients' requests and their responses: commands of the state machine, and reconfigurations.
//!
//! α is `Config::window`, the number of slots that a leader may propose beyond the chosen prefix of the log.
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::{Data, NodeId};

use crate::{QuorumError, QuorumSizes};

use super::Slot;

/// A client's request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub enum Request<C> {
    /// A command of the state machine. Read-only ones are answered without the log.
    Command(C),
    /// Replaces the acceptors. It is chosen in a slot as a command is, and takes effect α slots later.
    Reconfigure(Reconfiguration),
}

impl<C> From<C> for Request<C> {
    fn from(command: C) -> Self {
        Request::Command(command)
    }
}

/// A request to change the acceptors.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Reconfiguration {
    /// The epoch of the configuration to replace, so that only one of two concurrent requests succeeds.
    /// `None` replaces whichever is the latest then.
    pub after: Option<u64>,
    /// All acceptors of the new configuration.
    pub members: Vec<NodeId>,
    /// How many of the members must answer in each phase.
    pub quorums: QuorumSizes,
}

impl Reconfiguration {
    /// Returns a change to these members with majority quorums, after whichever configuration is the latest.
    pub fn to(members: impl IntoIterator<Item = NodeId>) -> Reconfiguration {
        let members: Vec<NodeId> = members.into_iter().collect();
        let quorums = QuorumSizes::majorities(members.len());
        Reconfiguration { after: None, members, quorums }
    }
}

/// The response to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "O: Data")]
pub enum Response<O> {
    /// The state machine's result for a command.
    Output(O),
    /// The members decide the slots from `from` on. The former acceptors are needed until one of the members
    /// has executed all slots before `from`, because only they know the values chosen there.
    Reconfigured {
        /// The number of the new configuration.
        epoch: u64,
        /// The first slot that the new members decide.
        from: Slot,
    },
    /// The reconfiguration was refused, and nothing changed.
    Refused(Refusal),
}

/// Why a configuration was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Refusal {
    /// The members and the quorum sizes do not form valid quorums.
    Quorums(QuorumError),
    /// The server is unknown: it is neither a member nor a spare of [`super::Config`].
    Stranger {
        /// The proposed member.
        node: NodeId,
    },
    /// The request names an epoch that is not the latest.
    NotTheLatest {
        /// The epoch that the request wanted to replace.
        after: u64,
        /// The epoch of the latest configuration.
        latest: u64,
    },
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refusal::Quorums(error) => error.fmt(f),
            Refusal::Stranger { node } => {
                write!(f, "{node} is not in the address book: start the servers with it among their spares")
            }
            Refusal::NotTheLatest { after, latest } => {
                write!(
                    f,
                    "the change must follow epoch {after}, but the latest is {latest}: check that configuration, and retry"
                )
            }
        }
    }
}

impl core::error::Error for Refusal {}
