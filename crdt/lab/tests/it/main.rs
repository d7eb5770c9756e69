//! Delta-state CRDTs under the simulator and the model checker.
use synod_crdt_lab::crdt::Crdt;
use synod_lab_checks as checks;

mod rows;

#[test]
fn a_sweep_of_crdt_holds() {
    checks::sweep_holds::<Crdt>();
}

#[test]
fn the_scopes_of_crdt_are_as_pinned() {
    checks::scopes_are_as_pinned::<Crdt>(include_str!("../../scopes/crdt.toml"));
}
