//! Runs a model check as a test, and reports how far an incomplete search got.
use std::sync::Once;

use synod_model_check::{Budget, Counterexample, Counts, Engine, LOST_A_DISK, Limits, Scope, WalkPlan};
use synod_protocol::{Node, verdicts::Verdicts};

use super::{
    ModelCheck, print_uncaptured,
    report::report,
    saved_failures::{Test, relative_path, save_failure, timeline_path},
    subject,
};
use crate::{
    explore::{calls_never_made, cluster, invariants, recovery, split_wipes, to_actions::counterexample_of},
    memory::MemoryLimit,
    simulated::Simulated,
    styles::count,
};

/// The coverage goal without which a consistency guarantee is vacuous.
pub(super) const CALL_RETURNED: &str = "a call returned";

/// A search says that it is still running when it has this many states.
const LONG_SEARCH: u64 = 300_000;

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
    reached_goals: Vec<&'static str>,
    /// The properties and calls that the search did not exercise, each with the reason.
    unchecked: Vec<String>,
}

/// Searches with a budget, up to a number of states.
type Search<'a> = dyn Fn(Budget, u64) -> Result<SearchOutcome, String> + 'a;

/// Runs `synod::explore` with explicit limits and an explicit test. Returns a note on what it left unchecked.
///
/// # Errors
/// A property is violated, or the check tested nothing.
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
    let memory = MemoryLimit::new(check.max_memory);
    let outcome = search(check, test, &memory)?;
    let budget = check.scope_with_faults()?.0.budget;
    let count_states = |budget, max_states| {
        let mut other = ModelCheck::<A>::of_scope(Scope { budget, ..check.scope.clone() });
        other.wipes = check.wipes.min(budget.crashes);
        other.search_limits = SearchLimits { first: max_states, walked: 0, most: max_states };
        search(&other, test, &memory)
    };

    let missed_goals = missed_goals(check, &outcome).map_err(|why| match memory.reached() {
        Some(limit) => format!("the search stopped at {limit}, and {why}"),
        None => why,
    })?;
    let mut notes = Vec::new();
    if !outcome.is_exhausted {
        notes.push(describe_incomplete(&outcome, budget, check.search_limits, &memory, &count_states)?);
    }
    notes.extend(outcome.unchecked.iter().map(|what| format!("not checked: {what}")));
    notes.extend(missed_goals);

    let has_inputs = budget.timers > 0 || budget.requests > 0 || !check.scope.opening.is_empty();
    // If a search without faults finds no second state, the cluster does nothing by itself.
    let max_states = 2;
    if !has_inputs && count_states(Budget::default(), max_states)?.counts.unique == 1 {
        let why =
            "no node sends a message when it starts, and the budget has neither `timers` nor `requests`";
        notes.push(format!("warning: this check tests almost nothing: {why}"));
    }

    let notes = notes.into_iter().map(|note| format!("{}: {note}", test.command()));
    Ok(notes.reduce(|notes, note| notes + "\n" + &note))
}

/// Runs the model checker once, and returns the report of a violation as its error.
fn search<A: Simulated>(
    check: &ModelCheck<A>,
    test: &Test,
    memory: &MemoryLimit,
) -> Result<SearchOutcome, String> {
    let SearchLimits { first: min_states, walked: walk_steps, most: max_states } = check.search_limits;
    let (scope, faults) = check.scope_with_faults()?;
    let model = invariants::with_stateless::<A, ()>(cluster::<A, ()>(scope.clone()).with_faults(faults));
    let walks = WalkPlan { steps: walk_steps, min_states, outlasts_search: true };
    let model = check.add_properties(model)?.with_walks(Some(walks));
    let coverage = model.coverage();

    let announcement = Once::new();
    let should_continue = |Counts { unique, .. }| {
        if walk_steps > 0 && (LONG_SEARCH..max_states).contains(&unique) {
            let name = &test.name;
            announcement.call_once(|| {
                print_uncaptured(&format!("{name}: {unique} states checked; continuing up to {max_states}"))
            });
        }
        memory.has_room()
    };
    let limits = Limits { states: Some(max_states.max(min_states)), ..Limits::default() };
    let mut verdicts = Verdicts::default();
    let (no_goal, threads) = ("", 1);
    let (checked, _path_to_goal) = invariants::check::<A, ()>(
        model,
        no_goal,
        Engine::Bfs,
        threads,
        &limits,
        &should_continue,
        &mut verdicts,
    )
    .map_err(|error| format!("{}: {error}", A::NAME))?;
    if let Some(found) = &checked.counterexample {
        return Err(save_and_report::<A>(&scope, found, test));
    }

    let mut unchecked = Vec::new();
    // Only an exhaustive search proves that an invariant never applies.
    if checked.is_exhausted {
        unchecked
            .extend(verdicts.not_checked().into_iter().map(|(names, reason)| format!("{names}: {reason}")));
    }
    for (name, reason) in recovery::unchecked::<A>(&scope, check.recovery, &coverage) {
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
        reached_goals: checked.sometimes.iter().filter(|goal| goal.did).map(|goal| goal.name).collect(),
        unchecked,
    })
}

/// Shrinks a counterexample, writes its replay file and its timeline, and returns its report.
fn save_and_report<A: Simulated>(
    scope: &Scope<A::Node>,
    found: &Counterexample<A::Node>,
    test: &Test,
) -> String {
    let (counterexample, can_be_replayed) = counterexample_of::<A>(scope, found);
    // Unlike a sweep, a model check has no seed to repeat, and does not try its saved file first.
    let (unshrunk_length, note, repeat_command, file_to_try_first) = (None, None, None, None);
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

/// Returns a note for each goal that the search has missed.
///
/// # Errors
/// The check is pointless without one of them.
fn missed_goals<A: Simulated>(check: &ModelCheck<A>, outcome: &SearchOutcome) -> Result<Vec<String>, String> {
    let budget = check.scope.budget;
    let is_missed = |goal| !outcome.reached_goals.contains(&goal);
    let mut notes = Vec::new();

    // A history without answers is trivially consistent. That is an error if the budget allows calls, and
    // otherwise only a note.
    if is_missed(CALL_RETURNED) && !A::promise().is_nothing() {
        if budget.requests > 0 {
            let remedy = if outcome.is_exhausted {
                "If a leader must be elected first, allow timers: timers=2"
            } else {
                "The search was incomplete: raise `max_states` or `max_memory`, or allow timers for an election"
            };
            return Err(format!(
                "no client was ever answered, so the consistency check tested nothing. The budget is {budget}. {remedy}"
            ));
        }
        notes.push(format!("not checked: {}: no call is ever answered", A::promise().property()));
    }

    if check.wipes > 0 && is_missed(LOST_A_DISK) {
        let why = "that needs all other nodes to be up and to have rejoined; allow more timers, or check `has_rejoined` and `max_down`";
        return Err(format!("no disk was ever lost, because {why}"));
    }

    // Only an exhaustive search proves that a goal is unreachable.
    for goal in check.properties.iter().filter(|property| property.is_goal && is_missed(property.name)) {
        if outcome.is_exhausted {
            return Err(format!(
                "no state satisfies the goal {:?} within the budget {budget}: raise the budget, or correct the goal",
                goal.name
            ));
        }
        notes.push(format!("no explored state satisfies the goal {:?}", goal.name));
    }
    Ok(notes)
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

/// Says what an incomplete search has covered exhaustively, what it has sampled, and how to complete it.
fn describe_incomplete(
    outcome: &SearchOutcome,
    budget: Budget,
    limits: SearchLimits,
    memory: &MemoryLimit,
    search: &Search<'_>,
) -> Result<String, String> {
    let remedy = if let Some(limit) = memory.reached() {
        format!("It stopped at {limit}: raise `max_memory`, or use a smaller budget")
    } else if let Some((smaller, states)) = smaller_budget(budget, limits.most / 2, search)? {
        format!("A smaller budget can be searched exhaustively, in {states} states: \"{smaller}\"")
    } else {
        "Use a smaller budget or fewer requests for an exhaustive search".to_owned()
    };

    let Counts { unique, depth, .. } = outcome.counts;
    Ok(format!(
        "no violation found; the search is incomplete: exhaustive to depth {} ({unique} states), then random walks ({} steps). {remedy}",
        depth.saturating_sub(1),
        outcome.walk_steps,
    ))
}

/// Finds a smaller budget that can be exhausted, with its number of states. It reduces the requests last,
/// because clients observe nothing without them. It recommends only budgets of up to `max` states, and gives
/// up after visiting twice as many.
fn smaller_budget(
    mut budget: Budget,
    max: u64,
    search: &Search<'_>,
) -> Result<Option<(String, u64)>, String> {
    let mut states_visited = 0;
    while states_visited < 2 * max {
        let Budget { crashes, drops, duplicates, timers, requests, retries } = &mut budget;
        // Each round lowers the first of these limits that is not yet zero.
        let parts = [retries, duplicates, drops, timers, crashes];
        match parts.into_iter().find(|part| **part > 0) {
            Some(part) => *part -= 1,
            None if *requests > 1 => *requests -= 1,
            None => return Ok(None),
        }

        let searched = search(budget, max)?;
        if searched.is_exhausted {
            let parts = budget.parts().into_iter().filter(|(_, number)| *number > 0);
            let text: Vec<String> = parts.map(|(name, number)| format!("{name}={number}")).collect();
            return Ok(Some((text.join(","), searched.counts.unique)));
        }
        states_visited += searched.counts.unique;
    }
    Ok(None)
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

    /// In this model, each call multiplies the states by a thousand, and each fault by ten.
    #[test]
    fn the_budget_that_is_recommended_can_be_searched() {
        let search = |budget: Budget, max: u64| {
            let states = 1_000_u64.pow(budget.requests.into())
                * 10_u64.pow(u32::from(budget.crashes) + u32::from(budget.timers));
            let counts = Counts { unique: states, ..Counts::default() };
            let counts = Counts { unique: counts.unique.min(max), ..counts };
            Ok(SearchOutcome { counts, is_exhausted: states <= max, ..SearchOutcome::default() })
        };
        let smaller_budget =
            |budget: &str| smaller_budget(budget.parse().expect("a budget"), 1_500_000, &search);
        assert_eq!(
            smaller_budget("crashes=1,timers=1,requests=2"),
            Ok(Some(("requests=2".to_owned(), 1_000_000)))
        );
        assert_eq!(smaller_budget("crashes=1,requests=3"), Ok(Some(("requests=2".to_owned(), 1_000_000))));
        assert_eq!(
            smaller_budget("crashes=2,timers=2,requests=1"),
            Ok(Some(("crashes=2,timers=1,requests=1".to_owned(), 1_000_000)))
        );
        assert_eq!(smaller_budget("crashes=9,requests=1"), Ok(None), "it would take too long to find");
    }
}
