//! Reads histories from text: Synod's own JSON lines, tables, and the formats of Jepsen and Porcupine.
//!
//! *Key columns* are those that the user declares to be part of an operation's key. *Unread* columns have
//! names that the reader does not know.
//!
//! # Terms
//!
//! * A *lookup* takes no argument and returns a value, as `read` and `deq` do.
//! * The *glossary* has the meanings that the user gives to status words, such as `ACK=ok`.
pub(crate) mod accounts;
pub(crate) mod answers;
mod clocks;
mod columns;
pub(crate) mod csv;
mod date;
mod doubts;
mod drain;
pub(crate) mod edn;
#[cfg(feature = "read")]
mod etcd;
#[cfg(feature = "read")]
mod event_rows;
pub(crate) mod events;
pub(crate) mod fields;
mod http;
#[cfg(feature = "read")]
mod jepsen;
pub(crate) mod json;
mod jsonl;
pub(crate) mod keys;
mod latency;
pub(crate) mod legend;
#[cfg(feature = "read")]
mod nulls;
#[cfg(feature = "read")]
mod objects;
pub mod outcomes;
#[cfg(feature = "read")]
mod pairs;
#[cfg(feature = "read")]
mod porcupine;
#[cfg(feature = "read")]
mod quotes;
pub(crate) mod recorder;
mod row;
mod sheet;
mod status;
#[cfg(feature = "read")]
mod survey;
#[cfg(feature = "read")]
mod table;
pub(crate) mod times;
pub(crate) mod truncate;
#[cfg(feature = "read")]
mod translate;
#[cfg(feature = "read")]
pub(crate) mod read;
