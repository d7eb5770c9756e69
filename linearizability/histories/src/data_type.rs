//! The built-in data types, and sets of them for inferring a history's type.
use std::{fmt, str::FromStr};

/// A built-in sequential specification, against which a history is checked. Each variant lists its
/// [`Op`](crate::Op)s.
///
/// The checker infers the type from the operations. Name it if they fit several types, as reads alone do, or
/// to choose a reentrant lock. By default, registers and containers start empty, and counters start at 0.
///
/// ```
/// # use synod_linearizability_histories as synod_linearizability;
/// use synod_linearizability::{DataType, History, Op, Operation, Output};
/// let enqueue = Operation::called(1, 10, Op::Enq(5.into())).returned(20, Output::Null);
/// assert_eq!(History::new([enqueue]).unwrap().data_type(), DataType::Queue);
/// assert_eq!("kv".parse(), Ok(DataType::KeyValue));
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum DataType {
    /// A register: `Read`, `Write`.
    Register,
    /// A register with compare-and-set: `Read`, `Write`, `Cas`.
    CasRegister,
    /// A store with keys: `Get`, `Put`, `Append`, `Delete`, `Cas`, `Inc`. Its model, `model::KeyValue`, is
    /// also that of the registers.
    KeyValue,
    /// A FIFO queue: `Enq`, `Deq`.
    Queue,
    /// A stack: `Push`, `Pop`.
    Stack,
    /// A set: `Add`, `Remove`, `Contains`. If a history has a `Read` of the whole set, its model is
    /// `model::WholeSet`.
    Set,
    /// A priority queue: `Insert`, `DeleteMin`.
    PriorityQueue,
    /// A counter: `Inc` or `Add`, `FetchAdd`, `Read`.
    Counter,
    /// Accounts: `Transfer`, and `Read` of all balances. Each account starts with 10 by default.
    Bank,
    /// A log: `Append`, and `Read` of the whole log.
    AppendLog,
    /// A lock that any client may release: `Acquire`, `Release`.
    Lock,
    /// A lock that its owner may `Acquire` again, and that only its owner may `Release`.
    ReentrantLock,
    /// A lock whose `Acquire` returns an increasing fencing token, and that only its owner may `Release`.
    FencedLock,
    /// Keys whose version counts their writes: `GetVersioned`, `PutIfVersion`, `CasIfVersion`, and plain
    /// reads and writes.
    VersionedKeyValue,
    /// All keys of etcd as one object, with its revisions, ranges, transactions, leases and compaction:
    /// `Etcd`.
    EtcdStore,
}

impl DataType {
    /// The general types, for which random histories can be generated. If a history fits several, the first
    /// is the narrowest.
    pub const ALL: [DataType; 13] = [
        DataType::Register,
        DataType::CasRegister,
        DataType::KeyValue,
        DataType::Queue,
        DataType::Stack,
        DataType::Set,
        DataType::PriorityQueue,
        DataType::Counter,
        DataType::Bank,
        DataType::AppendLog,
        DataType::Lock,
        DataType::ReentrantLock,
        DataType::FencedLock,
    ];

    /// The types of particular stores. They are separate because the length of `ALL` is part of its type.
    pub(crate) const OF_STORES: [DataType; 2] = [DataType::VersionedKeyValue, DataType::EtcdStore];

    fn each() -> impl Iterator<Item = DataType> {
        Self::ALL.into_iter().chain(Self::OF_STORES)
    }

    /// Returns its name on a command line.
    pub fn name(self) -> &'static str {
        match self {
            DataType::Register => "register",
            DataType::CasRegister => "cas-register",
            DataType::KeyValue => "kv",
            DataType::Queue => "queue",
            DataType::Stack => "stack",
            DataType::Set => "set",
            DataType::PriorityQueue => "priority-queue",
            DataType::Counter => "counter",
            DataType::Bank => "bank",
            DataType::AppendLog => "append-log",
            DataType::Lock => "lock",
            DataType::ReentrantLock => "reentrant-lock",
            DataType::FencedLock => "fenced-lock",
            DataType::VersionedKeyValue => "versioned-kv",
            DataType::EtcdStore => "etcd",
        }
    }

    /// Returns whether it is a register, or a store of them.
    #[doc(hidden)]
    pub fn is_register(self) -> bool {
        matches!(self, DataType::Register | DataType::CasRegister | DataType::KeyValue)
    }

    /// Returns all names, for a message.
    pub(crate) fn names() -> String {
        Self::each().map(Self::name).collect::<Vec<_>>().join(", ")
    }
}

impl fmt::Display for DataType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// There is no such data type.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown data type `{name}`; choose one of {}", DataType::names())]
pub struct UnknownDataType {
    name: String,
}

impl FromStr for DataType {
    type Err = UnknownDataType;

    fn from_str(name: &str) -> Result<Self, UnknownDataType> {
        let known = Self::each().find(|data_type| data_type.name() == name);
        known.ok_or_else(|| UnknownDataType { name: name.to_owned() })
    }
}

/// A set of data types.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DataTypes(u16);

impl DataTypes {
    /// Every data type, including those of stores.
    pub const ALL: DataTypes = DataTypes((1 << (DataType::ALL.len() + DataType::OF_STORES.len())) - 1);

    /// Returns the set of exactly these types.
    pub fn of(types: &[DataType]) -> Self {
        DataTypes(types.iter().fold(0, |set, data_type| set | 1 << *data_type as u16))
    }

    /// Returns whether the type is in the set.
    pub fn contains(self, data_type: DataType) -> bool {
        self.0 >> data_type as u16 & 1 == 1
    }

    pub(crate) fn intersection(self, other: Self) -> Self {
        DataTypes(self.0 & other.0)
    }

    /// Returns whether the set has no type.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Iterates over the members that are in [`DataType::ALL`].
    pub fn iter(self) -> impl Iterator<Item = DataType> {
        DataType::ALL.into_iter().filter(move |data_type| self.contains(*data_type))
    }
}
