//! A deterministic simulator for any [`synod_protocol::Node`]: virtual time, faulty links, disks and clocks.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! A [`Simulation`] runs a cluster and its clients in one thread and in no real time. Everything that can go
//! wrong is decided by keyed draws ([`Draws`]), so that one [`Config`] gives the same run, to the bit, on
//! every machine and in every build.
//!
//! ```
//! use serde::{Deserialize, Serialize};
//! use synod_protocol::*;
//! use synod_simulator::{Config, Fault, Simulation};
//!
//! /// Each node keeps its own durable counter, without replication.
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! struct Counter(Stable<Count>);
//! #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
//! struct Count(u64);
//! #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
//! struct Counted;
//!
//! impl Durable for Count {
//!     type Record = Counted;
//!     fn apply(&mut self, _: &Counted) { self.0 += 1 }
//! }
//! # impl Node for Counter {
//! #     type Config = (); type Message = Never; type Timer = Never; type Request = (); type Response = u64;
//! #     type Event = Never; type Record = Counted; type Durable = Count; type View = u64;
//! #     fn boot(_: NodeId, _: &(), durable: Count, _: &mut Effects<Self>) -> Self {
//! #         Counter(Stable::recovered(durable))
//! #     }
//! #     fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) { match *message {} }
//! #     fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) { match timer {} }
//! #     fn on_request(&mut self, from: Caller, _: &(), out: &mut Effects<Self>) {
//! #         self.0.write(Counted, out);
//! #         out.reply(from, self.0.0);
//! #     }
//! #     fn view(&self) -> u64 { self.0.0 }
//! # }
//! // impl Node for Counter { … }
//!
//! let config = Config::new(7).with_faults(&Fault::DEFAULT);
//! println!("{config}"); // one setting per line
//! let checker = contract::Checker::new(()); // any observer: invariants, recorders, or several in a tuple
//! let outcome = Simulation::<Counter, _, _>::new(config, (), |_, _, _: &mut _| (), checker)?.run();
//!
//! assert_eq!(outcome.violation, None);
//! assert!(!outcome.liveness.is_stuck());
//! assert!(outcome.counts.crashes > 0 && outcome.counts.ok > 1_000);
//! # Ok::<(), synod_simulator::ConfigError>(())
//! ```
//!
//! # The phases of a run
//!
//! 1. **Safety.** Nodes boot, clients call, and the faults of the [`Config`] are injected, until enough calls
//!    have ended or the time is over. Every [`Step`](synod_protocol::Step) goes to the trace hash and to the
//!    observer. The first violation ends the run, and so does an assertion that fails in a node.
//! 2. **Liveness.** Fault injection stops. A random majority is healed, and the other nodes are partitioned
//!    away. Some new calls must [take effect](Simulation::takes_effect), and [every call](LivenessPromise)
//!    must be answered. At a deadline the load stops, and a cluster that makes no progress even then is
//!    [stuck](Liveness::Stuck). Otherwise, each healed node must complete its [unfinished
//!    work](Simulation::pending_work) within another `liveness.within`, or a multiple of it after many calls.
//! 3. **Convergence**, if the caller supplies a [check of all nodes](Simulation::disagreement), such as that
//!    replicas are equal. The other nodes are healed too, and the check must pass within another
//!    `liveness.within` for every eight nodes.
//!
//! # Faults
//!
//! - **Links.** Packets are lost, repeated, delayed and overtaken. Links are cut in one direction or in both,
//!   flap, hold messages and deliver them later, have a limited bandwidth, or lose one kind of message.
//!   Instead of after delays, messages can be [delivered by priority](Priorities).
//! - **Nodes** crash, crash in loops, pause, and get slow. A crash keeps a prefix of the records and a prefix
//!   of the outputs (rule 2 of the contract). It may come in a step that writes, and between two outputs that
//!   waited for the same fsync.
//! - **Disks.** An fsync takes time and covers what was written before it began, and outputs wait for the
//!   records before them (rule 1), except early sends, which leave at once. In runs with faults that damage
//!   bytes, records are framed, checksummed, written to sectors and read back at each boot. A torn end is cut
//!   off. Damage (bit rot, unreadable sectors, misdirected writes) is found, and ends the node permanently,
//!   as a failed fsync does (rule 3). It hits a minority at most, unless the configuration allows more.
//! - **Clocks** drift, start with an offset, jump forward, and alternate between too fast and too slow.
//!
//! No two [`Fault`] classes share a setting. [`Config::swarm_of_all`] lets the seed choose among them, and a
//! [`Scenario`] scripts fault injection. [`Sometimes`] counts coverage goals.
//!
//! # Determinism
//!
//! Events are ordered by time, and then by the order in which they were queued. No draw comes from a common
//! stream: each is a function of the seed and of its place (the k-th packet from n1 to n2), so that a fault
//! that is switched off does not change the other draws. A run depends on no random numbers, logarithms or
//! map orders of libraries. `tests/it/determinism.rs` pins a hash.
#![warn(missing_docs)]

mod config;
pub use config::{
    Client, Clock, Config, ConfigError, Delay, Disk, KnobError, LivenessGoal, Lying, Mixed, Nemesis, Network,
    Override, Priorities, Process, Require, ScriptedCall, Strikes, SweepSettings, Tolerance,
};

mod group;
pub use group::Group;

mod fault;
pub use fault::parse_faults;
pub use synod_protocol::fault::Fault;

mod simulation;
pub use simulation::{Disagreement, Simulation, Workload};
mod cluster;
mod typed;
mod engine;
pub use engine::STANDSTILL;
mod repeat;
pub use repeat::{ReuseResponse, repeating};
mod steps;

mod alarm;
mod assertion;
mod client;
mod rate;
pub use rate::Rate;
mod step_limit;
mod server;
mod timers;

mod clock;
mod network;
mod packets;
mod connections;
mod traffic;
mod slow_links;
pub use slow_links::{LinkPause, LinkSpeed, LinkUsage};
mod recovery;
mod syncing;
mod store;
pub use synod_runtime_log::codec::from_json;

mod nemesis;
mod injection;
mod fault_action;
mod active_faults;
mod crashes;
mod down_limit;
mod stall;
mod scenario;
pub use scenario::{
    Action, Moment, Predicates, Rule, Scenario, ScenarioError, Target, Vocabulary, When, Who,
};
mod partition;
pub use partition::Shape;
mod phase;
pub use phase::CONVERGENCE;

mod liveness;
pub use liveness::LivenessPromise;

mod availability;
pub use availability::ClientOutage;

mod requirements;
pub use requirements::{AVAILABILITY, STABLE_LEADER};
mod bytes;
pub use bytes::{BOUNDED_MEMORY, TRANSFERS_END};

mod swarm;

mod coverage;
pub use coverage::{Counting, Partitions, Sometimes, Tally};
mod outages;
pub use outages::Outages;
mod outcome;
pub use outcome::{Counts, Liveness, Outcome};
pub use synod_protocol::ClientCall;

pub mod deviations;

pub mod untimed;
pub mod shrinking;

mod journal;
pub use journal::{Divergence, Entry, Journal};

/// A type-erased observer. The generic part of a simulation is compiled for each observer type, so this one
/// saves build time. The owner of the cell can inspect the observer at any time.
pub type DynObserver<'a, N> = &'a std::cell::RefCell<dyn synod_protocol::Observer<N> + 'a>;

mod stored;

mod stream;

mod tail;
pub use tail::{Brief, Line, Tail};

mod hash;

mod suggestion;
mod sorted_map;

mod draw;
pub use draw::{Draws, Site, mix};

mod queue;
pub use queue::QueueKind;
