//! Large values on slow links, where one message may take much longer than `resend_interval`.
//!
//! 1. *Messages are bounded.* An `Update` has at most 1 MiB of entries, or a single one.
//! 2. *The successor has a window.* While 4 MiB are on their way to it, further updates wait.
//! 3. *Nothing is sent again while a copy is under way.* After a timeout, a server only *probes* its
//!    successor with an empty message. A connection delivers in order, so the answer waits while the data is
//!    under way. If answers keep coming and show no progress, the data is lost, as with TCP's duplicate
//!    acknowledgements. A wrong guess only causes a needless copy.
//! 4. *Large calls and answers are not relayed.* Each retry would send them between the servers once more,
//!    and heartbeats would wait behind them. The client is redirected instead.
//! 5. *The head's `Sent` is bounded,* and so is that of each later server, which is a part of it. While 16 MiB
//!    are unacknowledged, clients are told to try again. `backlog` bounds what a tail keeps beyond that.
//!
//! None of this decides what is committed, so the spec knows nothing of it.
//!
//! A server also redirects calls beyond 1,024 unacknowledged updates or waiting reads, or 16 MiB of reads.
use alloc::{collections::VecDeque, sync::Arc, vec::Vec};
use core::{hash::Hash, mem};

use synod_protocol::{Caller, Effects, NodeId, StateMachine, flow::Limits, weight};

use crate::{Body, Chain, Entry, Index, StatePiece};

/// Data counts as lost after this many periods of `Timer::Resend` that had an answer and no progress. The
/// answers to old probes come in one burst, which may span two periods.
const DUPLICATES: u32 = 3;

/// A head with this many unacknowledged updates accepts no more. It may be partitioned, and would keep them
/// forever.
const MAX_UNANSWERED: usize = 1024;

/// The long messages that are on their way to the successor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct InFlight {
    /// The last index and the bytes of each `Update`, oldest first.
    updates: VecDeque<(Index, usize)>,
    /// The index of the state that is under way, whole or in a piece. No update is sent beside it.
    state: Option<Index>,
    /// Whether the successor has answered since the last `Timer::Resend`.
    is_answered: bool,
    duplicates: u32,
}

impl InFlight {
    pub(crate) fn is_empty(&self) -> bool {
        self.updates.is_empty() && self.state.is_none()
    }

    pub(crate) fn has_room(&self, limits: Limits) -> bool {
        self.state.is_none() && self.updates.iter().map(|(_, bytes)| bytes).sum::<usize>() < limits.in_flight
    }

    /// Notes an `Ack` of a successor that has everything up to `has`.
    pub(crate) fn acknowledge(&mut self, has: Index) {
        while self.updates.pop_front_if(|(last, _)| *last <= has).is_some() {}
        self.state.take_if(|index| *index <= has);
        self.note_answer();
    }

    pub(crate) fn note_answer(&mut self) {
        self.is_answered = !self.is_empty();
    }

    /// Ends a period of `Timer::Resend`, and returns whether data may still be under way.
    pub(crate) fn is_under_way(&mut self, has_moved: bool) -> bool {
        let is_answered = mem::take(&mut self.is_answered);
        if has_moved {
            self.duplicates = 0;
        } else if is_answered {
            self.duplicates += 1;
        }

        if self.duplicates >= DUPLICATES {
            *self = InFlight::default();
        }
        !self.is_empty()
    }
}

impl<C: Hash> Entry<C> {
    /// Returns the bytes that the update counts for in limits.
    pub(crate) fn weight(&self) -> usize {
        weight(&*self.command)
    }
}

impl<S: StateMachine> Chain<S> {
    /// Returns whether the head takes one more update.
    pub(crate) fn has_room_for(&self, update: &S::Command, out: &Effects<Self>) -> bool {
        let unanswered = self.sent().len();
        unanswered < out.threshold("unanswered_updates", MAX_UNANSWERED)
            && Limits::of(out).admits(weight(update), unanswered, self.sent().map(Entry::weight))
            && !self.holds_updates_back(out)
    }

    /// Sends the successor updates, a state or a piece of one.
    pub(crate) fn send_data(&mut self, to: NodeId, body: Body<S>, bytes: usize, out: &mut Effects<Self>) {
        let limits = Limits::of(out);
        let in_flight = &mut self.link.in_flight;
        let is_long = bytes > limits.small;
        match &body {
            Body::State { index, .. } => in_flight.state = is_long.then_some(*index),
            Body::Piece(piece) => in_flight.state = is_long.then_some(piece.index),
            // A short update may be repeated after a timeout, unless it waits behind a long one.
            _ if is_long || !in_flight.is_empty() => in_flight.updates.push_back((self.link.sent, bytes)),
            _ => {}
        }

        // A master that is a server too would hear no heartbeat while long messages arrive.
        if to == self.config.master && !in_flight.is_empty() {
            self.report(out);
        }
        self.send(to, body, out);
    }

    /// Answers a read, unless another node would have to relay a large answer.
    pub(crate) fn reply_to_read(&self, to: Caller, state: &S, read: &S::Command, out: &mut Effects<Self>) {
        if to.via != self.id && state.query_size(read) > Some(Limits::PIECE_BYTES) {
            return out.redirect(to, Some(self.id));
        }
        match out.run_query(to, self.last().0, state, read) {
            Some(output) if to.via == self.id || weight(&output) <= Limits::PIECE_BYTES => {
                out.reply(to, output)
            }
            _ => out.redirect(to, Some(self.id)),
        }
    }

    /// Asks the successor how much it has. A server of any release answers these messages.
    pub(crate) fn probe(&self, to: NodeId, out: &mut Effects<Self>) {
        let Some(index) = self.link.in_flight.state else {
            // A server answers only an update that leaves no gap, and none can before the first index.
            return self.send(to, Body::Update { first: Index(1), entries: Arc::from([]) }, out);
        };

        // A server takes no piece that is out of turn, and answers with the number that is due.
        let piece =
            StatePiece { index, number: u64::MAX, commands: Vec::new(), sessions: Vec::new(), entries: None };
        self.send(to, Body::Piece(Arc::new(piece)), out);
    }
}
