//! `synod check` of an algorithm: each scope that `scopes/` has is explored to its end, and the exact number of states is
//! pinned, so that a change of what can happen is noticed.
use std::collections::BTreeMap;

use serde::Deserialize;
use synod_lab_core::explore::{Explored, Options, checked};
use synod_model_check::{Engine, Limits};

use crate::complaints;

/// The quick test of an algorithm explores at most about this many states.
const QUICK_STATES: u64 = 3_000;

/// The result of exploring a scope.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Counted {
    /// The number of nodes, if it overrides that of the scope.
    nodes: Option<u32>,
    states: u64,
    steps: u64,
    depth: u64,
    /// The coverage goals that are never reached. Another scope should reach each of them.
    never: Vec<String>,
    /// The violated property, if any. The counts are meaningless then.
    violates: Option<String>,
}

fn explored<A: Explored>(
    scope: &str,
    nodes: Option<u32>,
    engine: Engine,
    most_states: Option<u64>,
) -> Counted {
    let options = Options {
        scope: Some(scope.to_owned()),
        nodes,
        budget: None,
        engine,
        threads: 1,
        limits: Limits { states: most_states, ..Limits::default() },
        show: None,
    };
    let explored = checked::<A>(&options).expect("it can be checked");
    if let Some(found) = explored.counterexample {
        let violates = Some(found.violation.property.into_owned());
        return Counted { nodes, violates, ..Counted::default() };
    }
    assert!(explored.is_exhausted || most_states.is_some());
    let never = explored.sometimes.iter().filter(|about| !about.did).map(|about| about.name.to_owned());
    let counts = explored.counts;
    let states = counts.unique;
    let steps = counts.generated;
    let depth = counts.depth;
    Counted { nodes, states, steps, depth, never: never.collect(), violates: None }
}

/// Reads the text of a file in `scopes/`.
fn parse(algorithm: &str, text: &str) -> BTreeMap<String, Counted> {
    let pinned: BTreeMap<_, _> = toml::from_str(text).unwrap_or_else(|error| panic!("{algorithm}: {error}"));
    assert!(!pinned.is_empty(), "{algorithm} pins no scope");
    pinned
}

/// Returns the scope with the fewest states, among those that violate nothing.
fn smallest(algorithm: &str, text: &str) -> (String, Counted) {
    let holding = parse(algorithm, text).into_iter().filter(|(_, pinned)| pinned.violates.is_none());
    holding.min_by_key(|(_, pinned)| pinned.states).expect("some scope holds")
}

/// Explores each scope that this text of a file in `scopes/` names, and compares the counts. It belongs in a slow test.
pub fn scopes_are_as_pinned<A: Explored>(pinned: &str) {
    let pinned = Vec::from_iter(parse(A::NAME, pinned));
    let wrong = complaints(pinned.len() as u64, &|index| {
        let (scope, pinned) = &pinned[index as usize];
        let found = explored::<A>(scope, pinned.nodes, Engine::Bfs, None);
        (found != *pinned).then(|| format!("{}, scope {scope}: {found:?}\n  and not {pinned:?}", A::NAME))
    });
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Compares the counts of the smallest scope. If even that is too large for a quick test, its first states must violate nothing.
pub fn smallest_scope_holds<A: Explored>(pinned: &str) {
    let (scope, pinned) = smallest(A::NAME, pinned);
    if pinned.states <= QUICK_STATES {
        assert_eq!(explored::<A>(&scope, pinned.nodes, Engine::Bfs, None), pinned, "scope {scope}");
    } else {
        let found = explored::<A>(&scope, pinned.nodes, Engine::Bfs, Some(QUICK_STATES));
        assert!(found.violates.is_none() && found.states >= QUICK_STATES, "scope {scope}: {found:?}");
    }
}

/// Explores the smallest scope with stateright's own checker, which must find the states and goals that Synod's search found.
pub fn stateright_finds_the_pinned_count<A: Explored>(pinned: &str) {
    let (scope, pinned) = smallest(A::NAME, pinned);
    let found = explored::<A>(&scope, pinned.nodes, Engine::Dfs { symmetry: false }, None);
    assert_eq!(found.violates, None, "scope {scope}");
    assert_eq!(found.states, pinned.states, "scope {scope}");
    assert_eq!(found.never, pinned.never, "scope {scope}");
}
