//! Recovery at boot, wiped disks and failed disks (a restart must never lose an fsynced record).
//!
//! A node whose disk is damaged never boots again. If it booted without records that it had acknowledged as
//! durable, every algorithm that relies on its disk would fail, through no fault of its own. For the same
//! reason, faults damage no more disks than the cluster tolerates, unless the run asks for it: a cluster that
//! loses more is expected to stop.
use synod_protocol::{NodeId, Place};

use crate::engine::{Engine, node_index};
use crate::nemesis::FaultSource;
use crate::server::Disk;
use crate::stream::UntypedStep;

impl Engine<'_> {
    /// Reads the disk of a node that is to boot, if the run has disks that hold bytes. Returns whether the
    /// node can boot.
    pub(crate) fn read_back(&mut self, id: NodeId) -> bool {
        let has_checksums = self.config.disk.checksums;
        let server = &mut self.servers[node_index(id)];
        if server.has_failed_for_good {
            return false;
        }
        let disk = &mut server.disk;
        let Some(store) = &mut disk.store else { return true };

        // Detected damage stops only this node.
        let read = match self.cluster.read_back(id, store, has_checksums) {
            Ok(read) => read,
            Err(damage) => {
                self.fail_for_good(id, &damage);
                return false;
            }
        };
        if read.was_torn {
            self.counts.torn_records += 1;
        }

        // An intact disk that does not decode to the written records is a bug, and fails the run.
        match read.records {
            Ok(records) => (disk.synced, disk.written) = (records, records),
            Err(violation) => {
                self.stream.fail(violation);
                return false;
            }
        }

        if !has_checksums {
            // A boot normally saves time by reusing the crashed node's memory. That would hide
            // corruption that no checksum catches.
            self.cluster.forget_crashed(id);
        }
        true
    }

    /// Takes a node down and replaces its disk by an empty one. Nothing happens if the cluster or its group
    /// needs every disk, if any disk is damaged, or if another node is down or has not rejoined. A damaged
    /// disk counts even while its node runs, because the node may not detect the damage until its next boot.
    pub(crate) fn wipe(&mut self, source: FaultSource, victim: Option<NodeId>, down_for: u64) {
        let Some(victim) = victim.filter(|id| self.can_lose_disk(*id)) else {
            return self.schedule_next_fault(source);
        };

        // A run that is recorded for shrinking lists each of its faults.
        if let Some(log) = &mut self.deviation_log {
            log.record_wipe(self.now, victim, down_for);
        }

        self.take_down(victim);
        let server = &mut self.servers[node_index(victim)];
        server.disk = Disk::empty(&self.config, victim);
        server.is_joining = true;
        self.cluster.wipe(victim);
        server.wipes += 1;
        self.counts.wipes += 1;
        self.emit(Place::Node(victim), UntypedStep::Wiped);

        // The source plans its next fault when this one victim restarts.
        self.nemesis.took_down(source, 1);
        self.stay_down(victim, down_for, Some(source));
    }

    fn can_lose_disk(&self, id: NodeId) -> bool {
        // No other node can take the place of one that must always restart.
        let must_keep_disk = self.config.nodes_needed() == self.servers.len()
            || self.config.tolerance.keep_disks.contains(&id)
            || (self.always_restarts)(id);
        if must_keep_disk || self.servers[node_index(id)].has_failed_for_good {
            return false;
        }

        // Each replica group, such as a shard, must also keep enough of its own disks.
        self.nemesis.damaged.is_empty() && self.others_have_joined(id) && self.nemesis.groups_can_spare(id)
    }

    fn others_have_joined(&self, id: NodeId) -> bool {
        let mut others = (1..=self.config.nodes).map(NodeId).filter(|other| *other != id);
        others.all(|other| self.is_up(other) && self.has_its_state(other))
    }

    /// Returns whether the node has all its state: it was never wiped, or has rejoined.
    pub(crate) fn has_its_state(&self, id: NodeId) -> bool {
        !self.servers[node_index(id)].is_joining
    }

    /// Asks the algorithm whether a node with a new disk has joined the cluster.
    #[cold]
    pub(crate) fn check_joined(&mut self, id: NodeId) {
        self.servers[node_index(id)].is_joining &= !self.cluster.has_rejoined(id);
    }

    pub(crate) fn sync_failed(&mut self, id: NodeId) {
        self.counts.failed_syncs += 1;
        self.fail_for_good(id, "a sync failed");
    }

    /// Stops a node permanently.
    fn fail_for_good(&mut self, id: NodeId, why: &str) {
        let server = &mut self.servers[node_index(id)];
        server.has_failed_for_good = true;
        let pending = server.pending_crash.take();
        server.end_incarnation(id, server.disk.synced, &mut self.queue, &mut self.cluster);
        self.cluster.forget_crashed(id);
        self.counts.ended += 1;
        self.emit(Place::Node(id), UntypedStep::Ended { why });

        // Release the events that waited while the node was paused or slow.
        self.resume(id);
        // The source of a pending crash plans its next fault only at the victim's restart. So the restart is
        // scheduled although this node will not boot.
        self.schedule_restart(id, pending);
    }
}
