//! The model checker's counterexamples work like any others. Raft violates nothing, so these tests use broken
//! variants.
//!
//! `Doomed` has the false invariant that no server leads a third term, and `Forgetful` records a read of a
//! value that was never written.
use synod_lab::{
    Subject, check_replay,
    counterexample::replay::Until,
    explore::{Explored, Options, explore},
    raft::Raft,
};
use synod_model_check::Engine;
use synod_tests::wrong::{Doomed, Forgetful};

fn options(scope: Option<&str>, engine: Engine) -> Options {
    let scope = scope.map(str::to_owned);
    Options { scope, engine, ..Options::default() }
}

/// Checks that the counterexample replays to the same violation.
fn is_found<A: Explored>(property: &str, engine: Engine) {
    let exploration = explore::<A>(&options(None, engine), &|_| true).expect("it can be checked");
    let found = exploration.found.expect("it is violated");
    let counterexample = &found.counterexample;
    let subject = Subject::of::<A>();
    assert_eq!((&*counterexample.violation.property, found.can_be_replayed), (property, true));
    assert!(counterexample.len() <= 15, "{} actions", counterexample.len());
    assert!(check_replay::<A>(&counterexample.text(&subject)).is_err());
    let replayed = (subject.replay)(counterexample, Until::default()).expect("it can be played");
    assert!(replayed.violation.expect("it is violated").is_same(&counterexample.violation));
}

#[test]
fn a_violated_invariant_and_what_clients_saw_are_found_also_with_symmetry() {
    is_found::<Doomed>("Two terms", Engine::Bfs);
    is_found::<Forgetful>("Linearizability", Engine::Bfs);
    is_found::<Forgetful>("Linearizability", Engine::Dfs { symmetry: true });
}

/// Of states that differ only in the names of nodes, symmetry leaves one. With three nodes that is at best
/// one of six, and less is saved after an opening.
#[test]
fn symmetry_leaves_one_of_each_and_the_verdict() {
    for (scope, without_symmetry, with_symmetry) in [("boot", 15_597, 2_619), ("takeover", 6_991, 3_498)] {
        let options = Options { is_unreduced: true, ..options(Some(scope), Engine::Dfs { symmetry: true }) };
        let explored = explore::<Raft>(&options, &|_| true).expect("it can be checked");
        assert!(explored.found.is_none() && explored.is_conclusive(), "{explored:?}");
        assert_eq!(explored.counts.unique, with_symmetry, "{scope}");
        assert!(with_symmetry < without_symmetry && with_symmetry * 6 >= without_symmetry, "{scope}");
        assert!(explored.bounds.contains("interchangeable nodes (symmetry)"), "{}", explored.bounds);
    }
}
