//! Implements `synod check`: model-checks a small cluster within a fault budget, and turns a violation into a
//! counterexample.
//!
//! 1. `select_scope` picks one of the algorithm's named configurations, and applies the user's options. This
//!    `Scope` has the cluster, each client's requests, the fault budget, the Byzantine nodes (`liars`), and
//!    fixed steps that precede the search (the `opening`).
//! 2. `cluster` builds the model, which checks the algorithm's `Watch` and its consistency guarantee to
//!    clients (`promise`).
//! 3. `explore_scope` searches the model, and reports on the invariants (`always`) and the coverage goals
//!    (`sometimes`).
use std::{sync::atomic::Ordering, time::Instant};

pub use synod_model_check::{Budget, Engine, Limits, Moment, Opening, Scope, Seen, Symmetry, Watch};
use synod_model_check::{
    Call, CheckError, Checked, Cluster, Counts, Coverage, FaultModel, Guarantee, LOST_A_DISK, Progress,
};
use synod_protocol::{
    Algorithm, ConfigOf, Node, Time, Violation,
    verdicts::{Verdict, Verdicts},
};

pub use crate::data::model_check::{CheckReport, Found, OptionError, Options, Recovery, Sampled};
use crate::{
    byzantine,
    simulated::{Simulated, invariant_names},
    styles::count,
    verdict::{self, HistoryVerdict},
};

pub(crate) mod check;
pub(crate) mod invariants;
pub(crate) mod to_actions;
pub(crate) mod faults;
#[doc(hidden)]
pub use faults::split_wipes;

pub(crate) mod recovery;
pub(crate) mod sample;
#[cfg(feature = "stateright")]
pub(crate) mod for_stateright;
#[cfg(feature = "stateright")]
pub use for_stateright::{scope_model, serve};

mod lies;
mod default_scope;
pub(crate) use default_scope::default_model_checker;

/// Gives an algorithm named scopes for `synod check`. A test needs only [`ModelCheck`](crate::ModelCheck).
pub trait Explored: Simulated {
    /// The monitor that checks the invariants after each step. Whatever it remembers, such as past leaders,
    /// is part of the model's state. With `()`, `synod check` tests [`Simulated::invariants`] instead.
    type Memory: Watch<Self::Node>;

    /// Enables symmetry reduction, for an algorithm that treats all nodes alike.
    const SYMMETRY: Option<Symmetry<Self::Node, Self::Memory>> = None;

    /// Whether the scopes also crash the nodes that [`tolerance`](Simulated::tolerance) spares, because only
    /// progress depends on them.
    const CRASHES_SPARED_NODES: bool = false;

    /// Lists the scopes. The first is the default.
    fn scopes() -> Vec<Scope<Self::Node>>;

    /// Adapts a part of a scope's opening to a cluster of another size, where a role has gone to another
    /// node.
    fn resized_opening(part: &mut OpeningOf<Self>, config: &ConfigOf<Self>) {
        let _ = (part, config);
    }
}

/// One step of the opening of this algorithm's scopes.
pub type OpeningOf<A> = Opening<<A as Algorithm>::Node>;

/// The type of `Explored::resized_opening`.
type ResizedOpening<A> = fn(&mut OpeningOf<A>, &ConfigOf<A>);

/// A scope with the fault model under which it is searched.
pub(crate) type ScopeWithFaults<A> = (Scope<<A as Algorithm>::Node>, FaultModel<<A as Algorithm>::Node>);

/// Selects one of the algorithm's own scopes, as [`select_scope`] does.
fn own_scope<A: Explored>(options: &Options) -> Result<ScopeWithFaults<A>, OptionError> {
    let (scope, mut faults) = select_scope::<A>(A::scopes(), A::resized_opening, options)?;
    if A::CRASHES_SPARED_NODES {
        faults.spared.clear();
    }
    Ok((scope, faults))
}

/// Finds the scope that the options name, and gives it the number of nodes and the budget that they ask for.
fn select_scope<A: Simulated>(
    mut scopes: Vec<Scope<A::Node>>,
    resized_opening: ResizedOpening<A>,
    options: &Options,
) -> Result<ScopeWithFaults<A>, OptionError> {
    let index = match &options.scope {
        None => 0,
        Some(asked) => scopes.iter().position(|scope| scope.name == asked).ok_or_else(|| {
            let known = scopes.iter().map(|scope| scope.name).collect::<Vec<_>>().join(", ");
            OptionError::NoSuchScope { asked: asked.clone(), algorithm: A::NAME, known }
        })?,
    };
    let mut scope = scopes.swap_remove(index);

    if let Some(nodes) = options.nodes {
        if nodes < A::MIN_NODES {
            return Err(OptionError::TooFew { nodes, algorithm: A::NAME, least: A::MIN_NODES });
        }
        let highest_id = scope.opening.iter().filter_map(Opening::node).map(|id| id.0).max();
        if nodes != scope.nodes && !scope.liars.is_empty() {
            return Err(OptionError::Liars(format!(
                "--nodes {nodes}: the Byzantine nodes of the scope {} need {} nodes",
                scope.name, scope.nodes
            )));
        }
        if let Some(highest_id) = highest_id.filter(|highest_id| *highest_id > nodes) {
            return Err(OptionError::Opening { nodes, scope: scope.name, named: highest_id });
        }
        scope.config = A::resized(&scope.config, nodes);
        scope.nodes = nodes;
        for part in &mut scope.opening {
            resized_opening(part, &scope.config);
        }
    }

    // `--budget` mixes limits on faults with `liars.` settings, which are parsed separately.
    let (budget, liar_settings) = lies::split(options.budget.as_deref().unwrap_or_default());
    let (budget, max_lost_disks) = split_wipes(&budget)?;
    scope.budget = scope.budget.with(&budget)?;

    let byzantine_model = byzantine::ByzantineModel::of::<A>();
    let tolerance = A::tolerance(scope.nodes);
    // The user's settings may change which nodes are Byzantine, and how they behave.
    scope.liars = lies::plan(&byzantine_model, scope.liars, &liar_settings, scope.nodes, &tolerance)
        .map_err(OptionError::Liars)?;
    // The fault model lets up to `max_lost_disks` crashes erase a disk. The scope is adjusted to allow them.
    let faults = faults::with_wipes::<A>(&mut scope, max_lost_disks).map_err(OptionError::Unsupported)?;
    Ok((scope, faults))
}

/// A scope, as a list shows it.
#[derive(Clone, Debug)]
pub struct Listed {
    /// The name that selects the scope.
    pub name: &'static str,
    /// A one-line description.
    pub about: &'static str,
    /// The limits on faults and inputs.
    pub budget: Budget,
    /// How many clients make calls.
    pub clients: usize,
    /// How many calls they have still to make after the opening.
    pub calls: usize,
}

/// Lists the scopes in the recommended order.
pub fn scopes<A: Explored>() -> Vec<Listed> {
    list_scopes(A::scopes())
}

fn list_scopes<N: Node>(scopes: Vec<Scope<N>>) -> Vec<Listed> {
    let to_listing = |scope: Scope<N>| {
        let Scope { name, about, budget, scripts, opening, .. } = scope;
        let opening_calls = opening.iter().filter(|part| matches!(part, Opening::Call(..))).count();
        let calls = scripts.iter().map(Vec::len).sum::<usize>().saturating_sub(opening_calls);
        Listed { name, about, budget, clients: scripts.len(), calls }
    };
    scopes.into_iter().map(to_listing).collect()
}

/// Builds the model of a scope, with the check of the algorithm's consistency guarantee.
pub(crate) fn cluster<A: Simulated, M: Watch<A::Node>>(scope: Scope<A::Node>) -> Cluster<A::Node, M> {
    let guarantee = Guarantee::Fallible(A::promise().property(), |calls| promise_violation::<A>(calls));
    Cluster::with_guarantee(scope, if A::promise().is_nothing() { None } else { Some(guarantee) })
}

/// Refuses an algorithm whose nodes wrap a third-party library, because every search copies nodes.
pub(crate) fn require_clones<A: Simulated>() -> Result<(), String> {
    if A::CAN_BE_CLONED {
        return Ok(());
    }
    Err("the model checker copies nodes, and a node that runs a library cannot be copied: test it with a sweep".into())
}

/// Returns the violation if these calls break the algorithm's consistency guarantee.
///
/// # Errors
/// The checker of the guarantee reached no verdict, for this reason.
fn promise_violation<A: Simulated>(calls: &[Call<'_, A::Node>]) -> Result<Option<Violation>, String> {
    // The model has no time, so each position in the order of events becomes one millisecond.
    let history: Vec<_> =
        calls.iter().map(|call| call.to_owned_at(|position| Time(position * 1_000_000))).collect();
    match verdict::history_verdict::<A>(&history) {
        HistoryVerdict::Violated(violation) => Ok(Some(violation)),
        HistoryVerdict::Consistent => Ok(None),
        HistoryVerdict::Undecided(why) => Err(format!("its checker reached no verdict on a history: {why}")),
    }
}

/// Explores a scope. `should_continue` gets the counts so far, and ends the exploration by returning `false`.
///
/// # Errors
/// There is no such scope, it needs more nodes, the budget cannot be read, or a node cannot be checked.
pub fn explore<A: Explored>(
    options: &Options,
    should_continue: &(dyn Fn(Counts) -> bool + Sync),
) -> Result<CheckReport, OptionError> {
    let (scope, faults) = own_scope::<A>(options)?;
    let search: Search<A::Node, A::Memory> =
        |cluster, engine, threads, limits, progress, _| cluster.check(engine, threads, limits, progress);

    // The constant keeps the replay of paths from being compiled for algorithms with invariants of their own.
    if const { !A::Memory::ALWAYS.is_empty() } {
        return explore_scope::<A, A::Memory>(scope, faults, A::SYMMETRY, search, options, should_continue);
    }

    // The monitor has no invariants, so the simulator's are checked. Where that is impossible, they are
    // reported as unchecked.
    let reason = match (options.engine, A::Node::clock_bound(&scope.config)) {
        (Engine::Dfs { symmetry: true }, _) => "a search with symmetry does not replay its paths",
        (_, Some(_)) if invariants::with_memory::<A>().is_some() => {
            "the paths of nodes that read a clock cannot be replayed"
        }
        _ => return explore_replaying::<A, A::Memory>(scope, faults, options, should_continue),
    };
    let skipped = invariant_names::<A>(&scope.config);
    let mut report =
        explore_scope::<A, A::Memory>(scope, faults, A::SYMMETRY, search, options, should_continue)?;
    for name in skipped {
        report.mark_gap(name, reason);
    }
    Ok(report)
}

/// Explores a scope under the simulator's invariants, and lists them among the checked properties.
fn explore_replaying<A: Simulated, M: Watch<A::Node>>(
    scope: Scope<A::Node>,
    faults: FaultModel<A::Node>,
    options: &Options,
    should_continue: &(dyn Fn(Counts) -> bool + Sync),
) -> Result<CheckReport, OptionError> {
    let invariants = invariant_names::<A>(&scope.config);
    // `invariants::check` is the `Search` that replays paths for the simulator's invariants, which rules out
    // symmetry reduction.
    let symmetry = None;
    let mut report =
        explore_scope::<A, M>(scope, faults, symmetry, invariants::check::<A, M>, options, should_continue)?;

    let verdicts = report.verdicts();
    // The model lists unnamed invariants under their own names. Reports also have a verdict on all of them
    // together.
    let is_missing = |name: &&str| {
        !report.always.contains(name) && !matches!(verdicts.get(name), Some(Verdict::NotChecked(_)))
    };
    let missing: Vec<_> = invariants.into_iter().filter(is_missing).collect();
    report.always.splice(0..0, missing);
    Ok(report)
}

/// Explores a scope as [`explore`] does, and returns only the model checker's own result. It compiles much
/// sooner, because it does not turn a violation into a counterexample, and never checks
/// [`Simulated::invariants`].
///
/// # Errors
/// It fails as [`explore`] does.
pub fn checked<A: Explored>(options: &Options) -> Result<Checked<A::Node>, OptionError> {
    let (scope, faults) = own_scope::<A>(options)?;
    let cluster = cluster::<A, A::Memory>(scope).with_faults(faults).with_symmetry(A::SYMMETRY);
    let cluster = cluster.unreduced(options.is_unreduced);
    let coverage = cluster.coverage();
    let mut checked = cluster.check(options.engine, options.threads, &options.limits, &|_| true)?;
    // `Checked` has no other way to say that it proves nothing.
    checked.is_exhausted &= coverage.undecided().is_none();
    Ok(checked)
}

/// Explores one scope breadth first, under the algorithm's [invariants](Simulated::invariants) and its
/// promise. It uses one thread, so the counterexample is the same on every machine.
///
/// # Errors
/// A node cannot be checked, or the scope's opening cannot happen.
pub fn explore_with_invariants<A: Simulated>(
    scope: Scope<A::Node>,
    limits: Limits,
) -> Result<CheckReport, OptionError> {
    let options = Options { limits, ..Options::default() };
    // Byzantine nodes need the function that mutates this algorithm's messages.
    let scope = Scope { liars: byzantine::with_mutator::<A>(scope.liars.clone()), ..scope };
    scope.liars.check(scope.nodes).map_err(OptionError::Liars)?;
    let faults = faults::without_wipes::<A>(&scope);
    let symmetry = None;
    explore_scope::<A, ()>(scope, faults, symmetry, invariants::check::<A, ()>, &options, &|_| true)
}

/// Finds a coverage goal by its name, which may be written as one word: `a-node-crashed`.
fn find_goal<A: Simulated, M: Watch<A::Node>>(
    cluster: &Cluster<A::Node, M>,
    scope: &'static str,
    asked: &str,
) -> Result<&'static str, OptionError> {
    cluster.sometimes().find(|name| as_a_word(name) == as_a_word(asked)).ok_or_else(|| {
        let known = cluster.sometimes().map(as_a_word).collect::<Vec<_>>().join(", ");
        OptionError::NoSuchEvent { asked: asked.to_owned(), scope, known }
    })
}

/// Turns a name into one word, for a command line or a file name: `a-node-crashed`.
pub(crate) fn as_a_word(name: &str) -> String {
    let name = name.to_lowercase();
    let words = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-")
}

/// Searches a cluster with its [`Watch`] alone, or also with the simulator's invariants. It adds to the
/// verdicts each of those invariants that some path did not check.
type Search<N, M> = fn(
    cluster: Cluster<N, M>,
    engine: Engine,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    skipped: &mut Verdicts,
) -> Result<Checked<N>, CheckError>;

/// Searches a scope, and samples beyond it if the options ask for that.
fn explore_scope<A: Simulated, M: Watch<A::Node>>(
    scope: Scope<A::Node>,
    faults: FaultModel<A::Node>,
    symmetry: Option<Symmetry<A::Node, M>>,
    search: Search<A::Node, M>,
    options: &Options,
    should_continue: &(dyn Fn(Counts) -> bool + Sync),
) -> Result<CheckReport, OptionError> {
    // All searches share the time limit.
    let began = Instant::now();
    let should_continue =
        |counts| should_continue(counts) && options.limits.time.is_none_or(|max| began.elapsed() < max);
    let search_with = |engine, states| {
        let options = Options { engine, limits: Limits { states, ..options.limits }, ..options.clone() };
        search_scope::<A, M>(&scope, &faults, symmetry, search, &options, &should_continue)
    };
    if !options.looks_further {
        return search_with(options.engine, options.limits.states);
    }

    let first_states = options.limits.states.unwrap_or(u64::MAX).min(sample::states_before_sampling::<A>());
    let first = search_with(options.engine, Some(first_states))?;
    if first.found.is_some() {
        return Ok(first);
    }

    let max_steps = sample::max_steps(options.limits.states, first.is_exhausted);
    let is_pinned = options.nodes.is_some();
    let (totals, mut found) =
        sample::untimed_runs::<A>(&scope, is_pinned, options.recovery, max_steps, &|steps| {
            should_continue(Counts { generated: first.counts.generated + steps, ..first.counts })
        });
    let mut sampled = Sampled { untimed_steps: totals.steps, walk_steps: 0 };
    // Only the model's own walks can evaluate a watch.
    let needs_walks = totals.steps == 0 || !M::ALWAYS.is_empty();
    if needs_walks && found.is_none() && !first.is_exhausted {
        let walks = search_with(Engine::Simulation { seed: 1 }, Some(max_steps / sample::STEPS_PER_ACTION))?;
        sampled.walk_steps = walks.counts.generated;
        found = walks.found;
    }

    let has_reached_limit = options.limits.states == Some(first_states);
    let is_finished =
        found.is_some() || first.is_exhausted || has_reached_limit || !should_continue(first.counts);
    let mut report = if is_finished {
        CheckReport { found, ..first }
    } else {
        search_with(options.engine, options.limits.states)?
    };
    if let Some(why) = totals.undecided {
        report.mark_gap(A::promise().property(), &why);
    }
    Ok(CheckReport { sampled, ..report })
}

/// Runs `search` on a scope, and builds the report: the bounds, the checked and unchecked properties, and any
/// counterexample.
fn search_scope<A: Simulated, M: Watch<A::Node>>(
    scope: &Scope<A::Node>,
    faults: &FaultModel<A::Node>,
    symmetry: Option<Symmetry<A::Node, M>>,
    search: Search<A::Node, M>,
    options: &Options,
    should_continue: &(dyn Fn(Counts) -> bool + Sync),
) -> Result<CheckReport, OptionError> {
    require_clones::<A>().map_err(OptionError::Unsupported)?;

    // The report lists each limit by name. A wipe is a crash that also erases the disk.
    let mut budget = scope.budget.parts().to_vec();
    if faults.wipes > 0 {
        budget.push(("wipes", faults.wipes));
    }
    let restrictions = if scope.budget.crashes > 0 { faults::describe(faults) } else { String::new() };

    let mut cluster = cluster::<A, M>(scope.clone()).with_faults(faults.clone()).with_symmetry(symmetry);
    if const { M::ALWAYS.is_empty() } && options.engine != (Engine::Dfs { symmetry: true }) {
        cluster = invariants::with_stateless::<A, M>(cluster);
    }
    let cluster =
        recovery::with_recovery::<A, M>(cluster, options.recovery).map_err(OptionError::Unsupported)?;
    let cluster = cluster.unreduced(options.is_unreduced);
    let coverage = cluster.coverage();
    let opening_steps = cluster.opening().len() as u64;

    // The user may ask for a path to a coverage goal.
    let goal = match &options.show {
        Some(asked) => Some(find_goal::<A, M>(&cluster, scope.name, asked)?),
        None => None,
    };
    let cluster = cluster.with_wanted_goal(goal);

    // The search sets this flag if it reaches a quiescent state.
    let has_settled = cluster.has_settled();
    let mut skipped = Verdicts::default();
    let Options { engine, threads, limits, .. } = options;
    let checked =
        search(cluster, *engine, *threads, limits, &|counts| should_continue(counts), &mut skipped)?;

    // The model checker's paths become the simulator's actions, which can be drawn and saved.
    let run_to_goal = checked
        .goal_path
        .zip(goal)
        .map(|(actions, goal)| to_actions::run_to_goal::<A>(scope, &actions, goal));
    let found_violation = checked.counterexample.as_ref().map(|found| {
        let (counterexample, can_be_replayed) = to_actions::counterexample_of::<A>(scope, found);
        Found { counterexample, depth: found.actions.len(), can_be_replayed, sampled_by: None }
    });
    let bounds = describe_bounds(scope, opening_steps, checked.has_used_symmetry, &restrictions);

    let mut report = CheckReport {
        scope: scope.name,
        about: scope.about,
        nodes: scope.nodes,
        bounds,
        budget,
        counts: checked.counts,
        is_exhausted: checked.is_exhausted,
        always: checked.always,
        unchecked: Vec::new(),
        sometimes: checked.sometimes,
        found: found_violation,
        shown: run_to_goal,
        sampled: Sampled::default(),
        gap: None,
        calls_never_made: calls_never_made::<A>(scope, &coverage),
    };

    let promise = A::promise();
    if let Some(why) = coverage.undecided() {
        report.mark_gap(promise.property(), &why);
    }

    let has_settled = has_settled.load(Ordering::Relaxed);
    let search_summary = synod_model_check::Search::new(scope.budget, has_settled, &report.sometimes);
    // A property that the search never exercised holds vacuously, so it must not be reported as checked.
    for name in &report.always {
        if let Some(reason) = M::not_checked(name, &search_summary) {
            skipped.set(name, Verdict::NotChecked(reason.to_owned()));
        }
    }
    let is_vacuous =
        report.always.contains(&promise.property()) && !search_summary.reached("a call returned");
    let lacks_wipe = faults.wipes > 0 && !search_summary.reached(LOST_A_DISK);
    if is_vacuous && checked.is_exhausted {
        // Calls that only set up the opening ask for no answer.
        let opens_with_calls = scope.opening.iter().any(|step| matches!(step, Opening::Call(..)));
        if opens_with_calls && scope.budget.requests == 0 {
            report.mark_unchecked(promise.property(), "no call is ever answered");
        } else {
            report.mark_gap(promise.property(), "no call is ever answered; allow more requests or timers");
        }
    }
    if lacks_wipe && checked.is_exhausted {
        report.mark_gap("The Loss of a Disk", "no node can lose one; allow more timers");
    }

    if report.found.is_none() {
        if let Some((name, reason)) = recovery::gap(options.recovery, &coverage) {
            report.mark_gap(name, reason);
        }
        for (name, reason) in recovery::out_of_scope::<A>(scope, options.recovery) {
            report.mark_unchecked(name, reason);
        }
    }

    // Only a search that has seen every state knows that a check never applies.
    for (name, verdict) in skipped.iter() {
        if checked.is_exhausted
            && let Verdict::NotChecked(reason) = verdict
        {
            report.mark_unchecked(name, reason);
        }
    }
    Ok(report)
}

/// Describes in one line how a search is bounded. `restrictions` are the clauses of its fault model.
fn describe_bounds<N: Node>(
    scope: &Scope<N>,
    opening_steps: u64,
    has_used_symmetry: bool,
    restrictions: &str,
) -> String {
    let calls: usize = scope.scripts.iter().map(Vec::len).sum();
    let opening = match opening_steps {
        0 => "from the first boot".to_owned(),
        steps => format!("after {} that are always the same", count(steps, "step")),
    };
    let nodes = if has_used_symmetry { "interchangeable nodes (symmetry)" } else { "nodes" };
    let byzantine_nodes =
        scope.liars.sentences().into_iter().fold(String::new(), |all, one| all + "; " + &one);

    format!(
        "{} {nodes}, {opening}; {}{restrictions}; {} with {} in all{byzantine_nodes}",
        scope.nodes,
        scope.budget,
        count(scope.scripts.len() as u64, "client"),
        count(calls as u64, "call")
    )
}

/// Lists the calls of the clients' scripts that no explored path has made.
pub(crate) fn calls_never_made<A: Simulated>(scope: &Scope<A::Node>, coverage: &Coverage) -> Vec<String> {
    let mut calls = Vec::new();
    for (client, script) in scope.scripts.iter().enumerate() {
        for (request, number) in script.iter().zip(1..).skip(coverage.calls_made(client)) {
            calls.push(format!("call {number} of client {} ({})", client + 1, A::format_request(request)));
        }
    }
    calls
}
