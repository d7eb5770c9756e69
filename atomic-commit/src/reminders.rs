//! Limits the retransmission of decisions, in three-phase commit and Paxos Commit.
//!
//! A decision is sent again until every participant has acknowledged it. While a participant is down, the
//! decisions that it misses pile up. Retransmitting them all would make the number of messages quadratic in
//! the downtime. So an unresponsive participant is sent only the earliest decision that it lacks, and the
//! others are held back. Each acknowledgement from it then releases two more, as in TCP's slow start, so it
//! soon has them all, and, unless messages are lost or late, each held-back decision is resent only once.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::{ops::Range, time::Duration};

use synod_protocol::NodeId;

use crate::{Config, TxnId};

/// For each participant, the unacknowledged decisions that are not retransmitted until it acknowledges one.
///
/// Invariant: a resend timer runs for the earliest decision that a participant lacks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct HeldBack(BTreeMap<NodeId, BTreeSet<TxnId>>);

/// The cap on the retransmission backoff, in multiples of `Config::resend`. The backoff grows with the number
/// of decisions that are held back.
const LONGEST_PAUSE: usize = 8;

/// A participant that lacks this many decisions gets no further transaction, which would only abort.
const MAX_HELD_BACK: usize = 4_096;

impl HeldBack {
    pub(crate) fn is_full(&self, participants: &[NodeId]) -> bool {
        participants.iter().filter_map(|node| self.0.get(node)).any(|lacked| lacked.len() >= MAX_HELD_BACK)
    }

    /// Returns the `waiting` participants to which this decision is resent now, and holds it back for the
    /// others. A participant is due if it lacks no earlier decision, according to `earliest`.
    pub(crate) fn due(
        &mut self,
        txn: TxnId,
        waiting: impl IntoIterator<Item = NodeId>,
        earliest: impl Fn(NodeId) -> Option<TxnId>,
    ) -> Vec<NodeId> {
        let (due, early): (Vec<_>, Vec<_>) =
            waiting.into_iter().partition(|node| earliest(*node).is_none_or(|earliest| earliest >= txn));
        for node in early {
            self.0.entry(node).or_default().insert(txn);
        }
        due
    }

    /// Notes that a participant has acknowledged a decision, so it is up. Returns the held-back decisions
    /// that it is sent now.
    pub(crate) fn acknowledged(&mut self, node: NodeId, txn: TxnId) -> Vec<TxnId> {
        let Some(held) = self.0.get_mut(&node) else { return Vec::new() };
        held.remove(&txn);
        let next = [held.pop_first(), held.pop_first()].into_iter().flatten().collect();
        if held.is_empty() {
            self.0.remove(&node);
        }
        next
    }

    /// Returns the delay before the next retransmission to these participants.
    pub(crate) fn pause(&self, config: &Config, expected: &[NodeId]) -> Range<Duration> {
        let held = expected.iter().filter_map(|node| self.0.get(node)).map(BTreeSet::len).max();
        let pause = config.resend * (1 + held.unwrap_or_default()).min(LONGEST_PAUSE) as u32;
        pause..pause * 2
    }
}
