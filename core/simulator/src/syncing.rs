//! Simulates a node's fsyncs, and decides which of its disk records survive a crash.
//!
//! A node's outputs (messages and replies) wait until the records written before them are fsynced.
//!
//! The node itself goes on handling inputs while an fsync is slow.
use synod_protocol::{NodeId, Place, Time};

use crate::crashes::CrashDraw;
use crate::engine::{Engine, Event, node_index};
use crate::server::Disk;
use crate::stored::DrawId;
use crate::stream::UntypedStep;

impl Engine<'_> {
    /// Begins an fsync for everything that was written before it (group commit), unless one is in progress.
    #[inline(always)]
    pub(crate) fn begin_sync(&mut self, id: NodeId) {
        let disk = &self.servers[node_index(id)].disk;
        if disk.has_unsynced() && disk.syncing.is_none() {
            self.begin_next_sync(id);
        }
    }

    fn begin_next_sync(&mut self, id: NodeId) {
        let server = &mut self.servers[node_index(id)];
        let duration_range = if server.disk.is_slow { self.slow_sync } else { self.sync };
        // The n-th fsync of a node takes the n-th number of its random stream.
        let random_bits = server.keys.sync.bits(server.disk.syncs);
        let mut duration_ns = duration_range.at(random_bits);

        // For shrinking, this log records the drawn duration, or replaces it in a replay.
        if let Some(log) = &mut self.deviation_log {
            let range =
                if server.disk.is_slow { &self.config.disk.slow_sync } else { &self.config.disk.sync };
            duration_ns =
                log.sync(DrawId::of_node(id, server.incarnation, server.disk.syncs), range, duration_ns);
        }

        let completes_at = Time(self.now.0 + duration_ns);
        server.disk.syncs += 1;
        server.disk.syncing = Some(server.disk.written);
        self.queue.push(completes_at, Event::Synced(id, server.incarnation));
    }

    /// Completes an fsync that the node began in this incarnation.
    #[inline(never)]
    pub(crate) fn synced(&mut self, id: NodeId, incarnation: u64) {
        // A node that is paused or busy handles the event later.
        if self.stalls.is_any() && self.must_queue(id) {
            return self.hold(id, Event::Synced(id, incarnation));
        }

        let server = &mut self.servers[node_index(id)];
        if server.incarnation != incarnation {
            return;
        }
        let Some(records) = server.disk.syncing.take() else { return };
        if server.disk.fails_next_sync {
            return self.sync_failed(id);
        }

        server.disk.synced(records);
        self.counts.syncs += 1;
        self.emit(Place::Node(id), UntypedStep::Synced { records });

        // The outputs that waited for these records leave now. If an injected crash waits for this moment,
        // only a drawn number of them do.
        let mut outputs_until_crash = self.outputs_before_crash_in_release(id);
        while outputs_until_crash != Some(0)
            && let Some(output) = self.servers[node_index(id)].next_output()
        {
            outputs_until_crash = outputs_until_crash.map(|outputs| outputs - 1);
            self.send(id, output);
        }

        match outputs_until_crash {
            // The injected crash happens, and schedules the restart.
            Some(_) => self.take_down(id),
            None => self.begin_sync(id),
        }
    }

    /// Crashes a node, if it is up. Its disk keeps what was synced, and a drawn prefix of the rest.
    pub(crate) fn crash(&mut self, id: NodeId) {
        if !self.is_up(id) {
            return;
        }

        let Disk { synced, written, refused_records, .. } = self.servers[node_index(id)].disk;
        // The records that a full disk refused cannot survive.
        let unsynced = (written - refused_records).saturating_sub(synced);
        let surviving_unsynced = self.draw_for_crash(id, CrashDraw::Records, unsynced);
        let surviving = synced + surviving_unsynced;

        self.servers[node_index(id)].end_incarnation(id, surviving, &mut self.queue, &mut self.cluster);
        self.counts.crashes += 1;
        self.counts.records_lost += written - surviving;
        self.emit(Place::Node(id), UntypedStep::Crashed { records: surviving });
    }
}
