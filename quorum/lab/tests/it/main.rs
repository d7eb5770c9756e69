//! ABD registers and Dynamo under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_quorum_lab::{abd::Abd, dynamo::Dynamo};

mod large;
mod rows;

#[test]
fn a_sweep_of_abd_holds() {
    checks::sweep_holds::<Abd>();
}

#[test]
fn the_scopes_of_abd_are_as_pinned() {
    checks::scopes_are_as_pinned::<Abd>(include_str!("../../scopes/abd.toml"));
}

#[test]
fn a_sweep_of_dynamo_holds() {
    checks::sweep_holds::<Dynamo>();
}

#[test]
fn the_scopes_of_dynamo_are_as_pinned() {
    checks::scopes_are_as_pinned::<Dynamo>(include_str!("../../scopes/dynamo.toml"));
}
