//! One operation of one client: its request, response and times.
use std::fmt;

use crate::Value;

/// A client's request to a built-in [`DataType`](crate::DataType). Its response is an [`Output`].
///
/// Arguments are [`Value`]s: convert a number or a string with `into()`. The key belongs to the
/// [`Operation`], and not to the `Op`. A variant whose documentation names no result returns
/// [`Output::Null`].
///
/// ```
/// # use synod_linearizability_histories as synod_linearizability;
/// use synod_linearizability::{Op, Operation, Output};
/// // Client 1 puts 5 under the key "x", from time 10 to time 20.
/// let put = Operation::called(1, 10, Op::Put(5.into())).on("x").returned(20, Output::Null);
/// let swap = Operation::called(2, 15, Op::cas(5, 6)).on("x").returned(30, Output::Bool(true));
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Op {
    /// Returns the whole object: the value of a register or counter, or an array for a bank, set or log.
    Read,
    /// Overwrites a register.
    Write(Value),
    /// Writes `to` if the register holds `from`. Returns whether it did.
    Cas {
        /// The expected value.
        from: Value,
        /// The value that replaces it.
        to: Value,
    },
    /// Returns the value of a key, or null if it has none.
    Get,
    /// Overwrites a key.
    Put(Value),
    /// Appends to a log, or to the string under a key, where an absent key counts as the empty string.
    Append(Value),
    /// Removes a key. Returns null, or how many keys it removed: 0 or 1.
    Delete,
    /// Adds at the end of a queue.
    Enq(Value),
    /// Removes and returns the oldest value of a queue, or null if it is empty.
    Deq,
    /// Adds on top of a stack.
    Push(Value),
    /// Removes and returns the newest value of a stack, or null if it is empty.
    Pop,
    /// Adds to a set, and returns whether the value was new. On a counter, it is the same as `Inc`.
    Add(Value),
    /// Removes from a set, and returns whether the value was there.
    Remove(Value),
    /// Returns whether a set has the value.
    Contains(Value),
    /// Adds to a priority queue.
    Insert(Value),
    /// Removes and returns the least value of a priority queue, or null if it is empty.
    DeleteMin,
    /// Adds to a counter, or to the number under a key, where an absent key counts as 0. Returns the new
    /// value, or null.
    Inc(i64),
    /// Adds like `Inc`, but returns the previous value, or null.
    FetchAdd(i64),
    /// Moves money between accounts of a bank, if the payer has enough. Returns whether it did.
    Transfer {
        /// The account that pays, counted from 0.
        from: u32,
        /// The account that is paid.
        to: u32,
        /// The amount to move.
        amount: u32,
    },
    /// Acquires a lock. Returns whether it did, or the fencing token.
    Acquire {
        /// The new owner. In a file, it defaults to the client.
        owner: Value,
    },
    /// Releases a lock, and returns whether it was held.
    Release {
        /// The owner that releases it.
        owner: Value,
    },
    /// Overwrites a register or a key. Returns the previous value, or null if there was none.
    GetAndSet(Value),
    /// Returns the array of a key's value and version, or null if it has no value.
    GetVersioned,
    /// Overwrites a key if it has this version, as in the labs of MIT 6.5840. Returns whether it did, or the
    /// version that it found instead, or null if all that is known is that it was tried.
    PutIfVersion {
        /// The value that is written.
        value: Value,
        /// How often the key must have been written.
        version: i64,
    },
    /// Writes `to` if a key holds `from` and has this version. Returns whether it did.
    CasIfVersion {
        /// The expected value.
        from: Value,
        /// The value that replaces it.
        to: Value,
        /// How often the key must have been written.
        version: i64,
    },
    /// A request to etcd, in the JSON of its robustness tests. Returns an array of the revision and the
    /// results.
    Etcd(Value),
}

impl Op {
    /// Creates an [`Op::Cas`] from numbers or strings.
    pub fn cas(from: impl Into<Value>, to: impl Into<Value>) -> Self {
        Op::Cas { from: from.into(), to: to.into() }
    }

    /// Returns its name in the history format.
    pub fn name(&self) -> &'static str {
        self.function().name()
    }
}

/// Formats it as a call: `cas(3, 4)`.
impl fmt::Display for Op {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Op::Etcd(request) = self {
            return f.write_str(&request.characters());
        }
        let arguments = self.arguments().into_iter().flatten().map(|argument| argument.to_string());
        let arguments = arguments.collect::<Vec<_>>();
        match arguments[..] {
            [] => f.write_str(self.name()),
            _ => write!(f, "{}({})", self.name(), arguments.join(", ")),
        }
    }
}

/// The response to an [`Op`]. A call that timed out has no output at all, which differs from `Null`.
///
/// ```
/// # use synod_linearizability_histories as synod_linearizability;
/// use synod_linearizability::{Output, Value};
/// let of_read = |found: Option<i64>| Output::from(found.map(Value::from));
/// assert_eq!(of_read(Some(5)), Output::Value(5.into()));
/// assert_eq!(of_read(None), Output::Null);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Output {
    /// The acknowledgement of a write, or the result of a read that found no value.
    Null,
    /// Whether a conditional operation took effect.
    Bool(bool),
    /// The value read.
    Value(Value),
    /// The result of reading a whole log, set or bank.
    Array(Vec<Value>),
}

impl From<Option<Value>> for Output {
    fn from(read: Option<Value>) -> Self {
        read.map_or(Output::Null, Output::Value)
    }
}

impl fmt::Display for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Output::Null => f.write_str("null"),
            Output::Bool(answer) => write!(f, "{answer}"),
            Output::Value(value) => write!(f, "{value}"),
            Output::Array(values) => write!(f, "{values:?}"),
        }
    }
}

/// The end of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Return {
    /// When the client saw the response, on the clock of [`Operation::call`].
    pub at: u64,
    /// The response.
    pub output: Output,
}

/// One operation of a history.
///
/// ```
/// # use synod_linearizability_histories as synod_linearizability;
/// use synod_linearizability::{Op, Operation, Output};
/// let swapped = Operation::called(2, 79, Op::cas(3, 4)).on(1).returned(2067, Output::Bool(true));
/// let lost = Operation::called(3, 80, Op::Put("x".into())).on("key"); // no answer was ever seen
/// assert_eq!(swapped.to_string(), "client 2: cas(3, 4) of 1 → true [79, 2067]");
/// assert_eq!(lost.to_string(), "client 3: put(\"x\") of \"key\" → ? [80, ∞)");
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Operation {
    /// The caller. A client has one operation at a time.
    pub client: u64,
    /// The key of the object. Histories of a single object leave it out.
    pub key: Option<Value>,
    /// The request.
    pub op: Op,
    /// When the client called, in any unit.
    pub call: u64,
    /// The response and its time. `None` means that there was no response, so the operation may or may not
    /// have taken effect.
    pub returned: Option<Return>,
}

impl Operation {
    /// Creates an operation without a response so far.
    pub fn called(client: u64, call: u64, op: Op) -> Self {
        Operation { client, key: None, op, call, returned: None }
    }

    /// Sets the key.
    pub fn on(mut self, key: impl Into<Value>) -> Self {
        self.key = Some(key.into());
        self
    }

    /// Sets the response and its time.
    pub fn returned(mut self, at: u64, output: Output) -> Self {
        self.returned = Some(Return { at, output });
        self
    }

    /// Formats the operation with the given texts for its client, request, response and times.
    pub(crate) fn sentence(
        &self,
        client: &str,
        asked: &str,
        answered: Option<&str>,
        time: impl Fn(u64) -> String,
    ) -> String {
        let key = self.key.as_ref().map(|key| format!(" of {key}")).unwrap_or_default();
        let end = match (&self.returned, answered) {
            (Some(end), Some(answered)) => format!("{answered} [{}, {}]", time(self.call), time(end.at)),
            _ => format!("? [{}, ∞)", time(self.call)),
        };
        format!("client {client}: {asked}{key} → {end}")
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let answered = self.returned.as_ref().map(|end| end.output.to_string());
        let client = self.client.to_string();
        let asked = self.op.to_string();
        f.write_str(&self.sentence(&client, &asked, answered.as_deref(), |time| time.to_string()))
    }
}
