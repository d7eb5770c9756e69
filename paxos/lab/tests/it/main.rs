//! Paxos and Multi-Paxos under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_lab_core::Fault;
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};

mod faults;
mod stateright;
mod spec;
mod traces;

mod clients;
mod quorums;
mod span_names;

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_paxos_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Paxos>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_paxos_are_as_pinned() {
    checks::scopes_are_as_pinned::<Paxos>(include_str!("../../scopes/paxos.toml"));
}

#[test]
fn the_smallest_scope_of_paxos_holds() {
    checks::smallest_scope_holds::<Paxos>(include_str!("../../scopes/paxos.toml"));
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_multi_paxos_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<MultiPaxos>();
}

/// A disk holds a large snapshot in its short form, and a boot checks the expansion.
#[test]
#[ignore = "slow"]
fn small_thresholds_take_the_paths_of_a_large_state_also_for_clients_with_deadlines() {
    let swept = |set: &[_]| checks::run_sweep::<MultiPaxos>(12, &[Fault::Crash, Fault::Torn], set).tally;
    let deadlines = [("client.keeps_id", "true"), ("client.give_up_after", "100ms")];
    let [small, default] =
        ["1", "default"].map(|size| swept(&[&deadlines[..], &[("threshold.large_bytes", size)]].concat()));
    assert!(small.violated.is_empty() && small.undecided.is_empty(), "{:?}", small.violated);
    assert_ne!(small.sometimes, default.sometimes);
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_multi_paxos_are_as_pinned() {
    checks::scopes_are_as_pinned::<MultiPaxos>(include_str!("../../scopes/multipaxos.toml"));
}

#[test]
fn the_smallest_scope_of_multi_paxos_holds() {
    checks::smallest_scope_holds::<MultiPaxos>(include_str!("../../scopes/multipaxos.toml"));
}

#[test]
#[ignore = "slow"]
fn both_kinds_of_paxos_and_the_simulator_keep_the_contract() {
    checks::keeps_the_contract::<Paxos>([1, 3, 5, 5]);
    checks::keeps_the_contract::<MultiPaxos>([1, 3, 5, 5]);
}

#[test]
#[ignore = "slow"]
fn a_leader_stays_on_slow_disks_and_is_replaced_if_its_disk_hangs() {
    checks::leads_on_slow_disks::<MultiPaxos>("prepared");
}
