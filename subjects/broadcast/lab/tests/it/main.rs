//! Broadcast under the simulator and the model checker.
use synod_broadcast_lab::broadcast::Broadcast;
use synod_lab_checks as checks;

mod under_load;

#[test]
fn a_sweep_of_broadcast_holds() {
    checks::sweep_holds::<Broadcast>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_broadcast_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Broadcast>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_broadcast_are_as_pinned() {
    checks::scopes_are_as_pinned::<Broadcast>(include_str!("../../scopes/broadcast.toml"));
}

#[test]
fn the_smallest_scope_of_broadcast_holds() {
    checks::smallest_scope_holds::<Broadcast>(include_str!("../../scopes/broadcast.toml"));
}

#[test]
fn stateright_finds_the_pinned_count_of_broadcast() {
    checks::stateright_finds_the_pinned_count::<Broadcast>(include_str!("../../scopes/broadcast.toml"));
}
