//! Raft: a replicated log with a strong leader, readable beside the paper.
//!
//! Clients see one state machine that does not fail while a majority of the servers is up. Every command
//! that was answered took effect exactly once, in an order that all servers share and that agrees with
//! real time; reads too.
//!
//! For a first reading, `raft/basic-lab/src/raft.rs` in the repository has Figure 2 alone, in one file.
//! Citations in this crate refer to the extended Raft paper (Ongaro & Ousterhout 2014), or to Ongaro's
//! dissertation (2014) where they say so.
//!
//! ```
//! use synod_raft::{Answer, Caller, ClientId, Effect, Effects, Input, NodeId, StateMachine, Time};
//! use synod_raft::{Config, Raft, Timer};
//!
//! // The replicated application: a command adds to a total, and returns the new total.
//! #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
//! struct Total(u64);
//!
//! impl StateMachine for Total {
//!     type Command = u64;
//!     type Output = u64;
//!     type Snapshot = u64;
//!     fn apply(&mut self, amount: &u64) -> u64 { self.0 += amount; self.0 }
//!     fn is_read_only(amount: &u64) -> bool { *amount == 0 }
//!     fn query(&self, _: &u64) -> u64 { self.0 }
//!     fn snapshot(&self) -> u64 { self.0 }
//!     fn restore(total: &u64) -> Total { Total(*total) }
//! }
//!
//! // A cluster of one: it elects itself, and commits alone.
//! let config = Config::new([NodeId(1)]);
//! let mut out = Effects::default();
//! let mut server: Raft<Total> = out.boot(Time::ZERO, NodeId(1), &config, Default::default());
//! out.step(Time::ZERO, &mut server, &Input::Timer(Timer::Election));
//! assert!(server.is_leader());
//!
//! let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
//! out.step(Time::ZERO, &mut server, &Input::Request(caller, 42));
//! assert!(out.as_slice().contains(&Effect::Reply(caller, Answer::Done(42))));
//! assert_eq!(server.state_machine(), &Total(42));
//! ```
//!
//! # How it works
//!
//! 1. **Terms** are a logical clock (§5.1). Each message carries its sender's term. A server that sees a
//!    later term adopts it and becomes a follower. One function does that for all messages:
//!    `Server::on_message`.
//! 2. **One leader per term** (§5.2): a server votes once in a term, and makes the vote durable before it
//!    replies. A candidate needs a majority. Before a server begins a new term, it asks whether it could win
//!    (pre-vote), so that it does not disrupt a working leader. Only replies to its latest request count.
//! 3. **The log** (§5.3): the leader appends commands and replicates them. A follower accepts entries only
//!    after one that it has in common with the leader; by induction, logs that agree anywhere agree up to
//!    there. Where they do not, the leader's log wins, one conflicting term at a time.
//! 4. **Commitment** (§5.4): an entry *of the leader's own term* that a majority stores is committed, and
//!    everything before it. A later leader has it, because no majority votes for a log that lacks it.
//! 5. **Clients** (§8): the state that is replicated includes, per client, the latest call and its result,
//!    so that a call which is tried again takes effect once. Reads stay out of the log: the leader asks a
//!    majority whether it still leads, and answers from its state machine.
//!
//! Read `election.rs`, `replication.rs`, `commit.rs` and `log.rs` first.
//!
//! # Invariants
//!
//! [`invariants`] checks Figure 3 on the current states of all servers, and [`Watch`] checks it over a whole
//! run.
//!
//! | | property | |
//! |---|---|---|
//! | 1 | Election Safety | at most one leader is elected in a term |
//! | 2 | Leader Append-Only | a leader never overwrites or deletes entries in its log |
//! | 3 | Log Matching | logs that share an entry's index and term are equal up to it |
//! | 4 | Leader Completeness | what is committed is in the log of every later leader |
//! | 5 | State Machine Safety | no two servers apply different entries at an index |
//!
//! A server also asserts what its own code guarantees, where it relies on that. No message trips an
//! assertion: one that visibly contradicts Figure 3 is ignored with [`RaftEvent::SawViolation`].
//!
//! # Beyond Figure 2
//!
//! [`Raft`] has fixed members and keeps its whole log. It wraps [`Server`], which is the type for a
//! long-running cluster: its [`Settings`] add snapshots, early sends for slow disks, leases, follower reads,
//! limits and expiring sessions, and its [`Request`]s change the members and transfer the leadership. Each of
//! these has a file of its own, which the handlers of Figure 2 call into.
//!
//! # What is left out
//!
//! Witnesses, priorities in elections, and forwarding of writes. The state is held in memory.
//!
//! # Compared with other Raft libraries
//!
//! The table compares etcd-io/raft 3.7, raft-rs after 0.7, openraft 0.10 alpha and hashicorp/raft 1.7. "App"
//! means that the application must provide the feature. All have pre-vote, learners and leadership transfer,
//! and all leave expiry by the leader's time to the application.
//!
//! | | Synod | etcd, raft-rs | openraft | hashicorp |
//! |---|---|---|---|---|
//! | deterministic core without I/O | yes | yes | internal | no |
//! | parallel write at the leader, joint consensus, lease reads | yes | yes | yes | no |
//! | snapshots in chunks | resumable | app | app | stream |
//! | single-server change | no | yes | no | yes |
//! | a server that lost its disk keeps its id | yes | no | partly | no |
//! | ReadIndex | yes | yes | yes | app |
//! | reading the replica through a closure | yes | app | yes | app |
//! | follower reads | yes | yes | app | no |
//! | limit on bytes in flight, trace validation against TLA+ | yes | only etcd | no | no |
//! | limit on the uncommitted log | yes | yes | by its channels | no |
//! | notice of leadership | yes | in `Ready` | yes | yes |
//! | waiting for a condition on the state | yes | app | on its metrics | app |
//! | followers forward writes | no | yes | no | no |
//! | election priorities | no | only raft-rs | no | no |
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod types;
pub use types::{Entry, Index, Payload, RoleName, Term};

mod message;
pub use message::{AppendEntries, Body, LastLog, Outcome, RaftMessage};

mod rpc;

mod log;
pub use log::Log;

mod record;
pub use record::{Persistent, Record};

mod config;
pub use config::{Config, ConfigError};

mod node;
pub use node::{Server, Timer};

mod election;
mod replication;
mod leadership;
mod followers;
mod heartbeat;
mod commit;

mod client;
mod read;

mod fixed;
pub use fixed::{AsServer, Raft};

// Beyond Figure 2.
mod settings;
pub use settings::{Settings, SettingsError};

mod request;
pub use request::{Denial, Request, Response};

mod pre_vote;
mod pipeline;
mod slow_disk;

mod snapshot;
pub use snapshot::{Snapshot, SnapshotHead};

mod install;
pub use install::Chunk;

mod pieces;
pub use pieces::{PieceContent, SnapshotPiece};

mod large_state;
mod compaction;

mod members;
pub use members::{Members, MembersEdit};

mod membership;
mod rejoin;
mod fencing;
mod transfer;
mod lease;
mod follower_read;
mod sessions;

mod wire;
#[doc(hidden)]
pub use wire::unpack_disk;

// Support for observers and checkers.
mod symmetry;
mod deployment;

mod event;
pub use event::{Evidence, RaftEvent, Refusal, SnapshotRefusal, Why};

mod view;
pub use view::{Status, View};

mod display;

pub mod invariants;

mod watch;
pub use watch::Watch;

// What a program needs to drive a node, so that it can depend on this crate alone.
pub use synod_protocol::{
    Answer, Caller, ClientId, Durable, Effect, Effects, Input, Node, NodeId, StateMachine, Time, by_hand,
};
// The types in the signatures of snapshots and invariants.
pub use synod_protocol::{Data, Nodes, Observer, Replicated, Shared, Step, Violation};

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
