//! The results of a check.
use std::{fmt, time::Duration};

use crate::Value;

/// The result of a check. Operations are named by their number in the history.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verdict {
    /// Each operation seems to take effect at one moment between its call and its return.
    Linearizable {
        /// One valid order. Operations without a response may be missing: they did not take effect. `verify`
        /// checks it.
        order: Vec<usize>,
    },
    /// No order explains the responses.
    NotLinearizable(Box<Violation>),
    /// The check was not finished.
    Unknown {
        /// The bound that it reached.
        why: Why,
        /// For each object that was not decided, an order of its operations up to the latest return that the
        /// check came to, one object after the other.
        prefix: Vec<usize>,
    },
}

/// Why a history is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Violation {
    /// The operation whose response no order explains: at its return, and not before, the counterexample
    /// stops being linearizable.
    pub stuck: usize,
    /// The object, if it has a key.
    pub key: Option<Value>,
    /// The explanation, in one sentence.
    pub reason: String,
    /// The defect of that response by itself, if one is evident: a missing value, or the value of a failed
    /// write. The reason includes it.
    pub mistake: Option<String>,
    /// A few operations, in call order, that contradict each other. They are not linearizable, whatever else
    /// happened.
    pub counterexample: Vec<usize>,
    /// An order of the counterexample's operations up to the moment where it gets stuck, as far as one is
    /// easily found.
    pub prefix: Vec<usize>,
}

impl Violation {
    /// Creates a violation without a mistake or a prefix, for the checkers.
    #[doc(hidden)]
    pub fn new(stuck: usize, key: Option<Value>, reason: String, counterexample: Vec<usize>) -> Self {
        Violation { stuck, key, reason, mistake: None, counterexample, prefix: Vec::new() }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason)
    }
}

/// The bound that a check reached, or another reason why it has no verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Why {
    /// `Options::steps`.
    Steps(u64),
    /// `Options::memory`, in bytes.
    Memory(usize),
    /// `Options::timeout`.
    Time(Duration),
    /// A queue's `drain` has a value that was enqueued twice, or may not have found the queue empty.
    DrainOrder,
}

impl fmt::Display for Why {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Why::Steps(steps) => write!(f, "the budget of {steps} steps is used up"),
            Why::Memory(bytes) => write!(f, "the search would need more than {bytes} bytes"),
            Why::Time(timeout) => write!(f, "the time limit of {timeout:?} was reached"),
            Why::DrainOrder => write!(f, "the order within a `drain` is unknown; record each `dequeue`"),
        }
    }
}
