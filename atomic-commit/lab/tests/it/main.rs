//! Two-phase commit, three-phase commit and Paxos Commit under the simulator and the model checker.
//!
//! The files in `scopes/` pin the expected state counts.
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_atomic_commit_lab::atomic_commit::Commit;
use synod_lab_checks as checks;
use synod_lab_core::conform::drawn::actions_of_seed;

mod faults;
mod stateright;
mod spec;
mod traces;

mod coordinator;
mod coordinator_mishaps;
mod coordinator_readme;
mod coordinator_upgrade;
mod database;
mod managers;
mod one_is_down;
mod span_names;
mod spans;

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_two_phase_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Commit<TwoPhase>>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_two_phase_are_as_pinned() {
    checks::scopes_are_as_pinned::<Commit<TwoPhase>>(include_str!("../../scopes/2pc.toml"));
}

#[test]
fn the_smallest_scope_of_two_phase_holds() {
    checks::smallest_scope_holds::<Commit<TwoPhase>>(include_str!("../../scopes/2pc.toml"));
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_three_phase_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Commit<ThreePhase>>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_three_phase_are_as_pinned() {
    checks::scopes_are_as_pinned::<Commit<ThreePhase>>(include_str!("../../scopes/3pc.toml"));
}

#[test]
fn the_smallest_scope_of_three_phase_holds() {
    checks::smallest_scope_holds::<Commit<ThreePhase>>(include_str!("../../scopes/3pc.toml"));
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_paxos_commit_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Commit<PaxosCommit>>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_paxos_commit_are_as_pinned() {
    checks::scopes_are_as_pinned::<Commit<PaxosCommit>>(include_str!("../../scopes/paxos-commit.toml"));
}

#[test]
fn the_smallest_scope_of_paxos_commit_holds() {
    checks::smallest_scope_holds::<Commit<PaxosCommit>>(include_str!("../../scopes/paxos-commit.toml"));
}

/// The search finds the classic counterexample by itself: one side pre-commits and commits, and the other
/// aborts.
#[test]
#[ignore = "slow"]
fn a_partition_breaks_three_phase_commit() {
    let violated =
        checks::run_sweep::<Commit<ThreePhase>>(50, &[synod_simulator::Fault::Partition], &[]).tally.violated;
    assert!(violated.iter().any(|violated| violated.violation.property == "AC1 Agreement"), "{violated:?}");
}

#[test]
#[ignore = "slow"]
fn the_spec_of_three_phase_commit_accepts_rare_runs() {
    let first_answer_has_the_decision = 31;
    let two_nodes_end_a_total_failure = 174;
    let decision_outlives_its_sender = 1_254;
    let takeover_spreads_a_pre_commit = 93;
    for seed in [
        first_answer_has_the_decision,
        two_nodes_end_a_total_failure,
        decision_outlives_its_sender,
        takeover_spreads_a_pre_commit,
    ] {
        synod::validate::<Commit<ThreePhase>>(seed..seed + 1);
    }
}

/// Validation excuses any action after a late message, so the tolerated faults must cause none.
#[test]
#[ignore = "slow"]
fn the_faults_of_three_phase_commit_keep_it_synchronous() {
    for seed in 0..32 {
        let run = actions_of_seed::<Commit<ThreePhase>>(seed).unwrap();
        let excused = run.actions.iter().find(|(_, action)| !action["beyond"].is_null());
        assert_eq!(excused, None, "seed {seed}");
    }
}
