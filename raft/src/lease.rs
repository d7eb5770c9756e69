//! Lease reads (Ongaro's dissertation §6.4.1) need no messages, but rely on bounded clock drift. Servers may
//! differ in their settings.
//!
//! 1. A follower that hears from the leader pledges not to vote, even for itself, during its shortest
//!    election timeout.
//! 2. Its reply *grants* the leader that time, minus an allowance for clock drift that uses the greater of
//!    the two servers' configured bounds. The follower has pledged *after the round began*, so the grant
//!    counts from the beginning of the round, however long the reply took.
//! 3. The leader holds a lease while the grants of a quorum of its latest members last, and no longer than
//!    its own settings allow. It needs no grant of its own, because it steps down before it votes.
//! 4. A server that boots does not know when it last pledged, and pledges again. Its settings may have
//!    changed, so the length of the pledge is durable before it is granted. A lost disk loses that too, so
//!    the leader drops a server's grants before it readmits it.
//!
//! A leader without a valid lease has its reads confirmed by a quorum. If clocks drift further than stated,
//! or stand still while a process is paused, reads can be stale; writes are safe whatever clocks do.
use core::time::Duration;

use synod_protocol::{
    Effects, NodeId, StateMachine, Time,
    round::{Round, Terms},
};

use crate::{RaftMessage, Record, Server, Term, node::Role, rpc::Candidacy};

/// A server's pledge not to vote.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct VotePledge {
    /// A leader's lease may depend on this server until this time. Without a pledge, the server needs no
    /// clock.
    until: Option<Time>,
    /// Whether the pledge length on disk is known to be at least that of the current settings.
    is_durable: bool,
}

/// The length of a server's pledges, stored on disk so that a restart can honour them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct StoredPledge {
    /// An upper bound on the remaining time of every pledge that was granted.
    pub(crate) length: Duration,
    /// Counts the changes of the length.
    pub(crate) version: u32,
}

/// Identifies one [`StoredPledge`] among all that a server has written, on any of its disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PledgeId {
    pub(crate) disk: u32,
    pub(crate) version: u32,
}

/// A leader's lease, on its own clock. Each follower's `Progress` has the end of its grant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Lease {
    /// The start time of the unconfirmed round.
    pub(crate) asked_at: Option<Time>,
    /// The start time of the latest round, if its grants count. They may arrive after the round is confirmed.
    pub(crate) grants_from: Option<Time>,
    /// The end of the lease by the leader's own settings.
    until: Time,
    is_renounced: bool,
}

/// Returns the minimum duration of a pledge on the leader's clock. In the worst case, that clock is slow by
/// `drift_ppm` and the follower's is fast by as much.
pub(crate) fn less_drift(pledge: Duration, drift_ppm: u32) -> Duration {
    const MILLION: u32 = 1_000_000;
    let drift = drift_ppm.min(MILLION);
    pledge.saturating_mul(MILLION - drift) / (MILLION + drift)
}

/// The follower's side.
impl<S: StateMachine> Server<S> {
    /// At boot, pledges again for the stored length, which covers any pledge from before the restart.
    pub(crate) fn resume_pledge(&mut self, out: &mut Effects<Self>) {
        let stored = self.log().pledge().length;
        self.pledge.is_durable = stored >= self.pledge_length();
        self.pledge_for(stored, out);
        self.renew_pledge(out);
    }

    /// Pledges to elect no other leader for a while, because each message of the leader may extend its lease.
    pub(crate) fn renew_pledge(&mut self, out: &mut Effects<Self>) {
        self.pledge_for(self.pledge_length(), out);
    }

    fn pledge_for(&mut self, length: Duration, out: &mut Effects<Self>) {
        if !length.is_zero() {
            let now = out.now();
            // A new pledge must not shorten an earlier one. The earlier one is capped at the stored length,
            // in case the clock was set back.
            let earlier = self.pledge.until.min(Some(now.after(self.log().pledge().length)));
            self.pledge.until = earlier.max(Some(now.after(length)));
        }
    }

    /// Returns the length of the pledge that the server made with earlier settings, while that is longer than
    /// the present one.
    #[doc(hidden)]
    pub fn longer_promise(&self) -> Option<Duration> {
        let stored = self.log().pledge().length;
        (stored > self.pledge_length()).then_some(stored)
    }

    fn pledge_length(&self) -> Duration {
        if self.settings.lease_drift_ppm.is_some() {
            self.settings.election_timeout.start
        } else {
            Duration::ZERO
        }
    }

    /// Returns whether the pledge not to vote still holds. It outlasts a change of term, which the leader may
    /// not know of.
    ///
    /// Spec: RaftLeases!RefuseForLease · dissertation §6.4.1
    pub(crate) fn is_bound_by_lease(&self, out: &mut Effects<Self>) -> bool {
        self.pledge.until.is_some_and(|until| out.now() < until)
    }

    /// Returns whether the pledge forbids a vote for this candidate. A leader gives up its lease before it
    /// names a successor.
    pub(crate) fn is_pledged_against(&self, candidacy: Candidacy, out: &mut Effects<Self>) -> bool {
        !candidacy.is_successor && self.is_bound_by_lease(out)
    }

    /// Stores the configured pledge length if it has changed. A shorter length is stored only once it covers
    /// the remaining time of earlier pledges, because a restart relies on the stored length.
    pub(crate) fn store_pledge(&mut self, out: &mut Effects<Self>) {
        let Some(until) = self.pledge.until else { return };
        let length = self.pledge_length();
        let StoredPledge { length: stored, version } = self.log().pledge();
        if length > stored || (length < stored && until <= out.now().after(length)) {
            let pledge = StoredPledge { length, version: version.saturating_add(1) };
            self.persistent.write(Record::pledge(pledge), out);
        }
    }

    /// Returns the round of the reply to the leader, with a grant if the leader has asked for one.
    ///
    /// The reply may leave before the fsync. So the server grants nothing until a message to itself, which
    /// waits for the fsync, has shown that the length is durable.
    pub(crate) fn round_with_grant(&self, round: Round, out: &mut Effects<Self>) -> Round {
        let Round { number, lease } = round;
        let (Some(Terms::Asked { drift_ppm }), Some(own_ppm)) = (lease, self.settings.lease_drift_ppm) else {
            return round;
        };

        if !self.pledge.is_durable {
            out.send(self.id, RaftMessage::pledge_stored(self.pledge_id()));
            return round;
        }

        let length = less_drift(self.pledge_length(), drift_ppm.max(own_ppm));
        Round { number, lease: Some(Terms::Granted(length)) }
    }

    /// Marks the pledge length as durable. A message from before a crash may refer to another version of the
    /// length, and is then ignored.
    pub(crate) fn on_pledge_stored(&mut self, stored: PledgeId) {
        self.pledge.is_durable |= stored == self.pledge_id();
    }

    fn pledge_id(&self) -> PledgeId {
        PledgeId::new(self.disk, self.log().pledge().version)
    }
}

/// The leader's side.
impl<S: StateMachine> Server<S> {
    /// Reads the clock, unless leases are off: nothing else in Raft needs one.
    pub(crate) fn lease_clock(&self, out: &mut Effects<Self>) -> Option<Time> {
        if self.settings.lease_drift_ppm.is_some() { Some(out.now()) } else { None }
    }

    pub(crate) fn holds_lease(&self, out: &mut Effects<Self>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let Some(now) = self.lease_clock(out) else { return false };
        let is_bound =
            |voter| leadership.followers.get(voter).is_some_and(|progress| now < progress.granted_until);
        // The leader's own limit must not have passed, and a quorum must still be bound by its grants.
        !leadership.lease.is_renounced
            && now < leadership.lease.until
            && self.members.is_quorum(|voter| voter == self.id || is_bound(voter))
    }

    /// Returns the round of a request, which asks for a grant if leases are on.
    pub(crate) fn round_to_send(&self, number: u64) -> Round {
        let lease = self.settings.lease_drift_ppm.map(|drift_ppm| Terms::Asked { drift_ppm });
        Round { number, lease }
    }

    /// Counts the grant in a reply to the latest round.
    pub(crate) fn count_grant(&mut self, from: NodeId, term: Term, round: Round) {
        if let Some(Terms::Granted(length)) = round.lease
            && term == self.current_term()
            && let Role::Leader(leadership) = &mut self.role
            && round.number == leadership.reads.round()
            && let Some(began) = leadership.lease.grants_from
            && let Some(progress) = leadership.followers.get_mut(from)
        {
            progress.granted_until = began.after(length);
        }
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

    /// Gives up leases for the rest of the term, because a named successor gets votes despite the pledges.
    /// This holds even if the transfer is abandoned, because TimeoutNow may arrive at any later time.
    pub(crate) fn renounce_lease(&mut self) {
        if let Role::Leader(leadership) = &mut self.role {
            leadership.lease.is_renounced = true;
        }
    }
}
