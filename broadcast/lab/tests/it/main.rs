//! Broadcast under the simulator and the model checker.
use synod_broadcast_lab::broadcast::Broadcast;
use synod_lab_checks as checks;

mod under_load;

#[test]
fn a_sweep_of_broadcast_holds() {
    checks::sweep_holds::<Broadcast>();
}

#[test]
fn the_scopes_of_broadcast_are_as_pinned() {
    checks::scopes_are_as_pinned::<Broadcast>(include_str!("../../scopes/broadcast.toml"));
}
