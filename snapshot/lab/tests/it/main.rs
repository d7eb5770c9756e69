//! Global snapshots and stream checkpoints under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_snapshot_lab::{snapshot::Snapshot, stream::Stream};

mod barriers;

#[test]
fn a_sweep_of_snapshot_holds() {
    checks::sweep_holds::<Snapshot>();
}

#[test]
fn the_scopes_of_snapshot_are_as_pinned() {
    checks::scopes_are_as_pinned::<Snapshot>(include_str!("../../scopes/snapshot.toml"));
}

#[test]
fn a_sweep_of_stream_holds() {
    checks::sweep_holds::<Stream>();
}

#[test]
fn the_scopes_of_stream_are_as_pinned() {
    checks::scopes_are_as_pinned::<Stream>(include_str!("../../scopes/stream.toml"));
}
