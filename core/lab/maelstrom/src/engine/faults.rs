//! Starts, kills and pauses the node programs of a Maelstrom test, as its faults begin and end.
//!
//! Faults may overlap, so each node counts its kills and pauses, and resumes only when the last one ends.
use std::{borrow::Cow, mem, time::Duration};

use synod_lab_programs::Launch;
use synod_protocol::{Place, StepKind, fault::FaultEvent};

use super::{Broken, Engine, Event, Senders, node_id, routing::Packet};
use crate::{Fault, Random, random::purpose};

impl<'a> Engine<'a> {
    /// Starts the node's program with the records that it has stored, and sends it `init`.
    pub(super) fn boot(&mut self, node: usize) -> Result<(), Broken> {
        let process = &mut self.processes[node];
        process.boot_count += 1;
        if self.test.waits_for_init {
            // Messages from these senders are held back until the node has answered `init`.
            process.held_senders = Senders::PeersAndServices;
        }
        let launch = Launch {
            command: self.test.command.clone(),
            folder: self.working_folder.as_ref().map(|folder| folder.path().to_owned()),
            environment: vec![("SYNOD_MAELSTROM".into(), "1".into())],
            seed: Random::new(self.test.seed, &[purpose::PROGRAMS, node as u64, process.boot_count]).bits(),
            stderr: self.logs.as_ref().map(|logs| logs.join(format!("{}.log", self.test.nodes[node]))),
            records: process.records.clone(),
            step_timeout: self.test.step_timeout,
        };
        // A node may take a seeded time to start up, and is paused until `Event::Starts`. The messages of
        // faster nodes thus wait for it, behind `init`.
        let startup_time = self.timing.start(self.test.seed, node, process.boot_count);
        process.pauses += u32::from(startup_time.is_some());
        let is_paused = process.pauses > 0;
        if let Some(startup_time) = startup_time {
            self.schedule(self.now + startup_time, Event::Starts(node));
        }
        self.host.start(node, &launch).map_err(|why| self.broken(node, why))?;
        self.host.pause(node, is_paused);
        self.run.trace.booted(self.now, node_id(node));
        self.initialise(node)
    }

    pub(super) fn begin_fault(&mut self, fault: &'a Fault) {
        let names = &self.test.nodes;
        self.announce(FaultEvent::Began(fault.injected(names.len())), fault.describe(names));
        // The network reads this list to apply the faults of links, such as partitions, so those need no case
        // below.
        self.network.faults.push(fault);
        for &node in fault.nodes() {
            let process = &mut self.processes[node];
            match fault {
                Fault::Kill(_) => {
                    process.active_kills += 1;
                    if process.active_kills == 1 {
                        self.kill(node);
                    }
                }
                Fault::Pause(_) => {
                    process.pauses += 1;
                    self.host.pause(node, true);
                }
                Fault::Clock(_, jump) => {
                    // The node's timer runs on its own clock, so the jump makes it due earlier.
                    process.clock_offset += Duration::from_millis(*jump as u64);
                    self.schedule_wake(node);
                }
                _ => {}
            }
        }
    }

    pub(super) fn end_fault(&mut self, fault: &'a Fault) -> Result<(), Broken> {
        if let Some(index) = self.network.faults.iter().position(|it| *it == fault) {
            self.network.faults.remove(index);
        }
        // A clock never jumps back, so that fault has no end to announce.
        if !matches!(fault, Fault::Clock(..)) {
            let names = &self.test.nodes;
            let text = format!("healed: {}", fault.describe(names));
            self.announce(FaultEvent::Ended(fault.injected(names.len())), text);
        }
        for &node in fault.nodes() {
            let process = &mut self.processes[node];
            match fault {
                Fault::Kill(_) => {
                    process.active_kills -= 1;
                    if process.active_kills == 0 {
                        self.boot(node)?;
                    }
                }
                Fault::Pause(_) => self.end_pause(node)?,
                _ => {}
            }
        }
        Ok(())
    }

    /// Kills the node's program, cancels its timer, and drops the messages that wait for it.
    pub(super) fn kill(&mut self, node: usize) {
        self.host.kill(node);
        let process = &mut self.processes[node];
        process.is_ready = false;
        process.wake = None;
        for packet in self.take_held(node) {
            self.drop_packet(&packet, synod_protocol::Loss::Down);
        }
        // If the node had not answered `init` and the workload's setup, their client stops waiting. The next
        // boot sends `init` again.
        self.abandon_setup(node);
        self.trace(Place::Node(node_id(node)), StepKind::Crashed { records: 0 });
    }

    /// Ends one pause. After the last one, the node resumes and gets the messages that have waited.
    pub(super) fn end_pause(&mut self, node: usize) -> Result<(), Broken> {
        self.processes[node].pauses -= 1;
        if self.processes[node].pauses > 0 {
            return Ok(());
        }
        self.host.pause(node, false);
        // The pause must not count against the time for `init`, and a timer that came due during it must fire
        // now.
        self.restart_setup_timeout(node);
        self.schedule_wake(node);
        self.take_held(node).into_iter().try_for_each(|packet| self.deliver_or_hold(node, packet))
    }

    /// Delivers the messages that have waited for a node's `init`.
    pub(super) fn release_held_messages(&mut self, node: usize) -> Result<(), Broken> {
        self.processes[node].held_senders = Senders::None;
        self.take_held(node).into_iter().try_for_each(|packet| self.deliver_or_hold(node, packet))
    }

    /// Removes and returns the messages that were held back while the node was paused or had not answered
    /// `init`.
    fn take_held(&mut self, node: usize) -> Vec<Packet> {
        let held = mem::take(&mut self.processes[node].held);
        self.stored_message_bytes -= held.iter().map(Packet::size).sum::<u64>();
        held
    }

    /// Records the start or end of a fault, for the report and in the trace.
    fn announce(&mut self, event: FaultEvent, text: String) {
        self.run.faults.push((self.now, text.clone()));
        self.run.trace.faults_begun += usize::from(matches!(event, FaultEvent::Began(_)));
        let step = StepKind::Fault { what: text.into(), event: Cow::Owned(event) };
        self.run.trace.push(self.now, Place::Network, step);
    }
}
