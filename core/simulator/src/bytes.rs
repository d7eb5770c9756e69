//! Checks two optional limits on bytes: `require.max_memory` for what a node holds, and `require.max_copies`
//! for how often a link carries one value.
//!
//! Both find the data in a node or a message through its `Hash`, and so need no knowledge of the algorithm.
//! They miss what a hand-written `Hash` leaves out.
use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;
use std::time::Duration;

use synod_protocol::{Digest, NodeId, Time, Violation};

use crate::cluster::Payload;
use crate::engine::Engine;
use crate::phase::Phase;

/// The property that is violated if a node holds more bytes than the setting `require.max_memory` allows.
pub const BOUNDED_MEMORY: &str = "Bounded Memory";

/// The property that is violated if a link carries one value more often than the setting
/// `require.max_copies` allows, as when a transfer begins again and again.
pub const TRANSFERS_END: &str = "Transfers End";

/// Weighing a node takes as long as many steps, so it happens only at this interval.
const WEIGHING_INTERVAL: Duration = Duration::from_millis(250);

/// Shorter fields are mostly numbers, which a hasher gets as temporary copies. Their addresses mean nothing.
const MIN_SHARED_BYTES: usize = 64;

#[derive(Clone, Default)]
pub(crate) struct ByteLimits {
    /// The most that the nodes' state can be, if the algorithm says so. Only the violation's message uses it.
    pub(crate) state_bytes: Option<usize>,
    next_weighing: Time,
    /// How often each value was sent from one node to another, by its digest.
    copies: BTreeMap<(NodeId, NodeId, u64), u32>,
}

impl Engine<'_> {
    /// Weighs the nodes if that is due, and reports the first that holds too much.
    pub(crate) fn memory_violation(&mut self) -> Option<Violation> {
        let max = self.config.require.max_memory?;
        if self.now < self.byte_limits.next_weighing {
            return None;
        }
        self.byte_limits.next_weighing = self.now.after(WEIGHING_INTERVAL);

        let mut weights = (1..=self.config.nodes).map(NodeId).map(|id| (id, self.bytes_held_by(id)));
        let (id, bytes) = weights.find(|(_, bytes)| *bytes > max)?;
        let state = self.byte_limits.state_bytes.map(|state| format!(" for a state of at most {state}"));
        let state = state.unwrap_or_default();
        let message = format!("{id} holds {bytes} bytes{state}, and require.max_memory is {max}");
        Some(Violation::new(BOUNDED_MEMORY, message))
    }

    /// Returns the bytes in a node's memory. Data that several of its fields share counts once.
    fn bytes_held_by(&self, id: NodeId) -> usize {
        let mut addresses = BTreeSet::new();
        let mut bytes = 0;
        self.cluster.visit_node(id, &mut |field| {
            if field.len() < MIN_SHARED_BYTES || addresses.insert(field.as_ptr()) {
                bytes += field.len();
            }
        });
        bytes
    }

    /// Counts the clients' values in a message that a slow link takes, and fails the run if one has been sent
    /// too often.
    ///
    /// Faults, new snapshots and each new leader's or chain's repeat of open calls may rightly cost copies.
    /// Copies therefore count only in the last phase, when all nodes are healed and no call is open.
    pub(crate) fn count_copies(&mut self, from: NodeId, to: NodeId, message: Payload) {
        let Some(max) = self.config.require.max_copies else { return };
        let Some(value_bytes) = self.config.client.value_bytes else { return };
        let is_quiet =
            matches!(self.phase, Phase::Converging { .. }) && !self.clients.any_waits(self.config.clients);
        if !is_quiet || self.stream.has_failed() {
            return;
        }

        let mut values = BTreeSet::new();
        self.cluster.visit_message(message, &mut |field| {
            if field.len() >= value_bytes.max(MIN_SHARED_BYTES) {
                let mut digest = Digest::new(0);
                digest.write(field);
                values.insert(digest.finish());
            }
        });

        for value in values {
            let copies = self.byte_limits.copies.entry((from, to, value)).or_default();
            *copies += 1;
            if *copies > max {
                let kind = self.cluster.kind(message);
                let message = format!(
                    "{to} has not caught up after the heal: {from} has sent it the same value {copies} \
                     times, last in {kind}, and require.max_copies is {max}"
                );
                return self.stream.fail(Violation::new(TRANSFERS_END, message));
            }
        }
    }
}
