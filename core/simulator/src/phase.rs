//! The phases of a run. First, faults are injected, and the invariants must hold. Then a quorum is healed,
//! and must serve calls and finish its work. If the algorithm has a convergence check, the other nodes are
//! healed last, and all must converge.
//!
//! An observer cannot check liveness, because it sees only steps, and a stuck cluster may take none.
//!
//! The safety and liveness phases are modelled on TigerBeetle's VOPR.
use std::time::Duration;

use synod_protocol::fault::{self, FaultEvent};
use synod_protocol::{NodeId, Place, Time, Violation, stored};

use crate::engine::{Engine, Event, node_index};
use crate::group::choose_healed_nodes;
use crate::liveness::Progress;
use crate::network::{Cuts, LinkModel};
use crate::outcome::Liveness;
use crate::stream::UntypedStep;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Faults are injected while clients make calls.
    Safety,
    /// The healed nodes must serve.
    Liveness(Progress),
    /// The healed nodes have served, and clients have stopped. Open work, such as a transaction in doubt,
    /// must finish by this deadline.
    Settling { healed: Vec<NodeId>, until: Time },
    /// All nodes are healed, and clients have stopped. The nodes must converge by this deadline.
    Converging { until: Time },
    /// The run has ended.
    Over,
}

/// The property that is violated if the nodes do not converge
/// ([`Simulation::disagreement`](crate::Simulation::disagreement)).
pub const CONVERGENCE: &str = "Convergence after the heal";

/// The interval between checks for unfinished work and for convergence.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

impl Engine<'_> {
    /// Ends the safety phase, and begins the liveness phase. As many nodes as the algorithm needs are healed
    /// and booted, and the links among them become fault-free. The others keep their state and are
    /// partitioned away, because the cluster must make progress without them.
    pub(crate) fn end_safety(&mut self) {
        if self.phase != Phase::Safety {
            return;
        }

        // If the run limits the length of outages, this checks that limit a last time.
        self.end_requirements();
        // The clients' outages are measured only up to here, because the liveness phase may itself cut off
        // the leader.
        self.availability.faults_ended = Some(self.now);
        let skips_liveness_check = self.config.liveness.operations == 0;
        if skips_liveness_check {
            self.phase = Phase::Over;
            return;
        }

        // A pause may outlast any timeout, so a cluster cannot be asked to serve through links that pause.
        let mut lost = self.nodes_without_state();
        lost.extend(
            self.config.network.slow_links.filter(|links| links.pause.is_some()).and_then(|it| it.to),
        );
        // The choice avoids the lost nodes, and includes those that the algorithm assumes never to fail
        // permanently. Each of the `groups`, such as a shard, needs some of its own members.
        let (healed, mut others) =
            choose_healed_nodes(&self.config, &self.nemesis.groups, self.always_restarts, &lost);
        // Byzantine nodes stay connected and keep misbehaving if the seed is odd. Otherwise they are cut off.
        let byzantine_active = !self.config.liars.plan.is_empty() && !self.config.seed.is_multiple_of(2);
        others.retain(|id| !(byzantine_active && self.config.liars.plan.is_liar(*id)));
        if self.end_if_too_few_are_left(&healed) {
            return;
        }

        // The scenario's rules stop waiting for their triggers, so none injects another fault.
        self.nemesis.waiting_rules = 0;
        self.begin_liveness(healed.clone());
        self.links.model = LinkModel::fault_free(&self.config);
        // The network releases the messages that it has held back, as under a bandwidth limit.
        self.end_traffic_shaping();
        self.links.cuts = Cuts::isolating(&others, self.config.nodes);
        // Injected crashes that still wait for their moment are cancelled, and so are crash loops.
        for server in &mut self.servers {
            server.pending_crash = None;
            server.crash_loop = None;
        }

        self.heal_nodes(&healed, fault::Phase::liveness(healed.clone(), others, byzantine_active));
        // Check again, because a node that has just booted may have found its disk damaged.
        if !self.end_if_too_few_are_left(&healed) {
            // The clients that had stopped at the safety phase's limit on calls begin again.
            self.wake_idle_clients();
        }
    }

    /// Returns the nodes whose disks have failed or may fail at the next boot, and those that have yet to get
    /// their state back from the others.
    fn nodes_without_state(&self) -> Vec<NodeId> {
        let has_lost_state = |id: &NodeId| {
            let has_lost_disk =
                self.servers[node_index(*id)].has_failed_for_good || self.nemesis.damaged.contains(id);
            let has_yet_to_join = !self.has_its_state(*id);
            // If the algorithm limits how many nodes may be down, a node must also recover its state after an
            // ordinary crash.
            has_lost_disk || has_yet_to_join || self.is_recovering(*id)
        };
        (1..=self.config.nodes).map(NodeId).filter(has_lost_state).collect()
    }

    /// Ends all faults of these nodes, announces the new `phase` to the observers, and boots those that are
    /// down.
    fn heal_nodes(&mut self, ids: &[NodeId], phase: fault::Phase) {
        for &id in ids {
            self.recover(id);
        }
        self.announce(FaultEvent::Phase(phase));
        for &id in ids {
            if !self.is_up(id) {
                self.boot(id);
            }
        }
    }

    /// Ends the run if too many nodes have failed permanently for the cluster to serve. The configuration
    /// must have allowed that.
    fn end_if_too_few_are_left(&mut self, healed: &[NodeId]) -> bool {
        // `choose_healed_nodes` takes a failed node only if too few intact ones are left. A chosen node may
        // also fail later, when its boot finds the disk damaged.
        let lacks_quorum = healed.iter().any(|id| self.servers[node_index(*id)].has_failed_for_good);
        if lacks_quorum {
            let failed_nodes = self.servers.iter().filter(|server| server.has_failed_for_good).count() as u32;
            self.phase = Phase::Over;
            self.liveness = Liveness::TooFewLeft { ended: failed_nodes };
        }
        lacks_quorum
    }

    /// Gives the healed nodes time to finish their work, now that they have served.
    pub(crate) fn begin_settling(&mut self, healed: Vec<NodeId>) {
        self.phase = Phase::Settling { healed, until: self.now.after(self.settling_timeout()) };
        self.check_settled();
    }

    /// Returns the time allowed for unfinished work: the liveness deadline for every 3,000 calls, because a
    /// longer run can leave a larger backlog.
    fn settling_timeout(&self) -> Duration {
        self.config.liveness.within.saturating_mul((self.clients.calls / 3_000).max(1) as u32)
    }

    /// Ends the phase if no healed node has unfinished work, or at the deadline. In the next phase, checks
    /// for convergence instead.
    pub(crate) fn check_settled(&mut self) {
        let within = self.settling_timeout();
        let Phase::Settling { healed, until } = &mut self.phase else {
            return self.check_convergence();
        };

        let unfinished = |id: &NodeId| Some((*id, self.cluster.unfinished_work(*id)?));
        if let Some((node, unfinished_work)) = healed.iter().find_map(unfinished) {
            // The node has time left, so look again later.
            if self.now < *until {
                self.queue.push(self.now.after(CHECK_INTERVAL), Event::CheckSettled);
                return;
            }
            self.liveness = Liveness::Unsettled {
                core: std::mem::take(healed),
                who: node,
                owes: unfinished_work,
                within,
            };
            self.phase = Phase::Over;
        } else if self.cluster.must_converge() {
            // The healed nodes are done. Convergence concerns all nodes, so the others are healed now.
            let healed = std::mem::take(healed);
            self.heal_the_others(&healed);
        } else {
            self.phase = Phase::Over;
        }
    }

    /// Heals the remaining nodes, so that all can converge. Permanently failed nodes stay down.
    fn heal_the_others(&mut self, healed: &[NodeId]) {
        self.phase = Phase::Converging { until: self.now.after(self.convergence_timeout()) };
        self.links.cuts = Cuts::none(self.config.nodes);
        let is_to_be_healed =
            |id: &NodeId| !healed.contains(id) && !self.servers[node_index(*id)].has_failed_for_good;
        let others: Vec<NodeId> = (1..=self.config.nodes).map(NodeId).filter(is_to_be_healed).collect();
        if !others.is_empty() {
            self.heal_nodes(&others, fault::Phase::convergence(others.clone()));
        }
        self.check_convergence();
    }

    /// Returns the time allowed for convergence: the liveness deadline for every eight nodes, because gossip
    /// with one peer at a time takes longer in a larger cluster.
    fn convergence_timeout(&self) -> Duration {
        self.config.liveness.within.saturating_mul(self.config.nodes.div_ceil(8))
    }

    /// Ends the run if the nodes have converged, or at the deadline.
    fn check_convergence(&mut self) {
        let Phase::Converging { until } = self.phase else { return };
        if let Some(disagreement) = self.cluster.disagreement() {
            if self.now < until {
                self.queue.push(self.now.after(CHECK_INTERVAL), Event::CheckSettled);
                return;
            }
            let within = self.convergence_timeout();
            self.stream.fail(Violation::new(
                CONVERGENCE,
                format!("{within:?} after all were healed, {disagreement}"),
            ));
        }
        self.phase = Phase::Over;
    }

    /// Emits the step that tells observers about a fault or a phase.
    pub(crate) fn announce(&mut self, event: FaultEvent) {
        self.emit(Place::Network, UntypedStep::Fault { event: &event, text: &stored::fault_text(&event) });
    }
}
