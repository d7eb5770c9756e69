//! PBFT in the simulator and the model checker.
use synod_byzantine_lab::pbft::Pbft;
use synod_lab_checks as checks;
use synod_lab_core::Simulated;

#[test]
fn a_sweep_of_pbft_holds() {
    checks::sweep_holds::<Pbft>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_pbft_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Pbft>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_pbft_are_as_pinned() {
    checks::scopes_are_as_pinned::<Pbft>(include_str!("../../scopes/pbft.toml"));
}

#[test]
fn the_smallest_scope_of_pbft_holds() {
    checks::smallest_scope_holds::<Pbft>(include_str!("../../scopes/pbft.toml"));
}

#[test]
fn one_liar_too_many_breaks_pbft() {
    let tally = checks::swept::<Pbft>(5, Pbft::FAULTS, &[("nodes", "5"), ("liars.twins", "2")]);
    assert!(!tally.violated.is_empty());
}

#[test]
#[ignore = "slow"]
fn a_view_change_reads_like_an_election_and_a_call_like_its_three_phases() {
    let rows = [
        ("view : n leads after n", "election: won,  of  votes"),
        ("election: won,  of  votes", "yes (view change)"),
        ("pre-prepare", "yes (pre-prepare)"),
        ("prepare:  of  votes", "yes (prepare)"),
        ("answers", "commit:  of  votes"),
        ("commit:  of  votes", "no vote in time (commit)"),
    ];
    checks::has_rows::<Pbft>(30, &rows);
}
