//! Disks on which an fsync takes longer than an election timeout.
//!
//! 1. *Elections back off.* Phase 1 takes two fsyncs in a row, the candidate's and an acceptor's. So a server
//!    doubles its election timeout with each further round of ballots that brings no leader.
//! 2. *Pings wait for no fsync.* A heartbeat is an `Accept`: it says what is chosen, and its answer is a
//!    promise, so both wait for the disks. A follower that has not answered one heartbeat by the next is also
//!    sent a `Ping`, and answers with a `Pong`. These two are sent early. They only keep servers from
//!    suspecting each other, and confirm no vote, read or lease. So the spec need not know them, and a crash
//!    may undo all that their sender did.
//! 3. *A leader whose disk hangs steps down.* Otherwise its pings would prevent an election while nothing is
//!    chosen. Only an `Accepted` shows that the disks of leader and follower work, so pongs stand in for
//!    these answers for a limited time.
use alloc::collections::BTreeSet;
use core::mem;

use synod_protocol::{Effects, NodeId, Quorum, StateMachine, flow::Limits};

use crate::Ballot;

use super::{MultiPaxos, MultiPaxosMessage, node::Role, proposer::Leadership};

/// The maximum number of election timeouts that a candidate or leader waits for disks.
const MAX_TIMEOUTS: u32 = 8;

/// The multiplier of the election timeout. It is 0, which acts as 1, if the server has promised no new round
/// since it last heard a leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Backoff(u32);

impl Backoff {
    /// Doubles the factor when the server's promise rises from `before` to a ballot of a later round. Ballots
    /// of one round compete in the same election, so they count once.
    pub(crate) fn promise(&mut self, before: Ballot, ballot: Ballot) {
        if ballot.round > before.round {
            self.0 = (self.0 * 2).clamp(1, MAX_TIMEOUTS);
        }
    }

    pub(crate) fn factor(self) -> u32 {
        self.0.max(1)
    }
}

/// The servers that a leader has heard from since it last checked its quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Contact {
    /// The servers that sent an `Accepted`. The set is cleared when a check finds a quorum in it.
    accepted: BTreeSet<NodeId>,
    /// The servers that sent an `Accepted` or a `Pong` since the last check. The leader is among them if its
    /// own disk has proved to work.
    alive: BTreeSet<NodeId>,
    /// How many checks in a row found no quorum in `accepted`.
    stalled_checks: u32,
    /// How many further ones do not count, because long messages were under way.
    excused_checks: usize,
    /// The round of the latest heartbeat.
    heartbeat: u64,
}

/// The result of a quorum check.
pub(crate) enum Support {
    Enough,
    /// No quorum was heard.
    Silent,
    /// A quorum is alive, but its answers have been held up for too long.
    Stalled,
}

impl Contact {
    pub(crate) fn accepted_by(&mut self, follower: NodeId) {
        self.accepted.insert(follower);
        self.alive.insert(follower);
    }

    /// Decides whether the leader still has a working quorum, and starts the next period of observation.
    /// A follower may have to receive this many `pieces` before it can vote, and each excuses one check.
    pub(crate) fn check(&mut self, leader: NodeId, quorum: &Quorum, pieces: usize) -> Support {
        let is_quorum =
            |heard: &BTreeSet<NodeId>| quorum.reached(|member| member == leader || heard.contains(&member));
        let alive = mem::take(&mut self.alive);
        if !is_quorum(&alive) {
            return Support::Silent;
        }

        if is_quorum(&self.accepted) {
            self.accepted.clear();
            self.stalled_checks = 0;
            self.excused_checks = 0;
        } else if alive.contains(&leader) && self.excused_checks < pieces {
            self.excused_checks += 1;
        } else {
            self.stalled_checks += 1;
        }
        if self.stalled_checks < MAX_TIMEOUTS { Support::Enough } else { Support::Stalled }
    }
}

impl<C> Leadership<C> {
    /// Returns how many pieces of long messages a live follower may have to receive before it can vote. It
    /// sends only pongs meanwhile, although no disk hangs.
    pub(crate) fn pieces_under_way(&self, limits: Limits) -> usize {
        let alive = self.contact.alive.iter().filter_map(|follower| self.followers.get(follower));
        let bytes = alive.map(|progress| progress.in_flight.bytes()).max().unwrap_or(0);
        bytes / limits.piece.max(1)
    }
}

impl<S: StateMachine> MultiPaxos<S> {
    /// With each heartbeat, the leader pings the followers that have not answered the one before.
    pub(crate) fn ping_the_late(&mut self, out: &mut Effects<Self>) {
        let me = self.id;
        let ballot = self.promised();
        let Role::Leader(leadership) = &mut self.role else { return };
        // A leader that is a quorum by itself passes every check, even if its disk hangs. So it sends no
        // pings, and its followers time out when its heartbeats stop.
        if self.schedule.current().quorums.phase_2.reached(|member| member == me) {
            return;
        }

        let before = mem::replace(&mut leadership.contact.heartbeat, leadership.round);
        for (&peer, _) in leadership.followers.iter().filter(|(_, progress)| progress.round < before) {
            out.send_early(peer, MultiPaxosMessage::Ping { ballot });
        }
    }

    /// A ping of an overruled ballot gets no answer: the heartbeat that was sent with it will be refused.
    pub(crate) fn on_ping(&mut self, from: NodeId, ballot: Ballot, out: &mut Effects<Self>) {
        self.highest = self.highest.max(ballot);
        if ballot >= self.promised() {
            self.follow(Some(from), out);
            out.send_early(from, MultiPaxosMessage::Pong { ballot });
        }
    }

    /// To a leader, a pong answers a ping, or is its own. To a candidate, it announces a long promise.
    pub(crate) fn on_pong(&mut self, from: NodeId, ballot: Ballot, out: &mut Effects<Self>) {
        let is_current = ballot == self.promised();
        if let Role::Leader(leadership) = &mut self.role {
            if is_current {
                leadership.contact.alive.insert(from);
            }
        } else if from != self.id {
            self.await_promise(out);
        }
    }
}
