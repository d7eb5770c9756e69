//! Runs a model check as a test, and fails it if it is inconclusive.
use std::{
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

use synod_model_check::{Budget, Cluster, Counts, Engine, LOST_A_DISK, Limits, Scope};
use synod_protocol::{Node, verdicts::Verdicts};

use super::{
    ModelCheck, print_uncaptured,
    report::report,
    saved_failures::{Test, relative_path, save_failure, timeline_path},
    smaller_budget::{Trial, budget_text, smaller_budget},
    subject,
    swept::{SHRINK_SECONDS, shrink_time_limit},
};
use crate::{
    counterexample::{
        Counterexample,
        limit::{DEFAULT_TIME_LIMIT, Limit},
    },
    explore::{
        Found, Recovery, Sampled, calls_never_made, cluster, faults::survives_early_timers, invariants,
        recovery, sample, split_wipes, to_actions::counterexample_of,
    },
    memory::MemoryLimit,
    simulated::Simulated,
    styles::{count, grouped},
};

/// The coverage goal without which a consistency guarantee is vacuous.
pub(super) const CALL_RETURNED: &str = "a call returned";

/// A search says at this interval that it is still running.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(20);

const HOW_TO_GO_ON: &str = "Or raise `max_states`, ask for sampling with `look_further`, or accept the depth that was covered with `min_depth`";

/// The default limit of the exhaustive search.
const MAX_STATES: u64 = 3_000_000;

/// The default if the check also samples. Ten times the states would add only three or four actions of depth.
const MAX_STATES_BESIDE_SAMPLING: u64 = 100_000;

/// A search for a smaller budget tries none with more states than this.
const MAX_RECOMMENDED_STATES: u64 = 200_000;

/// The test that runs a check, and the limits that all its searches share.
struct Run<'a> {
    test: &'a Test,
    memory: &'a MemoryLimit,
    last_progress: Mutex<Instant>,
}

impl Run<'_> {
    /// Prints the progress if that is due, and returns whether there is memory to go on.
    fn should_continue(&self, done: u64, limit: u64, unit: &str) -> bool {
        let mut last_progress = self.last_progress.lock().unwrap_or_else(PoisonError::into_inner);
        if last_progress.elapsed() >= PROGRESS_INTERVAL {
            *last_progress = Instant::now();
            let name = &self.test.name;
            print_uncaptured(&format!(
                "progress: {name}: {} of at most {} {unit}",
                grouped(done),
                grouped(limit)
            ));
        }
        self.memory.has_room()
    }
}

/// The result of a search that found no violation.
#[derive(Default)]
struct SearchOutcome {
    counts: Counts,
    is_exhausted: bool,
    sampled: Sampled,
    reached_goals: Vec<&'static str>,
    calls_never_made: Vec<String>,
    /// The properties that the scope leaves out, each with the reason.
    unchecked: Vec<String>,
    /// The reason why recovery was not checked, although the test asks for it.
    recovery_gap: Option<String>,
}

impl SearchOutcome {
    /// Returns the number of actions up to which a search that was cut off has covered every path.
    fn covered_depth(&self) -> u64 {
        self.counts.depth.saturating_sub(1)
    }

    /// Says in one line what was exhaustive, and in another what was sampled.
    fn coverage(&self, memory: &MemoryLimit) -> String {
        let states = grouped(self.counts.unique);
        let exhaustive = if self.is_exhausted {
            format!("all {states} states within the budget")
        } else {
            let limit = memory.reached().map(|limit| format!(", up to {limit}")).unwrap_or_default();
            format!("every path of up to {} ({states} states{limit})", count(self.covered_depth(), "action"))
        };
        format!("  exhaustive  {exhaustive}\n  sampled     {}", self.sampled)
    }
}

/// Runs `synod::explore` with an explicit limit and an explicit test. Returns a note on what it left unchecked.
///
/// # Errors
/// A property is violated, or the check is inconclusive.
pub fn explored<A: Simulated>(
    budget: &str,
    scripts: Vec<Vec<<A::Node as Node>::Request>>,
    test: &Test,
    max_states: Option<u64>,
) -> Result<Option<String>, String> {
    run_check(&ModelCheck { max_states, ..ModelCheck::<A>::parse(budget, scripts)? }, test)
}

/// Runs a check. The result is that of [`explored`].
pub(super) fn run_check<A: Simulated>(check: &ModelCheck<A>, test: &Test) -> Result<Option<String>, String> {
    if check.uses_stateright && check.looks_further {
        return Err("`look_further` samples, and `with_stateright` does not: remove one".to_owned());
    }

    let memory = MemoryLimit::new(check.max_memory);
    let run = Run { test, memory: &memory, last_progress: Mutex::new(Instant::now()) };
    let outcome = if check.looks_further {
        search_and_sample(check, &run)?
    } else {
        search(check, Engine::Bfs, check.max_states.unwrap_or(MAX_STATES), &run)?
    };
    let budget = check.scope_with_faults()?.0.budget;

    let mut notes = Vec::new();
    let gap = find_gap(check, &outcome);
    if !outcome.is_exhausted {
        let incomplete =
            format!("no violation found; the search is incomplete\n{}", outcome.coverage(&memory));
        let is_accepted = match check.min_depth {
            Some(depth) => outcome.covered_depth() >= depth,
            None => check.looks_further,
        };
        if let Some(gap) = gap {
            return Err(format!("{gap}\n{incomplete}"));
        }
        if !is_accepted {
            let remedy = remedy(check, budget, &run)?;
            return Err(format!("the model check is inconclusive: {incomplete}\n{remedy}.\n{HOW_TO_GO_ON}"));
        }
        notes.push(incomplete);
    } else if let Some(gap) = gap {
        return Err(gap);
    } else {
        // A note would mean that something is unchecked.
        let by = if check.uses_stateright { " by stateright" } else { "" };
        eprintln!("{}: no violation found{by}\n{}", test.command(), outcome.coverage(&memory));
    }
    notes.extend(outcome.unchecked.iter().map(|what| format!("not checked: {what}")));
    if !outcome.calls_never_made.is_empty() {
        let remedy = "allow more `requests`, or what it takes to answer the call before";
        notes.push(format!("not checked: {}: never made; {remedy}", outcome.calls_never_made.join(", ")));
    }
    if !A::promise().is_nothing() && !outcome.reached_goals.contains(&CALL_RETURNED) {
        notes.push(format!("not checked: {}: the check has no clients", A::promise().property()));
    }

    let has_inputs = budget.timers > 0 || budget.requests > 0 || !check.scope.opening.is_empty();
    if !has_inputs && is_idle::<A>(&check.scope, &run)? {
        let why =
            "no node sends a message when it starts, and the budget has neither `timers` nor `requests`";
        notes.push(format!("warning: this check tests almost nothing: {why}"));
    }

    let notes = notes.into_iter().map(|note| format!("{}: {note}", test.command()));
    Ok(notes.reduce(|notes, note| notes + "\n" + &note))
}

/// Returns whether the cluster does nothing by itself: a search without faults finds no second state.
fn is_idle<A: Simulated>(scope: &Scope<A::Node>, run: &Run<'_>) -> Result<bool, String> {
    let check = ModelCheck::<A>::of_scope(Scope { budget: Budget::default(), ..scope.clone() });
    let model = model(&check)?.unreduced(true);
    let limits = Limits { depth: Some(1), ..Limits::default() };
    let checked = model.check(Engine::Bfs, 1, &limits, &|_| run.memory.has_room());
    Ok(checked.is_ok_and(|checked| checked.counts.unique == 1))
}

fn model<A: Simulated>(check: &ModelCheck<A>) -> Result<Cluster<A::Node, ()>, String> {
    let (scope, faults) = check.scope_with_faults()?;
    let model = cluster::<A, ()>(scope).with_faults(faults);
    let model = check.add_properties(invariants::with_stateless::<A, ()>(model))?;

    #[cfg(feature = "stateright")]
    if check.uses_stateright {
        let model = invariants::with_replays::<A, ()>(model);
        return Ok(model.map_err(|error| format!("{}: {error}", A::NAME))?.searched_by_stateright());
    }
    Ok(model)
}

/// Searches a little, then samples, and then searches up to the limit. Deep bugs are thus found early.
fn search_and_sample<A: Simulated>(check: &ModelCheck<A>, run: &Run<'_>) -> Result<SearchOutcome, String> {
    let max_states = check.max_states.unwrap_or(MAX_STATES_BESIDE_SAMPLING);
    let first_states = max_states.min(sample::states_before_sampling::<A>());
    let mut outcome = search(check, Engine::Bfs, first_states, run)?;

    let shrinking = Limit::start(shrink_time_limit().unwrap_or(DEFAULT_TIME_LIMIT), print_uncaptured);
    let max_steps = sample::max_steps(check.max_states, outcome.is_exhausted);
    let (totals, found) =
        sample::untimed_runs::<A>(&check.scope, check.is_pinned, check.recovery, max_steps, &|steps| {
            run.should_continue(steps, max_steps, "sampled steps")
        });
    if let Some(Found { counterexample, depth, sampled_by: Some(kind), .. }) = found {
        let mut origin = format!(
            "  found by `look_further` in {kind}, which keeps to the fault model and not to the budget"
        );
        origin.extend(shrinking.note(SHRINK_SECONDS).map(|note| format!("\n{note}")));
        return Err(save_and_report::<A>(&counterexample, Some(depth), origin, true, run.test));
    }
    drop(shrinking);
    if let Some(why) = totals.undecided {
        return Err(format!("{} was not checked, because {why}", A::promise().property()));
    }

    if !outcome.is_exhausted && max_states > first_states {
        outcome = search(check, Engine::Bfs, max_states, run)?;
    }
    outcome.sampled.untimed_steps = totals.steps;
    if outcome.is_exhausted {
        return Ok(outcome);
    }
    if totals.has_answer {
        outcome.reached_goals.push(CALL_RETURNED);
    }
    // Each sampled run with a fault-free phase has tried to recover.
    if totals.steps > 0 && check.recovery == Some(Recovery::Healed) {
        outcome.recovery_gap = None;
    }

    // Only the model's own walks can evaluate the properties of its states.
    if totals.steps == 0 || !check.properties.is_empty() {
        let walks = search(check, Engine::Simulation { seed: 1 }, max_steps / sample::STEPS_PER_ACTION, run)?;
        outcome.sampled.walk_steps = walks.counts.generated;
        outcome.reached_goals.extend(walks.reached_goals);
        outcome.calls_never_made.retain(|call| walks.calls_never_made.contains(call));
    }
    Ok(outcome)
}

/// Runs the model checker once, and returns the report of a violation as its error.
fn search<A: Simulated>(
    check: &ModelCheck<A>,
    engine: Engine,
    max_states: u64,
    run: &Run<'_>,
) -> Result<SearchOutcome, String> {
    let (scope, faults) = check.scope_with_faults()?;
    let model = model(check)?;
    let coverage = model.coverage();

    let budget = budget_text(scope.budget)
        + &if faults.wipes > 0 { format!(",wipes={}", faults.wipes) } else { String::new() };
    // The limit of stateright's search and of the walks also counts repeated states.
    let counts_steps = check.uses_stateright || engine != Engine::Bfs;
    let unit = format!("{} within the budget \"{budget}\"", if counts_steps { "steps" } else { "states" });
    let should_continue = |Counts { unique, generated, .. }| {
        run.should_continue(if counts_steps { generated } else { unique }, max_states, &unit)
    };

    let limits = Limits { states: Some(max_states), ..Limits::default() };
    let mut verdicts = Verdicts::default();
    let threads = 1;
    // The model for stateright replays its paths by itself.
    let searched = if check.uses_stateright {
        model.check(engine, threads, &limits, &should_continue)
    } else {
        invariants::check::<A, ()>(model, engine, threads, &limits, &should_continue, &mut verdicts)
    };
    let checked = searched.map_err(|error| format!("{}: {error}", A::NAME))?;

    if let Some(found) = &checked.counterexample {
        let (counterexample, can_be_replayed) = counterexample_of::<A>(&scope, found);
        let origin = format!("  found within the budget \"{budget}\"");
        return Err(save_and_report::<A>(&counterexample, None, origin, can_be_replayed, run.test));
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

    Ok(SearchOutcome {
        counts: checked.counts,
        is_exhausted: checked.is_exhausted,
        sampled: Sampled::default(),
        calls_never_made: calls_never_made::<A>(&scope, &coverage),
        reached_goals: checked.sometimes.iter().filter(|goal| goal.did).map(|goal| goal.name).collect(),
        unchecked,
        recovery_gap: recovery::gap(check.recovery, &coverage)
            .map(|(name, reason)| format!("{name} was not checked, because {reason}")),
    })
}

/// Writes the replay file and the timeline of a counterexample, and returns its report. The line `origin` says
/// what has found it.
fn save_and_report<A: Simulated>(
    counterexample: &Counterexample,
    unshrunk_length: Option<usize>,
    origin: String,
    can_be_replayed: bool,
    test: &Test,
) -> String {
    // Unlike a sweep, a model check has no seed to repeat, and does not try its saved file first.
    let (repeat_command, file_to_try_first) = (None, None);
    let report = report(
        subject::<A>(),
        counterexample,
        unshrunk_length,
        Some(origin),
        repeat_command,
        file_to_try_first,
    );

    let file = test.model_check_file();
    if let Err(error) = save_failure(subject::<A>(), counterexample, &file) {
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

/// Says how to get further than an incomplete search with this budget.
fn remedy<A: Simulated>(check: &ModelCheck<A>, budget: Budget, run: &Run<'_>) -> Result<String, String> {
    if run.memory.reached().is_some() {
        return Ok("Raise `max_memory`, or use a smaller budget".to_owned());
    }
    if check.uses_stateright {
        return Ok("To get deeper, begin with an `Opening`".to_owned());
    }

    // A lost disk needs a crash, and so does a minority that stays down.
    let min_crashes = check.wipes.max((check.recovery == Some(Recovery::NonBlocking)).into());
    let try_budget = |budget, max_states| {
        let smaller = check.with_budget(budget);
        let outcome = search(&smaller, Engine::Bfs, max_states, run)?;
        let passes = find_gap(&smaller, &outcome).is_none();
        Ok(Trial { states: outcome.counts.unique, is_exhausted: outcome.is_exhausted, passes })
    };
    let max_states = (check.max_states.unwrap_or(MAX_STATES) / 2).min(MAX_RECOMMENDED_STATES);
    Ok(match smaller_budget(budget, min_crashes, max_states, &try_budget)? {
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
