//! Decides which messages arrive in a random walk, which is an asynchronous run that draws its actions.
//!
//! Each move of the walk applies one stimulus, such as a timer or a call. The messages that it causes enter
//! `walker.deliverable`, and `deliver_within` delivers them hop by hop. Some go to `walker.held` instead, and
//! may arrive in a later move, when they are stale. The numbers in `style` are the probabilities of these
//! decisions.
//!
//! A held message is still in flight in the cluster. The walk only remembers its address, and may forget it,
//! which loses the message.
use std::hash::Hash;
use std::mem;

use synod_protocol::{NodeId, Place, majority};

use super::Walk;
use super::features::ChangeCounts;
use crate::Draws;
use crate::untimed::{Address, flights::digest};

/// These limits end a move in a cluster that never stops sending.
const MAX_HOPS: u32 = 20;
const MAX_DELIVERIES: u32 = 400;

/// Each kind has its own limit of held messages, so that heartbeats do not crowd out rare kinds.
const MAX_HELD: usize = 64;

/// Beyond this many held messages of a kind, a delivery leaves a copy with a probability that is inversely
/// proportional to their number.
const ENOUGH_COPIES: f64 = 16.0;

/// The largest number of stale replies to one request.
const MAX_STALE_REPLIES: usize = 8;

/// With this probability, a paused broadcast is held entirely. Otherwise the number of its receivers is
/// drawn.
const HOLD_WHOLE_BROADCAST: f64 = 0.6;

/// A message from before a crash is drawn among this many of the latest ones.
const RECENT_PRE_CRASH: usize = 6;

#[derive(Clone)]
pub(super) struct Packet {
    pub(super) address: Address,
    /// A hash of the kind of message.
    kind: u64,
    /// The number of the step that sent the packet. `resume` releases the held packets of one step together,
    /// and skips those with `None`.
    step: Option<u64>,
    /// How often its sender had changed its role or disk when it was sent. Later changes make the packet
    /// stale.
    sender_changes: ChangeCounts,
    receiver_changes: ChangeCounts,
}

impl Packet {
    fn receiver(&self) -> Option<NodeId> {
        node_at(self.address.to)
    }
}

fn node_at(place: Place) -> Option<NodeId> {
    if let Place::Node(id) = place { Some(id) } else { None }
}

#[derive(Clone, Default)]
pub(super) struct HeldMessages {
    /// The messages of each kind, oldest first.
    kinds: Vec<(u64, Vec<Packet>)>,
    /// The messages that nodes sent right before they crashed, oldest first.
    pre_crash: Vec<Packet>,
    /// Pairs of a kind of request and a kind of reply. A reply is whatever a node sent back when it got the
    /// request.
    reply_kinds: Vec<(u64, u64)>,
}

impl HeldMessages {
    pub(super) fn has_pre_crash(&self) -> bool {
        !self.pre_crash.is_empty()
    }

    fn of_kind(&self, kind: u64) -> &[Packet] {
        self.kinds.iter().find(|(other, _)| *other == kind).map_or(&[], |(_, packets)| packets)
    }

    fn add(&mut self, packet: Packet, draws: &mut Draws) {
        if packet.receiver().is_none() {
            return;
        }
        let Some((_, packets)) = self.kinds.iter_mut().find(|(kind, _)| *kind == packet.kind) else {
            return self.kinds.push((packet.kind, vec![packet]));
        };
        if packets.len() == MAX_HELD {
            packets.remove(draws.below(MAX_HELD as u64) as usize);
        }
        packets.push(packet);
    }
}

/// The faults that the latest steps have triggered, and how many more the move may have.
#[derive(Default)]
pub(super) struct PendingFaults {
    /// A node that crashes next, and the last step in which it sent messages.
    crash: Option<(NodeId, u64)>,
    crashes_left: u32,
    /// The nodes that have sent a message, with its kind.
    requests: Vec<(NodeId, u64)>,
    stale_replies_left: u32,
    /// Whether no message is held, apart from those that cross the partition.
    is_network_healthy: bool,
    /// Whether an ambush has ended the move.
    pub(super) is_interrupted: bool,
}

impl PendingFaults {
    pub(super) fn of_a_move() -> PendingFaults {
        PendingFaults { crashes_left: 2, stale_replies_left: 3, ..PendingFaults::default() }
    }

    /// Returns the limits that apply while a restarted node recovers. No step triggers a further crash in
    /// that time.
    pub(super) fn of_a_recovery(is_network_healthy: bool) -> PendingFaults {
        PendingFaults { stale_replies_left: 2, is_network_healthy, ..PendingFaults::default() }
    }
}

/// These methods inject the faults that a node's step triggers.
impl Walk<'_> {
    /// Collects the messages of a node's step, and draws the faults that the step triggers. `cause`
    /// identifies its input for coverage.
    pub(super) fn after_step(&mut self, node: NodeId, cause: &impl Hash) {
        let has_new_role = self.walker.features.after_step(self.cluster, node, cause);
        let first_new = self.walker.deliverable.len();
        self.collect_sent();
        let Some(sent) = self.walker.deliverable.get(first_new..).filter(|sent| !sent.is_empty()) else {
            return;
        };

        // Any message may be a request, to which held replies can be delivered.
        if self.style.stale_replies > 0.0 {
            self.pending.requests.extend(sent.iter().map(|packet| (node, packet.kind)));
            self.pending.requests.dedup();
        }

        // A node that has just changed its role gets an extra chance to crash.
        let crashes = has_new_role && self.draws.chance(self.style.crash_after_new_role);
        if crashes || self.draws.chance(self.style.crash_after_send) {
            self.pending.crash = Some((node, self.cluster.steps()));
        }
        if !self.pending.is_network_healthy {
            let pause_probability = self.style.pause;
            self.limit_broadcast(node, first_new, pause_probability);
        }
    }

    /// Takes over the packets that the cluster has sent since the last call.
    pub(super) fn collect_sent(&mut self) {
        let step = Some(self.cluster.steps());
        for address in self.cluster.newly_sent() {
            let sender_changes = self.walker.features.changes(node_at(address.from));
            let receiver_changes = self.walker.features.changes(node_at(address.to));
            let packet =
                Packet { kind: digest(&address.kind), step, sender_changes, receiver_changes, address };
            // A request normally arrives in the action that sends it. One that is in flight is meant to
            // arrive late, so it is held.
            match packet.address.from {
                Place::Client(_) => self.hold(packet),
                _ => self.walker.deliverable.push(packet),
            }
        }
    }

    /// Holds some of the deliverable messages from index `first_new` on, if they are a broadcast. A paused
    /// broadcast reaches less than a majority, until a later move resumes it. Any other may be cut to the
    /// smallest majority (`style.bare_majority`).
    fn limit_broadcast(&mut self, sender: NodeId, first_new: usize, pause_probability: f64) {
        if pause_probability == 0.0 && self.style.bare_majority == 0.0 {
            return;
        }
        let mut peers: Vec<_> =
            self.walker.deliverable[first_new..].iter().filter_map(Packet::receiver).collect();
        peers.retain(|id| *id != sender);
        peers.sort_unstable();
        peers.dedup();
        if peers.len() < 2 {
            return;
        }

        let peers_for_majority = majority(self.all_nodes.len()) - 1;
        let is_paused = self.draws.chance(pause_probability);
        let reached_peers = if is_paused {
            if self.draws.chance(HOLD_WHOLE_BROADCAST) {
                0
            } else {
                self.draws.below(peers_for_majority as u64) as usize
            }
        } else if self.draws.chance(self.style.bare_majority) {
            peers_for_majority
        } else {
            return;
        };

        self.draws.shuffle(&mut peers);
        let missed = peers.get(reached_peers..).unwrap_or_default();
        let is_missed = |packet: &mut Packet| packet.receiver().is_some_and(|id| missed.contains(&id));
        for packet in self.walker.deliverable.extract_if(first_new.., is_missed) {
            // A broadcast that has reached its majority needs no resuming.
            let step = if is_paused { packet.step } else { None };
            self.walker.held.add(Packet { step, ..packet }, &mut self.draws);
        }
    }

    /// Carries out the crash and the stale replies that `after_step` has prepared.
    fn inject_pending_faults(&mut self) {
        if let Some((node, step)) = self.pending.crash.take()
            && self.pending.crashes_left > 0
        {
            self.pending.crashes_left -= 1;
            let mut set_aside = mem::take(&mut self.walker.deliverable);
            if self.draws.chance(self.style.hold_pre_crash) {
                let is_from_last_step =
                    |packet: &mut Packet| packet.step == Some(step) && packet.receiver().is_some();
                for packet in set_aside.extract_if(.., is_from_last_step) {
                    self.walker.held.pre_crash.push(packet.clone());
                    self.hold(packet);
                }
            }
            // The node crashes, perhaps loses its disk, and boots. The other messages stay aside during its
            // recovery.
            let may_wipe = true;
            self.restart(node, may_wipe);
            self.walker.deliverable.extend(set_aside);
        }

        while let Some((node, request_kind)) = self.pending.requests.pop() {
            if self.pending.stale_replies_left > 0 && self.draws.chance(self.style.stale_replies) {
                self.deliver_stale_replies(node, request_kind);
            }
        }
    }

    /// Answers a node's new request with the held replies to its earlier requests of this kind.
    fn deliver_stale_replies(&mut self, node: NodeId, request_kind: u64) {
        let held = &self.walker.held;
        let kinds = held.reply_kinds.iter().filter(|(kind, _)| *kind == request_kind);
        let replies = kinds.flat_map(|(_, reply)| held.of_kind(*reply));
        let mut replies: Vec<_> = replies.filter(|reply| reply.receiver() == Some(node)).cloned().collect();

        if !replies.is_empty() {
            self.pending.stale_replies_left -= 1;
        }
        self.draws.shuffle(&mut replies);
        for reply in replies.iter().take(MAX_STALE_REPLIES) {
            self.deliver_keeping_copy(reply);
        }
    }
}

/// These methods deliver and hold messages.
impl Walk<'_> {
    /// Delivers the new messages within the group, and those that they cause, until the group is silent. The
    /// group is one side of the partition, or all nodes. A message between two nodes is held if either is
    /// outside the group.
    pub(super) fn deliver_within(&mut self, group: &[NodeId]) {
        let is_inside = |place| node_at(place).is_none_or(|id| group.contains(&id));
        let mut deliveries = 0;
        let mut is_paused = false;
        let mut postponed = Vec::new();
        self.inject_pending_faults();

        // Each hop delivers, in random order, what the previous hop sent.
        for _ in 0..MAX_HOPS {
            if self.walker.deliverable.is_empty() || deliveries > MAX_DELIVERIES {
                break;
            }
            self.draws.shuffle(&mut self.walker.deliverable);
            for packet in mem::take(&mut self.walker.deliverable) {
                let Address { from, to, .. } = packet.address;
                let is_slow = self.is_slow(&packet);
                let is_cut = self.pending.is_interrupted || !is_inside(from) || !is_inside(to);
                if is_paused || (from == to && is_slow) {
                    // A node's message to itself is never held. It only waits for the next move.
                    postponed.push(packet);
                } else if from != to && packet.receiver().is_some() && (is_slow || is_cut) {
                    self.hold(packet);
                } else {
                    deliveries += 1;
                    let kind = packet.kind;
                    self.deliver_new(packet);
                    if let (Place::Node(sender), Place::Node(receiver)) = (from, to) {
                        self.spring_ambush(kind, sender, receiver);
                    }
                    self.inject_pending_faults();
                    is_paused = self.style.interleave > 0.0 && self.draws.chance(self.style.interleave);
                }
            }
        }

        // If a limit ended the loop, some messages are still undelivered.
        self.hold_deliverable();
        self.walker.deliverable.extend(postponed);
    }

    /// Draws whether a packet misses this move.
    fn is_slow(&mut self, packet: &Packet) -> bool {
        let may_be_slow = !self.pending.is_network_healthy && packet.receiver().is_some();
        may_be_slow && self.draws.chance(self.style.hold_probability(packet.kind))
    }

    /// Holds the deliverable messages between nodes. A node's messages to itself stay deliverable, because it
    /// may not work without them.
    pub(super) fn hold_deliverable(&mut self) {
        let is_between_nodes =
            |packet: &mut Packet| packet.receiver().is_some() && packet.address.from != packet.address.to;
        for packet in self.walker.deliverable.extract_if(.., is_between_nodes) {
            self.walker.held.add(packet, &mut self.draws);
        }
    }

    fn hold(&mut self, packet: Packet) {
        self.walker.held.add(packet, &mut self.draws);
    }

    /// Delivers a packet for the first time. The walk may hold a copy, and may follow up with an older packet
    /// that this one has overtaken.
    fn deliver_new(&mut self, packet: Packet) {
        let Address { from, to, .. } = packet.address;
        if from == to || packet.receiver().is_none() {
            let leaves_copy = false;
            return self.deliver(&packet, leaves_copy);
        }

        let held = self.walker.held.of_kind(packet.kind).len() as f64;
        // Both the style of this walk and the fault model must allow duplicates.
        let may_duplicate = self.style.copies && self.cluster.can_duplicate();
        let leaves_copy = may_duplicate && self.draws.chance((ENOUGH_COPIES / (held + 1.0)).min(1.0));
        self.deliver(&packet, leaves_copy);

        if self.draws.chance(self.style.overtaking) {
            let older =
                self.walker.held.of_kind(packet.kind).iter().rev().filter(|older| older.address.to == to);
            // Deliver one of the three newest held messages of this kind for the same receiver, which thus
            // arrives out of order.
            if let Some(older) = older.take(1 + self.draws.below(3) as usize).last().cloned() {
                self.deliver_keeping_copy(&older);
            }
        }
        if leaves_copy {
            self.hold(Packet { step: None, ..packet });
        }
    }

    fn deliver_keeping_copy(&mut self, packet: &Packet) {
        let leaves_copy = true;
        self.deliver(packet, leaves_copy);
    }

    /// Delivers a packet, and learns which kinds of message answer it. With `leaves_copy`, a copy stays in
    /// flight if the fault model has duplicates.
    fn deliver(&mut self, packet: &Packet, leaves_copy: bool) {
        self.cluster.deliver(Address { again: leaves_copy, ..packet.address.clone() });
        let Some(receiver) = packet.receiver() else { return };
        let features = &self.walker.features;
        let sender_changes_in_flight =
            features.changes(node_at(packet.address.from)).since(packet.sender_changes);
        let receiver_changes_in_flight = features.changes(Some(receiver)).since(packet.receiver_changes);

        let first_new = self.walker.deliverable.len();
        self.after_step(receiver, &(packet.kind, sender_changes_in_flight, receiver_changes_in_flight));

        for reply in &self.walker.deliverable[first_new..] {
            let kinds = (packet.kind, reply.kind);
            if reply.address.to == packet.address.from && !self.walker.held.reply_kinds.contains(&kinds) {
                self.walker.held.reply_kinds.push(kinds);
            }
        }
    }

    /// Delivers a held message, and returns its receiver. The kind is drawn first, so that rare kinds get
    /// their turn.
    pub(super) fn deliver_old(&mut self) -> Option<NodeId> {
        let kinds = &mut self.walker.held.kinds;
        kinds.retain(|(_, packets)| !packets.is_empty());
        let weighted_pick = self.style.choose(kinds.iter().map(|(kind, _)| *kind), &mut self.draws)?;
        let (_, packets) = &mut kinds[weighted_pick];
        let window_sizes = 8;
        let packet = packets.remove(draw_recent_index(packets.len(), window_sizes, &mut self.draws)?);

        let leaves_copy = self.cluster.can_duplicate() && self.draws.chance(0.3);
        self.deliver(&packet, leaves_copy);
        let receiver = packet.receiver();
        if leaves_copy {
            self.hold(Packet { step: None, ..packet });
        }
        receiver
    }

    /// Delivers one of the latest messages that were sent right before a crash, and returns its receiver.
    pub(super) fn deliver_pre_crash(&mut self) -> Option<NodeId> {
        let packets = &mut self.walker.held.pre_crash;
        let newer = self.draws.below(packets.len().min(RECENT_PRE_CRASH) as u64) as usize;
        let packet = packets.remove(packets.len().checked_sub(newer + 1)?);
        self.deliver_keeping_copy(&packet);
        packet.receiver()
    }

    /// Makes the held messages of a recent step deliverable again, and returns their sender.
    pub(super) fn resume(&mut self) -> Option<NodeId> {
        let held = self.walker.held.kinds.iter().flat_map(|(_, packets)| packets);
        let mut steps: Vec<u64> = held.filter_map(|packet| packet.step).collect();
        steps.sort_unstable();
        steps.dedup();
        let window_sizes = 4;
        let step = Some(steps[draw_recent_index(steps.len(), window_sizes, &mut self.draws)?]);

        let first_new = self.walker.deliverable.len();
        for (_, packets) in &mut self.walker.held.kinds {
            self.walker.deliverable.extend(packets.extract_if(.., |packet| packet.step == step));
        }

        let Address { from, to, .. } = self.walker.deliverable[first_new].address;
        let sender = node_at(from).or(node_at(to))?;
        let pause_probability = 0.0;
        self.limit_broadcast(sender, first_new, pause_probability);
        Some(sender)
    }
}

/// Draws an index below `len`, with a bias to the end. With 3 `window_sizes`, it is among the last 1, 2 or 4,
/// with equal probability.
fn draw_recent_index(len: usize, window_sizes: u64, draws: &mut Draws) -> Option<usize> {
    let window = len.min(1 << draws.below(window_sizes));
    len.checked_sub(1 + draws.below(window as u64) as usize)
}
