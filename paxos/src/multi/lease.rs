//! Lease reads need no messages, but rely on bounded clock drift. [`super::Config::lease`] enables them, and
//! may differ between servers.
//!
//! 1. An acceptor that takes part in a ballot gives no promise and no vote to another proposer for the length
//!    of its lease, on its own clock. (Votes are included because a vote binds the acceptor too. Also, the
//!    former acceptors may have elected a leader that has yet to win over the next ones, and it would get
//!    their votes at once.)
//! 2. Its reply grants the leader that length, minus the greater of the two servers' configured drifts. The
//!    leader counts from the moment at which it *sent* the request, which is before the acceptor began to
//!    count. A reply without a grant only confirms reads.
//! 3. The leader holds a lease while the grants of a phase-2 quorum of the next slot's acceptors last.
//!    Another leader needs a phase-1 quorum of them, and the two intersect. So no other leader can get a
//!    value chosen, and the leader has executed everything that a read must see.
//! 4. A crash loses the lease's end, but not its holder, which is the proposer of the last promised ballot.
//!    Nor does it lose the length, which is durable before a grant leaves. So after a boot the acceptor waits
//!    for that length, whatever its configuration says now.
//!
//! Clocks that drift more than configured break lease reads and nothing else: no clock ever decides a ballot.
use alloc::collections::VecDeque;
use core::time::Duration;

use synod_protocol::{
    Effects, NodeId, StateMachine, Time,
    round::{Round, Terms},
};

use super::{LeaseConfig, MultiPaxos, Record, node::Role};

const MILLION: u32 = 1_000_000;

/// A leader's lease, during which it may assume that no other server leads.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Lease {
    /// The broadcasts that may still give a lease, and when they were sent.
    sent: VecDeque<(u64, Time)>,
}

impl LeaseConfig {
    /// Returns how long a leader may rely on a server with this configuration.
    fn usable(&self) -> Duration {
        self.length.saturating_sub(self.drift)
    }

    /// Returns the drift as a share of the length, rounded up, so that it applies to a lease of another
    /// length.
    fn drift_ppm(&self) -> u32 {
        (self.drift.as_nanos() * u128::from(MILLION)).div_ceil(self.length.as_nanos()) as u32
    }
}

/// The acceptor's side.
impl<S: StateMachine> MultiPaxos<S> {
    /// At boot, binds the server for the stored length, which covers any lease from before the restart.
    pub(crate) fn resume_lease(&mut self, out: &mut Effects<Self>) {
        self.bind_for(self.persistent.lease_length(), out);
        self.grant_lease(out);
    }

    /// Binds this acceptor, for the length of a lease, to the leader of the ballot in which it takes part.
    pub(crate) fn grant_lease(&mut self, out: &mut Effects<Self>) {
        self.bind_for(self.lease_length(), out);
    }

    fn bind_for(&mut self, length: Duration, out: &mut Effects<Self>) {
        if !length.is_zero() {
            let now = out.now();
            // A new lease must not shorten an earlier one. The earlier one is capped at the stored length, in
            // case the clock was set back.
            let earlier = self.bound_until.min(Some(now.after(self.persistent.lease_length())));
            self.bound_until = earlier.max(Some(now.after(length)));
        }
    }

    fn lease_length(&self) -> Duration {
        self.config.lease.as_ref().map_or(Duration::ZERO, |lease| lease.length)
    }

    /// Stores the configured lease length if it has changed. A shorter length is stored only once it covers
    /// the remaining time of earlier leases, because a restart relies on the stored length.
    pub(crate) fn store_lease_length(&mut self, out: &mut Effects<Self>) {
        let Some(until) = self.bound_until else { return };
        let (length, stored) = (self.lease_length(), self.persistent.lease_length());
        if length > stored || (length < stored && until <= out.now().after(length)) {
            self.persistent.write(Record::lease_length(length, &self.schedule), out);
        }
    }

    /// Returns whether this acceptor must still refuse this proposer, because it is bound to another one.
    pub(crate) fn is_bound_to_another(&self, than: NodeId, out: &mut Effects<Self>) -> bool {
        self.promised().proposer != than && self.bound_until.is_some_and(|until| out.now() < until)
    }

    /// Returns the round of the reply to a request, with a grant if the leader has asked for one.
    pub(crate) fn round_with_grant(&self, round: Round) -> Round {
        let Round { number, lease } = round;
        let (Some(Terms::Asked { drift_ppm }), Some(own)) = (lease, &self.config.lease) else { return round };
        let by_leaders_drift = own.length.saturating_mul(MILLION.saturating_sub(drift_ppm)) / MILLION;
        Round { number, lease: Some(Terms::Granted(own.usable().min(by_leaders_drift))) }
    }
}

/// The leader's side.
impl<S: StateMachine> MultiPaxos<S> {
    /// Returns the round of a request, which asks for a grant if leases are on.
    pub(crate) fn round_to_send(&self, number: u64) -> Round {
        let lease = self.config.lease.as_ref().map(|lease| Terms::Asked { drift_ppm: lease.drift_ppm() });
        Round { number, lease }
    }

    /// Notes the time of a broadcast, and forgets those that are older than a lease. The leader counts as one
    /// of the acceptors that take part.
    pub(crate) fn lease_asked(&mut self, out: &mut Effects<Self>) {
        self.grant_lease(out);
        let (Some(config), Role::Leader(leadership)) = (&self.config.lease, &mut self.role) else { return };
        let sent = &mut leadership.lease.sent;
        let now = out.now();
        while sent.front().is_some_and(|(_, sent)| sent.after(config.usable()) <= now) {
            sent.pop_front();
        }
        sent.push_back((leadership.round, now));
    }

    /// Counts the grant in an acceptor's latest reply of this ballot, for no longer than the leader's own
    /// lease.
    pub(crate) fn count_grant(&mut self, from: NodeId, round: Round) {
        // The grant counts from when its round was sent, which is before the acceptor began to count.
        if let (Some(config), Role::Leader(leadership)) = (&self.config.lease, &mut self.role)
            && let Some(Terms::Granted(length)) = round.lease
            && let Some(progress) = leadership.followers.get_mut(&from)
            && round.number >= progress.round
            && let Ok(at) = leadership.lease.sent.binary_search_by_key(&round.number, |(number, _)| *number)
        {
            let (_, sent) = leadership.lease.sent[at];
            progress.granted_until = sent.after(length.min(config.usable()));
        }
    }

    /// Returns whether the leader holds a lease now. It needs no grant of its own, because it steps down
    /// before it takes part in another ballot.
    pub(crate) fn holds_lease(&self, out: &mut Effects<Self>) -> bool {
        let (Some(_), Role::Leader(leadership)) = (&self.config.lease, &self.role) else { return false };
        let now = out.now();
        let is_bound =
            |member| leadership.followers.get(&member).is_some_and(|progress| now < progress.granted_until);
        self.schedule.current().quorums.phase_2.reached(|member| member == self.id || is_bound(member))
    }
}
