//! Model-checks each scope in `scopes/` exhaustively. The number of states is pinned, so that a change of
//! behaviour fails a test.
//!
//! A file in `scopes/` is TOML, with the expected counts of each scope. Its `claims` are the coverage goals
//! that the scope's description promises. A scope that is too large for a test has only those.
use std::collections::BTreeMap;

use serde::Deserialize;
use synod_lab_core::explore::{Explored, Options, checked as model_check};
use synod_model_check::{Engine, Limits};

use crate::failures_in_parallel;

/// The quick test of an algorithm explores at most about this many states.
const QUICK_STATES: u64 = 3_000;

/// A scope without pinned counts must reach the goals that it claims within about this many states.
const CLAIM_STATES: u64 = 10_000;

/// A scope is searched without reductions, too, if that takes at most this many states.
const UNREDUCED_STATES: u64 = 200_000;

/// The result of exploring a scope.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct ScopeCounts {
    /// The number of nodes, if it overrides that of the scope.
    nodes: Option<u32>,
    states: u64,
    steps: u64,
    depth: u64,
    /// The coverage goals that the description promises, as far as they are reached.
    claims: Vec<String>,
    /// The coverage goals that are never reached. Another scope should reach each of them.
    never: Vec<String>,
    /// The violated property, if any. The counts are meaningless then.
    violates: Option<String>,
}

impl ScopeCounts {
    fn has_only_claims(&self) -> bool {
        self.states == 0 && !self.claims.is_empty()
    }
}

/// The search keeps the scope's own fault budget, and shows no path to a coverage goal.
fn options(scope: &str, pinned: &ScopeCounts) -> Options {
    Options { scope: Some(scope.to_owned()), nodes: pinned.nodes, ..Options::default() }
}

/// Describes how a search of every state differs from the reduced one: in its verdict, in the length of its
/// counterexample, or in the depth of a coverage goal.
fn change_by_reductions<A: Explored>(scope: &str, pinned: &ScopeCounts) -> Option<String> {
    let search = |is_unreduced| {
        let limits = Limits { states: Some(UNREDUCED_STATES), ..Limits::default() };
        let options = Options { is_unreduced, limits, ..options(scope, pinned) };
        let checked = model_check::<A>(&options).expect("it can be checked");
        let length = checked.counterexample.map(|found| found.actions.len());
        (checked.is_exhausted || length.is_some()).then_some((length, checked.sometimes))
    };
    let all = search(true)?;
    let reduced = search(false);
    (reduced.as_ref() != Some(&all))
        .then(|| format!("{}, scope {scope}: {reduced:?}\n  but unreduced {all:?}", A::NAME))
}

fn explore_scope<A: Explored>(
    scope: &str,
    pinned: &ScopeCounts,
    engine: Engine,
    max_states: Option<u64>,
) -> ScopeCounts {
    let nodes = pinned.nodes;
    let limits = Limits { states: max_states, ..Limits::default() };
    let options = Options { engine, limits, ..options(scope, pinned) };
    let explored = model_check::<A>(&options).expect("it can be checked");
    if let Some(found) = explored.counterexample {
        let violates = Some(found.violation.property.into_owned());
        return ScopeCounts { nodes, violates, ..ScopeCounts::default() };
    }
    assert!(explored.is_exhausted || max_states.is_some());

    let is_reached = |claim: &&String| explored.sometimes.iter().any(|goal| goal.did && goal.name == *claim);
    let claims = pinned.claims.iter().filter(is_reached).cloned().collect();
    if pinned.has_only_claims() {
        return ScopeCounts { nodes, claims, ..ScopeCounts::default() };
    }

    let coverage_goals = explored.sometimes.iter();
    let unreached_goals = coverage_goals.filter(|goal| !goal.did);
    let never = unreached_goals.map(|goal| goal.name.to_owned());
    let counts = explored.counts;
    let states = counts.unique;
    let steps = counts.generated;
    let depth = counts.depth;
    ScopeCounts { nodes, states, steps, depth, claims, never: never.collect(), violates: None }
}

/// Reads the text of a file in `scopes/`.
fn parse_pinned_counts(algorithm: &str, text: &str) -> BTreeMap<String, ScopeCounts> {
    let pinned: BTreeMap<_, _> = toml::from_str(text).unwrap_or_else(|error| panic!("{algorithm}: {error}"));
    assert!(!pinned.is_empty(), "{algorithm} pins no scope");
    pinned
}

/// Returns the scope with the fewest states, among those that have counts.
fn smallest_scope(algorithm: &str, text: &str) -> (String, ScopeCounts) {
    let holding = parse_pinned_counts(algorithm, text).into_iter().filter(|(_, pinned)| pinned.states > 0);
    holding.min_by_key(|(_, pinned)| pinned.states).expect("some scope holds")
}

/// Keeps a new scope from being forgotten in a file that asserts descriptions.
fn all_scopes_have_claims_or_none<A: Explored>(pinned: &BTreeMap<String, ScopeCounts>) {
    let has_claims = |name: &&str| pinned.get(*name).is_some_and(|pinned| !pinned.claims.is_empty());
    let (with, without): (Vec<_>, Vec<_>) = A::scopes().iter().map(|scope| scope.name).partition(has_claims);
    assert!(with.is_empty() || without.is_empty(), "{}: the scopes {without:?} have no `claims`", A::NAME);
}

/// Explores each scope that this text of a file in `scopes/` names, and compares the counts and goals, also
/// with those of a search without reductions. It belongs in a slow test.
pub fn scopes_are_as_pinned<A: Explored>(pinned: &str) {
    let pinned = parse_pinned_counts(A::NAME, pinned);
    all_scopes_have_claims_or_none::<A>(&pinned);

    let pinned = Vec::from_iter(pinned);
    let mismatches = failures_in_parallel(pinned.len() as u64, &|index| {
        let (scope, pinned) = &pinned[index as usize];
        let max_states = pinned.has_only_claims().then_some(CLAIM_STATES);
        let found = explore_scope::<A>(scope, pinned, Engine::Bfs, max_states);
        if found != *pinned {
            return Some(format!("{}, scope {scope}: {found:?}\n  and not {pinned:?}", A::NAME));
        }
        if pinned.has_only_claims() { None } else { change_by_reductions::<A>(scope, pinned) }
    });
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

/// Compares the counts of the smallest scope. If even that is too large for a quick test, its first states
/// must violate nothing.
pub fn smallest_scope_holds<A: Explored>(pinned: &str) {
    let (scope, pinned) = smallest_scope(A::NAME, pinned);
    if pinned.states <= QUICK_STATES {
        assert_eq!(explore_scope::<A>(&scope, &pinned, Engine::Bfs, None), pinned, "scope {scope}");
    } else {
        let found = explore_scope::<A>(&scope, &pinned, Engine::Bfs, Some(QUICK_STATES));
        assert!(found.violates.is_none() && found.states >= QUICK_STATES, "scope {scope}: {found:?}");
    }
}

/// Explores the smallest scope with stateright's own checker, which must find the states and goals that
/// Synod's search found.
pub fn stateright_finds_the_pinned_count<A: Explored>(pinned: &str) {
    let (scope, pinned) = smallest_scope(A::NAME, pinned);
    let found = explore_scope::<A>(&scope, &pinned, Engine::Dfs { symmetry: false }, None);
    assert_eq!(found.violates, None, "scope {scope}");
    assert_eq!(found.states, pinned.states, "scope {scope}");
    assert_eq!(found.never, pinned.never, "scope {scope}");
}
