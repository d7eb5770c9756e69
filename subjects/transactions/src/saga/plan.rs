//! The steps of a saga, and the order in which they are done and undone (§1).
use alloc::{format, string::String, sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::ClientId;

use super::Marks;

/// Each key has a list and a stock, such as the seats of a flight or the money in an account.
pub type Key = u64;

/// The elements that a read saw, oldest first.
pub type List = Arc<Vec<i64>>;

/// A local transaction on one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Reads the list. The compensation does nothing.
    Read {
        /// Names the list, and decides which node runs the step.
        key: Key,
    },
    /// Appends to the list. The compensation removes this element and keeps all others.
    Append {
        /// Names the list, and decides which node runs the step.
        key: Key,
        /// The new last element, which need not be unique.
        value: i64,
    },
    /// Takes from the stock, and is refused if too little is left. The compensation gives the amount back.
    Take {
        /// Names the stock, and decides which node runs the step.
        key: Key,
        /// The step succeeds if the stock is at least this large.
        amount: u32,
    },
    /// Adds to the stock. The compensation takes the amount back, and fails while too little is left.
    Give {
        /// Names the stock, and decides which node runs the step.
        key: Key,
        /// Without marks, other sagas can take this before the saga has ended.
        amount: u32,
    },
}

impl Step {
    /// Returns the only key that the step touches.
    pub fn key(self) -> Key {
        let (Step::Read { key } | Step::Append { key, .. } | Step::Take { key, .. } | Step::Give { key, .. }) =
            self;
        key
    }

    /// Returns whether marks treat the step as a write, as they do all but `Read`.
    pub fn writes(self) -> bool {
        !matches!(self, Step::Read { .. })
    }

    /// Returns how much the step adds to the stock.
    pub fn gain(self) -> i64 {
        match self {
            Step::Give { amount, .. } => amount.into(),
            Step::Take { amount, .. } => -i64::from(amount),
            Step::Read { .. } | Step::Append { .. } => 0,
        }
    }
}

/// A client's request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Plan {
    /// The paper's T₁ to Tₙ, which run one at a time in this order.
    pub steps: Vec<Step>,
    /// The index of the step that decides. Once it is done, nothing is undone, and the later steps are tried
    /// until they succeed.
    pub pivot: u8,
}

impl Plan {
    /// The length of the longest plan that [`Plan::validate`] accepts.
    pub(crate) const MAX_STEPS: usize = 32;

    /// Makes a plan whose pivot is its last step.
    pub fn new(steps: impl IntoIterator<Item = Step>) -> Plan {
        let steps = Vec::from_iter(steps);
        Plan { pivot: steps.len().saturating_sub(1) as u8, steps }
    }

    /// # Errors
    /// Returns why such a saga could not always end.
    pub fn validate(&self) -> Result<(), String> {
        let steps = self.steps.len();
        let pivot = usize::from(self.pivot);
        let max = Plan::MAX_STEPS;
        if !(1..=max).contains(&steps) {
            return Err(format!("a saga has 1 to {max} steps, and this one has {steps}"));
        }
        if pivot >= steps {
            return Err(format!("the pivot is step {pivot}, but the steps are numbered 0 to {}", steps - 1));
        }
        match (pivot + 1..steps).find(|index| matches!(self.steps[*index], Step::Take { .. })) {
            Some(index) => Err(format!("step {index} can be refused, so it must not come after the pivot")),
            None => Ok(()),
        }
    }

    /// Returns the pivot that counts. A mark can refuse any step, so with marks the last step decides.
    pub(crate) fn pivot_under(&self, marks: Marks) -> u8 {
        if marks == Marks::None { self.pivot } else { self.last() }
    }

    /// Returns the index of the final step, or 0 for an empty plan.
    pub fn last(&self) -> u8 {
        self.steps.len().saturating_sub(1) as u8
    }
}

/// A saga is named by the call that asked for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SagaId {
    /// The caller, which has at most one running saga.
    pub client: ClientId,
    /// Rises with each new call of the client. A retry keeps it.
    pub number: u64,
}

/// Names one step of one saga.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StepId {
    /// The client's call that began the saga.
    pub saga: SagaId,
    /// The position in [`Plan::steps`], from 0.
    pub index: u8,
}

/// The next thing that has to happen to a saga. The numbers are indices of steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Task {
    /// All earlier steps are done, and this one is to run.
    Do(u8),
    /// This step is to be compensated, and then the earlier ones in reverse order.
    Undo(u8),
    /// All steps are done, and this one may drop its mark.
    Release(u8),
    /// The saga has ended with all of its steps in effect.
    Completed,
    /// The saga has ended with none of its steps in effect.
    Compensated,
}

impl Task {
    /// Returns `None` if the saga has ended.
    pub fn index(self) -> Option<u8> {
        match self {
            Task::Do(index) | Task::Undo(index) | Task::Release(index) => Some(index),
            Task::Completed | Task::Compensated => None,
        }
    }

    /// Returns the name of the variant without its index, which traces show as the kind of a message.
    pub fn name(self) -> &'static str {
        match self {
            Task::Do(_) => "Do",
            Task::Undo(_) => "Undo",
            Task::Release(_) => "Release",
            Task::Completed => "Completed",
            Task::Compensated => "Compensated",
        }
    }
}

/// The result of a task. Only a read returns a list.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// The task has succeeded, now or at an earlier try.
    Done(Option<List>),
    /// Nothing has changed. That is final for a step, while a compensation is tried again.
    Refused,
}

/// The answer to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Response {
    /// Every step took effect once. `reads` has the result of each read, in their order.
    Completed {
        /// Without marks, these may hold elements that other sagas have compensated since.
        reads: Vec<List>,
    },
    /// Every step that took effect was compensated.
    Compensated,
    /// The plan was refused, and no step ran.
    Invalid(String),
}

/// A saga with its progress. An orchestrator keeps the token in its log, and a choreography passes it from
/// node to node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Token {
    /// The client's call that began the saga.
    pub saga: SagaId,
    /// The token carries all steps, so that its holder can work out the next task.
    pub plan: Arc<Plan>,
    /// What has to happen next, or how the saga has ended.
    pub task: Task,
    /// The results of the `Read` steps that are done, in their order.
    pub reads: Vec<List>,
}

impl Token {
    /// Returns the step that the task is about; `None` if the saga has ended.
    pub fn step(&self) -> Option<Step> {
        self.plan.steps.get(usize::from(self.task.index()?)).copied()
    }

    /// Returns the token after its task had this outcome; `None` if the task has to be tried again.
    pub fn after(&self, outcome: &Outcome, marks: Marks) -> Option<Token> {
        let undo_before = |index: u8| index.checked_sub(1).map_or(Task::Compensated, Task::Undo);
        let task = match (self.task, outcome) {
            (Task::Do(index), Outcome::Done(_)) if index < self.plan.last() => Task::Do(index + 1),
            (Task::Do(_), Outcome::Done(_)) if marks == Marks::None => Task::Completed,
            (Task::Do(last), Outcome::Done(_)) => Task::Release(last),
            (Task::Do(index), Outcome::Refused) if index <= self.plan.pivot_under(marks) => {
                undo_before(index)
            }
            (Task::Undo(index), Outcome::Done(_)) => undo_before(index),
            (Task::Release(index), Outcome::Done(_)) => {
                index.checked_sub(1).map_or(Task::Completed, Task::Release)
            }
            (_, Outcome::Refused) | (Task::Completed | Task::Compensated, _) => return None,
        };
        let mut next = Token { task, ..self.clone() };
        if let Outcome::Done(Some(list)) = outcome {
            next.reads.push(Arc::clone(list));
        }
        Some(next)
    }

    /// Returns the answer to the client, once the saga has ended.
    pub fn response(&self) -> Option<Response> {
        match self.task {
            Task::Completed => Some(Response::Completed { reads: self.reads.clone() }),
            Task::Compensated => Some(Response::Compensated),
            Task::Do(_) | Task::Undo(_) | Task::Release(_) => None,
        }
    }
}
