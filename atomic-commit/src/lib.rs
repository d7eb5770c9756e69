//! Atomic commit over partitioned data: two-phase commit, three-phase commit and Paxos Commit, readable
//! beside the papers.
//!
//! **To commit across your own databases or services, start at [`resource`].**
//!
//! Without such a resource, the nodes hold lists under keys. A transaction appends to lists and reads them,
//! wherever they are, and takes effect as a whole or not at all: whatever crashes, no node commits what
//! another aborts. Transactions seem to happen one after the other, in an order that agrees with real time,
//! and a call that is tried again takes effect once.
//!
//! ```
//! use synod_atomic_commit::{Config, Key, MicroOp, Response, Transaction, two_phase::TwoPhase};
//! use synod_atomic_commit::{Answer, Caller, ClientId, Effect, Effects, Input, NodeId, Time};
//!
//! // A cluster of one: it coordinates, takes part, and sends itself what others would send it.
//! let config = Config::new([NodeId(1)]);
//! let mut out = Effects::default();
//! let mut node: TwoPhase = out.boot(Time::ZERO, NodeId(1), &config, Default::default());
//! let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
//! let ops = vec![MicroOp::Append { key: Key(3), value: 7 }, MicroOp::Read { key: Key(3) }];
//! let mut inputs = vec![Input::Request(caller, Transaction(ops))];
//! let mut answer = None;
//! while let Some(input) = inputs.pop() {
//!     out.step(Time::ZERO, &mut node, &input);
//!     for effect in out.drain() {
//!         match effect {
//!             Effect::Send(_, message) => inputs.push(Input::Message(NodeId(1), message)),
//!             Effect::Reply(_, Answer::Done(response)) => answer = Some(response),
//!             _ => {}
//!         }
//!     }
//! }
//! let Some(Response::Committed { reads }) = answer else { panic!("nothing is in its way") };
//! assert_eq!(*reads[0], [7]);
//! ```
//!
//! A branch is one participant's part of a transaction.
//!
//! # Three protocols
//!
//! | | [`two_phase`] | [`three_phase`] | [`paxos_commit`] |
//! |---|---|---|---|
//! | network | any | **synchronous** | any |
//! | if the coordinator crashes | participants in doubt wait for it | the others finish | any other finishes |
//! | termination needs | the coordinator back, or a node that knows the decision | any node that is up | a majority |
//! | who knows the decision | the coordinator's disk | all nodes, before any commits | a majority of disks |
//! | one-way delays until the client knows | 2 | 4 | 3 |
//! | messages, n participants, m acceptors | 4n | 6n | 2nm + 3n + m |
//!
//! (The counts are for a commit without failures. They include acknowledgements, `Forget`, and a node's
//! messages to itself.)
//!
//! # What they share
//!
//! All three protocols keep the same state at a participant: its [lists and locks](Locks), and its [prepared
//! branches](Branches). They also share their clients, [events](CommitEvent), and properties. A node plays
//! all roles at once; where it needs to talk to itself it sends itself a message, so that no rule has a case
//! for "the coordinator is also a participant".
//!
//! # Invariants
//!
//! AC1 to AC5 of Bernstein, Hadzilacos & Goodman, as code: [`invariants`] names them, and [`Watch`] checks
//! them over a run, from the nodes' records and events. Each run of a call refines
//! `tla/atomic-commit/TCommit.tla`, where a participant is "prepared" while its branch is in
//! [`Branches::prepared`], "committed" or "aborted" as it was closed, and "working" before.
//!
//! # What is left out
//!
//! Locks are no-wait: there is no queue for them, and no deadlock. There are no savepoints and no reads of a
//! snapshot; read-only participants take part in both phases, since releasing a read lock before all
//! participants have prepared would break two-phase locking. No tree of coordinators, no heuristic decisions,
//! no presumed commit. The members are fixed. No protocol survives a lost disk: the node would forget its
//! votes, its decisions, and the transaction ids that it has used. Sessions do not expire; in Paxos Commit,
//! an acceptor that misses a `Forget` keeps those votes.
//!
//! # Exactly-once calls
//!
//! In 2PC and 3PC, only a client's home node coordinates for it, and it has every response on disk. 2PC may
//! run an unanswered call again under a new id. 3PC never does, because participants can commit without the
//! home. In Paxos Commit, a transaction's id contains a digest of the request, so any node leads a retry to
//! the same outcome.
//!
//! A request that reuses a call number gets the first response, or none. In Paxos Commit it can also take
//! effect separately, or be mixed with the first if their 31-bit digests collide.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod run;
pub use run::Run;

mod transaction;
pub use transaction::{Decision, Key, List, MicroOp, Response, Transaction, TxnId, Why};

mod config;
pub use config::{Config, ConfigError};

mod store;
pub use store::{Branch, BranchRecord, Branches, Close, Locks, Past};

mod session;
pub use session::{Seen, Sessions};

mod event;
pub use event::{CommitEvent, View};

mod ballot;
pub use ballot::Ballot;

mod reminders;

pub mod two_phase;
pub mod three_phase;
pub mod paxos_commit;

mod protocol;
pub use protocol::{Fact, Protocol};

pub mod resource;

mod display;

pub mod invariants;

mod watch;
pub use watch::Watch;

// What a program needs to drive a node, so that it can depend on this crate alone.
pub use synod_protocol::{Answer, Caller, ClientId, Durable, Effect, Effects, Input, Node, NodeId, Time};

/// The first example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
