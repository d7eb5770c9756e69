//! Dynamo (DeCandia et al. 2007): a store that takes a write while any W servers can be reached.
//!
//! | file | section | |
//! |---|---|---|
//! | `config.rs` | §4.2, §4.3 | a key's *homes* are the first N servers after it on a ring |
//! | `put.rs` | §4.4 | a put replaces the versions that its client has read, and is kept beside all others as a *sibling* |
//! | `calls.rs` | §4.5, §4.6 | a call waits for R or W answers; for a home that is silent, a *stand-in* is asked |
//! | `get.rs` | §4.5, §5 | a get returns all siblings, and repairs the homes that lacked some |
//! | `handoff.rs` | §4.6 | a stand-in keeps what it took as a *hint*, until the home has it |
//! | `tree.rs`, `compare.rs` | §4.7 | homes compare hash trees, and fetch the keys that differ |
//! | `collect.rs` | | a delete writes a *tombstone*, which goes when no server has a value of its key |
//!
//! Versions are joined and never overwritten, so every message that carries them may be lost, delayed or
//! duplicated.
//!
//! A *writer* is the server, disk and epoch under which writes are counted: the context `n3.0.1:2` has seen
//! two writes that n3 made on its disk 0 in its epoch 1. A *census* collects tombstones without a clock, by
//! asking all servers which keys have had no value since an *era* began.
//!
//! Section numbers in the source refer to DeCandia et al. (2007).
mod config;
pub use config::Config;

mod versions;
pub use versions::{Context, Sibling, Versions, Writer, has_value};

mod message;
pub use message::{Body, DynamoMessage, Refusal, Request, Response};

mod record;
pub use record::{Disk, Entry, Record};

mod store;
mod calls;
mod put;
mod get;
mod handoff;
mod tree;
mod compare;
mod refill;
mod collect;

mod node;
pub use node::{Dynamo, Timer};

mod event;
pub use event::{DynamoEvent, View};

pub mod invariants;

mod watch;
pub use watch::Watch;

mod display;
