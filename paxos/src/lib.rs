//! Paxos, readable beside the papers: the synod that chooses one value, and Multi-Paxos, which chooses one
//! per slot of a log.
//!
//! Clients of [`multi::MultiPaxos`] see one state machine that does not fail while enough servers are up.
//! Every command that was answered took effect exactly once, in an order that all servers share and that
//! agrees with real time; reads too.
//!
//! Citations in this crate refer to Lamport, *Paxos Made Simple* (2001), unless they name another paper.
//!
//! ```
//! use synod_paxos::multi::{Config, MultiPaxos, Response, Timer};
//! use synod_paxos::{Answer, Caller, ClientId, Effect, Effects, Input, NodeId, StateMachine, Time};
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
//! // A cluster of one: it promises itself, and chooses alone.
//! let config = Config::new([NodeId(1)]);
//! let mut out = Effects::default();
//! let mut server: MultiPaxos<Total> = out.boot(Time::ZERO, NodeId(1), &config, Default::default());
//! out.step(Time::ZERO, &mut server, &Input::Timer(Timer::Election));
//! assert!(server.is_leader());
//!
//! let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
//! out.step(Time::ZERO, &mut server, &Input::Request(caller, 42.into()));
//! assert!(out.as_slice().contains(&Effect::Reply(caller, Answer::Done(Response::Output(42)))));
//! assert_eq!(server.state_machine(), &Total(42));
//! ```
//!
//! # How it works
//!
//! 1. **Ballots** are numbered attempts. A number includes its proposer's id, so no two proposers share one.
//!    It is on disk before it is used, so none is used twice.
//! 2. **Phase 1**: a proposer asks acceptors to promise that they take part in no earlier ballot. Each
//!    promise reports the acceptor's last vote. With a quorum of promises, the proposer must propose the
//!    value of the highest reported ballot. `single::Paxos::propose` explains why, in six points.
//! 3. **Phase 2**: acceptors vote unless they have promised a later ballot. A value that a quorum votes for
//!    in one ballot is chosen, and stays chosen.
//! 4. **Many slots** (`multi`): one phase 1 serves all slots from the first that is not known to be chosen. A
//!    stable leader then pays one round trip per command, several runs of slots at a time; holes that earlier
//!    leaders left are filled with no-ops; the next message announces which slots are chosen.
//! 5. **Log compaction**: a snapshot replaces the votes of executed slots. A promise must then carry the
//!    snapshot, and a lagging follower is sent it.
//! 6. **Reads** take no slot: the leader answers when a quorum took part in its ballot after the read came;
//!    or, if leases are configured, at once while it holds one, which trusts clocks not to drift apart too
//!    far.
//! 7. **Reconfiguration** goes through the log: a change in slot i takes effect at slot i + α, and no leader
//!    proposes for slot j before it has executed slot j − α. `multi::Schedule` explains why phase 1 needs a
//!    quorum of each configuration in the window.
//! 8. **Quorums** of the two phases must intersect, and need nothing more (*Flexible Paxos*): their sizes are
//!    configuration, checked when a server starts.
//!
//! # Invariants
//!
//! [`single::invariants`] and [`multi::invariants`] compare all servers at one moment; [`single::Watch`] and
//! [`multi::Watch`] follow a run.
//!
//! | | property | |
//! |---|---|---|
//! | 1 | Agreement | quorums vote for one value only (for a slot), and servers learn no other |
//! | 2 | Validity | only what a client asked for is proposed, or a no-op |
//! | 3 | One value per ballot | whatever is proposed or voted for in a ballot (and slot) is one value |
//! | 4 | Promises kept | no acceptor takes part in a ballot below one for which it has sent a promise |
//! | 5 | Reads are fresh | a read sees everything that any server had executed when it arrived (`multi`) |
//!
//! # What is left out
//!
//! A server must keep its disk: one that comes back with an empty disk has forgotten its promises, votes and
//! ballots, and two values may be chosen. Spares must be named at startup. Sessions do not expire, and a
//! leader writes to its disk before it proposes, and not in parallel.
//!
//! # Slow disks, large states and slow links
//!
//! A leader stays even if an fsync takes longer than the election timeout. It steps down if its disk hangs
//! for eight timeouts, so syncs above about a second need a longer `election_timeout`.
//!
//! The state machine's `snapshot` and `restore` should share data with the state. A snapshot has at most 4
//! GiB, and its sender and receiver hold it in memory beside the state. The receiver is silent while it
//! decodes and writes it. It catches up only if the transfer ends before clients have written as many bytes
//! as the state holds.
//!
//! A long message travels in pieces of 64 KiB with pings between them, so that its receiver begins no ballot.
//! A link must carry one piece within the shortest election timeout. Your own harness must cut the pieces, as
//! `Node::KEEP_ALIVES` describes, or use an election timeout that is longer than any message takes.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

mod ballot;
pub use ballot::Ballot;

mod quorums;
pub use quorums::{QuorumError, QuorumSizes};

mod history;

mod tally;
pub use tally::Tally;

pub mod single;
pub mod multi;

// What a program needs to drive a node, so that it can depend on this crate alone.
pub use synod_protocol::{
    Answer, Caller, ClientId, Durable, Effect, Effects, Input, Node, NodeId, StateMachine, Time,
};

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
