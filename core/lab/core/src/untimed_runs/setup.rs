//! `Setup` is the configuration of one asynchronous run: its size, its settings, its workload and its fault
//! model.
//!
//! A seed of a sweep makes these kinds of asynchronous run:
//!
//! - random walks, and sometimes a guided search;
//! - a run with late replies, which arrive while their receiver awaits the reply to a newer request;
//! - a race, in which competing nodes, such as two candidates, take turns to reach the same voters;
//! - sometimes a run with an old disk: a replaced disk that boots again.
//!
//! A `Setup` boots a cluster, lets one of the simulator's schedulers drive it, and checks the result.
use std::cell::RefCell;

use synod_protocol::{ClientCall, ConfigOf, NodeId, Nodes, Violation};
use synod_simulator::{
    Config, Draws, DynObserver, Fault, SweepSettings, Tolerance,
    untimed::{
        self, Action, Judge as _, LostDisks, RandomChoices, WalkOptions, WalkSegment, Walker,
        with_late_replies, with_old_disk, with_race,
    },
};

use super::{FailingRun, HISTORIES_ARE_DECIDED, Totals};
use crate::{
    executions::{Abandoned, Executions},
    load::{Load, take_size},
    node_fields::set_field,
    node_knobs,
    simulated::{Invariants, Simulated, to_json},
    subject::try_node_config_from_json,
    verdict::{
        CLIENTS, HistoryVerdict, UntimedChecker, algorithm_survives_wipe, history_verdict, is_about_time,
        is_liveness_failure, tolerance_allows_wipe,
    },
};

pub(super) type ObservedCluster<'a, N> = untimed::UntimedCluster<N, DynObserver<'a, N>>;

/// Drives a cluster, and returns the actions that it took.
type Driver<'a, N> = dyn Fn(&mut ObservedCluster<'_, N>) -> Vec<Action<N>> + 'a;

/// The observers of a run.
type Watch<N> = (Box<dyn Invariants<N>>, Executions<N>);

/// The properties that are checked at the end of an asynchronous run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Checks {
    Safety,
    /// The cluster also runs on without faults, and must answer every call.
    SafetyAndLiveness,
}

pub(super) struct Setup<A: Simulated> {
    /// Holds the cluster's size, its node settings and its Byzantine nodes (`liars`), and checks a finished
    /// run.
    pub(super) checker: UntimedChecker<A>,
    /// How many nodes must stay up, and which must never crash (`spared`) or lose their disks.
    tolerance: Tolerance,
    /// Generates the clients' requests.
    load: Load<A::Node>,
    loses_disks: bool,
    checks_liveness: bool,
    /// The seed of the nodes' random choices.
    choice_seed: u64,
}

impl<A: Simulated> Setup<A> {
    /// Draws the setup of the random walks.
    pub(super) fn for_walks(timed_config: &Config, draws: &mut Draws) -> Option<Self> {
        let nodes = random_size(timed_config, draws);
        let loses_disks = Self::may_lose_disks(timed_config) && draws.chance(0.75);
        Setup::new(timed_config, nodes, loses_disks, draws.bits(), draws)
            .map(|setup| setup.with_random_or_default_workload(draws))
    }

    /// Draws the setup of a race. Races are short, so they can afford the sizes at which two quorums may share
    /// only a small part.
    pub(super) fn for_race(timed_config: &Config, draws: &mut Draws) -> Option<Self> {
        let nodes = [3, 3, 3, 3, 5, 5, 5, 7][draws.below(8) as usize];
        let loses_disks = false;
        Setup::new(timed_config, nodes, loses_disks, draws.bits(), draws)
            .map(|setup| setup.with_random_or_default_workload(draws))
    }

    /// Draws the setup of a guided search. A sweep has few searches, so each may lose disks if the algorithm
    /// tolerates that.
    pub(super) fn for_search(timed_config: &Config, nodes: Option<u32>, draws: &mut Draws) -> Option<Self> {
        let nodes = nodes.unwrap_or_else(|| random_size(timed_config, draws));
        Setup::new(timed_config, nodes, Self::may_lose_disks(timed_config), draws.bits(), draws)
            .map(|setup| setup.with_random_or_default_workload(draws))
    }

    /// A drawn workload may spread its calls over more keys than a walk has calls, so half of the walks take
    /// the default one.
    fn with_random_or_default_workload(self, draws: &mut Draws) -> Self {
        if draws.chance(0.5) { Setup { load: Load::new(A::request), ..self } } else { self }
    }

    /// Draws the setup of a run with late replies. Runs that lose disks mostly get five nodes, because only
    /// then can a majority be unaware of two lost disks.
    pub(super) fn for_late_replies(timed_config: &Config, draws: &mut Draws) -> Option<Self> {
        let loses_disks = Self::may_lose_disks(timed_config) && draws.chance(0.5);
        let nodes = if draws.chance(if loses_disks { 0.8 } else { 0.3 }) { 5 } else { 3 };
        let choice_seed = !timed_config.seed;
        Setup::new(timed_config, nodes, loses_disks, choice_seed, draws)
    }

    /// Draws the setup of a run in which a replaced disk boots again. Some sizes and workloads can spare no
    /// disk, so this draws a few times.
    pub(super) fn for_old_disk(timed_config: &Config, draws: &mut Draws) -> Option<Self> {
        let mut draw = || {
            let nodes = [3, 3, 4, 5, 5, 7][draws.below(6) as usize];
            let loses_disks = true;
            Self::new(timed_config, nodes, loses_disks, draws.bits(), draws)
                .map(|setup| setup.with_random_or_default_workload(draws))
        };
        for _ in 0..8 {
            let setup = draw()?;
            let UntimedChecker { nodes, ref config, .. } = setup.checker;
            for id in (1..=nodes).map(NodeId) {
                // The first test covers the drawn workload, and the second the drawn settings.
                if tolerance_allows_wipe(&setup.tolerance, nodes, id)
                    && algorithm_survives_wipe::<A>(config, nodes, id)
                {
                    return Some(setup);
                }
            }
        }
        draw()
    }

    /// Returns whether the algorithm tolerates lost disks, and the seed's timed run has no Byzantine node.
    pub(super) fn may_lose_disks(timed_config: &Config) -> bool {
        A::FAULTS.contains(&Fault::Wipe) && timed_config.liars.plan.untimed().is_empty()
    }

    /// Draws the workload and the node settings. A seed with Byzantine nodes ignores `nodes` and keeps the
    /// size of its timed run, because their plan is made for that size. So does a seed whose size the user
    /// has set. There is no setup if the user's settings conflict with the drawn ones.
    fn new(
        timed_config: &Config,
        nodes: u32,
        loses_disks: bool,
        choice_seed: u64,
        draws: &mut Draws,
    ) -> Option<Self> {
        // The Byzantine nodes are those of the timed run, without the parts of their plan that need a clock.
        let liars = timed_config.liars.plan.untimed();
        let has_fixed_size = timed_config.sweep.keeps_size || !liars.is_empty();
        let nodes = if has_fixed_size { timed_config.nodes } else { nodes.max(A::MIN_NODES) };

        // The drawn parameters may include settings of the simulator, which an asynchronous run has no use
        // for.
        let mut drawn = Config::new(timed_config.seed);
        drawn.set_load(A::random_workload(nodes, draws));
        let mut params = drawn.load;
        // A drawn workload may ask for a cluster size of its own.
        let size_for_workload = take_size(&mut params);
        let nodes = if has_fixed_size { nodes } else { size_for_workload.unwrap_or(nodes) };

        let mut tolerance = A::tolerance_under(&params, nodes);
        if !A::FAULTS.contains(&Fault::Crash) {
            let nodes_and_twins = liars.nodes_and_twins(nodes);
            let never_crash = &mut tolerance.spared;
            never_crash.extend((1..=nodes_and_twins).map(NodeId));
        }

        let load = A::load(&params).unwrap_or_else(|_| Load::new(A::request));
        let config = node_config::<A>(&timed_config.sweep, nodes, loses_disks, draws);
        let Some(config) = config else {
            // The user's settings may suit only the size of the timed run, for which they were validated.
            if timed_config.sweep.keeps_size {
                return None;
            }
            let sweep = SweepSettings { keeps_size: true, ..timed_config.sweep.clone() };
            return Self::new(
                &Config { sweep, ..timed_config.clone() },
                nodes,
                loses_disks,
                choice_seed,
                draws,
            );
        };

        let checker = UntimedChecker { nodes, config, has_liveness_phase: false, liars };
        Some(Setup {
            checker,
            tolerance,
            load,
            loses_disks,
            checks_liveness: timed_config.liveness.operations > 0,
            choice_seed,
        })
    }

    pub(super) fn watch(&self) -> Watch<A::Node> {
        (self.checker.watch(), Executions::new(A::promise().record_executions))
    }

    /// Boots a cluster with the algorithm's fault model, which the checker calls a world.
    pub(super) fn boot<'a>(&self, invariants: DynObserver<'a, A::Node>) -> ObservedCluster<'a, A::Node> {
        let mut cluster =
            self.checker.world(self.checker.nodes, invariants, RandomChoices::seeded(self.choice_seed));
        // If nodes count ticks, the schedulers fire the tick timer as often as a node needs to act. Some bugs
        // need timeouts that have only partly passed, so one run in four fires single ticks instead.
        let fires_single_ticks = self.choice_seed % 4 == 2;
        cluster.tick_and_flush = if fires_single_ticks { None } else { A::TICK_AND_FLUSH };
        cluster.may_duplicate = A::FAULTS.contains(&Fault::Duplication);
        cluster
    }

    pub(super) fn walk(
        &self,
        cluster: &mut ObservedCluster<'_, A::Node>,
        walker: &mut Walker,
        segments: &[WalkSegment],
    ) -> Vec<Action<A::Node>> {
        let reuse_response = A::reuse_response();
        self.run_scheduler(&mut |options, lost_disks| {
            walker.walk(cluster, segments, options, reuse_response, lost_disks)
        })
    }

    pub(super) fn run_with_late_replies(
        &self,
        cluster: &mut ObservedCluster<'_, A::Node>,
        seed: u64,
    ) -> Vec<Action<A::Node>> {
        let reuse_response = A::reuse_response();
        self.run_scheduler(&mut |options, lost_disks| {
            with_late_replies(cluster, seed, options, reuse_response, lost_disks)
        })
    }

    pub(super) fn run_with_old_disk(
        &self,
        cluster: &mut ObservedCluster<'_, A::Node>,
        seed: u64,
    ) -> Vec<Action<A::Node>> {
        let reuse_response = A::reuse_response();
        self.run_scheduler(&mut |options, lost_disks| {
            with_old_disk(cluster, seed, options, reuse_response, lost_disks)
        })
    }

    pub(super) fn run_with_race(
        &self,
        cluster: &mut ObservedCluster<'_, A::Node>,
        seed: u64,
    ) -> Vec<Action<A::Node>> {
        let reuse_response = A::reuse_response();
        self.run_scheduler(&mut |options, _| with_race(cluster, seed, options, reuse_response))
    }

    /// Runs a scheduler with the workload, and with the faults that the algorithm tolerates.
    fn run_scheduler(&self, scheduler: &mut Scheduler<'_, A::Node>) -> Vec<Action<A::Node>> {
        let nodes = self.checker.nodes;
        let may_wipe = |all: Nodes<'_, A::Node>, id| {
            tolerance_allows_wipe(&self.tolerance, nodes, id) && self.checker.may_wipe(all, nodes, id)
        };
        let lost_disks = LostDisks { may_wipe: &may_wipe, has_joined: A::has_rejoined };
        let spared = &self.tolerance.spared;
        let options = WalkOptions {
            clients: CLIENTS,
            spared,
            request: self.load.generator(),
            // Faults aim at the nodes for which this is true, usually the leaders.
            is_favourite: &A::is_fault_target,
        };
        scheduler(&options, self.loses_disks.then_some(&lost_disks))
    }

    /// Boots a cluster, lets a scheduler drive it, and checks the run.
    pub(super) fn run(
        &self,
        checks: Checks,
        totals: &mut Totals,
        scheduler: &Driver<'_, A::Node>,
    ) -> Option<FailingRun<A>> {
        let watch = RefCell::new(self.watch());
        let mut cluster = self.boot(&watch);
        let actions = scheduler(&mut cluster);
        let failing = self.check(&mut cluster, &watch, actions, checks);
        totals.steps += cluster.steps();
        totals.has_answer |= cluster.calls().iter().any(|call| call.returned.is_some());
        failing
    }

    /// Checks a run that has taken these actions.
    pub(super) fn check(
        &self,
        cluster: &mut ObservedCluster<'_, A::Node>,
        watch: &RefCell<Watch<A::Node>>,
        mut actions: Vec<Action<A::Node>>,
        checks: Checks,
    ) -> Option<FailingRun<A>> {
        let checker = &self.checker;
        let check_history = |calls: &[_]| {
            let (_, executions) = &*watch.borrow();
            history_violation::<A>(calls, executions)
        };
        let safety_violation = cluster.violation().cloned().or_else(|| check_history(cluster.calls()));
        let violation = safety_violation.or_else(|| {
            // With more Byzantine nodes than the algorithm tolerates, it need not make progress.
            if checks == Checks::Safety
                || checker.liars.identities().len() as u32 > A::byzantine(checker.nodes).tolerated
            {
                return None;
            }

            let (later_violation, later_actions) = UntimedChecker::<A>::run_liveness_phase(cluster);
            let later_violation =
                later_violation.filter(|violation| self.checks_liveness || !is_liveness_failure(violation));
            // The responses of this phase may reveal an earlier loss of data, so the clients' history is
            // checked again.
            let violation = later_violation.or_else(|| check_history(cluster.calls()))?;
            // A replay repeats the fault-free phase by itself for a liveness violation. Any other violation
            // needs that phase's actions in its list.
            if !is_about_time(&violation) {
                actions.extend(later_actions);
            }
            Some(violation)
        })?;
        Some((untimed::Counterexample { nodes: checker.nodes, actions, violation }, checker.config.clone()))
    }
}

/// Returns the configuration of a run's nodes, or `None` if the user's settings make it invalid.
fn node_config<A: Simulated>(
    sweep: &SweepSettings,
    nodes: u32,
    loses_disks: bool,
    draws: &mut Draws,
) -> Option<ConfigOf<A>> {
    let config = match &sweep.node_config {
        Some(given) => try_node_config_from_json::<A>(given).ok()?,
        None => A::random_config(nodes, draws),
    };
    // The algorithm adapts its node settings to the run's faults: disks may be lost, and clocks do not drift.
    let no_drift = Some(0);
    let config = A::with_clock_drift(if loses_disks { A::losing_disks(config) } else { config }, no_drift);
    if sweep.node_overrides.is_empty() {
        return Some(config);
    }

    let mut fields = to_json(&config).ok()?;
    for (name, value) in &sweep.node_overrides {
        let path = name.strip_prefix(node_knobs::PREFIX)?;
        set_field(|fields| try_node_config_from_json::<A>(fields).map(drop), &mut fields, path, value.trim())
            .ok()?;
    }
    try_node_config_from_json::<A>(&fields).ok().filter(|config| A::validate(config, nodes).is_ok())
}

/// Checks the clients' history. Only the original one can show a violation.
fn history_violation<A: Simulated>(
    calls: &[ClientCall<A::Node>],
    executions: &Executions<A::Node>,
) -> Option<Violation> {
    for abandoned in [Abandoned::EndAtOnce, Abandoned::StayOpen] {
        if let Some(narrowed) = executions.narrow(calls, abandoned)
            && let HistoryVerdict::Consistent = history_verdict::<A>(&narrowed)
        {
            return None;
        }
    }

    match history_verdict::<A>(calls) {
        HistoryVerdict::Consistent => None,
        HistoryVerdict::Undecided(why) => Some(Violation::new(HISTORIES_ARE_DECIDED, why)),
        HistoryVerdict::Violated(violation) => Some(violation),
    }
}

/// Most bugs show soonest with three nodes. Some need four or five, and a few the size of the timed run,
/// which may be larger.
fn random_size(timed_config: &Config, draws: &mut Draws) -> u32 {
    [3, 3, 3, 3, 3, 3, 4, 5, 5, timed_config.nodes][draws.below(10) as usize]
}

type Scheduler<'a, N> = dyn FnMut(&WalkOptions<'_, N>, Option<&LostDisks<'_, N>>) -> Vec<Action<N>> + 'a;
