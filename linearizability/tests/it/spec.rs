//! The TLA+ spec of the search, in `tla/linearizability`, holds.
//!
//! This crate has no nodes, and so no runs to validate. `stateright.rs` checks the Rust code instead.
use synod_tla::{Module, SpecDir, Verdict};

#[test]
fn the_search_agrees_with_the_definition() {
    let specs = SpecDir::unpack().unwrap();
    let default_model = Module::find(&specs.folder().join("linearizability/MCWgl.tla"), None).unwrap();
    let outcome = default_model.check(None).unwrap().outcome;

    assert_eq!((outcome.verdict, outcome.distinct), (Verdict::Holds, 15_905));
}
