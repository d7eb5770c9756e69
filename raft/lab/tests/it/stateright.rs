//! stateright checks the Rust code of the full Raft and the Raft of Figure 2.
//!
//! A scope is a small cluster with a fault budget, which `synod check NAME --scopes` describes.
use synod::{
    scopes::scope_model,
    stateright::{Checker, Model},
};
use synod_raft_basic_lab::basic_raft::BasicRaft;
use synod_raft_lab::raft::FullRaft;

/// A client makes a call while another leader takes over.
#[test]
fn a_new_leader_keeps_what_was_committed() {
    let model = scope_model::<FullRaft>("takeover").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 3_201);
}

/// This is the situation of Figure 8 of the Raft paper.
#[test]
fn an_entry_of_an_earlier_term_is_not_committed_by_counting() {
    let model = scope_model::<BasicRaft>("figure-8").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 1_659);
}
