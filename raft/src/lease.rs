//! Lease reads (Ongaro's dissertation §6.4.1) need no messages, but rely on bounded clock drift.
//!
//! 1. A follower that hears from the leader promises not to vote during the shortest election timeout. A server that boots does not know
//!    what it promised, and promises again.
//! 2. When a quorum has confirmed a round, each of its servers has promised *after the round began*. So the lease counts from
//!    the beginning of the round, however long the answers took.
//! 3. The lease is shorter than the promise by what two clocks can drift apart ([`Settings::lease`](crate::Settings::lease)).
//!
//! A leader without a valid lease has its reads confirmed by a quorum. If clocks drift further than stated, or stand still while a
//! process is paused, reads can be stale; writes are safe whatever clocks do.
use synod_protocol::{Effects, StateMachine, Time};

use crate::{Server, node::Role};

/// A leader's lease, on its own clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Lease {
    /// The start time of the unconfirmed round.
    pub(crate) asked_at: Option<Time>,
    until: Time,
    is_renounced: bool,
}

impl<S: StateMachine> Server<S> {
    /// Reads the clock, unless leases are off: nothing else in Raft needs one.
    pub(crate) fn lease_clock(&self, out: &mut Effects<Self>) -> Option<Time> {
        self.settings.lease_drift_ppm.map(|_| out.now())
    }

    pub(crate) fn promise_lease(&mut self, out: &mut Effects<Self>) {
        if let Some(now) = self.lease_clock(out) {
            self.promised_until = now.after(self.settings.election_timeout.start);
        }
    }

    /// Returns whether the promise not to vote still holds. It outlasts a change of term, which the leader may not know of.
    ///
    /// Spec: RaftLeases!RefuseForLease · dissertation §6.4.1
    pub(crate) fn is_bound_by_lease(&self, out: &mut Effects<Self>) -> bool {
        self.lease_clock(out).is_some_and(|now| now < self.promised_until)
    }

    pub(crate) fn holds_lease(&self, out: &mut Effects<Self>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        !leadership.lease.is_renounced
            && self.lease_clock(out).is_some_and(|now| now < leadership.lease.until)
    }

    /// Lets the next heartbeats begin a round, so that the lease does not run out between reads.
    pub(crate) fn ask_for_lease(&mut self, out: &mut Effects<Self>) {
        if let Role::Leader(leadership) = &self.role
            && self.settings.lease_drift_ppm.is_some()
            && !leadership.has_open_round()
            && self.has_committed_in_its_term()
        {
            self.start_round(out);
        }
    }

    /// Extends the lease after a quorum has confirmed the latest round.
    pub(crate) fn extend_lease(&mut self) {
        if let Role::Leader(leadership) = &mut self.role
            && let Some(asked_at) = leadership.lease.asked_at.take()
            && let Some(length) = self.settings.lease()
        {
            leadership.lease.until = asked_at.after(length);
        }
    }

    /// Gives up leases for the rest of the term, because a named successor gets votes despite the promises. This holds even if the transfer
    /// is abandoned, because TimeoutNow may arrive at any later time.
    pub(crate) fn renounce_lease(&mut self) {
        if let Role::Leader(leadership) = &mut self.role {
            leadership.lease.is_renounced = true;
        }
    }
}
