//! The commands of the store, and its answers.
//!
//! Logs identify a variant by its position, so new variants go at the end.
use alloc::{boxed::Box, string::String, sync::Arc, vec::Vec};
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::Name;

/// A key. Workloads count them from 0, and each [`Name`] stands for one.
pub type Key = u64;

/// The value of a key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Value {
    /// A bare number in JSON. It never equals a text, even one of the same digits.
    Number(i64),
    /// A string in JSON. The empty text is not the same as an absent value.
    Text(String),
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Number(number) => number.fmt(f),
            Value::Text(text) => write!(f, "{text:?}"),
        }
    }
}

/// A client's request to the store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Command {
    /// Reads a key. The answer is [`Output::Value`].
    Get {
        /// An absent key gives `None`.
        key: Key,
    },
    /// Writes a key, whatever it holds.
    Put {
        /// The key, which is created if it is absent.
        key: Key,
        /// A text may replace a number, and the other way round.
        value: Value,
    },
    /// Removes a key with its value and its name.
    Delete {
        /// An absent key is not an error.
        key: Key,
    },
    /// Appends the text to the key's value. A number counts as its digits, and an absent value as empty text.
    Append {
        /// The key, which holds a text afterwards.
        key: Key,
        /// No separator is put before it.
        text: String,
    },
    /// Compare and set: puts `to` if the key holds `from`, and says whether it did.
    Cas {
        /// An absent key matches nothing. [`Op::Cas`] can ask for one.
        key: Key,
        /// The value to compare with, by kind and content.
        from: Value,
        /// The value that replaces it in the same step.
        to: Value,
    },
    /// Applies `op` to the key that the name stands for. A write also stores the name, so that a listing
    /// shows it.
    Named {
        /// A name such as `7` stands for the key of that number.
        name: Name,
        /// The box keeps all other commands small.
        op: Box<Op>,
    },
    /// Asks for a [`Page`] of the names that begin with `prefix`, in the order of their bytes.
    List {
        /// The empty prefix, which is the default, lists all names.
        #[serde(default)]
        prefix: Box<str>,
        /// The last name of the page before.
        #[serde(default)]
        after: Option<Box<str>>,
        /// The page has at most this many names. 0 stands for [`Page::MAX_NAMES`], and so does any larger
        /// number.
        #[serde(default)]
        limit: u32,
    },
    /// One entry of a snapshot in pieces. It shares its value and its name with the store. From a client, it
    /// is a put.
    Load {
        /// The entry's number, which is a hash from 2⁶³ on.
        key: Key,
        /// The whole value, which replaces any other.
        value: Arc<Value>,
        /// The text that the key is the hash of, if the store knows it.
        name: Option<Arc<str>>,
    },
}

/// The operation of a [`Command::Named`] on its key.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Op {
    /// Works like [`Command::Get`], and stores no name.
    Get,
    /// Works like [`Command::Put`].
    Put(Value),
    /// Works like [`Command::Delete`].
    Delete,
    /// Works like [`Command::Append`].
    Append(String),
    /// A `from` of `None` matches a key that holds nothing.
    Cas {
        /// The value to compare with, by kind and content.
        from: Option<Value>,
        /// The value that replaces it in the same step.
        to: Value,
    },
}

impl Command {
    /// Makes a [`Command::Named`]. Any text is a valid name.
    pub fn named(name: &str, op: Op) -> Command {
        Command::Named { name: name.into(), op: Box::new(op) }
    }

    /// Returns the key that the command is about. A listing is about many, and gives `Key::MAX`.
    pub fn key(&self) -> Key {
        match self {
            Command::Get { key }
            | Command::Put { key, .. }
            | Command::Delete { key }
            | Command::Append { key, .. }
            | Command::Cas { key, .. }
            | Command::Load { key, .. } => *key,
            Command::Named { name, .. } => name.key(),
            Command::List { .. } => Key::MAX,
        }
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Command::Get { key } => write!(f, "get {key}"),
            Command::Put { key, value } => write!(f, "put {key} {value}"),
            Command::Delete { key } => write!(f, "delete {key}"),
            Command::Append { key, text } => write!(f, "append {key} {text:?}"),
            Command::Cas { key, from, to } => write!(f, "cas {key} {from} {to}"),
            Command::Load { key, value, .. } => write!(f, "load {key} {value}"),
            Command::Named { name, op } => match &**op {
                Op::Get => write!(f, "get {name:?}"),
                Op::Put(value) => write!(f, "put {name:?} {value}"),
                Op::Delete => write!(f, "delete {name:?}"),
                Op::Append(text) => write!(f, "append {name:?} {text:?}"),
                Op::Cas { from: Some(from), to } => write!(f, "cas {name:?} {from} {to}"),
                Op::Cas { from: None, to } => write!(f, "cas {name:?} absent {to}"),
            },
            Command::List { prefix, after: None, .. } => write!(f, "list {prefix:?}"),
            Command::List { prefix, after: Some(after), .. } => write!(f, "list {prefix:?} after {after:?}"),
        }
    }
}

/// The store's answer to a [`Command`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Output {
    /// The answer to a put, a delete or an append.
    Done,
    /// The answer to a get: what the key holds.
    Value(Option<Value>),
    /// The answer to a compare-and-set: whether it set the value.
    Set(bool),
    /// The answer to a listing.
    Page(Box<Page>),
    /// The write has changed nothing.
    Refused(Refusal),
}

/// A part of a listing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Page {
    /// At most [`Page::MAX_NAMES`] names, in the order of their bytes.
    pub names: Vec<String>,
    /// More names follow the last one.
    pub more: bool,
    /// How many keys of the whole store cannot be listed. Keys from 2⁶³ on are hashes of names, and the store
    /// lacks the name of one that was only ever written by its number.
    pub unnamed: u64,
}

impl Page {
    /// The maximum number of names in a page.
    pub const MAX_NAMES: usize = 1_000;
    /// A page ends with the name that brings it to this many bytes.
    pub const MAX_BYTES: usize = 64 << 10;
}

/// Why the store refuses a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Refusal {
    /// The store would grow past this many bytes.
    StoreFull {
        /// The limit for the whole store, and not the room that is left.
        limit: u64,
    },
    /// The append would make the value longer than this many bytes.
    ValueTooLong {
        /// The limit for the whole value, and not for the appended text.
        limit: u64,
    },
    /// Another name stands for the same key. Among ten million names, the chance of such a pair is 1 in
    /// 180,000.
    NameCollides,
}
