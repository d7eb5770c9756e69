//! Runs without time: lists of actions, and the shortest one that ends in the same violation.
//!
//! A failing run of the simulator has thousands of steps, and their times say little. What matters is which
//! node received what, in which order. [`ActionExtractor`] watches a run and writes that order down as
//! [`Action`]s. An [`UntimedCluster`] executes such a list, with the same guarantees about disks, timers and
//! links as the simulator. [`minimise`] removes what the violation does not need.
//!
//! # Why it shrinks
//!
//! 1. *An action that cannot happen is skipped.* So every part of a list is a valid list, and nothing
//!    has to be repaired after a removal.
//! 2. *Addresses are relative.* "The newest RequestVote from n1 to n2" still names a message when an earlier
//!    election is removed, and with it the term in all later messages. Lists that address messages by content
//!    hardly shrink at all.
//! 3. *Decisions are lazy.* A message that is never delivered is lost. A disk syncs only when a delivery
//!    needs it to, since a message leaves only after the records before it are durable. So a crash may lose
//!    every record that no delivery relied on. A message from `send_early` relies on no record.
//!
//! # Random choices
//!
//! [`Action::Choose`] pins what a node chooses in the next action, and [`Action::ChooseAtStart`] what it
//! chooses in its first boot. The cluster draws all other choices ([`RandomChoices`]). Extracted, drawn and
//! minimised lists pin every choice.
//!
//! # Time in an untimed cluster
//!
//! A list is a run with perfect clocks and very uneven delays. Time goes on by a millisecond for each action,
//! and when a timer fires, to the start of that timer's range of delays. So nodes that read `now()` can be
//! replayed too. A violation that needs *wrong* clocks cannot: the list does not fail, and the violation
//! needs the times of its run ([`deviations`](crate::deviations)). The clock of a node whose disk was
//! replaced begins at zero with each boot, as that of a real node does.
//!
//! The debugger has a clock, and gives each of its actions a time in place of that millisecond.

// These modules define actions, execute them, and extract them from a timed run.
mod action;
pub use action::{Action, Address};

mod cluster;
pub use cluster::UntimedCluster;

mod flights;
mod links;

mod random_choices;
pub use random_choices::RandomChoices;

mod extract;
pub use extract::{ActionExtractor, RecordedStep};

mod interactive;

// These modules generate random asynchronous runs for sweeps.
mod erased;
mod seeds;
mod walk_options;
pub use walk_options::{WalkOptions, random_walk};

mod walk;
#[doc(hidden)]
pub use walk::{WalkSegment, Walker};

mod guided;
#[doc(hidden)]
pub use guided::{Guide, Plan, Searched};

mod late_replies;
#[doc(hidden)]
pub use late_replies::old_disk::with_old_disk;
pub use late_replies::{LostDisks, with_late_replies};

mod race;
#[doc(hidden)]
pub use race::with_race;

mod liveness_phase;
pub use liveness_phase::{LivenessCheck, run_fault_free};

// These modules shrink a failing list of actions.
mod judge;
pub use judge::{Counterexample, Judge, play};

mod minimise;
pub use minimise::{Minimised, minimise};

mod interning;
mod runner;
mod shrinker;
mod rounds;
mod consequences;
mod timeouts;
mod simplify;

mod by_age;
pub use by_age::named_by_age;
