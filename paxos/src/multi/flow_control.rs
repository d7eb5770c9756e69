//! Large values on slow links, where one message may take longer than an election timeout.
//!
//! 1. *Messages are bounded.* A run has at most 1 MiB of values, or a single one.
//! 2. *A follower has a window.* While 4 MiB are on their way to it, it gets no new proposals. It receives
//!    them later, as a follower does that has lost them (`catch_up.rs`).
//! 3. *Nothing is sent again while a copy is under way.* A long message counts as lost only when the follower
//!    has answered a later round, because a connection delivers in order. If a link reorders, the worst
//!    result is a needless copy.
//! 4. *A server that receives data starts no election.* A long message follows a keep-alive, so it travels in
//!    pieces, and the keep-alive is repeated between them
//!    ([`KEEP_ALIVES`](synod_protocol::Node::KEEP_ALIVES)). That is a `Ping` for proposals and snapshots,
//!    and a `Pong` for a promise. The harness delivers a message only when it is whole, so a promise still
//!    describes one state of its acceptor.
//! 5. *A server that lags far behind is not elected first.* The cluster would be unavailable until it has
//!    caught up, so the others ignore its `Prepare` and campaign themselves.
//! 6. *A leader's queues are bounded.* While 16 MiB of calls wait, it tells clients to try again.
//!
//! None of this decides what is chosen, so the spec knows nothing of it.
use alloc::collections::VecDeque;
use core::{hash::Hash, ops::RangeInclusive};

use synod_protocol::{Effects, NodeId, StateMachine, flow::Limits, weight};

use super::{MultiPaxos, MultiPaxosMessage, Slot, Timer, Value, node::Role, phase_2::Phase2b};

/// A server helps even a candidate that lags once failed ballots have raised its backoff to this factor. That
/// candidate may be the only one that reaches a quorum.
const LAST_RESORT_BACKOFF: u32 = 4;

/// The messages with values or a snapshot that are on their way to one follower, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct InFlight(VecDeque<Flight>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Flight {
    /// The leader's latest broadcast when it sent the message.
    round: u64,
    slots: RangeInclusive<Slot>,
    bytes: usize,
}

impl InFlight {
    pub(crate) fn bytes(&self) -> usize {
        self.0.iter().map(|flight| flight.bytes).sum()
    }

    pub(crate) fn carries(&self, slot: Slot) -> bool {
        self.0.iter().any(|flight| flight.slots.contains(&slot))
    }

    /// Forgets the message that this reply answers, and those before it, which have arrived or are lost.
    pub(crate) fn acknowledge(&mut self, reply: &Phase2b) {
        let round = reply.round.number;
        let is_answered = |flight: &Flight| flight.round == round && *flight.slots.start() == reply.first;
        if let Some(position) = self.0.iter().position(is_answered) {
            self.0.drain(..=position);
        }
        while self.0.pop_front_if(|flight| flight.round < round).is_some() {}
    }
}

impl<C: Hash> Value<C> {
    /// Returns the bytes that the value counts for in limits.
    pub(crate) fn weight(&self) -> usize {
        match self {
            Value::NoOp => 0,
            Value::Command { command, .. } => weight(&**command),
        }
    }
}

impl<S: StateMachine> MultiPaxos<S> {
    /// Returns the bytes of this server's votes for these slots.
    pub(crate) fn weight_of(&self, slots: RangeInclusive<Slot>) -> usize {
        self.persistent.votes.range(slots).map(|(_, vote)| vote.value.weight()).sum()
    }

    /// Returns whether this follower's window has room for more proposals.
    pub(crate) fn has_room_for(&self, follower: NodeId, out: &Effects<Self>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        leadership.followers[&follower].in_flight.bytes() < Limits::of(out).in_flight
    }

    /// Sends a follower a message with the values or the snapshot of these slots.
    pub(crate) fn send_data(
        &mut self,
        to: NodeId,
        message: MultiPaxosMessage<S>,
        slots: RangeInclusive<Slot>,
        bytes: usize,
        out: &mut Effects<Self>,
    ) {
        let limits = Limits::of(out);
        let ballot = self.promised();
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(progress) = leadership.followers.get_mut(&to) else { return };

        // A short message may be repeated after a timeout, unless it waits behind a long one.
        if bytes > limits.small || !progress.in_flight.0.is_empty() {
            progress.in_flight.0.push_back(Flight { round: leadership.round, slots, bytes });
        }
        if bytes > limits.piece {
            out.send(to, MultiPaxosMessage::Ping { ballot });
        }
        out.send(to, message);
    }

    /// Returns whether this server should ignore a candidate that knows the slots up to `chosen`, and would
    /// need a promise of this many bytes.
    pub(crate) fn should_lead_instead(&self, chosen: Slot, bytes: usize, out: &Effects<Self>) -> bool {
        chosen < self.chosen
            && bytes > Limits::of(out).message
            && !self.is_leader()
            && self.backoff.factor() < LAST_RESORT_BACKOFF
    }

    /// Puts off the next election while a long promise arrives. A candidate also repeats its `Prepare`, so
    /// that the acceptors wait too.
    ///
    /// The promise may be for an earlier ballot. What this server waits for is then queued behind it, and a
    /// new ballot would only add another promise to that queue.
    pub(crate) fn await_promise(&mut self, out: &mut Effects<Self>) {
        if self.leader().is_none() {
            out.set_timer(Timer::Election, self.election_timeout());
        }

        let Role::Candidate(candidacy) = &self.role else { return };
        for peer in self.peers() {
            out.send(
                peer,
                MultiPaxosMessage::Prepare { ballot: self.promised(), chosen: candidacy.asked_after },
            );
        }
    }
}
