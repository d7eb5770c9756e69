//! Runs a model check as a test, and reports how far an incomplete search got.
//!
//! A `Budget` limits the faults, timers and requests on one path. A script is one client's list of requests, and a `Scope` combines
//! both with a cluster and an optional opening of fixed first steps.
//!
//! The search has up to three stages, which `SearchLimits` bounds: a short breadth-first search, random walks, and a long breadth-first
//! search. `Test` identifies the calling `#[test]` function, for messages.
use synod_model_check::{Budget, Counts, Engine, LOST_A_DISK, Limits, Scope};
use synod_protocol::Node;

use super::{print_uncaptured, report::report, saved_failures::Test, subject};
use crate::{
    explore::{cluster, faults::with_wipes, invariants, split_wipes, to_actions::counterexample_of},
    simulated::Simulated,
    styles::count,
};

/// The limits of the search.
#[derive(Clone, Copy, Debug)]
pub struct SearchLimits {
    /// The search pauses after this many states for random walks, which find deep bugs within a second.
    pub first: u64,
    /// How many steps the random walks have in all.
    pub walked: u64,
    /// The maximum number of states of the exhaustive search.
    pub most: u64,
}

/// These limits take a few seconds, and less than a gigabyte.
impl Default for SearchLimits {
    fn default() -> Self {
        SearchLimits { first: 300_000, walked: 1_000_000, most: 3_000_000 }
    }
}

/// The result of a search that found no violation.
struct SearchOutcome {
    counts: Counts,
    is_exhausted: bool,
    /// Whether a client got a response on some path.
    is_answered: bool,
}

/// Searches with a budget and an engine, up to a number of states.
type Search<'a> = dyn Fn(Budget, Engine, u64) -> Result<SearchOutcome, String> + 'a;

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
    let (budget, wipes) = parse_budget(budget, scripts.iter().map(Vec::len).sum())?;
    check_scope::<A>(test_scope::<A>(budget, scripts), wipes, test, search_limits)
}

/// Model-checks a scope in which up to `wipes` disks are lost. The result is that of [`explored`].
pub(super) fn check_scope<A: Simulated>(
    mut scope: Scope<A::Node>,
    wipes: u8,
    test: &Test,
    search_limits: SearchLimits,
) -> Result<Option<String>, String> {
    // This call lets `wipes` of the crashes lose a disk, and raises the budget's crashes if they are fewer.
    let fault_model = with_wipes::<A>(&mut scope, wipes)?;
    let has_lost_a_disk = std::cell::Cell::new(false);
    let budget = scope.budget;
    // Give any Byzantine nodes the function that mutates this algorithm's messages.
    let liars = crate::byzantine::with_mutator::<A>(scope.liars.clone());
    let full_budget = budget;
    let unchecked_notes = std::cell::RefCell::new(Vec::new());
    // Each stage calls this closure, which runs the model checker once and returns the report of a violation as its error.
    let search = |budget: Budget, engine: Engine, max_states: u64| {
        let scope = Scope { budget, liars: liars.clone(), ..scope.clone() };
        let limits = Limits { states: Some(max_states), ..Limits::default() };
        // The model checks the consistency guarantee. It has no invariants of its own (`()`), so `invariants::check` adds the simulator's.
        let cluster = cluster::<A, ()>(scope.clone()).with_faults(fault_model.clone());
        let skipped_invariants = &mut Default::default();
        let no_goal = "";
        let threads = 1;
        let keep_going = |_: Counts| true;
        let (checked, _path_to_goal) = invariants::check::<A, ()>(
            cluster,
            no_goal,
            engine,
            threads,
            &limits,
            &keep_going,
            skipped_invariants,
        )
        .map_err(|error| format!("{}: {error}", A::NAME))?;
        if let Some(found) = &checked.counterexample {
            // The test fails even if a replay cannot reproduce the violation.
            let (found, _can_be_replayed) = counterexample_of::<A>(&scope, found);
            let unshrunk_length = None;
            let note = None;
            let repeat_command = None;
            let saved_file = None;
            return Err(report(subject::<A>(), &found, unshrunk_length, note, repeat_command, saved_file));
        }
        // Only an exhaustive search of the test's own budget proves that a check never applies.
        if checked.is_exhausted && budget == full_budget {
            let note = |(names, reason)| format!("{}: not checked: {names}: {reason}", test.command());
            unchecked_notes.replace(skipped_invariants.not_checked().into_iter().map(note).collect());
        }
        // `sometimes` lists the coverage goals, each with whether some path has reached it.
        let has_reached = |name| checked.sometimes.iter().any(|goal| goal.name == name && goal.did);
        has_lost_a_disk.update(|earlier| earlier || has_reached(LOST_A_DISK));
        let is_answered = has_reached("a call returned");
        Ok(SearchOutcome { counts: checked.counts, is_exhausted: checked.is_exhausted, is_answered })
    };
    let (is_answered, note) = search_in_stages(budget, &search, test, search_limits)?;
    let promises_consistency = !A::promise().is_nothing();
    if budget.requests > 0 && !is_answered && promises_consistency {
        return Err(format!(
            "no client was ever answered, so the consistency check tested nothing. The budget is {budget}. \
             If a leader must be elected first, allow timers: timers=2"
        ));
    }
    let mut unchecked_notes = unchecked_notes.take();
    if !is_answered && promises_consistency {
        unchecked_notes.push(format!(
            "{}: not checked: {}: no call is ever answered",
            test.command(),
            A::promise().property()
        ));
    }
    if wipes > 0 && !has_lost_a_disk.get() {
        let why = "that needs all other nodes to be up and to have rejoined; allow more timers, or check `has_rejoined` and `max_down`";
        return Err(format!("no disk was ever lost, because {why}"));
    }
    let has_inputs = budget.timers > 0 || budget.requests > 0 || !scope.opening.is_empty();
    // If a search without faults finds no second state, the cluster does nothing by itself.
    let max_states = 2;
    if !has_inputs && search(Budget::default(), Engine::Bfs, max_states)?.counts.unique == 1 {
        let why =
            "no node sends a message when it starts, and the budget has neither `timers` nor `requests`";
        unchecked_notes.push(format!("{}: warning: this check tests almost nothing: {why}", test.command()));
    }
    Ok(note.into_iter().chain(unchecked_notes).reduce(|notes, note| notes + "\n" + &note))
}

/// Returns the cluster of a test: three nodes, or the least that the algorithm needs.
pub(super) fn test_scope<A: Simulated>(
    budget: Budget,
    scripts: Vec<Vec<<A::Node as Node>::Request>>,
) -> Scope<A::Node> {
    let nodes = A::LEAST_NODES.max(3);
    Scope { scripts, ..Scope::new(A::NAME, "a test", nodes, A::config(nodes), budget) }
}

/// Reads the budget of a test whose scripts have this number of calls. The second result is its number of lost disks.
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

/// Searches as far as the limits allow. Returns whether any client was answered, and a note if the search is incomplete.
fn search_in_stages(
    budget: Budget,
    search: &Search<'_>,
    test: &Test,
    search_limits: SearchLimits,
) -> Result<(bool, Option<String>), String> {
    let short_search = search(budget, Engine::Bfs, search_limits.first)?;
    if short_search.is_exhausted {
        return Ok((short_search.is_answered, None));
    }
    if short_search.counts.unique < search_limits.most {
        print_uncaptured(&format!(
            "{}: {} states checked; continuing up to {}",
            test.name, short_search.counts.unique, search_limits.most
        ));
    }
    let walks = search(budget, Engine::Simulation { seed: 0 }, search_limits.walked)?;
    let full_search = search(budget, Engine::Bfs, search_limits.most)?;
    let is_answered = full_search.is_answered || walks.is_answered;
    if full_search.is_exhausted {
        return Ok((is_answered, None));
    }
    let Counts { unique, depth, .. } = full_search.counts;
    let smaller = match smaller_budget(budget, search_limits.most / 2, search)? {
        Some((smaller, states)) => {
            format!("A smaller budget can be searched exhaustively, in {states} states: \"{smaller}\"")
        }
        None => "Use a smaller budget or fewer requests for an exhaustive search".to_owned(),
    };
    let note = format!(
        "{}: no violation found; the search is incomplete: exhaustive to depth {} ({unique} states), then random \
         walks ({} steps). {smaller}",
        test.command(),
        depth.saturating_sub(1),
        walks.counts.generated,
    );
    Ok((is_answered, Some(note)))
}

/// Finds a smaller budget that can be exhausted, with its number of states. It reduces the requests last, because clients observe nothing
/// without them. It recommends only budgets of up to `max` states, and gives up after visiting twice as many.
fn smaller_budget(
    mut budget: Budget,
    max: u64,
    search: &Search<'_>,
) -> Result<Option<(String, u64)>, String> {
    let mut states_visited = 0;
    while states_visited < 2 * max {
        let Budget { crashes, drops, duplicates, timers, requests, retries } = &mut budget;
        let parts = [retries, duplicates, drops, timers, crashes];
        match parts.into_iter().find(|part| **part > 0) {
            Some(part) => *part -= 1,
            None if *requests > 1 => *requests -= 1,
            None => return Ok(None),
        }
        let searched = search(budget, Engine::Bfs, max)?;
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
        let search = |budget: Budget, _, max: u64| {
            let states = 1_000_u64.pow(budget.requests.into())
                * 10_u64.pow(u32::from(budget.crashes) + u32::from(budget.timers));
            let counts = Counts { unique: states, ..Counts::default() };
            let counts = Counts { unique: counts.unique.min(max), ..counts };
            Ok(SearchOutcome { counts, is_exhausted: states <= max, is_answered: true })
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
