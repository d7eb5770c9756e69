//! stateright checks the Rust code of Paxos and Multi-Paxos.
//!
//! A scope is a small cluster with a fault budget, which `synod check NAME --scopes` describes.
use synod::{
    scopes::scope_model,
    stateright::{Checker, Model},
};
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};

/// A second proposer begins a ballot while the proposal of the first is in flight. The scope has Agreement and the
/// other invariants, and a test can add its own properties.
#[test]
fn rival_proposers_choose_one_value() {
    let model = scope_model::<Paxos>("small").unwrap();
    let model = model.with_sometimes("both clients have an answer", |cluster| {
        cluster.calls().iter().filter(|call| call.returned.is_some()).count() == 2
    });
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 38_684);
}

/// A leader takes over a vote of an earlier ballot, and a server may crash.
#[test]
fn a_new_leader_keeps_what_may_be_chosen() {
    let model = scope_model::<MultiPaxos>("rivals").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 26_800);
}
