//! Delta-state CRDTs under the simulator and the model checker.
//!
//! The files in `scopes/` pin the expected state counts.
use synod_crdt_lab::crdt::Crdt;
use synod_lab_checks as checks;

mod faults;
mod stateright;
mod spec;
mod traces;

mod last_writer_wins;
mod span_names;
mod types;

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_crdt_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Crdt>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_crdt_are_as_pinned() {
    checks::scopes_are_as_pinned::<Crdt>(include_str!("../../scopes/crdt.toml"));
}

#[test]
fn the_smallest_scope_of_crdt_holds() {
    checks::smallest_scope_holds::<Crdt>(include_str!("../../scopes/crdt.toml"));
}
