//! Raft under the simulator and the model checker.
//!
//! The files in `scopes/` pin the expected state counts.
use synod_lab_checks as checks;
use synod_raft_lab::raft::FullRaft;

mod faults;
mod stateright;
mod spec;
mod traces;

mod old_disk;
mod runs;
mod spans;

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_raft_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<FullRaft>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_raft_are_as_pinned() {
    checks::scopes_are_as_pinned::<FullRaft>(include_str!("../../scopes/raft.toml"));
}

#[test]
fn the_smallest_scope_of_raft_holds() {
    checks::smallest_scope_holds::<FullRaft>(include_str!("../../scopes/raft.toml"));
}

#[test]
#[ignore = "slow"]
fn raft_and_the_simulator_keep_the_contract() {
    checks::keeps_the_contract::<synod_raft_lab::raft::Raft>([1, 3, 5, 5]);
}

#[test]
#[ignore = "slow"]
fn a_leader_stays_on_slow_disks_and_is_replaced_if_its_disk_hangs() {
    checks::leads_on_slow_disks::<FullRaft>("became_candidate");
}
