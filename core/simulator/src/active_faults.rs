//! Tracks and applies the active faults of each node.
//!
//! Faults overlap, and can hit nodes that are down, so an on/off switch would not work. Instead, each node
//! stores when each of its faults ends, and is updated whenever a fault begins or ends, and at each boot.
//! Overlapping faults of one class last until the latest one ends.
use synod_protocol::fault::Fault;
use synod_protocol::{NodeId, Time};

use crate::engine::{Engine, Event, node_index};
use crate::nemesis::FaultSource;
use crate::sorted_map::SortedMap;

/// The end time of each fault. A crash lasts as long as the node stays down.
#[derive(Clone, Debug, Default)]
pub(crate) struct ActiveFaults(SortedMap<Fault, Time>);

impl ActiveFaults {
    fn add(&mut self, fault: Fault, until: Time) {
        let last = self.0.get_or_default(fault);
        *last = until.max(*last);
    }

    /// Returns when the fault ends, or `None` if it is not active.
    pub(crate) fn until(&self, fault: Fault, now: Time) -> Option<Time> {
        self.0.get(&fault).copied().filter(|&until| until > now)
    }
}

impl Engine<'_> {
    pub(crate) fn add_fault(&mut self, id: NodeId, fault: Fault, until: Time) {
        self.servers[node_index(id)].active_faults.add(fault, until);
        self.refresh_fault_effects(id);
    }

    pub(crate) fn has_fault(&self, id: NodeId, fault: Fault) -> bool {
        self.servers[node_index(id)].active_faults.until(fault, self.now).is_some()
    }

    /// Makes the node's disk slow or full, and pauses, slows or resumes its process, as its active faults
    /// require.
    pub(crate) fn refresh_fault_effects(&mut self, id: NodeId) {
        let is_disk_slow = self.has_fault(id, Fault::Disk);
        let server = &mut self.servers[node_index(id)];
        server.disk.is_slow = is_disk_slow;
        server.disk.full_until = server.active_faults.until(Fault::FullDisk, self.now);
        self.update_stall(id);
    }

    /// Applies the active clock faults after a boot, which does not clear them.
    pub(crate) fn apply_clock_faults(&mut self, id: NodeId) {
        let is_strobed = self.has_fault(id, Fault::ClockStrobe);
        let server = &mut self.servers[node_index(id)];
        // An algorithm that assumes synchronised clocks states their maximum error.
        if let Some(max_error) = self.clock_bound {
            server.clock.synchronise(id, self.now, max_error);
        }

        let earlier_jumps_ns = server.clock_jumped;
        server.clock.jump(earlier_jumps_ns);

        if is_strobed {
            // A strobed clock alternates between too slow and too fast. It restarts slow, until the fault
            // next toggles it.
            let runs_fast = false;
            server.clock.strobe(self.now, runs_fast);
        }
    }

    /// Keeps a crashed node down for at least `down_for` nanoseconds, and schedules its boot. `source` is the
    /// origin of the crash, such as a scenario's rule.
    pub(crate) fn stay_down(&mut self, id: NodeId, down_for: u64, source: Option<FaultSource>) {
        let boots_at = Time(self.now.0.saturating_add(down_for));
        self.servers[node_index(id)].active_faults.add(Fault::Crash, boots_at);
        self.queue.push(boots_at, Event::Boot(id, source));
    }

    /// Returns whether another crash or a pause keeps the node down. A paused machine does not boot.
    pub(crate) fn is_kept_down(&self, id: NodeId) -> bool {
        self.has_fault(id, Fault::Crash) || self.has_fault(id, Fault::Pause)
    }

    /// Ends all faults of a node. It does not boot yet if it is down.
    pub(crate) fn recover(&mut self, id: NodeId) {
        let server = &mut self.servers[node_index(id)];
        server.active_faults = ActiveFaults::default();
        server.pending_crash = None;
        server.crash_loop = None;
        server.disk.heal();
        self.resume(id);
        self.set_clock(id, &|clock, now| clock.end_strobe(now));
    }
}
