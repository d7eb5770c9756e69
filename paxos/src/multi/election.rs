//! Phase 1, once for all slots (§3), and what makes a server begin it.
//!
//! ```text
//!   Follower of a leader ──▶ Follower without one ──▶ Candidate ──▶ Leader
//! ```
//!
//! | from | on | to |
//! |---|---|---|
//! | follower of a leader | silence for the shortest election timeout | follower without a leader |
//! | follower without a leader, candidate | the election timeout | candidate |
//! | candidate | promises of a phase-1 quorum | leader |
//! | leader | a Nack from a later ballot's proposer, or too few promises of new acceptors | candidate |
//! | leader | another Nack, or silence of its phase-2 quorum | follower without a leader |
//! | follower, candidate | promising another server's ballot | follower without a leader |
//! | any | an Accept of the promised ballot or a later one | follower of the sender |
//!
//! "In normal operation, a single server is elected to be the leader" (§3). Safety does not depend on which.
//! Any number of servers may think that they lead; ballots decide.
//!
//! Unlike in Raft, there is no pre-vote. A server that was cut off has a later ballot, but the others promise
//! it nothing while they hear a leader. When it comes back and refuses the leader's ballot, the leader begins
//! a later one and leads on: this costs one round trip in which nothing is chosen, and other elections cost
//! nothing more.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use core::{mem, ops::Range, time::Duration};

use synod_protocol::{Effects, NodeId, StateMachine, flow::Limits};

use crate::Ballot;

use super::{
    MultiPaxos, MultiPaxosEvent, MultiPaxosMessage, Objection, Promise, Record, Slot, Vote, Why,
    node::{Role, Timer},
    slow_disks::{Backoff, Support},
};

/// The factor by which the election timeout is longer on a server that is not an acceptor.
const NON_ACCEPTOR_FACTOR: u32 = 4;

/// A server in phase 1.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Candidacy<C> {
    /// The acceptors that promised.
    pub(crate) promises: BTreeSet<NodeId>,
    /// For each slot after `chosen`, the reported vote with the highest ballot.
    latest: BTreeMap<Slot, Vote<C>>,
    /// The `Prepare` has asked for the votes after this slot. A snapshot may advance `chosen` later.
    pub(crate) asked_after: Slot,
}

/// The candidate's side.
impl<S: StateMachine> MultiPaxos<S> {
    /// Forgets a leader that was silent for the shortest election timeout. This server now grants promises to
    /// other candidates, and begins its own ballot after a random delay.
    pub(crate) fn forget_leader(&mut self, out: &mut Effects<Self>) {
        let Role::Follower { leader: Some(leader) } = self.role else { return };
        out.note(MultiPaxosEvent::LostLeader { leader });
        self.role = Role::Follower { leader: None };
        let (timeout, waited) = (self.election_timeout(), self.config.election_timeout.start);
        out.set_timer(Timer::Election, timeout.start - waited..timeout.end - waited);
    }

    /// Begins a ballot that overrules every one it has heard of, for all slots that are not known to be
    /// chosen. Its own promise makes the ballot durable, so after a restart it begins a later one.
    ///
    /// If the round would overflow, a leader steps down: it may lack the promises of the next acceptors, and
    /// may not know the values that they have chosen.
    ///
    /// Spec: MultiPaxos!Prepare · §2.2, §3
    pub(crate) fn prepare(&mut self, out: &mut Effects<Self>) {
        let Some(ballot) = self.highest.overruled_by(self.id) else {
            out.note(MultiPaxosEvent::OutOfBallots);
            if self.is_leader() {
                self.follow(None, out);
            }
            return;
        };

        // A candidate must first execute all chosen slots, which determine the acceptors of the next ones. It
        // must also wait until any lease that it granted to another leader has expired.
        if self.executed < self.chosen || self.is_bound_to_another(self.id, out) {
            return out.set_timer(Timer::Election, self.election_timeout());
        }

        if self.is_leader() {
            // A leader comes here after a Nack, or when it lacks the promises of new acceptors. It first
            // gives up its current ballot.
            self.follow(None, out);
        }

        assert!(ballot > self.promised(), "Agreement: a server begins no ballot twice");
        let chosen = self.chosen;
        out.note(MultiPaxosEvent::Prepared { ballot, chosen });
        // Each further round of ballots without a leader lengthens the election timeout.
        self.backoff.promise(self.promised(), ballot);
        self.persistent.write(Record::Promised(ballot), out);
        self.highest = ballot;

        // The candidate is the first acceptor to promise, and reports its own votes.
        let own_votes = self.persistent.votes.range(chosen.next()..);
        self.role = Role::Candidate(Candidacy {
            promises: BTreeSet::from([self.id]),
            latest: own_votes.map(|(slot, vote)| (*slot, vote.clone())).collect(),
            asked_after: chosen,
        });
        out.set_timer(Timer::Election, self.election_timeout());

        for peer in self.peers() {
            out.send(peer, MultiPaxosMessage::Prepare { ballot, chosen });
        }
        self.count_promises(out);
    }

    /// Keeps, for each slot, the vote with the highest ballot: the argument is that of single-decree Paxos
    /// (`single::Paxos::propose`), and each slot is an instance of it.
    ///
    /// A snapshot in the promise is installed first. It replaces the votes for chosen slots that the acceptor
    /// has compacted.
    ///
    /// Spec: MultiPaxos!HandlePromise
    pub(crate) fn on_promise(&mut self, from: NodeId, promise: &Promise<S>, out: &mut Effects<Self>) {
        if promise.ballot != self.promised() || !matches!(self.role, Role::Candidate(_)) {
            if let Some(snapshot) = &promise.snapshot {
                self.install_late(snapshot, out);
            }
            return;
        }

        out.note(MultiPaxosEvent::GotPromise { ballot: promise.ballot, acceptor: from });
        if let Some(snapshot) = &promise.snapshot {
            self.install(snapshot, out);
        }

        let Role::Candidate(candidacy) = &mut self.role else { return };
        candidacy.promises.insert(from);
        for (slot, vote) in promise.votes.iter().filter(|(slot, _)| *slot > self.chosen) {
            let known = candidacy.latest.get(slot);
            if known.is_none_or(|known| known.ballot < vote.ballot) {
                candidacy.latest.insert(*slot, vote.clone());
            }
        }

        self.count_promises(out);
    }

    fn count_promises(&mut self, out: &mut Effects<Self>) {
        let Role::Candidate(candidacy) = &mut self.role else { return };
        if self.schedule.is_promised_by(&candidacy.promises) {
            let promises = mem::take(&mut candidacy.promises);
            // A snapshot that came with a promise may have advanced `chosen` past some reported votes.
            let latest = candidacy.latest.split_off(&self.chosen.next());
            self.lead(promises, latest, out);
        }
    }

    /// Handles a refusal by an acceptor that promised a later ballot. A candidate waits for its timer,
    /// because that ballot may succeed.
    ///
    /// A leader steps down, unless the refusal comes from the proposer of the later ballot. That server was
    /// partitioned, tried to lead, and may be the only one that promised its ballot. The leader then begins
    /// an even later ballot to win it over. It will succeed, because servers that hear a leader promise
    /// nothing to other candidates.
    pub(crate) fn on_nack(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        promised: Ballot,
        out: &mut Effects<Self>,
    ) {
        self.highest = self.highest.max(promised);
        if ballot != self.promised() || matches!(self.role, Role::Follower { .. }) {
            return;
        }

        out.note(MultiPaxosEvent::WasRefused { ballot, promised });
        if self.is_leader() {
            if promised.proposer == from { self.prepare(out) } else { self.follow(None, out) }
        }
    }
}

/// The acceptor's side.
impl<S: StateMachine> MultiPaxos<S> {
    /// Sends one promise for all slots, with the votes for those that the candidate does not know to be
    /// chosen.
    ///
    /// A server that still hears a leader promises nothing to other candidates. Otherwise a server that was
    /// partitioned for a while would depose a working leader. Safety does not depend on this rule.
    ///
    /// Spec: MultiPaxos!Promise · §2.2, §3
    pub(crate) fn on_prepare(&mut self, from: NodeId, ballot: Ballot, chosen: Slot, out: &mut Effects<Self>) {
        self.highest = self.highest.max(ballot);
        let promised = self.promised();
        // The candidate repeats its request while a long promise arrives, and needs more time.
        if ballot == promised && self.role == (Role::Follower { leader: None }) {
            out.set_timer(Timer::Election, self.election_timeout());
        }

        let hears_another = self.leader().is_some_and(|leader| leader != from);
        if ballot <= promised || hears_another || self.is_bound_to_another(from, out) {
            return self.refuse(from, ballot, out);
        }

        // The snapshot replaces the votes that were compacted away.
        let snapshot = if chosen < self.persistent.cut { self.persistent.snapshot.clone() } else { None };
        let after = snapshot.as_ref().map_or(chosen, |snapshot| snapshot.through);
        let votes = self.persistent.votes.range(after.next()..);
        let votes: Arc<[_]> = votes.map(|(slot, vote)| (*slot, vote.clone())).collect();
        let snapshot_bytes = if snapshot.is_some() { self.weights.snapshot } else { 0 };
        let bytes = snapshot_bytes + votes.iter().map(|(_, vote)| vote.value.weight()).sum::<usize>();
        if self.should_lead_instead(chosen, bytes, out) {
            return out.note(MultiPaxosEvent::Refused { ballot, promised, why: Why(None) });
        }

        self.follow(None, out);
        out.note(MultiPaxosEvent::Promised { ballot, votes: votes.len() as u64 });
        self.backoff.promise(promised, ballot);
        self.persistent.write(Record::Promised(ballot), out);
        out.set_timer(Timer::Election, self.election_timeout());
        if bytes > Limits::of(out).piece {
            out.send(from, MultiPaxosMessage::Pong { ballot });
        }
        out.send(from, MultiPaxosMessage::Promise(Promise { ballot, votes, snapshot }));
    }

    /// Refuses a ballot. If a later one was promised, the proposer is told, so that it need not guess.
    pub(crate) fn refuse(&self, from: NodeId, ballot: Ballot, out: &mut Effects<Self>) {
        let promised = self.promised();
        let why = Why(Some(match self.leader() {
            _ if promised > ballot => Objection::Promised(promised),
            Some(leader) if leader != from => Objection::Follows(leader),
            _ if promised == ballot => Objection::Again,
            _ => Objection::Leased(promised.proposer),
        }));
        out.note(MultiPaxosEvent::Refused { ballot, promised, why });
        if promised > ballot {
            out.send(from, MultiPaxosMessage::Nack { ballot, promised });
        }
    }
}

/// Becoming a follower.
impl<S: StateMachine> MultiPaxos<S> {
    /// Becomes a follower, with or without a known leader. Sets the timers as [`Timer`] describes.
    ///
    /// Spec: MultiPaxos!StepDown
    pub(crate) fn follow(&mut self, leader: Option<NodeId>, out: &mut Effects<Self>) {
        let contact = self.config.election_timeout.start;
        // Usually the leader is the same as before, and only the timer is reset.
        if matches!(self.role, Role::Follower { leader: known @ Some(_) } if known == leader) {
            return out.set_timer(Timer::LeaderContact, contact..contact);
        }

        let ballot = self.promised();
        let before = mem::replace(&mut self.role, Role::Follower { leader });
        // The election timer runs exactly on candidates and on followers without a leader.
        let mut election_is_armed = true;
        match before {
            Role::Leader(leadership) => {
                out.note(MultiPaxosEvent::SteppedDown { ballot });
                election_is_armed = false;
                out.cancel_timer(Timer::Heartbeat);
                out.cancel_timer(Timer::CheckQuorum);
                // These calls were neither proposed nor answered, so another server may handle them.
                for caller in leadership.unproposed() {
                    self.waiting.remove(&caller.client);
                    out.redirect(caller, leader);
                }
            }
            Role::Candidate(_) => out.note(MultiPaxosEvent::SteppedDown { ballot }),
            Role::Follower { leader: Some(_) } => {
                election_is_armed = false;
                if leader.is_none() {
                    out.cancel_timer(Timer::LeaderContact);
                }
            }
            Role::Follower { leader: None } => {}
        }

        if leader.is_some() {
            self.backoff = Backoff::default();
            if election_is_armed {
                out.cancel_timer(Timer::Election);
            }
            out.set_timer(Timer::LeaderContact, contact..contact);
        } else if !election_is_armed {
            out.set_timer(Timer::Election, self.election_timeout());
        }
    }

    /// Steps down if no phase-2 quorum answers: nothing can be chosen, and clients should look for another
    /// leader. A leader that is no longer an acceptor steps down too.
    pub(crate) fn check_quorum(&mut self, out: &mut Effects<Self>) {
        let (me, ballot) = (self.id, self.promised());
        let Role::Leader(leadership) = &mut self.role else { return };
        // Only an acceptor of a coming slot may remain the leader.
        if self.schedule.has(me) {
            // No piece leaves while the leader's disk hangs, and neither does a message to itself.
            let pieces = leadership.pieces_under_way(Limits::of(out));
            if pieces > 0 {
                out.send(me, MultiPaxosMessage::Pong { ballot });
            }

            match leadership.contact.check(me, &self.schedule.current().quorums.phase_2, pieces) {
                Support::Enough => return self.arm_check_quorum(out),
                Support::Silent => out.note(MultiPaxosEvent::LostQuorum { ballot }),
                Support::Stalled => out.note(MultiPaxosEvent::Stalled { ballot }),
            }
        }
        self.follow(None, out);
    }

    /// Returns how long this server waits for others to lead. A server that is not an acceptor waits longer:
    /// it should lead only if no acceptor does, which happens when the acceptors do not know yet that they
    /// are acceptors.
    pub(crate) fn election_timeout(&self) -> Range<Duration> {
        let Range { start, end } = self.config.election_timeout;
        let role_factor = if self.schedule.has(self.id) { 1 } else { NON_ACCEPTOR_FACTOR };
        let factor = self.backoff.factor() * role_factor;
        start.saturating_mul(factor)..end.saturating_mul(factor)
    }

    pub(crate) fn arm_check_quorum(&self, out: &mut Effects<Self>) {
        let longest = self.config.election_timeout.end;
        out.set_timer(Timer::CheckQuorum, longest..longest);
    }
}
