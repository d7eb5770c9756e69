//! The events of a node, and descriptions of events, messages and plans.
use alloc::{format, string::String};
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::{Message as _, NodeId, Note, link::Packet, macros::Event, note};

use super::{Plan, Response, SagaId, SagaMessage, Step, StepId, Task};

/// Something that happened inside a server. It never influences behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum SagaEvent {
    /// A client's home logs a valid plan, and sends out its first task.
    #[event(action = "Begin")]
    Began {
        /// The client's call that began the saga.
        saga: SagaId,
    },
    /// A participant commits a step, whose effect does not wait for the end of the saga.
    #[event(action = "DoStep")]
    Did {
        /// The saga, and the step's index in its plan.
        id: StepId,
        /// The local transaction, on a key that this node holds.
        step: Step,
    },
    /// A mark has refused the step, or else the stock was too low.
    #[event(action = "RefuseStep")]
    Refused {
        /// The saga, and the step's index in its plan.
        id: StepId,
        /// The local transaction, which has had no effect.
        step: Step,
        /// The other saga that holds the mark; `None` if the stock was too low.
        marked_by: Option<SagaId>,
    },
    /// `done` is `None` if the compensation came before its step.
    #[event(action = "UndoStep")]
    Undid {
        /// The saga, and the step's index in its plan.
        id: StepId,
        /// The step whose effect is removed.
        done: Option<Step>,
    },
    /// The compensation has failed, and will be tried again.
    #[event(action = "FailUndo")]
    Stuck {
        /// The saga, and the step's index in its plan.
        id: StepId,
        /// A `Give` whose amount is no longer in stock.
        step: Step,
    },
    /// A step drops its mark, because all steps of its saga are done.
    #[event(action = "ReleaseMark")]
    Released {
        /// The saga, and the step's index in its plan.
        id: StepId,
    },
    /// The barrier has answered a task that changes nothing.
    #[event(action = "Repeat")]
    Repeated {
        /// The client's call that began the saga.
        saga: SagaId,
        /// The duplicate or outdated task.
        task: Task,
    },
    /// The orchestrator has logged the next task.
    #[event(action = "Advance")]
    Advanced {
        /// The client's call that began the saga.
        saga: SagaId,
        /// What follows from the participant's reply. It may be the end of the saga.
        task: Task,
    },
    /// The orchestrator's deadline has passed before the pivot, so compensation begins.
    #[event(action = "TimeOut")]
    TimedOut {
        /// The client's call that began the saga.
        saga: SagaId,
        /// The unanswered step. It may have taken effect, so it is compensated first.
        index: u8,
    },
    /// The token of a choreography has come home.
    #[event(action = "Finish")]
    Finished {
        /// The client's call that began the saga.
        saga: SagaId,
        /// Either `Completed` or `Compensated`.
        task: Task,
    },
    /// No correct node with the same settings sends such a message.
    Ignored {
        /// The sender, which gets no answer.
        from: NodeId,
    },
}

impl SagaEvent {
    /// Returns the saga that ends with this event, and whether it is completed.
    pub fn ending(&self) -> Option<(SagaId, bool)> {
        let (SagaEvent::Advanced { saga, task } | SagaEvent::Finished { saga, task }) = *self else {
            return None;
        };
        task.index().is_none().then_some((saga, task == Task::Completed))
    }

    /// Returns the event's text and importance, for diagrams, timelines and summaries.
    pub fn describe(&self) -> Note {
        match *self {
            SagaEvent::Began { saga } => note!("begins saga {saga}"),
            SagaEvent::Did { id, step } => note!("commits {step} for {}", id.saga).agrees(),
            SagaEvent::Refused { id, step, marked_by } => {
                note!("refuses {step} for {}", id.saga)
                    .refuses(marked_by.map_or_else(
                        || "too little is left".into(),
                        |saga| format!("{saga} has marked the key"),
                    ))
                    .detail()
            }
            SagaEvent::Undid { id, done: Some(step) } => {
                note!("compensates {step} for {}", id.saga).answers("compensated").detail()
            }
            SagaEvent::Undid { id, done: None } => note!("cancels {id} before it runs")
                .because("the compensation came before its step")
                .answers("cancelled"),
            SagaEvent::Stuck { id, step } => note!("CANNOT COMPENSATE {step} for {}", id.saga)
                .refuses("another saga has taken the stock")
                .major(),
            SagaEvent::Released { id } => note!("drops the mark of {id}"),
            SagaEvent::Repeated { saga, task } => note!("repeats its answer to {} of {saga}", label(task)),
            SagaEvent::TimedOut { saga, index } => {
                note!("gives up {saga}").because(format!("step {index} was not answered in time")).detail()
            }
            SagaEvent::Advanced { saga, task } | SagaEvent::Finished { saga, task } => match task {
                Task::Completed => Note::fact(format!("{saga} is COMPLETED")),
                Task::Compensated => Note::fact(format!("{saga} is COMPENSATED")).detail(),
                _ => note!("logs {} for {saga}", label(task)).routine(),
            },
            SagaEvent::Ignored { from } => {
                note!("ignores a message of {from}").because("it does not fit the settings").detail()
            }
        }
    }
}

/// Names a task, as in `Undo step 1`.
fn label(task: Task) -> String {
    task.index().map_or(task.name().into(), |index| format!("{} step {index}", task.name()))
}

impl fmt::Display for SagaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.client, self.number)
    }
}

impl fmt::Display for StepId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "step {} of {}", self.index, self.saga)
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Step::Read { key } => write!(f, "read k{key}"),
            Step::Append { key, value } => write!(f, "append k{key} {value}"),
            Step::Take { key, amount } => write!(f, "take k{key} {amount}"),
            Step::Give { key, amount } => write!(f, "give k{key} {amount}"),
        }
    }
}

/// `take k0 1, take k1 5; give k2 5`: a semicolon follows the pivot.
impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, step) in self.steps.iter().enumerate() {
            let after_pivot = if index == usize::from(self.pivot) + 1 { "; " } else { ", " };
            write!(f, "{}{step}", if index == 0 { "" } else { after_pivot })?;
        }
        Ok(())
    }
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Response::Completed { reads } if reads.is_empty() => f.write_str("completed"),
            Response::Completed { reads } => write!(f, "completed, read {reads:?}"),
            Response::Compensated => f.write_str("compensated"),
            Response::Invalid(why) => write!(f, "invalid: {why}"),
        }
    }
}

impl fmt::Display for SagaMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SagaMessage::Command { saga, task, step } => write!(f, "{} {saga}: {step}", task.name()),
            SagaMessage::Reply { saga, task, .. } => write!(f, "{} {saga}: {}", self.kind(), label(*task)),
            SagaMessage::Relay(Packet::Data { body, .. }) => match body.step() {
                Some(step) => write!(f, "{} {}: {step}", self.kind(), body.saga),
                None => write!(f, "{} {}", self.kind(), body.saga),
            },
            SagaMessage::Relay(Packet::Ack { number }) => write!(f, "Ack {number}"),
        }
    }
}
