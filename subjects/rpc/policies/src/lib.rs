//! Policies for remote calls as plain values: they decide when to retry, to hedge and to refuse.
//!
//! | Policy | Question |
//! |---|---|
//! | [`Backoff`] | How long does a caller wait before a retry? |
//! | [`Budget`], [`WindowBudget`] | May the caller retry at all? |
//! | [`Breaker`] | Is the server worth calling? |
//! | [`Bulkhead`] | Does one peer have too many calls under way? |
//! | [`Bucket`] | Is the rate too high? |
//! | [`Hedge`] | When does a slow call get a second attempt beside the first? |
//! | [`Queue`] | Which request does a server take next, and which does it drop? |
//!
//! No policy reads a clock, draws a random number, locks or waits. Time is an argument, and all arithmetic is
//! on whole numbers. Every policy is `Clone + Eq + Hash`, so it can be part of a node's state. The model
//! checker has no clock; for it, a timer can drive the policies that depend on time.
#![no_std]
#![warn(missing_docs)]
extern crate alloc;

pub use synod_protocol::Time;

mod backoff;
pub use backoff::{Backoff, Jitter, draw};

mod budget;
pub use budget::Budget;

mod window_budget;
pub use window_budget::WindowBudget;

mod breaker;
pub use breaker::{Breaker, BreakerSettings, Circuit, Ticket};

mod bulkhead;
pub use bulkhead::Bulkhead;

mod bucket;
pub use bucket::Bucket;

mod hedge;
pub use hedge::{Hedge, Next};

mod queue;
pub use queue::{Order, Queue};

mod error;
pub use error::PolicyError;

/// Returns a span in nanoseconds. Spans above 584 years count as 584 years.
#[inline]
fn nanos(span: core::time::Duration) -> u64 {
    u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)
}

/// The example of the README is compiled and run.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
