//! Paxos and Multi-Paxos under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};

mod clients;
mod quorums;
mod rows;

#[test]
fn a_sweep_of_paxos_holds() {
    checks::sweep_holds::<Paxos>();
}

#[test]
fn the_scopes_of_paxos_are_as_pinned() {
    checks::scopes_are_as_pinned::<Paxos>(include_str!("../../scopes/paxos.toml"));
}

#[test]
fn a_sweep_of_multi_paxos_holds() {
    checks::sweep_holds::<MultiPaxos>();
}

#[test]
fn the_scopes_of_multi_paxos_are_as_pinned() {
    checks::scopes_are_as_pinned::<MultiPaxos>(include_str!("../../scopes/multipaxos.toml"));
}

#[test]
fn both_kinds_of_paxos_and_the_simulator_keep_the_contract() {
    checks::keeps_the_contract::<Paxos>([1, 3, 5, 5]);
    checks::keeps_the_contract::<MultiPaxos>([1, 3, 5, 5]);
}

#[test]
fn a_leader_stays_on_slow_disks_and_is_replaced_if_its_disk_hangs() {
    checks::leads_on_slow_disks::<MultiPaxos>("prepared");
}
