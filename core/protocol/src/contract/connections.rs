//! Checks rule 5 for links like TCP: on each connection, a node handles a prefix of the messages that its
//! peer sent on it.
//!
//! A notice is the message by which the harness tells a node that its connection to a peer was replaced.
//! Within one connection, messages must arrive in order, once and without gaps. After a notice or a restart,
//! the next message must be the first of a later connection.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
};

use super::{Checked, breach, rule};
use crate::{Effect, Input, Node, NodeId, PacketId, Place, Step, StepKind};

/// The position of a message in what one node sends to another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Number {
    /// The connection, as the sender counts them.
    connection: u64,
    /// The message within that connection.
    message: u64,
}

/// Numbers all messages between nodes, and checks the order in which they are handled.
#[derive(Debug, Default)]
pub(super) struct Connections {
    /// The ends, by their node and its peer.
    ends: BTreeMap<(NodeId, NodeId), End>,
    booted: BTreeSet<NodeId>,
    /// The numbers of the messages that have not left, by their steps and effects.
    waiting: BTreeMap<(u64, u32), Number>,
    packets: BTreeMap<PacketId, Number>,
}

/// One node's end of its connection to one peer.
#[derive(Debug, Default)]
struct End {
    sends_next: Number,
    expects: Number,
    /// The node has had a notice, or has booted again, since it handled the last message.
    has_reconnected: bool,
}

impl End {
    fn reconnect(&mut self) {
        self.sends_next = Number { connection: self.sends_next.connection + 1, message: 0 };
        self.has_reconnected = true;
    }
}

impl Connections {
    pub(super) fn observe<N: Node>(&mut self, step: &Step<'_, N>) -> Checked {
        match (&step.what, step.place) {
            (StepKind::Booted { .. }, Place::Node(id)) => self.boot(id),
            (StepKind::Handled { packet, input, .. }, Place::Node(id)) => {
                if let Input::Message(from, _) = **input
                    && from != id
                {
                    self.handle(id, from, *packet)?;
                }
            }
            (StepKind::Sent { packet, cause, effect, .. }, _) => {
                if let Some(number) = self.waiting.remove(&(*cause, *effect)) {
                    self.packets.insert(*packet, number);
                }
            }
            (StepKind::Duplicated { packet, twin }, _) => {
                if let Some(&number) = self.packets.get(packet) {
                    self.packets.insert(*twin, number);
                }
            }
            (StepKind::Dropped { packet, .. }, _) => {
                self.packets.remove(packet);
            }
            _ => {}
        }

        // A message gets its number in the step that produces it, although it may leave later.
        for (effect, index) in step.what.effects().iter().zip(0..) {
            if let (Effect::Send(to, _), Place::Node(id)) = (effect, step.place)
                && *to != id
            {
                let next = &mut self.ends.entry((id, *to)).or_default().sends_next;
                self.waiting.insert((step.number, index), *next);
                next.message += 1;
            }
        }
        Ok(())
    }

    fn boot(&mut self, id: NodeId) {
        // Only a restart replaces the node's connections. Its first boot uses connection 0.
        if !self.booted.insert(id) {
            for peer in &self.booted {
                self.ends.entry((id, *peer)).or_default().reconnect();
            }
        }
    }

    /// Checks the order of a handled message. A message without a packet is a notice.
    fn handle(&mut self, id: NodeId, from: NodeId, packet: Option<PacketId>) -> Checked {
        let end = self.ends.entry((id, from)).or_default();
        // A message that came in no packet is the harness's notice that the connection was replaced.
        let Some(packet) = packet else {
            end.reconnect();
            return Ok(());
        };
        let Some(number) = self.packets.remove(&packet) else { return Ok(()) };
        let Number { connection, message } = number;

        // After a reconnection, whole connections may be skipped. Otherwise only the next message may arrive.
        let Number { connection: current, message: next } = end.expects;
        let is_in_order =
            if end.has_reconnected { connection > current && message == 0 } else { number == end.expects };
        if !is_in_order {
            let expected = if end.has_reconnected {
                format!("message 0 of a connection after {current}")
            } else {
                format!("message {next} of connection {current}, or a notice")
            };
            let explanation = format!(
                "{id} received message {message} of connection {connection} of {from}, expected {expected}"
            );
            return breach(rule::CONNECTIONS, explanation);
        }

        end.expects = Number { connection, message: message + 1 };
        end.has_reconnected = false;
        Ok(())
    }
}
