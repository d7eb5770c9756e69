//! Keeps fault injection within a limit on the nodes that are down or recovering at once.
//!
//! An algorithm without a disk needs this, because a node that restarts gets its state back only from the
//! others.
use std::collections::BTreeSet;

use synod_protocol::NodeId;
use synod_protocol::fault::{Fault, InjectedFault};

use crate::engine::{Engine, node_index};
use crate::nemesis::Injection;

impl Engine<'_> {
    /// Removes the victims of a fault that the limit does not let go down.
    pub(crate) fn within_down_limit(&self, mut injection: Injection) -> Injection {
        let Some(max) = self.max_down else { return injection };
        let ids = (1..=self.config.nodes).map(NodeId);
        let mut down: BTreeSet<NodeId> =
            ids.filter(|id| self.is_recovering(*id) || self.is_about_to_fail(*id)).collect();

        let mut hit = Vec::new();
        let mut admit = |victim: &NodeId| {
            let fits = down.iter().filter(|id| *id != victim).count() < max as usize;
            if fits {
                down.insert(*victim);
                hit.push(*victim);
            }
            fits
        };

        match &mut injection {
            Injection::Crash { victims, announcement } => {
                let planned = victims.len();
                victims.retain(|(victim, _)| admit(victim));
                if victims.len() < planned {
                    // The trace must announce only the nodes that really crash.
                    *announcement = Some(InjectedFault::new(Fault::Crash, &hit));
                }
            }
            Injection::CrashSoon { victims, .. } => victims.retain(admit),
            Injection::Wipe { victim, .. } => *victim = victim.filter(admit),
            Injection::Fault { action, victims, .. } if action.takes_down() => victims.retain(admit),
            Injection::Fault { .. } | Injection::NoVictim => return injection,
        }
        if hit.is_empty() { Injection::NoVictim } else { injection }
    }

    /// Returns whether the run has a limit, and this node is down or, by the algorithm's own test, has not
    /// rejoined the cluster.
    pub(crate) fn is_recovering(&self, id: NodeId) -> bool {
        self.max_down.is_some() && !self.cluster.has_rejoined(id)
    }

    /// Returns whether a fault that has begun may still take the node down. Its share of the limit stays
    /// reserved.
    fn is_about_to_fail(&self, id: NodeId) -> bool {
        let server = &self.servers[node_index(id)];
        let has_disk_damage = self.nemesis.damaged.contains(&id);
        server.pending_crash.is_some()
            || server.crash_loop.is_some()
            || server.disk.full_until.is_some()
            || has_disk_damage
    }
}
