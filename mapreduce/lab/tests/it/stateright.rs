//! stateright checks the Rust code of MapReduce.
//!
//! A scope is a small cluster with a fault budget, which `synod check NAME --scopes` describes.
use synod::{
    scopes::scope_model,
    stateright::{Checker, Model},
};
use synod_mapreduce_lab::mapreduce::MapReduce;

/// A record crashes the map function, until the coordinator tells the workers to skip it.
#[test]
fn a_bad_record_is_skipped() {
    let model = scope_model::<MapReduce>("poison").unwrap();
    let checker = model.checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), 9_975);
}
