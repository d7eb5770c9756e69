//! The phases of a run. First, faults strike, and nothing may be violated. Then a quorum is healed: it must serve, and must
//! finish what it had begun. Where all nodes are judged together, the others are healed last, and all must come to agree.
//!
//! An observer cannot judge whether all is settled: it sees steps, and this is about steps that do not come.
use std::time::Duration;

use synod_protocol::{NodeId, Place, Time, Violation};

use crate::engine::{Engine, Event, place};
use crate::group::drawn_core;
use crate::nemesis::with_names;
use crate::network::{Cuts, LinkModel};
use crate::outcome::Liveness;
use crate::stream::Plain;

/// How the run announces that faults are over.
const LIVENESS: &str = "liveness phase:";

pub(crate) fn is_announced_by(announcement: &str) -> bool {
    announcement.starts_with(LIVENESS)
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    Safety,
    /// The healed nodes must serve. Only calls count that were made since the heal.
    Liveness {
        core: Vec<NodeId>,
        since: Time,
        succeeded: u64,
        first: Option<Time>,
    },
    /// The healed nodes have served, and nobody calls any more. By this time none of them may owe anything.
    Settling {
        core: Vec<NodeId>,
        until: Time,
    },
    /// All nodes are healed, and nobody calls. By this time nothing may be wrong with them together.
    Converging {
        until: Time,
    },
    Over,
}

/// The property that all nodes together violate if they do not come to agree ([`Simulation::disagreement`](crate::Simulation::disagreement)).
pub const CONVERGENCE: &str = "Convergence after the heal";

/// How often a run looks whether its nodes have settled everything, and whether they agree.
const CHECKS_EVERY: Duration = Duration::from_millis(100);

impl Engine<'_> {
    /// Ends all faults. As many nodes as the algorithm needs are healed and booted, and their links are clean. The others stay as
    /// they are and are cut off, because a cluster must do without them.
    pub(crate) fn end_safety(&mut self) {
        if self.phase != Phase::Safety {
            return;
        }
        if self.config.liveness.operations == 0 {
            self.phase = Phase::Over;
            return;
        }
        // A node that lacks some of its state counts as lost, or may soon be.
        let is_lost = |id: &NodeId| {
            let has_lost_disk = self.servers[place(*id)].has_ended || self.nemesis.damaged.contains(id);
            has_lost_disk || !self.is_whole(*id)
        };
        let lost: Vec<NodeId> = (1..=self.config.nodes).map(NodeId).filter(is_lost).collect();
        let (core, mut others) = drawn_core(&self.config, &self.nemesis.groups, self.comes_back, &lost);
        // Liars fall silent in every other run, and go on lying in the rest.
        let go_on = !self.config.liars.plan.is_empty() && !self.config.seed.is_multiple_of(2);
        others.retain(|id| !(go_on && self.config.liars.plan.is_liar(*id)));
        if self.too_few_are_left(&core) {
            return;
        }
        self.nemesis.waiting_rules = 0;
        self.phase = Phase::Liveness { core: core.clone(), since: self.now, succeeded: 0, first: None };
        self.queue.push(self.now.after(self.config.liveness.within), Event::LivenessEnds);
        self.links.model = LinkModel::calm(&self.config);
        self.end_traffic();
        self.links.cuts = Cuts::around(&others, self.config.nodes);
        self.servers.iter_mut().for_each(|server| (server.pending_crash, server.crash_loop) = (None, None));
        self.heal_nodes(&core, if go_on { "healed, and the liars go on" } else { "healed" });
        if !self.too_few_are_left(&core) {
            self.wake_idle_clients();
        }
    }

    /// Ends all faults of these nodes, says so, and boots those that are down.
    fn heal_nodes(&mut self, ids: &[NodeId], healed: &str) {
        ids.iter().for_each(|&id| self.recover(id));
        self.announce(format!("{} {healed}", with_names(LIVENESS, ids)));
        for &id in ids {
            if !self.is_up(id) {
                self.boot(id);
            }
        }
    }

    /// Ends the run if so many nodes are gone for good that the cluster cannot be asked to serve. Only a run whose
    /// configuration asks for it comes to that.
    fn too_few_are_left(&mut self, core: &[NodeId]) -> bool {
        let is_short = core.iter().any(|id| self.servers[place(*id)].has_ended);
        if is_short {
            let ended = self.servers.iter().filter(|server| server.has_ended).count() as u32;
            (self.phase, self.liveness) = (Phase::Over, Liveness::TooFewLeft { ended });
        }
        is_short
    }

    /// A call that was made at this time has returned, and took effect.
    pub(crate) fn succeeded(&mut self, called: Time) {
        let Phase::Liveness { core, since, succeeded, first } = &mut self.phase else { return };
        if called < *since {
            return;
        }
        *succeeded += 1;
        let first = *first.get_or_insert(self.now);
        if *succeeded >= self.config.liveness.operations {
            let core = std::mem::take(core);
            self.liveness = Liveness::Live {
                core: core.clone(),
                first_commit_after: first - *since,
                all_after: self.now - *since,
            };
            self.phase = Phase::Settling { core, until: self.now.after(self.settles_within()) };
            self.check_settled();
        }
    }

    /// The time of the liveness goal, once for every 3,000 calls. The backlog that faults leave behind can grow with the run.
    fn settles_within(&self) -> Duration {
        self.config.liveness.within.saturating_mul((self.clients.calls / 3_000).max(1) as u32)
    }

    /// Ends the phase if no healed node owes anything, or if the time for that is over.
    pub(crate) fn check_settled(&mut self) {
        let within = self.settles_within();
        let Phase::Settling { core, until } = &mut self.phase else { return self.check_convergence() };
        let owes = |id: &NodeId| Some((*id, self.cluster.unsettled(*id)?));
        if let Some((who, owes)) = core.iter().find_map(owes) {
            if self.now < *until {
                self.queue.push(self.now.after(CHECKS_EVERY), Event::CheckSettled);
                return;
            }
            self.liveness = Liveness::Unsettled { core: std::mem::take(core), who, owes, within };
            self.phase = Phase::Over;
        } else if self.cluster.must_converge() {
            let core = std::mem::take(core);
            self.heal_the_others(&core);
        } else {
            self.phase = Phase::Over;
        }
    }

    /// Brings back the nodes that the cluster had to do without, because only now can all agree. A node that is gone for good
    /// stays away.
    fn heal_the_others(&mut self, core: &[NodeId]) {
        self.phase = Phase::Converging { until: self.now.after(self.converges_within()) };
        self.links.cuts = Cuts::none(self.config.nodes);
        let is_back = |id: &NodeId| !core.contains(id) && !self.servers[place(*id)].has_ended;
        let others: Vec<NodeId> = (1..=self.config.nodes).map(NodeId).filter(is_back).collect();
        if !others.is_empty() {
            self.heal_nodes(&others, "healed too");
        }
        self.check_convergence();
    }

    /// The time of the liveness goal, once for every eight nodes. A node that gossips with one peer at a time needs longer in a larger cluster.
    fn converges_within(&self) -> Duration {
        self.config.liveness.within.saturating_mul(self.config.nodes.div_ceil(8))
    }

    /// Ends the run if nothing is wrong with the nodes together, or if the time to come to that is over.
    fn check_convergence(&mut self) {
        let Phase::Converging { until } = self.phase else { return };
        if let Some(wrong) = self.cluster.disagreement() {
            if self.now < until {
                self.queue.push(self.now.after(CHECKS_EVERY), Event::CheckSettled);
                return;
            }
            let within = self.converges_within();
            self.stream
                .fail(Violation::new(CONVERGENCE, format!("{within:?} after all were healed, {wrong}")));
        }
        self.phase = Phase::Over;
    }

    /// The time is over in which the healed nodes had to serve.
    pub(crate) fn end_liveness(&mut self) {
        let Phase::Liveness { core, succeeded, .. } = &mut self.phase else { return };
        self.liveness = Liveness::Stuck {
            core: std::mem::take(core),
            succeeded: *succeeded,
            wanted: self.config.liveness.operations,
            within: self.config.liveness.within,
        };
        self.phase = Phase::Over;
    }

    pub(crate) fn announce(&mut self, what: String) {
        self.emit(Place::Network, Plain::Fault { what: &what });
    }
}
