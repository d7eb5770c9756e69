//! A model checker for any [`synod_protocol::Node`]: it explores every behaviour of a cluster within a budget of faults.
//!
//! The node is the real one: the source that is simulated and read is the one that is explored. A [`Cluster`] is a
//! model of some such nodes, their disks, a network, and clients that follow scripts; a [`Watch`] says what must hold,
//! and a [`Scope`] how far to look.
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
//! #     fn on_request(&mut self, from: Caller, said: &u8, out: &mut Effects<Self>) { out.reply(from, *said) }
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
//! let checked = Cluster::<_, ()>::new(scope, Some(promise)).check(Engine::Bfs, 1, &Limits::default(), &|_| true)?;
//! assert!(checked.is_exhausted && checked.counterexample.is_none());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # With and without stateright
//!
//! Breadth-first search and random walks are this crate's own. The feature `stateright`, which is on by default, adds
//! the depth-first search, symmetry and the Explorer of [stateright](https://www.stateright.rs), and makes a [`Cluster`]
//! a `stateright::Model`. Without it [`Engine::Dfs`] answers with an error.
//!
//! # What can happen
//!
//! [`Action`]s: a packet arrives (and a copy may stay), is lost; any armed timer fires, at any time
//! (unless the scope's network is synchronous: [`Scope::due`]); a client makes the
//! next call of its script or tries its open one again, at any node that is up; a node goes down, and comes back.
//!
//! # Random choices
//!
//! A step that calls [`Effects::choose`](synod_protocol::Effects::choose) has one successor for each combination of its choices, and so
//! do the first boots. More than 1,024 combinations end the check with [`CheckError::TooManyChoices`]. In a scope's opening, which is
//! always the same, every choice is 0.
//!
//! # Disks, and where a crash cuts
//!
//! The model decides whether a disk has synced only when it makes a difference: a record is durable *for certain* once
//! an output that waited for it has arrived (rule 1 of the contract). So all policies of syncing, group commit among
//! them, are explored at once. A crash loses any suffix of the records that are not certain, of the last step or of
//! earlier ones, and with them the outputs that waited for them. This covers crashes inside a step and inside `boot`,
//! and it is the first cursor of rule 2. The second cursor is for outputs that never left although later records
//! survive. They differ from messages that never arrive only if somebody asks whether something is still on its way:
//! [`Cursors`].
//!
//! An early send leaves in its step. Its arrival makes no record durable, and no crash takes it back. One that a harness
//! lets out late, or never, is a message that is late or lost here.
//!
//! # What keeps the numbers small, and why it may
//!
//! 1. *The network is a multiset in the order of digests.* Links keep no order (rule 5).
//! 2. *Timers and requests without effect are pruned, deliveries never*: a delivery takes the packet away, and makes
//!    durable what it waited for.
//! 3. *Of equal packets the one that waits for the fewest records is delivered*: it can do all that the others can.
//! 4. *Answers that nobody awaits, and redirections, are not sent*: a client may go anywhere at any time.
//! 5. *Of the history only the order between calls and returns is kept*, which is all that linearizability asks for.
//! 6. *After the last crash of the budget, the disks of nodes that are up are forgotten*: no node will boot from them.

mod budget;
pub use budget::{Budget, BudgetError};

mod scope;
pub use scope::{Cursors, Opening, Scope};

mod watch;
pub use watch::{Moment, Search, Seen, Watch};

mod cluster;
pub use cluster::{ASSERTION, Cluster, DOES_NOT_REPEAT, READS_THE_CLOCK};
mod step;
mod clock;
mod crash;
mod choices;

mod action;
pub use action::Action;

mod state;
pub use state::State;
mod server;
mod bag;
pub use bag::{Content, Packet};
mod history;
pub use history::{Call, Promise};

mod memo;
mod threads;
mod symmetry;
pub use symmetry::Symmetry;

mod properties;
mod assertion;

mod engine;
pub use engine::{CameAbout, CheckError, Checked, Counterexample, Counts, Engine, Limits, Progress, Way};
mod bfs;
mod erased;
mod walks;
mod ways;
pub use ways::WayJudge;
#[cfg(feature = "stateright")]
mod alike;
#[cfg(feature = "stateright")]
mod with_stateright;
