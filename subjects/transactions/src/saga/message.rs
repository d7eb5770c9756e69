//! Messages and timers.
//!
//! An orchestrator sends each task as a command. In a choreography, participants pass on a `Token`.
use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Message, NodeId, link::Packet};

use super::{Outcome, SagaId, Step, Task, Token};

/// A message between nodes. Orchestration uses the first two, and choreography only `Relay`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum SagaMessage {
    /// An orchestrator asks a participant to carry out a task.
    Command {
        /// The client's call that began the saga.
        saga: SagaId,
        /// `Do`, `Undo` or `Release`, with the index of the step.
        task: Task,
        /// The step at that index, because the participant does not have the plan.
        step: Step,
    },
    /// The saga and the task tie the reply to its command. No saga has the same task twice.
    Reply {
        /// Echoes the saga of the `Command`.
        saga: SagaId,
        /// Echoes the task of the `Command`.
        task: Task,
        /// The result, whose effect is durable at the participant.
        outcome: Outcome,
    },
    /// A choreography passes a token on, or acknowledges one.
    Relay(Packet<Token>),
}

impl Message for SagaMessage {
    fn kind(&self) -> &'static str {
        match self {
            SagaMessage::Command { task, .. } => task.name(),
            SagaMessage::Reply { outcome: Outcome::Done(_), .. } => "Done",
            SagaMessage::Reply { outcome: Outcome::Refused, .. } => "Refused",
            SagaMessage::Relay(packet) => packet.kind(),
        }
    }
}

impl Message for Token {
    fn kind(&self) -> &'static str {
        self.task.name()
    }
}

/// A client has at most one running saga, so the client names the saga's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The current task is tried again.
    Again(ClientId),
    /// The orchestrator stops waiting for a step before the pivot.
    Deadline(ClientId),
    /// The outbox sends its unacknowledged tokens to this node again.
    Outbox(NodeId),
}
