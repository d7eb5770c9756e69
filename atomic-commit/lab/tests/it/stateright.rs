//! stateright checks the Rust code of two-phase commit, three-phase commit and Paxos Commit.
//!
//! A scope is a small cluster with a fault budget, which `synod check NAME --scopes` describes.
use synod::{
    scopes::scope_model,
    stateright::{Checker, HasDiscoveries, Model},
};
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_atomic_commit_lab::atomic_commit::Commit;

/// Two transactions contend for the same locks.
#[test]
fn two_phase_commit_is_atomic() {
    let model = scope_model::<Commit<TwoPhase>>("locks").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 5_655);
}

#[test]
fn three_phase_commit_is_atomic_if_timeouts_are_accurate() {
    let model = scope_model::<Commit<ThreePhase>>("locks").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 26_775);
}

/// A timer may fire while a message is still in flight, and then two nodes can decide differently.
#[test]
fn three_phase_commit_disagrees_in_an_asynchronous_network() {
    let model = scope_model::<Commit<ThreePhase>>("asynchronous").unwrap();
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();

    assert!(checker.discovery("AC1 Agreement").is_some());
}

#[test]
fn paxos_commit_is_atomic() {
    let model = scope_model::<Commit<PaxosCommit>>("small").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 14_186);
}
