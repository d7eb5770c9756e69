//! A model checker for any [`synod_protocol::Node`]: it explores every behaviour of a cluster within a budget
//! of faults.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! The checker runs the same node code as the simulator. A [`Cluster`] models the nodes, their disks, a
//! network and scripted clients. A [`Watch`] states the invariants, and a [`Scope`] bounds the search. A
//! `Promise` checks the history of the clients' calls. The numbered rules below are those of the contract in
//! the documentation of `Node`.
//!
//! ```
//! # use serde::{Deserialize, Serialize};
//! # use synod_protocol::*;
//! # #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! # struct Echo;
//! # impl Node for Echo {
//! #     type Config = (); type Message = Never; type Timer = (); type Request = u8; type Response = u8;
//! #     type Event = Never; type Record = Never; type Durable = (); type View = ();
//! #     fn boot(_: NodeId, _: &(), _: (), _: &mut Effects<Self>) -> Self { Echo }
//! #     fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) { match *message {} }
//! #     fn on_timer(&mut self, _: (), _: &mut Effects<Self>) {}
//! #     fn on_request(&mut self, from: Caller, said: &u8, out: &mut Effects<Self>) {
//! #         out.reply(from, *said)
//! #     }
//! #     fn view(&self) {}
//! # }
//! use synod_model_check::{Budget, Cluster, Engine, Limits, Promise, Scope};
//!
//! let budget: Budget = "crashes=1,requests=1,retries=1".parse()?;
//! let scope = Scope::<Echo> { scripts: vec![vec![7]], ..Scope::new("echo", "one call", 2, (), budget) };
//! let promise = Promise {
//!     name: "Echo",
//!     judge: |calls| calls.iter().find_map(|call| {
//!         let wrong = call.returned.is_some_and(|(_, said)| said != call.request);
//!         wrong.then(|| Violation::new("Echo", "another word came back"))
//!     }),
//! };
//! let cluster = Cluster::<_, ()>::new(scope, Some(promise));
//! // The search uses one thread, and its progress callback always lets it continue.
//! let checked = cluster.check(Engine::Bfs, 1, &Limits::default(), &|_| true)?;
//! assert!(checked.is_exhausted && checked.counterexample.is_none());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # With and without stateright
//!
//! Breadth-first search and random walks are this crate's own. The feature `stateright`, which is on by
//! default, adds the depth-first search and the Explorer of
//! [stateright](https://www.stateright.rs), and makes a [`Cluster`] a `stateright::Model`. Without it
//! [`Engine::Dfs`] returns an error.
//!
//! # Actions
//!
//! An [`Action`] delivers, duplicates or drops a packet, fires a timer, makes or retries a client's call at
//! any running node, or crashes or restarts a node. Any armed timer may fire at any time, unless the scope's
//! network is synchronous ([`Scope::due`]).
//!
//! # Links like TCP
//!
//! If the node asks for them with [`Node::reconnected`](synod_protocol::Node::reconnected), two nodes get
//! each other's messages once and in order. A restart breaks the node's connections, and each of
//! [`Budget::drops`] breaks any one. Duplicates then concern only requests, and a node's messages to itself.
//!
//! # Random choices
//!
//! A step that calls [`Effects::choose`](synod_protocol::Effects::choose) has one successor for each
//! combination of its choices, and so do the first boots. More than 1,024 combinations end the check with
//! [`CheckError::TooManyChoices`]. In the scripted steps before the search (the scope's opening), every
//! choice is 0.
//!
//! # Disks and crashes
//!
//! The model decides lazily whether an fsync has happened: a record is *certainly* durable once an output
//! that waited for it has arrived (rule 1 of the contract). One search therefore covers all fsync policies,
//! including group commit. A crash loses any suffix of the other records, from the last step or earlier ones,
//! and the outputs that waited for them. This covers crashes inside a step and inside `boot`. Rule 2 also
//! lets a crash suppress outputs although later records survive. That differs from a message that never
//! arrives only if a property asks whether messages are still in flight: see [`CrashModel`].
//!
//! A [`FaultModel`] restricts which nodes may crash and when, and lets a crash lose the whole disk.
//!
//! An early send waits for no fsync, and leaves in its step. Its arrival makes no record durable, and no
//! crash undoes it. If a harness sends it late or never, the model covers that as a delayed or lost message.
//!
//! # State space reductions, and why they are sound
//!
//! 1. *The network is a multiset in the order of digests.* Ordinary links keep no order (rule 5).
//! 2. *Timers and requests without effect are pruned.* So are drops and ignored deliveries, unless something
//!    can tell that their packets stay in flight. `src/skip.rs` has the argument.
//! 3. *Among equal packets, only the one that waits for the fewest records is delivered.* Every state that
//!    another copy leads to is also reachable through this one.
//! 4. *Redirects, and responses that no client awaits, are not sent.* A client may try any node at any time.
//! 5. *The history keeps only the order between calls and returns.* Linearizability needs no more.
//! 6. *After the last crash of the budget, the disks of nodes that are up are forgotten*: no node will boot
//!    from them.
//! 7. *States that differ only in node ids count once*, if the algorithm declares a [`Symmetry`].
#![warn(missing_docs)]

mod budget;
pub use budget::{Budget, BudgetError};

mod scope;
pub use scope::{CrashModel, Opening, Scope};

mod watch;
pub use watch::{Moment, Search, Seen, Watch};

mod cluster;
pub use cluster::{ASSERTION, Cluster, NO_ASSERTION_FAILS};
mod opening;
mod step;
mod clock;
mod crash;
mod fault_model;
pub use fault_model::{FaultModel, LOST_A_DISK, WHOLE_DISK};

mod choices;

mod action;
pub use action::Action;

mod state;
pub use state::State;
mod server;
mod network;
pub use network::{Content, Packet};
mod connections;
mod history;
#[doc(hidden)]
pub use history::Guarantee;
pub use history::{Call, Promise};

mod memo;
mod threads;
mod skip;
mod symmetry;
pub use symmetry::Symmetry;

mod properties;
mod cluster_view;
pub use cluster_view::ClusterView;
mod conditions;
#[doc(hidden)]
pub use conditions::{Replay, StateProperty};
mod coverage;
#[doc(hidden)]
pub use coverage::Coverage;

mod views;
#[doc(hidden)]
pub use views::Views;
#[cfg(feature = "stateright")]
mod explorer;

mod engine;
pub use engine::{
    ActionPath, CheckError, Checked, Counterexample, Counts, Engine, GoalResult, Limits, Progress,
};
mod bfs;
mod erased;
mod walks;
mod simulation;
mod paths;
pub use paths::PathChecker;
#[cfg(feature = "stateright")]
mod with_stateright;
