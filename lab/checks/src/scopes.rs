//! `synod check` of every algorithm: each scope that `scopes/` has is explored to its end, and the exact number of states is
//! pinned, so that a change of what can happen is noticed.
use std::{
    collections::BTreeMap, fs, num::NonZero, ops::ControlFlow, path::Path, sync::atomic::AtomicBool, thread,
};

use serde::Deserialize;
use synod_lab::{ALGORITHMS, Check, explore::Options, sweep::hunt::hunt};
use synod_model_check::{Engine, Limits};

/// What a scope comes to.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Explored {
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

fn explored(check: &Check, scope: &str, nodes: Option<u32>) -> Explored {
    let options = Options {
        scope: Some(scope.to_owned()),
        nodes,
        budget: None,
        engine: Engine::Bfs,
        threads: 1,
        limits: Limits::default(),
        show: None,
    };
    let explored = (check.explore)(&options, &|_| true).expect("it can be checked");
    if let Some(found) = explored.found {
        let violates = Some(found.counterexample.violation.property.into_owned());
        return Explored { nodes, violates, ..Explored::default() };
    }
    assert!(explored.is_exhausted);
    let never = explored.sometimes.iter().filter(|about| !about.did).map(|about| about.name.to_owned());
    let counts = explored.counts;
    let (states, steps, depth) = (counts.unique, counts.generated, counts.depth);
    Explored { nodes, states, steps, depth, never: never.collect(), violates: None }
}

#[test]
fn every_scope_has_as_many_states_as_are_pinned() {
    let mut jobs = Vec::new();
    for (entry, check) in ALGORITHMS.iter().filter_map(|entry| Some((entry, entry.check?))) {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("scopes/{}.toml", entry.name()));
        let text = fs::read_to_string(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        let pinned: BTreeMap<String, Explored> =
            toml::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        assert!(!pinned.is_empty(), "{} pins no scope", file.display());
        jobs.extend(pinned.into_iter().map(|(scope, pinned)| (entry.name(), check, scope, pinned)));
    }
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let run = |place: u64| {
        let (_, check, scope, pinned) = &jobs[place as usize];
        explored(check, scope, pinned.nodes)
    };
    let mut wrong = Vec::new();
    hunt(0..jobs.len() as u64, cores, &AtomicBool::new(false), &run, &mut |place, explored| {
        let (name, _, scope, pinned) = &jobs[place as usize];
        if explored != *pinned {
            wrong.push(format!("{name}, scope {scope}: {explored:?}\n  and not {pinned:?}"));
        }
        ControlFlow::Continue(())
    });
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
