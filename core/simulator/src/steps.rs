//! Delivers inputs to nodes, and executes their effects.
//!
//! Outputs (messages and replies) wait until the node's earlier disk records are fsynced, except for early
//! sends.
//!
//! The event loop calls `message_arrives`, `request_arrives` and `timer_due`. If the node is paused or slow
//! (`stalls`), they hold the event for later. Otherwise `handle` runs one step.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::{Caller, Loss, NodeId, Time};

use crate::cluster::{Cluster, Effect, Input, Packet, Payload, StepContext, TimerId};
use crate::crashes::{CrashDraw, CrashPoint};
use crate::draw::{DrawRange, Draws, Site};
use crate::engine::{Engine, Event, node_index};
use crate::server::{Output, Receiver};
use crate::stored::DrawId;

/// The ids of timers are not freed while there are fewer than this.
pub(crate) const MIN_TIMER_LIMIT: u32 = 256;

impl<'a> Engine<'a> {
    #[inline]
    pub(crate) fn message_arrives(&mut self, packet: Packet, from: NodeId, to: NodeId) {
        if self.stalls.is_any() && self.must_queue(to) {
            return self.hold(to, Event::Message(packet, from, to));
        }
        if self.links.cuts.is_any() && self.links.cuts.is_cut(from, to) {
            return self.drop_packet(packet, Loss::Partitioned);
        }
        if !self.is_up(to) {
            return self.drop_packet(packet, Loss::Down);
        }

        // On links like TCP, a packet is held back until all earlier ones were handled.
        if self.connections.is_none() || self.admit_in_order(packet, from, to) {
            self.counts.delivered += 1;
            self.handle(to, Input::Packet(packet));
        }
    }

    #[inline(never)]
    pub(crate) fn request_arrives(&mut self, packet: Packet, caller: Caller) {
        let to = caller.via;
        if self.stalls.is_any() && self.must_queue(to) {
            return self.hold(to, Event::Request(packet, caller));
        }

        // The client's open call has one request less in flight, and may take effect from now on if the node
        // is up.
        self.count_request_arrival(caller, self.is_up(to));
        if !self.is_up(to) {
            return self.drop_packet(packet, Loss::Down);
        }
        self.counts.delivered += 1;
        self.handle(to, Input::Packet(packet));
    }

    #[inline(never)]
    pub(crate) fn timer_due(&mut self, id: NodeId, timer: TimerId) {
        if self.stalls.is_any() && self.must_queue(id) {
            return self.hold_timer(id, timer);
        }
        let Some(alarm) = self.servers[node_index(id)].timers.alarm(timer) else { return };
        // A timer that was postponed since this event was queued is not due, and is queued again.
        let is_due = alarm.ring(self.now, &mut self.queue, || Event::Timer(id, timer));
        if is_due {
            self.counts.timers += 1;
            self.handle(id, Input::Timer(timer));
        }
    }

    /// Borrows the nodes together with the context for one step of this node.
    #[inline]
    fn context(&mut self, id: NodeId, clock: Time) -> (&mut (dyn Cluster + 'a), StepContext<'_>) {
        let choice_seed = &mut self.servers[node_index(id)].choice_seed;
        (&mut self.cluster, StepContext { id, now: self.now, clock, choice_seed, stream: &mut self.stream })
    }

    /// Lets a node take one step, if it is up.
    #[inline]
    pub(crate) fn handle(&mut self, id: NodeId, input: Input) {
        let clock = self.servers[node_index(id)].clock.read(self.now);
        let (cluster, context) = self.context(id, clock);
        let Some(step_number) = cluster.step(context, input) else { return };
        // A node with a new disk may have joined the cluster in this step.
        if self.servers[node_index(id)].is_joining {
            self.check_joined(id);
        }
        self.execute_effects(id, step_number, clock);
    }

    /// Boots a node that is down, from what its disk holds.
    pub(crate) fn boot(&mut self, id: NodeId) {
        // A node whose disk turns out to be damaged stays down.
        if !self.read_back(id) {
            return;
        }

        let server = &mut self.servers[node_index(id)];
        server.begin_incarnation(&self.config, id);
        if server.incarnation > 1 {
            self.counts.restarts += 1;
        }
        // A run that is being shrunk records the clock's drift and offset, or replaces them in a replay.
        self.apply_logged_clock(id);
        self.apply_clock_faults(id);

        let server = &mut self.servers[node_index(id)];
        let clock = server.clock.read(self.now);
        let disk_replacements = server.wipes;
        let incarnation = server.incarnation;
        server.choice_seed = Draws::new(self.config.seed, Site::Choice, id.0.into(), incarnation).bits();
        // Some runs give a node other settings than its peers, as during a rolling restart.
        let has_changed_settings = self.config.mixed.has_new_values(id, incarnation - 1);
        let (cluster, context) = self.context(id, clock);
        let has_panicked = !cluster.boot(context, disk_replacements, has_changed_settings);
        if has_panicked {
            return;
        }

        if self.connections.is_some() && incarnation > 1 {
            self.reconnect_at_boot(id);
        }
        self.servers[node_index(id)].is_up = true;
        // Faults that are still active, such as a slow disk, also apply to the new incarnation.
        self.refresh_fault_effects(id);

        let (cluster, context) = self.context(id, clock);
        // Only now do observers see the boot, and the node as up.
        let step_number = cluster.finish_boot(context);
        self.check_joined(id);
        self.execute_effects(id, step_number, clock);
    }

    /// Executes the effects of the step with the number `cause`, in order. `clock` is the node's own time.
    fn execute_effects(&mut self, id: NodeId, cause: u64, clock: Time) {
        let crash_after_outputs = self.outputs_before_crash_in_step(id);
        // An output must wait behind an unsynced record or another waiting output. Those after a crash point
        // wait too, and the crash discards them.
        let mut waits = self.servers[node_index(id)].must_wait();

        let mut outputs = 0;
        let mut effect_index = 0;
        while let Some(effect) = self.cluster.next_effect(id, &mut self.stream) {
            match effect {
                Effect::Send(to, message) => {
                    waits |= crash_after_outputs == Some(outputs);
                    // An early send is withheld only if the node crashes before it gets that far.
                    if waits
                        && (!self.cluster.is_early(effect_index)
                            || crash_after_outputs.is_some_and(|after| after <= outputs))
                    {
                        self.wait_for_records(id, cause, effect_index, Receiver::Node(to), message);
                    } else {
                        self.send_message(id, cause, effect_index, to, message);
                    }
                    outputs += 1;
                }
                Effect::Reply(caller, answer) => {
                    waits |= crash_after_outputs == Some(outputs);
                    if waits {
                        self.wait_for_records(id, cause, effect_index, Receiver::Client(caller), answer);
                    } else {
                        self.send_answer(id, cause, effect_index, caller, answer);
                    }
                    outputs += 1;
                }
                Effect::Persist => {
                    self.counts.records += 1;
                    let disk = &mut self.servers[node_index(id)].disk;
                    // If the run simulates the disk's bytes, the record is encoded. Built-in algorithms omit
                    // the names of fields.
                    if let Some(store) = &mut disk.store
                        && let Err(violation) = self.cluster.write_newest(id, store, self.is_built_in)
                    {
                        self.stream.fail(violation);
                    }
                    disk.write();
                    waits = true;
                }
                Effect::SetTimer(timer, after) => self.set_timer(id, clock, timer, &after),
                Effect::CancelTimer(timer) => {
                    self.servers[node_index(id)].timers.cancel(timer, &mut self.queue)
                }
                Effect::Nothing => {}
            }
            effect_index += 1;
        }

        match crash_after_outputs {
            Some(_) => self.crash_in_step(id),
            None => self.begin_sync(id),
        }
    }

    /// Arms a timer with a delay that is drawn from `after`, and measured on the node's own clock.
    fn set_timer(&mut self, id: NodeId, clock: Time, timer: TimerId, after: &Range<Duration>) {
        let server = &mut self.servers[node_index(id)];
        let delay_seed = server.keys.timer;
        let mut delay_ns = DrawRange::new(after).draw(delay_seed, server.timers_set);
        // A run that is being shrunk records the drawn delay, or replaces it in a replay.
        if let Some(log) = &mut self.deviation_log {
            let draw_id = DrawId::of_node(id, server.incarnation, server.timers_set);
            delay_ns = log.timer(id, draw_id, after, delay_ns);
        }

        server.timers_set += 1;
        let due = server.clock.time_of_reading(Time(clock.0.saturating_add(delay_ns))).max(self.now);
        server.timers.arm(timer, due, &mut self.queue, || Event::Timer(id, timer));
        if timer.0 >= self.timer_limit {
            self.free_timer_ids(timer);
        }
    }

    /// Frees the ids of timers that are neither armed nor held. Otherwise a timer per transaction would fill
    /// a long run's memory.
    #[cold]
    fn free_timer_ids(&mut self, greatest: TimerId) {
        let mut is_used = vec![false; greatest.0 as usize + 1];
        let mut uses = 0;
        for timer in self.servers.iter().flat_map(|server| server.timer_ids()) {
            is_used[timer.0 as usize] = true;
            uses += 1;
        }
        self.cluster.keep_timers(&is_used);
        // The new limit leaves room for about as many new ids as this scan has visited timers and nodes, so
        // that the scans take amortised constant time for each timer.
        self.timer_limit = (greatest.0 + 1).max(2 * uses + self.config.nodes);
    }

    /// Returns how many outputs the node sends before it crashes, if it crashes in this step. A step that
    /// writes no record is skipped, because the crash should fall between a write and its fsync.
    #[inline]
    fn outputs_before_crash_in_step(&mut self, id: NodeId) -> Option<u64> {
        let server = &self.servers[node_index(id)];
        let is_pending = server.pending_crash.is_some_and(|crash| crash.point == CrashPoint::InAStep);
        // A full disk also crashes its node at the next write.
        if !is_pending && server.disk.full_until.is_none() {
            return None;
        }
        let outputs = self.cluster.outputs_if_it_writes()?;
        // The count is drawn from 0 to `outputs`.
        Some(self.draw_for_crash(id, CrashDraw::OutputsOfStep, outputs))
    }

    /// Queues an output until the records before it are durable, or the node crashes.
    fn wait_for_records(&mut self, id: NodeId, cause: u64, effect: u32, to: Receiver, payload: Payload) {
        if let (Some(connections), Receiver::Node(to)) = (&mut self.connections, to) {
            // The message keeps its place on the connection, so that no early send overtakes it.
            connections.reserve(id, to, (cause, effect));
        }
        let server = &mut self.servers[node_index(id)];
        server.outputs.push_back(Output { cause, effect, after_records: server.disk.written, to, payload });
    }
}
