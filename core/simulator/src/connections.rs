//! Links like TCP, for nodes that ask for them ([`Node::reconnected`](synod_protocol::Node::reconnected)).
//!
//! Packets travel as on any link, so delays, clogs, bandwidth and priorities apply. The receiving side holds
//! a packet back until all earlier messages were handled. A packet that is lost breaks its connection.
//!
//! After a break, each end gets a notice: a message from the simulator that reports the new connection. A
//! message normally leaves only after its sender's earlier disk records are durable. An early send does not
//! wait, but still keeps its position in the connection.
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use synod_protocol::{Loss, NodeId, PacketId, Time, Violation};

use crate::cluster::{Input, Packet, Payload};
use crate::draw::nanos;
use crate::engine::{Engine, Event, node_index};
use crate::network::Delivery;

/// A connection that is younger than this retransmits a lost packet instead of breaking. Otherwise a lossy
/// link would do nothing but reconnect.
const RETRANSMITS_FOR: Duration = Duration::from_secs(1);
/// The delay of a retransmitted packet.
const RETRANSMISSION: Duration = Duration::from_millis(20);
/// The time from a break to the first attempt to connect, and between further attempts.
const RETRIES_AFTER: Duration = Duration::from_millis(20);
/// The least time between two connections of the same nodes.
const BACKOFF: Duration = Duration::from_millis(200);

/// The step that asked for a message, and the index of the effect. This is the order of a connection.
type Position = (u64, u32);

#[derive(Clone)]
pub(crate) struct Connections {
    /// The kind of the message that reports a new connection.
    notice: &'static str,
    ends: Ends,
    /// The packets that have arrived and wait for their turn.
    pub(crate) held: BTreeMap<PacketId, Payload>,
}

/// The ends of all connections.
#[derive(Clone)]
struct Ends {
    nodes: usize,
    ends: Vec<End>,
    /// The sender and the receiver of each packet that belongs to a current connection.
    routes: BTreeMap<PacketId, (NodeId, NodeId)>,
}

/// One node's end of its connection to one peer.
#[derive(Clone, Default)]
struct End {
    /// The messages that the peer has yet to handle, oldest first. A message has no packet while it waits for
    /// records.
    unhandled: VecDeque<(Position, Option<PacketId>)>,
    /// The connection broke, and the node has not been notified.
    is_broken: bool,
    /// The peer must be notified before this end is. An untimed replay records notices but not breaks, so it
    /// would mistake two consecutive notices at one end for two separate breaks.
    awaits_peer_notice: bool,
    /// The queue has an attempt to connect this end.
    is_connect_queued: bool,
    /// The time of the node's last notice.
    connected_at: Time,
    /// The number of that step.
    connected_in_step: u64,
}

impl Ends {
    fn at(&mut self, node: NodeId, peer: NodeId) -> &mut End {
        &mut self.ends[node_index(node) * self.nodes + node_index(peer)]
    }

    /// Gives a message its place in the connection, or its packet. Returns `false` if its connection has
    /// broken.
    fn enqueue(&mut self, from: NodeId, to: NodeId, position: Position, packet: Option<PacketId>) -> bool {
        let end = self.at(from, to);
        let (cause, _) = position;
        // A message from a step before the sender's last notice belongs to the previous connection.
        if end.is_broken || cause < end.connected_in_step {
            return false;
        }

        // Fill the slot that `reserve` has kept for this message, or else insert a new one in order.
        match end.unhandled.binary_search_by_key(&position, |(position, _)| *position) {
            Ok(index) => end.unhandled[index].1 = packet,
            Err(index) => end.unhandled.insert(index, (position, packet)),
        }
        if let Some(packet) = packet {
            self.routes.insert(packet, (from, to));
        }
        true
    }

    /// Returns the packet that the receiver may handle next.
    fn next(&mut self, from: NodeId, to: NodeId) -> Option<PacketId> {
        let &(_, first) = self.at(from, to).unhandled.front()?;
        // The receiver may handle a message of a new connection only after its own notice.
        if self.at(to, from).is_broken { None } else { first }
    }

    /// Breaks a connection, and returns the packets that are lost with it.
    fn disconnect(&mut self, one: NodeId, other: NodeId) -> Vec<PacketId> {
        let was_one_broken = self.at(one, other).is_broken;
        let was_other_broken = self.at(other, one).is_broken;

        let mut lost = Vec::new();
        for (node, peer, was_node_broken, was_peer_broken) in
            [(one, other, was_one_broken, was_other_broken), (other, one, was_other_broken, was_one_broken)]
        {
            let end = self.at(node, peer);
            // The peer was already notified of the previous break, and this end was not.
            end.awaits_peer_notice |= was_node_broken && !was_peer_broken;
            end.is_broken = true;
            lost.extend(end.unhandled.drain(..).filter_map(|(_, packet)| packet));
        }

        for packet in &lost {
            self.routes.remove(packet);
        }
        lost
    }

    fn connect(&mut self, node: NodeId, peer: NodeId, now: Time, step: u64) {
        self.at(peer, node).awaits_peer_notice = false;
        let end = self.at(node, peer);
        end.is_broken = false;
        end.awaits_peer_notice = false;
        end.connected_at = now;
        end.connected_in_step = step;
    }
}

impl Connections {
    pub(crate) fn new(notice: &'static str, nodes: u32) -> Box<Self> {
        let nodes = nodes as usize;
        let ends = Ends { nodes, ends: vec![End::default(); nodes * nodes], routes: BTreeMap::new() };
        Box::new(Connections { notice, ends, held: BTreeMap::new() })
    }

    /// Keeps the place of a message that waits for records, so that no early send overtakes it.
    #[cold]
    pub(crate) fn reserve(&mut self, from: NodeId, to: NodeId, position: Position) {
        if from != to && (1..=self.ends.nodes).contains(&(to.0 as usize)) {
            self.ends.enqueue(from, to, position, None);
        }
    }
}

impl Engine<'_> {
    /// Puts a packet on its connection. Returns `false` if the packet is lost, because that connection has
    /// broken.
    #[cold]
    pub(crate) fn enter_connection(
        &mut self,
        (from, to): (NodeId, NodeId),
        position: Position,
        packet: Packet,
    ) -> bool {
        let Some(connections) = &mut self.connections else { return true };
        let kind = self.cluster.kind(packet.payload);
        if kind == connections.notice {
            let message = format!(
                "{from} sends {to} a {kind}: give the message of `Node::reconnected` a kind of its own"
            );
            // The stream of steps keeps the violation, which ends the run.
            self.stream.fail(Violation::new("Only the harness reports a reconnection", message));
        }

        let is_open = connections.ends.enqueue(from, to, position, Some(packet.id));
        if !is_open {
            self.drop_packet(packet, Loss::Partitioned);
        }
        is_open
    }

    /// Adjusts the drawn fate of a packet: a connection never duplicates, and a young one retransmits what it
    /// loses. A packet that is `Carried` arrives `after` that many nanoseconds.
    #[cold]
    pub(crate) fn delivery_on_connection(&mut self, from: NodeId, to: NodeId, drawn: Delivery) -> Delivery {
        let Some(connections) = &mut self.connections else { return drawn };
        let is_young = self.now - connections.ends.at(from, to).connected_at < RETRANSMITS_FOR;
        match drawn {
            Delivery::Carried { after, .. } => Delivery::Carried { after, duplicate_after: None },
            Delivery::Lost if is_young => {
                Delivery::Carried { after: nanos(RETRANSMISSION), duplicate_after: None }
            }
            Delivery::Lost => Delivery::Lost,
        }
    }

    /// Returns whether a node that is up may handle this packet now. If not, the packet is held back, or lost
    /// with its connection.
    #[cold]
    pub(crate) fn admit_in_order(&mut self, packet: Packet, from: NodeId, to: NodeId) -> bool {
        let Some(connections) = &mut self.connections else { return true };
        if from == to {
            return true;
        }

        // The packet has no route if its connection broke while it was in flight.
        if !connections.ends.routes.contains_key(&packet.id) {
            self.drop_packet(packet, Loss::Lost);
            return false;
        }
        // An earlier message is still outstanding, or the receiver awaits its notice.
        if connections.ends.next(from, to) != Some(packet.id) {
            connections.held.insert(packet.id, packet.payload);
            return false;
        }

        connections.ends.routes.remove(&packet.id);
        connections.ends.at(from, to).unhandled.pop_front();
        self.release_next(from, to);
        true
    }

    /// Lets the next packet of a connection arrive again, if it was held back.
    fn release_next(&mut self, from: NodeId, to: NodeId) {
        if let Some(connections) = &mut self.connections
            && let Some(id) = connections.ends.next(from, to)
            && let Some(payload) = connections.held.remove(&id)
        {
            self.queue.push(self.now, Event::Message(Packet { id, payload }, from, to));
        }
    }

    /// Breaks the connection of a packet that was lost, if the packet belongs to a current one.
    #[cold]
    pub(crate) fn break_connection_of(&mut self, packet: PacketId) {
        if let Some(connections) = &self.connections
            && let Some(&(from, to)) = connections.ends.routes.get(&packet)
        {
            self.break_connection(from, to);
        }
    }

    /// Breaks all connections of a node. Both ends of each get a notice.
    #[cold]
    pub(crate) fn disconnect(&mut self, node: NodeId) {
        for peer in (1..=self.config.nodes).map(NodeId).filter(|peer| *peer != node) {
            self.break_connection(node, peer);
        }
    }

    /// Replaces all connections of a node that restarts. Only its peers get a notice, because a boot implies
    /// new connections.
    #[cold]
    pub(crate) fn reconnect_at_boot(&mut self, node: NodeId) {
        for peer in (1..=self.config.nodes).map(NodeId).filter(|peer| *peer != node) {
            self.break_connection(node, peer);
            if let Some(connections) = &mut self.connections {
                let next_step = self.stream.number();
                connections.ends.connect(node, peer, self.now, next_step);
            }
        }
    }

    fn break_connection(&mut self, one: NodeId, other: NodeId) {
        let Some(connections) = &mut self.connections else { return };
        // A packet that is still travelling is dropped when it arrives.
        let lost = connections.ends.disconnect(one, other).into_iter();
        let lost: Vec<_> =
            lost.filter_map(|id| Some(Packet { id, payload: connections.held.remove(&id)? })).collect();

        for (node, peer) in [(one, other), (other, one)] {
            if !std::mem::replace(&mut connections.ends.at(node, peer).is_connect_queued, true) {
                self.queue.push(self.now.after(RETRIES_AFTER), Event::Connect(node, peer));
            }
        }

        for packet in lost {
            self.drop_packet(packet, Loss::Lost);
        }
    }

    /// Notifies a node that it has a new connection to its peer, or tries again later.
    #[cold]
    pub(crate) fn connect(&mut self, node: NodeId, peer: NodeId) {
        // A node that is paused or busy gets the notice when it handles its backlog.
        if self.stalls.is_any() && self.must_queue(node) {
            return self.hold(node, Event::Connect(node, peer));
        }

        let Some(connections) = &mut self.connections else { return };
        let cuts = &self.links.cuts;
        let is_reachable = [(node, peer), (peer, node)]
            .into_iter()
            .all(|(from, to)| self.servers[node_index(from)].is_up && !cuts.is_cut(from, to));
        let end = connections.ends.at(node, peer);
        // Retry while a node is down or the link is cut, while the peer must be notified first, or while the
        // previous connection is younger than the backoff.
        if end.is_broken && (!is_reachable || end.awaits_peer_notice || self.now - end.connected_at < BACKOFF)
        {
            self.queue.push(self.now.after(RETRIES_AFTER), Event::Connect(node, peer));
            return;
        }

        end.is_connect_queued = false;
        // The end is no longer broken if its node has rebooted since this event was queued.
        if end.is_broken {
            let next_step = self.stream.number();
            connections.ends.connect(node, peer, self.now, next_step);
            self.release_next(peer, node);
            self.handle(node, Input::Reconnected(peer));
        }
    }
}
