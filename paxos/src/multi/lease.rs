//! Lease reads need no messages, but rely on bounded clock drift. [`super::Config::lease`] enables them.
//!
//! 1. An acceptor that takes part in a ballot gives no promise and no vote to another proposer for the length of a lease, on its own clock.
//!    (Votes are included because a vote binds the acceptor too. Also, the former acceptors may have elected a leader that has yet to win
//!    over the next ones, and it would get their votes at once.) A crash loses the lease's end, but not its holder: the proposer of the
//!    last promised ballot. So after a boot the acceptor waits for a whole lease.
//! 2. A leader counts from the moment at which it *sent* the message that a phase-2 quorum answered, which is before any of them began to
//!    count. It uses the lease for a little less than its length. Clocks may therefore run at different rates, as long as their drift
//!    during a lease stays within that margin.
//! 3. Another leader needs a phase-1 quorum of the next slot's acceptors, which intersects that phase-2 quorum. So during the lease no
//!    other leader can get a value chosen, and the leader has executed everything that a read must see.
//!
//! Clocks that drift more than configured break lease reads and nothing else: no clock ever decides a ballot.
use alloc::collections::VecDeque;

use synod_protocol::{Effects, NodeId, StateMachine, Time};

use super::{LeaseConfig, MultiPaxos, node::Role};

/// A leader's lease, during which it may assume that no other server leads.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Lease {
    /// The broadcasts that may still give a lease, and when they were sent.
    sent: VecDeque<(u64, Time)>,
    until: Time,
}

impl LeaseConfig {
    /// Returns the end of the lease that a broadcast sent at this time can give the leader.
    fn believed_until(&self, sent: Time) -> Time {
        sent.after(self.length.saturating_sub(self.drift))
    }
}

impl<S: StateMachine> MultiPaxos<S> {
    /// Binds this acceptor, for the length of a lease, to the leader of the ballot in which it takes part.
    pub(crate) fn grant_lease(&mut self, out: &mut Effects<Self>) {
        if let Some(lease) = &self.config.lease {
            self.bound_until = out.now().after(lease.length);
        }
    }

    /// Returns whether this acceptor must still refuse this proposer, because it is bound to another one.
    pub(crate) fn is_bound_to_another(&self, than: NodeId, out: &mut Effects<Self>) -> bool {
        self.config.lease.is_some() && self.promised().proposer != than && out.now() < self.bound_until
    }

    /// Notes the time of a broadcast. The leader counts as one of the acceptors that take part.
    ///
    /// Replies are evaluated when a read arrives. Until then the leader keeps one lease length of broadcasts, because an older one can no
    /// longer give a lease.
    pub(crate) fn lease_asked(&mut self, out: &mut Effects<Self>) {
        self.grant_lease(out);
        let (Some(config), Role::Leader(leadership)) = (&self.config.lease, &mut self.role) else { return };
        let sent = &mut leadership.lease.sent;
        let now = out.now();
        while sent.front().is_some_and(|(_, sent)| config.believed_until(*sent) <= now) {
            sent.pop_front();
        }
        sent.push_back((leadership.round, now));
    }

    /// Drops the lease, so that no earlier reply counts.
    pub(crate) fn void_lease(&mut self) {
        if let Role::Leader(leadership) = &mut self.role {
            leadership.lease.until = Time::ZERO;
        }
    }

    /// Returns whether the leader holds a lease now, given that a quorum has answered all broadcasts up to `confirmed`.
    pub(crate) fn holds_lease(&mut self, confirmed: u64, out: &mut Effects<Self>) -> bool {
        let Some(config) = &self.config.lease else { return false };
        let Role::Leader(leadership) = &mut self.role else { return false };
        let lease = &mut leadership.lease;
        while let Some((round, sent)) = lease.sent.front()
            && *round <= confirmed
        {
            lease.until = config.believed_until(*sent);
            lease.sent.pop_front();
        }
        out.now() < lease.until
    }
}
