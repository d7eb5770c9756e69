//! Draws from a seed which nodes of a run are Byzantine, and how they misbehave. The
//! shrinker also gets simpler plans here.
//!
//! The user's `liars.*` settings (`Lying`) become a plan (`Liars`) with two kinds of misbehaviour:
//!
//! 1. Twins: a Byzantine node runs as two copies with one identity, and so equivocates. Each `Split` lists
//!    the nodes that hear the second copy for a period.
//! 2. Mutations: a rule changes one in `one_in` of a Byzantine node's messages to some receivers, or composes
//!    new ones from earlier messages.
//!
//! Lists from which a value is drawn repeat the values that should be more likely.
use synod_protocol::{
    NodeId, Time,
    liars::{Change, Liars, Mutation, Mutator, Split},
    majority,
};
use synod_simulator::{Config, Draws, Fault, Lying, Site, Tolerance};

use crate::simulated::{Byzantine, Simulated};

mod stored;
mod mutate;
// These functions read, add and remove the plan that a counterexample stores with the nodes' settings.
pub(crate) use stored::{plan_in, with_plan, without_plan};

/// The prefix of the settings for Byzantine nodes.
pub(crate) const PREFIX: &str = "liars.";

/// Gives the Byzantine nodes a random stream of their own, so that drawing them changes no other choice of
/// the seed. `draw.rs` has the other keys.
const LIARS_KEY: u64 = 1_054;

/// The facts about an algorithm from which the lab draws its Byzantine nodes.
#[derive(Clone, Copy, Debug)]
pub struct ByzantineModel {
    /// Says, for a cluster of this size, how many Byzantine nodes the algorithm tolerates and which nodes
    /// never lie.
    byzantine: fn(u32) -> Byzantine,
    /// The kinds of message that a rule can single out.
    kinds: &'static [&'static str],
    /// Whether the algorithm can build new messages from those that a Byzantine node has seen.
    pub(crate) composes: bool,
    /// The function that applies a mutation to a message of this algorithm.
    pub(crate) mutator: Mutator,
}

impl ByzantineModel {
    pub(crate) const fn of<A: Simulated>() -> ByzantineModel {
        ByzantineModel {
            byzantine: A::byzantine,
            kinds: A::KINDS,
            composes: A::COMPOSE.is_some(),
            mutator: Mutator(Some(mutate::mutated::<A>)),
        }
    }

    /// Returns the nodes that may lie in a cluster of this size: those that the algorithm neither trusts nor
    /// exempts from faults (`spared`).
    pub fn candidates(&self, nodes: u32, tolerance: &Tolerance) -> Vec<NodeId> {
        let trusted = (self.byzantine)(nodes).never_lie;
        (1..=nodes).map(NodeId).filter(|id| !trusted.contains(id) && !tolerance.spared.contains(id)).collect()
    }

    /// Turns the `liars.` settings into a plan, and adapts the other faults to it. Without such settings,
    /// `seed_may_add_liars` lets the seed add as many Byzantine nodes as the algorithm tolerates.
    /// Unsatisfiable settings stay set, and [`Config::check`] rejects them.
    pub(crate) fn plan(&self, config: &mut Config, seed_may_add_liars: bool) {
        let nodes = config.nodes;
        // `Site::Swarm` selects the random streams from which a seed draws its configuration, as in swarm
        // testing.
        let draws = &mut Draws::new(config.seed, Site::Swarm, LIARS_KEY, 0);
        let tolerated = (self.byzantine)(nodes).tolerated;

        let mut settings = config.liars.clone();
        if settings.twins.is_none() && settings.mutations.is_none() && seed_may_add_liars && tolerated > 0 {
            // The seed turns twins and mutations on (1) or off (0).
            let (twins, mutations) =
                [(0, 0), (1, 0), (1, 0), (0, 1), (0, 1), (1, 1)][draws.below(6) as usize];
            settings.twins = Some(twins * tolerated);
            settings.mutations = Some(mutations * tolerated);
        }
        if !settings.is_asked_for() {
            return;
        }

        let faults_end = Time::ZERO.after(config.fault_phase());
        let Some(plan) = self.draw_plan(&settings, nodes, &config.tolerance, Some(faults_end), draws) else {
            return;
        };
        let liars = plan.identities().len() as u32;
        config.liars = Lying { plan, ..Lying::default() };
        if liars == 0 {
            return;
        }

        let nodes_needed_to_serve = *config.tolerance.needed.get_or_insert(majority(nodes as usize) as u32);
        // A node that loses its disk is as faulty as a Byzantine node, so both come out of one budget.
        config.disk.damaged_at_most.get_or_insert(nodes.saturating_sub(nodes_needed_to_serve + liars));
        // A wipe replaces a disk by an empty one. Runs with Byzantine nodes schedule none.
        let fault_schedules = &mut config.nemesis.strikes;
        fault_schedules.remove(&Fault::Wipe);
        // With more Byzantine nodes than it tolerates, the algorithm need not make progress, so the liveness
        // check is turned off.
        if liars > tolerated {
            config.liveness.operations = 0;
        }
    }

    /// Draws a plan from the settings; `None` if the cluster cannot have these Byzantine nodes. The model
    /// checker passes no `faults_end`, and gets a plan that depends neither on time nor on earlier messages.
    pub(crate) fn draw_plan(
        &self,
        settings: &Lying,
        nodes: u32,
        tolerance: &Tolerance,
        faults_end: Option<Time>,
        draws: &mut Draws,
    ) -> Option<Liars> {
        let is_timed = faults_end.is_some();
        let twins = settings.twins.unwrap_or(0) as usize;
        let mutating_liars = settings.mutations.unwrap_or(0) as usize;
        let mut liars = self.candidates(nodes, tolerance);
        // The nodes that can never lie hear both copies of a twin.
        let hear_both_twins = (1..=nodes).map(NodeId).filter(|id| !liars.contains(id)).collect();
        let count = twins.max(mutating_liars);
        if settings.twins.or(settings.mutations).is_none() || count > liars.len() || count >= nodes as usize {
            return None;
        }

        // The first nodes lead first in most algorithms, so they lie more often than the others.
        if is_timed && draws.chance(0.5) {
            draws.shuffle(&mut liars);
        }
        // The user may name the first Byzantine node.
        if let Some(first) = settings.first {
            let index = liars.iter().position(|id| id.0 == first)?;
            liars.rotate_left(index);
        }
        if count == 0 {
            return Some(Liars::default());
        }

        let mut plan = Liars {
            both: hear_both_twins,
            mutator: self.mutator,
            ..Liars::with_twins(nodes, &liars[..twins])
        };
        match (&settings.side, faults_end) {
            _ if twins == 0 => {}
            // The user has named the nodes that hear the second copies for the whole run.
            (Some(side), _) => plan = plan.split(&side.iter().copied().map(NodeId).collect::<Vec<_>>()),
            (None, Some(faults_end)) => plan.splits = draw_splits(&plan, faults_end, draws),
            (None, None) => {}
        }

        for &liar in &liars[..mutating_liars] {
            // A mutating Byzantine node may get only the rule `COMPOSE`: it then keeps every message, and
            // builds new ones from their signed parts.
            if self.composes && is_timed && draws.chance(0.5) {
                let rule = self.draw_mutation(liar, nodes, is_timed, draws);
                let all = (1..=nodes).map(NodeId).filter(|id| *id != liar).collect();
                let to = if draws.chance(0.5) { all } else { rule.to };
                plan.mutations.push(Mutation { kind: None, to, one_in: 1, change: Change::COMPOSE, ..rule });
                continue;
            }
            let rules = if is_timed { 1 + draws.below(5) } else { 1 };
            for _ in 0..rules {
                plan.mutations.push(self.draw_mutation(liar, nodes, is_timed, draws));
            }
        }
        Some(plan)
    }

    /// Draws one rule for a Byzantine node. Unless `is_timed`, the rule is for the model checker: it applies
    /// every time and remembers no messages.
    fn draw_mutation(&self, liar: NodeId, nodes: u32, is_timed: bool, draws: &mut Draws) -> Mutation {
        use Change::{Decrement, Drop, Earlier, Flip, Increment, Repeat, Silence};
        // This change takes its data from the Byzantine node's earlier messages, of which it remembers this
        // many.
        let earlier = Earlier { remembers: if is_timed { 12 } else { 0 } };
        // `Silence` withholds the message. The others edit a part of it: a number, a flag (`Flip`), or a
        // collection (`Drop`, `Repeat`).
        let changes =
            [Silence, Increment, Increment, Decrement, Decrement, Flip, Drop, Repeat, earlier, earlier];

        let mut to: Vec<NodeId> = (1..=nodes).map(NodeId).filter(|id| *id != liar).collect();
        draws.shuffle(&mut to);
        to.truncate(1 + draws.below(to.len() as u64) as usize);
        to.sort_unstable();

        let kind = match draws.pick(self.kinds) {
            Some(kind) if draws.chance(0.7) => Some(kind.to_string()),
            _ => None,
        };
        let one_in = if is_timed { [1, 1, 2, 6][draws.below(4) as usize] } else { 1 };
        let change = changes[draws.below(changes.len() as u64) as usize];
        // JavaScript reads the plan in timelines, and its numbers have 53 bits.
        Mutation { liar, kind, to, one_in, change, seed: draws.bits() >> 32 }
    }
}

/// Divides the time until `faults_end` into up to six periods, and draws for each the nodes that hear the
/// twins' second copies.
fn draw_splits(plan: &Liars, faults_end: Time, draws: &mut Draws) -> Vec<Split> {
    let periods = [0, 1, 1, 2, 3, 6][draws.below(6) as usize];
    // One period always lasts until the faults end. The others end at random times before that.
    let mut ends: Vec<Time> = (0..periods)
        .map(|nth| if nth == 0 { faults_end } else { Time(draws.below(faults_end.0.max(1))) })
        .collect();
    ends.sort_unstable();

    let mut splits = Vec::new();
    for until in ends {
        let mut side = Vec::new();
        for id in (1..=plan.nodes).map(NodeId) {
            let hears_one_twin = !plan.twins.contains(&id) && !plan.both.contains(&id);
            if hears_one_twin && draws.chance(0.5) {
                side.push(id);
            }
        }
        splits.push(Split { until: Some(until), side });
    }
    splits
}

/// Lists the shrinker's candidates: the plans with one mutation rule, receiver, split or twin fewer.
pub(crate) fn simpler_plans(plan: &Liars) -> Vec<Liars> {
    let mut simpler = Vec::new();
    let mut add_edited = |edit: &dyn Fn(&mut Liars)| {
        let mut other = plan.clone();
        edit(&mut other);
        simpler.push(other);
    };

    for (nth, rule) in plan.mutations.iter().enumerate() {
        add_edited(&|plan| drop(plan.mutations.remove(nth)));
        if rule.to.len() > 1 {
            for receiver in 0..rule.to.len() {
                add_edited(&|plan| _ = plan.mutations[nth].to.remove(receiver));
            }
        }
    }
    for nth in 0..plan.splits.len() {
        add_edited(&|plan| drop(plan.splits.remove(nth)));
    }

    // Removing another twin than the last would renumber the later ones.
    if !plan.twins.is_empty() {
        add_edited(&|plan| plan.twins.truncate(plan.twins.len() - 1));
    }
    simpler
}

/// Gives a plan that was read from a file the code that mutates this algorithm's messages.
pub(crate) fn with_mutator<A: Simulated>(plan: Liars) -> Liars {
    Liars { mutator: Mutator(Some(mutate::mutated::<A>)), ..plan }
}
