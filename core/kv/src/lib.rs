//! The key–value store that Synod's algorithms replicate, with its workload and its history.
//!
//! ```
//! use synod_kv::{Command, Output, Store, Value};
//! use synod_protocol::StateMachine;
//!
//! let mut store = Store::default();
//! store.apply(&Command::Put { key: 7, value: Value::Number(1) });
//! let cas = Command::Cas { key: 7, from: Value::Number(1), to: Value::Number(2) };
//! assert_eq!(store.apply(&cas), Output::Set(true));
//! assert_eq!(store.apply(&Command::Get { key: 7 }), Output::Value(Some(Value::Number(2))));
//! assert_eq!(Store::restore(&store.snapshot()), store);
//! ```
//!
//! * [`Store`] is the state machine: get, put, delete, append, compare-and-set, and a listing by prefix. A
//!   key is a number, or a [`Name`].
//! * [`Workload`] makes the commands of clients: how skewed the keys are, how many reads, whether values
//!   repeat.
//! * [`operation`] turns a call and its answer into an operation of a history, which `synod-linearizability`
//!   checks.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod command;
pub use command::{Command, Key, Op, Output, Page, Refusal, Value};
mod name;
pub use name::Name;
mod store;
pub use store::{Snapshot, Store};
mod paged;
mod workload;
pub use workload::{Skew, Values, Workload};
mod history;
pub use history::operation;
