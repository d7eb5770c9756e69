//! Follows chosen messages from their senders to the network, so that a summary trace can name those that
//! were lost.
use std::collections::BTreeMap;

use synod_protocol::{Effect, Loss, Node, NodeId, PacketId, Place, Step, StepKind, Time};

#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct LostMessage {
    pub from: NodeId,
    pub to: NodeId,
    pub why: Loss,
    pub at: Time,
}

/// Holds the sender and the receiver of each chosen message, with a key such as its transaction.
#[derive(Debug)]
pub struct Losses<K> {
    /// The messages that have not left their node, by the number of their step and their index among its
    /// effects.
    unsent: BTreeMap<(u64, u32), (K, NodeId, NodeId)>,
    in_flight: BTreeMap<PacketId, (K, NodeId, NodeId)>,
}

impl<K> Default for Losses<K> {
    fn default() -> Self {
        Losses { unsent: BTreeMap::new(), in_flight: BTreeMap::new() }
    }
}

impl<K> Losses<K> {
    /// Follows the messages for which `key_of` returns a key, and returns the one that this step drops.
    pub fn record<N: Node>(
        &mut self,
        step: &Step<'_, N>,
        key_of: impl Fn(&N::Message) -> Option<K>,
    ) -> Option<(K, LostMessage)> {
        match step.what {
            StepKind::Sent { packet, cause, effect, .. } => {
                let message = self.unsent.remove(&(cause, effect))?;
                self.in_flight.insert(packet, message);
            }
            StepKind::Dropped { packet, why } => {
                let (key, from, to) = self.in_flight.remove(&packet)?;
                return Some((key, LostMessage { from, to, why, at: step.at }));
            }
            StepKind::Handled { packet: Some(packet), .. } => drop(self.in_flight.remove(&packet)),
            _ => {}
        }

        let Place::Node(from) = step.place else { return None };
        for (effect, index) in step.what.effects().iter().zip(0..) {
            if let Effect::Send(to, message) = effect
                && let Some(key) = key_of(message)
            {
                self.unsent.insert((step.number, index), (key, from, *to));
            }
        }
        None
    }

    /// Forgets the packets that have left. A real node never sees them arrive, and learns of a loss only in
    /// the step after the send.
    pub fn forget_sent(&mut self) {
        self.in_flight.clear();
    }
}
