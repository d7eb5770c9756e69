//! The built-in data types, and which one a history is about.
use std::{fmt, str::FromStr};

/// A built-in data type.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum DataType {
    /// `read`, `write`: `model::KeyValue`.
    Register,
    /// A register with `cas`: `model::KeyValue`.
    CasRegister,
    /// `get`, `put`, `append`, `delete`, `cas`, `inc` by key: `model::KeyValue`.
    KeyValue,
    /// `enq`, `deq`: `model::Queue`.
    Queue,
    /// `push`, `pop`: `model::Stack`.
    Stack,
    /// `add`, `remove`, `contains`: `model::Set`. With `read` of the whole set:
    /// `model::WholeSet`.
    Set,
    /// `insert`, `delete-min`: `model::PriorityQueue`.
    PriorityQueue,
    /// `inc` or `add`, `fetch-add`, `read`: `model::Counter`.
    Counter,
    /// `transfer`, `read` of all accounts: `model::Bank`.
    Bank,
    /// `append`, `read` of the whole log: `model::AppendLog`.
    AppendLog,
    /// `acquire`, `release`, by anybody: `model::Lock`.
    Lock,
    /// A lock that its owner may take again, and only its owner gives back: `model::ReentrantLock`.
    ReentrantLock,
    /// A lock that comes with a greater number each time: `model::FencedLock`.
    FencedLock,
    /// Keys whose version counts their writes: `get-versioned`, `put-if-version`, `cas-if-version`, and plain reads and writes.
    VersionedKeyValue,
    /// All keys of etcd as one object, with its revisions, ranges, transactions, leases and compaction.
    EtcdStore,
}

impl DataType {
    /// The general ones, of which random histories can be generated; where a history fits several, the first one is the narrowest.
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

    /// Those of particular stores. They stand apart because the length of `ALL` is a part of its type.
    pub(crate) const OF_STORES: [DataType; 2] = [DataType::VersionedKeyValue, DataType::EtcdStore];

    fn each() -> impl Iterator<Item = DataType> {
        Self::ALL.into_iter().chain(Self::OF_STORES)
    }

    /// Its name on a command line.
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

    /// Whether it is a register, or a store of them.
    #[doc(hidden)]
    pub fn is_register(self) -> bool {
        matches!(self, DataType::Register | DataType::CasRegister | DataType::KeyValue)
    }

    /// All names, for a message.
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
#[error("no data type is called `{name}`; there are {}", DataType::names())]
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
    pub const ALL: DataTypes = DataTypes((1 << (DataType::ALL.len() + DataType::OF_STORES.len())) - 1);

    pub fn of(types: &[DataType]) -> Self {
        DataTypes(types.iter().fold(0, |set, data_type| set | 1 << *data_type as u16))
    }

    pub fn contains(self, data_type: DataType) -> bool {
        self.0 >> data_type as u16 & 1 == 1
    }

    pub(crate) fn intersection(self, other: Self) -> Self {
        DataTypes(self.0 & other.0)
    }

    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Those of [`DataType::ALL`] that it has.
    pub fn iter(self) -> impl Iterator<Item = DataType> {
        DataType::ALL.into_iter().filter(move |data_type| self.contains(*data_type))
    }
}
