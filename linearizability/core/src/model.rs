//! Sequential specifications of data types.
use std::{fmt::Debug, hash::Hash};

mod accounts;
mod any;
mod bank;
mod chain;
mod counter;
mod etcd;
mod kv;
mod lock;
mod log;
mod priority_queue;
mod queue;
mod set;
mod stack;
mod versioned;

pub(crate) use accounts::Accounts;
pub(crate) use any::{AnyObject, AnyState};
pub use bank::Bank;
pub use chain::Chain;
pub use counter::Counter;
pub use kv::KeyValue;
pub use lock::{FencedLock, Lock, ReentrantLock};
pub use log::AppendLog;
pub use priority_queue::PriorityQueue;
pub use queue::Queue;
pub use set::Set;
pub(crate) use set::WholeSet;
pub use stack::Stack;

use crate::{Op, Output, Value};

/// A sequential specification: the object as it would be with a single client.
///
/// Steps are set-valued, so that a model may be nondeterministic. [`check_model`](crate::check_model) checks
/// calls against a model, and has an example. A [`Recorder`](crate::Recorder) collects the calls of threads
/// or tasks.
pub trait Model {
    /// A request.
    type Op: Clone + Eq + Hash;
    /// A response.
    type Output: Clone + Eq + Hash;
    /// The state of the object.
    type State: Clone + Eq + Hash + Debug;

    /// Returns the state before the first operation.
    fn initial(&self) -> Self::State;

    /// Pushes onto `next` every state that can follow `state` when `op` returns `output`. Pushes none if `op`
    /// cannot return that. If `output` is `None`, every possible response counts.
    fn step(
        &self,
        state: &Self::State,
        op: &Self::Op,
        output: Option<&Self::Output>,
        next: &mut Vec<Self::State>,
    );

    /// Returns whether `op`, with this output, leaves **every** state unchanged in which it is possible.
    ///
    /// An operation that leaves only some states unchanged does not qualify. A write of 3 to a register that
    /// holds 3 is not read-only: a linearization may need it later, when the register holds another value.
    /// Returning `true` for such an operation makes the checker unsound.
    fn is_read_only(&self, op: &Self::Op, output: Option<&Self::Output>) -> bool {
        let _ = (op, output);
        false
    }

    /// Returns the object that an operation accesses. Operations on different objects never influence each
    /// other, so each object is checked separately (locality, Herlihy & Wing 1990 §3.1), from the
    /// [initial](Model::initial) state. The default puts all operations on one object, which is slower but
    /// always correct.
    fn object(&self, op: &Self::Op) -> u64 {
        let _ = op;
        0
    }

    /// Estimates the heap bytes of a state. [`Options::memory`](crate::Options::memory) counts them.
    fn heap_bytes(&self, state: &Self::State) -> usize {
        let _ = state;
        0
    }

    /// Formats a state for the reason of a violation.
    fn describe(&self, state: &Self::State) -> String {
        format!("{state:?}")
    }
}

/// A built-in data type: every operation has one outcome.
pub(crate) trait Object {
    type State: Clone + Eq + Hash + Debug;

    fn initial(&self) -> Self::State;

    /// Returns the next state and the response, or `None` if this type has no such operation.
    fn apply(&self, state: &Self::State, op: &Op) -> Option<(Self::State, Output)>;

    /// Returns the next state, if `op` can return this output.
    fn answered(&self, state: &Self::State, op: &Op, output: Option<&Output>) -> Option<Self::State> {
        let (after, answer) = self.apply(state, op)?;
        output.is_none_or(|output| *output == answer).then_some(after)
    }

    /// See [`Model::is_read_only`].
    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool;

    fn describe(&self, state: &Self::State) -> String;

    /// See [`Model::heap_bytes`].
    fn heap_bytes(&self, _: &Self::State) -> usize {
        0
    }

    /// Returns operations that lead from the initial state to this one. Only containers with a fast path,
    /// which beats the search, implement this.
    fn ops_to_rebuild(&self, state: &Self::State) -> Option<Vec<Op>> {
        let _ = state;
        None
    }

    /// Returns whether this is a register or a key, where most changes overwrite the whole state.
    fn is_overwritten(&self) -> bool {
        false
    }
}

/// Implements [`Model`] for an [`Object`].
macro_rules! model_of_object {
    ($($object:ty: $state:ty,)*) => { $(
        impl Model for $object {
            type Op = Op;
            type Output = Output;
            type State = $state;

            fn initial(&self) -> $state {
                Object::initial(self)
            }

            fn step(&self, state: &$state, op: &Op, output: Option<&Output>, next: &mut Vec<$state>) {
                next.extend(self.answered(state, op, output));
            }

            fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
                Object::is_read_only(self, op, output)
            }

            fn heap_bytes(&self, state: &$state) -> usize {
                Object::heap_bytes(self, state)
            }

            fn describe(&self, state: &$state) -> String {
                Object::describe(self, state)
            }
        }
    )* };
}

model_of_object! {
    KeyValue: Option<Value>,
    Queue: Vec<Value>,
    Stack: Chain,
    Set: bool,
    PriorityQueue: Vec<Value>,
    Counter: i64,
    Bank: Vec<i64>,
    AppendLog: Chain,
    WholeSet: Vec<Value>,
    Accounts: (bool, Vec<i64>),
    Lock: bool,
    ReentrantLock: Option<(Value, u32)>,
    FencedLock: (Option<Value>, i64),
    AnyObject: AnyState,
}
