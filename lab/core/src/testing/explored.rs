//! Runs a model check as a test, and fails it if it is inconclusive.
use std::{
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

use synod_model_check::{
    Budget, Cluster, Counterexample, Counts, Engine, LOST_A_DISK, Limits, Scope, WalkPlan,
};
use synod_protocol::{Node, verdicts::Verdicts};

use super::{
    ModelCheck, print_uncaptured,
    report::report,
    saved_failures::{Test, relative_path, save_failure, timeline_path},
    smaller_budget::{Trial, budget_text, smaller_budget},
    subject,
};
use crate::{
    explore::{
        FurtherWalks, Recovery, calls_never_made, cluster,
        faults::{further_budget, survives_early_timers},
        invariants, recovery, split_wipes,
        to_actions::counterexample_of,
    },
    memory::MemoryLimit,
    simulated::Simulated,
    styles::count,
};

/// The coverage goal without which a consistency guarantee is vacuous.
pub(super) const CALL_RETURNED: &str = "a call returned";

/// A search says at this interval that it is still running.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(20);

const HOW_TO_GO_ON: &str = "Or raise `max_states`, ask for sampling with `look_further`, or accept the depth that was covered with `min_depth`";

/// The limits of the search.
#[derive(Clone, Copy, Debug)]
pub struct SearchLimits {
    /// The exhaustive search visits this many states even if a random walk has failed, because it would find
    /// a shortest counterexample.
    pub first: u64,
    /// How many steps the random walks have in all.
    pub walked: u64,
    /// The maximum number of states of the exhaustive search.
    pub most: u64,
}

impl Default for SearchLimits {
    fn default() -> Self {
        SearchLimits { first: 20_000, walked: 3_000_000, most: 3_000_000 }
    }
}

/// The result of a search that found no violation.
#[derive(Default)]
struct SearchOutcome {
    counts: Counts,
    is_exhausted: bool,
    walk_steps: u64,
    further: Option<FurtherWalks>,
    reached_goals: Vec<&'static str>,
    /// The properties and calls that the scope leaves out, each with the reason.
    unchecked: Vec<String>,
    /// The reason why recovery was not checked, although the test asks for it.
    recovery_gap: Option<String>,
}

impl SearchOutcome {
    /// Returns the number of actions up to which a search that was cut off has covered every path.
    fn covered_depth(&self) -> u64 {
        self.counts.depth.saturating_sub(1)
    }
}

/// Runs `synod::explore` with explicit limits and an explicit test. Returns a note on what it left unchecked.
///
/// # Errors
/// A property is violated, or the check is inconclusive.
pub fn explored<A: Simulated>(
    budget: &str,
    scripts: Vec<Vec<<A::Node as Node>::Request>>,
    test: &Test,
    search_limits: SearchLimits,
) -> Result<Option<String>, String> {
    run_check(&ModelCheck { search_limits, ..ModelCheck::<A>::parse(budget, scripts)? }, test)
}

/// Runs a check. The result is that of [`explored`].
pub(super) fn run_check<A: Simulated>(check: &ModelCheck<A>, test: &Test) -> Result<Option<String>, String> {
    if check.uses_stateright && check.looks_further {
        return Err(
            "`look_further` needs random walks, and `with_stateright` takes none: remove one".to_owned()
        );
    }

    let memory = MemoryLimit::new(check.max_memory);
    let outcome = search(check, test, &memory)?;
    let budget = check.scope_with_faults()?.0.budget;

    let mut notes = Vec::new();
    let gap = find_gap(check, &outcome);
    if !outcome.is_exhausted {
        let incomplete = describe_incomplete(&outcome, &remedy(check, budget, test, &memory)?);
        let is_accepted = match check.min_depth {
            Some(depth) => outcome.covered_depth() >= depth,
            None => check.looks_further,
        };
        if let Some(gap) = gap {
            return Err(format!("{gap}\n{incomplete}"));
        }
        if !is_accepted {
            return Err(format!("the model check is inconclusive: {incomplete}\n{HOW_TO_GO_ON}"));
        }
        notes.push(incomplete);
    } else if let Some(gap) = gap {
        return Err(gap);
    } else if check.uses_stateright {
        // A note would mean that something is unchecked.
        let Counts { unique, depth, .. } = outcome.counts;
        eprintln!("{}: stateright checked all {unique} states, to depth {depth}", test.command());
    }
    notes.extend(outcome.unchecked.iter().map(|what| format!("not checked: {what}")));
    if !A::promise().is_nothing() && !outcome.reached_goals.contains(&CALL_RETURNED) {
        notes.push(format!("not checked: {}: the check has no clients", A::promise().property()));
    }

    let has_inputs = budget.timers > 0 || budget.requests > 0 || !check.scope.opening.is_empty();
    if !has_inputs && is_idle::<A>(&check.scope, test, &memory)? {
        let why =
            "no node sends a message when it starts, and the budget has neither `timers` nor `requests`";
        notes.push(format!("warning: this check tests almost nothing: {why}"));
    }

    let notes = notes.into_iter().map(|note| format!("{}: {note}", test.command()));
    Ok(notes.reduce(|notes, note| notes + "\n" + &note))
}

/// Returns whether the cluster does nothing by itself: a search without faults finds no second state.
fn is_idle<A: Simulated>(scope: &Scope<A::Node>, test: &Test, memory: &MemoryLimit) -> Result<bool, String> {
    let max_states = 2;
    let check = ModelCheck::<A>::of_scope(scope.clone()).exhaustive(Budget::default(), max_states);
    Ok(search(&check, test, memory)?.counts.unique == 1)
}

/// Builds the model of a check. `further_budget` is that of the walks which look further, if there are any.
fn model<A: Simulated>(
    check: &ModelCheck<A>,
    further_budget: Option<Budget>,
) -> Result<Cluster<A::Node, ()>, String> {
    let (scope, faults) = check.scope_with_faults()?;
    let build = |budget: Budget| {
        let model = cluster::<A, ()>(Scope { budget, ..scope.clone() }).with_faults(faults.clone());
        check.add_properties(invariants::with_stateless::<A, ()>(model))
    };

    #[cfg(feature = "stateright")]
    if check.uses_stateright {
        let model = invariants::with_replays::<A, ()>(build(scope.budget)?);
        return Ok(model.map_err(|error| format!("{}: {error}", A::NAME))?.searched_by_stateright());
    }

    let SearchLimits { first: min_states, walked: steps, .. } = check.search_limits;
    let walks = WalkPlan { steps, min_states, outlasts_search: true };
    let further = further_budget.map(build).transpose()?;
    Ok(build(scope.budget)?.with_walks(Some(walks)).with_further(further))
}

/// Runs the model checker once, and returns the report of a violation as its error.
fn search<A: Simulated>(
    check: &ModelCheck<A>,
    test: &Test,
    memory: &MemoryLimit,
) -> Result<SearchOutcome, String> {
    let SearchLimits { first: min_states, most: max_states, .. } = check.search_limits;
    let (scope, faults) = check.scope_with_faults()?;
    let further_budget = if check.looks_further { further_budget::<A>(&scope) } else { None };
    let model = model(check, further_budget)?;
    let coverage = model.coverage();

    let last_report = Mutex::new(Instant::now());
    let should_continue = |Counts { unique, .. }| {
        let mut last_report = last_report.lock().unwrap_or_else(PoisonError::into_inner);
        if last_report.elapsed() >= PROGRESS_INTERVAL {
            *last_report = Instant::now();
            let steps = coverage.walk_steps() + coverage.further_steps();
            print_uncaptured(&format!(
                "progress: {}: {unique} of at most {max_states} states, and {steps} steps of random walks",
                test.name
            ));
        }
        memory.has_room()
    };
    let limits = Limits { states: Some(max_states.max(min_states)), ..Limits::default() };
    let mut verdicts = Verdicts::default();
    let threads = 1;
    // The model for stateright replays its paths by itself.
    let searched = if check.uses_stateright {
        model.check(Engine::Bfs, threads, &limits, &should_continue)
    } else {
        invariants::check::<A, ()>(model, Engine::Bfs, threads, &limits, &should_continue, &mut verdicts)
    };
    let checked = searched.map_err(|error| format!("{}: {error}", A::NAME))?;

    let further = further_budget.and_then(|budget| FurtherWalks::of(budget, &coverage));
    if let Some(found) = &checked.counterexample {
        let budget = describe_budget_of_violation(scope.budget, faults.wipes, further);
        return Err(save_and_report::<A>(&scope, found, budget, test));
    }
    if let Some(why) = coverage.undecided() {
        return Err(format!("{} was not checked, because {why}", A::promise().property()));
    }

    let mut unchecked = Vec::new();
    // Only an exhaustive search proves that an invariant never applies.
    if checked.is_exhausted {
        unchecked
            .extend(verdicts.not_checked().into_iter().map(|(names, reason)| format!("{names}: {reason}")));
    }
    for (name, reason) in recovery::out_of_scope::<A>(&scope, check.recovery) {
        unchecked.push(format!("{name}: {reason}"));
    }
    let calls = calls_never_made::<A>(&scope, &coverage);
    if !calls.is_empty() {
        let remedy = "allow more `requests`, or what it takes to answer the call before";
        unchecked.push(format!("{}: never made; {remedy}", calls.join(", ")));
    }

    Ok(SearchOutcome {
        counts: checked.counts,
        is_exhausted: checked.is_exhausted,
        walk_steps: coverage.walk_steps(),
        further,
        reached_goals: checked.sometimes.iter().filter(|goal| goal.did).map(|goal| goal.name).collect(),
        unchecked,
        recovery_gap: recovery::gap(check.recovery, &coverage)
            .map(|(name, reason)| format!("{name} was not checked, because {reason}")),
    })
}

/// Returns the line of a report that says which budget has found the violation.
fn describe_budget_of_violation(given: Budget, wipes: u8, further: Option<FurtherWalks>) -> String {
    let wipes = if wipes > 0 { format!(",wipes={wipes}") } else { String::new() };
    match further {
        Some(FurtherWalks { budget, has_violation: true, .. }) => {
            format!("  found by `look_further`, with the budget \"{}{wipes}\"", budget_text(budget))
        }
        _ => format!("  found within the budget \"{}{wipes}\"", budget_text(given)),
    }
}

/// Shrinks a counterexample, writes its replay file and its timeline, and returns its report.
fn save_and_report<A: Simulated>(
    scope: &Scope<A::Node>,
    found: &Counterexample<A::Node>,
    budget_line: String,
    test: &Test,
) -> String {
    let (counterexample, can_be_replayed) = counterexample_of::<A>(scope, found);
    // Unlike a sweep, a model check has no seed to repeat, and does not try its saved file first.
    let (unshrunk_length, repeat_command, file_to_try_first) = (None, None, None);
    let note = Some(budget_line);
    let report =
        report(subject::<A>(), &counterexample, unshrunk_length, note, repeat_command, file_to_try_first);

    let file = test.model_check_file();
    if let Err(error) = save_failure(subject::<A>(), &counterexample, &file) {
        return format!("{report}\n  not saved: {}: {error}", file.display());
    }
    let caveat =
        if can_be_replayed { "" } else { "; a replay shows the steps, but does not check this property" };
    let timeline = relative_path(&timeline_path(&file));
    format!(
        "{report}\n  saved: {}{caveat}\n  view:  {timeline}, a timeline for the browser",
        relative_path(&file)
    )
}

/// Says which part of the test's question the search has not exercised, if any.
fn find_gap<A: Simulated>(check: &ModelCheck<A>, outcome: &SearchOutcome) -> Option<String> {
    let budget = check.scope.budget;
    let is_missed = |goal| !outcome.reached_goals.contains(&goal);

    // A history without answers is trivially consistent.
    let has_calls = check.scope.scripts.iter().any(|script| !script.is_empty());
    if has_calls && is_missed(CALL_RETURNED) && !A::promise().is_nothing() {
        let remedy = if !survives_early_timers::<A>() {
            "The algorithm's fault model lets no timer fire early, so elect a leader in an `Opening`"
        } else if outcome.is_exhausted {
            "If a leader must be elected first, allow timers: timers=2"
        } else {
            "Raise `max_states` or `max_memory`, or allow timers for an election"
        };
        return Some(format!(
            "no client was ever answered, so the consistency check tested nothing. The budget is {budget}. {remedy}"
        ));
    }

    if check.wipes > 0 && is_missed(LOST_A_DISK) {
        let why = "that needs all other nodes to be up and to have rejoined; allow more timers, or check `has_rejoined` and `max_down`";
        return Some(format!("no disk was ever lost, because {why}"));
    }

    if let Some(goal) = check.properties.iter().find(|property| property.is_goal && is_missed(property.name))
    {
        let name = goal.name;
        // Only an exhaustive search proves that a goal is unreachable.
        if !outcome.is_exhausted {
            return Some(format!("no explored state satisfies the goal {name:?}"));
        }
        return Some(format!(
            "no state satisfies the goal {name:?} within the budget {budget}: raise the budget, or correct the goal"
        ));
    }
    outcome.recovery_gap.clone()
}

/// Returns the cluster of a test: three nodes, or the least that the algorithm needs.
pub(super) fn test_scope<A: Simulated>(
    budget: Budget,
    scripts: Vec<Vec<<A::Node as Node>::Request>>,
) -> Scope<A::Node> {
    let nodes = A::MIN_NODES.max(3);
    Scope { scripts, ..Scope::new(A::NAME, "a test", nodes, A::config(nodes), budget) }
}

/// Reads the budget of a test whose scripts have this number of calls. The second result is its number of
/// lost disks.
pub(super) fn parse_budget(text: &str, calls: usize) -> Result<(Budget, u8), String> {
    let invalid = |error| format!("the budget {text:?}: {error}");
    let (others, wipes) = split_wipes(text).map_err(invalid)?;
    let budget: Budget = others.parse().map_err(invalid)?;
    check_calls(budget, calls).map(|()| (budget, wipes))
}

/// # Errors
/// The budget and the scripts together let no client send a request.
pub(super) fn check_calls(budget: Budget, calls: usize) -> Result<(), String> {
    match (budget.requests, calls) {
        (0, 1..) => Err(format!(
            "the clients have {} to make, and the budget has no `requests`, so none would be sent: add requests={calls}",
            count(calls as u64, "call")
        )),
        (1.., 0) => Err(
            "the budget has `requests`, and no client has a call to make: give each client a list of them"
                .to_owned(),
        ),
        _ => Ok(()),
    }
}

/// Says what an incomplete search has covered exhaustively, and what it has sampled.
fn describe_incomplete(outcome: &SearchOutcome, remedy: &str) -> String {
    let mut covered =
        format!("exhaustive to depth {} ({} states)", outcome.covered_depth(), outcome.counts.unique);
    if outcome.walk_steps > 0 {
        covered += &format!(", then random walks ({} steps", outcome.walk_steps);
        if let Some(FurtherWalks { budget, steps, .. }) = outcome.further {
            covered += &format!(", and {steps} with the larger budget {}", budget_text(budget));
        }
        covered += ")";
    }
    format!("no violation found; the search is incomplete: {covered}. {remedy}")
}

/// Says how to get further than an incomplete search with this budget.
fn remedy<A: Simulated>(
    check: &ModelCheck<A>,
    budget: Budget,
    test: &Test,
    memory: &MemoryLimit,
) -> Result<String, String> {
    if let Some(limit) = memory.reached() {
        return Ok(format!("It stopped at {limit}: raise `max_memory`, or use a smaller budget"));
    }
    if check.uses_stateright {
        return Ok("stateright takes no walks: to get deeper, begin with an `Opening`".to_owned());
    }

    // A lost disk needs a crash, and so does a minority that stays down.
    let min_crashes = check.wipes.max((check.recovery == Some(Recovery::NonBlocking)).into());
    let try_budget = |budget, max_states| {
        let smaller = check.exhaustive(budget, max_states);
        let outcome = search(&smaller, test, memory)?;
        let passes = find_gap(&smaller, &outcome).is_none();
        Ok(Trial { states: outcome.counts.unique, is_exhausted: outcome.is_exhausted, passes })
    };
    Ok(match smaller_budget(budget, min_crashes, check.search_limits.most / 2, &try_budget)? {
        Some((smaller, states)) => {
            format!(
                "A smaller budget can be searched exhaustively, in {states} states: \"{}\"",
                budget_text(smaller)
            )
        }
        None => "Use a smaller budget or fewer requests for an exhaustive search".to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_budget_and_scripts_that_ask_for_nothing_are_refused() {
        let check = |budget: &str, calls| check_calls(budget.parse().expect("a budget"), calls);
        assert!(check("crashes=1", 0).is_ok() && check("requests=2", 3).is_ok());
        insta::assert_snapshot!(check("crashes=1", 3).unwrap_err(), @"the clients have 3 calls to make, and the budget has no `requests`, so none would be sent: add requests=3");
        assert!(check("requests=1", 0).is_err());
    }
}
