//! Draws the liars of a run, and keeps their plan in counterexamples. `docs/scenarios.md` explains what liars do.
//!
//! A liar is a Byzantine node, and a plan (`Liars`) says how each misbehaves. A twin is a second copy of a liar with the same identity.
//! Each `Split` says, for a period, which nodes hear which copy; the nodes in `both` hear both. A `Mutation` is a rule that changes one
//! in `one_in` of a liar's messages to some receivers, or composes new ones from earlier messages. `Lying` holds the user's settings.
//! Lists from which a value is drawn repeat the values that should be more likely.
use synod_protocol::{
    NodeId, Time,
    liars::{Change, Liars, Mutation, Mutator, Split},
    majority,
};
use synod_simulator::{Config, Draws, Fault, Lying, Site, Tolerance};

use crate::simulated::{Byzantine, Simulated};

mod compat;
mod mutate;
pub(crate) use compat::{plan_in, with_plan, without_plan};

/// The prefix of the settings for Byzantine nodes.
pub const PREFIX: &str = "liars.";

/// The key of the draws for liars. `draw.rs` has the other keys.
const LIARS_KEY: u64 = 1_054;

/// The facts about an algorithm from which the lab draws its liars.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ByzantineModel {
    /// Says, for a cluster of this size, how many liars the algorithm tolerates and which nodes never lie.
    byzantine: fn(u32) -> Byzantine,
    /// The kinds of message that a rule can single out.
    kinds: &'static [&'static str],
    /// Whether the algorithm can build new messages from those that a liar has seen.
    pub(crate) composes: bool,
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

    /// Returns the nodes that may lie in a cluster of this size.
    pub(crate) fn candidates(&self, nodes: u32, tolerance: &Tolerance) -> Vec<NodeId> {
        let never = (self.byzantine)(nodes).never_lie;
        (1..=nodes).map(NodeId).filter(|id| !never.contains(id) && !tolerance.spared.contains(id)).collect()
    }

    /// Turns the `liars.` settings into a plan, and adapts the other faults to it. Without such settings, `by_default` lets the seed decide
    /// whether the algorithm gets the liars that it tolerates. Unsatisfiable settings stay set, and [`Config::check`] rejects them.
    pub(crate) fn plan(&self, config: &mut Config, by_default: bool) {
        let nodes = config.nodes;
        let draws = &mut Draws::new(config.seed, Site::Swarm, LIARS_KEY, 0);
        let tolerated = (self.byzantine)(nodes).tolerated;
        let mut settings = config.liars.clone();
        if settings.twins.is_none() && settings.mutations.is_none() && by_default && tolerated > 0 {
            let (twins, mutations) =
                [(0, 0), (1, 0), (1, 0), (0, 1), (0, 1), (1, 1)][draws.below(6) as usize];
            settings.twins = Some(twins * tolerated);
            settings.mutations = Some(mutations * tolerated);
        }
        if !settings.is_asked_for() {
            return;
        }
        let end = Time::ZERO.after(config.safety);
        let Some(plan) = self.draw_plan(&settings, nodes, &config.tolerance, Some(end), draws) else {
            return;
        };
        let liars = plan.identities().len() as u32;
        config.liars = Lying { plan, ..Lying::default() };
        if liars == 0 {
            return;
        }
        let needed = *config.tolerance.needed.get_or_insert(majority(nodes as usize) as u32);
        // A node that loses its disk is as faulty as a liar, so both come out of one budget.
        config.disk.damaged_at_most.get_or_insert(nodes.saturating_sub(needed + liars));
        config.nemesis.strikes.remove(&Fault::Wipe);
        // With more liars than it tolerates, the algorithm owes no progress, so the liveness check is turned off.
        if liars > tolerated {
            config.liveness.operations = 0;
        }
    }

    /// Draws a plan from the settings; `None` if the cluster cannot have these liars. `end` is the end of the faults. The model checker has
    /// no such time, and gets a plan that needs neither a clock nor a memory.
    pub(crate) fn draw_plan(
        &self,
        settings: &Lying,
        nodes: u32,
        tolerance: &Tolerance,
        end: Option<Time>,
        draws: &mut Draws,
    ) -> Option<Liars> {
        let is_timed = end.is_some();
        let twins = settings.twins.unwrap_or(0) as usize;
        let mutating = settings.mutations.unwrap_or(0) as usize;
        let mut liars = self.candidates(nodes, tolerance);
        // The nodes that can never lie hear both copies of a twin.
        let both = (1..=nodes).map(NodeId).filter(|id| !liars.contains(id)).collect();
        let count = twins.max(mutating);
        if settings.twins.or(settings.mutations).is_none() || count > liars.len() || count >= nodes as usize {
            return None;
        }
        // The first nodes lead first in most algorithms, so they lie more often than the others.
        if is_timed && draws.chance(0.5) {
            draws.shuffle(&mut liars);
        }
        if let Some(first) = settings.first {
            let index = liars.iter().position(|id| id.0 == first)?;
            liars.rotate_left(index);
        }
        if count == 0 {
            return Some(Liars::default());
        }
        let mut plan = Liars { both, mutator: self.mutator, ..Liars::with_twins(nodes, &liars[..twins]) };
        match (&settings.side, end) {
            _ if twins == 0 => {}
            (Some(side), _) => plan = plan.split(&side.iter().copied().map(NodeId).collect::<Vec<_>>()),
            (None, Some(end)) => plan.splits = draw_splits(&plan, end, draws),
            (None, None) => {}
        }
        for &liar in &liars[..mutating] {
            if self.composes && is_timed && draws.chance(0.5) {
                let rule = self.draw_mutation(liar, nodes, is_timed, draws);
                let all = (1..=nodes).map(NodeId).filter(|id| *id != liar).collect();
                let to = if draws.chance(0.5) { all } else { rule.to };
                plan.mutations.push(Mutation { kind: None, to, one_in: 1, change: Change::COMPOSE, ..rule });
                continue;
            }
            for _ in 0..if is_timed { 1 + draws.below(5) } else { 1 } {
                plan.mutations.push(self.draw_mutation(liar, nodes, is_timed, draws));
            }
        }
        Some(plan)
    }

    /// Draws one rule for a liar. Unless `is_timed`, the rule is for the model checker: it applies every time and remembers no messages.
    fn draw_mutation(&self, liar: NodeId, nodes: u32, is_timed: bool, draws: &mut Draws) -> Mutation {
        use Change::{Decrement, Drop, Earlier, Flip, Increment, Repeat, Silence};
        let earlier = Earlier { remembers: if is_timed { 12 } else { 0 } };
        let changes =
            [Silence, Increment, Increment, Decrement, Decrement, Flip, Drop, Repeat, earlier, earlier];
        let mut to: Vec<NodeId> = (1..=nodes).map(NodeId).filter(|id| *id != liar).collect();
        draws.shuffle(&mut to);
        to.truncate(1 + draws.below(to.len() as u64) as usize);
        to.sort_unstable();
        let kind = draws.pick(self.kinds).filter(|_| draws.chance(0.7)).map(ToString::to_string);
        let one_in = if is_timed { [1, 1, 2, 6][draws.below(4) as usize] } else { 1 };
        let change = changes[draws.below(changes.len() as u64) as usize];
        // JavaScript reads the plan in timelines, and its numbers have 53 bits.
        Mutation { liar, kind, to, one_in, change, seed: draws.bits() >> 32 }
    }
}

/// Draws up to six periods that end with the faults, or earlier.
fn draw_splits(plan: &Liars, end: Time, draws: &mut Draws) -> Vec<Split> {
    let periods = [0, 1, 1, 2, 3, 6][draws.below(6) as usize];
    let mut ends: Vec<Time> =
        (0..periods).map(|nth| if nth == 0 { end } else { Time(draws.below(end.0.max(1))) }).collect();
    ends.sort_unstable();
    let others =
        || (1..=plan.nodes).map(NodeId).filter(|id| !plan.twins.contains(id) && !plan.both.contains(id));
    let split = |until| Split { until: Some(until), side: others().filter(|_| draws.chance(0.5)).collect() };
    ends.into_iter().map(split).collect()
}

/// Lists the plans that have one lie less than this one, or a simpler one.
pub(crate) fn simpler_plans(plan: &Liars) -> Vec<Liars> {
    let mut simpler = Vec::new();
    let mut with = |edit: &dyn Fn(&mut Liars)| {
        let mut other = plan.clone();
        edit(&mut other);
        simpler.push(other);
    };
    for (nth, rule) in plan.mutations.iter().enumerate() {
        with(&|plan| drop(plan.mutations.remove(nth)));
        for receiver in (0..rule.to.len()).filter(|_| rule.to.len() > 1) {
            with(&|plan| _ = plan.mutations[nth].to.remove(receiver));
        }
    }
    (0..plan.splits.len()).for_each(|nth| with(&|plan| drop(plan.splits.remove(nth))));
    // Removing another twin than the last would move the later ones to other places.
    if !plan.twins.is_empty() {
        with(&|plan| plan.twins.truncate(plan.twins.len() - 1));
    }
    simpler
}

/// Gives a plan that was read from a file the code that mutates this algorithm's messages.
pub(crate) fn with_mutator<A: Simulated>(plan: Liars) -> Liars {
    Liars { mutator: Mutator(Some(mutate::mutated::<A>)), ..plan }
}
