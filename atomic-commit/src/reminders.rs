//! Chooses which participants are reminded of which decision, in three-phase commit and Paxos Commit.
//!
//! A decision is sent again until every participant has acknowledged it. While one is down, decisions that it
//! misses pile up. If each were sent again, the messages would grow with the square of the time. So a silent
//! participant is reminded of one decision, the earliest that it lacks, and the others are held back. When it
//! acknowledges anything, it is sent two more for each acknowledgement: it soon has all, and each was sent
//! once.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::{ops::Range, time::Duration};

use synod_protocol::NodeId;

use crate::{Config, TxnId};

/// For each participant, the decisions that it lacks and will be reminded of only after an earlier one.
///
/// Invariant: of the decisions that a participant lacks, a timer runs for the earliest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct HeldBack(BTreeMap<NodeId, BTreeSet<TxnId>>);

/// The longest pause before a silent participant is reminded again, in multiples of the shortest. The pause
/// grows with the number of decisions that are held back.
const LONGEST_PAUSE: usize = 8;

impl HeldBack {
    /// Returns the servers to which this decision is sent again now: those that wait for it and, by
    /// `earliest`, lack no earlier decision.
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

    /// Returns how long to wait before these participants are reminded again.
    pub(crate) fn pause(&self, config: &Config, expected: &[NodeId]) -> Range<Duration> {
        let held = expected.iter().filter_map(|node| self.0.get(node)).map(BTreeSet::len).max();
        let pause = config.resend * (1 + held.unwrap_or_default()).min(LONGEST_PAUSE) as u32;
        pause..pause * 2
    }
}
