//! Tracks the active faults, for an observer that sees only what the simulator announces.
use synod_protocol::NodeId;
use synod_protocol::fault::{FaultEvent, InjectedFault, Timing};

/// The nodes that are down, and the faults that have begun and not ended. Loss, delay and drift last for the
/// whole run, and are not among them.
#[derive(Clone, Debug, Default)]
pub struct Outages {
    active: Vec<InjectedFault>,
    down: Vec<NodeId>,
}

impl Outages {
    /// Records the beginning or the end of a fault.
    pub fn record(&mut self, event: &FaultEvent) {
        match event {
            FaultEvent::Began(fault) if fault.kind.timing() == Timing::Interval => {
                // Each partition and filter has an end of its own. Other faults of one kind that overlap at a
                // node share their end.
                let has_own_end = fault.partition.is_some() || fault.message_kind.is_some();
                if has_own_end || !self.active.contains(fault) {
                    self.active.push(fault.clone());
                }
            }
            FaultEvent::Ended(fault) => {
                if let Some(index) = self.active.iter().position(|active| active == fault) {
                    self.active.remove(index);
                }
            }
            FaultEvent::AllEnded => self.active.clear(),
            _ => {}
        }
    }

    /// Returns the faults that have begun and not ended, oldest first.
    pub fn active_faults(&self) -> &[InjectedFault] {
        &self.active
    }

    /// Records that a node has booted, or has gone down.
    pub fn set_up(&mut self, node: NodeId, is_up: bool) {
        self.down.retain(|down| *down != node);
        if !is_up {
            self.down.push(node);
        }
    }

    /// Returns whether a node is down or a fault is in effect.
    pub fn is_any(&self) -> bool {
        !self.active.is_empty() || !self.down.is_empty()
    }
}
