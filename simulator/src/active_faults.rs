//! Which faults a node has now, and what they do to it.
//!
//! Strikes overlap, and they hit nodes that are down. So the beginning of a fault does not switch something on that its
//! end switches off. Instead, the node remembers until when each fault lasts, and is adjusted to that whenever a fault
//! begins or ends, and at each boot. A fault is over when its last strike is.
use synod_protocol::{NodeId, Time};

use crate::Fault;
use crate::engine::{Engine, Event, place};
use crate::nemesis::FaultSource;
use crate::sorted_map::SortedMap;

/// Until when each fault lasts. A crash lasts as long as the node stays down.
#[derive(Clone, Debug, Default)]
pub(crate) struct ActiveFaults(SortedMap<Fault, Time>);

impl ActiveFaults {
    fn add(&mut self, fault: Fault, until: Time) {
        let last = self.0.get_or_default(fault);
        *last = until.max(*last);
    }

    /// `None`: the node does not have the fault.
    pub(crate) fn until(&self, fault: Fault, now: Time) -> Option<Time> {
        self.0.get(&fault).copied().filter(|&until| until > now)
    }
}

impl Engine<'_> {
    pub(crate) fn add_fault(&mut self, id: NodeId, fault: Fault, until: Time) {
        self.servers[place(id)].active_faults.add(fault, until);
        self.apply_faults(id);
    }

    pub(crate) fn has_fault(&self, id: NodeId, fault: Fault) -> bool {
        self.servers[place(id)].active_faults.until(fault, self.now).is_some()
    }

    /// Applies the node's active faults to its disk and to its speed.
    pub(crate) fn apply_faults(&mut self, id: NodeId) {
        let is_slow = self.has_fault(id, Fault::Disk);
        let server = &mut self.servers[place(id)];
        server.disk.is_slow = is_slow;
        server.disk.full_until = server.active_faults.until(Fault::FullDisk, self.now);
        self.set_pace(id);
    }

    /// Applies clock faults to the clock of a life that begins: a boot does not undo them.
    pub(crate) fn apply_clock_faults(&mut self, id: NodeId) {
        let is_strobed = self.has_fault(id, Fault::ClockStrobe);
        let server = &mut self.servers[place(id)];
        if let Some(bound) = self.clock_bound {
            server.clock.synchronise(id, self.now, bound);
        }
        server.clock.jump(server.clock_jumped);
        if is_strobed {
            // The next beat turns it round.
            server.clock.strobe(self.now, false);
        }
    }

    /// Keeps a node down that was taken down, for so many nanoseconds at least.
    pub(crate) fn stay_down(&mut self, id: NodeId, down_for: u64, source: Option<FaultSource>) {
        let back = Time(self.now.0.saturating_add(down_for));
        self.servers[place(id)].active_faults.add(Fault::Crash, back);
        self.queue.push(back, Event::Boot(id, source));
    }

    /// Another crash keeps the node down, or a pause does: a machine that stands still does not boot.
    pub(crate) fn is_kept_down(&self, id: NodeId) -> bool {
        self.has_fault(id, Fault::Crash) || self.has_fault(id, Fault::Pause)
    }

    /// Ends all faults of a node. It does not boot yet if it is down.
    pub(crate) fn recover(&mut self, id: NodeId) {
        let server = &mut self.servers[place(id)];
        server.active_faults = ActiveFaults::default();
        (server.pending_crash, server.crash_loop) = (None, None);
        server.disk.heal();
        self.resume(id);
        self.set_clock(id, &|clock, now| clock.calm(now));
    }
}
