//! Chain replication whose master runs Raft under the simulator and the model checker.
use synod_chain_replication_raft_lab::chain_raft::ChainRaft;
use synod_lab_checks as checks;

mod faults;
mod traces;

mod composed_node;
mod old_master;
#[cfg(feature = "nodes")]
mod restore;

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_chain_raft_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<ChainRaft>();
}

#[test]
#[ignore = "slow"]
fn a_chain_with_masters_and_the_simulator_keep_the_contract() {
    checks::keeps_the_contract::<ChainRaft>([2, 4, 6, 7]);
}

#[test]
#[ignore = "slow"]
fn failovers_have_traces_with_true_causes() {
    let failovers: usize =
        checks::traced_runs::<ChainRaft>(10, 30).map(|run| run.summaries("epoch").count()).sum();
    assert!(failovers > 3, "only {failovers} failovers");
}
