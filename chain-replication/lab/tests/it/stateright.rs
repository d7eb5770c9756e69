//! stateright checks the Rust code of chain replication and CRAQ.
//!
//! A scope is a small cluster with a fault budget, which `synod check NAME --scopes` describes.
use synod::{
    scopes::scope_model,
    stateright::{Checker, Model},
};
use synod_chain_replication_lab::chain::{Chain, Craq};

#[test]
fn a_chain_loses_no_write_with_its_middle_server() {
    let model = scope_model::<Chain>("middle").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 10_255);
}

#[test]
fn craq_loses_no_write_with_its_middle_server() {
    let model = scope_model::<Craq>("middle").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 12_727);
}
