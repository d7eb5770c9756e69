//! Tests what `protocol` promises, and that its contract checker notices each broken promise of a harness.
mod toy;

mod contract;
mod harness;
mod wrong;

mod distribution;
mod durable;
mod replicated;
mod state_digest;
mod shared;
mod effects;
mod liars;
mod link;
mod quorum;
mod step;
mod stored;
mod time;
mod round;
