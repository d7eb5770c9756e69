//! Runs the nodes of an `UntimedCluster`, which is driven by a list of actions (deliver, crash, boot) instead
//! of a queue of timed events.
//!
//! An output (message or reply) is in flight at once, but gets its packet id only when it leaves its node. It
//! leaves after the disk records before it are synced, and the cluster syncs lazily, such as when the output
//! is delivered. An early send waits for no record.
use std::{borrow::Cow, mem::discriminant};

use synod_protocol::{
    Answer, Durable, Effect, Effects, Event, Input, Loss, Message, Node, NodeId, Observer, PacketId, Place,
    StepKind,
};

use super::{ArmedTimer, NodeHost, PendingOutput, UntimedCluster, node_index};
use crate::assertion::{describe_input, panic_violation};
use crate::untimed::Address;
use crate::untimed::flights::{Content, Flight, digest};
use crate::{Draws, Site};
use synod_protocol_harness::panics::{Panic, catch_node_panic};

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    /// Removes a packet from the network, and returns its metadata and its content. If the packet still waits
    /// for the disk of its sender, that node syncs and sends it first.
    fn take_from_network(&mut self, address: &Address) -> Option<(Flight, Content<N>)> {
        let Flight { ticket, packet, .. } = self.flights.index.find(address)?;
        let ticket = *ticket;
        if let (None, Place::Node(sender)) = (packet, address.from) {
            // Tickets number the flights in ascending order, so all earlier outputs of the sender leave too.
            self.release_outputs(sender, &|waiting| waiting.ticket <= ticket);
        }
        self.flights.take((address.from, address.to), ticket)
    }

    pub(super) fn lose(&mut self, address: &Address) {
        if let Some(packet) = self.take_from_network(address).and_then(|(flight, _)| flight.packet) {
            self.emit(Place::Network, StepKind::Dropped { packet, why: Loss::Lost });
        }
    }

    pub(super) fn deliver(&mut self, address: &Address) {
        let link = (address.from, address.to);
        let Some((flight, content)) = self.take_from_network(address) else { return };
        let Some(packet) = flight.packet else { return };

        // A duplicate stays in flight.
        if address.again {
            let duplicate = self.new_packet();
            self.emit(Place::Network, StepKind::Duplicated { packet, twin: duplicate });
            if flight.is_early {
                self.flights.add_early(link, flight.kind, duplicate, content.clone());
            } else {
                self.flights.add(link, flight.kind, flight.digest, Some(duplicate), content.clone());
            }
            self.set_sender_disk(link, flight.disk);
        }

        match (address.to, content) {
            // If a replaced disk has booted again, two processes have the sender's id. The receiver may fence
            // one off by its disk number.
            (Place::Node(to), Content::Input(input)) if self.is_fenced(to, flight.disk, &input) => {
                self.emit(Place::Network, StepKind::Dropped { packet, why: Loss::Lost });
            }
            (Place::Node(to), Content::Input(input)) => {
                // If this is a request, its call may take effect from now on.
                self.mark_call_reached(&input);
                self.handle(to, Some(packet), &input);
            }
            (Place::Client(name), Content::Answer(caller, Answer::Done(response))) => {
                // The response completes the client's open call.
                self.returned(name, packet, caller, response);
            }
            _ => {}
        }
    }

    /// Lets a node handle one input, unless it is down, and carries out the effects. A panic of the node
    /// fails the run.
    pub(super) fn handle(&mut self, id: NodeId, packet: Option<PacketId>, input: &Input<N>) {
        self.prepare_choices(id);
        let Some(node) = &mut self.nodes[node_index(id)] else { return };
        let clock = self.hosts[node_index(id)].clock(id, self.now, N::clock_bound(&self.config));

        let effects = &mut self.effects;
        // All nodes share this buffer of effects, so it must be told whose step follows.
        effects.set_place(id);
        let view = catch_node_panic(|| {
            effects.step(clock, node, input);
            node.view()
        });
        self.report_choices(id);

        let view = match view {
            Ok(view) => view,
            Err(assertion) => {
                return self.assertion_failed(id, Some(&describe_input(&self.observer, input)), assertion);
            }
        };

        let mut effects = std::mem::take(&mut self.effects);
        let list = effects.as_slice().into();
        let what = StepKind::Handled { clock, packet, input: Cow::Borrowed(input), effects: list, view };
        let cause = self.emit(Place::Node(id), what);
        self.execute_effects(id, cause, &mut effects);
        self.effects = effects;
    }

    pub(super) fn boot(&mut self, id: NodeId) {
        self.prepare_choices(id);
        // A synchronised clock may be behind, but cannot be negative. Time starts at the maximum error, so
        // that no clock is stuck at zero.
        let max_clock_error = N::clock_bound(&self.config);
        self.now = self.now.max(synod_protocol::Time::ZERO.after(max_clock_error.unwrap_or_default()));

        let host = &mut self.hosts[node_index(id)];
        // Restart the clock with a new disk, as on a real node, so that an algorithm cannot use its reading
        // to tell the disks apart.
        let has_replaced_disk = host.wipes > 0;
        if has_replaced_disk {
            host.clock_origin = self.now;
        }

        let records = host.synced;
        let durable = host.durable.clone();
        let effects = &mut self.effects;
        let config = &self.config;
        let clock = host.clock(id, self.now, max_clock_error);
        // The node can read its disk's number, which is the count of its disk replacements.
        effects.set_disk(host.wipes);
        let booted = catch_node_panic(|| {
            let node = effects.boot(clock, id, config, durable.clone());
            let view = node.view();
            (node, view)
        });
        self.report_choices(id);

        let (node, view) = match booted {
            Ok(booted) => booted,
            Err(assertion) => return self.assertion_failed(id, None, assertion),
        };
        self.nodes[node_index(id)] = Some(node);

        let mut effects = std::mem::take(&mut self.effects);
        let list = effects.as_slice().into();
        let what = StepKind::Booted { clock, records, effects: list, view, durable: Some(&durable) };
        let cause = self.emit(Place::Node(id), what);
        self.execute_effects(id, cause, &mut effects);
        self.effects = effects;
    }

    /// Seeds the random choices of the node's next step, and forces those whose values the list of actions
    /// specifies.
    fn prepare_choices(&mut self, id: NodeId) {
        let (seed, pinned) = self.random_choices.of_step(id);
        self.effects.seed_choices(seed);
        self.effects.dictate_choices(pinned);
    }

    /// Records and emits the random choices that the node has made in its step, if any.
    fn report_choices(&mut self, id: NodeId) {
        if !self.effects.choices().is_empty() {
            let choices = self.effects.choices().to_vec();
            self.random_choices.chose(id, &choices, self.effects.choice_seed());
            self.emit(Place::Node(id), StepKind::Chose { choices: choices.into() });
        }
    }

    pub(super) fn assertion_failed(&mut self, id: NodeId, input: Option<&str>, panic: Panic) {
        self.failure.get_or_insert(panic_violation(id, self.now, input, panic));
    }

    /// Carries out the effects of the step whose number is `cause`.
    fn execute_effects(&mut self, id: NodeId, cause: u64, effects: &mut Effects<N>) {
        // A guided search collects the kinds of effects, to recognise rare steps.
        if let Some(kinds) = &mut self.effect_kinds {
            *kinds |= effects.as_slice().iter().fold(0, |kinds, effect| kinds | kind_bit(effect));
        }

        let (effects, is_early) = effects.drain_with_early();
        for (effect, effect_index) in effects.zip(0..) {
            let host = &mut self.hosts[node_index(id)];
            match effect {
                Effect::Send(to, message) => {
                    self.send_message(id, cause, effect_index, to, message, is_early(effect_index));
                }
                Effect::Reply(caller, answer) => {
                    // Actions refer to a client by a name that stays when the client gets a new id. A node
                    // that calls others has none.
                    let name = self.names.get(&caller.client).copied().unwrap_or(caller.client);
                    let content = Content::Answer(caller, answer);
                    self.queue_output(id, cause, effect_index, Place::Client(name), Address::ANSWER, content);
                }
                Effect::Persist(record) => host.unsynced.push_back(record),
                Effect::SetTimer(timer, after) => {
                    // An action fires the timer at the start of its range. The fault-free end of a run needs
                    // jitter, and uses a pseudo-random delay that is derived from the numbers of the step and
                    // the effect.
                    let delay = Draws::new(0, Site::Timer, cause, effect_index.into()).within(&after);
                    let armed =
                        ArmedTimer { earliest: self.now.after(after.start), jittered: self.now.after(delay) };
                    host.timers.insert(timer, armed);
                }
                Effect::CancelTimer(timer) => {
                    host.timers.remove(&timer);
                }
                Effect::Event(_) => {}
            }
        }

        if self.has_connections() {
            // On links like TCP, the node may have sent on a connection that broke without its knowledge.
            self.lose_sent_on_broken(id);
        }
        // Outputs that wait for no record leave now.
        let synced = self.hosts[node_index(id)].synced;
        self.release_outputs(id, &|waiting| waiting.after_records <= synced);
    }

    /// Puts a message in flight. `effect` is its index among the effects of step `cause`.
    fn send_message(
        &mut self,
        id: NodeId,
        cause: u64,
        effect: u32,
        to: NodeId,
        message: N::Message,
        is_early: bool,
    ) {
        let disk_number = self.hosts[node_index(id)].wipes;
        let kind = message.kind();
        let to = Place::Node(to);
        let content = Content::Input(Input::Message(id, message));

        if is_early {
            let packet = self.new_packet();
            let link = (Place::Node(id), to);
            // On a connection an early send overtakes nothing, so an address must not prefer it to an equal,
            // older message.
            if self.connection(&Address::new(link.0, to, kind)).is_some() {
                self.flights.add(link, kind, digest(&content), Some(packet), content);
            } else {
                self.flights.add_early(link, kind, packet, content);
            }
            self.emit(Place::Node(id), StepKind::Sent { packet, to, cause, effect });
        } else {
            self.queue_output(id, cause, effect, to, kind, content);
        }

        // The message may outlast its sender's disk, so it carries that disk's number for fencing.
        self.set_sender_disk((Place::Node(id), to), disk_number);
    }

    /// Adds an output that leaves once all records written so far are durable. `effect` is its index among
    /// the effects of step `cause`.
    fn queue_output(
        &mut self,
        id: NodeId,
        cause: u64,
        effect: u32,
        to: Place,
        kind: &'static str,
        content: Content<N>,
    ) {
        let link = (Place::Node(id), to);
        let packet_id = None;
        let ticket = self.flights.add(link, kind, digest(&content), packet_id, content);
        let host = &mut self.hosts[node_index(id)];
        let after_records = host.written();
        host.waiting.push_back(PendingOutput { link, ticket, after_records, cause, effect });
    }

    /// Lets outputs of a node leave, oldest first, as long as `may_leave` says so, and syncs the records that
    /// they wait for. Outputs keep their order, so that one can only leave after those before it.
    fn release_outputs(&mut self, id: NodeId, may_leave: &dyn Fn(&PendingOutput) -> bool) {
        while let Some(output) = self.hosts[node_index(id)].waiting.pop_front_if(|waiting| may_leave(waiting))
        {
            self.sync(id, output.after_records);
            let packet = self.new_packet();
            let PendingOutput { link, ticket, cause, effect, .. } = output;
            let (_, receiver) = link;
            if let Some(flight) = self.flights.index.get_mut(link, ticket) {
                flight.packet = Some(packet);
                let flight = *flight;
                // The link has the client's name in the list of actions, but the step must report its id.
                let to = match self.flights.content(&flight) {
                    Some(Content::Answer(caller, _)) => Place::Client(caller.client),
                    _ => receiver,
                };
                self.emit(Place::Node(id), StepKind::Sent { packet, to, cause, effect });
            } else {
                // The connection of this message broke while the message waited.
                self.emit(Place::Node(id), StepKind::Sent { packet, to: receiver, cause, effect });
                self.emit(Place::Network, StepKind::Dropped { packet, why: Loss::Lost });
            }
        }
    }

    /// Makes the first `records` records durable.
    fn sync(&mut self, id: NodeId, records: u64) {
        let host = &mut self.hosts[node_index(id)];
        if records <= host.synced {
            return;
        }
        let count = (records - host.synced) as usize;
        for record in host.unsynced.drain(..count) {
            host.durable.apply(&record);
        }
        host.synced = records;
        self.emit(Place::Node(id), StepKind::Synced { records });
    }

    /// Crashes a node. Every output that waits for no lost record is sent, because an undelivered output is
    /// equivalent to an unsent one. So the number of lost records fully describes the crash.
    pub(super) fn crash(&mut self, id: NodeId, lost_records: u64) {
        let host = &self.hosts[node_index(id)];
        let records = host.written() - lost_records.min(host.unsynced.len() as u64);
        self.release_outputs(id, &|waiting| waiting.after_records <= records);
        self.sync(id, records);
        if self.has_connections() {
            // A connection has no gaps, so the early sends behind an unsent message are lost with it.
            self.lose_sent_at_crash(id);
        }

        let host = &mut self.hosts[node_index(id)];
        host.unsynced.clear();
        host.timers.clear();
        for PendingOutput { link, ticket, .. } in std::mem::take(&mut host.waiting) {
            self.flights.take(link, ticket);
        }
        self.nodes[node_index(id)] = None;
        self.emit(Place::Node(id), StepKind::Crashed { records });
    }

    /// Replaces the disk of a node that is down. First, every node that was wiped earlier syncs its records.
    /// This models an operator who waits until those nodes have rejoined durably, so that a later crash
    /// cannot undo that.
    pub(super) fn wipe(&mut self, id: NodeId) {
        for other in self.ids() {
            let host = &self.hosts[node_index(other)];
            if host.wipes > 0 {
                self.sync(other, host.written());
                self.release_outputs(other, &|_| true);
            }
        }

        let host = &mut self.hosts[node_index(id)];
        let empty = NodeHost::empty(host.wipes + 1);
        // The old disk is kept, because a later action may boot it again.
        self.replaced = Some((id, std::mem::replace(host, empty)));
        self.emit(Place::Node(id), StepKind::Wiped);
    }
}

/// Hashes the kind of an effect to one of 64 bits, which the guided search observes. Timers are left out,
/// because nodes set them in almost every step.
fn kind_bit<N: Node>(effect: &Effect<N>) -> u64 {
    let kind = match effect {
        Effect::Send(_, message) => digest(&message.kind()),
        Effect::Event(event) => digest(&event.name()),
        Effect::Persist(record) => digest(&discriminant(record)),
        Effect::Reply(_, answer) => !digest(&discriminant(answer)),
        Effect::SetTimer(..) | Effect::CancelTimer(_) => return 0,
    };
    1 << (kind % 64)
}
