//! Global snapshots and stream checkpoints under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_snapshot_lab::{snapshot::Snapshot, stream::Stream};

mod barriers;

#[test]
fn a_sweep_of_snapshot_holds() {
    checks::sweep_holds::<Snapshot>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_snapshot_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Snapshot>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_snapshot_are_as_pinned() {
    checks::scopes_are_as_pinned::<Snapshot>(include_str!("../../scopes/snapshot.toml"));
}

#[test]
fn the_smallest_scope_of_snapshot_holds() {
    checks::smallest_scope_holds::<Snapshot>(include_str!("../../scopes/snapshot.toml"));
}

#[test]
fn a_sweep_of_stream_holds() {
    checks::sweep_holds::<Stream>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_stream_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Stream>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_stream_are_as_pinned() {
    checks::scopes_are_as_pinned::<Stream>(include_str!("../../scopes/stream.toml"));
}

#[test]
fn the_smallest_scope_of_stream_holds() {
    checks::smallest_scope_holds::<Stream>(include_str!("../../scopes/stream.toml"));
}
