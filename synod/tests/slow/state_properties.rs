//! A model check's own `always` and `sometimes` properties, and the calls that it never makes.
use synod::prelude::*;

use crate::{Ask, Msg, Register, assert_says};

fn put(budget: &str) -> ModelCheck<Register> {
    ModelCheck::new(budget.parse().expect("it is a budget")).client([Ask::Put(7)])
}

#[test]
fn closures_see_the_nodes_the_network_and_the_history() {
    let check = put("requests=1")
        .always("Copied First", |cluster| {
            let is_answered = cluster.calls().iter().any(|call| call.returned.is_some());
            !is_answered || cluster.nodes().all(|(_, node)| node.view() == (1, Some(7)))
        })
        .sometimes("a copy is confirmed", |cluster| {
            cluster.messages().any(|(.., it)| matches!(it, Msg::Copied { .. }))
        });
    assert_eq!(check.run(), Ok(None));

    let report = check.always("Silent", |cluster| cluster.packets().count() == 0).run().unwrap_err();
    assert_says(&report, &["Silent violated", "1 action", "-model-check.replay.jsonl"]);
}

#[test]
fn the_initial_state_counts() {
    let called = put("requests=1").always("Called", |cluster| !cluster.calls().is_empty());
    assert_says(&called.run().unwrap_err(), &["Called violated"]);
    assert_eq!(put("requests=1").sometimes("idle", |cluster| cluster.calls().is_empty()).run(), Ok(None));
}

#[test]
fn an_unreachable_goal_and_a_repeated_name_fail() {
    let down = put("requests=1").sometimes("down", |cluster| cluster.nodes().count() < 3);
    assert_says(&down.run().unwrap_err(), &["no state satisfies the goal \"down\""]);
    assert_says(&down.always("down", |_| true).run().unwrap_err(), &["two properties are named"]);
}

#[test]
fn a_cut_off_check_samples_its_closures() {
    let check = put("requests=1,timers=9,duplicates=9,crashes=3").max_states(300).look_further();
    let unanswered =
        check.always("Open", |cluster| cluster.calls().iter().all(|call| call.returned.is_none()));
    assert_says(&unanswered.run().unwrap_err(), &["Open violated", "found within the budget"]);
}

#[test]
fn a_call_beyond_the_budget_is_reported() {
    let note = put("requests=1").client([Ask::Get, Ask::Put(8)]).run().expect("the register is correct");
    assert_says(&note.expect("it has a note"), &["not checked: call 2 of client 2 (Put(8)): never made"]);
}

/// Returns whether stateright's breadth-first search, its depth-first search and its random walks each
/// violate the property.
#[cfg(feature = "stateright")]
pub(crate) fn violated_in_stateright<A: Simulated>(check: &ModelCheck<A>, name: &'static str) -> [bool; 3] {
    use synod::stateright::{Checker, Model, UniformChooser};

    let checker = || check.model().checker();
    [
        checker().threads(2).spawn_bfs().join().discovery(name).is_some(),
        checker().spawn_dfs().join().discovery(name).is_some(),
        checker()
            .target_state_count(2_000)
            .spawn_simulation(0, UniformChooser)
            .join()
            .discovery(name)
            .is_some(),
    ]
}

#[test]
#[cfg(feature = "stateright")]
fn stateright_agrees_on_closures() {
    let all_up = |budget| put(budget).always("All Up", |cluster| cluster.nodes().count() == 3);
    assert_eq!(violated_in_stateright(&all_up("requests=1"), "All Up"), [false; 3]);
    assert_eq!(violated_in_stateright(&all_up("requests=1,crashes=1"), "All Up"), [true; 3]);
}
