//! Converts between the types that the algorithm works with, and the messages and records that travel and are
//! stored. No other module knows these encodings.
//!
//! Logs, traces and replay files hold these forms, the binary ones by position, and a peer of the last
//! release reads them. The terms of a lease travel in a message's `round` ([`Round::encode`]), and its length
//! is stored under slot 0, which never has a value. The record is a short snapshot of that slot, and the
//! acceptor keeps the length in the place of a vote for it.
//!
//! The introduction of a server (`address_book.rs`) is encoded as a reconfiguration to an empty set of
//! members, under that server's call number 0, which no client uses. A server refuses such a change, and
//! remembers the call in its snapshots.
use alloc::{borrow::Cow, collections::BTreeMap, sync::Arc};
use core::{mem, time::Duration};

use synod_protocol::{ClientId, NodeId, Replicated, Shared, StateMachine, Time, round::Round};

use crate::Ballot;

use super::{
    Accept, Accepted, Acceptor, Reconfiguration, Record, Request, Schedule, Slot, Value, Vote,
    client::recall,
    phase_2::{Phase2a, Phase2b},
};

impl<C> Accept<C> {
    pub(crate) fn decode(&self) -> Phase2a<'_, C> {
        let Accept { ballot, first, ref values, chosen, round } = *self;
        Phase2a { ballot, first, values: Cow::Borrowed(values), chosen, round: Round::decode(round) }
    }
}

impl<C> Phase2a<'_, C> {
    pub(crate) fn encode(self) -> Accept<C> {
        let Phase2a { ballot, first, values, chosen, round } = self;
        Accept { ballot, first, values: values.into_owned(), chosen, round: round.encode() }
    }
}

impl Accepted {
    #[inline]
    pub(crate) fn decode(self) -> Phase2b {
        let Accepted { ballot, first, count, round, missing } = self;
        Phase2b { ballot, first, count, round: Round::decode(round), missing }
    }
}

impl Phase2b {
    #[inline]
    pub(crate) fn encode(self) -> Accepted {
        let Phase2b { ballot, first, count, round, missing } = self;
        Accepted { ballot, first, count, round: round.encode(), missing }
    }
}

/// The call number of an introduction.
const INTRODUCTION: u64 = 0;

impl<C> Value<C> {
    /// Returns the value that makes this server known to the log.
    pub(crate) fn introduction(server: NodeId) -> Self
    where
        C: core::hash::Hash,
    {
        let command = Shared::new(Request::Reconfigure(Reconfiguration::to([])));
        Value::Command { client: ClientId::of_node(server), number: INTRODUCTION, command }
    }

    /// Returns the server that this value makes known to the log, if it is no client's call.
    #[doc(hidden)]
    pub fn introduces(&self) -> Option<NodeId> {
        let Value::Command { client, number: INTRODUCTION, command } = self else { return None };
        let server = NodeId(client.0.checked_sub(ClientId::of_node(NodeId(0)).0)?);
        matches!(&**command, Request::Reconfigure(change) if change.members.is_empty()).then_some(server)
    }
}

pub(crate) fn is_introduced<S: StateMachine>(
    server: NodeId,
    replicated: &Replicated<S>,
    schedule: &Schedule,
) -> bool {
    recall(replicated, schedule, ClientId::of_node(server), INTRODUCTION).is_some()
}

impl<S: StateMachine> Record<S> {
    /// Returns the record that stores `length` as the longest lease that may bind this acceptor. The schedule
    /// is needed only because the variant has that field.
    pub(crate) fn lease_length(length: Duration, schedule: &Schedule) -> Self {
        let schedule = Arc::new(schedule.without_calls());
        Record::ShortSnapshot { through: Slot::ZERO, schedule, cut: Slot(nanos(length)) }
    }

    pub(crate) fn as_lease_length(&self) -> Option<Duration> {
        let Record::ShortSnapshot { through: Slot::ZERO, cut, .. } = self else { return None };
        Some(Duration::from_nanos(cut.0))
    }
}

impl<S: StateMachine> Acceptor<S> {
    pub(crate) fn lease_length(&self) -> Duration {
        Duration::from_nanos(self.votes.get(&Slot::ZERO).map_or(0, |vote| vote.ballot.round))
    }

    pub(crate) fn set_lease_length(&mut self, length: Duration) {
        if length.is_zero() {
            self.votes.remove(&Slot::ZERO);
        } else {
            let ballot = Ballot { round: nanos(length), ..Ballot::ZERO };
            self.votes.insert(Slot::ZERO, Vote { ballot, value: Value::NoOp });
        }
    }

    /// Removes the votes up to this slot, and returns them to be freed.
    pub(crate) fn take_votes_through(&mut self, cut: Slot) -> BTreeMap<Slot, Vote<S::Command>> {
        let lease_length = self.lease_length();
        let kept = self.votes.split_off(&cut.next());
        let cut_votes = mem::replace(&mut self.votes, kept);
        self.set_lease_length(lease_length);
        cut_votes
    }

    /// Returns a copy that has everything but the votes.
    pub(crate) fn without_votes(&self) -> Self {
        let mut copy = Acceptor { votes: BTreeMap::new(), snapshot: self.snapshot.clone(), ..*self };
        copy.set_lease_length(self.lease_length());
        copy
    }

    /// Returns the votes in ascending order of their slots, without slot 0.
    #[doc(hidden)]
    pub fn cast_votes(&self) -> impl DoubleEndedIterator<Item = (&Slot, &Vote<S::Command>)> {
        self.votes.range(Slot::ZERO.next()..)
    }
}

fn nanos(length: Duration) -> u64 {
    Time::ZERO.after(length).0
}

#[cfg(test)]
mod tests {
    use synod_kv::Store;
    use synod_protocol::{Durable, round::Terms};

    use super::*;
    use crate::multi::Config;

    #[test]
    fn the_messages_of_phase_2_keep_the_terms_of_a_lease() {
        let ballot = Ballot { round: 2, proposer: NodeId(1) };
        for (lease, bits) in [
            (None, 5),
            (Some(Terms::Asked { drift_ppm: 1 }), 0x4000_0400_0000_0005),
            (Some(Terms::Granted(Duration::from_micros(200))), 0x8000_0800_0000_0005),
        ] {
            let round = Round { number: 5, lease };
            let values = Arc::from([Value::<u8>::NoOp]);
            let accept = Accept { ballot, first: Slot(7), values, chosen: Slot(4), round: bits };
            assert_eq!(accept.decode().round, round);
            assert_eq!(accept.decode().encode(), accept);
            let accepted = Accepted { ballot, first: Slot(7), count: 1, round: bits, missing: Some(Slot(3)) };
            assert_eq!(accepted.decode().round, round);
            assert_eq!(accepted.decode().encode(), accepted);
        }
    }

    #[test]
    fn the_length_of_a_lease_is_no_vote_and_outlasts_the_votes() {
        let schedule = Schedule::new(&Config::new([NodeId(1)])).unwrap();
        let mut acceptor = Acceptor::<Store>::default();
        for length in [Duration::from_millis(150), Duration::ZERO] {
            acceptor.apply(&Record::lease_length(length, &schedule));
            assert_eq!(acceptor.cast_votes().count(), 0);
            acceptor.take_votes_through(Slot(3));
            assert_eq!(acceptor.without_votes().lease_length(), length);
        }
        assert_eq!(acceptor, Acceptor::default());
    }
}
