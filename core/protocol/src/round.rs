//! The rounds in which a leader of Raft or Multi-Paxos has its leadership confirmed, and may get a lease.
use core::time::Duration;

mod wire;

/// A round in which a leader has its leadership confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Round {
    /// Counts the leader's rounds.
    pub number: u64,
    /// The message may ask for a lease, or grant one.
    pub lease: Option<Terms>,
}

/// The terms of a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Terms {
    /// The leader asks for a lease.
    Asked {
        /// The leader's bound on clock drift, in parts per million.
        drift_ppm: u32,
    },
    /// The leader may rely on the follower for this long after the round began, on the leader's clock.
    Granted(Duration),
}
