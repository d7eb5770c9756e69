//! Models TCP-like connections ([`Node::reconnected`]) in a cluster that executes a list of actions without
//! times. No list can reorder the messages of a connection:
//!
//! - Delivering a message delivers all earlier ones of its connection first.
//! - Dropping a message breaks its connection.
//! - A break replaces all messages in both directions by a notice for each end. Delivering a notice that is
//!   not in flight breaks the connection first, so a break needs no action of its own.
//!
//! A notice is the message that tells a node of a new connection to its peer. A message in flight has no
//! packet id while it waits for its sender's disk records to be synced, which an early send need not do.
use synod_protocol::{Input, Loss, Message, Node, NodeId, Observer, Place, StepKind};

use super::UntimedCluster;
use crate::untimed::flights::{Content, Flight, digest};
use crate::untimed::{Action, Address};

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    pub(in crate::untimed) fn has_connections(&self) -> bool {
        self.reconnect_notice.is_some()
    }

    /// Returns the sender and the receiver, if the address is on a connection.
    pub(in crate::untimed) fn connection(&self, address: &Address) -> Option<(NodeId, NodeId)> {
        if !self.has_connections() {
            return None;
        }
        let (Place::Node(from), Place::Node(to)) = (address.from, address.to) else { return None };
        let exists = |id: NodeId| (1..=self.nodes.len()).contains(&(id.0 as usize));
        (from != to && exists(from) && exists(to)).then_some((from, to))
    }

    /// Returns the addresses of the notices that this node can get, one for each connection.
    pub(in crate::untimed) fn notices_at(&self, node: NodeId) -> Vec<Address> {
        let Some(notice) = &self.reconnect_notice else { return Vec::new() };
        let address = |peer| Address::new(Place::Node(peer), Place::Node(node), notice.kind());
        self.peers(node).into_iter().map(address).collect()
    }

    pub(super) fn is_notice(&self, address: &Address) -> bool {
        self.reconnect_notice.as_ref().is_some_and(|notice| notice.kind() == address.kind)
            && self.connection(address).is_some()
    }

    /// Returns whether the connection broke, and `to` has not been notified.
    fn has_pending_notice(&self, from: NodeId, to: NodeId) -> bool {
        let first = self.flights.index.on((Place::Node(from), Place::Node(to))).first();
        first.zip(self.reconnect_notice.as_ref()).is_some_and(|(first, notice)| first.kind == notice.kind())
    }

    /// If the action delivers a message that has older ones ahead of it on its connection, returns the
    /// delivery of the oldest.
    pub(in crate::untimed) fn delivered_before(&self, action: &Action<N>) -> Option<Action<N>> {
        let Action::Deliver(address) = action else { return None };
        self.connection(address)?;
        let is_behind =
            self.failure.is_none() && self.is_enabled(action) && self.flights.index.ahead_of(address) > 0;
        if !is_behind {
            return None;
        }
        self.flights.index.oldest((address.from, address.to)).map(Action::Deliver)
    }

    /// Delivers all older messages of the connection, and then the one at this address.
    #[cold]
    pub(super) fn deliver_in_order(&mut self, address: &Address) {
        let Some((from, to)) = self.connection(address) else { return };
        if self.is_notice(address) && !self.has_pending_notice(from, to) {
            self.disconnect(from, to);
        }

        let link = (address.from, address.to);
        let older_messages = self.flights.index.ahead_of(address);
        for deliveries_left in (0..=older_messages).rev() {
            if self.failure.is_some() {
                return;
            }
            let Some(oldest) = self.flights.index.oldest(link) else { return };

            if !self.has_pending_notice(from, to) {
                self.deliver(&oldest);
            } else if let Some((_, Content::Input(notice))) =
                self.flights.take(link, self.flights.index.on(link)[0].ticket)
            {
                // No node has sent the notice, so it has no packet id.
                let packet = None;
                self.handle(to, packet, &notice);
            }

            if deliveries_left > 0 {
                self.now = self.now.after(self.action_duration);
            }
        }
    }

    /// Breaks a connection: loses the messages in both directions, and queues a notice for each end.
    #[cold]
    pub(super) fn disconnect(&mut self, one: NodeId, other: NodeId) {
        for (from, to) in [(one, other), (other, one)] {
            self.truncate_link(from, to, 0);
            let Some(notice) = self.reconnect_notice.clone() else { return };
            let kind = notice.kind();
            let content = Content::Input(Input::Message(from, notice));
            self.flights.add((Place::Node(from), Place::Node(to)), kind, digest(&content), None, content);
        }
    }

    /// Breaks the connections of a node that is about to boot again. The node needs no notice, because a boot
    /// implies new connections.
    #[cold]
    pub(super) fn reconnect(&mut self, node: NodeId) {
        for peer in self.peers(node) {
            self.disconnect(node, peer);
            // The break has queued a notice for the booting node too.
            self.truncate_link(peer, node, 0);
        }
    }

    /// Loses what a node has sent on connections that broke without its knowledge, which are those with a
    /// pending notice for it.
    #[cold]
    pub(super) fn lose_sent_on_broken(&mut self, node: NodeId) {
        self.lose_sent_from(node, |_| false);
    }

    /// Also loses the messages that still wait for records, and the early sends behind them, because a
    /// connection has no gaps.
    #[cold]
    pub(super) fn lose_sent_at_crash(&mut self, node: NodeId) {
        self.lose_sent_from(node, |flight| flight.packet.is_none());
    }

    /// Loses the node's messages on each connection from the first one that `is_lost`, and all those on a
    /// broken connection.
    fn lose_sent_from(&mut self, node: NodeId, is_lost: fn(&Flight) -> bool) {
        for peer in self.peers(node) {
            // A pending notice is the first flight of its link. The node has not sent it, so it is kept.
            let notices = usize::from(self.has_pending_notice(node, peer));
            let messages = &self.flights.index.on((Place::Node(node), Place::Node(peer)))[notices..];
            let is_broken = self.has_pending_notice(peer, node);
            let first_lost = if is_broken { Some(0) } else { messages.iter().position(is_lost) };
            if let Some(kept) = first_lost {
                self.truncate_link(node, peer, notices + kept);
            }
        }
    }

    fn peers(&self, node: NodeId) -> Vec<NodeId> {
        let mut peers = self.ids();
        peers.retain(|peer| *peer != node);
        peers
    }

    /// Loses all but the first `kept` flights of a link. A message that waits for records is dropped when it
    /// leaves.
    fn truncate_link(&mut self, from: NodeId, to: NodeId, kept: usize) {
        let link = (Place::Node(from), Place::Node(to));
        while let Some(&Flight { ticket, packet, .. }) = self.flights.index.on(link).get(kept) {
            self.flights.take(link, ticket);
            if let Some(packet) = packet {
                self.emit(Place::Network, StepKind::Dropped { packet, why: Loss::Lost });
            }
        }
    }
}
