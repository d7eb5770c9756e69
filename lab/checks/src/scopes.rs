//! `synod check` of an algorithm: each scope that `scopes/` has is explored to its end, and the exact number of states is
//! pinned, so that a change of what can happen is noticed.
use std::collections::BTreeMap;

use serde::Deserialize;
use synod_lab_core::explore::{Explored, Options, checked};
use synod_model_check::{Engine, Limits};

use crate::complaints;

/// What a scope comes to.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Counted {
    /// How many nodes there are, if not as the scope says.
    nodes: Option<u32>,
    states: u64,
    steps: u64,
    depth: u64,
    /// What never comes about; each should come about in another scope.
    never: Vec<String>,
    /// The property that is violated. How far it was explored then says nothing.
    violates: Option<String>,
}

fn explored<A: Explored>(scope: &str, nodes: Option<u32>) -> Counted {
    let options = Options {
        scope: Some(scope.to_owned()),
        nodes,
        budget: None,
        engine: Engine::Bfs,
        threads: 1,
        limits: Limits::default(),
        show: None,
    };
    let explored = checked::<A>(&options).expect("it can be checked");
    if let Some(found) = explored.counterexample {
        let violates = Some(found.violation.property.into_owned());
        return Counted { nodes, violates, ..Counted::default() };
    }
    assert!(explored.is_exhausted);
    let never = explored.sometimes.iter().filter(|about| !about.did).map(|about| about.name.to_owned());
    let counts = explored.counts;
    let (states, steps, depth) = (counts.unique, counts.generated, counts.depth);
    Counted { nodes, states, steps, depth, never: never.collect(), violates: None }
}

/// Explores each scope that this text of a file in `scopes/` names, and compares the counts.
pub fn scopes_are_as_pinned<A: Explored>(pinned: &str) {
    let pinned: BTreeMap<String, Counted> =
        toml::from_str(pinned).unwrap_or_else(|error| panic!("{}: {error}", A::NAME));
    assert!(!pinned.is_empty(), "{} pins no scope", A::NAME);
    let pinned: Vec<_> = pinned.into_iter().collect();
    let wrong = complaints(pinned.len() as u64, &|place| {
        let (scope, pinned) = &pinned[place as usize];
        let explored = explored::<A>(scope, pinned.nodes);
        (explored != *pinned)
            .then(|| format!("{}, scope {scope}: {explored:?}\n  and not {pinned:?}", A::NAME))
    });
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
