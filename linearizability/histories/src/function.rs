//! The table of operations: their names, their arguments, and what they may answer.
//!
//! Formats, the packed form and the guess of the type all read this table, so that a new operation is one
//! entry here, one in [`Op`](crate::Op) and one in its model.
use crate::{DataType, Op, Output, Value, data_type::DataTypes};

/// The kind of an operation, without its arguments.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
#[repr(u8)]
pub enum Function {
    Read,
    Write,
    Cas,
    Get,
    Put,
    Append,
    Delete,
    Enq,
    Deq,
    Push,
    Pop,
    Add,
    Remove,
    Contains,
    Insert,
    DeleteMin,
    Inc,
    /// A decrement, which becomes a negative [`Op::Inc`].
    Dec,
    FetchAdd,
    Transfer,
    Acquire,
    Release,
    GetAndSet,
    GetVersioned,
    PutIfVersion,
    CasIfVersion,
    /// A request to etcd. Files never name this function, so it is not in `ALL`: only the reader of etcd's
    /// files creates it.
    Etcd,
}

use Function::*;

/// Returns whether two names differ only in case and word separators.
fn is_same(one: &str, other: &str) -> bool {
    fn letters(name: &str) -> impl Iterator<Item = u8> {
        name.bytes().filter(|byte| !b"-_ ".contains(byte)).map(|byte| byte.to_ascii_lowercase())
    }
    letters(one).eq(letters(other))
}

/// Other names that files use for operations. Only names with one meaning belong here: `insert` and `update`
/// have several.
const SYNONYMS: [(&str, Function); 36] = [
    ("r", Read),
    ("w", Write),
    ("put-if-absent", Cas),
    ("setnx", Cas),
    // A store's `set` has a key and a register's has none. `Write` allows both.
    ("set", Write),
    ("del", Delete),
    ("compare-and-set", Cas),
    ("compare-and-swap", Cas),
    ("compare-and-exchange", Cas),
    ("compare-exchange", Cas),
    ("check-and-set", Cas),
    ("getset", GetAndSet),
    ("get-and-put", GetAndSet),
    ("exchange", GetAndSet),
    ("enqueue", Enq),
    ("dequeue", Deq),
    // A drain dequeues until nothing is left.
    ("drain", Deq),
    // Maelstrom's broadcast adds an element to a set.
    ("broadcast", Add),
    ("increment", Inc),
    ("incr", Inc),
    ("incr-by", Inc),
    ("increment-and-get", Inc),
    ("add-and-get", Inc),
    ("decrement", Dec),
    ("decr", Dec),
    ("decr-by", Dec),
    ("decrement-and-get", Dec),
    ("fetch-and-add", FetchAdd),
    ("get-and-add", FetchAdd),
    ("get-and-increment", FetchAdd),
    ("fetch-and-increment", FetchAdd),
    ("extract-min", DeleteMin),
    ("lock", Acquire),
    ("try-lock", Acquire),
    ("try-acquire", Acquire),
    ("unlock", Release),
];

/// The kind of an argument.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    Scalar,
    Number,
    /// A natural number below 2^31.
    Natural,
}

impl Function {
    #[rustfmt::skip]
    pub const ALL: [Function; 26] = [
        Read, Write, Cas, Get, Put, Append, Delete, Enq, Deq, Push, Pop, Add, Remove, Contains, Insert, DeleteMin,
        Inc, Dec, FetchAdd, Transfer, Acquire, Release, GetAndSet, GetVersioned, PutIfVersion, CasIfVersion,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Read => "read",
            Write => "write",
            Cas => "cas",
            Get => "get",
            Put => "put",
            Append => "append",
            Delete => "delete",
            Enq => "enq",
            Deq => "deq",
            Push => "push",
            Pop => "pop",
            Add => "add",
            Remove => "remove",
            Contains => "contains",
            Insert => "insert",
            DeleteMin => "delete-min",
            Inc => "inc",
            Dec => "dec",
            FetchAdd => "fetch-add",
            Transfer => "transfer",
            Acquire => "acquire",
            Release => "release",
            GetAndSet => "get-and-set",
            GetVersioned => "get-versioned",
            PutIfVersion => "put-if-version",
            CasIfVersion => "cas-if-version",
            Etcd => "etcd",
        }
    }

    /// Looks up an operation by its name here or by another usual one, in any case, with its words joined in
    /// any way.
    pub(crate) fn named(name: &str) -> Option<Self> {
        // Most files use the exact name, which is much quicker to compare.
        let exact = Self::ALL.into_iter().find(|function| function.name() == name);
        let own = exact.or_else(|| Self::ALL.into_iter().find(|function| is_same(function.name(), name)));
        own.or_else(|| {
            SYNONYMS.iter().find(|(synonym, _)| is_same(synonym, name)).map(|&(_, function)| function)
        })
    }

    /// Returns whether this is the name of a swap that expects a missing key, and so is given only the new
    /// value.
    pub(crate) fn expects_no_value(name: &str) -> bool {
        is_same(name, "put-if-absent") || is_same(name, "setnx")
    }

    /// Returns the names and kinds of its arguments, in the order of [`Op::arguments`].
    pub fn arguments(self) -> &'static [(&'static str, Kind)] {
        match self {
            Read | Get | Delete | Deq | Pop | DeleteMin | GetVersioned => &[],
            Write | Put | Append | Enq | Push | Add | Remove | Contains | Insert | GetAndSet | Etcd => {
                &[("value", Kind::Scalar)]
            }
            Cas => &[("from", Kind::Scalar), ("to", Kind::Scalar)],
            Inc | Dec | FetchAdd => &[("amount", Kind::Number)],
            Transfer => &[("from", Kind::Natural), ("to", Kind::Natural), ("amount", Kind::Natural)],
            Acquire | Release => &[("owner", Kind::Scalar)],
            PutIfVersion => &[("value", Kind::Scalar), ("version", Kind::Number)],
            CasIfVersion => &[("from", Kind::Scalar), ("to", Kind::Scalar), ("version", Kind::Number)],
        }
    }

    /// Returns whether it needs a key.
    pub(crate) fn needs_key(self) -> bool {
        matches!(self, Get | Put | Delete)
    }

    /// Returns whether it is read-only for every response.
    #[inline]
    pub fn is_read(self) -> bool {
        matches!(self, Read | Get | Contains | GetVersioned)
    }

    /// Returns whether it responds with one stored value, or with all.
    pub fn finds_values(self) -> bool {
        matches!(self, Read | Get | Deq | Pop | DeleteMin | GetAndSet)
    }

    /// Returns whether its only response is an acknowledgement, as that of a write is.
    pub(crate) fn is_silent(self) -> bool {
        matches!(self, Write | Put | Append | Delete | Enq | Push | Insert)
    }

    /// Returns whether it adds to a number, by 1 unless an amount is given.
    #[inline]
    pub fn counts(self) -> bool {
        matches!(self, Inc | Dec | FetchAdd)
    }

    /// Checks that it may return this output. `Err` describes the expected output.
    pub fn admits(self, output: &Output) -> Result<(), &'static str> {
        let (is_admitted, expected) = match self {
            Write | Put | Append | Enq | Push | Insert => (*output == Output::Null, "null"),
            Delete => (
                matches!(output, Output::Null | Output::Value(Value::Number(0 | 1))),
                "null, or how many keys it removed: 0 or 1",
            ),
            Cas | Contains | Release | CasIfVersion => (matches!(output, Output::Bool(_)), "true or false"),
            Remove | Transfer => (
                matches!(output, Output::Null | Output::Bool(_)),
                "true or false, or null if the result was not recorded",
            ),
            Add => (
                matches!(output, Output::Null | Output::Bool(_) | Output::Value(Value::Number(_))),
                "true or false, or a counter's new value, or null if the result was not recorded",
            ),
            GetVersioned => (
                match output {
                    Output::Array(found) => matches!(found[..], [_, Value::Number(_)]),
                    other => *other == Output::Null,
                },
                "the array of the value and its version, or null when there is none",
            ),
            PutIfVersion => (
                matches!(output, Output::Null | Output::Bool(_) | Output::Value(Value::Number(_))),
                "true or false, or the other version that it found, or null if the outcome is unknown",
            ),
            Acquire => (
                matches!(output, Output::Bool(_) | Output::Value(Value::Number(_))),
                "true or false, or the fence, a whole number",
            ),
            Inc | Dec | FetchAdd => (
                matches!(output, Output::Null | Output::Value(Value::Number(_))),
                if self == FetchAdd {
                    "the previous number, or null if the result was not recorded"
                } else {
                    "the new number, or null if the result was not recorded"
                },
            ),
            Get | Deq | Pop | DeleteMin | GetAndSet => (
                matches!(output, Output::Null | Output::Value(_)),
                "the value that was found, or null when there is none",
            ),
            Read | Etcd => (
                !matches!(output, Output::Bool(_)),
                "the value read, null when there is none, or the array of all values",
            ),
        };

        if is_admitted { Ok(()) } else { Err(expected) }
    }

    /// Returns the types that have it, and could give this response.
    pub fn types(self, output: Option<&Output>) -> DataTypes {
        use DataType::*;
        match self {
            Read => match output {
                None => DataTypes::of(&[
                    Register,
                    CasRegister,
                    KeyValue,
                    VersionedKeyValue,
                    Set,
                    Counter,
                    Bank,
                    AppendLog,
                ]),
                Some(Output::Value(Value::Number(_))) => {
                    DataTypes::of(&[Register, CasRegister, KeyValue, VersionedKeyValue, Counter])
                }
                Some(Output::Array(values)) if values.iter().all(|v| matches!(v, Value::Number(_))) => {
                    DataTypes::of(&[Set, Bank, AppendLog])
                }
                Some(Output::Array(_)) => DataTypes::of(&[Set, AppendLog]),
                Some(_) => DataTypes::of(&[Register, CasRegister, KeyValue, VersionedKeyValue]),
            },
            Write | GetAndSet => DataTypes::of(&[Register, CasRegister, KeyValue, VersionedKeyValue]),
            Cas => DataTypes::of(&[CasRegister, KeyValue, VersionedKeyValue]),
            Get | Put => DataTypes::of(&[KeyValue, VersionedKeyValue]),
            Delete => DataTypes::of(&[KeyValue]),
            GetVersioned | PutIfVersion | CasIfVersion => DataTypes::of(&[VersionedKeyValue]),
            Etcd => DataTypes::of(&[EtcdStore]),
            Append => DataTypes::of(&[KeyValue, AppendLog]),
            Enq | Deq => DataTypes::of(&[Queue]),
            Push | Pop => DataTypes::of(&[Stack]),
            Add => match output {
                Some(Output::Bool(_)) => DataTypes::of(&[Set]),
                // Some sets answer with how many elements are new.
                Some(Output::Value(number)) if !matches!(number, Value::Number(0 | 1)) => {
                    DataTypes::of(&[Counter])
                }
                _ => DataTypes::of(&[Set, Counter]),
            },
            Remove | Contains => DataTypes::of(&[Set]),
            Insert | DeleteMin => DataTypes::of(&[PriorityQueue]),
            // A key-value store may support increments too, on the number under a key.
            Inc | Dec | FetchAdd => DataTypes::of(&[KeyValue, Counter]),
            Transfer => DataTypes::of(&[Bank]),
            Acquire => match output {
                Some(Output::Value(_)) => DataTypes::of(&[FencedLock]),
                _ => DataTypes::of(&[Lock, ReentrantLock, FencedLock]),
            },
            Release => DataTypes::of(&[Lock, ReentrantLock, FencedLock]),
        }
    }
}

/// Room for the arguments of any operation.
pub(crate) type Arguments = [Option<Value>; 3];

impl Op {
    #[doc(hidden)]
    pub fn function(&self) -> Function {
        match self {
            Op::Read => Read,
            Op::Write(_) => Write,
            Op::Cas { .. } => Cas,
            Op::Get => Get,
            Op::Put(_) => Put,
            Op::Append(_) => Append,
            Op::Delete => Delete,
            Op::Enq(_) => Enq,
            Op::Deq => Deq,
            Op::Push(_) => Push,
            Op::Pop => Pop,
            Op::Add(_) => Add,
            Op::Remove(_) => Remove,
            Op::Contains(_) => Contains,
            Op::Insert(_) => Insert,
            Op::DeleteMin => DeleteMin,
            Op::Inc(_) => Inc,
            Op::FetchAdd(_) => FetchAdd,
            Op::Transfer { .. } => Transfer,
            Op::Acquire { .. } => Acquire,
            Op::Release { .. } => Release,
            Op::GetAndSet(_) => GetAndSet,
            Op::GetVersioned => GetVersioned,
            Op::PutIfVersion { .. } => PutIfVersion,
            Op::CasIfVersion { .. } => CasIfVersion,
            Op::Etcd(_) => Etcd,
        }
    }

    /// Returns the types that have it, and could give this response.
    #[doc(hidden)]
    pub fn types(&self, output: Option<&Output>) -> DataTypes {
        match self {
            // A counter adds up numbers.
            Op::Add(Value::Text(_)) => DataTypes::of(&[DataType::Set]),
            _ => self.function().types(output),
        }
    }

    #[doc(hidden)]
    pub fn arguments(&self) -> Arguments {
        match self {
            Op::Read | Op::Get | Op::Delete | Op::Deq | Op::Pop | Op::DeleteMin | Op::GetVersioned => {
                [None, None, None]
            }
            Op::Write(value)
            | Op::Put(value)
            | Op::Append(value)
            | Op::Enq(value)
            | Op::Push(value)
            | Op::Add(value)
            | Op::Remove(value)
            | Op::Contains(value)
            | Op::GetAndSet(value)
            | Op::Etcd(value)
            | Op::Insert(value) => [Some(value.clone()), None, None],
            Op::Acquire { owner } | Op::Release { owner } => [Some(owner.clone()), None, None],
            Op::Cas { from, to } => [Some(from.clone()), Some(to.clone()), None],
            Op::PutIfVersion { value, version } => [Some(value.clone()), Some((*version).into()), None],
            Op::CasIfVersion { from, to, version } => {
                [Some(from.clone()), Some(to.clone()), Some((*version).into())]
            }
            Op::Inc(amount) | Op::FetchAdd(amount) => [Some((*amount).into()), None, None],
            Op::Transfer { from, to, amount } => {
                [Some((*from).into()), Some((*to).into()), Some((*amount).into())]
            }
        }
    }

    /// Returns the operation from its function and arguments of the right kinds, or `None` if one is missing.
    #[doc(hidden)]
    pub fn new(function: Function, [first, second, third]: Arguments) -> Option<Op> {
        let number = |value: Option<Value>| match value? {
            Value::Number(number) => Some(number),
            Value::Text(_) => None,
        };
        let natural = |value| u32::try_from(number(value)?).ok();

        Some(match function {
            Read => Op::Read,
            Write => Op::Write(first?),
            Cas => Op::Cas { from: first?, to: second? },
            Get => Op::Get,
            Put => Op::Put(first?),
            Append => Op::Append(first?),
            Delete => Op::Delete,
            Enq => Op::Enq(first?),
            Deq => Op::Deq,
            Push => Op::Push(first?),
            Pop => Op::Pop,
            Add => Op::Add(first?),
            Remove => Op::Remove(first?),
            Contains => Op::Contains(first?),
            Insert => Op::Insert(first?),
            DeleteMin => Op::DeleteMin,
            Inc => Op::Inc(number(first)?),
            Dec => Op::Inc(number(first)?.wrapping_neg()),
            FetchAdd => Op::FetchAdd(number(first)?),
            Transfer => Op::Transfer { from: natural(first)?, to: natural(second)?, amount: natural(third)? },
            Acquire => Op::Acquire { owner: first? },
            Release => Op::Release { owner: first? },
            GetAndSet => Op::GetAndSet(first?),
            GetVersioned => Op::GetVersioned,
            Etcd => Op::Etcd(first?),
            PutIfVersion => Op::PutIfVersion { value: first?, version: number(second)? },
            CasIfVersion => Op::CasIfVersion { from: first?, to: second?, version: number(third)? },
        })
    }
}

impl Kind {
    pub(crate) fn admits(self, value: &Value) -> bool {
        match self {
            Kind::Scalar => true,
            Kind::Number => matches!(value, Value::Number(_)),
            Kind::Natural => matches!(value, Value::Number(0..0x8000_0000)),
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Kind::Scalar => "a number or a string",
            Kind::Number => "a whole number",
            Kind::Natural => "a natural number below 2^31",
        }
    }
}

/// Returns all names, for a message.
pub(crate) fn names() -> String {
    Function::ALL.map(Function::name).join(", ") + ", put-if-absent"
}
