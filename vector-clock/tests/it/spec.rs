//! The TLA+ spec in `tla/vector-clock` holds.
//!
//! This crate has no nodes, and so no runs to validate. `stateright.rs` checks the Rust code instead.
use synod_tla::{Module, SpecDir, Verdict};

#[test]
fn the_order_of_clocks_is_happened_before() {
    let specs = SpecDir::unpack().unwrap();
    let default_model = Module::find(&specs.folder().join("vector-clock/MCVectorClock.tla"), None).unwrap();
    let outcome = default_model.check(None).unwrap().outcome;

    assert_eq!((outcome.verdict, outcome.distinct), (Verdict::Holds, 77));
}
