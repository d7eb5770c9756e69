//! The two untimed runs of each seed of a sweep: one in large moves, and one with late replies.
//!
//! Single faults rarely lead to two leaders, or to a reply that comes a term or a disk too late; these schedules do within thousands
//! of seeds. Each run ends without faults, and then every call must be answered.
//!
//! An untimed run is a list of actions on a `World`, in which any message may be delayed without bound. A large move is a batch of
//! related actions, such as a long partition. The second schedule holds replies back, and delivers them much later. A `Judge` builds the
//! world and checks the result. Liars are Byzantine nodes, `spared` nodes never fail, and the favourite is the leader. `PATIENCE` is the
//! shrinker's budget of actions.
use std::{cell::RefCell, collections::BTreeSet};

use synod_protocol::{ConfigOf, NodeId, Nodes, Violation};
use synod_simulator::{
    Config, Draws, DynObserver, Fault, Site,
    untimed::{
        self, Action, Chance, Judge as _, LostDisks, Moves, World, in_repeating_moves, with_late_replies,
    },
};

use crate::{
    counterexample::search::{Found, PATIENCE, shrink},
    load::{Load, SIZE, take_size},
    simulated::{Simulated, why_only_timed},
    subject::drawn,
    verdict::{CLIENTS, Judge, can_spare_disk, is_liveness_failure, is_of_time},
};

/// Returns the violation of this seed's untimed runs, if any.
#[inline(never)]
pub(crate) fn violation<A: Simulated>(config: &Config) -> Option<Violation> {
    first_failure::<A>(config).map(|(found, _)| found.violation)
}

/// Makes the untimed runs of this seed, and shrinks the violation that one ends in.
pub(crate) fn found<A: Simulated>(config: &Config) -> Option<Found> {
    let (found, node) = first_failure::<A>(config)?;
    shrink::<A>(found, Some(config.seed), node, &config.liars.plan, PATIENCE)
}

/// A run that ends in a violation, and the settings of its nodes.
type Failing<A> = (untimed::Counterexample<<A as synod_protocol::Algorithm>::Node>, ConfigOf<A>);

fn first_failure<A: Simulated>(config: &Config) -> Option<Failing<A>> {
    if why_only_timed::<A>().is_some() {
        return None;
    }
    large_moves_failure::<A>(config).or_else(|| late_replies_failure::<A>(config))
}

fn large_moves_failure<A: Simulated>(config: &Config) -> Option<Failing<A>> {
    let liars = config.liars.plan.untimed();
    let judge = Judge::<A> { nodes: config.nodes, config: drawn::<A>(config), goes_on: false, liars };
    let moves = moves::<A>(&config.tolerance.spared, &A::request);
    run_and_check(&judge, config, config.seed, &|world| {
        in_repeating_moves(world, config.seed, &moves, A::repeats())
    })
}

/// The key of the draws for the cluster of a run with late replies. `draw.rs` has the other keys.
const LATE: u64 = 1_006;

/// This run draws a cluster of its own, because it takes five servers for two lost disks to leave a majority that knows nothing of them.
/// Liars are planned for one cluster, so a seed that has them keeps its size. So does one whose size the user has set.
fn late_replies_failure<A: Simulated>(run: &Config) -> Option<Failing<A>> {
    let seed = run.seed;
    let liars = run.liars.plan.untimed();
    let draws = &mut Draws::new(seed, Site::Swarm, LATE, 0);
    let loses_disks = A::FAULTS.contains(&Fault::Wipe) && draws.chance(0.5) && liars.is_empty();
    let nodes = if draws.chance(if loses_disks { 0.8 } else { 0.3 }) { 5 } else { 3 }.max(A::LEAST_NODES);
    let has_fixed_size = run.load.contains_key(SIZE);
    let nodes = if liars.is_empty() && !has_fixed_size { nodes } else { run.nodes };
    let mut params = Config { load: A::drawn_load(nodes, draws), ..Config::new(seed) }.workload();
    let nodes = take_size(&mut params).filter(|_| !has_fixed_size).unwrap_or(nodes);
    let tolerance = A::tolerance_under(&params, nodes);
    let load = A::load(&params).unwrap_or_else(|_| Load::new(A::request));
    let config = A::drawn_config(nodes, draws);
    // `Some(0)` configures the nodes for clocks that do not drift.
    let config = A::on_clocks(if loses_disks { A::losing_disks(config) } else { config }, Some(0));
    let judge = Judge::<A> { nodes, config, goes_on: false, liars };
    let may_wipe =
        |all: Nodes<'_, A::Node>, id| can_spare_disk(&tolerance, nodes, id) && judge.may_wipe(all, nodes, id);
    let lost_disks = loses_disks.then_some(LostDisks { may_wipe: &may_wipe, has_joined: A::has_rejoined });
    let moves = moves::<A>(&tolerance.spared, load.asks());
    // Inverting the seed gives the nodes other random choices than in the run in large moves.
    run_and_check(&judge, run, !seed, &|world| {
        with_late_replies(world, seed, &moves, A::repeats(), lost_disks.as_ref())
    })
}

fn moves<'a, A: Simulated>(
    spared: &'a BTreeSet<NodeId>,
    request: &'a crate::load::Ask<A::Node>,
) -> Moves<'a, A::Node> {
    Moves { clients: CLIENTS, spared, request, is_favourite: &A::is_favourite }
}

type Schedule<'a, N> = dyn Fn(&mut World<N, DynObserver<'_, N>>) -> Vec<Action<N>> + 'a;

/// Makes a run, lets the cluster go on without faults, and checks both parts.
fn run_and_check<A: Simulated>(
    judge: &Judge<A>,
    config: &Config,
    seed: u64,
    schedule: &Schedule<'_, A::Node>,
) -> Option<Failing<A>> {
    let watch = RefCell::new(judge.watch());
    let observer: DynObserver<'_, A::Node> = &watch;
    let mut world = judge.world(judge.nodes, observer, Chance::seeded(seed));
    // Some bugs need timeouts that have only partly passed, so one run in four fires single ticks.
    world.tick_and_flush = A::TICK_AND_FLUSH.filter(|_| seed % 4 != 2);
    let mut actions = schedule(&mut world);
    let violation = judge.end(&mut world).or_else(|| {
        // With more Byzantine nodes than the algorithm tolerates, it owes no progress.
        if judge.liars.identities().len() as u32 > A::byzantine(judge.nodes).tolerated {
            return None;
        }
        let (later_violation, later_actions) = Judge::<A>::go_on(&mut world);
        let checks_liveness = config.liveness.operations > 0;
        let later_violation = later_violation.filter(|it| checks_liveness || !is_liveness_failure(it));
        // The responses of this phase may reveal an earlier loss of data.
        let violation = later_violation.or_else(|| judge.verdict(world.calls()))?;
        // A replay repeats the fault-free phase by itself for a liveness violation. Any other violation needs that phase's actions in its
        // list.
        if !is_of_time(&violation) {
            actions.extend(later_actions);
        }
        Some(violation)
    })?;
    Some((untimed::Counterexample { nodes: judge.nodes, actions, violation }, judge.config.clone()))
}
