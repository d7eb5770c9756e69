//! Finds the step at which a run stops being synchronous: a message between two nodes that are up is lost or
//! late, or a clock is off.
use std::{collections::BTreeMap, time::Duration};

use synod_protocol::{Effect, Loss, Message, Node, NodeId, PacketId, Place, Step, StepKind, Time};

/// Monitors a run of an algorithm that treats a timeout as a crash.
#[derive(Debug)]
pub(super) struct Synchrony {
    /// The longest time that a message may take, with the sync that it waits for.
    bound: Duration,
    now: Time,
    /// The messages that have not left their sender, by step and effect. `in_flight` has those that have left
    /// but not arrived.
    unsent: BTreeMap<(u64, u32), Envelope>,
    in_flight: BTreeMap<PacketId, Envelope>,
    /// Some harnesses do not record packets. Then nothing is known of messages.
    has_packets: bool,
    /// The harness's time and the node's own, at its last step.
    clocks: BTreeMap<NodeId, (Time, Time)>,
    /// The earliest step that was not synchronous, and why.
    first_breach: Option<(u64, String)>,
}

#[derive(Clone, Copy, Debug)]
struct Envelope {
    step: u64,
    at: Time,
    from: NodeId,
    to: NodeId,
    kind: &'static str,
}

impl Synchrony {
    pub(super) fn new(bound: Duration) -> Self {
        Synchrony {
            bound,
            now: Time::ZERO,
            unsent: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            has_packets: false,
            clocks: BTreeMap::new(),
            first_breach: None,
        }
    }

    pub(super) fn add<N: Node>(&mut self, step: &Step<'_, N>) {
        self.now = step.at;
        match (&step.what, step.place) {
            (StepKind::Sent { packet, cause: queued_in, to, .. }, _) => {
                self.has_packets = true;
                // The packet is matched with the first unsent message of its step to this receiver.
                let of_step = (*queued_in, 0)..=(*queued_in, u32::MAX);
                let envelope =
                    self.unsent.extract_if(of_step, |_, envelope| Place::Node(envelope.to) == *to).next();
                self.in_flight.extend(envelope.map(|(_, envelope)| (*packet, envelope)));
            }
            // A message that reaches a crashed node in time was not lost by the network.
            (StepKind::Dropped { packet, why: Loss::Down }, _) => self.arrived(*packet),
            (StepKind::Dropped { packet, .. }, _) => {
                if let Some(envelope) = self.in_flight.remove(packet) {
                    self.record_breach(envelope, "was lost");
                }
            }
            (StepKind::Handled { clock, packet, .. }, Place::Node(id)) => {
                if let Some(packet) = packet {
                    self.arrived(*packet);
                }
                self.check_drift(step.number, id, *clock);
            }
            (
                StepKind::Crashed { .. } | StepKind::Ended { .. } | StepKind::Booted { .. },
                Place::Node(id),
            ) => {
                self.unsent.retain(|_, envelope| envelope.from != id);
                self.clocks.remove(&id);
            }
            _ => {}
        }

        for (effect, index) in step.what.effects().iter().zip(0..) {
            if let (Effect::Send(to, message), Place::Node(from)) = (effect, step.place) {
                let envelope =
                    Envelope { step: step.number, at: step.at, from, to: *to, kind: message.kind() };
                self.unsent.insert((step.number, index), envelope);
            }
        }
    }

    /// Returns the first step that was not synchronous, and why. A message that is overdue at the end of the
    /// run counts as late.
    pub(super) fn finish(mut self) -> Option<(u64, String)> {
        if self.has_packets {
            let open: Vec<_> = self.unsent.values().chain(self.in_flight.values()).copied().collect();
            for envelope in open {
                self.record_if_late(envelope);
            }
        }
        self.first_breach
    }

    fn arrived(&mut self, packet: PacketId) {
        if let Some(envelope) = self.in_flight.remove(&packet) {
            self.record_if_late(envelope);
        }
    }

    fn record_if_late(&mut self, envelope: Envelope) {
        if Duration::from_nanos(self.now.0.saturating_sub(envelope.at.0)) > self.bound {
            self.record_breach(envelope, &format!("took more than {:?}", self.bound));
        }
    }

    fn record_breach(&mut self, Envelope { step, from, to, kind, .. }: Envelope, what: &str) {
        self.keep_earliest(step, format!("the {kind} that {from} sent {to} in step {step} {what}"));
    }

    /// Notes a failure if, since the node's previous step, its clock has gained or lost more than `bound`
    /// against the harness's time.
    fn check_drift(&mut self, step: u64, id: NodeId, clock: Time) {
        let Some((previous_now, previous_clock)) = self.clocks.insert(id, (self.now, clock)) else { return };
        let passed = |from: Time, to: Time| i128::from(to.0) - i128::from(from.0);
        if passed(previous_clock, clock).abs_diff(passed(previous_now, self.now)) > self.bound.as_nanos() {
            self.keep_earliest(
                step,
                format!("the clock of {id} drifted by more than {:?} before step {step}", self.bound),
            );
        }
    }

    fn keep_earliest(&mut self, step: u64, why: String) {
        if self.first_breach.as_ref().is_none_or(|(first_breach, _)| step < *first_breach) {
            self.first_breach = Some((step, why));
        }
    }
}
