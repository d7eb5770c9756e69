//! The TLA+ spec `tla/crdt/DeltaSet.tla` holds, and allows every step of simulated runs.
//!
//! The runs must take the listed actions, because any spec accepts a run in which little happens.
use synod::{check_spec_of, validate_covering};
use synod_crdt_lab::crdt::Crdt;

#[test]
fn the_spec_holds() {
    check_spec_of::<Crdt>();
}

/// `Change` is a local update, and `HandleJoined` receives the acknowledgement of an interval of deltas.
#[test]
fn runs_are_behaviours_of_the_spec() {
    let actions = ["Restart", "Change", "SendInterval", "HandleInterval", "HandleJoined", "Read"];
    validate_covering::<Crdt>(0..6, &actions);
}
