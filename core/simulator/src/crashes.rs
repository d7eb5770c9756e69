//! Crashes and restarts of nodes. A crash happens at once, or at a [`CrashPoint`].
//!
//! The module `injection` calls `crash_now` or `crash_soon`, and only during `Phase::Safety`, the part of a
//! run with faults. A crash carries the schedule or rule that caused it, its `FaultSource`, which plans its
//! next fault once the victims have restarted.
//!
//! A node's `incarnation` changes with each restart, so that events from before can be ignored. A run that is
//! being shrunk records its crashes in `deviation_log`.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use crate::draw::{DrawKey, DrawRange, Site, nanos};
use crate::engine::{Engine, Event, node_index};
use crate::nemesis::FaultSource;
use crate::phase::Phase;
use crate::stored::DrawId;

/// A crash that waits for its [`CrashPoint`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingCrash {
    source: FaultSource,
    /// How long the node stays down, in nanoseconds.
    down_for: u64,
    pub(crate) point: CrashPoint,
}

/// The point at which a crash interrupts a node. A crash keeps a prefix of the records and a prefix of the
/// outputs (rule 2 of the contract of `Node`), and each variant tests one of the two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum CrashPoint {
    /// In a step that writes a record. Some of its outputs have left, and the record is lost or not.
    InAStep,
    /// In the release of the outputs that waited for an fsync, between two of them. The records are durable,
    /// and some outputs have left.
    InARelease,
}

/// The counts that are drawn for a crash. Seeds and replay files depend on these numbers.
#[derive(Clone, Copy)]
pub(crate) enum CrashDraw {
    /// How many outputs of the interrupted step leave.
    OutputsOfStep = 0,
    /// How many unsynced records survive.
    Records = 1,
    /// How many of the outputs leave that waited for the last fsync.
    OutputsOfRelease = 2,
}

/// A pending crash happens after this time at the latest.
const CRASHES_WITHIN: Duration = Duration::from_millis(500);

impl Engine<'_> {
    /// Crashes a node, and schedules its restart `down_for` nanoseconds later.
    pub(crate) fn crash_now(&mut self, source: FaultSource, victim: NodeId, down_for: u64) {
        if let Some(log) = &mut self.deviation_log {
            log.record_crash(self.now, victim, down_for, None);
        }
        self.take_down(victim);
        self.stay_down(victim, down_for, Some(source));
    }

    /// Makes the node crash when it next reaches this point, or after `CRASHES_WITHIN`.
    pub(crate) fn crash_soon(
        &mut self,
        source: FaultSource,
        victim: NodeId,
        down_for: u64,
        point: CrashPoint,
    ) {
        if let Some(log) = &mut self.deviation_log {
            log.record_crash(self.now, victim, down_for, Some(point));
        }
        let server = &mut self.servers[node_index(victim)];
        server.pending_crash = Some(PendingCrash { source, down_for, point });
        self.queue.push(self.now.after(CRASHES_WITHIN), Event::Crash(victim, server.incarnation));
    }

    /// Crashes a node if a crash is pending or it is in a crash loop. Does nothing in a later incarnation of
    /// the node, or after the heal.
    pub(crate) fn crash_if_pending(&mut self, id: NodeId, incarnation: u64) {
        let server = &self.servers[node_index(id)];
        if server.incarnation != incarnation || self.phase != Phase::Safety {
            return;
        }
        if server.crash_loop.is_some() {
            self.crash_again(id);
        } else if server.pending_crash.is_some() {
            self.take_down(id);
        }
    }

    /// Crashes a node now. If a crash was pending, this one takes its place, and the restart is scheduled as
    /// that crash had planned.
    pub(crate) fn take_down(&mut self, id: NodeId) {
        let pending = self.servers[node_index(id)].pending_crash.take();
        self.crash(id);
        // A node that is down is not paused or slow, so the events that waited for it are released.
        self.resume(id);
        self.schedule_restart(id, pending);
    }

    /// Returns how many outputs the node sends before it crashes, if it crashes after this fsync. At least
    /// one stays unsent.
    pub(crate) fn outputs_before_crash_in_release(&mut self, id: NodeId) -> Option<u64> {
        let server = &self.servers[node_index(id)];
        if server.pending_crash?.point != CrashPoint::InARelease {
            return None;
        }

        // An output is ready to leave once the records that were written before it are synced.
        let outputs =
            server.outputs.iter().filter(|output| output.after_records <= server.disk.synced).count();
        let all_but_one = (outputs as u64).checked_sub(1)?;
        Some(self.draw_for_crash(id, CrashDraw::OutputsOfRelease, all_but_one))
    }

    /// Draws a count from 0 to `max` for the crash that ends the node's present incarnation.
    #[cold]
    pub(crate) fn draw_for_crash(&mut self, id: NodeId, purpose: CrashDraw, max: u64) -> u64 {
        let incarnation = self.servers[node_index(id)].incarnation;
        // The key selects a random stream for this node and incarnation, in which each purpose has its own
        // position.
        let bits = DrawKey::new(self.config.seed, Site::Crash, id.0.into(), incarnation).bits(purpose as u64);
        let drawn = DrawRange::of(0, max + 1).at(bits);
        // The log records the draw under this key, or replaces it in a replay.
        let log_key = DrawId::of_node(id, incarnation, purpose as u64);
        self.deviation_log.as_mut().map_or(drawn, |log| log.crash(log_key, drawn, max))
    }

    /// Crashes a node whose step was interrupted by a pending crash or a full disk.
    pub(crate) fn crash_in_step(&mut self, id: NodeId) {
        let full_until = self.servers[node_index(id)].disk.full_until;
        self.take_down(id);
        if let Some(until) = full_until {
            // The node restarts when the disk has room. No source is passed, because this restart must not
            // schedule another fault.
            self.stay_down(id, until.0.saturating_sub(self.now.0), None);
        }
    }

    pub(crate) fn schedule_restart(&mut self, id: NodeId, crash: Option<PendingCrash>) {
        if let Some(PendingCrash { source, down_for, .. }) = crash {
            self.stay_down(id, down_for, Some(source));
        }
    }

    /// Boots a node for the first time, or after a crash unless another fault keeps it down. Once all victims
    /// of a fault are due to be back, it plans the next fault.
    pub(crate) fn boot_after_fault(&mut self, id: NodeId, source: Option<FaultSource>) {
        if self.phase != Phase::Safety {
            return;
        }

        if !self.is_up(id) && !self.is_kept_down(id) {
            self.boot(id);
            self.schedule_next_crash(id);
        }

        if let Some(source) = source
            && self.nemesis.count_restart(source)
        {
            self.schedule_next_fault(source);
        }
    }

    /// Queues the crash of a node that has just booted, if it is in a crash loop or a crash is pending.
    fn schedule_next_crash(&mut self, id: NodeId) {
        let server = &mut self.servers[node_index(id)];
        let uptime = if let Some(draws) = &mut server.crash_loop {
            draws.within(&self.config.process.loop_up)
        } else if server.pending_crash.is_some() {
            // A crash that was decided on while the node was down belongs to this incarnation.
            CRASHES_WITHIN
        } else {
            return;
        };
        self.queue.push(self.now.after(uptime), Event::Crash(id, server.incarnation));
    }

    /// Crashes a node that is in a crash loop, the fault in which it goes down again soon after each restart.
    pub(crate) fn crash_again(&mut self, id: NodeId) {
        let server = &mut self.servers[node_index(id)];
        let Some(draws) = server.crash_loop.as_mut() else { return };
        let down_for = nanos(draws.within(&self.config.process.loop_down));
        self.take_down(id);
        // No source is passed, because the loop goes on, and this restart must not schedule another fault.
        self.stay_down(id, down_for, None);
    }
}
